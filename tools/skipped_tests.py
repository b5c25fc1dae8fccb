#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Reads the test reports of both tiers in the last build. Prints where the time went, and names each skipped test with its reason.

Fails if a skipped test gave no reason, or if a tier has no reports.
"""

import collections
import pathlib
import re
import sys
from xml.etree import ElementTree

TOP = pathlib.Path(__file__).resolve().parent.parent
SLOWEST_CLASSES = 20
TIERS = {"unit": "surefire-reports", "integration": "failsafe-reports"}


def reason(skipped: ElementTree.Element) -> str:
    """A disabled test has a message; a failed assumption has its exception."""
    text = skipped.get("message") or skipped.text or ""
    first = text.strip().partition("\n")[0]
    return re.sub(r"^(\S+Exception:? ?)?(Assumption failed: )?(assumption is not true)?", "", first)


def print_times(suites: dict[pathlib.Path, ElementTree.Element]) -> None:
    """Classes run beside each other, so a module takes less time than the sum of its classes."""
    modules = collections.defaultdict(list)
    classes = []
    for report, suite in suites.items():
        module, seconds = str(report.parents[2].relative_to(TOP)), float(suite.get("time", "0").replace(",", ""))
        modules[module].append((seconds, len(suite.findall("testcase"))))
        classes.append((seconds, module, suite.get("name", "").rpartition(".")[2]))
    print(f"{'MODULE':20}{'TESTS':>7}  SECONDS OF ITS CLASSES")
    for module, times in modules.items():
        print(f"{module:20}{sum(tests for _, tests in times):7}  {sum(seconds for seconds, _ in times):7.0f}")
    print(f"\nThe {SLOWEST_CLASSES} slowest classes, in seconds:")
    for seconds, module, name in sorted(classes, reverse=True)[:SLOWEST_CLASSES]:
        print(f"{seconds:7.0f}  {module:20}{name}")
    print()


def main() -> None:
    cases: list[ElementTree.Element] = []
    for tier, folder in TIERS.items():
        suites = {report: ElementTree.parse(report).getroot() for report in sorted(TOP.glob(f"**/target/{folder}/TEST-*.xml"))}
        found = [case for suite in suites.values() for case in suite.iter("testcase")]
        if not found:
            sys.exit(f"skipped_tests: there are no reports of {tier} tests; run `mvn verify` first")
        print(f"{len(found)} {tier} tests\n")
        print_times(suites)
        cases += found
    skips = [(f"{case.get('classname', '').rpartition('.')[2]}.{case.get('name')}", reason(skipped))
             for case in cases for skipped in case.iter("skipped")]
    for name, why in skips:
        print(f"NOT CHECKED: {name}: {why or 'no reason given'}")
    print(f"{len(skips)} of {len(cases)} tests were skipped")
    if not all(why for _, why in skips):
        sys.exit("skipped_tests: each skipped test must say what the machine lacks")


if __name__ == "__main__":
    main()
