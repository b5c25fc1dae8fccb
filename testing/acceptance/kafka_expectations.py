# SPDX-License-Identifier: Apache-2.0
"""The lists in kafka-suites/ that say what is expected of each test of an outside suite.

A heading applies to the names below it:

    [pass]                the test must pass
    [cannot] REASON       the test needs something that Almadia lacks by design, or fails with Kafka too. It counts as not passed
    [fails] REASON        the test should pass, and does not yet. It counts as not passed
    [left out] REASON     the test is never run, and is not counted
"""

import collections
import os
import pathlib
import re
from typing import Iterable, Mapping

from cluster import demand

FILES = pathlib.Path(__file__).resolve().parent / "kafka-suites"
PASS, CANNOT, FAILS, LEFT_OUT = "pass", "cannot", "fails", "left out"


class Expectations:
    def __init__(self, file: str) -> None:
        self.file = file
        self.kinds: dict[str, str] = {}
        kind = ""
        for line in (FILES / file).read_text().splitlines():
            if heading := re.fullmatch(rf"\[({PASS})\]|\[({CANNOT}|{FAILS}|{LEFT_OUT})\] .+", line):
                kind = heading[1] or heading[2]
            elif line and not line.startswith("#"):
                demand(kind and not line.startswith("[") and line not in self.kinds, f"{file}: a bad heading or a repeated name: {line}")
                self.kinds[line] = kind

    def demand_complete(self, tests: Iterable[str]) -> None:
        """Fails if the suite has a test that the list does not name."""
        unlisted = sorted(set(tests) - set(self.kinds))
        demand(not unlisted, f"{self.file} does not list: {', '.join(unlisted)}")

    def selected(self) -> list[str]:
        """The tests that must pass. The pattern in KAFKA_SUITE_TESTS chooses instead, also among those that cannot or fail."""
        if pattern := os.environ.get("KAFKA_SUITE_TESTS"):
            return [name for name, kind in self.kinds.items() if kind != LEFT_OUT and re.search(pattern, name)]
        return [name for name, kind in self.kinds.items() if kind == PASS]

    def check(self, problems: Mapping[str, str]) -> None:
        """Compares the results with the list. A test that passed has an empty problem."""
        demand(self.selected(), f"no test of {self.file} is selected")
        surprises = []
        for name in self.selected():
            problem = problems.get(name, "did not run")
            if bool(problem) != (self.kinds[name] != PASS):
                surprises.append(f"{name}: {problem or 'passes, but is not listed under [pass]'}")
        demand(not surprises, "\n    ".join([f"{len(surprises)} of {len(self.selected())} results differ from {self.file}", *surprises]))

    def summary(self, tests: Iterable[str]) -> str:
        """The counts among these tests, after `check`."""
        selected = set(self.selected())
        counts = collections.Counter("" if self.kinds[name] == PASS and name not in selected else self.kinds[name] for name in tests)
        total = sum(counts.values()) - counts[LEFT_OUT]
        possible = total - counts[CANNOT]
        unselected = f", {counts['']} not selected" if counts[""] else ""
        return (f"{counts[PASS]} of {total} pass ({100 * counts[PASS] // total} %), {counts[CANNOT]} cannot, "
                f"{counts[FAILS]} fail{unselected}; {counts[LEFT_OUT]} more are left out. "
                f"Without those that cannot: {counts[PASS]} of {possible} ({100 * counts[PASS] // max(1, possible)} %)")
