# SPDX-License-Identifier: Apache-2.0
"""Outside clients use the schema registry while brokers are killed, and read their records again after an import and a restore."""

import argparse
import json
import random
import subprocess
import time
import urllib.request
from typing import Any

from cluster import ALMADIA, Cluster, demand, wait_until
from kafka_cluster import KafkaCluster, Program, call_json, demand_same, wait_for
from schema_clients import AvroCopy, Client, install
from tiering import await_backup, check_logs, cluster_id, lose_all_disks

# KafkaJS writes Protobuf without the message's index. Only itself and the broker read that, and `content` refuses it.
WITHOUT_INDEXES = "kafkajs-protobuf"
TIERED: dict[str, object] = {"tiering": "TIERING_ON", "tieringLagMs": 2_000, "localRetentionTimeMs": 1}


def urls(cluster: Cluster) -> str:
    return ",".join(f"http://127.0.0.1:{port}" for port in cluster.http.values())


def contents(cluster: Cluster) -> list[Any]:
    """All versions, which every broker must list alike."""
    first, *others = [call_json(f"{url}/schemas?deleted=true") for url in urls(cluster).split(",")]
    demand(all(other == first for other in others), "the brokers list different schemas")
    return [{name: value for name, value in version.items() if name != "ts"} for version in first]


def printed(kind: str, *programs: Program) -> list[tuple[str, ...]]:
    return [tuple(line.split()[1:]) for program in programs for line in program.lines() if line.startswith(f"{kind} ")]


class Writers:
    """One process for each client. Each step is a new version and a record in each topic."""

    def __init__(self, cluster: KafkaCluster, clients: list[Client]) -> None:
        arguments = [urls(cluster), cluster.bootstrap(), "write"]
        self.programs = [cluster.spawn(f"{client.name}-writer", [*client.command, *arguments, *client.topics()], stdin=subprocess.PIPE)
                         for client in clients]
        self.topics = sum(len(client.topics()) for client in clients)
        self.steps = 0

    def begin(self, steps: int) -> None:
        for program in self.programs:
            assert program.process.stdin
            program.process.stdin.writelines(b"%d\n" % (self.steps + 1 + step) for step in range(steps))
            program.process.stdin.flush()
        self.steps += steps

    def written(self) -> list[tuple[str, ...]]:
        """Topic, number and schema id of each record."""
        return printed("written", *self.programs)

    def await_all(self) -> None:
        wait_for(lambda: len(self.written()) == self.steps * self.topics, f"all write step {self.steps}", *self.programs, seconds=180)


def restart(cluster: KafkaCluster, *brokers: int) -> None:
    cluster.start(*brokers)
    cluster.wait_ready(seconds=180)
    cluster.wait_healthy(180)


def write_under_kills(cluster: KafkaCluster, clients: list[Client], copy: AvroCopy, rounds: int) -> list[tuple[str, ...]]:
    """Each broker is killed in turn while the clients write, so the registry's leader is among them."""
    writers = Writers(cluster, clients)
    writers.begin(1)
    for turn in range(rounds):
        writers.await_all()
        victim = cluster.ids[turn % len(cluster.ids)]
        writers.begin(3)
        time.sleep(random.uniform(0, 0.1))
        cluster.kill(victim)
        writers.await_all()
        if turn == 0:
            copy.finish(copy.start("connect", urls(cluster), has_source=True))
        writers.begin(1)
        restart(cluster, victim)
    writers.await_all()
    for program in writers.programs:
        program.kill()
    return writers.written()


def decoded(lines: str) -> list[tuple[str, ...]]:
    """Topic, number and text of each record."""
    records = [record for record in map(json.loads, lines.splitlines()) if "end" not in record]
    values = [(record["topic"], record["value"]) for record in records if isinstance(record.get("value"), dict)]
    return [(topic, str(value["n"]), value[f"f{value['n']}"]) for topic, value in values]


def stored(cluster: Cluster, topic: str) -> list[tuple[str, ...]]:
    with urllib.request.urlopen(f"http://127.0.0.1:{cluster.http[1]}/v1/topics/{topic}/records?decode", timeout=60) as reply:
        return decoded(reply.read().decode().replace("\n\n", "\n").strip())


def read_all(cluster: KafkaCluster, clients: list[Client], registry: str, records: list[tuple[str, ...]], stage: str) -> None:
    """New processes, so without a cache, read the records of all clients."""
    readers = []
    for client in clients:
        expected = [record for record in records
                    if record[0].endswith(client.formats) and (record[0] != WITHOUT_INDEXES or WITHOUT_INDEXES in client.topics())]
        topics = sorted({record[0] for record in expected})
        command = [*client.command, registry, cluster.bootstrap(), len(expected), *topics]
        readers.append((cluster.spawn(f"{client.name}-{stage}", command), expected))
    for reader, expected in readers:
        reader.finish(300)
        demand_same(printed("read", reader), expected, reader.name)


def demand_refusal(cluster: KafkaCluster, topic: str, schema_id: int) -> None:
    """The record names the right schema, and ends within its first field."""
    done = subprocess.run(["kcat", "-P", "-b", cluster.bootstrap(), "-t", topic, "-D", "END"], timeout=120, check=False,
                          input=b"\0" + schema_id.to_bytes(4, "big") + b"\xff", capture_output=True)
    demand(b"failed to validate record" in done.stderr, f"{topic} took a broken record: {done.stderr!r}")


def after_import(cluster: KafkaCluster, clients: list[Client], records: list[tuple[str, ...]]) -> None:
    second = Cluster(cluster.directory / "second", 1)
    try:
        second.start()
        second.wait_ready(seconds=180)
        second.cli("schemas", "import", "--from", urls(cluster).split(",")[0])
        demand(contents(second) == contents(cluster), "the imported registry differs")
        read_all(cluster, clients, urls(second), records, "after-import")
        check_logs(second)
    finally:
        second.stop()


def restore(cluster: KafkaCluster, store: str, records: list[tuple[str, ...]]) -> None:
    def has_all(topic: str) -> bool:
        done = subprocess.run([ALMADIA, "consume", topic, "--from-store", store, "--decode", "--offset", "start", "--until-end"],
                              capture_output=True, encoding="utf-8", timeout=120, check=False)
        return decoded(done.stdout) == [record for record in records if record[0] == topic]

    before, first = contents(cluster), cluster_id(cluster)
    for topic in {record[0] for record in records} | {AvroCopy.TOPIC}:
        await_backup(cluster, topic)
    newest = max(before, key=lambda version: version["id"])["subject"].removesuffix("-value")
    wait_until(lambda: has_all(newest), "the store has the newest schema", 180)
    lose_all_disks(cluster)
    restart(cluster)
    cluster.cli("cluster", "restore", "--from", first)
    demand(contents(cluster) == before, "the restored registry differs")
    added = call_json(f"{urls(cluster).split(',')[0]}/subjects/later/versions", {"schema": '"long"'})
    demand(added["id"] > max(version["id"] for version in before), "the restored registry gave an old id again")


def run_stages(cluster: KafkaCluster, rounds: int) -> str:
    clients, copy = install(cluster.directory), AvroCopy(cluster)
    topics = [topic for client in clients for topic in client.topics()]
    store = f"file:{cluster.directory / 'bucket'}"
    (cluster.directory / "bucket").mkdir()
    cluster.flags.append(f"--set=object-store={store}")
    restart(cluster)
    for topic in *topics, AvroCopy.TOPIC:
        config: dict[str, object] = {**TIERED, "schemaValue": "SCHEMA_CHECK_ID" if topic == WITHOUT_INDEXES else "SCHEMA_CHECK_CONTENT"}
        cluster.call("TopicService/CreateTopic", {"topic": {"topic": topic, "partitions": 1, "config": config}})
    written = write_under_kills(cluster, clients, copy, rounds)
    versions = [(each["subject"].removesuffix("-value"), str(each["version"]), str(each["id"])) for each in contents(cluster)]
    demand_same((version for version in versions if version[0] != AvroCopy.TOPIC), written, "the registered versions")
    demand(len({version[2] for version in versions}) == len(versions), "an id names two schemas")
    demand_refusal(cluster, written[0][0], int(written[0][2]))
    # KafkaJS may store a record twice when it resends.
    records = [record for topic in topics for record in stored(cluster, topic)]
    demand_same(set(records), ((topic, number, "año") for topic, number, _ in written), "the records that the broker decodes")
    cluster.kill(cluster.ids[0])
    read_all(cluster, clients, urls(cluster), records, "after-kills")
    restart(cluster, cluster.ids[0])
    after_import(cluster, clients, records)
    restore(cluster, store, records)
    read_all(cluster, clients, urls(cluster), records, "after-restore")
    copy.finish(copy.start("connect-after-restore", urls(cluster), has_source=False))
    check_logs(cluster)
    return (f"{len(clients)} clients and Connect registered {len(versions)} versions and wrote to checked topics during {rounds} kills; "
            "the clients read each other's records with a broker down, through an imported registry, and after a restore")


def schemas(cluster: Cluster, args: argparse.Namespace) -> str:
    brokers = KafkaCluster(cluster.directory / "first")
    try:
        return run_stages(brokers, args.rounds or 6)
    finally:
        brokers.stop()
