#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Data directories of the releases, and whether today's brokers read them whole.

  ALMADIA=/path/to/released/almadia testing/compat/data.py make VERSION    writes VERSION/data-*.tar.xz; `record` calls it
  testing/compat/data.py check [VERSION]                                   has today's version compare, write, restore and compact copies
  testing/compat/data.py check --quick                                     restores and compacts only those of the newest release
  DAYS_AHEAD=400 testing/compat/data.py check                              checks with the brokers' clocks ahead; needs libfaketime

An archive holds the directories of brokers that were ended by kill -9. Its `expected.json` has what the release itself showed when it
started from them: records, topics, producers, groups, queues, schemas, mirrors, keys, users, roles and quotas.
Today's brokers must first raise the cluster to the previous release's feature level. The full check also starts the first release's
archive without one of its brokers. It needs kcat, and `make` also needs Python's confluent_kafka.
"""

import functools
import json
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
import traceback
import urllib.parse
from typing import Any, Callable, Iterator

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "acceptance"))

from cluster import TOP, Failed, demand, use_quick_compiler, wait_until  # noqa: E402
from fill import fill  # noqa: E402
from filled import (copy_backup, demand_cluster_restorable, demand_filled, demand_mirror_works, demand_queues_work,  # noqa: E402
                    demand_restorable, demand_schemas_work)
from held_back import demand_held_back  # noqa: E402
from releases import PREVIOUS, RELEASES  # noqa: E402
from stored_cluster import Kind, StoredCluster  # noqa: E402
from writes import large, record_of  # noqa: E402

# The archives that `make` writes. Only "cluster" has every feature. ReleasedLogs takes the logs of its first broker.
KINDS = {"cluster": Kind(brokers=3, format=9, secured=True, repaired=1, has_mirror=True), "open": Kind(1, 9, False, repaired=1)}
# An archive names its kind in expected.json, except that of 0.1.0.
KIND_OF_FIRST_RELEASE = Kind(3, 5, False)
# Protobuf's JSON leaves these out. The archive of 0.1.0 has them.
DEFAULTS = ("0", "")
ARCHIVE_BYTES_MAX = 1 << 20
# No queue group of an archive sets its attempts, so each with a dead-letter topic shows the default of the version that runs.
DEFAULT_DELIVERIES = 12


def differences(expected: Any, found: Any, where: str) -> Iterator[str]:
    """A newer version may show more fields, but no more items of a list."""
    if isinstance(expected, dict) and isinstance(found, dict):
        for key, value in expected.items():
            if key in found or value not in DEFAULTS:
                yield from differences(value, found.get(key), f"{where}/{key}")
    elif isinstance(expected, list) and isinstance(found, list):
        if len(expected) != len(found):
            yield f"{where}: expected {len(expected)} items, found {len(found)}"
        for index, pair in enumerate(zip(expected, found)):
            yield from differences(pair[0], pair[1], f"{where}/{index}")
    elif expected != found:
        yield f"{where}: expected {expected!r}, found {found!r}"


def start_and_look(cluster: StoredCluster, held: dict[str, Any]) -> dict[str, Any]:
    """The brokers must release the committed transaction, and abort the open ones, whose deadlines have passed."""
    cluster.launch()
    if "open" in held:
        api = cluster.api()
        wait_until(lambda: not api.call("TransactionService/ListTransactions"), "no transaction is unfinished")
        # The outcome is forgotten ten minutes after the deadline.
        reason = api.refusal("TransactionService/CommitTransaction", **held["open"])
        demand(reason in ("TRANSACTION_EXPIRED", "OUTCOME_UNKNOWN"), f"the commit of an expired transaction: {reason or 'accepted'}")
    return cluster.contents(held)


def make_archive(archive: pathlib.Path, directory: pathlib.Path, kind: Kind) -> str:
    cluster, packed = StoredCluster(directory, kind), directory / "packed"
    try:
        cluster.launch()
        held = fill(cluster)
        cluster.kill(*(broker for broker in cluster.ids if cluster.processes[broker].poll() is None))
        cluster.stop()
        cluster.demand_kind()
        for data in [*directory.glob("data-*"), *directory.glob("source/data-*"), *directory.glob("bucket")]:
            # The spare file is random filler. A broker creates it again.
            shutil.copytree(data, packed / data.relative_to(directory), ignore=shutil.ignore_patterns("spare.room"))
        expected = {"kind": kind._asdict(), "held": held, **start_and_look(cluster, held)}
    finally:
        cluster.stop()
    (packed / "expected.json").write_text(json.dumps(expected, indent=1, ensure_ascii=False), encoding="utf-8")
    demand_filled(expected, kind)
    subprocess.run(["tar", "-C", str(packed), "--sort=name", "--owner=0", "--group=0", "--numeric-owner", "-cJf", str(archive),
                    *sorted(path.name for path in packed.iterdir())], check=True)
    demand(archive.stat().st_size < ARCHIVE_BYTES_MAX, "the archive is too large for the repository")
    return f"{archive.stat().st_size} bytes"


def demand_writable_and_equal(cluster: StoredCluster, topics: dict[str, Any]) -> None:
    """Each partition takes a record at its next offset, and all its replicas then hold the same."""
    api = cluster.api()
    for topic, content in topics.items():
        for each in content["partitions"]:
            place = {"topic": topic, "partition": each["partition"]}
            api.call("ProducerService/Produce", **place, batch={"records": {"records": [record_of("new", large("new"))]}},
                     expectedNextOffset=each["highWatermark"])
            wait_until(lambda: api.call("TopicService/VerifyPartition", **place).get("equal"), f"the replicas of {place} are equal", 60)


def demand_compactable(cluster: StoredCluster) -> int:
    """After the upgrade's end, every topic compacts to the newest record of each key. Returns the number of records that went."""
    api, removed = cluster.api(), 0
    wait_until(lambda: not api.refusal("ClusterService/FinishUpgrade"), "the upgrade can be finished")
    # A dead-letter topic cannot be compacted.
    for topic in (each["topic"] for each in api.call("TopicService/ListTopics")["topics"] if each["topic"] != "jobs.dead"):
        for record in api.read(topic)[:20:3]:
            if isinstance(record["key"], str):
                api.send(f"/v1/topics/{topic}/records?partition={record['partition']}&key={urllib.parse.quote(record['key'])}", b"newer")
        before = api.read(topic)
        newest = {(record["partition"], json.dumps(record["key"])): record for record in before}
        kept = [record for record in before if record["key"] is None or newest[record["partition"], json.dumps(record["key"])] is record]
        api.call("TopicService/UpdateTopic",
                 updateMask="config.compaction,config.compactionMinAgeMs,config.retentionGroup,config.retentionGroupMaxBytes",
                 topic={"topic": topic, "config": {"compaction": "COMPACTION_ON", "compactionMinAgeMs": 0}})
        for partition in {record["partition"] for record in before}:
            place = {"topic": topic, "partition": partition}
            api.call("TopicService/CompactPartition", **place)
            wait_until(lambda: api.call("TopicService/VerifyPartition", **place).get("equal"), f"the replicas of {place} are equal")
        demand(api.read(topic) == kept, f"{topic} has other records than the newest of each key")
        removed += len(before) - len(kept)
    demand(removed > 0, "compaction had nothing to remove")
    return removed


def unpack(archive: pathlib.Path, directory: pathlib.Path) -> tuple[StoredCluster, dict[str, Any], dict[str, Any]]:
    """Returns the brokers, which do not run yet, what they must show, and what clients hold."""
    subprocess.run(["tar", "-C", str(directory), "-xJf", str(archive)], check=True)
    expected = json.loads((directory / "expected.json").read_text(encoding="utf-8"))
    kind, held = Kind(**expected.pop("kind", KIND_OF_FIRST_RELEASE._asdict())), expected.pop("held", {})
    if pending := expected["topics"].get("ledger-pending"):
        # The record gets the time of its release, which happens at each start from the archive.
        del pending["records"][0]["timestamp"]
    for group in expected.get("queue groups", {}).values():
        if group["config"].get("deadLetterTopic"):
            group["config"]["maxDeliveries"] = DEFAULT_DELIVERIES
    cluster = StoredCluster(directory, kind)
    cluster.demand_kind()
    return cluster, expected, held


def demand_as_stored(expected: dict[str, Any], found: dict[str, Any]) -> None:
    demand(not (wrong := list(differences(expected, found, ""))), f"{len(wrong)} differences: {'; '.join(wrong[:5])}")
    demand(all(found[part].keys() == expected[part].keys() for part in ("topics", "groups")), "there is more than was stored")


def demand_previous_level(cluster: StoredCluster) -> None:
    """An older cluster raises itself to this level, and none goes further before `finish`."""
    level = cluster.api().call("ClusterService/GetUpgrade").get("featureLevel", 0)
    demand(level == PREVIOUS.feature_level, f"the feature level is {level}, not that of {PREVIOUS.version}")


def check_archive(archive: pathlib.Path, directory: pathlib.Path, is_full: bool) -> str:
    """Only a full check restores from the bucket, finishes the upgrade and compacts."""
    cluster, expected, held = unpack(archive, directory)
    kind = cluster.kind
    if restores := is_full and any(cluster.bucket.rglob("*.manifest")):
        copy_backup(cluster)
    with cluster:
        found = start_and_look(cluster, held)
        demand_previous_level(cluster)
        demand_as_stored(expected, found)
        if restores:
            demand_restorable(cluster, found)
        if kind.has_segments:
            demand_queues_work(cluster, held["lease"])
        if "documents" in held:
            demand_schemas_work(cluster, found, held)
        if kind.has_mirror:
            # The source was down so far, so all that the mirror has shown came from the archive.
            with cluster.running_source() as source:
                demand_previous_level(source)
                demand_mirror_works(cluster, source)
                if restores:
                    demand_cluster_restorable(source, found)
        written = {name: cluster.topic(cluster.api().call("TopicService/GetTopic", topic=name)["topic"])
                   for name in (*found.get("decoded", ()), *found.get("mirrored", ()))}
        demand_writable_and_equal(cluster, expected["topics"] | written)
        demand_previous_level(cluster)
        cluster.stop()
        if archive.parent.name == PREVIOUS.version:
            demand(max(cluster.formats()) <= PREVIOUS.newest_format, f"the release cannot open the formats {cluster.formats()}")
        ending = "not restored or compacted"
        if is_full:
            cluster.launch()
            ending = f"{'the bucket was restored' if restores else 'there is no bucket'}; compaction removed {demand_compactable(cluster)}"
    count = sum(len(topic["records"]) for topic in expected["topics"].values())
    formats = " and ".join(map(str, sorted(kind.formats)))
    return (f"format {formats}: {count} records in {len(expected['topics'])} topics and {len(expected['groups'])} groups "
            f"are as stored; {ending}")


def confirm_lost_disk(cluster: StoredCluster, broker: int) -> None:
    """The steps of "Lost disk with fewer replicas" in docs/operations.md, which health leads to."""
    def reports_missing_disk() -> bool:
        return any(each["code"] == "DISK_MISSING" for each in cluster.api().call("ClusterService/GetClusterHealth").get("findings", []))

    wait_until(reports_missing_disk, "health reports DISK_MISSING")
    recover = "partitions", "unsafe-recover", "--lost", str(broker)
    cluster.cli(*recover, "--confirm", cluster.json(*recover, "--dry-run")["confirm"], "--wait", "--timeout", "120s", timeout=150)


def check_without_a_broker(archive: pathlib.Path, directory: pathlib.Path) -> str:
    """A broker is gone for good before the upgrade. The others wait for it, until a broker with its id starts on an empty directory."""
    cluster, expected, held = unpack(archive, directory)
    *others, gone = cluster.ids
    shutil.rmtree(directory / f"data-{gone}")
    with cluster:
        cluster.start(*others)
        for broker in others:
            demand_held_back(cluster, broker, f"waits for broker {gone}", "empty data directory")
        cluster.start(gone)
        # The topic "moved" has only two replicas, and one of them was there.
        confirm_lost_disk(cluster, gone)
        cluster.wait_ready()
        cluster.wait_healthy()
        demand_previous_level(cluster)
        demand_as_stored(expected, cluster.contents(held))
        demand_writable_and_equal(cluster, expected["topics"])
    return f"the others waited for broker {gone}; after it had started empty, all was as stored"


def passes(archive: pathlib.Path, work: Callable[[pathlib.Path, pathlib.Path], str]) -> bool:
    """Makes or checks the archive in a new directory. The directory with the brokers' logs stays after a failure."""
    name, directory = archive.relative_to(TOP), pathlib.Path(tempfile.mkdtemp(prefix="almadia-released-"))
    start = time.monotonic()
    try:
        result = work(archive, directory)
        print(f"{name}: ok in {time.monotonic() - start:.0f} s: {result}", flush=True)
    except (Failed, subprocess.SubprocessError, OSError, KeyError, ValueError) as problem:
        traceback.print_tb(problem.__traceback__)
        print(f"{name}: FAILED after {time.monotonic() - start:.0f} s: {repr(problem)[:2000]}\n  logs: {directory}", flush=True)
        return False
    shutil.rmtree(directory)
    return True


def check(versions: list[str], in_full: list[str]) -> list[bool]:
    archives = {version: sorted(TOP.glob(f"testing/compat/{version}/data-*.tar.xz")) for version in versions}
    if not all(archives.values()):
        sys.exit("released data: FAILED: a release has no archive")
    results = [passes(archive, functools.partial(check_archive, is_full=version in in_full))
               for version, some in archives.items() for archive in some]
    if (first := next(iter(RELEASES))) in archives and first in in_full:
        results += [passes(archive, check_without_a_broker) for archive in archives[first]]
    return results


def main() -> None:
    use_quick_compiler()
    match sys.argv[1:]:
        case ["make", version]:
            results = [passes(TOP / "testing/compat" / version / f"data-{name}.tar.xz", functools.partial(make_archive, kind=kind))
                       for name, kind in KINDS.items()]
        case ["check", "--quick"]:
            results = check([*RELEASES], in_full=[PREVIOUS.version])
        case ["check", *versions] if set(versions) <= RELEASES.keys():
            results = check(versions or [*RELEASES], in_full=[*RELEASES])
        case _:
            sys.exit(__doc__)
    if not all(results):
        sys.exit("released data: FAILED")
    print("released data: ok")


if __name__ == "__main__":
    main()
