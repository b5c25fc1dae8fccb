#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs random programs of the clients' public verbs on a real broker. A seed gives one program for each client.

grammar.py has the words of a program, trial.py runs one, and oracle.py judges it.
A seed or a program's line repeats its inputs and steps, but not the timing.
"""

import argparse
import os
import pathlib
import shlex
import signal
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor

from jobs import TOP, Cluster, Failed, JsonApi, driver_of, use_quick_compiler
from grammar import CLIENTS, Program, draw, parse
from trial import Trial

PROGRAMS_AT_ONCE = 6


class Run:
    def __init__(self, cluster: Cluster, clients: set[str], checkout: pathlib.Path) -> None:
        self.cluster, self.checkout = cluster, checkout
        self.drivers = {client: driver_of(client, cluster.directory, "ProgramsDriver", "programs_driver", checkout) for client in clients}
        self.trials: list[Trial] = []

    def attempt(self, number: int, origin: str, program: Program) -> str:
        """Returns the report of a failure, or nothing."""
        command, environment = self.drivers[program.client]
        trial = Trial(JsonApi(self.cluster), self.cluster.directory / f"program-{number}", program, command,
                      {**environment, "ALMADIA_SERVER": self.cluster.servers()})
        self.trials.append(trial)
        try:
            trial.run()
        except (Failed, OSError) as failed:
            options = ["--program", str(program), *(["--checkout", str(self.checkout)] if self.checkout != TOP else [])]
            report = (f"FAILED: {origin}: {program}\n  {failed}\n"
                      f"  repeat it with: {shlex.join(['clients/conformance/programs.py', *options])}")
            print(f"{report}\n  {trial.describe()}", flush=True)
            return report
        finally:
            trial.close()
        print(f"passed: {origin}: {program}", flush=True)
        return ""

    def attempt_all(self, programs: list[tuple[str, Program]]) -> list[str]:
        threads = ThreadPoolExecutor(PROGRAMS_AT_ONCE)
        try:
            return list(filter(None, threads.map(self.attempt, range(len(programs)), *zip(*programs))))
        finally:
            # After a signal, the running trials fail as soon as their members are gone.
            threads.shutdown(wait=False, cancel_futures=True)
            for trial in self.trials:
                trial.close()


def program_of(text: str) -> Program:
    try:
        return parse(text)
    except ValueError as error:
        raise argparse.ArgumentTypeError(f"{error}; grammar.py describes the words") from None


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seed", type=int, default=int.from_bytes(os.urandom(4), "big"), help="the first seed")
    parser.add_argument("--count", type=int, default=1, help="how many seeds run, from the first one on")
    parser.add_argument("--clients", nargs="+", choices=CLIENTS, default=CLIENTS)
    parser.add_argument("--program", type=program_of, action="append", help="runs this line in place of the seeds; repeatable")
    parser.add_argument("--checkout", type=pathlib.Path, default=TOP, help="the built checkout whose clients run")
    args = parser.parse_args()
    if args.count < 1:
        parser.error("--count must be at least 1")
    seeds = range(args.seed, args.seed + args.count)
    programs = [("given", program) for program in args.program or ()]
    programs = programs or [(f"seed {seed}", draw(seed, client)) for seed in seeds for client in args.clients]
    use_quick_compiler()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with tempfile.TemporaryDirectory(prefix="almadia-programs-") as folder, Cluster(folder, 1) as cluster:
        cluster.start()
        run = Run(cluster, {program.client for _, program in programs}, args.checkout.resolve())
        cluster.wait_ready()
        if failures := run.attempt_all(programs):
            sys.exit("\n".join([*failures, f"programs: {len(failures)} of {len(programs)} failed"]))
        print(f"programs: all {len(programs)} passed")


if __name__ == "__main__":
    main()
