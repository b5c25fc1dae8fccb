# SPDX-License-Identifier: Apache-2.0
"""The brokers on which a group of rows runs, and their topics. Each broker starts when a row first needs it."""

import contextlib
import functools
import itertools
import pathlib
from typing import Any, Iterator

import inputs
from certificates import Certificates
from cluster import ALMADIA, wait_until
from kafka import Kafka
from kafka_cluster import KafkaCluster, call_json
from row import Figures, installed
from usage import Meter

PARTITIONS = 6
PATIENCE = "600s"


class Stage(contextlib.ExitStack):
    def __init__(self, directory: pathlib.Path, scale: float, release: str | None, has_tls: bool = False, heap: str = "") -> None:
        super().__init__()
        self.directory = directory
        self.scale = scale
        # The command of an earlier release.
        self.release = release
        self.has_tls = has_tls
        self.heap = heap
        self.ca = directory / "certs/admin/ca.crt"
        self.numbers = itertools.count()
        self.backlogs: dict[object, str] = {}

    @functools.cached_property
    def cluster(self) -> KafkaCluster:
        """One broker. If it has certificates it checks no calls, so that each port takes both TLS and plain connections."""
        cluster = KafkaCluster(self.directory, 1)
        self.enter_context(cluster)
        cluster.environments[1] |= {"ALMADIA_HEAP_OPTS": self.heap} if self.heap else {}
        if self.has_tls:
            cluster.flags += ["--certs", str(Certificates(cluster).directory / "broker-1")]
        cluster.start()
        cluster.wait_ready(seconds=300)
        if self.has_tls:
            cluster.cli("security", "off", "--yes", "--certs", str(self.ca.parent))
        return cluster

    @functools.cached_property
    def kafka(self) -> Kafka:
        installed("mvn")
        kafka = Kafka(self.directory / self.fresh("kafka"), count=1)
        self.callback(kafka.stop)
        kafka.start()
        return kafka

    @property
    def meter(self) -> Meter:
        return Meter(self.cluster.processes[1].pid)

    @property
    def journal_meter(self) -> Meter:
        return Meter(self.meter.pid, lambda: self.cluster.metric(1, "almadia_log_writes_total"))

    def url(self, path: str) -> str:
        return f"http://127.0.0.1:{self.cluster.http[1]}{path}"

    def scaled(self, count: int) -> int:
        return max(1, round(count * self.scale))

    def fresh(self, prefix: str) -> str:
        return f"{prefix}-{next(self.numbers)}"

    def file(self, form: inputs.Form, count: int, size: int = inputs.SMALL) -> pathlib.Path:
        return inputs.file(self.directory.parent, form, count, size)

    def almadia(self, *words: object, command: str = ALMADIA) -> list[object]:
        """The options come before a `--` among the words."""
        end = words.index("--") if "--" in words else len(words)
        return [command, *words[:end], "--server", self.cluster.servers(), "--timeout", PATIENCE, *words[end:]]

    def kcat(self, *words: object, servers: str = "") -> list[object]:
        return [installed("kcat"), "-q", "-m", 60, "-b", servers or self.cluster.bootstrap(), *words]

    def kcat_producer(self, topic: str, *words: object, servers: str = "") -> list[object]:
        return self.kcat("-P", "-t", topic, "-K", "\t", "-X", "enable.idempotence=true", *words, servers=servers)

    def kcat_write(self, count: int, *words: object, size: int = inputs.SMALL) -> Figures:
        with self.sink(count) as topic:
            return self.meter.command(count, self.kcat_producer(topic, *words), self.file("keyed", count, size))

    def kcat_read(self, count: int, *words: object, size: int = inputs.SMALL) -> Figures:
        return self.meter.command(count, self.kcat("-C", "-e", "-t", self.backlog(count, size, is_kafka=True), *words), lines=count)

    def topic(self, partitions: int = PARTITIONS, **config: object) -> str:
        name = self.fresh("topic")
        self.cluster.call("TopicService/CreateTopic", {"topic": {"topic": name, "partitions": partitions, "config": config}})
        self.cluster.call("ConsumerService/ResolveOffsets", {"topic": name, "position": {"latest": {}}})  # This waits for the leaders.
        return name

    def records(self, topic: str) -> int:
        partitions = self.cluster.call("TopicService/ListPartitions", {"topic": topic})["partitions"]
        return sum(int(each.get("highWatermark", 0)) for each in partitions)

    @contextlib.contextmanager
    def sink(self, count: int, **config: Any) -> Iterator[str]:
        """An empty topic, which must get at least so many records."""
        topic = self.topic(**config)
        yield topic
        wait_until(lambda: self.records(topic) >= count, f"the run has stored {count} records", 30)
        self.cluster.call("TopicService/DeleteTopic", {"topic": topic})

    def backlog(self, count: int, size: int = inputs.SMALL, is_kafka: bool = False, has_headers: bool = False, **config: Any) -> str:
        """A topic that rows share. Each side reads what its own protocol has written, so that the broker converts nothing."""
        key = count, size, is_kafka, has_headers, *config.items()
        if key not in self.backlogs:
            topic = self.topic(**config)
            headers = [word for pair in inputs.HEADERS.items() for word in ("-H", "=".join(pair)) if has_headers]
            writer = self.kcat_producer(topic) if is_kafka else self.almadia("produce", topic, "--key-separator", "\\t")
            self.meter.command(count, [*writer, *headers], self.file("keyed", count, size))
            self.backlogs[key] = topic
        return self.backlogs[key]

    @contextlib.contextmanager
    def queue_group(self, topic: str, **config: object) -> Iterator[str]:
        group = self.fresh("queue")
        self.cluster.call("QueueService/CreateQueueGroup", {"group": group, "topics": [topic], "config": config})
        yield group
        self.cluster.call("QueueService/DeleteQueueGroup", {"group": group})

    def subject(self, kind: str) -> str:
        """Registers the orders' schema in one format, unless it exists."""
        call_json(self.url(f"/subjects/{kind}/versions"), {"schemaType": kind.upper(), "schema": inputs.SCHEMAS[kind]})
        return kind
