# SPDX-License-Identifier: Apache-2.0
"""Processes of an exactly-once example (examples/*/pipeline.*), one for each broker."""

import collections
import re
import signal
import subprocess
from typing import Iterable

from cluster import Cluster, demand


def demand_each_once(expected: Iterable[object], found: Iterable[object]) -> None:
    surplus = collections.Counter(found)
    surplus.subtract(expected)
    for item, count in surplus.items():
        demand(count == 0, f"{'LOST' if count < 0 else 'DOUBLED OR NEVER WRITTEN'}: {item}")


class Workers:
    """Starts, kills and pauses workers 0, 1 and so on. Each one connects to another broker first."""

    def __init__(self, cluster: Cluster, command: list[str], environment: dict[str, str], topics: tuple[str, str]) -> None:
        self.cluster, self.command, self.environment, self.topics = cluster, command, environment, topics
        self.log = cluster.directory / f"{topics[1]}-workers.log"
        self.processes: dict[int, subprocess.Popen] = {}

    def start(self, *workers: int) -> None:
        servers = self.cluster.servers().split(",")
        for worker in workers:
            command = [*self.command, ",".join(servers[worker:] + servers[:worker]), *self.topics, f"worker-{worker}"]
            with open(self.log, "ab") as log:
                self.processes[worker] = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=self.environment)
            self.cluster.helpers.append(self.processes[worker])

    def kill(self, *workers: int) -> None:
        self.demand_running()
        for worker in workers:
            process = self.processes.pop(worker)
            process.kill()
            process.wait()

    def pause(self, *workers: int) -> None:
        for worker in workers:
            self.processes[worker].send_signal(signal.SIGSTOP)

    def resume(self, *workers: int) -> None:
        for worker in workers:
            self.processes[worker].send_signal(signal.SIGCONT)

    def demand_running(self) -> None:
        demand(all(process.poll() is None for process in self.processes.values()), f"a worker has ended:\n{self.log.read_text()[-2000:]}")

    def reconnects(self) -> collections.Counter[str]:
        """Counts the workers' failed streams by gRPC code. ABORTED is a refused commit or a fenced member."""
        return collections.Counter(re.findall(r"reconnects after (\w+)", self.log.read_text()))
