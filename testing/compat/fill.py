# SPDX-License-Identifier: Apache-2.0
"""What data.py has a release store. A new feature that stores something gets a step here before its release."""

import contextlib
import time
import zlib
from typing import Any

from cluster import demand, wait_until
from fill_damage import damage_and_repair, fill_given_up, fill_lost_disk, fill_lost_in_segment
from fill_mirror import fill_mirror
from fill_schemas import DOCUMENTS, MESSAGES, fill_schemas
from json_api import JsonApi, batch_of
from kafka_cluster import run_kcat
from stored_cluster import StoredCluster
from writes import CENTURY_MS, OPEN_TIMEOUT_MS, configure, create, create_on, kafka_transaction, large, produce, record_of, upload, write

# A topic for each setting that changes what is stored.
TOPICS = {
    "buffered": ("--config", "durability=buffered"),
    "compressed": ("--partitions", "2"),
    "named-producer": (),
    "record-ids": ("--config", "dedup.window=7d"),
    "trimmed": (),
    "moved": ("--replication-factor", "2", "--label", "team=café"),
    "deleted": (),
    "long-name".ljust(249, "e"): (),
}
# No check will see this time.
YEAR_2200_MS = 7_258_118_400_000
# The leader trims the metadata's log when it has 1,000 entries.
METADATA_COMMANDS = 1_050
# A metadata backup compresses its groups from this many offsets on.
PACKED_OFFSETS = 4_096
ZLIB_HEADER = b"\x78\x9c"


def write_large(api: JsonApi, numbers: range) -> None:
    for n in numbers:
        topic = "large-trimmed" if n % 4 == 0 else "large"
        api.call("ProducerService/Produce", topic=topic, batch=batch_of([large(f"{topic} {n}")]))


def fill_payload_files(cluster: StoredCluster) -> None:
    """Two topics share the files. It comes early, because large payloads after many small ones go into RocksDB."""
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
    produce(cluster, "record-ids", 30, "--record-id", "day-{line}", "--idempotent", "repeater")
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


def fill_topic_defaults(cluster: StoredCluster) -> None:
    """Later topics take the cluster's defaults, and remember which of their settings did."""
    api = cluster.api()
    api.call("TopicService/UpdateTopicDefaults", updateMask="config.retentionTimeMs,kafkaConfigs",
             defaults={"config": {"retentionTimeMs": -1}, "kafkaConfigs": {"segment.ms": "600000"}})
    api.call("TopicService/CreateTopic", topic={"topic": "defaulted", "partitions": 1, "config": {"dedupWindowMs": 60_000}})


def fill_deleted_producers(cluster: StoredCluster) -> None:
    api, producers = cluster.api(), [{"producerId": "pruned"}]
    produce(cluster, "named-producer", 5, "--idempotent", "pruned")
    api.commit(api.stage("named-producer", [0], "noted", producerId="pruned"), note="page 1")
    for answer in (api.call("ProducerService/DeleteProducers", topic="named-producer", producers=producers),
                   api.call("TransactionService/DeleteTransactionalProducers", producers=producers)):
        demand(answer.get("deletedIds") == ["pruned"], f"a producer is not deleted: {answer}")


def fill_many_groups(cluster: StoredCluster) -> None:
    """They have so many offsets that the metadata backup compresses them. One more group reads at most once."""
    api = cluster.api()
    cluster.cli("consume", "-g", "at-most-once", "trimmed", "--at-most-once", "-n", "10")
    topics = {each["topic"]: each["partitions"] for each in api.call("TopicService/ListTopics")["topics"]
              if not each["topic"].startswith("mirrored")}
    for number in range(PACKED_OFFSETS // sum(topics.values()) + 1):
        api.call("GroupService/ResetOffsets", group=f"packed-{number}", topics=[*topics], position={"latest": {}})
    # A changed topic makes the leader write a backup.
    configure(api, "defaulted", dedupWindowMs=120_000)

    def has_packed_groups(catalog: bytes) -> bool:
        with contextlib.suppress(zlib.error):
            return b"packed-0" in zlib.decompressobj().decompress(ZLIB_HEADER + catalog.partition(ZLIB_HEADER)[2])
        return False

    wait_until(lambda: any(has_packed_groups(path.read_bytes()) for path in cluster.bucket.rglob("*.catalog")),
               "a backup has compressed groups", 400)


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


def fill_compacted(cluster: StoredCluster) -> None:
    """Its segments have gaps and a tombstone, and have lost another one. Its log has superseded records that are too young to go."""
    api = cluster.api()
    create(cluster, "table", "--config", "compaction=on")
    configure(api, "table", compactionMinAgeMs=0, compactionMaxAgeMs=CENTURY_MS, compactionDeletesMs=0)
    write(api, "table", record_of("early", "only in a segment"), record_of("expired", "gone"), record_of("deleted", "gone"))
    write(api, "table", record_of("expired", None))
    for codec in ("gzip", "lz4", "zstd"):
        produce(cluster, "table", 20, "--compression", codec, name=codec)

    def compact() -> list[str]:
        write(api, "table", record_of("often", "old"))
        api.call("TopicService/CompactPartition", topic="table")
        return [record["key"] for record in api.read("table")]

    wait_until(lambda: "expired" not in compact(), "the tombstone has expired")
    configure(api, "table", compactionDeletesMs=CENTURY_MS)
    write(api, "table", record_of("deleted", None))
    compact()
    configure(api, "table", compactionMinAgeMs=CENTURY_MS)
    write(api, "table", record_of("often", "newer"), record_of("often", "newest"))


def fill_tiered(cluster: StoredCluster) -> None:
    """The older records of a topic are only in the bucket, with Kafka's transactions among them. Another topic is restored from there."""
    api = cluster.api()
    for topic in ("tiered", "kafka-ledger"):
        create(cluster, topic)
    produce(cluster, "tiered", 100)
    for offset, outcome in enumerate(("committed", "aborted"), start=7):
        kafka_transaction(cluster, outcome, ["tiered", "kafka-ledger"], offset)
    write(api, "tiered", record_of("last", "in the bucket"))
    upload(cluster, "tiered")
    api.call("TopicService/CreateTopic", topic={"topic": "restored"}, restoreFrom="tiered")
    write(api, "tiered", record_of("last", "in the log"))


def fill_queues(cluster: StoredCluster) -> str:
    """The group mail has a job in each state. The dead job of the group stuck waits for its deleted topic. Returns the open lease."""
    api = cluster.api()
    for topic in ("jobs", "jobs.dead", "jobs.lost"):
        create(cluster, topic)
    # A new leader starts each lease anew, so one hour is enough.
    settings: dict[str, object] = {"leaseMs": 3_600_000, "keyOrder": True, "scheduled": True}
    for group, dead_letters in {"mail": "jobs.dead", "stuck": "jobs.lost", "deleted": ""}.items():
        api.call("QueueService/CreateQueueGroup", group=group, topics=["jobs"], config=dict(settings, deadLetterTopic=dead_letters))
    api.call("QueueService/DeleteQueueGroup", group="deleted")
    api.call("TopicService/DeleteTopic", topic="jobs.lost")
    write(api, "jobs", *(record_of(name, name) for name in ("accepted", "accepted in a transaction", "dead", "leased", "released")),
          record_of("delayed", "delayed", {"almadia-deliver-at": str(YEAR_2200_MS)}), record_of("leased", "behind its key"))

    def settle(group: str, action: str, lease: str, transaction: str = "", **fields: object) -> Any:
        settlement: dict[str, object] = {"lease": lease, "action": f"SETTLE_ACTION_{action}", **fields}
        return api.call("QueueService/Settle", group=group, topic="jobs", settlements=[settlement], transaction=transaction)["results"][0]

    def receive(group: str, count: int) -> list[str]:
        answer = api.call("QueueService/Receive", group=group, topic="jobs", maxRecords=count, maxWaitMs=30_000)
        return [record["lease"] for record in answer["records"]]

    accepted, in_transaction, dead, leased, released = receive("mail", 10)
    settle("mail", "ACCEPT", accepted)
    handle = api.call("TransactionService/BeginTransaction")["transaction"]
    api.commit({"transaction": handle}, queueReceipts=[settle("mail", "ACCEPT", in_transaction, handle)["receipt"]])
    settle("mail", "REJECT", dead, reason="no such address")
    settle("mail", "RELEASE", released, delayMs=1)
    settle("stuck", "REJECT", receive("stuck", 1)[0])
    write(api, "jobs", record_of("new", "new"))
    wait_until(lambda: api.read("jobs.dead"), "the dead letter is written")
    return leased


def fill_revoked_queue(cluster: StoredCluster) -> None:
    """A key owns a queue group, and loses its role. The group's dead letter then waits, because it needs that key's rights."""
    api, queue = cluster.api(), {"group": "revoked", "topic": "jobs"}
    token = api.call("AccessService/CreateApiKey", name="revoked")["token"]
    binding = ("key:revoked", "owner", "--topic", "jobs*", "--group", "revoked")
    cluster.cli("access", "grant", *binding)
    cluster.api(token).call("QueueService/CreateQueueGroup", group="revoked", topics=["jobs"], config={"deadLetterTopic": "jobs.dead"})
    cluster.cli("access", "revoke", *binding)
    [job] = api.call("QueueService/Receive", **queue, maxRecords=1, maxWaitMs=30_000)["records"]
    api.call("QueueService/Settle", **queue, settlements=[{"lease": job["lease"], "action": "SETTLE_ACTION_REJECT"}])


def fill_users(cluster: StoredCluster) -> dict[str, str]:
    """Users with passwords and ACLs. Only carol has a role, and a deny takes a part of it. Returns the passwords by name."""
    api = cluster.api()
    passwords = {name: f"the password of {name}" for name in ("alice", "bob", "carol", "dave", "removed")}
    for name, password in passwords.items():
        api.call("AccessService/SetPassword", name=name, password=password)
    api.call("AccessService/SetPassword", name="removed", removed=["SCRAM_MECHANISM_SHA_256", "SCRAM_MECHANISM_SHA_512"])
    acls = [{"principal": f"User:{name}", "resourceType": "TOPIC", "resourceName": topic, "prefixed": topic == "ledger-",
             "operation": "READ"}
            for name, topic in (("alice", "plain"), ("alice", "table"), ("bob", "ledger-"), ("removed", "table"))]
    cluster.cli("access", "grant", "key:carol", "reader", "--topic", "*")
    acls += [{"principal": f"User:{name}", "resourceType": "TOPIC", "resourceName": topic, "operation": "READ", "host": host, "deny": deny}
             for name, topic, host, deny in (("carol", "table", "*", True), ("dave", "*", "127.0.0.0/8", False),
                                             ("dave", "plain", "127.0.0.1", True), ("dave", "table", "192.0.2.0/24", True),
                                             ("*", "secret", "*", True), ("CN=app,O=Example", "plain", "*", False))]
    api.call("AccessService/ChangeAcls", added=acls)
    api.call("AccessService/ChangeAcls", removed=acls[:1])
    return passwords


def trim_metadata(cluster: StoredCluster) -> None:
    """All earlier metadata is then only in a checkpoint. ReleasedLogs makes sure of that."""
    api = cluster.api()
    for n in range(METADATA_COMMANDS):
        api.call("TopicService/UpdateTopic", topic={"topic": "plain", "labels": {"n": str(n)}}, updateMask="labels")


def leave_transactions_unfinished(cluster: StoredCluster) -> dict[str, object]:
    """One of each kind is open. Another is committed, but its only replica was killed before the release. Returns an open one's commit."""
    api, victim = cluster.api(), cluster.ids[-1]
    create_on(api, "ledger-pending", victim)
    pending = api.stage("ledger-pending", [0], "committed before the kill, released after it", timeoutMs=OPEN_TIMEOUT_MS)
    staged = api.stage("ledger", [0, 1], "open", timeoutMs=OPEN_TIMEOUT_MS)
    kafka_transaction(cluster, "open", ["kafka-ledger"], 9)
    write(api, "kafka-ledger", record_of("plain", "behind the open transaction"))
    cluster.kill(victim)
    wait_until(lambda: not api.refusal("TransactionService/CommitTransaction", **pending), "the commit is decided")

    def states() -> list[str]:
        return sorted(each.get("state", "") for each in api.call("TransactionService/ListTransactions").get("transactions", []))

    wait_until(lambda: states() == ["TRANSACTION_STATE_COMMITTED", *["TRANSACTION_STATE_OPEN"] * 2], "one is committed and two open", 30)
    demand(len(api.read("kafka-ledger")) == 1, "Kafka's open transaction does not hold readers back")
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
    cluster.cli("access", "grant", "shop", "writer", "--topic", "plain", "--subject", "common/*")
    cluster.cli("quotas", "set", "key:reader", "--in", "10MiB", "--out", "30MiB", "--connections", "50")
    cluster.cli("quotas", "set", "shop", "--requests", "1000", "--topics", "20")
    api.call("AccessService/SetQuota", quota={"principal": "key:without-role", "maxTopics": 5, "inheritsDefault": True})
    api.call("AccessService/RefuseCertificate", fingerprint="5a" * 32)
    time.sleep(lifetimes_ms["expired"] / 1000)
    demand(api.call("AccessService/GetSecurity")["mode"] == "SECURITY_MODE_ENFORCED", "security is not enforced")
    return tokens


def fill(cluster: StoredCluster) -> dict[str, object]:
    """Returns what clients hold afterwards: tokens, passwords, documents and their messages, a lease, and an open transaction's commit."""
    held: dict[str, object] = {}
    if len(cluster.ids) > 1:
        damage_and_repair(cluster, "repaired", "repaired-tiered")
        cluster.launch()
        fill_lost_in_segment(cluster, "repaired-tiered")
        fill_lost_disk(cluster)
    if cluster.kind.has_payload_files:
        fill_payload_files(cluster)
    if len(cluster.ids) > 1:
        fill_given_up(cluster)
    fill_plain(cluster)
    if cluster.kind.secured:
        held["tokens"], held["passwords"] = fill_access(cluster), fill_users(cluster)
    fill_schemas(cluster)
    held["documents"], held["messages"] = DOCUMENTS, MESSAGES
    fill_compacted(cluster)
    fill_tiered(cluster)
    held["lease"] = fill_queues(cluster)
    if cluster.kind.secured:
        fill_revoked_queue(cluster)
    if cluster.kind.has_mirror:
        fill_mirror(cluster)
    if len(cluster.ids) > 1:
        for step in (fill_topic_settings, fill_topic_defaults, trim_metadata, fill_grown_topic, fill_kafka, fill_finished_transactions,
                     fill_deleted_producers, fill_many_groups):
            step(cluster)
    if cluster.kind.has_payload_files:
        # These make the store flush all the above into table files. The last ones are still in the journal at the kill.
        write_large(cluster.api(), range(80, 150))
    cluster.wait_healthy()
    if len(cluster.ids) > 1:
        held["open"] = leave_transactions_unfinished(cluster)
    else:
        # So the version that opens the archive is the first to start after the repair.
        damage_and_repair(cluster, "repaired")
    return held
