#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What more partitions and connections cost: how each figure grows.

It runs three brokers. Figures go to standard
output and, with --out, as a report with charts to a directory.
"""

import argparse
import contextlib
import json
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE), str(HERE / "versus")]
import measure  # noqa: E402
from almadia import Almadia, figures  # noqa: E402
from chart import lines  # noqa: E402
from measure import KIB, MIB, median, table  # noqa: E402
from turns import COMPILER_CPU_MAX  # noqa: E402
from warm_client import compiler_seconds, use_java  # noqa: E402

PARTS = {"partitions": [16, 100, 1000, 5000], "connections": [1, 100, 1000]}
TITLES = {"partitions": "partitions", "connections": "connections"}
HEADINGS = {
    "partitions": {"createSeconds": "create and elect, s", "idleCpu": "idle brokers, % of a core", "rssMiB": "memory of a broker, MiB",
                   "mbPerSecond": "MB/s", "p99": "p99 ms under full load", "cpuMsPerMb": "CPU ms/MB", "restartSeconds": "start after kill -9, s"},
    "connections": {"p50": "p50 ms at 2,000/s", "p99": "p99 ms at 2,000/s", "cpu": "brokers, % of a core", "rssMiB": "memory of a broker, MiB"},
}
RECORD_BYTES = KIB
CONNECTION_RATE = 2_000
WARM_SECONDS_MAX = 90
METHOD = f"""\
Records have {RECORD_BYTES} bytes, and each is synced. The load shares the machine with the brokers.

- Connections and partitions run on one cluster of three brokers, with three replicas. Each load first warms the brokers and the client
  for about {WARM_SECONDS_MAX} s, or until their JIT compilers are quiet. On two cores they are still busy after that time.
- Memory is resident memory, including what earlier rows have left.
- Each connection has one stream, and sends one record a batch to 16 partitions. Each is a whole Java client with its own threads, so
  1,000 of them and the brokers overload two cores.
- Partitions get batches of 128 KiB in turn. [Idle partitions](../../broker-server/design/performance.md#idle-partitions) has a run with 50,000."""


def rss_mib(cluster):
    return max(cluster.rss_bytes(b) for b in cluster.ids) / MIB


def produce(system, *args, warm=1, seconds=4):
    return figures(system.bench("produce", "--topic", "load", "--direct", "--warmup", f"{warm}s", "--duration", f"{seconds}s", *args))


def warm_up(system, load):
    """Repeats a load until the JIT compilers of the brokers and the client are quiet."""
    pids = [*system.pids(), system.writer.process.pid]
    end = time.monotonic() + WARM_SECONDS_MAX
    while (start := time.monotonic()) < end:
        before = compiler_seconds(pids)
        create(system.cluster, 16)
        load()
        system.delete("load")
        share = 100 * (compiler_seconds(pids) - before) / (time.monotonic() - start)
        print(f"  warm-up: compilers {share:.0f} % of a core", flush=True)
        if share <= COMPILER_CPU_MAX:
            return


def create(cluster, partitions):
    start = time.monotonic()
    cluster.cli("topics", "create", "load", "--partitions", str(partitions), "--replication-factor", "3")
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


def partitions(system, count, rounds):
    cluster = system.cluster
    result = {"createSeconds": create(cluster, count)}
    time.sleep(5)
    result["idleCpu"] = busy(cluster, 5)
    produce(system)
    runs = []
    for _ in range(rounds):
        measure.settle()
        told = produce(system)
        runs.append({"mbPerSecond": told["megabytesPerSecond"], "p99": told["latencyMs"]["p99"],
                     "cpuMsPerMb": sum(told["cpuMsPerMb"]["brokers"].values())})
    result.update({field: median(runs, field) for field in runs[0]})
    result["rssMiB"] = rss_mib(cluster)
    system.delete("load")
    return result


def connections(system, count):
    """The same load over more connections."""
    load = system.bench("produce", "--topic", "load", "--producers", count, "--rate", CONNECTION_RATE, "--batch-bytes", 1, "--record-bytes",
                        RECORD_BYTES, "--warmup", "10s", "--duration", "8s")
    time.sleep(12)
    cpu, rss = busy(system.cluster, 5), rss_mib(system.cluster)
    told = figures(load)
    return {"p50": told["latencyMs"]["p50"], "p99": told["latencyMs"]["p99"], "cpu": cpu, "rssMiB": rss}


@contextlib.contextmanager
def started(directory, brokers):
    system = Almadia(f"{directory}/cluster", brokers=brokers)
    try:
        system.start()
        yield system
    finally:
        system.stop()
        shutil.rmtree(system.directory)


def measured(args, directory):
    """Yields a part, a value and some of its figures. Restarts come last, because they leave a cold broker."""
    with started(directory, 3) as system:
        if args.partitions or args.connections:
            # This load comes first, because cold brokers fall behind a fixed rate.
            warm_up(system, lambda: produce(system, seconds=10))
        if args.connections:
            warm_up(system, lambda: connections(system, 100))
            create(system.cluster, 16)
            for count in args.connections:
                yield "connections", count, connections(system, count)
            system.delete("load")
        for count in args.partitions:
            yield "partitions", count, partitions(system, count, args.rounds)
        for count in args.partitions:
            create(system.cluster, count)
            produce(system)
            yield "partitions", count, {"restartSeconds": restart_seconds(system.cluster, 1)}
            system.delete("load")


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
    text += ["## Method", METHOD]
    return {"scale.md": "\n\n".join(text) + "\n", "scale.json": json.dumps(results, indent=1) + "\n", **files}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for part, values in PARTS.items():
        parser.add_argument(f"--{part}", type=lambda text: [int(value) for value in text.split(",") if value], default=values, metavar="N,...",
                            help=f"default {','.join(map(str, values))}; '' for none")
    parser.add_argument("--rounds", type=int, default=3, help="runs for the throughput of each number of partitions")
    parser.add_argument("--java", default="", metavar="HOME", help="the JDK (default: the newest in /usr/lib/jvm)")
    parser.add_argument("--out", help="directory for the report, its charts and all figures")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    subprocess.run([measure.ALMADIA, "--version"], check=True)  # Builds with the usual JDK.
    use_java(args.java)
    with tempfile.TemporaryDirectory(prefix="almadia-scale-") as directory:
        measure.need_space(directory, 10)
        facts = measure.machine(directory)
        results = {part: {} for part in PARTS if getattr(args, part)}
        for part, value, result in measured(args, directory):
            results[part].setdefault(value, {}).update(result)
            told = ", ".join(f"{HEADINGS[part][field]} {number:,.1f}" for field, number in result.items())
            print(f"  {value:,} {TITLES[part]}: {told}", flush=True)
    files = report(facts, results)
    print(files["scale.md"])
    if args.out:
        measure.write(args.out, files)


if __name__ == "__main__":
    main()
