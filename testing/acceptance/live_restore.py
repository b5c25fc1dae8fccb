# SPDX-License-Identifier: Apache-2.0
"""A cluster is lost and restored while its applications keep running. Each application prints what it reads."""

import argparse
import base64
import collections
import time

from alert_traffic import Client
from cluster import ALMADIA, Cluster, Failed, demand, wait_until
from kafka_cluster import KafkaCluster, Program, wait_for
from kafka_jars import LOGGER, artifact, compiled, jars, java
from kafka_libraries import PROGRAMS, confluent_python
from object_stores import Relay, Store
from tiering import TIERED, await_backup, cluster_id, lose_all_disks

PARTITIONS = 3
# These are counts for each partition.
BACKED_UP, WRITTEN_DURING, WRITTEN_AFTER = 1_000, 50, 50
LABEL = "almadia.awaits-offsets"
# librdkafka misses the topic's return if it rejoins at one point of its timers. So many subscribers run, whose timers are out of step.
LIBRDKAFKA_GROUPS, LIBRDKAFKA_GAP_SECONDS = 16, 0.21
# A name says how its group reads, and when its application starts: in the old cluster, in the new one, or in the middle of the restore.
OLD = ["old-grpc", *(f"old-librdkafka-{number:02}" for number in range(LIBRDKAFKA_GROUPS)), "old-classic", "old-consumer", "old-assign"]
NEW = ["new-grpc-pattern", "new-librdkafka", "new-classic", "new-classic-pattern",
       "new-consumer", "new-consumer-pattern", "new-share"]
MIDDLE = ["middle-grpc", "middle-librdkafka-assign", "middle-classic-assign", "middle-consumer-assign"]
SAVED = {group: 100 + 10 * place for place, group in enumerate(OLD + NEW + MIDDLE)}


class Applications:
    """All of them would start at the end of a partition in which their group has no offset."""

    def __init__(self, cluster: KafkaCluster) -> None:
        self.cluster = cluster
        self.class_path = compiled(cluster.directory, jars(LOGGER, artifact("kafka-clients")), "kafka-programs/GroupReaders.java")
        self.programs: list[Program] = []

    def start(self, groups: list[str]) -> None:
        cluster = self.cluster
        in_java = []
        for group in groups:
            if "grpc" in group:
                self.spawn(group, [ALMADIA, "consume", "-g", group, "ord*" if "pattern" in group else "orders", "--from", "end",
                                   "-f", f"{group} %p %o\\n", "--server", cluster.servers(), "--timeout", "10m"])
            elif "librdkafka" in group:
                reader = str(PROGRAMS / "group_reader.py")
                self.spawn(group, [confluent_python(), "-u", reader, cluster.bootstrap(), str(PARTITIONS), group])
                time.sleep(LIBRDKAFKA_GAP_SECONDS)
            else:
                in_java.append(group)
        self.spawn(in_java[0], java(self.class_path, "GroupReaders", cluster.bootstrap(), PARTITIONS, *in_java))

    def spawn(self, name: str, command: list[str]) -> None:
        self.programs.append(self.cluster.spawn(name, command))

    def read(self) -> dict[tuple[str, int], list[int]]:
        """The offsets that were read, by group and partition."""
        found: dict[tuple[str, int], list[int]] = collections.defaultdict(list)
        for program in self.programs:
            for group, partition, offset in map(str.split, program.lines()):
                found[group, int(partition)].append(int(offset))
        return found

    def await_end(self, groups: list[str], end: int) -> None:
        """Waits until the groups have read the last records, and fails if they have skipped any or begun too early."""
        def behind() -> list[str]:
            read = self.read()
            return [group for group in groups if any(end - 1 not in read[group, number] for number in range(PARTITIONS))]

        try:
            wait_for(lambda: not behind(), f"all groups reach offset {end}", *self.programs, seconds=180)
        except Failed as failed:
            raise Failed(f"{failed}; behind: {behind()}") from None
        for (group, number), offsets in self.read().items():
            demand(set(offsets) == set(range(SAVED[group], end)),
                   f"{group} was at {SAVED[group]} of {end} in partition {number}, and has read {len(set(offsets))} from {min(offsets)} on")

    def count(self) -> int:
        return sum(map(len, self.read().values()))


def write(client: Client, count: int) -> None:
    batch = {"records": {"records": [{"value": base64.b64encode(b"order").decode()}] * count}}
    for number in range(PARTITIONS):
        result = client.call("ProducerService/Produce", topic="orders", partition=number, batch=batch)["results"][0]
        demand("failure" not in result, f"a write has failed: {result}")


def save_offsets(client: Client) -> None:
    for group, offset in SAVED.items():
        if "share" in group:
            client.call("QueueService/CreateQueueGroup", group=group, topics=["orders"], start={"offset": offset})
        else:
            client.call("GroupService/CommitOffsets", group=group,
                        offsets=[{"source": {"topic": "orders", "partition": number}, "offset": offset} for number in range(PARTITIONS)])


def awaits_offsets(client: Client) -> bool:
    return any(LABEL in one.get("labels", {}) for one in client.call("TopicService/ListTopics").get("topics", []))


def is_served(client: Client) -> bool:
    try:
        found = client.call("ConsumerService/ResolveOffsets", topic="orders", position={"latest": {}})["offsets"]
    except Failed:
        return False
    return all(int(one.get("offset", 0)) == BACKED_UP for one in found)


def interrupt_restore(cluster: KafkaCluster, relay: Relay, lost: str) -> None:
    """Kills the command and all brokers after the topic is created. The slow store keeps the restore from getting further."""
    client = Client(cluster, 1)
    relay.delay_seconds = 1
    command = cluster.popen("cluster", "restore", "--from", lost)
    cluster.helpers.append(command)
    wait_until(lambda: awaits_offsets(client), "the restore creates the topic", 180)
    command.kill()
    cluster.kill(*cluster.ids)
    relay.delay_seconds = 0
    # The cluster is not healthy before the restore has ended.
    cluster.start()
    cluster.wait_ready()
    wait_until(lambda: is_served(client), "the partitions have their records")
    demand(awaits_offsets(client), "the restore has ended before it was interrupted")


def run(cluster: KafkaCluster) -> str:
    store = Store(cluster)
    relay = Relay(store)
    applications = Applications(cluster)
    client = Client(cluster, 1)
    cluster.launch(*(f"--set={name}={value}" for name, value in {**store.settings(relay.url), "object-keep-ms": "20000"}.items()))
    client.create("plain")
    cluster.cli("topics", "create", "orders", "--partitions", str(PARTITIONS), *TIERED)
    write(client, BACKED_UP)
    save_offsets(client)
    applications.start(OLD)
    applications.await_end(OLD, BACKED_UP)
    await_backup(cluster, "orders")
    wait_until(lambda: any(all(group.encode() in content for group in SAVED)
                           for content in (store.request("GET", key) or b"" for key in store.objects() if key.endswith(".catalog"))),
               "the catalog has all groups")
    lost = cluster_id(cluster)
    lose_all_disks(cluster)

    cluster.launch()
    client.create("plain")
    applications.start(NEW)
    wait_for(lambda: {"new-classic", "new-consumer", "new-grpc-pattern"} <= {
        one["group"] for one in client.call("GroupService/ListGroups").get("groups", [])}, "members join", *applications.programs)
    before = applications.count()
    interrupt_restore(cluster, relay, lost)
    write(client, WRITTEN_DURING)
    applications.start(MIDDLE)
    # The applications get time to start at a wrong offset.
    time.sleep(15)
    # A consumer that has assigned its partitions in the old cluster still has its position, and may go on.
    demand(applications.count() - before <= PARTITIONS * WRITTEN_DURING, "a group has started before it had its offsets")
    began = time.monotonic()
    cluster.cli("cluster", "restore", "--from", lost, "--timeout", "120s", timeout=150)
    seconds = time.monotonic() - began
    applications.await_end(list(SAVED), BACKED_UP + WRITTEN_DURING)

    before = applications.count()
    cluster.cli("cluster", "restore", "--from", lost, "--timeout", "120s", timeout=150)
    write(client, WRITTEN_AFTER)
    end = BACKED_UP + WRITTEN_DURING + WRITTEN_AFTER
    applications.await_end(list(SAVED), end)
    demand(applications.count() - before == len(SAVED) * PARTITIONS * WRITTEN_AFTER, "a repeated restore has moved a group back")
    due = sum(PARTITIONS * (end - offset) for offset in SAVED.values())
    return (f"{len(SAVED)} groups go on at their saved offsets after an interrupted restore, whose repeat takes {seconds:.0f} s; "
            f"their applications read {due} of {due} records, and {applications.count() - due} again")


def live_restore(outer: Cluster, args: argparse.Namespace) -> str:
    cluster = KafkaCluster(outer.directory / "brokers")
    try:
        return run(cluster)
    finally:
        cluster.stop()
