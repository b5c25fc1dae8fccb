# SPDX-License-Identifier: Apache-2.0
"""A JVM that hosts up to three brokers, with their directories and bad sectors."""

import http.client
import json
import mmap
import os
import pathlib
import select
import struct
import subprocess
import time
from typing import Any

from cluster import demand, free_ports, wait_until
from languages import class_path

HERE = pathlib.Path(__file__).resolve().parent
SETTINGS = {"memtable-bytes": "2MiB", "tail-cache-bytes": "1MiB", "block-cache-bytes": "4MiB", "disk-reserve-bytes": "0",
            "shards": "1", "read-threads": "2", "heartbeat-ms": "200"}
JVM = ["-Xmx768m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:ReservedCodeCacheSize=240m", "-XX:ActiveProcessorCount=2",
       "-Dio.netty.leakDetection.level=disabled", "-Dio.netty.jfr.enabled=false",
       "-Dlog4j2.configurationFile=classpath:almadia-server-log4j2.xml"]
HANG_SECONDS = 180
# A row of the table in sectors.c.
SECTOR = struct.Struct("=6q")
BROKERS_MAX = 3


def build(tools: pathlib.Path) -> None:
    subprocess.run(["cc", "-shared", "-fPIC", "-O1", "-o", tools / "sectors.so", HERE / "sectors.c", "-ldl"], check=True)
    subprocess.run(["javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-cp", class_path(), "-d", tools, HERE / "BrokerHost.java"],
                   check=True)


class Sectors:
    """The bytes that sectors.c watches."""

    def __init__(self, path: pathlib.Path) -> None:
        path.write_bytes(bytes(BROKERS_MAX * SECTOR.size))
        with path.open("r+b") as file:
            self.table = mmap.mmap(file.fileno(), 0)
        # They stay open, so that no other file gets their inode numbers.
        self.files: list[int] = []

    def watch(self, file: pathlib.Path, span: range, fails: bool) -> None:
        status = file.stat()
        SECTOR.pack_into(self.table, len(self.files) * SECTOR.size, status.st_dev, status.st_ino, span.start, span.stop, fails, 0)
        self.files.append(os.open(file, os.O_RDONLY))

    def were_read(self) -> bool:
        return all(SECTOR.unpack_from(self.table, row * SECTOR.size)[-1] for row in range(len(self.files)))

    def clear(self) -> None:
        self.table[:] = bytes(len(self.table))
        while self.files:
            os.close(self.files.pop())


class Rig:
    """The metadata holds the brokers' ports, so a rig can use only the data that it has written itself."""

    def __init__(self, tools: pathlib.Path, directory: pathlib.Path) -> None:
        directory.mkdir()
        self.directory, self.data, self.log = directory, directory / "data", directory / "brokers.log"
        self.ids: list[int] = []
        self.ports = {broker: free_ports(3) for broker in range(1, BROKERS_MAX + 1)}
        self.sectors = Sectors(directory / "sectors")
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(
                ["java", *JVM, f"-Djava.io.tmpdir={directory}", "-cp", f"{tools}:{class_path()}", "dev.almadia.broker.server.BrokerHost"],
                env={**os.environ, "LD_PRELOAD": str(tools / "sectors.so"), "SECTORS": str(directory / "sectors")},
                cwd=directory, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True)

    def close(self) -> None:
        self.process.kill()
        self.process.wait()

    def note(self, text: str) -> None:
        with self.log.open("a") as log:
            print(time.strftime("--- %H:%M:%S", time.gmtime()), text, file=log)

    def ask(self, action: str, broker: int = 0, **fields: object) -> Any:
        assert self.process.stdin and self.process.stdout
        print(json.dumps({"action": action, "broker": broker, **fields}), file=self.process.stdin, flush=True)
        line = self.process.stdout.readline() if select.select([self.process.stdout], [], [], HANG_SECONDS)[0] else ""
        if not line.startswith(('"', "[")):
            self.close()
        demand(self.process.poll() is None, f"the JVM has crashed or hung in {action} {fields}")
        return json.loads(line)

    def start(self, *brokers: int, scrubs: bool = True) -> None:
        for broker in brokers:
            addresses = zip(("listen", "internal-listen", "http-listen"), (f"127.0.0.1:{port}" for port in self.ports[broker]))
            self.ask("start", broker, settings={
                **SETTINGS, **dict(addresses), "broker-id": str(broker), "data": str(self.data / str(broker)),
                "initial-brokers": ",".join(f"{each}=127.0.0.1:{self.ports[each][1]}" for each in self.ids),
                "scrub-interval-ms": "2000" if scrubs else "0"})

    def stop(self, *brokers: int) -> None:
        for broker in brokers:
            self.ask("stop", broker)
        wait_until(lambda: not any(self.state(broker) in ("starting", "running") for broker in brokers), "the brokers stop")

    def state(self, broker: int) -> str:
        """One of starting, running and stopped, or else refused or crashed with the message."""
        return self.ask("state", broker)

    def running(self) -> list[int]:
        return [broker for broker in self.ids if self.state(broker) == "running"]

    def cli(self, *words: str) -> tuple[int, str]:
        server = [] if words[0] == "repair" else ["--server", ",".join(f"127.0.0.1:{self.ports[each][0]}" for each in self.ids)]
        code, output = self.ask("cli", words=[*words, *server])
        self.note(f"almadia {' '.join(words)}: exit {code}\n{output}")
        return code, output

    def send(self, path: str, body: bytes | None = None, seconds: float = 30) -> list[Any]:
        """Asks a broker that runs, and returns the lines of its response. A failure is a last line with the key `error`."""
        connection = http.client.HTTPConnection("127.0.0.1", self.ports[(self.running() or self.ids)[-1]][2], timeout=seconds)
        try:
            connection.request("GET" if body is None else "POST", path, body, {"content-type": "application/json"})
            response = connection.getresponse()
            text = response.read().decode()
            return [json.loads(line) for line in text.splitlines() if line] if response.status == 200 else [{"error": text}]
        except (OSError, http.client.HTTPException) as error:
            return [{"error": repr(error)}]
        finally:
            connection.close()

    def call(self, method: str, **fields: object) -> Any:
        return self.send(f"/almadia.v1.{method}", json.dumps(fields).encode())[0]

    def findings(self) -> list[str]:
        health = self.call("ClusterService/GetClusterHealth")
        return [health["error"]] if "error" in health else [
            f"{each['code']} {each.get('resource')}: {each['message']}; {each.get('hint', '')}" for each in health.get("findings", [])]
