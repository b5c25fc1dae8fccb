# SPDX-License-Identifier: Apache-2.0
"""The long run's command line and loop. It runs the parts that have not yet passed on this tree, and records their passes."""

import argparse
import fcntl
import fnmatch
import math
import os
import pathlib
import random
import shlex
import signal
import subprocess
import sys
import time
from typing import Callable

import passed
from parts import Outcome, Verdict, exit_code, run_part, table
from progress import Pass, load, save
from source_tree import PASSED, read_tree

LOGS = pathlib.Path("target/long-run")
PROGRESS = LOGS / "progress.json"
LOCK = LOGS / "lock"
# The limit ends a part that hangs. The chaos plan ci needs half an hour on two cores.
PART_SECONDS_MAX = 40 * 60
# What --oldest expects of a part that has never passed.
UNMEASURED_SECONDS = 10 * 60
NAMED_FILES_MAX = 3

# The command of each part for a seed.
Parts = Callable[[int], dict[str, list[str]]]


def count(number: int, thing: str) -> str:
    return f"{number} {thing}{'' if number == 1 else 's'}"


def time_left(names: list[str], last: dict[str, passed.LastPass]) -> str:
    unknown = sum(name not in last for name in names)
    minutes = math.ceil(sum(last[name].seconds for name in names if name in last) / 60)
    measured = f"about {count(minutes, 'minute')} for {count(len(names) - unknown, 'part')}"
    unmeasured = f"unknown for {count(unknown, 'part')} without a measured time"
    return "time left: " + (measured if not unknown else unmeasured if unknown == len(names) else f"{measured}, and {unmeasured}")


class Run:
    """One run in the checkout that is the working directory."""

    def __init__(self, parts: Parts, names: list[str], seed: int | None, again: bool) -> None:
        new_seed = random.randrange(1 << 31) if seed is None else seed
        self.tree = read_tree(pathlib.Path.cwd())
        self.progress = load(PROGRESS, self.tree.digest if self.tree else None, new_seed)
        self.known = parts(0).keys()
        self.last = passed.read()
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
                self.outcomes[name] = Outcome(Verdict.PASSED_EARLIER, earlier.seconds, earlier.summary)
            else:
                self.due.append(name)
                self.progress.passes.pop(name, None)

    def print_list(self) -> None:
        history = passed.History(pathlib.Path.cwd())
        missed = [name for name in self.commands if self.progress.misses.get(name, "") > self.last_date(name)]
        stale = [name for name in self.commands if name in missed or history.is_stale(self.last.get(name))]
        width = max(map(len, self.commands))
        print(f"{'PART':{width}}  {'':5}  {'LAST PASS':{passed.DESCRIPTION_WIDTH}}  COMMAND")
        for name, command in self.commands.items():
            shown = shlex.join(command) if name in self.due else f"{self.progress.passes[name].command}  # passed earlier"
            last = history.describe(self.last.get(name))
            print(f"{name:{width}}  {'stale' if name in stale else '':5}  {last:{passed.DESCRIPTION_WIDTH}}  {shown}")
        print(time_left(self.due, self.last))
        if missed:
            print(f"not passed in their last run here: {', '.join(missed)}")
        print(f"stale: {len(stale)} of {count(len(self.commands), 'part')}, without a valid pass on {history.wanted}")

    def run(self, prepare: Callable[[], None], lock: int, oldest_minutes: float | None) -> None:
        deadline = time.monotonic() + (math.inf if oldest_minutes is None else oldest_minutes * 60)
        if not self.tree:
            print(f"long-run: git does not list the sources, or one cannot be read, so no part is skipped, and {PASSED} gets no pass")
        elif not self.tree.commit:
            print(f"long-run: {PASSED} gets the passes only when you have committed these sources, and run this again")
        self.publish([name for name, each in self.progress.passes.items() if each.date > self.last_date(name)])
        if skipped := len(self.commands) - len(self.due):
            print(f"long-run: {count(skipped, 'part')} passed earlier on this tree; --again runs all")
        if not self.due:
            return
        if oldest_minutes is not None:
            # A miss counts like a pass here. Otherwise a part that never passes would take the time of each run.
            self.due.sort(key=lambda name: max(self.last_date(name), self.progress.misses.get(name, "")))
            # Only the parts that begin count for the result.
            self.outcomes = {}
        left = self.due
        if self.fitting(left, deadline):
            print(time_left(self.fitting(left, deadline), self.last), flush=True)
            prepare()
            save(PROGRESS, self.progress)
        while planned := self.fitting(left, deadline):
            name, done = planned[0], len(self.due) - len(left)
            left = [each for each in left if each != name]
            print(f"[{done + 1}/{done + len(planned)}] {shlex.join(self.commands[name])}", flush=True)
            self.outcomes[name] = Outcome.not_run()
            self.record(name, run_part(self.commands[name], LOGS / name, PART_SECONDS_MAX, held=(lock,)))
            print(f"  {self.outcomes[name].verdict.value}: {self.outcomes[name].summary}", flush=True)
            if planned := self.fitting(left, deadline):
                print(f"  {time_left(planned, self.last)}", flush=True)
        if left:
            print(f"long-run: the time was too short for {count(len(left), 'part')}")

    def last_date(self, name: str) -> str:
        """Never is the empty text, which sorts first."""
        return self.last[name].date if name in self.last else ""

    def fitting(self, names: list[str], deadline: float) -> list[str]:
        """The parts that are expected to end by the deadline if they run in this order. A part that is too long yields to the next."""
        seconds_left, fitting = deadline - time.monotonic(), []
        for name in names:
            seconds = self.last[name].seconds if name in self.last else UNMEASURED_SECONDS
            if seconds <= seconds_left:
                fitting.append(name)
                seconds_left -= seconds
        return fitting

    def record(self, name: str, outcome: Outcome) -> None:
        if outcome.verdict == Verdict.PASSED and name in self.progress.failures:
            outcome = outcome._replace(summary=f"(FAILED before, with seed {self.progress.failures[name]}) {outcome.summary}")
        self.outcomes[name] = outcome
        self.watch_tree()
        if outcome.verdict != Verdict.PASSED:
            self.progress.misses[name] = passed.now()
        if outcome.verdict == Verdict.PASSED and not self.change:
            command = shlex.join(self.commands[name])
            self.progress.passes[name] = Pass(self.seeds[name], command, outcome.summary, passed.now(), math.ceil(outcome.seconds))
            self.publish([name])
        if outcome.verdict == Verdict.FAILED and not self.change:
            self.progress.failures[name] = self.seeds[name]
        save(PROGRESS, self.progress)

    def publish(self, names: list[str]) -> None:
        """Records these passes of this tree, if a commit has exactly this tree."""
        if self.tree and self.tree.commit:
            passes = self.progress.passes
            new = {name: passed.LastPass(self.tree.commit, passes[name].date, passes[name].seconds) for name in names}
            self.last.update(new)
            try:
                passed.update(new, self.known, draft=LOGS / PASSED.name)
            except (OSError, passed.Damaged) as problem:
                print(f"long-run: {PASSED} cannot be updated ({problem}); the next run on this tree tries again")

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
    parser.add_argument("--list", action="store_true", help="print each part's last pass and its command, and run nothing")
    parser.add_argument("--oldest", type=float, metavar="MINUTES", help="run the parts that passed longest ago and fit in this time")
    parser.add_argument("--again", action="store_true", help="also run the parts that have passed, with a new seed unless one is given")
    parser.add_argument("--seed", type=int, help="of the faults; an even seed runs chaos with security. A pass with another does not count")
    args = parser.parse_args()
    if args.oldest is not None and (args.list or not args.oldest > 0):
        parser.error("--oldest takes more than 0 minutes, and no --list")
    known = list(parts(0))
    for pattern in args.patterns:
        if not fnmatch.filter(known, pattern):
            parser.error(f"there is no part '{pattern}'; --list prints them")
    names = list(dict.fromkeys(name for pattern in args.patterns or ["*"] for name in fnmatch.filter(known, pattern)))
    try:
        if args.list:
            Run(parts, names, args.seed, args.again).print_list()
            return 0
        lock = take_lock()
        run = Run(parts, names, args.seed, args.again)
    except passed.Damaged as problem:
        sys.exit(f"long-run: {problem}")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        run.run(prepare, lock, args.oldest)
    except subprocess.CalledProcessError as problem:
        sys.exit(f"long-run: no part was run, because `{shlex.join(problem.cmd)}` failed")
    except KeyboardInterrupt:
        print("\nlong-run: interrupted" + ("; a run without --again resumes" if run.tree else ""))
    # If no part has begun in the given time, the run has proved nothing.
    run.outcomes = run.outcomes or {name: Outcome.not_run() for name in run.due}
    print(f"\n{table(run.outcomes, run.seeds)}\n{run.change}".rstrip())
    return exit_code(run.outcomes.values())
