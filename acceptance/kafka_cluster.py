# SPDX-License-Identifier: Apache-2.0
"""Three brokers with Kafka ports, and the programs that a part of the `kafka` scenario runs against them."""

import os
import pathlib
import subprocess
import time
from typing import Any, Callable, Sequence, TypeVar

from cluster import Cluster, demand, free_ports

T = TypeVar("T")


class Program:
    """A process in the background. Its output goes to NAME.out and NAME.err."""

    def __init__(self, directory: pathlib.Path, name: str, command: Sequence[object], **options: Any) -> None:
        self.name = name
        self.out, self.err = directory / f"{name}.out", directory / f"{name}.err"
        with self.out.open("wb") as out, self.err.open("wb") as err:
            self.process = subprocess.Popen([str(word) for word in command], stdout=out, stderr=err,
                                            **{"stdin": subprocess.DEVNULL, "cwd": directory, **options})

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


class KafkaCluster(Cluster):
    """Almadia brokers with Kafka ports. `stop` also ends the programs that `spawn` started."""

    def __init__(self, directory: pathlib.Path, count: int = 3) -> None:
        # The parts are short and measure no speed, so the optimizing compiler would only take time.
        super().__init__(directory, count, environment={"ALMADIA_JVM_OPTS": "-XX:TieredStopAtLevel=1", **os.environ})
        taken = {*self.public.values(), *self.internal.values(), *self.http.values()}
        self.kafka = dict(zip(self.ids, (port for port in free_ports(4 * count) if port not in taken)))
        self.environments = {b: {**self.environment, "ALMADIA_KAFKA_LISTEN": f"127.0.0.1:{port}"} for b, port in self.kafka.items()}

    def launch(self, *flags: str) -> None:
        """Starts all brokers with these flags, and waits until the cluster is healthy."""
        self.flags += flags
        self.start()
        self.wait_ready()
        self.wait_healthy()

    def bootstrap(self) -> str:
        return ",".join(f"127.0.0.1:{port}" for port in self.kafka.values())

    def spawn(self, name: str, command: Sequence[object], **options: Any) -> Program:
        """The options are those of `subprocess.Popen`."""
        program = Program(self.directory, name, command, **options)
        self.helpers.append(program.process)
        return program
