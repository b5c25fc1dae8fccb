#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Checks docs/client-contract.md: the same scenarios run against each client, on real brokers, directly and behind load balancers.

A style is a client with a loop, or with a handler. `go` is the example on plain stubs. members.py describes the drivers.
"""

import argparse
import contextlib
import functools
import os
import pathlib
import random
import signal
import sys
import tempfile
import traceback
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Callable, ContextManager, Iterator, Mapping

from jobs import Cluster, Failed, JsonApi, driver_of, use_quick_compiler
from contract import Contract
from members import Driver, GoDriver
from outages import FAULTS, Outages, try_stranger
from routes import ROUTES, open_route

STYLES = [f"{client}-{way}" for client in ("java", "python", "asyncio", "node") for way in ("loop", "handler")] + ["go"]
SCENARIOS = [*Contract.SCENARIOS, *(name for names in FAULTS.values() for name in names), "stranger"]
QUICK = ["exception", "stopped", "close", "seek", "rewind", "revocation", "at_most_once", "exactly_once", "reconnect", "mixed"]
SCENARIOS_AT_ONCE = 16
SUMMARY_LINE_CHARACTERS = 300


class Run:
    def __init__(self, folder: pathlib.Path, styles: list[str], scenarios: list[str], seed: int) -> None:
        self.folder, self.styles, self.scenarios, self.seed = folder, styles, scenarios, seed
        self.commands = {client: driver_of(client, folder, "MembersDriver", "members_driver")
                         for client in {style.split("-")[0] for style in styles} - {"go"}}
        self.failures: dict[str, str] = {}

    def driver(self, cluster: Cluster, style: str) -> Driver:
        client = style.split("-")[0]
        return GoDriver(cluster) if client == "go" else Driver(cluster, client, *self.commands[client])

    def attempt(self, name: str, step: Callable[[], object]) -> None:
        """A failure does not keep the other scenarios from running."""
        try:
            if name not in self.failures:
                step()
        except Exception as error:
            self.failures[name] = str(error) if isinstance(error, Failed) else repr(error)
            print(f"{name} FAILED: {error if isinstance(error, Failed) else traceback.format_exc()}", flush=True)

    def summary(self) -> str:
        """One line for each failure. A long line loses its middle, because a list may differ at its end."""
        lines = [f"  {name}: {' '.join(why.split())}" for name, why in self.failures.items()]
        half = SUMMARY_LINE_CHARACTERS // 2
        cut = [line if len(line) <= SUMMARY_LINE_CHARACTERS else f"{line[:half + 30]} ... {line[35 - half:]}" for line in lines]
        return "\n".join([*cut, f"conformance: {len(lines)} scenarios failed with seed {self.seed}"])

    def together(self, steps: Mapping[str, Callable[[], object]]) -> None:
        with ThreadPoolExecutor(SCENARIOS_AT_ONCE) as threads:
            list(threads.map(self.attempt, steps, steps.values()))

    def try_route(self, cluster: Cluster, route: str) -> None:
        servers, api = open_route(cluster, route), JsonApi(cluster)
        shared = {style.split("-")[0]: style for style in self.styles}
        drivers = {client: self.driver(cluster, style) for client, style in shared.items()}

        tried: set[str] = set()

        def scenarios_of(names: list[str]) -> dict[str, Callable[[], Any]]:
            made = {(name, style): Outages(api, f"{route}.{style}.{name}", style, servers, drivers[style.split("-")[0]], self.seed)
                    for name in names for style in self.styles if name in self.scenarios and Outages.applies(name, style, cluster)}
            tried.update(scenario.name for scenario in made.values())
            return {scenario.name: getattr(scenario, name) for (name, _), scenario in made.items()}

        self.together(scenarios_of(Contract.SCENARIOS))
        for fault, names in FAULTS.items():
            if scenarios := scenarios_of(names):
                self.meet(fault(cluster, list(drivers.values())), scenarios)
        print(f"{route}: {len(tried - self.failures.keys())} of {len(tried)} scenarios passed", flush=True)
        for driver in drivers.values():
            driver.close()

    def meet(self, fault: ContextManager[None], scenarios: dict[str, Callable[[], Any]]) -> None:
        """The scenarios meet the fault together. Each has a part before it, in it and after it."""
        parts = {name: functools.partial(next, begin(), None) for name, begin in scenarios.items()}
        self.together(parts)
        with fault:
            self.together(parts)
        self.together(parts)


@contextlib.contextmanager
def started(folder: pathlib.Path, count: int) -> Iterator[Cluster]:
    with Cluster(folder, count) as cluster:
        cluster.start()
        cluster.wait_ready()
        yield cluster


def names_of(text: str, known: list[str]) -> list[str]:
    if unknown := set(text.split(",")) - set(known):
        raise argparse.ArgumentTypeError(f"unknown: {', '.join(sorted(unknown))}")
    return text.split(",")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for flag, known in ("--styles", STYLES), ("--only", SCENARIOS), ("--routes", ROUTES):
        parser.add_argument(flag, type=functools.partial(names_of, known=known), help=f"of {','.join(known)}")
    parser.add_argument("--seed", type=int, default=int.from_bytes(os.urandom(4), "big"), help="of the mixed scenario")
    parser.add_argument("--quick", action="store_true", help="one broker, a route that the seed draws, the main scenarios, and no Go")
    args = parser.parse_args()
    routes = args.routes or ([random.Random(args.seed).choice(ROUTES)] if args.quick else ROUTES)
    print(f"seed {args.seed}", flush=True)
    use_quick_compiler()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with tempfile.TemporaryDirectory(prefix="almadia-consumers-") as folder:
        styles = args.styles or [style for style in STYLES if style != "go" or not args.quick]
        run = Run(pathlib.Path(folder), styles, args.only or (QUICK if args.quick else SCENARIOS), args.seed)
        with started(run.folder / "cluster", 1 if args.quick else 3) as cluster:
            for route in routes:
                run.try_route(cluster, route)
        if "stranger" in run.scenarios:
            with started(run.folder / "stranger", 1) as stranger:
                senders = [style for style in styles if style.endswith("-loop")]
                run.attempt("stranger", lambda: try_stranger(stranger, run.folder / "own", senders, run.driver))
        if run.failures:
            sys.exit(run.summary())


if __name__ == "__main__":
    main()
