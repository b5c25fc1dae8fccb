#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Almadia and Kafka under the same loads, in turns, on one machine.

Three brokers of each; while one system is measured the other one's processes are stopped. Medians, spread and ratios go to standard
output and, with --out, as a report with charts to a directory. Figures of different runs say little: compare within one.
"""

import argparse
import json
import os
import pathlib
import re
import signal
import statistics
import subprocess
import sys
import tempfile
import time
import traceback

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent))
import measure  # noqa: E402
import restart  # noqa: E402
import threads  # noqa: E402
import volume  # noqa: E402
from almadia import Almadia  # noqa: E402
from chart import bars  # noqa: E402
from kafka import Kafka  # noqa: E402
from kafka_port import KafkaPort  # noqa: E402
from measure import KIB, MIB, median, table  # noqa: E402
from turns import BIG, LATENCY_ROUNDS_MORE, LOADS, PUBLISHED_SECONDS, UNSYNCED, WRITES, Turns  # noqa: E402
from warm_client import use_java  # noqa: E402

PORT = "almadia-kafka-port"
TUNED = "kafka-tuned"
QUICK = ("unbatched-32", "unbatched-1000", "5-groups", "100B-16p-128KiB", "new-jvm-100B", "defaults-16p", "keyed-100p",
         "keyed-100p-lz4", "keyed-100p-zstd", "backlog-100p", "cached-16p", "5000/s-100p", "sustained")
# With --cap, these kinds of load run once more.
CAPPED = ("unbatched", "produce", "read", "drain")
TLS = ("1KiB-16p-128KiB", "cached-16p")
WARM_SECONDS = 300
QUICK_WARM_SECONDS = 110
# These loads are measured again after the soak.
REPEATED = ("1KiB-1p-128KiB", "1KiB-16p-128KiB", "1KiB-1000p-128KiB", "5000/s-16p", "cached-16p")
# The report opens with these loads: name, description, figure.
HEADLINES = (
    ("unbatched-32", "32 producers that each wait for one record of 200 bytes", "rate"),
    ("unbatched-1000", "1,000 producers that each wait for one record of 200 bytes", "rate"),
    ("100B-16p-128KiB", "batched records of 100 bytes", "rate"),
    ("sustained", "batched records of 1 KiB", "rate"),
    ("defaults-16p", "records of 1 KiB, with each client's defaults", "rate"),
    ("keyed-100p", "10 producers with keys, 100 partitions", "rate"),
    ("keyed-100p-lz4", "the same with JSON and LZ4", "rate"),
    ("keyed-100p-zstd", "the same with JSON and zstd", "rate"),
    ("5000/s-100p", "p99 from producer to consumer, at 5,000 records/s with keys, 100 partitions", "p99"),
    ("5-groups", "p99 from producer to five groups, at 500 records/s", "p99"),
    ("cached-16p", "read records of 1 KiB from the page cache", "rate"),
    ("backlog-100p", "read a backlog of 4 KiB batches from the disk, 100 partitions", "rate"),
)
DEBT = ('"In no segment" is the share of the written bytes that Almadia had not copied into segments when the run ended. '
        "For batches of 12 to 96 KiB it does that later, and the figures lack that work. Larger batches need no segment. "
        "A segment adds bytes to each batch, and the count covers all topics, so the share can be negative or too high.")
TITLES = {
    "unbatched": "Unbatched writes",
    "sustained": "Sustained writes",
    "produce": "Produce at full speed, acks from a quorum",
    "latency": "Produce at a fixed rate",
    "follow": "Produce at full speed with one tailing consumer",
    "cached": "Read data again, from the page cache",
    "read": "Read old data once, from the disk",
    "drain": "Read a backlog while a producer goes on, with the producer's latency",
}


def log_store(directory):
    """The log store's synced appends beside a plain file: {shape: ratio}, and what it printed."""
    path = measure.TOP / "testing/benchmarks" / "target" / "class-path"
    if not path.exists():
        subprocess.run(["mvn", "-B", "-q", "-ntp", "-Dfast", "-Dmaven.test.skip", "-pl", "testing/benchmarks", "-am", "compile",
                        "dependency:build-classpath", "-Dmdep.outputFile=target/class-path"], cwd=measure.TOP, check=True)
    class_path = f"{path.parent}/classes:{path.read_text().strip()}"
    # Memory as brokers have it, see deploy/src/dist/bin/almadia.
    malloc = {"hugetlb": 1, "mmap_threshold": 32 * MIB, "trim_threshold": 4096 * MIB, "top_pad": 64 * MIB}
    memory = {"GLIBC_TUNABLES": ":".join(f"glibc.malloc.{name}={value}" for name, value in malloc.items())}
    done = subprocess.run(["java", "-Xmx1g", "-XX:+UseTransparentHugePages", "-cp", class_path, "dev.almadia.benchmarks.LogStoreBenchmark",
                           directory, "appends"], capture_output=True, text=True, check=True, env={**os.environ, **memory})
    ratios = re.findall(r"^ *(\d+) B × (\d+) .* ([\d.]+) +[\d.]+$", done.stdout, re.MULTILINE)
    return {int(size) * int(count) // KIB: float(ratio) for size, count, ratio in ratios}, done.stdout


def best_kafka(systems, field):
    """The better median of the Kafkas that do not sync."""
    return (max if field == "rate" else min)(median(systems[who], field) for who in UNSYNCED if who in systems)


def debt(runs):
    return f"{median(runs, 'debtShare'):.0%}" if "debtShare" in runs[0] else ""


def headlines(results):
    """The report's opening: a few loads in plain words."""
    def shown(systems, field):
        figures = [median(systems["almadia"], field), median(systems[PORT], field), best_kafka(systems, field)]
        return [f"{float(f'{figure:.3g}'):,.0f}/s" if field == "rate" else f"{figure:.1f} ms" for figure in figures]

    rows = [[text, *shown(results[load], field), " and ".join(filter(None, (debt(results[load][who]) for who in ("almadia", PORT))))]
            for load, text, field in HEADLINES if load in results]
    kafka = "The last column has the better of a default and a tuned Kafka" if "kafka" in next(iter(results.values())) else "Kafka is tuned"
    return [f"Three brokers and their client share one machine. Almadia syncs every record on a quorum, and Kafka does not sync. {kafka}. "
            "Topics have 16 partitions, unless the row says otherwise. " + DEBT,
            table(["load", "Almadia", "Almadia with Kafka's client", "Kafka", "in no segment"], rows)]


def demands(results, ratios):
    """What is demanded of Almadia, what came out, and whether that is enough; only what was measured."""
    rows = []

    def demand(text, load, field, limit, against="", most=False, who="almadia"):
        if load in results:
            kafkas = median(results[load][against], field) if against else best_kafka(results[load], field)
            ratio = median(results[load][who], field) / max(kafkas, 1e-9)
            rows.append((text.format(load), f"{ratio:.2f}×", f"{'at most' if most else 'at least'} {limit}×",
                         "yes" if (ratio <= limit if most else ratio >= limit) else "**no**"))

    for who, port, unbatched in (("almadia", "", 4), (PORT, "Kafka port: ", 2.5)):
        demand(port + "{}", "unbatched-32", "rate", unbatched, who=who)
        demand(port + "{}", "100B-16p-128KiB", "rate", 1.2, who=who)
        demand(port + "brokers' processor time, {}", "5-groups", "brokerMsPerMb", 1, most=True, who=who)
        demand(port + "p99 of {}", "5-groups", "p99", 1, most=True, who=who)
        for load in ("keyed-100p", "keyed-100p-lz4", "keyed-100p-zstd"):
            demand(port + "{}", load, "rate", 2, who=who)
        demand(port + "p99 of {}", "keyed-100p", "p99", 0.5, most=True, who=who)
        demand(port + "p99 of {}", "5000/s-100p", "p99", 0.5, most=True, who=who)
        demand(port + "{}", "defaults-16p", "rate", 1.5, who=who)
        demand(port + "brokers' processor time, {}", "backlog-100p", "brokerMsPerMb", 2 if port else 3, most=True, who=who)
    for load in ("keyed-100p", "backlog-100p"):
        demand("{}, against the Kafka port", load, "rate", 1, PORT)
    demand("p99 of {}, against the Kafka port", "5000/s-100p", "p99", 1, PORT, most=True)
    demand("client's processor time, {}", "100B-16p-128KiB", "clientMsPerMb", 1.1, most=True)
    for load in ("1KiB-1p-128KiB", "1KiB-16p-128KiB", "100B-1p-128KiB", "100B-16p-128KiB", "1KiB-1000p-128KiB"):
        demand("brokers' processor time, produce {}", load, "brokerMsPerMb", 1, most=True)
    for load in ("1KiB-1p-16KiB", "1KiB-16p-16KiB"):
        demand("produce {}, against Kafka synced", load, "rate", 3, "kafka-synced")
    for load in (name for name in results if LOADS[name]["kind"] == "latency" and "groups" not in LOADS[name]):
        demand("p50 at {}, against Kafka unsynced", load, "p50", 1, most=True)
        demand("p99 at {}, against Kafka unsynced", load, "p99", 0.5, most=True)
    for load in (name for name in results if "cold" in LOADS[name]):
        demand("client's processor time, {}", load, "clientMsPerMb", 1.1, most=True)
    if "500/s-1p" in results:
        ours = results["500/s-1p"]["almadia"]
        ratio = median(ours, "p50") / median(ours, "syncMs")
        rows.append((f"p50 at 500/s, against an append and fdatasync of 4 KiB ({median(ours, 'syncMs'):.2f} ms)", f"{ratio:.2f}×", "at most 3×",
                     "yes" if ratio <= 3 else "**no**"))
    for load in (name for name in results if LOADS[name]["kind"] in ("follow", "cached", "read", "drain")):
        demand("consume {}, against Kafka", load, "rate", 1)
        if "batchRecords" in LOADS[load]:
            continue
        demand("brokers' processor time, consume {}", load, "brokerMsPerMb", 2, most=True)
        demand("Kafka port: brokers' processor time, {}", load, "brokerMsPerMb", 1.5, most=True, who=PORT)
    if {"1KiB-16p-128KiB", "1KiB-1000p-128KiB"} <= set(results):
        ratio = median(results["1KiB-1000p-128KiB"]["almadia"], "rate") / median(results["1KiB-16p-128KiB"]["almadia"], "rate")
        rows.append(("produce to 1,000 partitions, against 16", f"{ratio:.2f}×", "at least 0.85×", "yes" if ratio >= 0.85 else "**no**"))
    for load in results:
        if LOADS[load]["kind"] == "latency":
            demand("Kafka port: p99 at {}, against Kafka unsynced", load, "p99", 1, most=True, who=PORT)
        else:
            demand("Kafka port: {}, against Kafka unsynced", load, "rate", 1, who=PORT)
    if 128 in ratios:
        rows.append(("log store: synced appends of 128 KiB, against a plain file", f"{ratios[128]:.2f}×", "at least 0.6×",
                     "yes" if ratios[128] >= 0.6 else "**no**"))
    for load in ("1KiB-1p-128KiB", "1KiB-16p-128KiB"):
        if load in results:
            cost = median(results[load]["almadia"], "brokerMsPerMb")
            rows.append((f"processor time of the three brokers, {load}", f"{cost:.1f} ms/MB", "below 8 ms/MB", "yes" if cost < 8 else "**no**"))
    return table(["comparison", "measured", "target", "holds"], rows)


def spread(runs, field):
    values = [run[field] for run in runs]
    return f"{min(values):,.0f} – {max(values):,.0f}" if max(values) >= 100 else f"{min(values):.1f} – {max(values):.1f}"


def micros(ms_per_mb, load):
    each = ms_per_mb * load["record"] / 1000
    return f"{each:,.0f}" if each >= 20 else f"{each:.2f}"


def disk_share(runs):
    """The share of the disk's limit that three replicas of the records took."""
    return 3 * median(runs, "rate") * KIB / 1e6 / median(runs, "diskMbPerSecond")


def disk_shares(systems):
    runs = [run for each in systems.values() for run in each]
    return (f"Plain files took {spread(runs, 'diskMbPerSecond')} MB/s just before these runs. The three replicas reached this share of that: "
            + ", ".join(f"{who} {disk_share(each):.2f}" for who, each in systems.items()) + ".")


def load_table(kind, results):
    """Medians and spread of the loads of one kind; the ratio is Almadia's figure through the other's."""
    counts = kind != "latency"
    rows = []
    for name, systems in results.items():
        if LOADS[name]["kind"] != kind:
            continue
        field = "rate" if counts else "p99"
        ours = median(systems["almadia"], field)
        for who, runs in systems.items():
            ratio = "" if who == "almadia" else f"{ours / max(median(runs, field), 1e-9):.2f}"
            row = [name, who, f"{median(runs, 'rate'):,.0f}", spread(runs, "rate")] if counts else [name, who]
            if "p50" in runs[0]:
                row += [f"{median(runs, 'p50'):.1f}", f"{median(runs, 'p99'):.1f}"]
                row += [*([] if counts else [spread(runs, "p99")]), f"{median(runs, 'max'):.0f}"]
                row += [] if counts else [f"{median(runs, 'syncMaxMs'):.0f}"]
            row += [micros(median(runs, cpu), LOADS[name]) for cpu in ("brokerMsPerMb", "brokerJitMsPerMb", "clientMsPerMb")]
            stored = [f"{median(runs, 'storedBytes'):,.0f}", debt(runs)] if kind in WRITES else []
            rows.append([*row, *volume.cells(runs), *stored, ratio])
    latency = {**dict.fromkeys(("produce", "unbatched", "sustained", "drain"), ["p50 ms", "p99 ms", "max ms"]),
               "latency": ["p50 ms", "p99 ms", "spread", "max ms", "disk's longest sync, ms"]}.get(kind, [])
    throughput = ["records/s", "spread"] if counts else []
    return table(["load", "system", *throughput, *latency, "brokers' CPU", "of that, compilers", "client's CPU", *volume.COUNTS.values(),
                  *(["bytes stored in a replica", "in no segment"] if kind in WRITES else []), "Almadia / this" + ("" if counts else " (p99)")], rows)


def charts(results):
    files = {}
    rates = {load: {who: median(runs, "rate") for who, runs in systems.items()}
             for load, systems in results.items() if LOADS[load]["kind"] != "latency"}
    if rates:
        files["throughput.svg"] = bars("records/s, more is better", rates)
    latencies = {f"{load} {field}": {who: median(runs, field) for who, runs in systems.items()}
                 for load, systems in results.items() if LOADS[load]["kind"] == "latency" for field in ("p50", "p99", "p99.9", "max")}
    if latencies:
        files["latency.svg"] = bars("latency in ms, less is better", latencies)
    return files


def cold_table(warm_up):
    """The Kafka port is left out, because its brokers are warm by then."""
    return table(["system", "run", "seconds of load before", "records/s", "brokers' CPU ms/MB", "compilers' CPU, % of a core"],
                 [[who, name, f"{run['after']:.0f}", f"{run['rate']:,.0f}", f"{run['brokerMsPerMb']:.1f}", f"{run['compilerCpu']:.0f}"]
                  for who, runs in warm_up.items() if who != PORT for name, run in [("first", runs[0]), ("last", runs[-1])][:len(runs)]])


def soak_table(results, later):
    rows = []
    for name, systems in later.items():
        fields = {"p50": "p50 ms", "p99": "p99 ms"} if LOADS[name]["kind"] == "latency" else {"rate": "records/s"}
        for field, unit in {**fields, "brokerMsPerMb": "brokers' CPU ms/MB"}.items():
            figures = [median(runs[who], field) for who in systems for runs in (results[name], systems)]
            rows.append([name, unit, *(f"{figure:,.0f}" if figure >= 100 else f"{figure:.1f}" for figure in figures)])
    return table(["load", "figure", "Almadia before", "Almadia after", "Kafka before", "Kafka after"], rows)


def report(facts, results, soak, warm_up, appends, args, capped, failed, rolls=None):
    soaked, later = soak
    files = charts(results)
    text = ["# Almadia compared with Kafka", *headlines(results), measure.facts(facts),
            f"Medians of {args.rounds} runs of about {args.seconds} s each, or longer as the method says, in turns"
            + (". " if args.quick else f"; {args.rounds + LATENCY_ROUNDS_MORE} runs at fixed rates. ") +
            (f"A write at full speed lasts at least {args.write_seconds} s. " if args.write_seconds else "") +
            "Processor time is in µs for each record. The disk's bytes and requests are for each record too. Both are sums of three brokers. "
            "A side whose JIT compilers take much of its time was not yet warm.",
            "See the [method](../../testing/benchmarks/README.md#comparison-with-kafka) and the "
            "[profiles](../../broker-server/design/performance.md)."]
    text += [f"**These runs failed: {', '.join(failed)}.**"] if failed else []
    for kind, title in TITLES.items():
        if any(LOADS[load]["kind"] == kind for load in results):
            text += ["## " + title, load_table(kind, results)]
            text += [disk_shares(results[kind])] if kind == "sustained" else []
            text += ["![latency](latency.svg)"] if kind == "latency" else ["![throughput](throughput.svg)"] if kind == "produce" else []
    text += volume.section(capped, volume.can_cap()) if capped else []
    text += threads.section({name: systems for name, systems in results.items() if LOADS[name]["kind"] != "latency"})
    if later:
        written = (f"Almadia took {sum(run['records'] for run in soaked) * KIB / 1e9:,.0f} GB more at full speed, in {len(soaked)} runs with "
                   f"{spread(soaked, 'rate')} records/s. " if soaked else "")
        text += [f"## After {args.soak} minutes of load", f"The runs above count as load. {written}Then the same brokers ran these loads "
                 "again. Kafka was paused in between, and shows how much the machine itself varies.", soak_table(results, later)]
    text += restart.section(rolls) if rolls else []
    text += ["## Cold start", "The load 1KiB-16p-128KiB during the warm-up, in single runs.", cold_table(warm_up)]
    if appends:
        text += ["## Log store compared with a plain file", f"```\n{appends.rstrip()}\n```"]
    others = [run["othersCpu"] for systems in results.values() for runs in systems.values() for run in runs]
    compilers = statistics.median(run["compilerCpu"] for systems in results.values() for runs in systems.values() for run in runs)
    text += [f"The JIT compilers took {compilers:.0f} % of a core in the median run. The kernel and other programs took "
             f"{statistics.median(others):.0f} %, and at most {max(others):.0f} %."]
    runs = {**results, **({"soak": {"almadia": soaked}} if soaked else {}), **{f"{name} after the soak": systems for name, systems in later.items()}}
    runs |= {f"{name} for the cap": {who: [run] for who, run in systems.items()} for name, systems in capped.items()}
    return {"versus.md": "\n\n".join(text) + "\n", "versus.json": json.dumps(runs, indent=1) + "\n", **files}


def gibibytes_needed(names, write_seconds):
    """Large batches of large records fill more than a GB a second."""
    is_fast = any(LOADS[name]["kind"] in WRITES and LOADS[name].get("batch") == BIG and LOADS[name]["record"] == KIB for name in names)
    return max(50 if "sustained" in names else 20, round(write_seconds * (1.25 if is_fast else 0.6)))


def time_out(*_):
    raise measure.Failed("the load took longer than --load-timeout")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--quick", action="store_true", help="the main loads against the tuned Kafka, with short warm-ups and no soak")
    parser.add_argument("--tls", action="store_true", help="a quick run of one write and one read load, with TLS on all links")
    parser.add_argument("--rounds", type=int, default=3, help="runs of each load and system")
    parser.add_argument("--seconds", type=int, help="length of a run, about (default 4; quick 3)")
    parser.add_argument("--write-seconds", type=int, default=0, metavar="SECONDS",
                        help=f"least length of a run that writes at full speed; with --out it is at least {PUBLISHED_SECONDS}")
    parser.add_argument("--warm", type=int,
                        help=f"longest warm-up of each system, in seconds (default {WARM_SECONDS}; quick {QUICK_WARM_SECONDS})")
    parser.add_argument("--load-warm", type=int, metavar="SECONDS",
                        help="longest warm-up of each system before each load; below 60 it also drops the waits for a quiet disk")
    parser.add_argument("--load-timeout", type=int, default=0, metavar="SECONDS", help="give up a load after this time, and run the next")
    parser.add_argument("--cap", action="store_true", help="repeat writes and reads from the disk once under a cloud volume's cap")
    parser.add_argument("--soak", type=int, default=30, help="minutes of load on Almadia after which some loads are repeated; 0 for none")
    parser.add_argument("--java", default="", metavar="HOME", help="the JDK for both systems (default: the newest in /usr/lib/jvm)")
    parser.add_argument("--load", action="append", choices=LOADS, help="only these (default: all)")
    parser.add_argument("--prepared", action="store_true", help="Almadia's client sends batches that were made before, which costs it little")
    parser.add_argument("--no-log-store", dest="log_store", action="store_false", help="without the log store beside a plain file")
    parser.add_argument("--out", help="directory for the report, its charts and all figures")
    args = parser.parse_args()
    if args.tls:
        args.quick, args.load = True, args.load or TLS
    if args.quick:
        args.load, args.soak, args.log_store = args.load or QUICK, 0, False
    args.seconds = args.seconds or (3 if args.quick else 4)
    if args.out:
        args.write_seconds = max(args.write_seconds, PUBLISHED_SECONDS)
    if args.warm is None:
        args.warm = QUICK_WARM_SECONDS if args.quick else WARM_SECONDS
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    signal.signal(signal.SIGALRM, time_out)
    subprocess.run([measure.ALMADIA, "--version"], check=True)  # Builds with the usual JDK.
    use_java(args.java)
    begun = time.monotonic()
    with tempfile.TemporaryDirectory(prefix="almadia-versus-") as directory:
        measure.need_space(directory, gibibytes_needed(args.load or LOADS, args.write_seconds))
        if args.cap and not volume.counts(pathlib.Path(directory)):
            parser.error("--cap needs a TMPDIR on a block device")
        almadia = Almadia(f"{directory}/almadia", args.prepared, tls=args.tls)
        kafka = Kafka(f"{directory}/tuned", tuned=True, certs=almadia.certs)
        clusters = {"almadia": almadia, TUNED: kafka, **({} if args.quick else {"kafka": Kafka(f"{directory}/kafka")})}
        compared = {**clusters, PORT: KafkaPort(almadia, kafka)}
        turns = Turns({**compared, "kafka-synced": kafka}, args.rounds, args.seconds, args.quick, args.load_warm, args.write_seconds)
        facts = {**measure.machine(directory), "Kafka": kafka.version(), "links": "TLS" if args.tls else "plain"}
        print(measure.facts(facts), flush=True)
        soaked, later, rolls = [], {}, {}
        try:
            for cluster in clusters.values():
                cluster.start()
            # The port has the same brokers, which are warm by its turn.
            warm_up = {who: turns.warm(who, args.warm // (4 if who == PORT else 1)) for who in compared}
            results, capped, failed = {}, {}, []
            names = list(args.load or LOADS)
            for name, following in zip(names, [*names[1:], None]):
                load = LOADS[name]
                signal.alarm(args.load_timeout)
                try:
                    results[name] = turns.run_and_keep(name, load, [*compared, *load.get("also", ())])
                    if args.cap and load["kind"] in CAPPED:
                        capped[name] = {who: turns.capped(name, who, load) if volume.can_cap() else runs[-1]
                                        for who, runs in results[name].items()}
                    if not ("batchRecords" in load and "batchRecords" in LOADS.get(following, {})):  # Those share their backlog.
                        turns.delete_all()
                    signal.alarm(0)
                except Exception:
                    signal.alarm(0)
                    traceback.print_exc()
                    failed.append(f"{name} after its rounds" if name in results else name)
                    turns.recover()
                print(f"{name} is done after {(time.monotonic() - begun) / 60:.1f} minutes", flush=True)
                if args.out and results:  # A later failure must not cost the figures so far.
                    measure.write(args.out, report(facts, results, ([], {}), warm_up, "", args, capped, failed))
            if not results:
                sys.exit("all loads have failed")
            if args.soak:
                soaked = turns.soak("almadia", args.soak)
                later = {name: turns.run(name, LOADS[name], ["almadia", TUNED]) for name in REPEATED if name in results}
            if "sustained" in results and not args.tls:
                rolls["almadia"] = restart.roll(turns, "almadia", median(results["sustained"]["almadia"], "rate"))
        finally:
            for cluster in clusters.values():
                cluster.stop()
        if rolls:
            rolls[TUNED] = restart.roll_kafka(f"{directory}/rolled", median(results["sustained"][TUNED], "rate"), args.warm)
        ratios, appends = log_store(directory) if args.log_store else ({}, "")
    print(f"took {(time.monotonic() - begun) / 60:.1f} minutes", flush=True)
    files = report(facts, results, (soaked, later), warm_up, appends, args, capped, failed, rolls)
    print(files["versus.md"])
    print("Targets, against the better Kafka:", demands(results, ratios), sep="\n\n")
    if args.out:
        measure.write(args.out, files)
    if failed:
        sys.exit(f"these runs failed: {', '.join(failed)}")


if __name__ == "__main__":
    main()
