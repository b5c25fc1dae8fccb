#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The cost of a feature: the same load with and without it, in turns. ALMADIA names another command than that of this checkout.

  testing/benchmarks/costs.py tls            a cluster with TLS on all links and enforced roles, beside a plain one
  testing/benchmarks/costs.py idempotence    producers with and without sequences
"""

import argparse
import pathlib
import signal
import statistics
import sys
import tempfile
from typing import Callable, NamedTuple

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "acceptance"))
from certificates import Certificates  # noqa: E402
from cluster import Cluster, Failed, demand, use_quick_compiler  # noqa: E402

# Single pairs differ by 10 % and more on a shared machine. The number is even, so each side runs first equally often.
PAIRS = 12


class Run(NamedTuple):
    megabytes_per_second: float
    broker_ms_per_megabyte: float


class Comparison(NamedTuple):
    without: Run
    with_feature: Run
    ratio: Run

    def describe(self, feature: str) -> str:
        return "; ".join(f"{on:.1f} {unit} with {feature}, {off:.1f} without, median pair {100 * (ratio - 1):+.1f} %"
                         for unit, off, on, ratio in zip(("MB/s", "ms of brokers' processor time per MB"), *self))


def prepare(cluster: Cluster) -> None:
    cluster.start()
    cluster.wait_ready()
    # Retention gives every run a log of the same size.
    cluster.cli("topics", "create", "load", "--partitions", "16", "--replication-factor", "3", "--config", "retention.bytes=32MiB")
    cluster.wait_healthy()


def produce(cluster: Cluster, *flags: str) -> Run:
    answer = cluster.json("bench", "produce", "--topic", "load", "--record-bytes", "1024", "--batch-bytes", "128KiB",
                          "--producers", "4", "--direct", "--duration", "8s", *flags)
    demand(int(answer["failedRecords"]) == 0, f"{answer['failedRecords']} records failed")
    return Run(float(answer["megabytesPerSecond"]), sum(answer["cpuMsPerMb"]["brokers"].values()))


def median(runs: list[Run]) -> Run:
    return Run(*(statistics.median(values) for values in zip(*runs)))


def compare(without: Callable[[], Run], with_feature: Callable[[], Run], pairs: int) -> Comparison:
    """Takes ratios of consecutive runs, so that other load on the machine matters less. The first pair warms up."""
    found = []
    for number in range(pairs + 1):
        off, on = (without(), with_feature()) if number % 2 else (with_feature(), without())[::-1]
        print("  without {:6.1f} MB/s {:5.1f} ms/MB, with {:6.1f} MB/s {:5.1f} ms/MB".format(*off, *on), flush=True)
        found.append((off, on, Run(on[0] / off[0], on[1] / off[1])))
    return Comparison(*(median(list(runs)) for runs in zip(*found[1:])))


def idempotence_cost(cluster: Cluster, pairs: int) -> str:
    prepare(cluster)
    result = compare(lambda: produce(cluster), lambda: produce(cluster, "--idempotent"), pairs)
    return result.describe("idempotence")


def tls_cost(cluster: Cluster, pairs: int) -> str:
    """An enforced cluster beside a plain one."""
    secured = Cluster(cluster.directory / "secured")
    try:
        certificates = Certificates(secured)
        certificates.install()
        certificates.log_in()
        prepare(secured)
        prepare(cluster)
        result = compare(lambda: produce(cluster), lambda: produce(secured), pairs)
    finally:
        secured.stop()
    return result.describe("TLS")


def main() -> None:
    features = {"tls": tls_cost, "idempotence": idempotence_cost}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("feature", choices=features)
    parser.add_argument("--rounds", type=int, default=PAIRS, help=f"pairs of runs (default {PAIRS})")
    args = parser.parse_args()
    if args.rounds < 1:
        parser.error("--rounds must be at least 1")
    use_quick_compiler()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with tempfile.TemporaryDirectory(prefix="almadia-costs-") as place:
        cluster = Cluster(place)
        try:
            print(features[args.feature](cluster, args.rounds))
        except Failed as failed:
            sys.exit(f"costs: {failed}")
        finally:
            cluster.stop()


if __name__ == "__main__":
    main()
