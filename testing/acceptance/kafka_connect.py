# SPDX-License-Identifier: Apache-2.0
"""Two Kafka Connect workers copy a growing file through a topic, while a broker and a worker are killed and their topics compacted."""

import argparse
import textwrap
from typing import Any

from cluster import demand, free_ports
from kafka_cluster import KafkaCluster, Program, call_json, wait_for
from kafka_jars import LOGGER, artifact, jars, java

CONNECT_VERSION = "4.3.1"
TOPIC = "lines"
LINES = 10_000


def start_worker(cluster: KafkaCluster, port: int) -> Program:
    settings = cluster.directory / f"worker-{port}.properties"
    settings.write_text(textwrap.dedent(f"""\
        bootstrap.servers={cluster.bootstrap()}
        listeners=http://127.0.0.1:{port}
        group.id=connect
        config.storage.topic=connect-configs
        offset.storage.topic=connect-offsets
        status.storage.topic=connect-status
        key.converter=org.apache.kafka.connect.storage.StringConverter
        value.converter=org.apache.kafka.connect.storage.StringConverter
        plugin.discovery=service_load
        producer.enable.idempotence=true
        consumer.session.timeout.ms=10000
        offset.flush.interval.ms=1000
        scheduled.rebalance.max.delay.ms=0
        """))
    class_path = jars(LOGGER, artifact("connect-runtime", CONNECT_VERSION), artifact("connect-file", CONNECT_VERSION))
    return cluster.spawn(f"worker-{port}", java(class_path, "org.apache.kafka.connect.cli.ConnectDistributed", settings))


class FileCopy:
    """The workers with the connectors `source` and `sink`."""

    def __init__(self, cluster: KafkaCluster) -> None:
        self.source, self.sink = cluster.directory / "input.txt", cluster.directory / "output.txt"
        self.source.touch()
        self.lines = 0
        self.workers = {f"127.0.0.1:{port}": start_worker(cluster, port) for port in free_ports(2)}
        wait_for(lambda: all(self.rest("health", worker=each) for each in self.workers), "the workers are healthy", *self.workers.values())
        self.create("source", {"connector.class": "FileStreamSource", "file": str(self.source), "topic": TOPIC,
                               "topic.creation.default.partitions": "1", "topic.creation.default.replication.factor": "3"})
        self.append()
        wait_for(lambda: cluster.leaders(TOPIC), "the source creates its topic", *self.workers.values())
        self.create("sink", {"connector.class": "FileStreamSink", "file": str(self.sink), "topics": TOPIC})

    def rest(self, path: str, put: object = None, worker: str = "") -> Any:
        """Returns nothing while the worker starts or rebalances."""
        try:
            return call_json(f"http://{worker or next(iter(self.workers))}/{path}", put, "PUT" if put else "GET")
        except OSError:
            return {}

    def create(self, connector: str, config: dict[str, str]) -> None:
        wait_for(lambda: self.rest(f"connectors/{connector}/config", config), f"the {connector} is created", *self.workers.values())

    def owner(self, connector: str) -> str | None:
        tasks = self.rest(f"connectors/{connector}/status").get("tasks", [])
        demand(all(task["state"] != "FAILED" for task in tasks), f"the {connector} failed: {tasks}")
        return next((task["worker_id"] for task in tasks if task["state"] == "RUNNING"), None)

    def has_committed(self, connector: str, field: str, end: int) -> bool:
        offsets = self.rest(f"connectors/{connector}/offsets").get("offsets", [])
        return self.owner(connector) in self.workers and any(each["offset"][field] >= end for each in offsets)

    def append(self) -> None:
        with self.source.open("a") as file:
            file.writelines(f"line {number}\n" for number in range(self.lines, self.lines + LINES))
        self.lines += LINES

    def verify(self, when: str) -> None:
        """Waits for the commits of both connectors. After them, the death of a worker must not double a line."""
        for connector, field, end in ("source", "position", self.source.stat().st_size), ("sink", "kafka_offset", self.lines):
            wait_for(lambda: self.has_committed(connector, field, end), f"the {connector} commits {when}", *self.workers.values())
        demand(self.sink.read_bytes() == self.source.read_bytes(), f"the output differs from the input {when}")


def connect(cluster: KafkaCluster, args: argparse.Namespace) -> str:
    cluster.launch()
    copy = FileCopy(cluster)
    copy.verify("at the start")
    demand({copy.owner("source"), copy.owner("sink")} == set(copy.workers), "the workers do not share the tasks")
    copy.append()
    cluster.kill(wait_for(lambda: cluster.leaders(TOPIC), "the topic has a leader")[0])
    copy.verify("after a broker's death")
    copy.workers.pop(str(wait_for(lambda: copy.owner("source"), "the source runs"))).kill()
    copy.append()
    copy.verify("after a worker's death")
    cluster.launch()
    copy.workers.popitem()[1].terminate()
    removed = sum(cluster.compact(f"connect-{name}") for name in ("configs", "offsets", "status"))
    demand(removed > 0, "compaction removed nothing from Connect's topics")
    copy.workers = {f"127.0.0.1:{port}": start_worker(cluster, port) for port in free_ports(1)}
    copy.append()
    copy.verify("after a restart from compacted topics")
    return (f"the output equals the input of {copy.lines} lines; the topic's leader and the source's worker were killed, "
            f"and a new worker started from topics that had lost {removed} records to compaction")
