# SPDX-License-Identifier: Apache-2.0
"""Three brokers with the Helm chart's heap get the names of five years. Nothing may be refused, and no offset or position lost.

Each day has:
- 50 new groups with 32 offsets each. One has a Kafka consumer, and one a gRPC member. The others only commit.
- 300 new Kafka producers.
- 24 new producer names, which open all 32 partitions of one topic and write a record.
- A new topic with a queue and a finished job. Both are deleted a week later.

The brokers' clocks are real, so nothing expires, and they hold more than after five real years.
A Kafka producer usually writes to one of 32 partitions. Only in the four days before each measurement do all write to all partitions.
That fills each partition's table of 1,000 Kafka producers, which is the state that a daily write to all partitions would keep.
"""

import argparse
import contextlib
import hashlib
import statistics
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from typing import Callable, Sequence

from bulk_clients import Calls, Kafka, PatientTeam, produce_request, start_brokers
from cluster import Cluster, Failed, demand, wait_until
from json_api import JsonApi, batch_of
from kafka_cluster import KafkaCluster
from memory_use import describe_bounds, live_heap_mib
from team_loads import PRODUCE

CHART_HEAP = "1g"
GROUPS, PODS, NAMES, PARTITIONS, REPLICAS = 50, 300, 24, 32, 3
READ, EVENTS, IMPORTS = "prices", "events", "imports"
# The records in each partition of READ. The gRPC port takes no offset beyond them.
RECORDS = 1_000
FULL_DAYS = 4
WEEK = 7
# Each of these days runs beside the others. A topic's last day must come in a later turn than its first.
DAYS_AT_ONCE = WEEK
PROGRESS_DAYS = 10 * WEEK
THREADS = 16
SINGLE_COMMITS, BULK_COMMITS = 300, 10_000


def groups_of(day: int) -> dict[str, Sequence[int]]:
    """The random names and the offsets of a day's groups. The first group uses gRPC."""
    groups: dict[str, Sequence[int]] = {}
    for number in range(GROUPS):
        name = uuid.UUID(bytes=hashlib.sha256(b"%d.%d" % (day, number)).digest()[:16])
        end = 10**9 if number else RECORDS
        groups[f"cache-{name}"] = [(name.int >> 3 * partition) % end for partition in range(PARTITIONS)]
    return groups


def names_of(day: int) -> list[str]:
    return [f"import-{day:04}-{hour:02}.csv" for hour in range(NAMES)]


class Life:
    """The cluster's users, and what they have been told."""

    def __init__(self, cluster: KafkaCluster) -> None:
        self.cluster = cluster
        self.days = 0
        self.full_from_day = 0
        # The partition and the offset of each name's record.
        self.positions: dict[str, tuple[int, int]] = {}
        self.reconnect()
        for topic in READ, EVENTS, IMPORTS:
            self.team.call("TopicService/CreateTopic", topic={"topic": topic, "partitions": PARTITIONS, "replicationFactor": REPLICAS})
        self.wait_healthy()
        for partition in range(PARTITIONS):
            self.team.call(PRODUCE, topic=READ, partition=partition, batch=batch_of(RECORDS * "x"))
        self.kafka.commit(READ, {"first": [0]})

    def reconnect(self) -> None:
        self.team = PatientTeam(self.cluster, "users", "", PARTITIONS)
        self.kafka = Kafka(self.team)
        self.wait_healthy()

    def wait_healthy(self) -> None:
        wait_until(lambda: JsonApi(self.cluster).call("ClusterService/GetClusterHealth").get("healthy"), "the cluster is healthy", 300)

    def grpc_visit(self, group: str) -> None:
        calls = Calls(self.team)
        with calls.link:
            member = calls.join(group, READ)
            calls.await_partitions(member, PARTITIONS)
            calls.leave(member)

    def start_groups(self, day: int) -> None:
        (native, offsets), (consumer, consumed), *others = groups_of(day).items()
        self.kafka.commit(READ, dict(others))
        self.kafka.visit(consumer, READ, consumed)
        self.grpc_visit(native)
        self.team.call("GroupService/CommitOffsets", group=native,
                       offsets=[{"source": {"topic": READ, "partition": place}, "offset": offset} for place, offset in enumerate(offsets)])

    def redeploy(self, day: int) -> None:
        producers = enumerate(self.kafka.new_producers(PODS * [""]), day * PODS)
        self.kafka.produce(EVENTS, [produce_request(EVENTS, range(PARTITIONS) if day >= self.full_from_day else [number % PARTITIONS], ids)
                                    for number, ids in producers])

    def import_files(self, day: int) -> None:
        for number, name in enumerate(names_of(day), day * NAMES):
            epoch = self.team.call("ProducerService/OpenProducer", topic=IMPORTS, producerId=name)["producerEpoch"]
            result, = self.team.call(PRODUCE, topic=IMPORTS, partition=number % PARTITIONS, batch=batch_of([name]), producerId=name,
                                     producerEpoch=epoch, firstSequence=1)["results"]
            self.positions[name] = number % PARTITIONS, int(result.get("firstOffset", 0))

    def replace_queue(self, day: int) -> None:
        name = f"campaign-{day}"
        self.team.call("TopicService/CreateTopic", topic={"topic": name, "partitions": 1, "replicationFactor": REPLICAS})
        self.team.call("QueueService/CreateQueueGroup", group=name, topics=[name], start={"earliest": {}})
        if day >= WEEK:
            old = f"campaign-{day - WEEK}"
            self.team.call(PRODUCE, topic=old, batch=batch_of(["job"]))
            job, = wait_until(lambda: self.team.call("QueueService/Receive", group=old, topic=old, maxWaitMs=5_000).get("records"), "a job")
            self.team.call("QueueService/Settle", group=old, topic=old,
                           settlements=[{"lease": job["lease"], "action": "SETTLE_ACTION_ACCEPT"}])
            self.team.call("QueueService/DeleteQueueGroup", group=old)
            self.team.call("TopicService/DeleteTopic", topic=old)

    def live_until(self, last_day: int) -> None:
        def attempt(work: Callable[[int], None], day: int) -> None:
            try:
                work(day)
            except (Failed, OSError) as problem:
                raise Failed(f"day {day + 1}, {work.__name__}: {problem}; {describe_bounds(self.cluster)}") from problem

        self.full_from_day, began = last_day - FULL_DAYS, time.monotonic()
        works = self.import_files, self.replace_queue, self.start_groups, self.redeploy
        with ThreadPoolExecutor(THREADS) as pool:
            while self.days < last_day:
                days = range(self.days, min(last_day, self.days + DAYS_AT_ONCE))
                for task in [pool.submit(attempt, work, day) for work in works for day in days]:
                    task.result()
                self.days = days.stop
                if self.days % PROGRESS_DAYS < len(days) or self.days == last_day:
                    print(f"  day {self.days}, {time.monotonic() - began:.0f} s: {describe_bounds(self.cluster)}", flush=True)

    def check(self) -> None:
        """Reads all offsets, the positions of the first day's names, and that of one name of each other day."""
        for first in range(0, self.days, PROGRESS_DAYS):
            days = range(first, min(self.days, first + PROGRESS_DAYS))
            self.kafka.demand_offsets(READ, {group: offsets for day in days for group, offsets in groups_of(day).items()})
        for name in names_of(0) + [names_of(day)[day % NAMES] for day in range(1, self.days)]:
            positions = self.team.call("ProducerService/GetProducer", topic=IMPORTS, producerId=name).get("positions", ())
            found = [(each.get("partition", 0), int(each.get("lastOffset", 0))) for each in positions if int(each.get("lastSequence", 0))]
            demand(found == [self.positions[name]], f"{name} has LOST its position {self.positions[name]}, and has {found}")

    def commit_cost(self) -> str:
        """The commits have 32 offsets, and go to 500 groups that exist."""
        groups = [f"steady-{number}" for number in range(500)]

        def commit(chosen: list[str]) -> float:
            began = time.monotonic()
            self.kafka.commit(READ, dict.fromkeys(chosen, PARTITIONS * [time.time_ns() // 1000]))
            return time.monotonic() - began

        def cpu_seconds() -> float:
            return float(sum(map(self.cluster.cpu_seconds, self.cluster.ids)))

        commit(groups)
        before = cpu_seconds()
        for _ in range(BULK_COMMITS // len(groups)):
            commit(groups)
        used_ms = 1000 * (cpu_seconds() - before) / BULK_COMMITS
        cuts = statistics.quantiles([1000 * commit([group]) for group in groups[:SINGLE_COMMITS]], n=100)
        return f"a commit takes {cuts[49]:.1f} ms (p99 {cuts[98]:.1f}) and {used_ms:.2f} ms of the brokers' processor time"

    def measure(self) -> str:
        # This thread's connections have been idle for minutes.
        self.reconnect()
        self.check()
        cost, bounds = self.commit_cost(), describe_bounds(self.cluster)
        heap_mib = max(live_heap_mib(self.cluster, broker) for broker in self.cluster.ids)
        for broker, process in self.cluster.processes.items():
            demand(process.poll() is None, f"broker {broker} ended with {process.returncode}")
        self.cluster.kill(*self.cluster.ids)
        began = time.monotonic()
        self.cluster.start()
        self.cluster.wait_ready(seconds=300)
        self.reconnect()
        figures = f"after {self.days} days: live heap {heap_mib} MiB, healthy {time.monotonic() - began:.1f} s after kill -9 of all, {cost}"
        print(f"  {figures}; {bounds}", flush=True)
        self.check()
        return figures

    def return_of_first_day(self) -> None:
        """Its groups take members again, and its names recognize a resend."""
        (native, _), (consumer, offsets), *_ = groups_of(0).items()
        self.grpc_visit(native)
        self.kafka.visit(consumer, READ, offsets)
        self.kafka.demand_offsets(READ, groups_of(0))
        for name in names_of(0):
            epoch = self.team.call("ProducerService/OpenProducer", topic=IMPORTS, producerId=name)["producerEpoch"]
            result, = self.team.call(PRODUCE, topic=IMPORTS, partition=self.positions[name][0], batch=batch_of([name]), producerId=name,
                                     producerEpoch=epoch, firstSequence=1)["results"]
            demand(result["outcome"] == "WRITE_OUTCOME_DUPLICATE", f"the resend of {name} has the result {result}")


def aging(outer: Cluster, args: argparse.Namespace) -> str:
    demand(args.days >= 5, "--days takes 5 or more")
    figures = []
    with contextlib.ExitStack() as stack:
        cluster = KafkaCluster(outer.directory, REPLICAS)
        stack.callback(cluster.stop)
        start_brokers(cluster, args.heap or CHART_HEAP)
        life = Life(cluster)
        for last_day in args.days // 5, args.days:
            life.live_until(last_day)
            figures.append(life.measure())
        life.return_of_first_day()
    return f"no refusal, and none of {args.days * GROUPS * PARTITIONS:,} offsets lost; {'; '.join(figures)}"
