#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The cost of transactions: one load with and without them, in turns on one cluster of three brokers.

Each turn writes records of 1 KiB to a new topic with 16 partitions, reads the topic, and deletes it. The plain load uses the idempotent
producer. Transactions commit in order. ALMADIA names another command than that of this checkout.

  testing/benchmarks/transactions.py
  testing/benchmarks/transactions.py --rounds 1 --seconds 2 --warm 0
"""

import argparse
import pathlib
import signal
import statistics
import sys
import tempfile
from typing import Any, NamedTuple, Optional

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))
import measure  # noqa: E402
from cluster import Cluster, Failed  # noqa: E402

# A prepared batch then has 125 records, so eight of them are exactly 1,000.
BATCH_BYTES = 129_000
READ_TARGET = 0.9


class Mode(NamedTuple):
    name: str
    flags: tuple[str, ...]
    write_target: Optional[float]


class Turn(NamedTuple):
    """Megabytes per second."""

    write: float
    read: float


PLAIN = Mode("plain", ("--idempotent",), None)
BY_COUNT = Mode("commit every 1,000 records", ("--transaction-records", "1000"), 0.8)
MODES = (
    PLAIN,
    Mode("commit every 100 ms", ("--transaction-interval", "100ms"), 0.95),
    BY_COUNT,
)


def bench(cluster: Cluster, *args: object) -> dict[str, Any]:
    load = measure.bench(cluster, *args)
    try:
        return measure.figures(load)
    finally:
        load.end()


def run_turn(cluster: Cluster, mode: Mode, seconds: int, args: argparse.Namespace) -> Turn:
    measure.settle()
    written = bench(cluster, "produce", "--topic", "load", "--create", "--partitions", 16, "--replication-factor", 3,
                    "--batch-bytes", BATCH_BYTES, "--producers", args.producers, "--warmup", "2s", "--duration", f"{seconds}s",
                    *mode.flags, *(["--single"] if args.single else []))
    read = bench(cluster, "consume", "--topic", "load", "--from", "start", "--records", args.read_records)
    cluster.cli("topics", "delete", "load", "--yes")
    turn = Turn(written["megabytesPerSecond"], read["megabytesPerSecond"])
    print(f"  {mode.name}: wrote {turn.write:.1f} MB/s (p50 {written['latencyMs']['p50']:.0f} ms), "
          f"read {turn.read:.1f} MB/s ({read['records']:,} records)", flush=True)
    return turn


def run_rounds(cluster: Cluster, args: argparse.Namespace) -> dict[Mode, list[Turn]]:
    if args.warm:
        print("warm-up", flush=True)
        for mode in PLAIN, BY_COUNT:
            run_turn(cluster, mode, args.warm, args)
    turns: dict[Mode, list[Turn]] = {mode: [] for mode in MODES}
    for number in range(args.rounds):
        print(f"round {number + 1} of {args.rounds}", flush=True)
        first = number % len(MODES)
        for mode in MODES[first:] + MODES[:first]:
            turns[mode].append(run_turn(cluster, mode, args.seconds, args))
    return turns


def row(name: str, values: list[float], plain: list[float], target: Optional[float]) -> list[str]:
    median = statistics.median(values)
    ratio = median / statistics.median(plain)
    verdict = "" if target is None else f"{target}: {'met' if ratio >= target else 'MISSED'}"
    return [name, f"{median:.1f}", f"{min(values):.1f} to {max(values):.1f}", f"{ratio:.3f}", verdict]


def report(turns: dict[Mode, list[Turn]]) -> str:
    writes = {mode: [turn.write for turn in its] for mode, its in turns.items()}
    reads = {mode: [turn.read for turn in its] for mode, its in turns.items()}
    rows = [row(f"write: {mode.name}", writes[mode], writes[PLAIN], mode.write_target) for mode in MODES]
    rows += [row(f"read: {mode.name}", reads[mode], reads[PLAIN], None if mode is PLAIN else READ_TARGET) for mode in MODES]
    return measure.table(["load", "median MB/s", "range", "ratio to plain", "target"], rows)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3, help="turns of each load (default 3)")
    parser.add_argument("--seconds", type=int, default=7, help="measured seconds of each write, after 2 s of warm-up (default 7)")
    parser.add_argument("--warm", type=int, default=6, help="seconds of each of two loads that warm the brokers up (default 6)")
    parser.add_argument("--read-records", type=int, default=300_000, help="most records of each read (default 300000)")
    parser.add_argument("--producers", type=int, default=1, help="producers of each load (default 1)")
    parser.add_argument("--single", action="store_true", help="let the client batch single records, instead of sending prepared batches")
    args = parser.parse_args()
    if min(args.rounds, args.seconds, args.read_records, args.producers) < 1 or args.warm < 0:
        parser.error("--warm must be at least 0, and the other numbers at least 1")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with tempfile.TemporaryDirectory(prefix="almadia-transactions-") as place:
        cluster = Cluster(place)
        try:
            cluster.start()
            cluster.wait_ready()
            turns = run_rounds(cluster, args)
        finally:
            cluster.stop()
        print(measure.facts(measure.machine(place)), report(turns), sep="\n\n")


if __name__ == "__main__":
    try:
        main()
    except Failed as failed:
        sys.exit(f"transactions: {failed}")
