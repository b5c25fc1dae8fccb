# SPDX-License-Identifier: Apache-2.0
"""A real Kafka cluster is moved with the commands of "Move a cluster" in docs/kafka.md, word for word."""

import argparse
import json
import re
import shlex
import textwrap

from cluster import TOP, demand, free_ports
from kafka_cluster import KafkaCluster, Program, demand_same, read_topic, run_kcat, wait_for
from kafka_jars import LOGGER, artifact, jars, java
from kafka_libraries import PROGRAMS, confluent_python
from secure_start import Terminal

MIRROR_VERSION = "4.3.2"
KAFKA = [LOGGER, artifact("kafka_2.13"), artifact("kafka-tools")]
RECORDS = 5_000
TOPICS = ["orders", "customers"]
# Kafka's scripts are not in its jars. Each one only starts a class.
SCRIPTS = {"connect-mirror-maker.sh": "connect.mirror.MirrorMaker", "kafka-topics.sh": "tools.TopicCommand",
           "kafka-consumer-groups.sh": "tools.consumer.group.ConsumerGroupCommand"}


def start_kafka(cluster: KafkaCluster) -> str:
    """Starts a Kafka cluster of one node, and returns its address."""
    address, controller = (f"127.0.0.1:{port}" for port in free_ports(2))
    settings = cluster.directory / "server.properties"
    settings.write_text(textwrap.dedent(f"""\
        process.roles=broker,controller
        node.id=1
        controller.quorum.voters=1@{controller}
        controller.listener.names=CONTROLLER
        listeners=PLAINTEXT://{address},CONTROLLER://{controller}
        log.dirs={cluster.directory}/kafka-data
        log.retention.ms=-1
        group.initial.rebalance.delay.ms=0
        offsets.topic.num.partitions=1
        offsets.topic.replication.factor=1
        transaction.state.log.num.partitions=1
        transaction.state.log.replication.factor=1
        transaction.state.log.min.isr=1
        """))
    class_path = jars(*KAFKA)
    cluster.spawn("format", java(class_path, "kafka.tools.StorageTool", "format", "-t", "YWxtYWRpYS1taXJyb3ItMQ", "-c", settings)).finish()
    server = cluster.spawn("kafka", java(class_path, "kafka.Kafka", settings))
    wait_for(lambda: "Kafka Server started" in server.err.read_text(), "Kafka has started", server)
    return address


class Page:
    """Runs the numbered steps of the page in a shell that has Kafka's scripts."""

    def __init__(self, cluster: KafkaCluster, old: str) -> None:
        self.cluster, self.terminal = cluster, Terminal(cluster.directory)
        self.terminal.environment.update(OLD=old, NEW=cluster.bootstrap())
        section = (TOP / "docs/kafka.md").read_text().partition("\n## Move a cluster\n")[2].partition("\n## ")[0]
        blocks = re.findall(r"(?m)(?:^    .*\n)+", section)
        demand(len(blocks) == 5, f"the section has {len(blocks)} blocks of commands, and this part runs 5")
        self.steps = dict(enumerate(map(textwrap.dedent, blocks), 1))
        for name, main in SCRIPTS.items():
            class_path = jars(LOGGER, artifact("connect-mirror", MIRROR_VERSION)) if name.startswith("connect") else jars(*KAFKA)
            (cluster.directory / name).write_text(f'#!/bin/sh\nexec {shlex.join(java(class_path, f"org.apache.kafka.{main}"))} "$@"\n')
            (cluster.directory / name).chmod(0o755)

    def run(self, step: int) -> str:
        with self.terminal.run(f"step-{step}", self.steps[step]) as output:
            return output

    def start_copy(self, name: str) -> Program:
        return self.cluster.spawn(name, ["bash", "-c", f"exec {self.steps[2]}"], env=self.terminal.environment)

    def equal_topics(self) -> list[str]:
        return re.findall(r"(?m)^(\w+): equal$", self.run(3))

    def lags(self) -> list[str]:
        return [line.split()[5] for line in self.run(4).splitlines() if line.startswith("billing ")]


def consume(bootstrap: str, group: str) -> list[str]:
    """Reads the rest of the orders as a member of the group, and commits."""
    return run_kcat(bootstrap, "-G", group, "-X", "auto.offset.reset=earliest", "-e", "orders").stdout.splitlines()


def topics(bootstrap: str) -> dict[str, int]:
    listed = json.loads(run_kcat(bootstrap, "-L", "-J").stdout)["topics"]
    return {each["topic"]: len(each["partitions"]) for each in listed if not each["topic"].startswith("__")}


def verify_topics(cluster: KafkaCluster, old: str) -> None:
    new = cluster.bootstrap()
    demand_same(list(topics(old)), TOPICS, "the topics of Kafka")
    wait_for(lambda: topics(new) == topics(old), "both clusters have the same topics", seconds=10)
    for topic in TOPICS:
        original, copy = (sorted(read_topic(each, topic, "%p %T %K %k %S %s %h"), key=lambda line: line.split()[0]) for each in (old, new))
        demand(len(copy) == 3 * RECORDS and copy == original, f"the {len(copy)} copied records of {topic} differ in content or order")
        config = cluster.call("TopicService/GetTopic", {"topic": topic})["topic"]["config"]
        demand(int(config["retentionTimeMs"]) == -1, f"{topic} does not keep its records: {config}")


def verify_groups(new: str) -> int:
    """Returns how many records the lagging group reads again."""
    run_kcat(new, "-P", "-t", "orders", text="after the move\n")
    demand_same(consume(new, "billing"), ["after the move"], "the group that had read everything")
    rest = set(consume(new, "audit"))
    unread = {"after the move", *(f"order-{number}" for number in range(2 * RECORDS, 3 * RECORDS))}
    demand(rest >= unread, f"the lagging group SKIPS {len(unread - rest)} records")
    demand(len(rest) <= 3 * RECORDS, "the lagging group starts from the beginning")
    return len(rest - unread)


def mirror_maker(cluster: KafkaCluster, args: argparse.Namespace) -> str:
    cluster.launch()
    old = start_kafka(cluster)
    shop = [confluent_python(), PROGRAMS / "shop.py", old]

    def trade(step: int, *groups: str) -> None:
        cluster.spawn(f"shop-{step}", [*shop, "write", step * RECORDS, (step + 1) * RECORDS]).finish()
        for group in groups:
            demand(len(consume(old, group)) == RECORDS, f"{group} does not read the new orders from Kafka")

    cluster.spawn("shop", [*shop, "create"]).finish()
    trade(0, "billing", "audit")
    page = Page(cluster, old)
    page.run(1)
    mirror = page.start_copy("mirror")
    wait_for(lambda: set(TOPICS) <= set(topics(cluster.bootstrap())), "MirrorMaker creates the topics", mirror)
    trade(1, "billing", "audit")
    wait_for(lambda: page.equal_topics() == TOPICS, "the copy catches up", mirror)
    mirror.terminate()
    trade(2, "billing")
    demand(not page.equal_topics(), "the page's comparison does not notice missing records")
    mirror = page.start_copy("mirror-again")
    wait_for(lambda: page.equal_topics() == TOPICS, "the copy catches up after MirrorMaker's restart", mirror)
    wait_for(lambda: page.lags() == ["0"] * 3, "the group has no lag on Almadia", mirror)
    mirror.terminate()
    page.run(5)
    verify_topics(cluster, old)
    return (f"{3 * RECORDS * len(TOPICS)} records with their times, across a restart of MirrorMaker; a group without lag continues "
            f"exactly, a lagging one reads {verify_groups(cluster.bootstrap())} records again")
