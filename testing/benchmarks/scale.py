#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What more partitions, connections and data cost: how each figure grows.

Partitions and connections on three brokers; the size of the log on one, as it is a cost of each replica. Figures go to standard
output and, with --out, as a report with charts to a directory.
"""

import argparse
import json
import pathlib
import shutil
import signal
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))
import measure  # noqa: E402
from chart import lines  # noqa: E402
from measure import KIB, MIB, bench, figures, median, table  # noqa: E402
from cluster import Cluster  # noqa: E402

PARTS = {"partitions": [16, 64, 100, 1000, 5000], "connections": [1, 100, 1000], "gibibytes": [1, 20]}
TITLES = {"partitions": "partitions", "connections": "connections", "gibibytes": "GiB of log"}
HEADINGS = {
    "partitions": {"createSeconds": "create and elect, s", "idleCpu": "idle brokers, % of a core", "rssMiB": "memory of a broker, MiB",
                   "mbPerSecond": "MB/s", "p99": "p99 ms under full load", "cpuMsPerMb": "CPU ms/MB", "restartSeconds": "start after kill -9, s"},
    "connections": {"p50": "p50 ms at 2,000/s", "p99": "p99 ms at 2,000/s", "cpu": "brokers, % of a core", "rssMiB": "memory of a broker, MiB"},
    "gibibytes": {"fillMbPerSecond": "written, MB/s", "restartSeconds": "start after kill -9, s", "firstMs": "first record from the middle, ms",
                  "readMbPerSecond": "read from the middle, MB/s", "p99": "p99 ms at 10 MB/s", "p99Retention": "p99 ms while half of it is removed",
                  "fullGib": "disk before, GiB", "freedGib": "disk after, GiB"},
}
RECORD_BYTES = KIB
CONNECTION_RATE = 2_000
SLOW_RATE = 10_000
LOG_PARTITIONS = 4


def rss_mib(cluster):
    return max(cluster.rss_bytes(b) for b in cluster.ids) / MIB


def produce(cluster, *args, warm=3, seconds=5):
    return figures(bench(cluster, "produce", "--topic", "load", "--direct", "--warmup", f"{warm}s", "--duration", f"{seconds}s", *args))


def create(cluster, partitions, replicas=3):
    start = time.monotonic()
    cluster.cli("topics", "create", "load", "--partitions", str(partitions), "--replication-factor", str(replicas))
    cluster.wait_healthy(300)
    return time.monotonic() - start


def restart_seconds(cluster, broker):
    cluster.kill(broker)
    measure.forget(cluster.directory / f"data-{broker}")
    start = time.monotonic()
    cluster.start(broker)
    cluster.wait_ready(broker, seconds=300)
    return time.monotonic() - start


def busy(cluster, seconds):
    """Processor time of all brokers in per cent of a core, while this waits."""
    pids = [process.pid for process in cluster.processes.values()]
    before = measure.cpu_seconds(pids)
    time.sleep(seconds)
    return (measure.cpu_seconds(pids) - before) * 100 / seconds


def partitions(cluster, count, rounds):
    result = {"createSeconds": create(cluster, count)}
    time.sleep(5)
    result["idleCpu"] = busy(cluster, 10)
    produce(cluster, seconds=6)
    runs = []
    for _ in range(rounds):
        measure.settle()
        told = produce(cluster)
        runs.append({"mbPerSecond": told["megabytesPerSecond"], "p99": told["latencyMs"]["p99"],
                     "cpuMsPerMb": sum(told["cpuMsPerMb"]["brokers"].values())})
    result.update({field: median(runs, field) for field in runs[0]})
    result["rssMiB"] = rss_mib(cluster)
    result["restartSeconds"] = restart_seconds(cluster, 1)
    return result


def connections(cluster, count):
    """The same load over more connections, half a second after the other run at least."""
    load = bench(cluster, "produce", "--topic", "load", "--producers", count, "--rate", CONNECTION_RATE, "--batch-bytes", 1, "--record-bytes",
                 RECORD_BYTES, "--warmup", "10s", "--duration", "8s")
    time.sleep(12)
    cpu, rss = busy(cluster, 5), rss_mib(cluster)
    told = figures(load)
    return {"p50": told["latencyMs"]["p50"], "p99": told["latencyMs"]["p99"], "cpu": cpu, "rssMiB": rss}


def log_size(cluster, gibibytes):
    create(cluster, LOG_PARTITIONS, 1)
    records = gibibytes * (1 << 30) // RECORD_BYTES
    filled = figures(bench(cluster, "produce", "--topic", "load", "--direct", "--batch-bytes", "512KiB", "--records", records))
    result = {"fillMbPerSecond": filled["megabytesPerSecond"], "restartSeconds": restart_seconds(cluster, 1)}
    measure.forget(cluster.directory)
    read = figures(bench(cluster, "consume", "--topic", "load", "--from", records // LOG_PARTITIONS // 2, "--records", min(records // 4, 1_000_000)))
    result.update({"firstMs": read["firstRecordMs"], "readMbPerSecond": read["megabytesPerSecond"]})
    slowly = ("--rate", SLOW_RATE, "--batch-bytes", "10KiB")
    result["p99"] = produce(cluster, *slowly, seconds=10)["latencyMs"]["p99"]
    kept = gibibytes * (1 << 30) // 2
    result["fullGib"] = measure.disk_bytes(cluster.directory) / MIB / KIB
    cluster.cli("topics", "alter", "load", "--config", f"retention.bytes={kept // LOG_PARTITIONS}", "--yes")
    result["p99Retention"] = produce(cluster, *slowly, warm=0, seconds=15)["latencyMs"]["p99"]
    result["freedGib"] = measure.disk_bytes(cluster.directory) / MIB / KIB
    return result


def measured(part, values, rounds, directory):
    results = {}
    shared = None
    for value in values:
        cluster = shared or Cluster(f"{directory}/{part}-{value}", count=1 if part == "gibibytes" else 3)
        try:
            if shared is None:
                cluster.start()
                cluster.wait_ready()
            if part == "partitions":
                results[value] = partitions(cluster, value, rounds)
            elif part == "gibibytes":
                results[value] = log_size(cluster, value)
            else:
                if shared is None:
                    create(cluster, 16)
                    produce(cluster)
                shared = cluster
                results[value] = connections(cluster, value)
        finally:
            if shared is None or value == values[-1] or value not in results:
                cluster.stop()
                shutil.rmtree(cluster.directory)
        told = ", ".join(f"{HEADINGS[part][field]} {number:,.1f}" for field, number in results[value].items())
        print(f"  {value:,} {TITLES[part]}: {told}", flush=True)
    return results


def report(facts, results):
    text = ["# Scaling", measure.facts(facts)]
    files = {}
    for part, by_value in results.items():
        names = HEADINGS[part]
        text.append(f"## By {TITLES[part]}")
        text.append(table([TITLES[part], *names.values()],
                          [[f"{value:,}", *(f"{result[field]:,.1f}" for field in names)] for value, result in by_value.items()]))
        text.append(f"![{part}](scale-{part}.svg)")
        files[f"scale-{part}.svg"] = lines(
            f"by {TITLES[part]}", {name: {"": [(value, result[field]) for value, result in by_value.items()]} for field, name in names.items()})
    text += ["## Method", f"Records of {RECORD_BYTES} bytes, replication factor 3, each record synced on a quorum. Partitions: each number on a cluster "
             "of its own; batches of 128 KiB go to all partitions in turn. Connections: a stream each, one record a batch. Size: one broker, "
             f"{LOG_PARTITIONS} partitions; the log is evicted from the page cache before each start and read."]
    return {"scale.md": "\n\n".join(text) + "\n", "scale.json": json.dumps(results, indent=1) + "\n", **files}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for part, values in PARTS.items():
        parser.add_argument(f"--{part}", type=lambda text: [int(value) for value in text.split(",") if value], default=values, metavar="N,...",
                            help=f"default {','.join(map(str, values))}; '' for none")
    parser.add_argument("--rounds", type=int, default=3, help="runs for the throughput of each number of partitions")
    parser.add_argument("--out", help="directory for the report, its charts and all figures")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    seconds = (len(args.partitions) * (50 + 9 * args.rounds) + sum(args.partitions) / 50 + len(args.connections) * 22 + len(args.gibibytes) * 60
               + sum(args.gibibytes) * 6)
    print(f"about {seconds / 60:.0f} minutes", flush=True)
    with tempfile.TemporaryDirectory(prefix="almadia-scale-") as directory:
        measure.need_space(directory, 10 + 2 * max(args.gibibytes, default=0))
        facts = measure.machine(directory)
        results = {part: measured(part, getattr(args, part), args.rounds, directory) for part in PARTS if getattr(args, part)}
    files = report(facts, results)
    print(files["scale.md"])
    if args.out:
        measure.write(args.out, files)


if __name__ == "__main__":
    main()
