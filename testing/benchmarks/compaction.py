#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What compaction costs. ALMADIA names another command than that of this checkout.

  testing/benchmarks/compaction.py keys      a pass and look-ups with 1 and with 10 million keys
  testing/benchmarks/compaction.py others    other writers with and without a pass, in turns
"""

import itertools
import pathlib
import re
import signal
import statistics
import subprocess
import sys
import tempfile
import time

sys.path[0] = str(pathlib.Path(__file__).resolve().parent.parent / "acceptance")
from cluster import Cluster, Failed, demand  # noqa: E402
from compaction import Table  # noqa: E402
from json_api import JsonApi  # noqa: E402

ROUNDS = 3
CALM_SECONDS = 20


def waiting(cluster: Cluster, topic: str, records: int, keys: int) -> Table:
    """A table whose records are in segments, and too young for a pass."""
    table = Table(cluster, topic, records, keys).create("1d")
    table.run("fill")
    table.compact()
    return table


def begin_pass(table: Table) -> None:
    update = {"topic": table.topic, "config": {"compactionMinAgeMs": 0}}
    JsonApi(table.cluster).call("TopicService/UpdateTopic", topic=update, updateMask="config.compactionMinAgeMs")


def is_compacted(table: Table) -> bool:
    return int(table.state().get("compactedBefore", 0)) == table.records


def live_heap_mb(pid: int) -> float:
    histogram = subprocess.check_output(["jcmd", str(pid), "GC.class_histogram"], text=True)
    return int(re.findall(r"Total +\d+ +(\d+)", histogram)[0]) / 1e6


def keys(cluster: Cluster) -> None:
    """Each key is written twice. The first table warms the brokers up. Measuring the heap stops the leader, so it has tables of its own."""
    for number, (count, weighs) in enumerate(((2, False), (1, False), (10, False), (1, True), (10, True))):
        table = waiting(cluster, f"table-{number}", 2_000_000 * count, 1_000_000 * count)
        leader = table.state()["leaderBrokerId"]
        pid = cluster.processes[leader].pid
        heaps = [live_heap_mb(pid)]
        begin_pass(table)
        started = time.monotonic()
        while not is_compacted(table):
            heaps += [live_heap_mb(pid)] if weighs else []
            time.sleep(0.1)
        if weighs:
            rise = max(heaps) - heaps[0]
            print(f"{count} million keys: the leader's live heap rose by at most {rise:.0f} MB in {len(heaps)} samples", flush=True)
        elif number > 0:
            seconds = time.monotonic() - started
            median, p99 = map(float, table.run("look-up", cluster.endpoint(leader)).split())
            print(f"{count} million keys: a pass takes {seconds:.1f} s; GetLatest over {int(table.state()['logBytes']) / 1e9:.2f} GB "
                  f"takes {median:.2f} ms, p99 {p99:.2f} ms", flush=True)
        cluster.cli("topics", "delete", table.topic, "--yes")


def others(cluster: Cluster) -> None:
    """The writer reports each second. The seconds of a pass are compared with those before and after it: the median p99, the mean rate."""
    cluster.cli("topics", "create", "load", "--partitions", "16", "--config", "retention.bytes=64MiB")
    loads = {"p99 at 5,000 records/s": ("--single", "--linger", "0ms", "--rate", "5000"), "rate at full speed": ()}
    for name, flags in loads.items():
        ratios = []
        for number in range(ROUNDS):
            table = waiting(cluster, "table", 10_000_000, 2_000_000)
            ratios.append(beside_a_pass(table, flags))
            print(f"{name}, round {number + 1}: {ratios[-1]:.2f} times that without a pass", flush=True)
            cluster.cli("topics", "delete", "table", "--yes")
        print(f"{name}: median {statistics.median(ratios):.2f}", flush=True)


def beside_a_pass(table: Table, flags: tuple[str, ...]) -> float:
    writer = table.cluster.popen("bench", "produce", "--topic", "load", "--duration", "10m", "--interval", "1s", "--idempotent", *flags,
                                 stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
    table.cluster.helpers.append(writer)
    lines = (re.search(r": ([\d,]+) records/s.* p99 ([\d.]+) ms", line) for line in writer.stderr)
    figures = (float(found[2] if flags else found[1].replace(",", "")) for found in lines if found)
    without = list(itertools.islice(figures, CALM_SECONDS, 2 * CALM_SECONDS))
    begin_pass(table)
    during = list(itertools.takewhile(lambda _: not is_compacted(table), figures))
    without += itertools.islice(figures, CALM_SECONDS)
    writer.terminate()
    demand(during, "the pass was too short to measure")
    middle = statistics.median if flags else statistics.mean
    print(f"  the pass took {len(during)} s: {middle(during):.1f} with it, {middle(without):.1f} without; "
          f"highest {max(during):.1f} and {max(without):.1f}", flush=True)
    return middle(during) / middle(without)


def main() -> None:
    if sys.argv[1:] not in (["keys"], ["others"]):
        sys.exit(__doc__)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with tempfile.TemporaryDirectory(prefix="almadia-compaction-") as directory:
        cluster = Cluster(directory)
        try:
            cluster.start()
            cluster.wait_ready()
            (keys if sys.argv[1] == "keys" else others)(cluster)
        except Failed as problem:
            sys.exit(f"FAILED: {problem}")
        finally:
            cluster.stop()


if __name__ == "__main__":
    main()
