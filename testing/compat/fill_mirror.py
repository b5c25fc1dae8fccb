# SPDX-License-Identifier: Apache-2.0
"""The step of fill.py that mirrors another cluster."""

from cluster import wait_until
from stored_cluster import StoredCluster
from writes import CENTURY_MS, accept_next, configure, create, kafka_transaction, record_of, write

SKIPPED_OFFSETS = 1_000
# It is above the ids of fill_schemas.py.
SOURCE_SCHEMA_ID = 200


def fill_source(source: StoredCluster) -> None:
    """One topic is trimmed, and has Kafka's transactions and a group. Another has gaps."""
    api = source.api()
    for topic in ("plain", "mirrored", "mirrored-gaps", "mirrored-planned", "mirrored-forced"):
        create(source, topic)
        write(api, topic, *(record_of(key, f"{topic} {n}") for n, key in enumerate("abcbdb")))
    for outcome in ("aborted", "committed"):
        kafka_transaction(source, outcome, ["mirrored"], 1)
    write(api, "mirrored", record_of("last", "behind the transactions"))
    source.cli("consume", "-g", "followed", "mirrored", "-n", "4")
    api.call("TopicService/TrimPartition", topic="mirrored", beforeOffset=2)
    configure(api, "mirrored-gaps", compaction="COMPACTION_ON", compactionMaxAgeMs=CENTURY_MS, compactionDeletesMs=CENTURY_MS)
    source.compact("mirrored-gaps")
    configure(api, "mirrored-gaps", compactionMinAgeMs=CENTURY_MS)


def fill_source_beyond_records(source: StoredCluster) -> None:
    """Only a whole mirror copies these: a label, a setting that Kafka lacks, a schema, a queue group and a producer's note."""
    api, topic = source.api(), "mirrored-jobs"
    create(source, topic, "--partitions", "1", "--label", "team=mail", "--config", "dedup.window=7d")
    write(api, topic, *(record_of(name, name) for name in ("first", "second", "third")))
    api.call("SchemaService/ImportSchemas",
             versions=[{"subject": f"{topic}-value", "version": 1, "schema": {"id": SOURCE_SCHEMA_ID, "text": '"long"'}}])
    api.call("QueueService/CreateQueueGroup", group="followed-queue", topics=[topic], config={"leaseMs": 3_600_000})
    accept_next(api, "followed-queue", topic)
    api.commit(api.stage(topic, [0], "noted", producerId="followed-producer"), note="page 3")


def fill_mirror(cluster: StoredCluster) -> None:
    """Three topics follow. Two are promoted, as planned and by force, and have a record of their own."""
    api = cluster.api()
    with cluster.running_source() as source:
        fill_source(source)
        fill_source_beyond_records(source)
        api.call("MirrorService/CreateMirror", mirror={"mirror": "old", "source": "old", "topics": ["*", "!plain"]})
        cluster.cli("mirrors", "describe", "old", "--until-caught-up", "--wait-at-most", "100s")
        wait_until(lambda: not api.refusal("GroupService/GetGroup", group="followed"), "the group's offset is copied")
        wait_until(lambda: "followed-producer" in cluster.notes(), "the producer's note is copied")
        api.call("MirrorService/PromoteTopics", mirror="old", topics=["mirrored-planned"])
        api.call("MirrorService/PromoteTopics", mirror="old", topics=["mirrored-forced"], force=True, skipOffsets=SKIPPED_OFFSETS)
    for topic in ("mirrored-planned", "mirrored-forced"):
        write(api, topic, record_of("own", "after the promotion"))
    # Its id keeps clear of those that the source may give.
    api.call("SchemaService/RegisterSchema", subject="beside-the-mirror", schema={"text": '"float"'})
