# SPDX-License-Identifier: Apache-2.0
"""Three brokers with Kafka ports, and the programs that a part of the `kafka` scenario runs against them."""

import collections
import json
import os
import pathlib
import ssl
import subprocess
import time
import urllib.request
from typing import Any, Callable, Iterable, Sequence, TypeVar

from cluster import Cluster, demand, free_ports
from languages import tool

T = TypeVar("T")


class Program:
    """A process in the background. Its output goes to NAME.out and NAME.err."""

    def __init__(self, directory: pathlib.Path, name: str, command: Sequence[object], **options: Any) -> None:
        self.name = name
        self.out, self.err = directory / f"{name}.out", directory / f"{name}.err"
        options = {"stdin": subprocess.DEVNULL, "cwd": directory, **options}
        with self.out.open("wb") as out, self.err.open("wb") as err:
            self.process = subprocess.Popen([str(word) for word in command], stdout=out, stderr=err, **options)

    def lines(self) -> list[str]:
        """The complete lines of standard output so far."""
        return self.out.read_text(errors="replace").split("\n")[:-1]

    def tail(self) -> str:
        return "".join(path.read_text(errors="replace")[-1500:] for path in (self.out, self.err))

    def demand_running(self) -> None:
        if self.process.poll() is not None:
            demand(False, f"{self.name} ended with {self.process.returncode}:\n{self.tail()}")

    def finish(self, seconds: float = 120) -> list[str]:
        """Waits for exit code 0 and returns the lines of standard output."""
        code = self.process.wait(seconds)
        demand(code == 0, f"{self.name} ended with {code}:\n{self.tail()}")
        return self.lines()

    def terminate(self) -> None:
        self.process.terminate()
        self.process.wait(60)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()


def wait_for(probe: Callable[[], T], condition: str, *programs: Program, seconds: float = 120) -> T:
    """Returns the first result of the probe that is true. Fails at once if one of the programs ends."""
    end = time.monotonic() + seconds
    while not (result := probe()):
        for program in programs:
            program.demand_running()
        demand(time.monotonic() < end, f"not true after {seconds} s: {condition}")
        time.sleep(0.3)
    return result


def call_json(url: str, body: object = None, method: str | None = None, context: ssl.SSLContext | None = None) -> Any:
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(url, data, {"content-type": "application/json"}, method=method)
    with urllib.request.urlopen(request, timeout=60, context=context) as reply:
        return json.load(reply)


def run_kcat(bootstrap: str, *arguments: str, text: str = "") -> subprocess.CompletedProcess[str]:
    done = subprocess.run([tool("kcat", "Debian: apt install kcat"), "-b", bootstrap, "-m", "30", *arguments],
                          input=text, capture_output=True, encoding="utf-8", timeout=120, check=False)
    demand(done.returncode == 0, f"kcat {' '.join(arguments)} ended with {done.returncode}:\n{done.stderr[-2000:]}")
    return done


def read_topic(bootstrap: str, topic: str, line: str) -> list[str]:
    """All records, each as a line in kcat's format."""
    return run_kcat(bootstrap, "-C", "-t", topic, "-e", "-X", "check.crcs=true", "-f", line + "\n").stdout.splitlines()


def demand_same(found: Iterable[object], expected: Iterable[object], what: str) -> None:
    """Ignores the order, but counts repetitions."""
    have, want = collections.Counter(found), collections.Counter(expected)
    missing, extra = list((want - have).elements()), list((have - want).elements())
    demand(have == want, f"{what}: {len(missing)} MISSING {missing[:3]}, {len(extra)} DOUBLED or unknown {extra[:3]}")


class KafkaCluster(Cluster):
    """Almadia brokers with Kafka ports. `stop` also ends the programs that `spawn` started."""

    def __init__(self, directory: pathlib.Path, count: int = 3) -> None:
        super().__init__(directory, count, environment=dict(os.environ))
        taken = {*self.public.values(), *self.internal.values(), *self.http.values()}
        self.kafka = dict(zip(self.ids, (port for port in free_ports(4 * count) if port not in taken)))
        self.environments = {b: {**self.environment, "ALMADIA_KAFKA_LISTEN": f"127.0.0.1:{port}"} for b, port in self.kafka.items()}

    def launch(self, *flags: str) -> None:
        """Starts the brokers that are not running with these flags, and waits until the cluster is healthy."""
        self.flags += flags
        if down := [b for b in self.ids if b not in self.processes or self.processes[b].poll() is not None]:
            self.start(*down)
            self.wait_ready()
            self.wait_healthy()

    def bounce(self, turn: int) -> None:
        """Kills the broker whose turn it is, and starts it again."""
        broker = self.ids[turn % len(self.ids)]
        self.kill(broker)
        self.start(broker)
        self.wait_ready(seconds=180)

    def ports(self) -> set[int]:
        return {*self.public.values(), *self.internal.values(), *self.http.values(), *self.kafka.values()}

    def bootstrap(self) -> str:
        return ",".join(f"127.0.0.1:{port}" for port in self.kafka.values())

    def call(self, method: str, request: object) -> Any:
        """Calls an RPC on the HTTP port of broker 1, which costs no JVM start."""
        return call_json(f"http://127.0.0.1:{self.http[1]}/almadia.v1.{method}", request)

    def create_topic(self, topic: str, partitions: int) -> None:
        self.call("TopicService/CreateTopic", {"topic": {"topic": topic, "partitions": partitions, "replicationFactor": len(self.ids)}})
        wait_for(lambda: len(self.leaders(topic)) == partitions, f"{topic} has leaders")

    def compact(self, topic: str) -> int:
        """Compacts all records of a topic that has compaction on, and returns how many went."""
        update = {"topic": {"topic": topic, "config": {"compactionMinAgeMs": 0}}, "updateMask": "config.compactionMinAgeMs"}
        partitions = self.call("TopicService/UpdateTopic", update)["topic"]["partitions"]
        results = [self.call("TopicService/CompactPartition", {"topic": topic, "partition": number}) for number in range(partitions)]
        return sum(int(result.get("removedRecords", 0)) for result in results)

    def leaders(self, topic: str) -> list[int]:
        """The leader of each partition that has one."""
        partitions = json.loads(run_kcat(self.bootstrap(), "-L", "-J", "-t", topic).stdout)["topics"][0]["partitions"]
        return [partition["leader"] for partition in partitions if partition["leader"] > 0]

    def spawn(self, name: str, command: Sequence[object], **options: Any) -> Program:
        """The options are those of `subprocess.Popen`."""
        program = Program(self.directory, name, command, **options)
        self.helpers.append(program.process)
        return program
