#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Brokers of two or more builds, or with other options of the JVM, under the same loads in turns.

A side is a directory with a checkout, and options behind it with commas. The load client is that of this checkout for all of them.

  benchmarks/compare.py . ../before
  benchmarks/compare.py . .,-XX:+UseG1GC
"""

import argparse
import os
import pathlib
import signal
import statistics
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))
import measure  # noqa: E402
import cluster as processes  # noqa: E402
from measure import MIB, bench, cpu_seconds, figures, table  # noqa: E402

PARTITIONS = 16
RECORD_BYTES = 1024
RATES = (5_000, 500)


def produce(cluster, seconds, *args):
    """Figures, and processor time of the brokers per record in microseconds."""
    load = bench(cluster, "produce", "--topic", "load", "--idempotent", "--single", "--record-bytes", RECORD_BYTES, "--warmup", "4s",
                 "--duration", f"{seconds}s", *args)
    pids = [process.pid for process in cluster.processes.values()]
    before = cpu_seconds(pids)
    told = figures(load)
    # The warm-up is part of the time and, at the same pace, of the records.
    return told, 1e6 * (cpu_seconds(pids) - before) / (told["recordsPerSecond"] * (seconds + 4))


def side_of(text):
    """The command of a checkout, and options of its JVM."""
    directory, _, options = text.partition(",")
    command = pathlib.Path(directory, "almadia").resolve()
    if not command.is_file():
        raise argparse.ArgumentTypeError(f"{directory} is no checkout of Almadia: there is no {command}")
    return text, str(command), options.replace(",", " ")


def measured(command, options, seconds, warm):
    with tempfile.TemporaryDirectory(prefix="almadia-compare-") as place:
        cluster = processes.Cluster(place)
        try:
            own, processes.ALMADIA = processes.ALMADIA, command
            os.environ["ALMADIA_JVM_OPTS"] = options
            cluster.start()
            processes.ALMADIA = own
            del os.environ["ALMADIA_JVM_OPTS"]
            cluster.wait_ready()
            cluster.cli("topics", "create", "load", "--partitions", str(PARTITIONS), "--replication-factor", "3")
            produce(cluster, warm, "--linger", "5ms")
            told, micros = produce(cluster, seconds, "--linger", "5ms")
            result = {"MB/s": told["megabytesPerSecond"], "CPU ms/MB": micros * MIB / RECORD_BYTES / 1000}
            for rate in RATES:
                measure.settle()
                told, micros = produce(cluster, seconds, "--linger", "0ms", "--rate", rate)
                result.update({f"p50 ms at {rate:,}/s": told["latencyMs"]["p50"], f"p99 ms at {rate:,}/s": told["latencyMs"]["p99"],
                               f"CPU µs/record at {rate:,}/s": micros})
            return result
        finally:
            cluster.stop()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("sides", nargs="+", type=side_of, metavar="DIRECTORY[,OPTION...]")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=8, help="of each load")
    parser.add_argument("--warm", type=int, default=90, help="seconds of load first; 15 are enough with -XX:TieredStopAtLevel=1")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    print(f"about {args.rounds * len(args.sides) * (3 * args.seconds + args.warm + 40) / 60:.0f} minutes", flush=True)
    results = [[] for _ in args.sides]
    for turn in range(args.rounds):
        order = list(enumerate(args.sides))
        for number, (side, command, options) in order if turn % 2 == 0 else reversed(order):
            results[number].append(measured(command, options, args.seconds, args.warm))
            print(f"  {side}: " + ", ".join(f"{name} {value:,.1f}" for name, value in results[number][-1].items()), flush=True)
    print(table(["median", *results[0][0]],
                [[side, *(f"{statistics.median(run[name] for run in runs):,.1f}" for name in runs[0])] for (side, *_), runs in zip(args.sides, results)]))


if __name__ == "__main__":
    main()
