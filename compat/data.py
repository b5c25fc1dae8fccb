#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Data directories of a released version, and whether today's brokers read them whole.

  ALMADIA=/path/to/released/almadia compat/data.py make    writes compat/data-0.1.0.tar.xz
  compat/data.py check                                     opens a copy with today's version and compares everything

The archive holds the directories of three brokers that were ended by kill -9, and `expected.json`: every record with its offset,
times, headers and producer, committed offsets of groups, producers, topics with their settings and replicas.
"""

import json
import pathlib
import subprocess
import sys
import tempfile
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "acceptance"))

from cluster import Cluster, Failed, demand, use_quick_compiler  # noqa: E402

ARCHIVE = pathlib.Path(__file__).resolve().parent / "data-0.1.0.tar.xz"
FLAGS = ("--set", "memtable-bytes=1MiB", "--set", "election-timeout-ms=2000")

# A topic for each setting that changes what is stored. All keep their records for ever: the archive grows old.
TOPICS = {
    "plain": ("--partitions", "3"),
    "buffered": ("--config", "durability=buffered"),
    "compressed": ("--partitions", "2"),
    "named-producer": (),
    "record-ids": ("--config", "dedup.window=7d"),
    "trimmed": (),
    "moved": ("--replication-factor", "2", "--label", "team=café"),
    "deleted": (),
}


def records(name: str, count: int) -> str:
    return "".join(json.dumps({"key": f"{name}-{n % 7}", "value": f"{name} {n} äöü " + "x" * (n % 50),
                               "headers": {"n": str(n), "source": "made"}, "timestamp": 1_700_000_000_000 + n * 1000}) + "\n"
                   for n in range(count))


def produce(cluster: Cluster, topic: str, count: int, *flags: str, name: str | None = None) -> None:
    path = cluster.directory / "records.jsonl"
    path.write_text(records(name or topic, count), encoding="utf-8")
    cluster.cli("produce", topic, "--from-json", "--file", str(path), "--batch-bytes", "2KiB", *flags)


def fill(cluster: Cluster) -> None:
    for topic, flags in TOPICS.items():
        cluster.cli("topics", "create", topic, "--config", "retention.time=forever", *flags)
    produce(cluster, "plain", 300)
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
    for group, topic, count in (("billing", "plain", 120), ("audit", "compressed", 77)):
        cluster.cli("consume", "-g", group, topic, "-n", str(count))
    cluster.cli("groups", "seek", "audit", "--shift", "-10", "--yes")


def contents(cluster: Cluster) -> Any:
    """All that a user can see of what is stored, without what changes with each start."""
    topics = sorted(t["topic"] for t in cluster.json("topics", "list")["topics"])
    seen: dict[str, dict[str, Any]] = {"topics": {}, "groups": {}}
    for topic in topics:
        lines = cluster.cli("consume", topic, "--offset", "start", "--until-end", "-o", "jsonl").stdout.splitlines()
        found = sorted((json.loads(line) for line in lines), key=lambda r: (int(r.get("partition", 0)), int(r.get("offset", 0))))
        described = cluster.json("topics", "describe", topic)
        partitions = [{key: p.get(key) for key in ("partition", "logStartOffset", "highWatermark")} |
                      {"replicas": sorted(int(r["brokerId"]) for r in p["replicas"])} for p in cluster.partitions(topic)]
        seen["topics"][topic] = {"records": found, "config": described.get("config"), "labels": described.get("labels"),
                                 "partitions": partitions}
    for group in ("billing", "audit"):
        described = cluster.json("groups", "describe", group)
        seen["groups"][group] = sorted((json.dumps(p["source"], sort_keys=True), p.get("committedOffset"))
                                       for p in described["partitions"])
    return json.loads(json.dumps(seen))


def make() -> str:
    with tempfile.TemporaryDirectory() as directory:
        cluster = Cluster(directory, flags=FLAGS)
        try:
            cluster.start()
            cluster.wait_ready()
            fill(cluster)
            cluster.wait_healthy()
            expected = contents(cluster)
            (cluster.directory / "expected.json").write_text(json.dumps(expected, indent=1, ensure_ascii=False), encoding="utf-8")
            cluster.kill(*cluster.ids)
            subprocess.run(["tar", "-C", directory, "--sort=name", "--owner=0", "--group=0", "--numeric-owner", "-cJf", str(ARCHIVE),
                            "expected.json", *(f"data-{b}" for b in cluster.ids)], check=True)
        finally:
            cluster.stop()
    return f"{ARCHIVE.name}: {ARCHIVE.stat().st_size} bytes"


def check() -> str:
    with tempfile.TemporaryDirectory() as directory:
        subprocess.run(["tar", "-C", directory, "-xJf", str(ARCHIVE)], check=True)
        cluster = Cluster(directory, flags=FLAGS)
        expected = json.loads((cluster.directory / "expected.json").read_text(encoding="utf-8"))
        try:
            cluster.start()
            cluster.wait_ready()
            cluster.wait_healthy()
            found = contents(cluster)
            for kind, names in expected.items():
                for name, content in names.items():
                    demand(found[kind].get(name) == content, f"{kind} {name}: expected {content}, found {found[kind].get(name)}")
            demand(all(found[kind].keys() == names.keys() for kind, names in expected.items()), "there is more than was stored")
            for topic in expected["topics"]:
                cluster.cli("partitions", "verify", topic)
            growth = cluster.cli("topics", "alter", min(expected["topics"]), "--partitions", "50", "--yes", check=False)
            demand(growth.returncode != 0 and "FEATURE_NOT_ENABLED" in growth.stderr, f"a growth at feature level 0: {growth.stderr}")
        finally:
            cluster.stop()
    count = sum(len(topic["records"]) for topic in expected["topics"].values())
    return f"{count} records in {len(expected['topics'])} topics and {len(expected['groups'])} groups are as 0.1.0 stored them"


def main() -> None:
    commands = {"make": make, "check": check}
    if len(sys.argv) != 2 or sys.argv[1] not in commands:
        sys.exit(__doc__)
    use_quick_compiler()
    try:
        print(f"released data: ok: {commands[sys.argv[1]]()}")
    except (Failed, subprocess.SubprocessError, OSError, KeyError, ValueError) as problem:
        sys.exit(f"released data: FAILED: {str(problem)[:2000]}")


if __name__ == "__main__":
    main()
