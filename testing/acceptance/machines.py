# SPDX-License-Identifier: Apache-2.0
"""Stands in for machines with systemd. Each is a directory, and runs the commands of the shipped unit.

A machine restarts a broker that fails, and hears its reports at a real socket. The unit's user, limits and sandbox have no effect.
"""

import os
import pathlib
import re
import shlex
import socket
import subprocess
import threading

from cluster import ALMADIA, TOP, Cluster, demand, wait_until
from recipes import Done, run_program, succeeded

UNIT = (TOP / "deploy/systemd/almadia.service").read_text()
INSTALLED = "/opt/almadia/bin/almadia"
PROGRAMS = ("almadia", "mv", "rm", "mkdir")


def unit_values(key: str) -> list[str]:
    return re.findall(rf"(?m)^{key}=(.*)", UNIT)


class Machine:
    def __init__(self, cluster: Cluster, broker: int, root: pathlib.Path, settings: dict[str, str]) -> None:
        self.cluster, self.broker, self.root = cluster, broker, root
        self.data, self.log = root / "var/lib/almadia/data", root / "broker.log"
        self.settings = {"broker-id": str(broker), "data": str(self.data), "listen": cluster.endpoint(broker),
                         "internal-listen": cluster.peer_endpoint(broker), "http-listen": f"127.0.0.1:{cluster.http[broker]}",
                         "initial-brokers": ",".join(f"{each}={cluster.peer_endpoint(each)}" for each in cluster.initial)} | settings
        (root / "etc/almadia").mkdir(parents=True)
        self.environment = {name: value for name, value in os.environ.items() if name == "ALMADIA_JVM_OPTS" or "ALMADIA_" not in name}
        self.environment |= {"ALMADIA_SERVER": cluster.endpoint(broker), "ALMADIA_HEAP_OPTS": "-Xms64m -Xmx300m"}
        (marker,) = unit_values("Environment=ALMADIA_VOLUME_MARKER")
        self.marker = root / marker.removeprefix("/")
        self.environment["ALMADIA_VOLUME_MARKER"] = str(self.marker)
        for name in unit_values("StateDirectory")[0].split():
            (root / "var/lib" / name).mkdir(parents=True)
        # What the broker alone gets: variables, and words before its command.
        self.variables: dict[str, str] = {}
        self.wrapper: list[str] = []
        self.status = ""
        self.ready, self.stopping = threading.Event(), threading.Event()
        self.lock = threading.Lock()
        self.process: subprocess.Popen[bytes] | None = None
        self.supervisor: threading.Thread | None = None
        # Brokers send to the two kinds of address in different ways.
        self.address = f"@almadia-{cluster.public[broker]}" if broker == 2 else str(root / "notify")
        self.socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.socket.bind(re.sub("^@", "\0", self.address))
        threading.Thread(target=self.listen, daemon=True).start()

    def listen(self) -> None:
        while message := self.socket.recv(4096).decode():
            for assignment in message.splitlines():
                if assignment == "READY=1":
                    self.ready.set()
                elif assignment.startswith("STATUS="):
                    self.status = assignment.removeprefix("STATUS=")

    def local(self, words: list[str]) -> list[str]:
        """The command with its paths inside this machine."""
        program = "almadia" if words[0] == INSTALLED else words[0].removeprefix("/bin/")
        demand(program in PROGRAMS and ".." not in "".join(words), f"a machine cannot run {shlex.join(words)}")
        demand(program == "almadia" or all(word[0] in "/-" for word in words[1:]), f"{shlex.join(words)} has a relative path")
        return [ALMADIA if program == "almadia" else program, *(f"{self.root}{word}" if word[0] == "/" else word for word in words[1:])]

    def supervise(self) -> None:
        (pause,) = unit_values("RestartSec")
        while self.run_unit() not in (0, 143) and not self.stopping.wait(int(pause.removesuffix("s"))):
            pass

    def run_unit(self) -> int:
        commands = [(self.local(shlex.split(line)), self.environment) for line in unit_values("ExecStartPre")]
        commands += [(self.wrapper + self.local(shlex.split(line)), self.environment | self.variables | {"NOTIFY_SOCKET": self.address})
                     for line in unit_values("ExecStart")]
        for words, environment in commands:
            with self.lock, self.log.open("ab") as log:
                if self.stopping.is_set():
                    return 0
                process = self.process = subprocess.Popen(words, env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
            if code := process.wait():
                return code
        return 0

    def start(self) -> None:
        if self.supervisor is None:
            (self.root / "etc/almadia/almadia.yaml").write_text("".join(f'{key}: "{value}"\n' for key, value in self.settings.items()))
            self.status = ""
            self.ready.clear()
            self.stopping.clear()
            self.supervisor = threading.Thread(target=self.supervise, daemon=True)
            self.supervisor.start()

    def demand_refused(self) -> None:
        """Starts the broker, which must refuse to run without its data. It keeps trying, as under systemd."""
        self.log.write_text("")
        self.start()
        wait_until(lambda: "mount its volume" in self.log.read_text(), f"broker {self.broker} refuses to start without its data")
        demand(not pathlib.Path(self.settings["data"]).exists(), f"broker {self.broker} has created a data directory")

    def wait_ready(self) -> None:
        demand(self.ready.wait(120), f"broker {self.broker} does not report that it is ready, but: {self.status}")

    def stop(self, kill: bool = False) -> None:
        with self.lock:
            self.stopping.set()
            if self.process:
                self.process.kill() if kill else self.process.terminate()
        if self.supervisor:
            is_alive = self.supervisor.is_alive
            wait_until(lambda: not is_alive(), f"broker {self.broker} ends", 60)
        self.supervisor = None

    def type(self, words: list[str]) -> Done:
        if words[0] != "systemctl":
            return run_program(self.local(words[3:] if words[:3] == ["sudo", "-u", "almadia"] else words), self.environment)
        verb, *options, unit = words[1:]
        demand(verb in ("start", "stop", "restart", "status") and unit == "almadia" and options in ([], ["--no-block"]),
               f"a machine cannot run {shlex.join(words)}")
        if verb in ("stop", "restart"):
            self.stop()
        if verb in ("start", "restart"):
            self.start()
            if not options:
                self.wait_ready()
        return succeeded(self.status)

    def close(self) -> None:
        self.stop(kill=True)
        self.socket.shutdown(socket.SHUT_RDWR)
