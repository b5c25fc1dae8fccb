#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Brokers of two or more builds, or with other settings or options of the JVM, under the same loads in turns.

A side is a checkout or an unpacked distribution, optionally followed by JVM options and broker settings with commas. Each side has
the client of its own build, so a side may be the previous release.

  testing/benchmarks/compare.py . ../before
  testing/benchmarks/compare.py . .,-XX:+UseG1GC
  testing/benchmarks/compare.py .,scrub-interval-ms=0 .,scrub-interval-ms=1000 --stored 2 --load 5000/s-16p
"""

import argparse
import pathlib
import signal
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE), str(HERE / "versus")]
import measure  # noqa: E402
from almadia import Almadia  # noqa: E402
from kafka import KafkaClients, fetch  # noqa: E402
from kafka_port import KafkaPort  # noqa: E402
from measure import median, table  # noqa: E402
from turns import LOADS, PUBLISHED_SECONDS, Turns  # noqa: E402
from warm_client import WarmClient, use_java  # noqa: E402

USUAL = ("1KiB-16p-128KiB", "1KiB-1000p-128KiB", "500/s-1p", "5000/s-16p", "cached-16p")
FIELDS = {"rate": ("records/s", ",.0f"), "p50": ("p50 ms", ".2f"), "p99": ("p99 ms", ".1f"), "brokerMsPerMb": ("brokers' CPU ms/MB", ",.2f"),
          "wakeUpsPerMb": ("wake-ups/MB", ",.1f"), "diskShare": ("MB read from the disk/MB", ",.1f"),
          "debtShare": ("in no segment", ".0%")}


def side_of(text):
    """The command of a build, options of its JVM, and its settings as environment variables."""
    directory, *more = text.split(",")
    options = " ".join(option for option in more if option.startswith("-"))
    settings = [setting.partition("=") for setting in more if not setting.startswith("-")]
    variables = {"ALMADIA_" + key.replace("-", "_").upper(): value for key, _, value in settings}
    for command in (pathlib.Path(directory, name).resolve() for name in ("bin/almadia", "almadia")):
        if command.is_file():
            return text, str(command), options, variables
    raise argparse.ArgumentTypeError(f"{directory} is no build of Almadia: it has neither almadia nor bin/almadia")


def store(side: Almadia, gigabytes: float) -> None:
    """Writes records that stay for the whole run: half in payload files, and half in table files."""
    for name, batch in (("payloads", 128 << 10), ("tables", 8 << 10)):
        load = {**LOADS["1KiB-16p-128KiB"], "batch": batch}
        side.create(f"stored-{name}", load["partitions"], True)
        side.produce(f"stored-{name}", load, int(gigabytes * 1e9 / 2 / load["record"]))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("sides", nargs="+", type=side_of, metavar="DIRECTORY[,OPTION...]")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=4, help="length of a run, about")
    parser.add_argument("--write-seconds", type=int, default=0, metavar="SECONDS",
                        help=f"least length of a run that writes at full speed; a figure for publication needs {PUBLISHED_SECONDS}")
    parser.add_argument("--warm", type=int, default=150, help="longest warm-up of each side, in seconds; 0 leaves only each load's own")
    parser.add_argument("--load-warm", type=int, metavar="SECONDS", help="longest warm-up of each side before each load")
    parser.add_argument("--stored", type=float, default=0, metavar="GB", help="records that each broker holds during all loads")
    parser.add_argument("--java", default="", metavar="HOME", help="the JDK for all sides (default: the newest in /usr/lib/jvm)")
    parser.add_argument("--load", action="append", choices=LOADS, help=f"only these (default: {', '.join(USUAL)})")
    parser.add_argument("--quick", action="store_true", help="short warm-ups")
    parser.add_argument("--kafka-load", action="append", default=[], choices=LOADS, help="then these, through the Kafka ports")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    for command in {command for _, command, _, _ in args.sides}:
        subprocess.run([command, "--version"], check=True)  # Builds with the usual JDK.
    use_java(args.java)
    fetch()
    with tempfile.TemporaryDirectory(prefix="almadia-compare-") as place:
        measure.need_space(place, (15 + round(3 * args.stored)) * len(args.sides))
        sides = {f"{number}: {text}": Almadia(f"{place}/{number}", command=command, jvm_options=options, variables=variables)
                 for number, (text, command, options, variables) in enumerate(args.sides, 1)}
        clients = KafkaClients(f"{place}/kafka", [], [WarmClient(fetch()) for _ in range(2)], tuned=True)
        ports = {who + ", Kafka port": KafkaPort(side, clients) for who, side in sides.items()}
        turns = Turns({**sides, **ports}, args.rounds, args.seconds, args.quick, args.load_warm, args.write_seconds)
        try:
            for side in sides.values():
                side.start()
            for who in sides:
                if args.stored:
                    store(turns.switch_to(who), args.stored)
                if args.warm:
                    turns.warm(who, args.warm)
            results = {name: turns.run(name, LOADS[name], list(sides)) for name in args.load or USUAL}
            for name in args.kafka_load:
                results.setdefault(name, {}).update(turns.run(name, LOADS[name], list(ports)))
        finally:
            for side in (*sides.values(), *clients.clients):
                side.stop()
    print(table(["load", "side", *(heading for heading, _ in FIELDS.values())],
                [[name, who, *(format(median(runs, field), form) if field in runs[0] else "" for field, (_, form) in FIELDS.items())]
                 for name, by_side in results.items() for who, runs in by_side.items()]))


if __name__ == "__main__":
    main()
