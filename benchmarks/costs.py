# SPDX-License-Identifier: Apache-2.0
"""The cost of a feature: the same load with and without it, in turns."""

import argparse
import statistics
from typing import Callable, NamedTuple

from certificates import Certificates
from cluster import Cluster, demand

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


def idempotence_cost(cluster: Cluster, args: argparse.Namespace) -> str:
    prepare(cluster)
    result = compare(lambda: produce(cluster), lambda: produce(cluster, "--idempotent"), args.rounds or PAIRS)
    demand(result.ratio.megabytes_per_second >= 0.95, result.describe("idempotence"))
    return result.describe("idempotence")


def tls_cost(cluster: Cluster, args: argparse.Namespace) -> str:
    """An enforced cluster beside a plain one."""
    secured = Cluster(cluster.directory / "secured")
    try:
        certificates = Certificates(secured)
        certificates.install()
        certificates.log_in()
        prepare(secured)
        prepare(cluster)
        result = compare(lambda: produce(cluster), lambda: produce(secured), args.rounds or PAIRS)
    finally:
        secured.stop()
    demand(result.ratio.broker_ms_per_megabyte <= 1.1, result.describe("TLS"))
    return result.describe("TLS")
