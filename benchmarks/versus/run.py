#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Almadia and Kafka under the same loads, in turns, on one machine.

Three brokers of each; while one system is measured the other one's processes are stopped. Medians, spread and ratios go to standard
output and, with --out, as a report with charts to a directory. Figures of different runs say little: compare within one.
"""

import argparse
import contextlib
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

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent))
import measure  # noqa: E402
from almadia import Almadia  # noqa: E402
from chart import bars  # noqa: E402
from kafka import Kafka  # noqa: E402
from kafka_port import KafkaPort  # noqa: E402
from measure import KIB, MIB, WARM, median, table  # noqa: E402
from warm_client import compiler_seconds, use_java  # noqa: E402

BIG, SMALL = 128 * KIB, 16 * KIB
PORT = "almadia-kafka-port"
MAIN = ("almadia", PORT, "kafka")
ALL = (*MAIN, "kafka-synced")

# guess: records/s of a small machine, set right by what the warm-up reaches. Only how long the first runs take depends on it.
# rate: records/s that are sent, one by one, or as many at once as burst says. records: of old data, so much that the start of a client
# does not count.
# linger: milliseconds that a batch waits for more records; without it 5, the default of both clients.
LOADS = {
    "1KiB-1p-128KiB": {"kind": "produce", "who": MAIN, "record": KIB, "partitions": 1, "batch": BIG, "guess": 80_000},
    "1KiB-16p-128KiB": {"kind": "produce", "who": MAIN, "record": KIB, "partitions": 16, "batch": BIG, "guess": 100_000},
    "100B-1p-128KiB": {"kind": "produce", "who": MAIN, "record": 100, "partitions": 1, "batch": BIG, "guess": 500_000},
    "100B-16p-128KiB": {"kind": "produce", "who": MAIN, "record": 100, "partitions": 16, "batch": BIG, "guess": 500_000},
    "1KiB-1000p-128KiB": {"kind": "produce", "who": MAIN, "record": KIB, "partitions": 1000, "batch": BIG, "guess": 50_000},
    "1KiB-1p-16KiB": {"kind": "produce", "who": ALL, "record": KIB, "partitions": 1, "batch": SMALL, "guess": 15_000},
    "1KiB-16p-16KiB": {"kind": "produce", "who": ALL, "record": KIB, "partitions": 16, "batch": SMALL, "guess": 40_000},
    "500/s-1p": {"kind": "latency", "who": MAIN, "record": KIB, "partitions": 1, "batch": SMALL, "rate": 500, "linger": 0},
    "5000/s-16p": {"kind": "latency", "who": MAIN, "record": KIB, "partitions": 16, "batch": SMALL, "rate": 5_000, "linger": 0},
    "5000/s-16p-tens": {"kind": "latency", "who": MAIN, "record": KIB, "partitions": 16, "batch": SMALL, "rate": 5_000, "linger": 0, "burst": 10},
    "5000/s-16p-5ms": {"kind": "latency", "who": MAIN, "record": KIB, "partitions": 16, "batch": SMALL, "rate": 5_000},
    "tail-16p": {"kind": "follow", "who": MAIN, "record": KIB, "partitions": 16, "batch": BIG, "guess": 60_000},
    "cached-1p": {"kind": "cached", "who": MAIN, "record": KIB, "partitions": 1, "batch": BIG, "records": 1_000_000},
    "cached-16p": {"kind": "cached", "who": MAIN, "record": KIB, "partitions": 16, "batch": BIG, "records": 1_000_000},
    "old-1p": {"kind": "read", "who": MAIN, "record": KIB, "partitions": 1, "batch": BIG, "records": 1_000_000},
    "old-16p": {"kind": "read", "who": MAIN, "record": KIB, "partitions": 16, "batch": BIG, "records": 1_000_000},
}
FIRST = LOADS["1KiB-16p-128KiB"]
# A system is warm when its JIT compilers use less than this, in per cent of a core.
COMPILER_CPU_MAX = 10
WARM_RUNS_MAX = 3
TITLES = {
    "produce": "Produce at full speed, acks from a quorum",
    "latency": "Produce at a fixed rate",
    "follow": "Produce at full speed with one tailing consumer",
    "cached": "Read data again, from the page cache",
    "read": "Read old data once, from the disk",
}

# Seconds of a run beside its load: starting a client, syncing what is left, topics.
OVERHEAD, OVERHEAD_OF_LOAD, START = 3, 12, 40

SETTINGS = """\
- Each system has three brokers on this machine. The systems alternate within each round. The idle one is paused with `SIGSTOP`, because idle
  brokers also wake up: Kafka's twice a second, for tens of milliseconds soon after their start. Dirty pages are synced before each run.
- Replication factor 3, acks from a quorum (Kafka: `acks=all`, `min.insync.replicas=2`), idempotent producers, no compression, one
  producer, one consumer.
- **almadia** syncs each record on a quorum before it acknowledges it, which is its default. **kafka** does not sync, which is its
  default and what its documentation recommends. **kafka-synced** syncs each append (`flush.messages=1`).
- **almadia-kafka-port** is the same Almadia cluster, also synced, driven through its Kafka port by the same clients, tools and settings as Kafka.
- Kafka uses the JVM options of its start scripts and its default settings, with these exceptions. `batch.size` follows the load. `linger.ms` is 0
  at fixed rates, except for `5ms`. Deleted topics are removed after a second and consumers join without delay (`log.segment.delete.delay.ms`,
  `group.initial.rebalance.delay.ms`); neither affects a figure.
- Kafka's own load tools drive it, except at fixed rates. They read records from a file, since generating them would take most of their time.
- Almadia's brokers use the defaults of `almadia`. Both systems run on the same Java with both JIT compilers.
- The load tools of both run in long-lived JVMs with the same options. Each system warms up until its compilers use less than {warm_cpu} % of a core,
  for at most `--warm` seconds, and again before each load. They used {compilers:.0f} % in the median run (`compilerCpu` in `versus.json`).
- Both clients receive single records and batch them{prepared}.
- Both clients buffer up to 32 MiB, their default, and linger 5 ms, except at fixed rates without `5ms`. At full speed, latency is mostly time
  in that buffer, and Kafka reports it in whole milliseconds.
- At a fixed rate both clients receive evenly spaced records (`tens`: ten every 2 ms), and latency counts from the time a record was due.
  `PacedKafkaProducer.java` replaces Kafka's tool here, because that tool sends 2 ms bursts and counts from the send.
- The first {warm} s of each producer's run do not count.
- `othersCpu` in `versus.json` is the CPU use of the kernel and other programs, in per cent of a core: median {others:.0f}, highest {most:.0f}.
- Old data is evicted from the page cache before each run."""


def warm_seconds(load):
    return WARM if load["kind"] in ("produce", "latency") else 0


def parts(args):
    """Loads with what a run of each takes, in seconds."""
    chosen = {name: LOADS[name] for name in args.load or LOADS}
    seconds = START + args.warm * len(MAIN) + (30 if args.log_store else 0)
    for load in chosen.values():
        runs = (args.rounds + 2) * len(load["who"])
        length = args.seconds + warm_seconds(load)
        fill = 40 if "records" in load else 0
        seconds += OVERHEAD_OF_LOAD + fill + runs * (length + OVERHEAD + (3 if load["kind"] == "follow" else 0))
    return chosen, seconds


class Versus:
    def __init__(self, args, directory):
        self.args = args
        self.directory = directory
        kafka = Kafka(f"{directory}/kafka")
        almadia = Almadia(f"{directory}/almadia", args.prepared)
        self.systems = {"almadia": almadia, PORT: KafkaPort(almadia, kafka), "kafka": kafka, "kafka-synced": kafka}
        self.synced = {"almadia": True, PORT: True, "kafka": False, "kafka-synced": True}
        self.warm_up = {}

    def start(self):
        self.systems["almadia"].start()
        self.systems["kafka"].start()

    def stop(self):
        self.systems["almadia"].stop()
        self.systems["kafka"].stop()

    def warm(self):
        """Repeats large writes, reads and small writes until the compilers are done. Keeps the figures of the large writes."""
        for who in ("almadia", "kafka", PORT):
            system, begun, rate = self.systems[who], time.monotonic(), FIRST["guess"] / 2
            runs = self.warm_up[who] = []
            with self.alone(system):
                while not runs or (runs[-1]["compilerCpu"] > COMPILER_CPU_MAX and time.monotonic() - begun < self.args.warm):
                    topic = f"warm-{who}-{len(runs)}"
                    system.create(topic, FIRST["partitions"], self.synced[who])
                    runs.append({"after": time.monotonic() - begun, **self.once("warm-up", who, topic, FIRST, rate)})
                    rate = runs[-1]["rate"]
                    system.read(topic, runs[-1]["records"])
                    system.produce(topic, LOADS["5000/s-16p"], 50_000)
                    system.delete(topic)

    def run(self, name, load):
        """In turns; how many records a run has follows from how fast the one before was."""
        results = {who: [] for who in load["who"]}
        topics = {who: re.sub("[^0-9A-Za-z]", "-", f"{who}-{name}") for who in load["who"]}
        rates = dict.fromkeys(topics, load.get("guess", 0) / 2)
        for who, topic in topics.items():
            with self.alone(self.systems[who]):
                self.systems[who].create(topic, load["partitions"], self.synced[who])
                if "records" in load:
                    self.systems[who].produce(topic, load, load["records"])
                for _ in range(WARM_RUNS_MAX):
                    result = self.once("warm-up", who, topic, load, rates[who])
                    rates[who] = result["rate"]
                    if result["compilerCpu"] <= COMPILER_CPU_MAX:
                        break
        for _ in range(self.args.rounds):
            for who, topic in topics.items():
                with self.alone(self.systems[who]):
                    results[who].append(self.once(name, who, topic, load, rates[who]))
                rates[who] = results[who][-1]["rate"]
        for who, topic in topics.items():
            self.systems[who].delete(topic)
        return results

    @contextlib.contextmanager
    def alone(self, system):
        """Stops the others' processes meanwhile. Both systems go on afterwards as if nothing had been, each partition with its leader."""
        others = {other for other in self.systems.values() if other.pids() != system.pids()}
        pids = [pid for other in others for pid in other.pids()]
        try:
            for pid in pids:
                os.kill(pid, signal.SIGSTOP)
            yield
        finally:
            for pid in pids:
                os.kill(pid, signal.SIGCONT)
        for other in others:
            other.wait_ready()

    def once(self, name, who, topic, load, guess):
        records = load.get("records") or int(load.get("rate", guess) * (self.args.seconds + warm_seconds(load)))
        result = self.measured(self.systems[who], topic, load, records)
        if result["rate"] == 0:  # It got so much faster that all records were sent before they count.
            return self.once(name, who, topic, load, 4 * guess)
        latency = f"p50 {result['p50']:7.2f}  p99 {result['p99']:7.1f} ms  " if "p50" in result else ""
        print(f"  {name:17} {who:18} {result['rate']:10,.0f}/s  {latency}{result['brokerMsPerMb']:5.1f} ms CPU/MB  "
              f"compilers {result['compilerCpu']:3.0f} %  others {result['othersCpu']:3.0f} %", flush=True)
        return result

    def measured(self, system, topic, load, records):
        if load["kind"] == "read":
            measure.forget(system.directory)
        else:
            measure.settle()
        disk = measure.sync_ms(self.directory) if load["kind"] == "latency" else 0
        client_pids = [client.process.pid for client in system.clients]

        def clocks():
            return (time.monotonic(), measure.machine_seconds(), measure.cpu_seconds(system.pids()), measure.cpu_seconds(client_pids),
                    compiler_seconds(system.pids() + client_pids))

        before = clocks()
        if "records" in load:
            result = system.read(topic, records)
        elif load["kind"] == "follow":
            result = system.follow(topic, load, records)
        else:
            result = system.produce(topic, load, records, records * WARM // (self.args.seconds + WARM))
        seconds, machine, brokers, clients, compilers = (end - start for start, end in zip(before, clocks()))
        megabytes = records * load["record"] / 1e6
        return {**result, "syncMs": disk, "brokerMsPerMb": brokers * 1000 / megabytes, "clientMsPerMb": clients * 1000 / megabytes,
                "othersCpu": 100 * (machine - brokers - clients) / seconds, "compilerCpu": 100 * compilers / seconds, "records": records}


def log_store(directory):
    """The log store's synced appends beside a plain file: {shape: ratio}, and what it printed."""
    path = measure.TOP / "benchmarks" / "target" / "class-path"
    if not path.exists():
        subprocess.run(["mvn", "-B", "-q", "-ntp", "-Dfast", "-Dmaven.test.skip", "-pl", "benchmarks", "-am", "compile",
                        "dependency:build-classpath", "-Dmdep.outputFile=target/class-path"], cwd=measure.TOP, check=True)
    class_path = f"{path.parent}/classes:{path.read_text().strip()}"
    # Memory as brokers have it, see deploy/src/dist/bin/almadia.
    malloc = {"hugetlb": 1, "mmap_threshold": 32 * MIB, "trim_threshold": 4096 * MIB, "top_pad": 64 * MIB}
    memory = {"GLIBC_TUNABLES": ":".join(f"glibc.malloc.{name}={value}" for name, value in malloc.items())}
    done = subprocess.run(["java", "-Xmx1g", "-XX:+UseTransparentHugePages", "-cp", class_path, "dev.almadia.benchmarks.LogStoreBenchmark",
                           directory, "appends"], capture_output=True, text=True, check=True, env={**os.environ, **memory})
    ratios = re.findall(r"^ *(\d+) B × (\d+) .* ([\d.]+) +[\d.]+$", done.stdout, re.MULTILINE)
    return {int(size) * int(count) // KIB: float(ratio) for size, count, ratio in ratios}, done.stdout


def demands(results, ratios):
    """What is demanded of Almadia, what came out, and whether that is enough; only what was measured."""
    rows = []

    def demand(text, load, field, limit, against="kafka", most=False, who="almadia"):
        if load in results and against in results[load]:
            ratio = median(results[load][who], field) / max(median(results[load][against], field), 1e-9)
            rows.append((text.format(load), f"{ratio:.2f}×", f"{'at most' if most else 'at least'} {limit}×",
                         "yes" if (ratio <= limit if most else ratio >= limit) else "**no**"))

    for load in ("1KiB-1p-128KiB", "1KiB-16p-128KiB", "100B-1p-128KiB", "100B-16p-128KiB", "1KiB-1000p-128KiB"):
        demand("produce {}, synced, against Kafka unsynced", load, "rate", 1.2)
        demand("brokers' processor time, produce {}", load, "brokerMsPerMb", 1, most=True)
    for load in ("1KiB-1p-16KiB", "1KiB-16p-16KiB"):
        demand("produce {}, against Kafka synced", load, "rate", 3, "kafka-synced")
    for load in ("500/s-1p", "5000/s-16p", "5000/s-16p-tens", "5000/s-16p-5ms"):
        demand("p50 at {}, against Kafka unsynced", load, "p50", 1, most=True)
        demand("p99 at {}, against Kafka unsynced", load, "p99", 0.5, most=True)
    if "500/s-1p" in results:
        ours = results["500/s-1p"]["almadia"]
        ratio = median(ours, "p50") / median(ours, "syncMs")
        rows.append((f"p50 at 500/s, against an append and fdatasync of 4 KiB ({median(ours, 'syncMs'):.2f} ms)", f"{ratio:.2f}×", "at most 3×",
                     "yes" if ratio <= 3 else "**no**"))
    for load in ("tail-16p", "cached-1p", "cached-16p", "old-1p", "old-16p"):
        demand("consume {}, against Kafka", load, "rate", 1)
        demand("brokers' processor time, consume {}", load, "brokerMsPerMb", 1.5, most=True)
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
            rows.append([*row, f"{median(runs, 'brokerMsPerMb'):.1f}", f"{median(runs, 'clientMsPerMb'):.1f}", ratio])
    latency = {"produce": ["p50 ms", "p99 ms", "max ms"], "latency": ["p50 ms", "p99 ms", "spread", "max ms"]}.get(kind, [])
    throughput = ["records/s", "spread"] if counts else []
    return table(["load", "system", *throughput, *latency, "brokers' CPU ms/MB", "client's CPU ms/MB",
                  "Almadia / this" + ("" if counts else " (p99)")], rows)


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
                  for who, runs in warm_up.items() if who != PORT for name, run in (("first", runs[0]), ("last", runs[-1]))])


def report(facts, results, warm_up, store, args):
    ratios, appends = store
    files = charts(results)
    text = ["# Almadia compared with Kafka", measure.facts(facts),
            f"Medians of {args.rounds} runs of about {args.seconds} s each, in turns. A load's name is the size of its records, the number of "
            "partitions and the size of batches.", "## Targets", demands(results, ratios),
            "Profiles and analysis: [performance](../../broker-server/design/performance.md)."]
    for kind, title in TITLES.items():
        if any(LOADS[load]["kind"] == kind for load in results):
            text += ["## " + title, load_table(kind, results)]
            text += ["![latency](latency.svg)"] if kind == "latency" else ["![throughput](throughput.svg)"] if kind == "produce" else []
    text += ["## Cold start", "The load 1KiB-16p-128KiB during the warm-up, in single runs.", cold_table(warm_up)]
    if appends:
        text += ["## Log store compared with a plain file", f"```\n{appends.rstrip()}\n```"]
    others = [run["othersCpu"] for systems in results.values() for runs in systems.values() for run in runs]
    compilers = statistics.median(run["compilerCpu"] for systems in results.values() for runs in systems.values() for run in runs)
    prepared = "; Almadia's client instead sends prebuilt batches (`--prepared`)" if args.prepared else ""
    text += ["## Method", SETTINGS.format(prepared=prepared, warm=WARM, others=statistics.median(others), most=max(others),
                                          warm_cpu=COMPILER_CPU_MAX, compilers=compilers)]
    return {"versus.md": "\n\n".join(text) + "\n", "versus.json": json.dumps(results, indent=1) + "\n", **files}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3, help="runs of each load and system")
    parser.add_argument("--seconds", type=int, default=5, help="length of a run, about")
    parser.add_argument("--warm", type=int, default=300, help="longest warm-up of each system, in seconds")
    parser.add_argument("--java", default="", metavar="HOME", help="the JDK for both systems (default: the newest in /usr/lib/jvm)")
    parser.add_argument("--load", action="append", choices=LOADS, help="only these (default: all)")
    parser.add_argument("--prepared", action="store_true", help="Almadia's client sends batches that were made before, which costs it little")
    parser.add_argument("--no-log-store", dest="log_store", action="store_false", help="without the log store beside a plain file")
    parser.add_argument("--out", help="directory for the report, its charts and all figures")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    subprocess.run([measure.ALMADIA, "--version"], check=True)  # Builds with the usual JDK.
    use_java(args.java)
    loads, seconds = parts(args)
    begun = time.monotonic()
    print(f"{len(loads)} loads, {args.rounds} rounds: about {seconds / 60:.0f} minutes", flush=True)
    with tempfile.TemporaryDirectory(prefix="almadia-versus-") as directory:
        measure.need_space(directory, 20 + 10 * args.rounds)
        versus = Versus(args, directory)
        facts = {**measure.machine(directory), "Kafka": versus.systems["kafka"].version()}
        print(measure.facts(facts), flush=True)
        try:
            versus.start()
            versus.warm()
            results = {name: versus.run(name, load) for name, load in loads.items()}
        finally:
            versus.stop()
        store = log_store(directory) if args.log_store else ({}, "")
    print(f"took {(time.monotonic() - begun) / 60:.1f} minutes", flush=True)
    files = report(facts, results, versus.warm_up, store, args)
    print(files["versus.md"])
    if args.out:
        measure.write(args.out, files)


if __name__ == "__main__":
    main()
