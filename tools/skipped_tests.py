#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Names each test that the last `mvn verify` skipped, with its reason. Fails if a test gave none, or if there are no reports."""

import pathlib
import re
import sys
from xml.etree import ElementTree

TOP = pathlib.Path(__file__).resolve().parent.parent


def reason(skipped: ElementTree.Element) -> str:
    """A disabled test has a message; a failed assumption has its exception."""
    text = skipped.get("message") or skipped.text or ""
    first = text.strip().partition("\n")[0]
    return re.sub(r"^(\S+Exception:? ?)?(Assumption failed: )?(assumption is not true)?", "", first)


def main() -> None:
    cases = [case for report in sorted(TOP.glob("**/target/surefire-reports/TEST-*.xml"))
             for case in ElementTree.parse(report).iter("testcase")]
    skips = [(f"{case.get('classname', '').rpartition('.')[2]}.{case.get('name')}", reason(skipped))
             for case in cases for skipped in case.iter("skipped")]
    for name, why in skips:
        print(f"NOT CHECKED: {name}: {why or 'no reason given'}")
    print(f"{len(skips)} of {len(cases)} tests were skipped")
    if not cases or not all(why for _, why in skips):
        sys.exit("skipped_tests: Maven must have left its reports, and each skipped test must say what the machine lacks")


if __name__ == "__main__":
    main()
