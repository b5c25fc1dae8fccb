# SPDX-License-Identifier: Apache-2.0
"""Large compacted topics under kills, and new replicas of busy partitions and large coordinators."""

import argparse
import pathlib
import random
import struct
import subprocess
import time
from typing import Any, NamedTuple

from cluster import ALMADIA, Cluster, demand, wait_until
from json_api import JsonApi
from languages import class_path


class Table(NamedTuple):
    """A topic with one partition, as TableLoad.java fills it."""

    cluster: Cluster
    topic: str
    records: int
    keys: int

    def create(self, min_age: str = "0") -> "Table":
        self.cluster.cli("topics", "create", self.topic, "--config", "compaction=on", "--config", f"compaction.min.age={min_age}")
        return self

    def command(self, action: str, servers: str = "") -> list[str]:
        return ["java", "-XX:+UseSerialGC", "-Dlog4j2.configurationFile=classpath:almadia-cli-log4j2.xml", "-cp", class_path(),
                str(pathlib.Path(__file__).with_name("TableLoad.java")), action, servers or self.cluster.servers(),
                self.topic, str(self.records), str(self.keys)]

    def run(self, action: str, servers: str = "") -> str:
        return subprocess.run(self.command(action, servers), stdout=subprocess.PIPE, text=True, timeout=600, check=True).stdout.strip()

    def state(self, broker: int = 1) -> Any:
        return JsonApi(self.cluster, broker).call("TopicService/GetPartition", topic=self.topic)["partition"]

    def compact(self) -> None:
        self.cluster.cli("partitions", "compact", self.topic, "--timeout", "600s", timeout=630)

    def demand_right_everywhere(self) -> None:
        self.cluster.wait_healthy()
        wait_until(lambda: not any(self.cluster.metric(b, "almadia_segments_missing") for b in self.cluster.ids), "all files are copied")
        self.cluster.cli("partitions", "verify", self.topic, timeout=300)
        for broker in self.cluster.ids:
            demand(self.run("check", self.cluster.endpoint(broker)) == str(broker), f"broker {broker} did not serve its own replica")


def compaction(cluster: Cluster, args: argparse.Namespace) -> str:
    cluster.start()
    cluster.wait_ready()
    chance = random.Random(args.seed)
    table = Table(cluster, "table", 10_000_000, 2_000_000).create()
    kills = 0
    for command in table.command("fill"), [ALMADIA, "partitions", "compact", "table", "--server", cluster.servers(), "--timeout", "600s"]:
        program = subprocess.Popen(command, stdout=subprocess.DEVNULL)
        cluster.helpers.append(program)
        while True:
            try:
                demand(program.wait(chance.uniform(3, 3 + kills)) == 0, f"failed: {command[-6:]}")
                break
            except subprocess.TimeoutExpired:
                leader = wait_until(lambda: table.state().get("leaderBrokerId"), "the partition has a leader")
                cluster.kill(leader)
                cluster.start(leader)
                cluster.wait_ready()
                kills += 1
    table.demand_right_everywhere()

    hot = Table(cluster, "hot", 1_000_000, 1).create()
    hot.run("fill")
    hot.compact()
    hot.demand_right_everywhere()
    return (f"{table.records} records became the newest of {table.keys} keys on every replica, through {kills} kills of the leader; "
            f"one key a million times takes {hot.state()['logBytes']} bytes")


def timed_move(cluster: Cluster, topic: str) -> float:
    """Seconds until broker 4 has replaced a follower of partition 0."""
    api = JsonApi(cluster)

    def replicas() -> list[Any]:
        return list(api.call("TopicService/GetPartition", topic=topic)["partition"]["replicas"])

    before = sorted(replicas(), key=lambda each: each.get("role") != "REPLICA_ROLE_LEADER")
    wanted = [before[0]["brokerId"], before[1]["brokerId"], 4]
    started = time.monotonic()
    cluster.cli("partitions", "move", f"{topic}/0", "--to", ",".join(map(str, wanted)), "--wait")
    demand({each["brokerId"] for each in replicas()} == set(wanted), f"{topic} has not moved")
    return time.monotonic() - started


def coordinator_of(group: str) -> int:
    """Murmur2 as Kafka has it, for names whose length is a multiple of four."""
    factor, bits = 0x5BD1E995, 0xFFFFFFFF
    state = 0x9747B28C ^ len(group)
    for (word,) in struct.iter_unpack("<I", group.encode()):
        word = word * factor & bits
        state = (state * factor ^ (word ^ word >> 24) * factor) & bits
    state = (state ^ state >> 13) * factor & bits
    return (state ^ state >> 15) % 16


def new_voter(cluster: Cluster, args: argparse.Namespace) -> str:
    """With TMPDIR on tmpfs, the writer is much faster than catch-up-rate."""
    cluster.start()
    cluster.wait_ready()
    cluster.cli("topics", "create", "busy", "--config", "retention.bytes=256MiB")
    cluster.cli("topics", "create", "wide", "--partitions", "200")
    api = JsonApi(cluster)
    offsets = [{"source": {"topic": "wide", "partition": number}, "note": "n" * 512} for number in range(200)]
    for group in [name for name in (f"{number:08}" for number in range(20_000)) if coordinator_of(name) == 0][:660]:
        api.call("GroupService/CommitOffsets", group=group, offsets=offsets)
    cluster.add(4)
    cluster.start(4)
    cluster.wait_ready()
    entries = int(api.call("TopicService/GetPartition", topic=".groups")["partition"]["replicas"][0]["lastIndex"])
    demand(entries > 660, "the groups are elsewhere")
    coordinator = timed_move(cluster, ".groups")
    writer = cluster.popen("bench", "produce", "--topic", "busy", "--duration", "150s", "--direct",
                           stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    cluster.helpers.append(writer)

    def written() -> int:
        return int(api.call("TopicService/GetPartition", topic="busy")["partition"].get("highWatermark", 0)) * 1024

    wait_until(lambda: written() > 1 << 30, "retention has begun")
    before, busy = written(), timed_move(cluster, "busy")
    demand(writer.poll() is None, "the replica caught up only after the writer had ended")
    return (f"a coordinator with 64 MiB of notes got a new voter in {coordinator:.1f} s, "
            f"a partition written at {(written() - before) / busy / 1e6:.0f} MB/s in {busy:.1f} s")
