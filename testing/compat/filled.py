# SPDX-License-Identifier: Apache-2.0
"""What brokers must show and do after they start from the data of fill.py."""

import base64
import shutil
from typing import Any

from cluster import demand, wait_until
from fill_damage import BEFORE, BEHIND
from fill_mirror import SKIPPED_OFFSETS, SOURCE_SCHEMA_ID
from fill_schemas import DOCUMENTS, IMPORTED_ID, SCHEMAS, SETTINGS
from json_api import batch_of
from stored_cluster import Kind, StoredCluster
from writes import accept_next, configure, record_of, write

ALLOWED, DENIED, UNKNOWN = "allowed", "ACCESS_DENIED", "UNAUTHENTICATED"
OTHER_CLUSTER = "00000000-0000-0000-0000-000000000000"


def demand_equal(found: object, wanted: object, what: str) -> None:
    demand(found == wanted, f"{what}: expected {wanted!r}, found {found!r}")


def demand_segments(seen: dict[str, Any]) -> None:
    table, tiered, restored = (seen["topics"][name] for name in ("table", "tiered", "restored"))
    partition = table["partitions"][0]
    demand(partition["segments"] > 0 and partition["compactedBefore"] > len(table["records"]), f"table is not compacted: {partition}")
    demand_equal(seen["latest"], {"early": "only in a segment", "often": "newest", "deleted": None, "expired": None}, "the latest values")
    demand_equal([record["key"] for record in table["records"] if record["value"] is None], ["deleted"], "the tombstones")
    partition = tiered["partitions"][0]
    demand(partition["uploadedBytes"] > 0 and partition["uploadedLocalBytes"] == 0, f"tiered has not left the disks: {partition}")
    demand_equal([record["value"] for record in restored["records"]], [record["value"] for record in tiered["records"][:-1]], "restored")


def demand_kafka_transactions(seen: dict[str, Any], has_open: bool) -> None:
    """The brokers have aborted the open transaction. Only a reader of uncommitted records gets those of aborted ones."""
    for topic, reads in seen["Kafka's transactions"].items():
        outcomes = {level: sorted(line.split()[-1] for line in lines if line.split()[3] == "transaction") for level, lines in reads.items()}
        left_open = ["open"] if has_open and topic == "kafka-ledger" else []
        demand_equal(outcomes, {"committed": ["committed"], "uncommitted": ["aborted", "committed", *left_open]}, topic)
    demand_equal([offset for _, offset in seen["groups"]["kafka-pipeline"]], ["7"], "the offsets of the committed transaction")


def demand_queues(seen: dict[str, Any], kind: Kind) -> None:
    wanted = {"mail": {"backlog": 5, "leased": 1, "accepted": 2, "deadLettered": 1}, "stuck": {"dead": 1}}
    if kind.brokers > 1:
        wanted["past-a-loss"] = {"backlog": 0, "accepted": 2, "lost": 1}
    if kind.secured:
        wanted["revoked"] = {"dead": 1, "deadLettered": 0}
    if kind.has_mirror:
        wanted["followed-queue"] = {"oldestOffset": 1}
    demand_equal(seen["queue groups"].keys(), wanted.keys(), "the queue groups")
    for group, figures in wanted.items():
        [queue] = seen["queue groups"][group]["queues"].values()
        demand_equal({name: queue[name] for name in figures}, figures, group)
    demand_equal([record["value"] for record in seen["topics"]["jobs.dead"]["records"]], ["dead"], "the dead letters")


def demand_users(users: dict[str, Any]) -> None:
    demand_equal({name: list(reads.values()) for name, reads in users["reads"].items()},
                 {"alice": [ALLOWED, DENIED, DENIED], "bob": [DENIED, ALLOWED, DENIED], "carol": [DENIED, ALLOWED, ALLOWED],
                  "dave": [ALLOWED, ALLOWED, DENIED], "removed": [UNKNOWN] * 3}, "the users' reads")
    demand_equal(set(users["reads with a wrong password"].values()), {UNKNOWN}, "reads with a wrong password")
    demand_equal(users["read on the Kafka port"], ["only in a segment"], "the read with a password on the Kafka port")


def demand_records(seen: dict[str, Any], field: str, wanted: dict[str, list[Any]]) -> None:
    demand_equal({topic: [record[field] for record in seen["topics"][topic]["records"]] for topic in wanted}, wanted, f"the {field}s")


def demand_lost_batch(seen: dict[str, Any], topic: str) -> None:
    content = seen["topics"][topic]
    demand_equal([(record["offset"], record["value"]) for record in content["records"]], [(0, BEFORE), (2, BEHIND)], topic)
    demand_equal(content["losses"], [{"partition": 0, "fromOffset": 1, "nextOffset": 2, "lostRecords": 1}], f"the losses of {topic}")


def demand_schemas(seen: dict[str, Any], kind: Kind) -> None:
    versions = seen["registry"]["versions"]
    demand_equal(seen["decoded"], {topic: [document] for topic, document in DOCUMENTS.items()}, "the decoded records")
    demand_equal({each["schema"]["type"] for each in versions if "references" in each["schema"]},
                 {f"SCHEMA_TYPE_{name.upper()}" for name in SCHEMAS}, "the formats with references")
    demand_equal([(each["schema"]["id"], "deleted" in each) for each in versions if each["subject"] == "imported"],
                 [(IMPORTED_ID, False), (IMPORTED_ID + 1, True)], "the imported subject")
    demand_equal({name: seen["registry"]["configs"]["common/avro"].get(name) for name in SETTINGS}, SETTINGS, "a subject's settings")
    if not kind.has_mirror:
        demand_equal(seen["registry"]["highest id"], IMPORTED_ID + 2, "the highest id")


def demand_mirror(seen: dict[str, Any]) -> None:
    demand_equal({topic: each["state"] for topic, each in seen["mirrored"].items()},
                 {"mirrored": "FOLLOWING", "mirrored-gaps": "FOLLOWING", "mirrored-jobs": "FOLLOWING",
                  "mirrored-planned": "PROMOTED", "mirrored-forced": "PROMOTED"}, "the mirror's topics")
    demand_records(seen, "offset", {"mirrored-gaps": [0, 2, 4, 5], "mirrored-planned": [*range(7)],
                                    "mirrored-forced": [*range(6), 6 + SKIPPED_OFFSETS]})
    demand_equal([offset for _, offset in seen["groups"]["followed"]], ["4"], "the copied offset")
    jobs, ids = seen["topics"]["mirrored-jobs"], {each["subject"]: each["schema"]["id"] for each in seen["registry"]["versions"]}
    demand_equal((jobs["labels"].get("team"), jobs["config"].get("dedupWindowMs")), ("mail", "604800000"), "the copied settings")
    demand_equal(seen["notes"], {"teller": "page 7", "followed-producer": "page 3"}, "the notes")
    demand_equal(ids.get("mirrored-jobs-value"), SOURCE_SCHEMA_ID, "the id of the copied schema")
    demand(ids["beside-the-mirror"] > 100_000, f"the ids leave no gap for the mirror's source: {ids}")


def demand_defaults(seen: dict[str, Any]) -> None:
    topic = seen["topics"]["defaulted"]
    demand_equal((topic["config"]["retentionTimeMs"], topic["labels"]), ("-1", {"kafka.segment.ms": "600000"}), "the defaults of a topic")
    demand("retention.time" in topic["sources"]["cluster"], f"a topic does not know its sources: {topic['sources']}")


def demand_filled(seen: dict[str, Any], kind: Kind) -> None:
    """The release has stored what fill.py intends. Without this, a later version could equal an archive that lacks a feature."""
    demand_segments(seen)
    demand_kafka_transactions(seen, has_open=kind.brokers > 1)
    demand_queues(seen, kind)
    demand_schemas(seen, kind)
    demand_lost_batch(seen, "repaired")
    if kind.brokers > 1:
        demand_lost_batch(seen, "given-up")
        demand_lost_batch(seen, "repaired-tiered")
        demand_records(seen, "value", {"lost-tiered": ["before", "after"], "lost-empty": ["after"]})
        demand_defaults(seen)
    if kind.has_mirror:
        demand_mirror(seen)
    if kind.secured:
        demand_users(seen["users"])
        demand(any(quota.get("inheritsDefault") for quota in seen["access"]["Quotas"]["quotas"]), "no quota inherits the default")


def copy_backup(cluster: StoredCluster) -> None:
    """Running brokers replace their catalog. So the release's objects also get the id of another cluster, where nobody writes."""
    [own] = (marker.parent for marker in cluster.bucket.glob("*/marker"))
    shutil.copytree(own, own.with_name(OTHER_CLUSTER))


def demand_restorable(cluster: StoredCluster, seen: dict[str, Any]) -> None:
    """A restore reads the release's catalog, manifest and objects."""
    api = cluster.api()
    api.call("TopicService/CreateTopic", topic={"topic": "restored-again"}, restoreFrom=f"{OTHER_CLUSTER}/tiered")
    demand_equal([record | {"topic": "restored"} for record in api.read("restored-again")],
                 [record | {"topic": "restored"} for record in seen["topics"]["restored"]["records"]], "the restored records")
    api.call("TopicService/DeleteTopic", topic="restored-again")


def demand_cluster_restorable(other: StoredCluster, seen: dict[str, Any]) -> None:
    """Another cluster gets the schemas, ACLs and queue groups from the release's catalog."""
    api = other.api()
    demand_equal(api.call("TopicService/RestoreCluster", clusterId=OTHER_CLUSTER).get("problems", []), [], "the restore's problems")
    demand_equal(other.registry(), seen["registry"], "the restored registry")
    demand_equal(api.call("AccessService/ListAcls")["acls"], seen["users"]["acls"], "the restored ACLs")
    for name, group in seen["queue groups"].items():
        demand_equal(api.call("QueueService/GetQueueGroup", group=name)["group"]["config"], group["config"], f"the restored {name}")
    demand_equal([record["value"] for record in api.read("lost-tiered")], ["before"], "the partition that was restored twice")
    if "defaulted" in seen["topics"]:
        demand_equal(api.call("TopicService/GetTopicDefaults")["defaults"]["config"], seen["topic defaults"]["config"], "restored defaults")
        [end] = (each["highWatermark"] for each in api.call("TopicService/ListPartitions", topic="tiered")["partitions"])
        demand_equal([offset for source, offset in other.offsets("packed-0") if '"tiered"' in source], [end], "a compressed group")
    if repaired := seen["topics"].get("repaired-tiered"):
        demand_equal(api.read_with_losses("repaired-tiered"), (repaired["records"], repaired["losses"]), "the restored lost batch")


def demand_schemas_work(cluster: StoredCluster, seen: dict[str, Any], held: dict[str, Any]) -> None:
    """Known schemas keep their ids, and no id is given again. Topics check their records, until this turns the checks off."""
    api = cluster.api()
    for version in (each for each in seen["registry"]["versions"] if "deleted" not in each):
        schema = {key: value for key, value in version["schema"].items() if key not in ("id", "guid")}
        demand_equal(api.call("SchemaService/RegisterSchema", subject=version["subject"], schema=schema)["version"], version, "a repeat")
    new = api.call("SchemaService/RegisterSchema", subject="new", schema={"text": '"double"'})["version"]["schema"]["id"]
    demand(new > seen["registry"]["highest id"], f"a new schema has got the id {new}")
    for topic, document in held["documents"].items():
        demand_equal(api.refusal("ProducerService/Produce", topic=topic, batch=batch_of(['{"price":{"cents":"many"}}'])),
                     "SCHEMA_MISMATCH", f"a bad record in {topic}")
        cluster.encode(topic, document, held.get("messages", {}).get(topic, ""))
        stored, written = (record.get("valueBase64") or record["value"] for record in api.read(topic))
        demand_equal(written, stored, f"the encoded record of {topic}")
        configure(api, topic, schemaValue="SCHEMA_CHECK_OFF")


def demand_mirror_works(cluster: StoredCluster, source: StoredCluster) -> None:
    """The following topics refuse writes, and get the source's new records, offsets and queue positions. This then promotes them."""
    api, following = cluster.api(), [topic for topic, each in cluster.mirrored().items() if each["state"] == "FOLLOWING"]
    for topic in following:
        reason = api.refusal("ProducerService/Produce", topic=topic, batch={"records": {"records": [record_of("own", "own")]}})
        demand_equal(reason, "TOPIC_MIRRORED", f"a write to {topic}")
        write(source.api(), topic, record_of("later", "later"))
    source.cli("consume", "-g", "followed", "mirrored", "-n", "1")
    if has_queue := "mirrored-jobs" in following:
        accept_next(source.api(), "followed-queue", "mirrored-jobs")
    for topic in following:
        wait_until(lambda: api.read(topic)[-1]["key"] == "later", f"{topic} follows its source")
        demand_equal(cluster.read_by_kafka(topic), source.read_by_kafka(topic), f"the copy of {topic}")
    wait_until(lambda: [offset for _, offset in cluster.offsets("followed")] == ["5"], "the group's offset follows")
    if has_queue:
        wait_until(lambda: cluster.queue_group("followed-queue")["queues"]["mirrored-jobs/0"]["oldestOffset"] == 2, "the queue follows")
    api.call("MirrorService/PromoteTopics", mirror="old", topics=following, force=True)
    api.call("MirrorService/DeleteMirror", mirror="old")


def demand_queues_work(cluster: StoredCluster, lease: str) -> None:
    """Workers get the unfinished jobs with their counts of deliveries, but not the delayed one. The release's lease still holds."""
    api, queue = cluster.api(), {"group": "mail", "topic": "jobs"}

    def demand_jobs(wanted: dict[str, int]) -> None:
        got: dict[str, int] = {}
        while len(got) < len(wanted):
            records = api.call("QueueService/Receive", **queue, maxRecords=10, maxWaitMs=30_000).get("records")
            demand(records, f"the queue has delivered only {got} of {wanted}")
            got |= {base64.b64decode(each["record"]["value"]).decode(): each["deliveryCount"] for each in records}
        demand_equal(got, wanted, "the jobs and their deliveries")

    demand_jobs({"released": 2, "new": 1})
    settled = api.call("QueueService/Settle", **queue, settlements=[{"lease": lease, "action": "SETTLE_ACTION_ACCEPT"}])
    demand_equal(settled["results"][0]["outcome"], "WRITE_OUTCOME_APPLIED", "the accept of the release's lease")
    demand_jobs({"behind its key": 1})
    api.call("QueueService/Redrive", **queue, offsets=[2])
    demand_jobs({"dead": 1})
