# SPDX-License-Identifier: Apache-2.0
"""The team `heavy` fills each memory bound of three secured brokers, and then all at once. No request of the team `light` may fail.

The kinds of stored state share a pool. Each chosen kind gets a cap and fills that, except the last one, which fills the rest of the pool.
"""

import argparse
import collections
import contextlib
import dataclasses
import itertools
import re
import resource
import struct
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Callable, Iterator, Sequence

from certificates import Certificates
from cluster import Cluster, Failed, demand, wait_until
from http_port import repeating
from json_api import JsonApi
from kafka_bounds import ask
from kafka_cluster import KafkaCluster
from memory_use import live_heap_mib, memory_by_bound
from team_clients import Grpc, Refusal, Team, kafka_fetch, kafka_produce
from team_loads import (CACHES, CALLS, FETCH, MEGABYTE, PEERS, POOL, PRODUCE, REQUESTS, ROWS, Row, Stuck, encoded, fetch_request, group,
                        newcomers, produce_request, write)

FILL_SECONDS_MAX = 480
DEFAULT_HEAP = "3g"
# A principal that holds nothing may pass a bound by one request.
EXCESS_BYTES_MAX = 4 << 20
STOPPED = 3
PAUSES_MAX = 5


class Bystander:
    """The light team's work on all three ports."""

    def __init__(self, team: Team) -> None:
        self.team = team
        self.lock = threading.Lock()
        self.seconds: list[float] = []
        self.failures: list[str] = []
        self.grpc, self.kafka = Grpc(team, reads=True), team.kafka()

    def ask_kafka(self, topic: str, request: bytes) -> bytes:
        """Returns what follows the error code of the only partition."""
        answer = ask(self.kafka, request).partition(topic.encode())[2][8:]
        demand(answer[:2] == bytes(2), f"the Kafka port answered light with {answer[:2].hex() or 'a closed connection'}")
        return answer[2:]

    def work(self, name: str = "small", value: bytes = b"x") -> None:
        topic = f"light.{name}"
        with self.timed():
            write(self.team, name, 0, [{"value": encoded(value)}])
        with self.timed():
            self.team.call("GroupService/CommitOffsets", group="light.steady",
                           offsets=[{"source": {"topic": topic}, "offset": 1, "note": str(time.time_ns())}])
        with self.timed():
            self.team.call("GroupService/GetCommittedOffsets", group="light.steady")
        with self.timed():
            self.team.call("TopicService/GetTopic", topic=topic)
        with self.timed():
            demand(self.team.call(FETCH, topic=topic, position={"offset": 0}, maxRecords=1).get("batches"), "HTTP gave light no record")
        with self.timed():
            self.grpc.call(PRODUCE, produce_request(topic, value))
        with self.timed():
            demand(value in self.grpc.call(FETCH, fetch_request(topic, 1)), "gRPC gave light no record")
        batch = b""
        with self.timed():
            batch = self.ask_kafka(topic, kafka_fetch(topic, 1))[24:]
            demand(value in batch, "the Kafka port gave light no record")
        if batch:
            with self.timed():
                self.ask_kafka(topic, kafka_produce(topic, batch[:12 + struct.unpack_from(">i", batch, 8)[0]]))

    @contextlib.contextmanager
    def timed(self) -> Iterator[None]:
        with self.lock:
            began = time.monotonic()
            try:
                yield
            except (Failed, OSError) as problem:
                self.failures.append(str(problem))
            self.seconds.append(time.monotonic() - began)


def p99(seconds: list[float]) -> str:
    return f"p99 {1000 * sorted(seconds)[len(seconds) * 99 // 100]:.0f} ms of {len(seconds):,} requests"


def mebibytes(size: str) -> int:
    """Reads a size such as 820m or 80MiB."""
    found = re.fullmatch(r"(\d+)([mg])(ib)?", size.lower())
    if not found:
        raise Failed(f"{size} is no size such as 820m or 80MiB")
    return int(found[1]) << (10 if found[2] == "g" else 0)


def bound_settings(rows: Sequence[Row], args: argparse.Namespace) -> dict[str, int]:
    """The bounds that do not keep their defaults, in bytes."""
    caps = {row.bound: row.cap_percent for row in rows if row.cap_percent and row.bound != POOL}
    if args.bounds:
        size = mebibytes(args.bounds) << 20
        return {row.bound: size for row in ROWS if not row.cap_percent or row.bound in caps} | {POOL: size * (len(caps) + 1)}
    # The JVM reports a little less than -Xmx as its heap.
    return {bound: mebibytes(args.heap or DEFAULT_HEAP) * percent // 210 << 20 for bound, percent in caps.items()}


class Run:
    """The cluster and its two teams. Broker 1 leads their partitions and has their connections, so all bounds fill there."""

    def __init__(self, cluster: KafkaCluster, rows: Sequence[Row], args: argparse.Namespace) -> None:
        self.cluster = cluster
        certs = Certificates(cluster).directory
        for broker, environment in cluster.environments.items():
            environment.update(ALMADIA_CERTS=str(certs / f"broker-{broker}"), ALMADIA_HEAP_OPTS=f"-Xmx{args.heap}" if args.heap else "",
                               ALMADIA_KAFKA_ROUTE="proxy")
        self.settings = bound_settings(rows, args)
        cluster.flags = [f"--set={bound}={size}" for bound, size in self.settings.items()]
        cluster.start()
        cluster.wait_ready(seconds=180)
        self.admins = {broker: JsonApi(cluster, broker, certs / "admin") for broker in cluster.ids}
        self.admin = self.admins[1]
        self.limits = self.memory("limit")
        unmatched = self.limits.keys() ^ {POOL, *(row.bound for row in ROWS)}
        demand(not unmatched, f"these bounds lack a row in team_loads.py, or a metric: {sorted(unmatched)}")
        self.wait_healthy()
        self.admin.call("ClusterService/SetBalancing", leaderBalancing=False)
        self.heavy, self.light = self.team("heavy", 64), self.team("light", 1)
        # The first schema creates the registry's topic, which needs three active brokers.
        self.admin.call("SchemaService/RegisterSchema", subject="first", schema={"text": '"string"'})
        # Broker 3 leads nothing, so that stopping it causes no failover.
        self.admin.call("ClusterService/DrainBroker", brokerId=STOPPED)
        self.bystander = Bystander(self.light)
        self.numbers: dict[object, Iterator[int]] = collections.defaultdict(itertools.count)
        self.peaks: dict[str, int] = collections.Counter()
        # The limits that a refusal may name now.
        self.driven: set[str] = set()

    def team(self, name: str, partitions: int) -> Team:
        team = Team(self.cluster, name, self.admin.call("AccessService/CreateApiKey", name=name)["token"], partitions)
        patterns: dict[str, object] = {f"{kind}Patterns": [f"{name}.*"] for kind in ("topic", "group", "producer", "subject")}
        self.admin.call("AccessService/GrantRole", binding=dict(patterns, principal=f"key:{name}", role="ACCESS_ROLE_OWNER"))
        for topic, count in {"small": 1, "large": 1, "idle": 1, "wide": partitions, "jobs": partitions, "bulk": partitions}.items():
            config = {"dedupWindowMs": 3_600_000} if topic == "wide" else {}
            self.admin.call("TopicService/CreateTopic", assignments=[{"brokerIds": self.cluster.ids}] * count,
                            topic={"topic": f"{name}.{topic}", "partitions": count, "config": config})
        self.wait_healthy()
        for _ in range(4):
            write(team, "large", 0, [{"value": encoded(MEGABYTE)}])
        # Each row deletes one of these.
        for number in range(1, len(ROWS) + 2):
            group(team, -number)
        return team

    def wait_healthy(self) -> None:
        wait_until(lambda: self.admin.call("ClusterService/GetClusterHealth").get("healthy"), "the cluster is healthy")

    def memory(self, kind: str, broker: int = 1) -> dict[str, int]:
        return memory_by_bound(self.admins[broker], kind)

    def dropped(self) -> float:
        """The batches that found a send queue full."""
        return sum(map(float, re.findall(rb"\nalmadia_peer_dropped_batches_total\S* (.+)", self.admin.send("/metrics"))))

    def sample(self) -> None:
        for bound, used in self.memory("used").items():
            self.peaks[bound] = max(self.peaks[bound], used)

    def is_named(self, bound: str) -> bool:
        notes = map(str, self.admin.call("ClusterService/GetClusterHealth").get("notes", ()))
        return any("MEMORY_NEARLY_FULL" in each and "key:heavy" in each and bound in each for each in notes)

    def is_free(self, row: Row) -> bool:
        return not self.is_named(row.count) if row.count else self.memory("used")[row.bound] < self.limits[row.bound] / 10

    def live_heap(self) -> str:
        """The full collection stops broker 1. So the light team pauses for it, and broker 3 too, whose vote would move the leaders."""
        with self.bystander.lock, contextlib.ExitStack() as stack:
            if PEERS not in self.driven:
                self.cluster.pause(STOPPED)
                stack.callback(self.cluster.resume, STOPPED)
            mib = live_heap_mib(self.cluster, 1)
        return f"live heap {mib} MiB"

    def make(self, team: Team, maker: Callable[[Team, int], None]) -> None:
        maker(team, next(self.numbers[team, maker]))

    def until_full(self, row: Row, step: Callable[[], None]) -> str:
        """Repeats a step, and returns the refusal or the back-pressure that ends it."""
        end = time.monotonic() + FILL_SECONDS_MAX
        for count in itertools.count():
            demand(time.monotonic() < end, f"{row.name} holds only {self.peaks[row.bound] >> 20} MiB after {count} steps")
            # Each step of a row with back-pressure offers about 1 MiB or more.
            if row.back_pressure and count * row.threads << 20 > self.limits[row.bound]:
                break
            try:
                step()
            except Refusal as refusal:
                demand(any(limit in str(refusal) for limit in self.driven), f"the refusal of {row.name} names another limit: {refusal}")
                return str(refusal)
        return row.back_pressure

    @contextlib.contextmanager
    def full(self, row: Row) -> Iterator[None]:
        """Fills a row's bound, and keeps it full."""
        with contextlib.ExitStack() as stack, ThreadPoolExecutor(row.threads) as pool:
            dropped, limit = self.dropped(), row.count or row.bound
            # Leaders send nothing more to a broker that has been silent for two seconds. A garbage collection can use up that time.
            for _ in range(PAUSES_MAX if row.bound == PEERS else 1):
                if row.bound == PEERS:
                    self.cluster.resume(STOPPED)
                    self.wait_healthy()
                    self.cluster.pause(STOPPED)
                    stack.callback(self.cluster.resume, STOPPED)
                for maker in row.makers:
                    end, *_ = list(pool.map(lambda _: self.until_full(row, lambda: self.make(self.heavy, maker)), range(row.threads)))
                    print(f"    {end}")
                if self.dropped() > dropped:
                    break
            demand(row.bound != PEERS or self.dropped() > dropped, "the send queue was never full")
            if row.stick:
                stuck = stack.enter_context(contextlib.closing(Stuck(self.heavy, row.stick)))
                end = self.until_full(row, stuck.grow)
                print(f"    {end}")
                stack.enter_context(repeating(stuck.keep_up, 0.3))
            # Beside other rows, another full limit may have refused first.
            if row.warns and (limit in end or end == row.back_pressure):
                wait_until(lambda: self.is_named(limit), f"health names key:heavy for {limit}", 30)
            self.sample()
            yield

    def check(self, rows: Sequence[Row]) -> None:
        """A team that is refused at one bound cannot replace what ends at another, so the use may be below its peak."""
        if POOL in self.driven:
            self.make(self.light, newcomers)
        self.sample()
        used = self.memory("used")
        for bound in sorted(self.driven & self.limits.keys()):
            print(f"    {bound}: {used[bound] / 2**20:.1f} of {self.limits[bound] >> 20} MiB, peak {self.peaks[bound] / 2**20:.1f}")
            demand(0 < self.peaks[bound] <= self.limits[bound] + EXCESS_BYTES_MAX, f"{bound} is unused or exceeded")
        for row in rows:
            for maker in row.makers:
                self.make(self.light, maker)
        self.bystander.work("large", MEGABYTE)
        self.light.call(FETCH, topic="light.idle", position={"latest": {}}, maxWaitMs=100)

    def drive(self, name: str, rows: Sequence[Row]) -> bool:
        """Returns whether all demands hold."""
        print(f"  {name}", flush=True)
        began, before, problems = time.monotonic(), len(self.bystander.seconds), []
        self.peaks.clear()
        self.driven = {row.count or row.bound for row in rows} | {POOL for row in rows if row.cap_percent}
        try:
            with contextlib.ExitStack() as stack:
                for row in rows:
                    stack.enter_context(self.full(row))
                    # Later rows make the broker stop reading the heavy team's requests.
                    if row.bound == POOL:
                        self.make(self.heavy, newcomers)
                self.check(rows)
                print(f"    {self.live_heap()}; light: {p99(self.bystander.seconds[before:])}; {time.monotonic() - began:.0f} s")
            for row in rows:
                wait_until(lambda: not row.stick or self.is_free(row), f"what {row.name} held is free again", 60)
            number = -1 - next(self.numbers["deleted"])
            group(self.heavy, number)
            self.heavy.call("GroupService/DeleteGroup", group=f"heavy.group-{number}")
            self.wait_healthy()
        except (Failed, OSError) as problem:
            problems.append(str(problem))
        with self.bystander.lock:
            problems += [f"{count} times: {text}" for text, count in collections.Counter(self.bystander.failures).most_common(5)]
            self.bystander.failures.clear()
        for text in problems:
            print(f"    FAILED: {text}", flush=True)
        for broker, process in self.cluster.processes.items():
            demand(process.poll() is None, f"broker {broker} ended with {process.returncode} during {name}")
        return not problems

    def restart_with_smaller_bounds(self, rows: Sequence[Row]) -> None:
        """Broker 3 only follows, so it holds the same before and after."""
        stored = {row.bound for row in rows if row.makers} - {CACHES, PEERS}
        before = self.memory("used", STOPPED)
        self.cluster.terminate(STOPPED, 120)
        smaller = {bound: self.limits[bound] // 4 for bound in stored}
        self.cluster.flags = [f"--set={bound}={size}" for bound, size in (self.settings | smaller).items()]
        self.cluster.start(STOPPED)
        self.cluster.wait_ready(STOPPED, seconds=180)
        self.wait_healthy()
        print("  restart")
        for bound in sorted(stored):
            wait_until(lambda: self.memory("used", STOPPED)[bound] >= 0.99 * before[bound], f"{before[bound]} of {bound} are loaded", 60)
            # The metric of a kind's limit depends on what the other kinds leave.
            used, limit = self.memory("used", STOPPED)[bound], smaller[bound]
            print(f"    {bound}: {used / 2**20:.1f} of {limit >> 20} MiB, {before[bound] / 2**20:.1f} before")
            demand(used > limit, f"the state is not above the smaller {bound}")


def teams(outer: Cluster, args: argparse.Namespace) -> str:
    known = [*(row.name for row in ROWS), "together", "restart"]
    names = args.only.split(",") if args.only else known
    demand(set(names) <= set(known), f"--only takes {', '.join(known)}")
    rows = [row for row in ROWS if row.name in names] or list(ROWS)
    for place in [place for place, row in enumerate(rows) if row.cap_percent][-1:]:
        rows[place] = dataclasses.replace(rows[place], bound=POOL)
    plan: dict[str, Sequence[Row]] = {row.name: [row] for row in rows}
    # What ends by itself comes last. A team without a free call can fill nothing else.
    plan["together"] = sorted(rows, key=lambda row: (bool(row.stick), row.bound == CALLS, row.bound in (PEERS, REQUESTS)))
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with contextlib.ExitStack() as stack:
        cluster = KafkaCluster(outer.directory)
        stack.callback(cluster.stop)
        run = Run(cluster, rows, args)
        with repeating(run.bystander.work, 0.1), repeating(run.sample, 1):
            failed = [name for name, chosen in plan.items() if name in names and not run.drive(name, chosen)]
        if "restart" in names:
            run.restart_with_smaller_bounds(rows)
    demand(not failed and not run.bystander.failures, f"rows that failed: {failed + run.bystander.failures}")
    return f"one team filled {len({row.bound for row in rows})} bounds; the other had no failure, and a {p99(run.bystander.seconds)}"
