#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A long run at a share of what the cluster can carry: throughput, latency, memory and the disk for each byte must stay as they are.

The topic has the default retention, so it keeps all records and rolls them into segments. --disk lowers the rate until they fit.

Exit code 1 if they do not. It is 11, inconclusive, if only the p99 rose and the machine itself became slower.
Figures of each interval go to standard output and, with --out, as a report with a chart to a directory.
"""

import argparse
import json
import os
import pathlib
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE), str(HERE / "versus")]
import measure  # noqa: E402
from chart import lines  # noqa: E402
from measure import KIB, MIB, bench, figures, table  # noqa: E402
from cluster import Cluster  # noqa: E402
from warm_client import use_java  # noqa: E402

PARTITIONS = 16
REPLICAS = 3
# Only the topic on which the peak is measured has a limit.
PEAK_RETENTION = "64MiB"
# The records take at most this share of the free disk. The rest is for those that lie both in the log and in a segment.
FREE_SHARE_MAX = 2 / 3
COLUMNS = {"mbPerSecond": "MB/s", "p50": "p50 ms", "p99": "p99 ms", "max": "max ms", "rssMiB": "memory of the largest broker, MiB",
           "heapMiB": "least heap seen, MiB", "diskMiB": "disk of all brokers, MiB",
           "diskPerByte": "disk of a broker for each byte written", "brokerCpu": "brokers, % of a core",
           "stolenCpu": "taken by the host, % of a core", "loopMs": "processor time of a fixed loop, ms", "syncMs": "longest sync of a plain file, ms"}
# The machine counts as slower if the fixed loop takes this much longer.
SLOWER = 1.1
EXIT_CODES = {"yes": 0, "inconclusive": 11, "**no**": 1}


def loop_ms():
    """A virtual processor that shares its core is slower, although no time counts as stolen."""
    start = time.thread_time()
    sum(range(300_000))
    return (time.thread_time() - start) * 1000


def heap_bytes(cluster, broker):
    with urllib.request.urlopen(f"http://127.0.0.1:{cluster.http[broker]}/metrics", timeout=10) as answer:
        lines_ = answer.read().decode().splitlines()
    return sum(float(line.rsplit(" ", 1)[1]) for line in lines_ if line.startswith("jvm_memory_used_bytes{") and 'area="heap"' in line)


def heap_in_use(cluster):
    """What a full collection leaves in the broker that has most, in MiB. Between them what has grown old and is not used any more stays."""
    home = os.environ.get("JAVA_HOME")
    for process in cluster.processes.values():
        subprocess.run([f"{home}/bin/jcmd" if home else "jcmd", str(process.pid), "GC.run"], capture_output=True, check=True)
    return max(heap_bytes(cluster, b) for b in cluster.ids) / MIB


class Sampler(threading.Thread):
    """Looks at the brokers each two seconds. What it sees belongs to the interval that ends next."""

    def __init__(self, cluster):
        super().__init__(daemon=True)
        self.cluster = cluster
        self.samples = []
        self.stopped = threading.Event()

    def run(self):
        disk = measure.SyncWatch(self.cluster.directory)
        while not self.stopped.wait(2):
            heap = max(heap_bytes(self.cluster, b) for b in self.cluster.ids)
            self.samples.append((time.time(), max(self.cluster.rss_bytes(b) for b in self.cluster.ids) / MIB, heap / MIB,
                                 measure.disk_bytes(self.cluster.directory) / MIB,
                                 sum(self.cluster.cpu_seconds(b) for b in self.cluster.ids), measure.stolen_seconds(), loop_ms(),
                                 disk.end()))
            disk = measure.SyncWatch(self.cluster.directory)
        disk.end()

    def between(self, start, end):
        """Largest memory, least heap, largest disk, processor time, and the machine's own speed."""
        seen = [sample for sample in self.samples if start <= sample[0] < end] or self.samples[-1:]
        first, last = seen[0], seen[-1]
        brokers, stolen = (100 * (last[i] - first[i]) / max(last[0] - first[0], 1) for i in (4, 5))
        return {"rssMiB": max(s[1] for s in seen), "heapMiB": min(s[2] for s in seen), "diskMiB": max(s[3] for s in seen),
                "brokerCpu": brokers, "stolenCpu": stolen, "loopMs": statistics.mean(s[6] for s in seen), "syncMs": max(s[7] for s in seen)}


def create(cluster: Cluster, topic: str, *options: str) -> None:
    cluster.cli("topics", "create", topic, "--partitions", str(PARTITIONS), "--replication-factor", str(REPLICAS), *options)


def peak(cluster, seconds):
    create(cluster, "peak", "--config", f"retention.bytes={PEAK_RETENTION}")
    told = figures(bench(cluster, "produce", "--topic", "peak", "--idempotent", "--warmup", f"{2 * seconds}s", "--duration", f"{seconds}s"))
    heap = heap_in_use(cluster)  # The deletion empties the tail cache, which is full after the run.
    cluster.cli("topics", "delete", "peak", "--yes")
    return told["recordsPerSecond"], heap


def fitting_rate(directory: str, gibibytes: float, minutes: float) -> float:
    """The records/s whose replicas take the allowed disk by the end of the run."""
    room_bytes = min(gibibytes * KIB * MIB, FREE_SHARE_MAX * shutil.disk_usage(directory).free)
    return room_bytes / (REPLICAS * KIB * minutes * 60)


def endure(cluster, rate, args):
    create(cluster, "load")
    sampler = Sampler(cluster)
    sampler.start()
    told = figures(bench(cluster, "produce", "--topic", "load", "--idempotent", "--rate", int(rate), "--duration", f"{int(args.minutes * 60)}s",
                         "--interval", f"{args.interval}s"))
    sampler.stopped.set()
    sampler.join()
    rows, start, written_bytes = [], 0, 0
    for interval in told["intervals"]:
        end = interval["endSeconds"]
        seen = sampler.between(told["startMillis"] / 1000 + start, told["startMillis"] / 1000 + end)
        latency = interval["latencyMs"]
        written_bytes += interval["megabytesPerSecond"] * 1e6 * (end - start)
        rows.append({"seconds": end, "mbPerSecond": interval["megabytesPerSecond"], "p50": latency["p50"], "p99": latency["p99"],
                     "max": latency["max"], **seen, "diskPerByte": seen["diskMiB"] * MIB / REPLICAS / max(written_bytes, 1)})
        start = end
    return rows, told


def judged(rows, told, rate, heaps):
    """
    Compares the last third with the second one: in the first, caches fill and the first segments are rolled. The heaps are from before and after.
    Who falls behind more and more does so evenly, so what was written is held against what was to be, too.
    """
    third = max(1, len(rows) // 3)
    middle, last = rows[-2 * third:-third] or rows[:third], rows[-third:]

    def growth(field):
        return statistics.median(row[field] for row in last) / max(statistics.median(row[field] for row in middle), 1e-9)

    kept, slowed = told["recordsPerSecond"] / rate, growth("loopMs")
    checks = [("records written, against those that were due", kept, kept >= 0.98),
              ("throughput", growth("mbPerSecond"), growth("mbPerSecond") >= 0.98), ("p99", growth("p99"), growth("p99") <= 1.5),
              ("memory", growth("rssMiB"), growth("rssMiB") <= 1.05),
              ("heap in use, after the run against before", heaps[1] / heaps[0], heaps[1] <= 1.2 * heaps[0]),
              ("disk for each byte written", growth("diskPerByte"), growth("diskPerByte") <= 1.1)]
    rows = [[name, f"{ratio:.2f}×", "yes" if holds else "**no**"] for name, ratio, holds in checks]
    rows = [[name, ratio, "inconclusive" if name == "p99" and holds != "yes" and slowed > SLOWER else holds] for name, ratio, holds in rows]
    rows.append(["failed records", told["failedRecords"], "yes" if told["failedRecords"] == 0 else "**no**"])
    codes = {EXIT_CODES[row[-1]] for row in rows}
    return [*rows, ["the machine: processor time of a fixed loop", f"{slowed:.2f}×", ""]], 1 if 1 in codes else max(codes)


def summary(rows: list[dict[str, float]], interval: int) -> str:
    picks = min, statistics.median, max
    return (f"[`endurance.json`](endurance.json) has each of the {len(rows)} intervals of {interval} s.\n\n"
            + table(["figure of an interval", "lowest", "median", "highest"],
                    [[name, *(f"{pick(row[field] for row in rows):,.1f}" for pick in picks)] for field, name in COLUMNS.items()]))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--minutes", type=float, default=20)
    parser.add_argument("--share", type=float, default=0.7, help="of the peak, which is measured first")
    parser.add_argument("--disk", type=float, default=100, metavar="GIB",
                        help="the most that all replicas of the records may take, and never over two thirds of the free disk")
    parser.add_argument("--interval", type=int, default=60, help="seconds")
    parser.add_argument("--peak-seconds", type=int, default=15, help="for the peak, after a warm-up of twice that")
    parser.add_argument("--java", default="", metavar="HOME", help="the JDK (default: the newest in /usr/lib/jvm)")
    parser.add_argument("--out", help="directory for the report, its chart and all figures")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    subprocess.run([measure.ALMADIA, "--version"], check=True)  # Builds with the usual JDK.
    use_java(args.java)
    print(f"about {args.minutes + args.peak_seconds / 20 + 0.5:.0f} minutes", flush=True)
    with tempfile.TemporaryDirectory(prefix="almadia-endurance-") as directory:
        measure.need_space(directory, 20)
        facts = measure.machine(directory)
        rate_max = fitting_rate(directory, args.disk, args.minutes)
        cluster = Cluster(directory)
        try:
            cluster.start()
            cluster.wait_ready()
            highest, before = peak(cluster, args.peak_seconds)
            rate = min(highest * args.share, rate_max)
            print(f"  peak {highest:,.0f} records/s; the run writes {rate:,.0f}", flush=True)
            rows, told = endure(cluster, rate, args)
            heaps = before, heap_in_use(cluster)
        finally:
            cluster.stop()
    verdicts, exit_code = judged(rows, told, rate, heaps)
    text = "\n\n".join([
        "# Endurance", measure.facts(facts),
        f"{args.minutes:g} minutes at {rate / highest:.0%} of the peak of {highest:,.0f} records/s of 1 KiB; {PARTITIONS} partitions with "
        "the default retention; every record synced on a quorum. Latency counts from when a batch was due."
        + (" The disk's size has limited the rate." if rate == rate_max else ""),
        "The peak is below the rates of `versus/run.py`, which follow minutes of warm-up. "
        f"Here new brokers and a new client warm up for only {2 * args.peak_seconds} s, so the JIT compilers still share the "
        f"processors. They then write for {args.peak_seconds} s without a pause, to partitions that keep {PEAK_RETENTION} each.",
        table(["last third against middle third, unless stated", "", "holds"], verdicts), "![figures](endurance.svg)",
        summary(rows, args.interval)]) + "\n"
    print(text)
    print(table(["minute", *COLUMNS.values()],
                [[f"{row['seconds'] / 60:.1f}", *(f"{row[field]:,.1f}" for field in COLUMNS)] for row in rows]))
    if args.out:
        chart = lines("by minutes", {name: {"": [(round(row["seconds"] / 60, 1), row[field]) for row in rows]} for field, name in COLUMNS.items()}, False)
        measure.write(args.out, {"endurance.md": text, "endurance.json": json.dumps(rows, indent=1) + "\n", "endurance.svg": chart})
    return exit_code


if __name__ == "__main__":
    sys.exit(main())
