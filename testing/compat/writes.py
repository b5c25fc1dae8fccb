# SPDX-License-Identifier: Apache-2.0
"""The calls that the steps of fill.py share."""

import base64
import json

from cluster import demand, wait_until
from json_api import JsonApi
from stored_cluster import StoredCluster

LARGE_BYTES = 100_000
# The archive is opened long after this deadline. `make` waits for it.
OPEN_TIMEOUT_MS = 60_000
# The longest age that a topic's settings take.
CENTURY_MS = 100 * 365 * 86_400_000


def create(cluster: StoredCluster, topic: str, *flags: str) -> None:
    """The topic keeps its records for ever, because the archive grows old."""
    if flags:
        cluster.cli("topics", "create", topic, "--config", "retention.time=forever", *flags)
    else:
        cluster.api().call("TopicService/CreateTopic", topic={"topic": topic, "partitions": 1, "config": {"retentionTimeMs": -1}})


def create_on(api: JsonApi, topic: str, broker: int) -> None:
    api.call("TopicService/CreateTopic", assignments=[{"brokerIds": [broker]}],
             topic={"topic": topic, "partitions": 1, "replicationFactor": 1, "config": {"retentionTimeMs": -1}})


def produce(cluster: StoredCluster, topic: str, count: int, *flags: str, name: str | None = None) -> None:
    name, path = name or topic, cluster.directory / "records.jsonl"
    path.write_text("".join(json.dumps({"key": f"{name}-{n % 7}", "value": f"{name} {n} äöü " + "x" * (n % 50),
                                        "headers": {"n": str(n), "source": "made"}, "timestamp": 1_700_000_000_000 + n * 1000}) + "\n"
                            for n in range(count)), encoding="utf-8")
    cluster.cli("produce", topic, "--from-json", "--file", str(path), "--batch-bytes", "2KiB", *flags)


def record_of(key: str, value: str | None, headers: dict[str, str] | None = None) -> dict[str, object]:
    def encoded(text: str) -> str:
        return base64.b64encode(text.encode()).decode()

    return {"key": encoded(key), "value": value and encoded(value),
            "headers": [{"key": name, "value": encoded(text)} for name, text in (headers or {}).items()]}


def write(api: JsonApi, topic: str, *records: dict[str, object]) -> None:
    api.call("ProducerService/Produce", topic=topic, partition=0, batch={"records": {"records": records}})


def configure(api: JsonApi, topic: str, **config: object) -> None:
    api.call("TopicService/UpdateTopic", topic={"topic": topic, "config": config}, updateMask=",".join(f"config.{key}" for key in config))


def large(name: str) -> str:
    """The value goes into a payload file, and packs well in the archive."""
    return (f"{name} " * LARGE_BYTES)[:LARGE_BYTES]


def kafka_transaction(cluster: StoredCluster, outcome: str, topics: list[str], offset: int) -> None:
    """Writes the outcome to the topics, and an offset of the group kafka-pipeline. It is committed, aborted or open."""
    # Only a recording needs this package.
    from confluent_kafka import Consumer, Producer, TopicPartition

    settings = {"bootstrap.servers": cluster.bootstrap(), **dict(flag[2:].split("=") for flag in cluster.kcat_flags())}
    producer = Producer({**settings, "transactional.id": f"kafka-{outcome}", "transaction.timeout.ms": OPEN_TIMEOUT_MS})
    consumer = Consumer({**settings, "group.id": "kafka-pipeline"})
    producer.init_transactions()
    producer.begin_transaction()
    for topic in topics:
        producer.produce(topic, key="transaction", value=outcome, partition=0)
    producer.send_offsets_to_transaction([TopicPartition("plain", 0, offset)], consumer.consumer_group_metadata())
    demand(producer.flush(60) == 0, "Kafka's producer has not sent its records")
    if outcome == "committed":
        producer.commit_transaction()
    elif outcome == "aborted":
        producer.abort_transaction()
    consumer.close()


def upload(cluster: StoredCluster, topic: str) -> None:
    """The present records move to the bucket. Later ones stay in the log."""
    api = cluster.api()
    uploaded = api.read(topic)
    configure(api, topic, tiering="TIERING_ON", tieringLagMs=1_000, localRetentionTimeMs=1_000)

    def is_restorable() -> bool:
        request = {"topic": {"topic": "copy"}, "restoreFrom": topic, "validateOnly": True}
        return (not api.refusal("TopicService/CreateTopic", **request) and
                int(api.call("TopicService/CreateTopic", **request)["restored"].get("records", 0)) >= len(uploaded))

    wait_until(is_restorable, "a manifest lists all records", 180)
    wait_until(lambda: any(cluster.bucket.rglob("*.catalog")), "the bucket has a catalog")
    wait_until(lambda: "uploadedLocalBytes" not in api.call("TopicService/ListPartitions", topic=topic)["partitions"][0],
               "the records have left the leader's disk")
    configure(api, topic, tieringLagMs=CENTURY_MS)


def accept_next(api: JsonApi, group: str, topic: str) -> None:
    """Finishes the queue's next job."""
    [job] = api.call("QueueService/Receive", group=group, topic=topic, maxRecords=1, maxWaitMs=30_000)["records"]
    settled = api.call("QueueService/Settle", group=group, topic=topic,
                       settlements=[{"lease": job["lease"], "action": "SETTLE_ACTION_ACCEPT"}])
    demand(settled["results"][0]["outcome"] == "WRITE_OUTCOME_APPLIED", f"an accept in {group}: {settled}")
