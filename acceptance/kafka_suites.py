# SPDX-License-Identifier: Apache-2.0
"""Kafka's clients, tools and test suites run unchanged against the Kafka port."""

import argparse
import subprocess
import time
from typing import Callable, NamedTuple

from cluster import Cluster, Failed, demand
from kafka_cluster import KafkaCluster
from kafka_kcat import kcat


class Part(NamedTuple):
    """A part gets a cluster of its own, which it launches. It returns its figures or raises `Failed`."""

    run: Callable[[KafkaCluster, argparse.Namespace], str]
    quick: bool = False


PARTS = {
    "kcat": Part(kcat, quick=True),
}


def kafka(cluster: Cluster, args: argparse.Namespace) -> str:
    names = args.only.split(",") if args.only else [name for name, part in PARTS.items() if part.quick or not args.quick]
    demand(set(names) <= set(PARTS), f"--only takes these parts: {','.join(PARTS)}")
    failed = []
    for name in names:
        started = time.monotonic()
        brokers = KafkaCluster(cluster.directory / name)
        try:
            result = f"ok: {PARTS[name].run(brokers, args)}"
        except (Failed, subprocess.SubprocessError, OSError) as problem:
            failed.append(name)
            result = f"FAILED: {problem}"
        finally:
            brokers.stop()
        print(f"  {name} ({time.monotonic() - started:.0f} s): {result}", flush=True)
    demand(not failed, ", ".join(failed))
    return ", ".join(names)
