#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What many partitions with a trickle each cost one broker: disk bytes, open files and memory, for several builds.

The builds run at the same time, because no figure is a time. Each uses its own client. The topic has the default retention.

  testing/benchmarks/trickles.py ../before/almadia ./almadia
"""

import argparse
import concurrent.futures
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))
import measure  # noqa: E402
from cluster import Cluster  # noqa: E402
from endurance import heap_in_use  # noqa: E402
from measure import KIB, MIB  # noqa: E402

BATCH_RECORDS = 4
HEADINGS = ["build", "bytes written", "bytes read", "most open files", "most resident MiB", "live heap MiB"]


def disk_counts(pid: int) -> tuple[int, int]:
    counts = dict(line.split(": ") for line in pathlib.Path(f"/proc/{pid}/io").read_text().splitlines())
    return int(counts["write_bytes"]), int(counts["read_bytes"])


def run(cluster: Cluster, partitions: int, seconds: int) -> list[str]:
    """Each partition gets 1 KiB a second, in batches of 4 KiB."""
    cluster.start()
    cluster.wait_ready()
    cluster.cli("topics", "create", "trickles", "--partitions", str(partitions), "--timeout", "120s")
    pid = cluster.processes[1].pid
    before = disk_counts(pid)
    load = measure.bench(cluster, "produce", "--topic", "trickles", "--direct", "--batch-bytes", BATCH_RECORDS * KIB + KIB // 2,
                         "--rate", partitions, "--records", partitions * seconds)
    files = resident_bytes = 0
    try:
        while load.process.poll() is None:
            files = max(files, len(os.listdir(f"/proc/{pid}/fd")))
            resident_bytes = max(resident_bytes, cluster.rss_bytes(1))
            time.sleep(1)
        produced_bytes = measure.figures(load)["records"] * KIB
    finally:
        load.end()
    disk = [f"{(after - start) / produced_bytes:.2f}" for start, after in zip(before, disk_counts(pid))]
    return [*disk, f"{files:,}", f"{resident_bytes / MIB:,.0f}", f"{heap_in_use(cluster):,.0f}"]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("commands", nargs="+", metavar="ALMADIA", help="the command of each build")
    parser.add_argument("--partitions", type=int, default=10_000)
    parser.add_argument("--seconds", type=int, default=360, help="a broker first judges a partition after 256")
    args = parser.parse_args()
    for command in args.commands:
        if not shutil.which(command):
            parser.error(f"{command} is no program; give the path of a build's almadia")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    for command in args.commands:
        subprocess.run([command, "--version"], check=True)  # Builds a checkout.
    with tempfile.TemporaryDirectory(prefix="almadia-trickles-") as directory, concurrent.futures.ThreadPoolExecutor() as pool:
        clusters = [Cluster(f"{directory}/{number}", count=1) for number in range(len(args.commands))]
        try:
            for cluster, command in zip(clusters, args.commands):
                cluster.commands[1] = cluster.client = command
            rows = list(pool.map(lambda cluster: run(cluster, args.partitions, args.seconds), clusters))
        finally:
            for cluster in clusters:
                cluster.stop()
    print(measure.table(HEADINGS, [[command, *row] for command, row in zip(args.commands, rows)]))


if __name__ == "__main__":
    main()
