#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures each of Almadia's interfaces in turns with its peer. The exit code is 1 if a row fails or misses its aim.

  testing/benchmarks/survey/run.py 'py-*' cli-help
  testing/benchmarks/survey/run.py --scale 0.01 --warm 0 --rounds 1     # a trial, whose figures say nothing
"""

import argparse
import collections
import fnmatch
import pathlib
import signal
import statistics
import subprocess
import sys
import tempfile
import traceback
from typing import Any, Callable, Iterator

HERE = pathlib.Path(__file__).resolve().parent
sys.path += [str(HERE.parent), str(HERE.parent / "versus")]
import measure  # noqa: E402
import broker_rows  # noqa: E402
import cli_rows  # noqa: E402
import client_rows  # noqa: E402
import http_rows  # noqa: E402
import schema_rows  # noqa: E402
import search_rows  # noqa: E402
from row import Figure, Figures, NotInstalled, Row  # noqa: E402
from stage import Stage  # noqa: E402

# Each group of rows has a new broker, with these options of its stage.
GROUPS: list[tuple[Callable[[Stage], Iterator[Row]], dict[str, Any]]] = [
    (client_rows.rows, {"has_tls": True}), (cli_rows.rows, {}), (http_rows.rows, {}), (schema_rows.rows, {}),
    (search_rows.rows, {"heap": search_rows.BROKER_HEAP}), (broker_rows.rows, {})]
FAILED, MISSED, NOT_COMPARED, PASSED = "failed", "missed the aim", "not compared", "passed"


def shown(name: Figure, value: float) -> str:
    if name == "writes":
        return f"{value:.3g}"
    factor, unit = (1, "s") if value >= 0.1 else (1e3, "ms") if value >= 1e-4 else (1e6, "µs")
    return f"{value * factor:.3g} {unit}"


def describe(row: Row, side: str, runs: list[Figures]) -> str:
    """The medians. The figure that is compared comes first, with its range."""
    values = [run[row.by] for run in runs]
    others = [f"{name} {shown(name, measure.median(runs, name))}" for name in runs[0] if name != row.by]
    first = f"{row.by} {shown(row.by, statistics.median(values))} ({shown(row.by, min(values))} to {shown(row.by, max(values))})"
    return f"    {side:16} {', '.join([first, *others])}"


def take_turns(row: Row, rounds: int) -> tuple[dict[str, list[Figures]], dict[str, str]]:
    """Returns the runs of the sides that are installed, and what the others lack. Each second round is reversed."""
    runs: dict[str, list[Figures]] = {side: [] for side in row.sides}
    lacks = {}
    for number in range(rounds):
        for side in list(runs)[::-1 if number % 2 else 1]:
            try:
                runs[side].append(row.sides[side]())
            except NotInstalled as missing:
                lacks[side] = str(missing)
                del runs[side]
    return runs, lacks


def survey(row: Row, warm: int, rounds: int) -> str:
    """Prints the row, and returns its verdict."""
    try:
        runs, lacks = take_turns(row, warm + rounds)
    except Exception:
        print(f"{row.name}: {FAILED}\n{traceback.format_exc(limit=-1)}", flush=True)
        return FAILED
    medians = [measure.median(each[warm:], row.by) for each in runs.values()]
    verdict, summary = (NOT_COMPARED, NOT_COMPARED) if lacks else (PASSED, "no peer")
    if len(medians) == 2:
        ratio = medians[0] / medians[1] if medians[1] > 0 else float("inf")
        verdict = MISSED if row.aim and ratio > row.aim else PASSED
        summary = f"{ratio:.2f}" + (f", {'MISSES' if verdict == MISSED else 'meets'} the aim of {row.aim}" if row.aim else "")
    print(f"{row.name}, for each {row.unit}: {summary}", *(describe(row, side, each[warm:]) for side, each in runs.items()),
          *(f"    {side:16} needs {name}, which is not installed" for side, name in lacks.items()), sep="\n", flush=True)
    return verdict


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("patterns", nargs="*", default=["*"], metavar="PATTERN", help="only the rows whose names match")
    parser.add_argument("--list", action="store_true", help="print the names of the rows")
    parser.add_argument("--rounds", type=int, default=3, help="counted runs of each side")
    parser.add_argument("--warm", type=int, default=1, help="earlier runs, which do not count")
    parser.add_argument("--scale", type=float, default=1, help="a factor for the numbers of records, calls and topics")
    parser.add_argument("--release", metavar="COMMAND", help="bin/almadia of an earlier release, as a peer for the CLI's start")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    verdicts = collections.defaultdict(list)
    with tempfile.TemporaryDirectory(prefix="almadia-survey-") as place:
        stages = [Stage(pathlib.Path(place, str(number)), args.scale, args.release, **options)
                  for number, (_, options) in enumerate(GROUPS)]
        groups = [[row for row in rows(stage) if any(fnmatch.fnmatch(row.name, pattern) for pattern in args.patterns)]
                  for (rows, _), stage in zip(GROUPS, stages)]
        names = [row.name for rows in groups for row in rows]
        if unknown := [pattern for pattern in args.patterns if not fnmatch.filter(names, pattern)]:
            parser.error(f"no row matches {unknown[0]}; --list prints their names")
        if args.list:
            return print(*names, sep="\n")
        subprocess.run([measure.ALMADIA, "--version"], check=True)  # A checkout builds itself.
        print(measure.facts(measure.machine(place)), end="\n\n", flush=True)
        for stage, rows in zip(stages, groups):
            with stage:
                for row in rows:
                    verdicts[survey(row, args.warm, args.rounds)].append(row.name)
    print(f"\n{len(verdicts[PASSED])} of {len(names)} rows passed")
    for verdict in filter(verdicts.get, (NOT_COMPARED, MISSED, FAILED)):
        print(f"{verdict}:", *verdicts[verdict])
    sys.exit(bool(verdicts[MISSED] or verdicts[FAILED]))


if __name__ == "__main__":
    main()
