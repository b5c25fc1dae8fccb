#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Queue groups beside Kafka's share groups, NATS JetStream and RabbitMQ's quorum queues, in turns. It needs an idle machine."""

import argparse
import contextlib
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import time
from typing import Any, NamedTuple

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent))
import measure  # noqa: E402
import queue_report  # noqa: E402
from almadia import Almadia  # noqa: E402
from cluster import Failed  # noqa: E402
from kafka import Kafka, fetch  # noqa: E402
from kafka_jars import compiled, jars  # noqa: E402
from languages import class_path  # noqa: E402
from queue_servers import Nats, Nodes, RabbitMq  # noqa: E402
from turns import BIG, COMPILER_CPU_MAX, SMALL, Figures, Load, Turns  # noqa: E402
from warm_client import WarmClient, compiler_seconds, use_java  # noqa: E402

# records: a worker takes so many a call. batch: the producer's bytes. share: of the system's backlog.
LOADS: dict[str, Load] = {
    "batches": {"action": "drain", "partitions": 16, "workers": 8, "records": 500, "batch": BIG, "share": 1},
    "held": {"action": "drain", "partitions": 1, "workers": 8, "records": 500, "batch": BIG, "share": 1},
    "single": {"action": "drain", "partitions": 1, "workers": 64, "records": 1, "batch": SMALL, "share": 0.1},
    "latency": {"action": "latency", "partitions": 1, "workers": 4, "records": 10, "batch": SMALL, "rate": 500},
}
# NATS and RabbitMQ take records one by one, and RabbitMQ needs new ones for each run.
BACKLOG_DIVISORS = {"nats": 5, "rabbitmq": 25}
# Clients may fetch 8,000 records ahead.
BACKLOG_MIN = 40_000
LIBRARIES = {"NatsQueues": "io.nats:jnats:2.26.4", "RabbitQueues": "com.rabbitmq:amqp-client:5.38.0"}
KAFKA_SETTINGS = [
    "group.share.max.partition.max.record.locks=10000",
    # Members join within a second. ShareQueues then makes their heartbeats rare again.
    "group.share.min.heartbeat.interval.ms=500", "group.share.heartbeat.interval.ms=500", "group.share.assignment.interval.ms=0",
]


class System(NamedTuple):
    cluster: Any
    servers: str
    # A class in queue-clients.
    client: str


class Comparison:
    """Both ports of Almadia share their topics. Kafka's client serves both of its systems from one JVM."""

    def __init__(self, systems: dict[str, System], jvms: dict[str, WarmClient], args: argparse.Namespace) -> None:
        self.systems, self.jvms, self.args = systems, jvms, args
        self.turns = Turns({who: system.cluster for who, system in systems.items()}, args.rounds, args.seconds)
        self.topics: dict[Any, str] = {}
        # The records in each cluster's topic.
        self.stored: dict[Any, int] = {}

    def backlog(self, who: str, share: float = 1) -> int:
        return max(BACKLOG_MIN, int(self.args.backlog * min(share, 1 / BACKLOG_DIVISORS.get(who, 1))))

    def call(self, who: str, load: Load, **changes: object) -> Figures:
        cluster, servers, client = self.systems[who]
        options = {**load, "client": client, "servers": servers, "topic": self.topics[cluster], "seconds": self.args.seconds, **changes}
        output = self.jvms[client].start("QueueLoad", *(f"{name}={value}" for name, value in options.items())).output()
        return {name: float(value) for name, value in re.findall(r"^result (\w+)=(.*)", output, re.MULTILINE)}

    def prepare(self, who: str, load: Load, backlog: int) -> None:
        cluster = self.turns.switch_to(who)
        if cluster not in self.topics:
            self.topics[cluster], self.stored[cluster] = f"jobs-{time.time_ns()}", 0
            if isinstance(cluster, Nodes):
                self.call(who, load, action="create")
            else:
                cluster.create(self.topics[cluster], load["partitions"], False)
        if self.stored[cluster] < backlog:
            self.call(who, load, action="fill", backlog=backlog - self.stored[cluster])
            self.stored[cluster] = backlog
        measure.settle()

    def delete(self, who: str, load: Load) -> None:
        if self.systems[who].cluster in self.topics:
            cluster = self.turns.switch_to(who)
            if isinstance(cluster, Nodes):
                self.call(who, load, action="delete")
            else:
                cluster.delete(self.topics[cluster])
            del self.topics[cluster]

    def once(self, name: str, who: str, load: Load) -> Figures:
        backlog = self.backlog(who, load["share"]) if "share" in load else 0
        self.prepare(who, load, backlog)
        cluster, _, client = self.systems[who]
        pids = [*cluster.pids(), self.jvms[client].process.pid]
        begun, compiled_before = time.monotonic(), compiler_seconds(pids)
        result = self.call(who, load, backlog=backlog)
        result["compilerCpu"] = 100 * (compiler_seconds(pids) - compiled_before) / (time.monotonic() - begun)
        if not backlog:
            self.delete(who, load)
        elif who == "rabbitmq":
            self.stored[cluster] -= int(result["settled"])
        shown = "{rate:9,.0f}/s for {seconds:.1f} s" if backlog else "p50 {p50:6.2f}  p99 {p99:6.1f}  produce {produce:5.2f} ms"
        print(f"  {time.strftime('%H:%M:%S')} {name:8} {who:18} {shown.format(**result)}  compilers {result['compilerCpu']:3.0f} %",
              flush=True)
        return result

    def warm(self, who: str, load: Load, runs_max: int) -> None:
        """NATS and RabbitMQ need one run, for their clients."""
        for _ in range(runs_max):
            result = self.once("warm-up", who, load)
            if result["compilerCpu"] <= COMPILER_CPU_MAX or isinstance(self.systems[who].cluster, Nodes):
                break

    def run(self, name: str) -> queue_report.Results:
        load = LOADS[name]
        variants = {"free": load, "held": {**load, "held": 1}} if name == "held" else {name: load}
        results: queue_report.Results = {(variant, who): [] for who in self.systems for variant in variants}
        is_warm = name == "held" and "batches" in self.args.loads  # Both run the same code.
        for who in self.systems:
            self.warm(who, load, min(1, self.args.warm) if is_warm else self.args.warm)
        for turn in range(self.args.rounds):
            # Every other round runs backwards, so that nobody is always the warmer one.
            for variant, who in list(results)[::1 if turn % 2 else -1]:
                results[variant, who].append(self.once(variant, who, variants[variant]))
        for who in self.systems:
            self.delete(who, load)
        return results


def make_systems(names: list[str], directory: pathlib.Path, stack: contextlib.ExitStack) -> dict[str, System]:
    def owned(cluster: Any) -> Any:
        stack.callback(cluster.stop)
        return cluster

    systems = {}
    if any(name.startswith("almadia") for name in names):
        almadia = owned(Almadia(directory / "almadia"))
        systems["almadia"] = System(almadia, almadia.cluster.servers(), "GrpcQueues")
        systems["almadia-kafka-port"] = System(almadia, almadia.cluster.bootstrap(), "ShareQueues")
    others = {"kafka": (lambda path: Kafka(path, tuned=True, settings=KAFKA_SETTINGS), "ShareQueues"),
              "nats": (Nats, "NatsQueues"), "rabbitmq": (RabbitMq, "RabbitQueues")}
    for name, (make, client) in others.items():
        if name in names:
            cluster = owned(make(directory / name))
            systems[name] = System(cluster, cluster.servers(), client)
    return {name: system for name, system in systems.items() if name in names}


def start_jvm(client: str, directory: pathlib.Path, stack: contextlib.ExitStack) -> WarmClient:
    kafka = fetch()  # It also compiles WarmClient.
    libraries = jars(LIBRARIES[client]) if client in LIBRARIES else class_path() if client == "GrpcQueues" else kafka
    sources = (HERE / "queue-clients" / f"{name}.java" for name in ("QueueLoad", "QueueClient", client))
    jvm = WarmClient(compiled(directory / client, libraries, *sources), "-Dlog4j2.configurationFile=classpath:almadia-cli-log4j2.xml",
                     "-Dio.netty.leakDetection.level=disabled")
    stack.callback(jvm.stop)
    return jvm


def compare(args: argparse.Namespace, stack: contextlib.ExitStack) -> None:
    directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="almadia-queues-")))
    measure.need_space(directory, 20)
    systems = make_systems(args.systems, directory, stack)
    jvms = {client: start_jvm(client, directory, stack) for client in {system.client for system in systems.values()}}
    for cluster in dict.fromkeys(system.cluster for system in systems.values()):
        cluster.start()
    facts = measure.machine(directory)
    for who, (cluster, _, client) in systems.items():
        if not who.startswith("almadia"):
            facts[queue_report.SYSTEMS[who][0]] = f"{cluster.version()}, with `{LIBRARIES.get(client) or '`, `'.join(KAFKA_SETTINGS)}`"
    comparison = Comparison(systems, jvms, args)
    results: queue_report.Results = {}
    for name in (name for name in LOADS if name in args.loads):
        of_load = comparison.run(name)
        print(queue_report.figures(of_load, args.systems), flush=True)
        results.update(of_load)
    print(queue_report.targets(results))
    if args.out:
        measure.write(args.out, {"queues.md": queue_report.page(results, args, {who: comparison.backlog(who) for who in systems}, facts)})


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--systems", nargs="+", choices=queue_report.SYSTEMS, default=list(queue_report.SYSTEMS))
    parser.add_argument("--loads", nargs="+", choices=LOADS, default=list(LOADS))
    parser.add_argument("--rounds", type=int, choices=range(1, 100), metavar="N", default=3, help="runs of each system (default: 3)")
    parser.add_argument("--seconds", type=int, choices=range(1, 21), metavar="N", default=3,
                        help="of a run; at most 20, because the held record's lease must last (default: 3)")
    parser.add_argument("--warm", type=int, default=25, metavar="N", help="at most so many runs warm a system up for a load (default: 25)")
    parser.add_argument("--backlog", type=int, default=1_000_000, help="records for Almadia and Kafka; the others get fewer")
    parser.add_argument("--java", default="", metavar="HOME", help="the JDK for all (default: the newest in /usr/lib/jvm)")
    parser.add_argument("--out", metavar="DIRECTORY", help="gets the page queues.md")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    subprocess.run([measure.ALMADIA, "--version"], check=True)  # Builds with the usual JDK.
    use_java(args.java)
    try:
        with contextlib.ExitStack() as stack:
            compare(args, stack)
    except Failed as problem:
        sys.exit(f"FAILED: {problem}")


if __name__ == "__main__":
    main()
