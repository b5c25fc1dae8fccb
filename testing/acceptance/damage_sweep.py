#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Damages each part of each stored file in four ways, and judges what real brokers make of it. See docs/damage-sweep.md.

  testing/acceptance/damage_sweep.py                         all cells
  testing/acceptance/damage_sweep.py 'single/log-*/eio'      the cells that match LAYOUT/PART/FAULT
  testing/acceptance/damage_sweep.py --resume --write-page   the cells that have not passed; then it writes the page's tables

Each cell's last result and log stay in target/damage-sweep. The exit code is 1 if a cell has failed.
"""

import argparse
import concurrent.futures
import fnmatch
import pathlib
import random
import re
import shutil
import signal
import sys
import tempfile
import time
import traceback
from typing import Iterator

from cluster import TOP, Failed
from damage.cell import CELLS, FAULTS, LAYOUTS, Cell
from damage.parts import PARTS
from damage.rig import Rig, build
from damage.template import Template
from incidents import incidents_in

RESULTS = TOP / "target/damage-sweep"
PAGE = TOP / "docs/damage-sweep.md"
FAILED = "FAILED"
NOT_RUN = "not run"


def file_of(cell: str, suffix: str) -> pathlib.Path:
    return RESULTS / (cell.replace("/", "_") + suffix)


def outcome_of(cell: str) -> str:
    return file_of(cell, ".txt").read_text().splitlines()[0] if file_of(cell, ".txt").exists() else NOT_RUN


def write_page() -> None:
    lines = []
    for name, layout in LAYOUTS.items():
        lines += [f"### {layout.title}", "", f"| damaged part | {' | '.join(FAULTS.values())} |", "|---" * (len(FAULTS) + 1) + "|"]
        lines += [f"| {PARTS[part].title} | {' | '.join(outcome_of(f'{name}/{part}/{fault}') for fault in FAULTS)} |"
                  for part in PARTS if f"{name}/{part}/bit" in CELLS]
        lines.append("")
    PAGE.write_text(re.sub(r"(?s)(?<=<!-- outcomes -->\n).*(?=<!-- end of outcomes -->)", "\n".join(["", *lines, ""]), PAGE.read_text()))


class Sweep:
    """Most of a cell's time is waiting, so several rigs take cells from one list."""

    def __init__(self, cells: list[str], directory: pathlib.Path, patience_seconds: float) -> None:
        self.cells: Iterator[str] = iter(cells)
        self.directory, self.patience_seconds = directory, patience_seconds
        self.templates: dict[Rig, dict[int, Template]] = {}

    def run(self, rigs: int) -> None:
        build(self.directory)
        with concurrent.futures.ThreadPoolExecutor(rigs) as threads:
            try:
                for worker in [threads.submit(self.work) for _ in range(rigs)]:
                    worker.result()
            finally:
                self.cells = iter(())
                for rig in list(self.templates):
                    rig.close()

    def work(self) -> None:
        rig: Rig | None = None
        while cell := next(self.cells, None):
            if not rig or rig.process.poll() is not None:
                rig = Rig(self.directory, self.directory / f"rig-{CELLS.index(cell)}")
                self.templates[rig] = {}
            began = time.monotonic()
            result = self.try_cell(rig, cell)
            log = shutil.copy(rig.log, file_of(cell, ".log"))
            rig.log.write_bytes(b"")
            if incidents := list(incidents_in(log, ())):
                result = "\n    ".join([FAILED, *incidents, result])
            file_of(cell, ".txt").write_text(result + "\n")
            print(f"{cell:32} {time.monotonic() - began:3.0f} s  {result}", flush=True)

    def try_cell(self, rig: Rig, cell: str) -> str:
        brokers, templates = LAYOUTS[cell.split("/")[0]].brokers, self.templates[rig]
        rig.ids = list(range(1, brokers + 1))
        try:
            if brokers not in templates:
                templates[brokers] = Template(rig)
            result = Cell(cell, templates[brokers], self.patience_seconds).run()
        except (Failed, OSError, LookupError, ValueError) as problem:
            rig.note(traceback.format_exc())
            result = f"{FAILED}\n    {problem}"
        try:
            rig.stop(*rig.ids)
        except (Failed, OSError) as problem:
            rig.close()
            result = f"{FAILED}\n    {problem}, after: {result}"
        rig.sectors.clear()
        return result


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("patterns", nargs="*", default=["*"], metavar="PATTERN")
    parser.add_argument("--list", action="store_true", help="only print the cells with their last results")
    parser.add_argument("--resume", action="store_true", help="leave out the cells that passed when they last ran")
    parser.add_argument("--sample", type=int, metavar="N", help="run only N of the cells")
    parser.add_argument("--seed", type=int, help="draws the sample; default: a fresh one")
    parser.add_argument("--jobs", type=int, default=8, help="cells that run at once, each in a JVM of its own")
    parser.add_argument("--patience", type=float, default=90, metavar="SECONDS", help="how long a cluster may take to heal")
    parser.add_argument("--write-page", action="store_true", help="write the last results of all cells into the page")
    args = parser.parse_args()
    for pattern in args.patterns:
        if not fnmatch.filter(CELLS, pattern):
            parser.error(f"no cell matches {pattern}; --list prints them")
    cells = [cell for cell in CELLS if any(fnmatch.fnmatch(cell, pattern) for pattern in args.patterns)
             and (not args.resume or outcome_of(cell) in (FAILED, NOT_RUN))]
    if args.sample:
        cells = random.Random(args.seed).sample(cells, min(args.sample, len(cells)))
    if args.list:
        print("\n".join(f"{cell:32} {outcome_of(cell)}" for cell in cells))
    else:
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
        RESULTS.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(prefix="almadia-damage-") as directory:
            Sweep(cells, pathlib.Path(directory), args.patience).run(args.jobs)
    if args.write_page:
        write_page()
    failed = sum(outcome_of(cell) == FAILED for cell in cells)
    print(f"damage-sweep: {failed} of {len(cells)} cells failed; logs are in {RESULTS}")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
