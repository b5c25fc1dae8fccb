# SPDX-License-Identifier: Apache-2.0
"""The first new broker is refused and goes back, and a second attempt keeps all records.

In one story its settings are refused, and the upgrade then gives a topic its missing replica. In the other its peers are too old.
"""

import argparse
import hashlib
import pathlib

from cluster import ALMADIA, Cluster, demand, wait_until
from held_back import demand_held_back
from json_api import JsonApi
from releases import BEFORE_PREVIOUS, PREVIOUS

TOPIC = "ledger"
TABLE = "table"
TABLE_KEYS = 5
GROUP = "billing"
VALUES = [f"entry-{number}" for number in range(20)]


def contents(directory: pathlib.Path) -> dict[pathlib.Path, bytes]:
    return {file: hashlib.sha256(file.read_bytes()).digest() for file in directory.rglob("*") if file.is_file()}


def demand_refused(cluster: Cluster, broker: int, flags: list[str], words: str) -> None:
    """Today's broker exits with these flags, says why, and leaves its directory as the release has left it."""
    data, log = cluster.directory / f"data-{broker}", cluster.directory / f"broker-{broker}.log"
    before, told, usual = contents(data), log.stat().st_size, cluster.flags
    cluster.commands[broker], cluster.flags = ALMADIA, flags
    cluster.start(broker)
    cluster.flags = usual
    demand(cluster.processes[broker].wait(timeout=120) != 0, f"broker {broker} was not refused")
    demand(words.encode() in log.read_bytes()[told:], f"the refusal of broker {broker} does not name {words}")
    demand(contents(data) == before, f"the refusal for {words} has changed the data directory")


def restart(cluster: Cluster, broker: int, command: str) -> None:
    if cluster.processes[broker].poll() is None:
        cluster.terminate(broker)
    cluster.commands[broker] = command
    cluster.start(broker)
    cluster.wait_ready(broker, seconds=180)


def demand_all_records(cluster: Cluster, broker: int) -> None:
    read = [record["value"] for record in JsonApi(cluster, broker).read(TOPIC)]
    demand(read == VALUES, f"broker {broker} reads {read}")


def refused_settings(cluster: Cluster) -> str:
    """The previous release ignores unknown keys, and keeps a replication factor that it has lowered."""
    released, settings = PREVIOUS.command(), cluster.directory / "almadia.yaml"
    settings.write_text("log.retention.ms: 1\n", encoding="utf-8")
    cluster.flags += ("--config", str(settings))
    cluster.commands = {broker: released for broker in cluster.ids}
    cluster.start()
    cluster.wait_ready(seconds=180)
    api = JsonApi(cluster, 3)
    wait_until(lambda: not api.refusal("ClusterService/DrainBroker", brokerId=2), "broker 2 is drained")
    api.call("TopicService/CreateTopic", topic={"topic": TOPIC, "partitions": 1})
    api.call("ClusterService/UndrainBroker", brokerId=2)
    for value in VALUES:
        api.send(f"/v1/topics/{TOPIC}/records", value.encode())

    cluster.terminate(1)
    demand_refused(cluster, 1, cluster.flags, "log.retention.ms")
    demand_refused(cluster, 1, ["--kafka-listen", "0.0.0.0:9092", "--set", "kafka-advertise=broker-1:9092"], "set insecure to true")
    restart(cluster, 1, released)
    demand_all_records(cluster, 1)

    settings.write_text("", encoding="utf-8")
    for broker, command in (1, ALMADIA), (1, released), (1, ALMADIA), (2, ALMADIA), (3, ALMADIA):
        restart(cluster, broker, command)
    cluster.wait_healthy()
    doctor = cluster.cli("doctor", check=False)
    demand("REPLICATION_BELOW_GOAL" in doctor.stdout + doctor.stderr, f"the doctor does not name the topic:\n{doctor.stdout}")
    plan = cluster.cli("cluster", "upgrade", "finish", "--yes").stderr
    demand(f"raise topic '{TOPIC}' from 2 to 3 replicas" in plan, f"the finish does not list the raise:\n{plan}")
    wait_until(lambda: api.call("TopicService/GetTopic", topic=TOPIC)["topic"]["replicationFactor"] == 3
               and not api.call("ClusterService/ListOperations", runningOnly=True).get("operations"), "the topic is raised", 120)
    cluster.terminate(3)
    demand_all_records(cluster, 2)
    return f"{PREVIOUS.version} opened the directory of a refused broker; all {len(VALUES)} records outlast the upgrade, a raise and a stop"


def fill(api: JsonApi) -> None:
    for topic, config in (TOPIC, {}), (TABLE, {"compaction": "COMPACTION_ON", "compactionMinAgeMs": 0}):
        api.call("TopicService/CreateTopic", topic={"topic": topic, "partitions": 1, "replicationFactor": 3, "config": config})
    for number, value in enumerate(VALUES):
        api.send(f"/v1/topics/{TOPIC}/records", value.encode())
        api.send(f"/v1/topics/{TABLE}/records?key={number % TABLE_KEYS}", value.encode())
    api.call("TopicService/CompactPartition", topic=TABLE)
    api.call("GroupService/ResetOffsets", group=GROUP, topics=[TOPIC], position={"latest": {}})


def demand_serves(cluster: Cluster, broker: int, values: list[str]) -> None:
    """The broker leads both topics, so the records come from its own directory."""
    api = JsonApi(cluster, broker)
    for topic, wanted in (TOPIC, values), (TABLE, VALUES[-TABLE_KEYS:]):
        wait_until(lambda: not api.refusal("ClusterService/TransferLeadership", topic=topic, toBrokerId=broker),
                   f"broker {broker} leads {topic}")
        demand((read := [record["value"] for record in api.read(topic)]) == wanted, f"broker {broker} reads {read} in {topic}")
    offsets = api.call("GroupService/GetCommittedOffsets", group=GROUP)["offsets"]
    demand([int(each["offset"]) for each in offsets] == [len(VALUES)], f"broker {broker} has the offsets {offsets}")


def refused_peers(cluster: Cluster) -> str:
    """A rolling upgrade that skips a release stops at its first broker. One through that release needs no `finish` in between."""
    old, api = BEFORE_PREVIOUS.command(), JsonApi(cluster, 2)

    def roll(broker: int, command: str) -> None:
        restart(cluster, broker, command)
        wait_until(lambda: api.call("ClusterService/GetClusterHealth").get("healthy"), "the cluster is healthy")

    def levels() -> set[int]:
        return {JsonApi(cluster, broker).call("ClusterService/GetUpgrade")["featureLevel"] for broker in cluster.ids}

    cluster.commands = dict.fromkeys(cluster.ids, old)
    cluster.start()
    cluster.wait_ready(seconds=180)
    fill(api)
    demand_serves(cluster, 1, VALUES)

    cluster.terminate(1)
    cluster.commands[1] = ALMADIA
    cluster.start(1)
    demand_held_back(cluster, 1, f"older than {PREVIOUS.version}", "stop all brokers")
    values = [*VALUES, "beside the refused broker"]
    api.send(f"/v1/topics/{TOPIC}/records", values[-1].encode())
    demand_serves(cluster, 3, values)
    demand(cluster.processes[1].poll() is None, "the refused broker has stopped")
    roll(1, old)
    demand_serves(cluster, 1, values)

    released = PREVIOUS.command()
    for broker in cluster.ids:
        roll(broker, released)
    demand((found := levels()) == {BEFORE_PREVIOUS.feature_level}, f"the feature level has become {found} without a finish")
    roll(1, ALMADIA)
    wait_until(lambda: levels() == {PREVIOUS.feature_level}, f"all brokers have feature level {PREVIOUS.feature_level}")
    cluster.wait_ready()
    for broker in 1, 2:
        demand_serves(cluster, broker, values)
    return (f"a broker refused peers of {BEFORE_PREVIOUS.version} and went back; among peers of {PREVIOUS.version} it raised the level to "
            f"{PREVIOUS.feature_level}, and served all records")


def refused_upgrade(place: Cluster, _: argparse.Namespace) -> str:
    results = []
    for story in refused_settings, refused_peers:
        cluster = Cluster(place.directory / story.__name__)
        try:
            results.append(story(cluster))
        finally:
            cluster.stop()
    return "; ".join(results)
