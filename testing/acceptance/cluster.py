# SPDX-License-Identifier: Apache-2.0
"""Real broker processes on loopback, for the acceptance scenarios in run.py: three, and others that join.

Standard library only; everything goes through the `almadia` command, as a user would do it.
Processes are ended by the pid that was started here, and only by that.
"""

import json
import os
import pathlib
import random
import signal
import socket
import subprocess
import sys
import time
import urllib.request
from typing import Callable, TypeVar

from incidents import RELEASE_BEGINS, RELEASE_ENDS, incidents_below

TOP = pathlib.Path(__file__).resolve().parents[2]
ALMADIA = os.environ.get("ALMADIA", str(TOP / "almadia"))

# Starting a JVM to look at the cluster must not slow down what is looked at.
BEHIND = ("nice", "-n", "5")

QUICK_COMPILER = "-XX:TieredStopAtLevel=1"

T = TypeVar("T")


class Failed(Exception):
    """A scenario's demand does not hold."""


def demand(condition, message):
    if not condition:
        raise Failed(message)


def wait_until(probe: Callable[[], T], condition: str, seconds: float = 120) -> T:
    """Returns the first result of the probe that is true."""
    end = time.monotonic() + seconds
    while not (result := probe()):
        demand(time.monotonic() < end, f"not true after {seconds} s: {condition}")
        time.sleep(0.2)
    return result


def use_quick_compiler() -> None:
    """Brokers of a test share a small machine, and end before the C2 compiler would pay."""
    os.environ.setdefault("ALMADIA_JVM_OPTS", QUICK_COMPILER)


CLAIMED_PORTS: list[socket.socket] = []


def free_ports(count):
    """Below the ports that systems give to outgoing connections: one of those could else take that of a broker that is down.

    This process keeps the UDP port of the same number until it ends, so that a check beside it does not choose the port.
    """
    sockets = []
    try:
        while len(sockets) < count:
            s, claim = socket.socket(), socket.socket(type=socket.SOCK_DGRAM)
            try:
                claim.bind(("127.0.0.1", random.randint(15_000, 31_999)))
                s.bind(claim.getsockname())
                sockets.append(s)
                CLAIMED_PORTS.append(claim)
            except OSError:
                s.close()
                claim.close()
        return [s.getsockname()[1] for s in sockets]
    finally:
        for s in sockets:
            s.close()


class Cluster:
    """Starts, kills, pauses and asks brokers 1..count."""

    def __init__(self, directory, count=3, flags=(), environment=None):
        self.directory = pathlib.Path(directory)
        self.directory.mkdir(parents=True, exist_ok=True)
        self.flags = list(flags)
        self.environment = environment
        ports = free_ports(3 * count)
        self.ids = list(range(1, count + 1))
        self.public = {b: ports[3 * (b - 1)] for b in self.ids}
        self.internal = {b: ports[3 * (b - 1) + 1] for b in self.ids}
        self.http = {b: ports[3 * (b - 1) + 2] for b in self.ids}
        self.initial = list(self.ids)
        self.processes = {}
        self.helpers = []
        # What helpers make outside the directory.
        self.stray_files = []
        # Brokers that run another build than ALMADIA. They count as earlier releases, whose incidents fail nothing.
        self.commands = {}
        self.last_ran_release = {}
        # The build that cli() and popen() run. Today's needs brokers of its own release, except for the commands of a rolling upgrade.
        self.client = ALMADIA
        # The incidents that the scenario provokes, each as the words after "incident ID in".
        self.provoked_incidents = set()
        # Brokers that have an environment of their own.
        self.environments = {}
        # Ports of relays through which brokers reach each other, if there are any.
        self.relayed = {}
        # Runs in a broker's new process, before the command.
        self.before_exec = None

    def add(self, *brokers):
        """Makes more brokers known, which will join the cluster; start() starts them."""
        ports = free_ports(3 * len(brokers))
        for place, b in enumerate(brokers):
            self.ids.append(b)
            self.public[b], self.internal[b], self.http[b] = ports[3 * place:3 * place + 3]

    def endpoint(self, broker):
        return f"127.0.0.1:{self.public[broker]}"

    def peer_endpoint(self, broker):
        return f"127.0.0.1:{self.relayed.get(broker, self.internal[broker])}"

    def servers(self):
        return ",".join(self.endpoint(b) for b in self.ids)

    def start(self, *brokers):
        for b in brokers or self.ids:
            log = open(self.directory / f"broker-{b}.log", "ab", buffering=0)
            is_release = self.commands.get(b, ALMADIA) != ALMADIA
            if is_release != self.last_ran_release.get(b, False):
                log.write((RELEASE_BEGINS if is_release else RELEASE_ENDS).encode())
            self.last_ran_release[b] = is_release
            self.processes[b] = subprocess.Popen(
                [self.commands.get(b, ALMADIA), "server", "--broker-id", str(b), "--data", str(self.directory / f"data-{b}"),
                 "--listen", self.endpoint(b), "--internal-listen", f"127.0.0.1:{self.internal[b]}",
                 "--internal-advertise", self.peer_endpoint(b),
                 "--http-listen", f"127.0.0.1:{self.http[b]}", *self.peers_flag(b), *self.flags],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=self.environments.get(b, self.environment),
                preexec_fn=self.before_exec)
            log.close()

    def peers_flag(self, broker):
        if broker in self.initial:
            return "--initial-brokers", ",".join(f"{b}={self.peer_endpoint(b)}" for b in self.initial)
        return "--join", ",".join(self.peer_endpoint(b) for b in self.initial)

    def send(self, broker, number):
        os.kill(self.processes[broker].pid, number)

    def kill(self, *brokers):
        for b in brokers:
            self.send(b, signal.SIGKILL)
        for b in brokers:
            self.processes[b].wait(timeout=30)

    def terminate(self, broker, seconds=30):
        """SIGTERM, and waits for the end."""
        self.send(broker, signal.SIGTERM)
        code = self.processes[broker].wait(timeout=seconds)
        demand(code in (0, 143), f"broker {broker} ended with {code} after SIGTERM")

    def pause(self, broker):
        self.send(broker, signal.SIGSTOP)

    def resume(self, broker):
        self.send(broker, signal.SIGCONT)

    def stop(self):
        for helper in self.helpers:
            if helper.poll() is None:
                helper.kill()
                helper.wait()
        for file in self.stray_files:
            file.unlink(missing_ok=True)
        for b, process in self.processes.items():
            if process.poll() is None:
                self.send(b, signal.SIGCONT)
                process.terminate()
        for process in self.processes.values():
            try:
                process.wait(timeout=20)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()

    def incidents(self) -> list[str]:
        """Of all brokers that logged below this directory, whoever started them."""
        return incidents_below(self.directory, self.provoked_incidents)

    def __enter__(self) -> "Cluster":
        return self

    def __exit__(self, kind: object, problem: BaseException | None, trace: object) -> None:
        """Stops the brokers, and fails on an incident. Beside another failure it prints the incident, which may be the cause."""
        self.stop()
        if found := "\n".join(self.incidents()):
            demand(problem is not None, found)
            print(found, file=sys.stderr, flush=True)

    def cli(self, *args, server=None, check=True, timeout=120, **options):
        reads_logs = args[:2] == ("partitions", "verify")
        patience = () if "--timeout" in args else ("--timeout", f"{timeout if reads_logs else 30}s")
        done = subprocess.run(
            [*BEHIND, self.client, *args, "--server", server or self.servers(), *patience],
            stdin=options.pop("stdin", subprocess.DEVNULL), stdout=subprocess.PIPE,
            stderr=subprocess.PIPE, text=True, encoding="utf-8", timeout=timeout, check=False,
            env=options.pop("env", self.environment), **options)
        if check and done.returncode != 0:
            raise Failed(f"almadia {' '.join(args)}: exit {done.returncode}\n{done.stdout}{done.stderr}")
        return done

    def json(self, *args, **options):
        return json.loads(self.cli(*args, "-o", "json", **options).stdout or "null")

    def popen(self, *args, server=None, **options):
        return subprocess.Popen([self.client, *args, "--server", server or self.servers()],
                                stdin=subprocess.DEVNULL, text=True, env=self.environment, **options)

    def wait_healthy(self, seconds=60):
        self.cli("cluster", "health", "--wait", "--timeout", f"{seconds}s", timeout=seconds + 30)

    def wait_ready(self, *brokers, seconds=60):
        """Waits on the HTTP port, which costs no JVM start."""
        end = time.monotonic() + seconds
        for b in brokers or self.ids:
            while True:
                try:
                    url = f"http://127.0.0.1:{self.http[b]}/health/ready"
                    with urllib.request.urlopen(url, timeout=2) as answer:
                        if answer.status == 200:
                            break
                except OSError:
                    pass
                demand(time.monotonic() < end, f"broker {b} is not ready after {seconds} s")
                time.sleep(0.1)

    def metric(self, broker, name, label=""):
        """Sum of a metric's samples on a broker, of those that contain the label's text; None if it has none."""
        url = f"http://127.0.0.1:{self.http[broker]}/metrics"
        with urllib.request.urlopen(url, timeout=5) as answer:
            lines = answer.read().decode().splitlines()
        values = [float(line.rsplit(" ", 1)[1]) for line in lines
                  if line.split("{")[0].split(" ")[0] == name and label in line]
        return sum(values) if values else None

    def partitions(self, topic):
        answer = self.json("partitions", "list", topic)
        return answer["partitions"] if isinstance(answer, dict) else answer

    def leader_counts(self, topic):
        counts = {b: 0 for b in self.ids}
        for p in self.partitions(topic):
            leader = int(p.get("leaderBrokerId", 0))
            if leader:
                counts[leader] += 1
        return counts

    def cpu_seconds(self, broker):
        fields = pathlib.Path(f"/proc/{self.processes[broker].pid}/stat").read_text().rsplit(")", 1)[1].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def rss_bytes(self, broker):
        for line in pathlib.Path(f"/proc/{self.processes[broker].pid}/status").read_text().splitlines():
            if line.startswith("VmRSS"):
                return int(line.split()[1]) * 1024
        return 0
