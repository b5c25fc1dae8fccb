#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What a full disk costs one broker: the start, memory, files, the scrub and retention, at several sizes."""

import argparse
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE), str(HERE / "versus")]
import measure  # noqa: E402
from almadia import Almadia, figures  # noqa: E402
from cluster import wait_until  # noqa: E402
from measure import KIB, MIB  # noqa: E402
from scale import busy, restart_seconds, rss_mib, started  # noqa: E402
from warm_client import use_java  # noqa: E402

GIB = 1024 * MIB
PARTITIONS = 64
# Each topic's share of the data, and the size of its batches. Its limit keeps a broker from merging them.
TOPICS = {"tables": (0.8, 8 * KIB), "payloads": (0.2, 128 * KIB)}
STARTS = 3
SECONDS = 15
METHOD = f"""\
Each size gets one new broker with the default settings, and two topics of {PARTITIONS} partitions. Four fifths of the data come in batches
of 8 KiB, which go to table files. The rest goes to payload files. The data leaves the page cache before each start and read.
The start is the median of {STARTS}, each after more writes. The scrub runs for {SECONDS} s without a limit. Retention removes half of the
data. Latencies are those of 10 MB/s."""


def write(system: Almadia, topic: str, *args: object) -> dict:
    return figures(system.bench("produce", "--topic", topic, "--direct", "--batch-bytes", TOPICS[topic][1], *args))


def p99(system: Almadia) -> float:
    return write(system, "tables", "--rate", 10_000, "--warmup", "1s", "--duration", f"{SECONDS}s")["latencyMs"]["p99"]


def fill(system: Almadia, gibibytes: int) -> dict[str, float]:
    result, data = {}, system.directory / "data-1"
    for topic, (share, batch) in TOPICS.items():
        system.call("TopicService/CreateTopic", {"topic": {
            "topic": topic, "partitions": PARTITIONS, "replicationFactor": 1, "config": {"maxBatchBytes": batch + 4 * KIB}}})
        result[f"written to {topic}, MB/s"] = write(system, topic, "--records", int(share * gibibytes * GIB / KIB))["megabytesPerSecond"]
    return {**result, "memory after the writes, MiB": rss_mib(system.cluster), "p99 ms": p99(system),
            "table files": len(list(data.glob("store/*.sst"))), "payload files": len(list(data.glob("journal/*.payloads"))),
            "open files": len(os.listdir(f"/proc/{system.pids()[0]}/fd")), "idle, % of a core": busy(system.cluster, 5)}


def start_and_read(system: Almadia, gibibytes: int) -> dict[str, float]:
    starts = []
    for _ in range(STARTS):
        write(system, "tables", "--records", 50_000)
        starts.append({"seconds": restart_seconds(system.cluster, 1)})
    result = {"start after kill -9, s": measure.median(starts, "seconds"), "memory after the start, MiB": rss_mib(system.cluster)}
    measure.forget(system.directory)
    middle = int(TOPICS["tables"][0] * gibibytes * GIB / KIB / PARTITIONS / 2)
    read = figures(system.bench("consume", "--topic", "tables", "--from", middle, "--records", min(middle * PARTITIONS // 2, 1_000_000)))
    return {**result, "first record from the middle, ms": read["firstRecordMs"], "read from there, MB/s": read["megabytesPerSecond"]}


def scrub(system: Almadia) -> dict[str, float]:
    cluster = system.cluster
    cluster.flags = ["--set", "scrub-interval-ms=1000", "--set", "scrub-rate=1GiB"]
    restart_seconds(cluster, 1)
    before = wait_until(lambda: cluster.metric(1, "almadia_scrub_bytes_total"), "the scrub has begun")
    cpu = busy(cluster, SECONDS)
    rate = (cluster.metric(1, "almadia_scrub_bytes_total") - before) / 1e6 / SECONDS
    cluster.flags = []
    restart_seconds(cluster, 1)
    return {"scrub, MB/s": rate, "scrub, CPU ms/MB": 10 * cpu / rate}


def retain_half(system: Almadia, gibibytes: int) -> dict[str, float]:
    p99(system)  # The broker is cold.
    full, begun = measure.disk_bytes(system.directory), time.monotonic()
    for topic, (share, _) in TOPICS.items():
        system.call("TopicService/UpdateTopic", {"updateMask": "config.retentionBytes", "topic": {
            "topic": topic, "config": {"retentionBytes": int(share * gibibytes * GIB / PARTITIONS / 2)}}})
    latency = p99(system)
    time.sleep(max(0, begun + 2 * SECONDS - time.monotonic()))
    return {"p99 ms during retention": latency, "disk before, GiB": full / GIB,
            f"disk {2 * SECONDS} s later, GiB": measure.disk_bytes(system.directory) / GIB}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("gibibytes", nargs="*", type=int, default=[5, 50])
    parser.add_argument("--java", default="", metavar="HOME", help="the JDK (default: the newest in /usr/lib/jvm)")
    parser.add_argument("--out", help="directory for the report")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    subprocess.run([measure.ALMADIA, "--version"], check=True)  # Builds with the usual JDK.
    use_java(args.java)
    results = []
    with tempfile.TemporaryDirectory(prefix="almadia-disk-") as directory:
        measure.need_space(directory, 10 + max(args.gibibytes))
        facts = measure.machine(directory)
        for size in args.gibibytes:
            with started(directory, 1) as system:
                results.append({**fill(system, size), **start_and_read(system, size), **scrub(system), **retain_half(system, size)})
            print(f"  {size} GiB: {results[-1]}", flush=True)
    rows = [[name, *(f"{each[name]:,.{0 if each[name] >= 20 else 1}f}" for each in results)] for name in results[0]]
    table = measure.table(["", *(f"{size} GiB" for size in args.gibibytes)], rows)
    text = "\n\n".join(["# Large disks", table, METHOD, measure.facts(facts)]) + "\n"
    print(text)
    if args.out:
        measure.write(args.out, {"disk.md": text})


if __name__ == "__main__":
    main()
