# SPDX-License-Identifier: Apache-2.0
"""The long run's command line and loop. It runs the parts that have not yet passed on this tree."""

import argparse
import fcntl
import fnmatch
import os
import pathlib
import random
import shlex
import signal
import subprocess
import sys
from typing import Callable

from parts import Outcome, Verdict, exit_code, run_part, table
from progress import Pass, count, load, save
from source_tree import read_tree

LOGS = pathlib.Path("target/long-run")
PROGRESS = LOGS / "progress.json"
LOCK = LOGS / "lock"
PART_SECONDS_MAX = 25 * 60
NAMED_FILES_MAX = 3

# The command of each part for a seed.
Parts = Callable[[int], dict[str, list[str]]]


class Run:
    """One run in the checkout that is the working directory."""

    def __init__(self, parts: Parts, names: list[str], seed: int | None, again: bool) -> None:
        new_seed = random.randrange(1 << 31) if seed is None else seed
        self.tree = read_tree(pathlib.Path.cwd())
        self.progress = load(PROGRESS, self.tree.digest if self.tree else None, new_seed)
        self.change = ""
        if again or seed is not None:
            self.progress.seed = new_seed
            self.seeds = dict.fromkeys(names, new_seed)
        else:
            # Other faults must not let a part pass that has failed.
            self.seeds = {name: self.progress.failures.get(name, self.progress.seed) for name in names}
        self.commands = {name: parts(self.seeds[name])[name] for name in names}
        self.outcomes = {name: Outcome.not_run() for name in names}
        self.due = []
        for name in names:
            earlier = self.progress.passes.get(name)
            # A part whose command has no seed has passed for every seed.
            if earlier and not again and (seed is None or earlier.command == shlex.join(self.commands[name])):
                self.seeds[name] = earlier.seed
                self.outcomes[name] = Outcome(Verdict.PASSED_EARLIER, self.progress.seconds[name], earlier.summary)
            else:
                self.due.append(name)
                self.progress.passes.pop(name, None)

    def print_list(self) -> None:
        for name, command in self.commands.items():
            shown = shlex.join(command) if name in self.due else f"{self.progress.passes[name].command}  # passed earlier"
            print(f"{name:24} {shown}")
        print(self.progress.time_left(self.due))

    def run(self, prepare: Callable[[], None], lock: int) -> None:
        if not self.tree:
            print("long-run: git does not list the sources, or one cannot be read, so no part is skipped")
        if skipped := len(self.commands) - len(self.due):
            print(f"long-run: {count(skipped, 'part')} passed earlier on this tree; --again runs all")
        if not self.due:
            return
        print(self.progress.time_left(self.due), flush=True)
        prepare()
        save(PROGRESS, self.progress)
        for done, name in enumerate(self.due):
            print(f"[{done + 1}/{len(self.due)}] {shlex.join(self.commands[name])}", flush=True)
            self.record(name, run_part(self.commands[name], LOGS / name, PART_SECONDS_MAX, held=(lock,)))
            print(f"  {self.outcomes[name].verdict.value}: {self.outcomes[name].summary}", flush=True)
            if left := self.due[done + 1:]:
                print(f"  {self.progress.time_left(left)}", flush=True)

    def record(self, name: str, outcome: Outcome) -> None:
        if outcome.verdict == Verdict.PASSED:
            self.progress.seconds[name] = outcome.seconds
            if name in self.progress.failures:
                outcome = outcome._replace(summary=f"(FAILED before, with seed {self.progress.failures[name]}) {outcome.summary}")
        self.outcomes[name] = outcome
        self.watch_tree()
        if outcome.verdict == Verdict.PASSED and not self.change:
            self.progress.passes[name] = Pass(self.seeds[name], shlex.join(self.commands[name]), outcome.summary)
        if outcome.verdict == Verdict.FAILED and not self.change:
            self.progress.failures[name] = self.seeds[name]
        save(PROGRESS, self.progress)

    def watch_tree(self) -> None:
        """After a change, parts run the old build with new scripts, or build anew. Their results hold for neither tree."""
        if self.tree and not self.change:
            now = read_tree(pathlib.Path.cwd())
            if changes := self.tree.changes(now) if now else ["they cannot be read"]:
                self.change = f"long-run: the sources changed ({', '.join(changes[:NAMED_FILES_MAX])}); results since then are not kept"
                print(self.change, flush=True)


def take_lock() -> int:
    """Each part inherits the lock, because it outlives a run that is killed."""
    LOGS.mkdir(parents=True, exist_ok=True)
    lock = os.open(LOCK, os.O_CREAT | os.O_WRONLY, 0o644)
    try:
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        sys.exit(f"long-run: another run, or a part of a killed run, is still running; `fuser -v {LOCK}` names its processes")
    return lock


def main(description: str, parts: Parts, prepare: Callable[[], None]) -> int:
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("patterns", nargs="*", metavar="PART", help="a name, or a pattern with *")
    parser.add_argument("--list", action="store_true", help="print the parts and the time that remains, and run nothing")
    parser.add_argument("--again", action="store_true", help="also run the parts that have passed, with a new seed unless one is given")
    parser.add_argument("--seed", type=int, help="of the faults; an even seed runs chaos with security. A pass with another does not count")
    args = parser.parse_args()
    known = list(parts(0))
    for pattern in args.patterns:
        if not fnmatch.filter(known, pattern):
            parser.error(f"there is no part '{pattern}'; --list prints them")
    names = list(dict.fromkeys(name for pattern in args.patterns or ["*"] for name in fnmatch.filter(known, pattern)))
    if args.list:
        Run(parts, names, args.seed, args.again).print_list()
        return 0
    lock = take_lock()
    run = Run(parts, names, args.seed, args.again)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        run.run(prepare, lock)
    except subprocess.CalledProcessError as problem:
        sys.exit(f"long-run: no part was run, because `{shlex.join(problem.cmd)}` failed")
    except KeyboardInterrupt:
        print("\nlong-run: interrupted" + ("; a run without --again resumes" if run.tree else ""))
    print(f"\n{table(run.outcomes, run.seeds)}\n{run.change}".rstrip())
    return exit_code(run.outcomes.values())
