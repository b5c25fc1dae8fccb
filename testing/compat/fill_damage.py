# SPDX-License-Identifier: Apache-2.0
"""The steps of fill.py that lose records."""

import shutil
import subprocess

from bad_disks import damage_journal
from cluster import ALMADIA, demand, wait_until
from stored_cluster import StoredCluster
from writes import accept_next, create_on, large, record_of, upload, write

# The exit code of a repair that has lost records.
PARTLY_DONE = 7
BEFORE, BEHIND = "before the damage", "behind the damage"


def fill_lost_disk(cluster: StoredCluster) -> None:
    """A broker loses the only replicas of two topics. An unsafe recovery restores one from the bucket, and starts the other empty."""
    api, victim, topics = cluster.api(), cluster.ids[-1], ("lost-tiered", "lost-empty")
    for topic in topics:
        create_on(api, topic, victim)
        write(api, topic, record_of("before", "before"))
    upload(cluster, "lost-tiered")
    cluster.kill(victim)
    shutil.rmtree(cluster.directory / f"data-{victim}")
    plan: dict[str, object] = {"lostBrokerIds": [victim], "validateOnly": True}
    wait_until(lambda: not api.refusal("ClusterService/UnsafeRecover", **plan), "the recovery has a plan")
    api.call("ClusterService/UnsafeRecover", lostBrokerIds=[victim], confirm=api.call("ClusterService/UnsafeRecover", **plan)["confirm"])
    cluster.launch()
    for topic in topics:
        write(api, topic, record_of("after", "after"))


def damage_and_repair(cluster: StoredCluster, *topics: str) -> None:
    """The only replica of each topic loses its second record, and keeps the others. The broker stays down."""
    api, victim = cluster.api(), cluster.kind.repaired
    for topic in topics:
        create_on(api, topic, victim)
    for topic in topics:
        for value in (BEFORE, f"damaged in {topic}.", BEHIND):
            write(api, topic, record_of("key", value))
    cluster.kill(victim)
    data = cluster.directory / f"data-{victim}"
    for topic in topics:
        damage_journal(data, f"damaged in {topic}.")
    done = subprocess.run([ALMADIA, "repair", "--data", data, "--yes"], capture_output=True, text=True, timeout=300, check=False)
    demand(done.returncode == PARTLY_DONE, f"almadia repair: exit {done.returncode}\n{done.stdout}{done.stderr}")


def fill_lost_in_segment(cluster: StoredCluster, topic: str) -> None:
    """A queue passes the repaired topic's lost batch. The loss then leaves the log for a checkpoint, a segment and a manifest."""
    api = cluster.api()
    api.call("QueueService/CreateQueueGroup", group="past-a-loss", topics=[topic])
    for _ in (BEFORE, BEHIND):
        accept_next(api, "past-a-loss", topic)
    upload(cluster, topic)


def fill_given_up(cluster: StoredCluster) -> None:
    """The only replica of a topic cannot read a batch. The entry that replaces it carries the partition's state.

    It follows other large payloads, so that the journal has the batch's only copy.
    """
    api, victim, topic = cluster.api(), cluster.kind.repaired, "given-up"
    create_on(api, topic, victim)
    for value in (BEFORE, large(topic), BEHIND):
        write(api, topic, record_of("key", value))
    # A running broker could repair the batch from its memory.
    cluster.terminate(victim)
    text = large(topic)[:100].encode()
    files = [file for file in cluster.directory.glob(f"data-{victim}/journal/0*") if text in file.read_bytes()]
    demand(files, "no file of the journal has the batch")
    for file in files:
        file.write_bytes(file.read_bytes().replace(text, bytes(len(text)), 1))
    cluster.start(victim)
    cluster.wait_ready(victim)

    def plan() -> str:
        # The read finds the damage.
        api.refusal("TopicService/VerifyPartition", topic=topic)
        return api.call("ClusterService/GiveUpBatches", topic=topic, validateOnly=True).get("confirm", "")

    api.call("ClusterService/GiveUpBatches", topic=topic, confirm=wait_until(plan, "the batch can be given up"))
    cluster.wait_healthy()
