# SPDX-License-Identifier: Apache-2.0
"""The first new broker is refused and goes back. The second attempt keeps all records, and gives a topic its missing replica."""

import argparse
import hashlib
import pathlib

from cluster import ALMADIA, Cluster, demand, wait_until
from json_api import JsonApi
from releases import RELEASES

# The last release that ignored unknown keys and kept a lowered replication factor.
RELEASE = "0.6.0"
TOPIC = "ledger"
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


def refused_upgrade(cluster: Cluster, _: argparse.Namespace) -> str:
    released, settings = RELEASES[RELEASE].command(), cluster.directory / "almadia.yaml"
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
    return f"{RELEASE} opened the directory of a refused broker; all {len(VALUES)} records outlast the upgrade, the raise and a stop"
