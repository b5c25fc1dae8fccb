# SPDX-License-Identifier: Apache-2.0
"""The clients of the scenario `alerts`. They use the HTTP port, because starting a JVM for each call would itself slow the cluster."""

import base64
import contextlib
import json
import threading
import urllib.error
import urllib.request
from typing import Any, Callable, Iterator

from cluster import Cluster, Failed, free_ports, wait_until


@contextlib.contextmanager
def repeating(step: Callable[[], object], pause_seconds: float) -> Iterator[None]:
    """Repeats a step in the background. Its failures are ignored, because the faults cause them."""
    ended = threading.Event()

    def run() -> None:
        while not ended.wait(pause_seconds):
            with contextlib.suppress(Failed, OSError):
                step()

    threading.Thread(target=run, daemon=True).start()
    try:
        yield
    finally:
        ended.set()


def start_source(cluster: Cluster) -> tuple[Cluster, str]:
    """Starts a single broker to mirror, which ends with the cluster. Also returns its Kafka address."""
    kafka = f"127.0.0.1:{free_ports(1)[0]}"
    source = Cluster(cluster.directory / "source", 1, ["--set", f"kafka-listen={kafka}"])
    source.start()
    cluster.helpers.append(source.processes[1])
    source.wait_ready()
    return source, kafka


class Client:
    """Calls one broker. Any thread."""

    def __init__(self, cluster: Cluster, broker: int) -> None:
        self.url = f"http://127.0.0.1:{cluster.http[broker]}"

    def metrics(self) -> str:
        with urllib.request.urlopen(f"{self.url}/metrics", timeout=30) as answer:
            return answer.read().decode()

    def call(self, method: str, **fields: object) -> Any:
        request = urllib.request.Request(f"{self.url}/almadia.v1.{method}", json.dumps(fields).encode(),
                                         {"content-type": "application/json"})
        try:
            with urllib.request.urlopen(request, timeout=40) as answer:
                return json.load(answer)
        except urllib.error.HTTPError as error:
            raise Failed(f"{method}: {error.read().decode()}") from None

    def create(self, topic: str, partitions: int = 1, replicas: int = 3) -> None:
        self.call("TopicService/CreateTopic", topic={"topic": topic, "partitions": partitions, "replicationFactor": replicas})

    def leaders(self, topic: str) -> list[int]:
        """The leader of each partition, once all have one."""
        def ask() -> list[int]:
            found = [each.get("leaderBrokerId", 0) for each in self.call("TopicService/ListPartitions", topic=topic)["partitions"]]
            return found if all(found) else []

        return wait_until(ask, f"{topic} has leaders", 30)

    def produce(self, topic: str, value: bytes = b"order", **fields: object) -> Any:
        batch = {"records": {"records": [{"value": base64.b64encode(value).decode()}]}}
        return self.call("ProducerService/Produce", topic=topic, batch=batch, **fields)["results"][0]

    def commit(self, group: str, topic: str, offset: int) -> None:
        self.call("GroupService/CommitOffsets", group=group, offsets=[{"source": {"topic": topic}, "offset": offset}])

    def order(self) -> None:
        """Writes a record, reads it, and commits it for the group `billing`."""
        offset = int(self.produce("orders").get("firstOffset", 0))
        self.call("ConsumerService/Fetch", topic="orders", position={"offset": offset}, maxWaitMs=1000)
        self.commit("billing", "orders", offset + 1)

    def work(self, group: str, topic: str, action: str) -> None:
        """Leases a record and settles it."""
        def receive() -> Any:
            return self.call("QueueService/Receive", group=group, topic=topic, maxWaitMs=1000).get("records")

        lease = wait_until(receive, f"{group} gets a record", 30)[0]["lease"]
        self.call("QueueService/Settle", group=group, topic=topic, settlements=[{"lease": lease, "action": f"SETTLE_ACTION_{action}"}])

    def stage(self, topic: str, partition: int = 0, timeout_ms: int = 600_000) -> dict[str, object]:
        """Begins a transaction with one record. Returns the fields of its commit."""
        handle = self.call("TransactionService/BeginTransaction", timeoutMs=timeout_ms)["transaction"]
        return {"transaction": handle, "receipts": [self.produce(topic, partition=partition, transaction=handle)["receipt"]]}
