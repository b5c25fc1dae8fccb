# SPDX-License-Identifier: Apache-2.0
"""What data.py has a release store. A new feature that stores something gets a step here before its release."""

import json
import time
from typing import Any

from cluster import demand, wait_until
from json_api import JsonApi, batch_of
from kafka_cluster import run_kcat
from stored_cluster import StoredCluster

# A topic for each setting that changes what is stored.
TOPICS = {
    "buffered": ("--config", "durability=buffered"),
    "compressed": ("--partitions", "2"),
    "named-producer": (),
    "record-ids": ("--config", "dedup.window=7d"),
    "trimmed": (),
    "moved": ("--replication-factor", "2", "--label", "team=café"),
    "deleted": (),
}
LARGE_BYTES = 100_000
# The archive is opened long after this deadline. `make` waits for it.
OPEN_TIMEOUT_MS = 60_000


def create(cluster: StoredCluster, topic: str, *flags: str) -> None:
    """The topic keeps its records for ever, because the archive grows old."""
    cluster.cli("topics", "create", topic, "--config", "retention.time=forever", *flags)


def produce(cluster: StoredCluster, topic: str, count: int, *flags: str, name: str | None = None) -> None:
    name, path = name or topic, cluster.directory / "records.jsonl"
    path.write_text("".join(json.dumps({"key": f"{name}-{n % 7}", "value": f"{name} {n} äöü " + "x" * (n % 50),
                                        "headers": {"n": str(n), "source": "made"}, "timestamp": 1_700_000_000_000 + n * 1000}) + "\n"
                            for n in range(count)), encoding="utf-8")
    cluster.cli("produce", topic, "--from-json", "--file", str(path), "--batch-bytes", "2KiB", *flags)


def large(name: str) -> str:
    """The value goes into a payload file, and packs well in the archive."""
    return (f"{name} " * LARGE_BYTES)[:LARGE_BYTES]


def write_large(api: JsonApi, numbers: range) -> None:
    for n in numbers:
        topic = "large-trimmed" if n % 4 == 0 else "large"
        api.call("ProducerService/Produce", topic=topic, batch=batch_of([large(f"{topic} {n}")]))


def fill_payload_files(cluster: StoredCluster) -> None:
    """Two topics share the files. It comes first, because large payloads after many small ones go into RocksDB."""
    api = cluster.api()
    for topic in ("large", "large-trimmed"):
        create(cluster, topic)
    run_kcat(cluster.bootstrap(), *cluster.kcat_flags(), "-P", "-t", "large", text=large("from Kafka") + "\n")
    api.commit(api.stage("large", [0], large("committed")))
    api.abort(api.stage("large", [0], large("aborted")))
    write_large(api, range(80))
    api.call("TopicService/TrimPartition", topic="large-trimmed", beforeOffset=10)


def fill_plain(cluster: StoredCluster) -> None:
    create(cluster, "plain", "--partitions", "3")
    produce(cluster, "plain", 300)
    cluster.cli("consume", "-g", "billing", "plain", "-n", "120")


def fill_topic_settings(cluster: StoredCluster) -> None:
    for topic, flags in TOPICS.items():
        create(cluster, topic, *flags)
    produce(cluster, "buffered", 20, "--not-idempotent")
    for codec in ("gzip", "lz4", "zstd"):
        produce(cluster, "compressed", 60, "--compression", codec, name=codec)
    produce(cluster, "named-producer", 40, "--idempotent", "importer")
    for _ in range(2):
        produce(cluster, "record-ids", 30, "--record-id", "day-{line}", "--not-idempotent")
    produce(cluster, "trimmed", 200)
    cluster.cli("topics", "trim", "trimmed/0", "--before-offset", "100", "--yes")
    produce(cluster, "moved", 50)
    replicas = [int(r["brokerId"]) for r in cluster.partitions("moved")[0]["replicas"]]
    other = next(b for b in cluster.ids if b not in replicas)
    cluster.cli("partitions", "move", "moved/0", "--to", f"{replicas[0]},{other}", "--wait")
    produce(cluster, "deleted", 10)
    cluster.cli("topics", "delete", "deleted", "--yes")
    cluster.cli("consume", "-g", "audit", "compressed", "-n", "77")
    cluster.cli("groups", "seek", "audit", "--shift", "-10", "--yes")


def fill_grown_topic(cluster: StoredCluster) -> None:
    create(cluster, "grown", "--partitions", "2")
    produce(cluster, "grown", 30, "--idempotent", "grower")
    cluster.cli("topics", "alter", "grown", "--partitions", "4", "--yes")
    # A name keeps the partitions of its first run. The producer without one uses the new ones too.
    produce(cluster, "grown", 30, "--idempotent", "grower")
    produce(cluster, "grown", 60, name="after")


def fill_kafka(cluster: StoredCluster) -> None:
    """Batches in each codec, with and without idempotence. One group is empty, and one has a member when the brokers are killed."""
    create(cluster, "kafka", "--partitions", "2")
    for number, codec in enumerate(("none", "gzip", "snappy", "lz4", "zstd") * 2):
        run_kcat(cluster.bootstrap(), *cluster.kcat_flags(), "-P", "-t", "kafka", "-K:", "-H", "source=kcat", "-z", codec,
                 "-X", f"enable.idempotence={str(number < 5).lower()}", "-X", "batch.num.messages=4",
                 text="".join(f"key-{n}:{codec} {n} äöü {'x' * 200}\n" for n in range(20)))
    member = (*cluster.kcat_flags(), "-X", "auto.offset.reset=earliest", "-X", "auto.commit.interval.ms=100")
    run_kcat(cluster.bootstrap(), *member, "-c", "50", "-G", "kafka-left", "kafka")
    cluster.spawn("member", ["kcat", "-b", cluster.bootstrap(), *member, "-G", "kafka-stayed", "kafka"])
    api = cluster.api()
    wait_until(lambda: not api.refusal("GroupService/GetGroup", group="kafka-stayed") and
               sum(int(offset or 0) for _, offset in cluster.offsets("kafka-stayed")) == 200, "Kafka's consumer has committed all")


def fill_finished_transactions(cluster: StoredCluster) -> None:
    """Commits and aborts of each kind: decided by a coordinator, by one partition, with a producer's note and with a group's offsets."""
    api = cluster.api()
    create(cluster, "ledger", "--partitions", "2")
    kinds: dict[str, tuple[list[int], dict[str, Any], dict[str, Any]]] = {
        "plain": ([0, 1], {}, {}),
        "only": ([1], {"only": {"topic": "ledger", "partition": 1}}, {}),
        "producer": ([0, 1], {"producerId": "teller"}, {"note": "page 7"}),
        "group": ([0], {"group": "pipeline"}, {"offsets": [{"source": {"topic": "plain"}, "offset": 5, "fromOffset": -1}]})}
    for name, (partitions, settings, fields) in kinds.items():
        api.abort(api.stage("ledger", partitions, f"aborted {name}", **settings))
        api.commit(api.stage("ledger", partitions, f"committed {name}", **settings), **fields)
    api.commit(api.stage("ledger", [], "", only={"topic": "ledger", "partition": 1}))
    api.call("TransactionService/ProduceAtomic", parts=[{"topic": "ledger", "partition": p, "batch": batch_of(["atomic"])} for p in (0, 1)])
    # The trim passes records that were staged before and released after the new start.
    create(cluster, "ledger-trimmed")
    for n in range(3):
        staged = api.stage("ledger-trimmed", [0], f"committed {n}")
        api.call("ProducerService/Produce", topic="ledger-trimmed", batch=batch_of([f"plain {n}"]))
        api.commit(staged)
    api.call("TopicService/TrimPartition", topic="ledger-trimmed", beforeOffset=3)


def leave_transactions_unfinished(cluster: StoredCluster) -> dict[str, object]:
    """One is open. Another is committed, but its only replica was killed before the release. Returns the commit of the open one."""
    api, victim = cluster.api(), cluster.ids[-1]
    api.call("TopicService/CreateTopic", assignments=[{"brokerIds": [victim]}],
             topic={"topic": "ledger-pending", "partitions": 1, "replicationFactor": 1, "config": {"retentionTimeMs": -1}})
    pending = api.stage("ledger-pending", [0], "committed before the kill, released after it", timeoutMs=OPEN_TIMEOUT_MS)
    staged = api.stage("ledger", [0, 1], "open", timeoutMs=OPEN_TIMEOUT_MS)
    cluster.kill(victim)
    wait_until(lambda: not api.refusal("TransactionService/CommitTransaction", **pending), "the commit is decided")

    def states() -> list[str]:
        return sorted(each.get("state", "") for each in api.call("TransactionService/ListTransactions").get("transactions", []))

    wait_until(lambda: states() == ["TRANSACTION_STATE_COMMITTED", "TRANSACTION_STATE_OPEN"], "one is committed and one open", 30)
    return staged


def fill_access(cluster: StoredCluster) -> dict[str, str]:
    """Keys, roles, quotas and a refused certificate. Returns the tokens by the names of their keys."""
    api = cluster.api()
    lifetimes_ms = {"reader": 0, "without-role": 0, "deleted": 0, "expired": 1_000}
    tokens = {name: api.call("AccessService/CreateApiKey", name=name, lifetimeMs=ms)["token"] for name, ms in lifetimes_ms.items()}
    for name in ("reader", "deleted", "expired"):
        cluster.cli("access", "grant", f"key:{name}", "reader", "--topic", "plain", "--group", "billing*")
    api.call("AccessService/DeleteApiKey", name="deleted")
    for change in ("grant", "revoke"):
        cluster.cli("access", change, "key:without-role", "owner", "--topic", "*")
    cluster.cli("access", "grant", "shop", "writer", "--topic", "plain")
    cluster.cli("quotas", "set", "key:reader", "--in", "10MiB", "--out", "30MiB", "--connections", "50")
    cluster.cli("quotas", "set", "shop", "--requests", "1000", "--topics", "20")
    api.call("AccessService/RefuseCertificate", fingerprint="5a" * 32)
    time.sleep(lifetimes_ms["expired"] / 1000)
    demand(api.call("AccessService/GetSecurity")["mode"] == "SECURITY_MODE_ENFORCED", "security is not enforced")
    return tokens


def fill(cluster: StoredCluster) -> dict[str, object]:
    """Returns what clients hold afterwards: tokens, and the commit of an open transaction."""
    held: dict[str, object] = {}
    if cluster.kind.has_payload_files:
        fill_payload_files(cluster)
    fill_plain(cluster)
    if cluster.kind.secured:
        held["tokens"] = fill_access(cluster)
    if len(cluster.ids) > 1:
        for step in (fill_topic_settings, fill_grown_topic, fill_kafka, fill_finished_transactions):
            step(cluster)
    if cluster.kind.has_payload_files:
        # These make the store flush all the above into table files. The last ones are still in the journal at the kill.
        write_large(cluster.api(), range(80, 150))
    cluster.wait_healthy()
    if len(cluster.ids) > 1:
        held["open"] = leave_transactions_unfinished(cluster)
    return held
