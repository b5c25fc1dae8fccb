#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Finds incidents in the logs of brokers, which outlive a kill as no counter does.

  testing/acceptance/incidents.py DIRECTORY     prints those below it; exits with 1 if there is one, or if there is no log
"""

import itertools
import pathlib
import re
import sys
from typing import Collection, Iterator

# The message in the text and JSON formats. A caller's error says "under incident".
INCIDENT = re.compile(r'(?<!under )incident [0-9a-f]{8} in (.*?)(?:, after \d+ like it|"|$)')
# `chaos cluster` and `chaos exec` delete their brokers' logs, and report these problems on standard error.
CHAOS_PROBLEM = re.compile(r"chaos: broker(-\d+\.log: incident| \d+ ended by itself)")
# A cluster writes these lines into a log that brokers of several versions share.
RELEASE_BEGINS = "--- a broker of an earlier release starts\n"
RELEASE_ENDS = "--- a broker of this version starts\n"
# Some checks delete their logs, so a failure quotes the top of the stack trace.
QUOTED_LINES = 8
LINE_CHARACTERS_MAX = 1500


def logs_below(directory: pathlib.Path) -> list[pathlib.Path]:
    """Also those of shells, pods and demos that ran brokers. RocksDB and Kafka name their data files NUMBER.log."""
    return sorted(path for path in directory.rglob("*") if path.suffix in (".log", ".err") and not path.stem.isdigit() and path.is_file())


def incidents_in(log: pathlib.Path, provoked: Collection[str]) -> Iterator[str]:
    """Yields the first incident of each place in the code."""
    first: dict[str, int] = {}
    is_release = False
    with log.open(encoding="utf-8", errors="replace") as lines:
        for number, line in enumerate(lines):
            if not is_release and (incident := INCIDENT.search(line)) and incident[1] not in provoked:
                first.setdefault(incident[1], number)
            # A killed broker may have left half a line.
            if line.endswith((RELEASE_BEGINS, RELEASE_ENDS)):
                is_release = line.endswith(RELEASE_BEGINS)
        for place, number in first.items():
            lines.seek(0)
            quoted = (line.rstrip()[:LINE_CHARACTERS_MAX] for line in itertools.islice(lines, number, number + QUOTED_LINES))
            yield "\n    ".join([f"a broker had an incident in {place}: {log}:{number + 1}", *quoted])


def incidents_below(directory: pathlib.Path, provoked: Collection[str] = ()) -> list[str]:
    return [incident for log in logs_below(directory) for incident in incidents_in(log, provoked)]


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    directory = pathlib.Path(sys.argv[1])
    if not logs_below(directory):
        sys.exit(f"there is no log below {directory}")
    sys.exit("\n".join(incidents_below(directory)) or None)


if __name__ == "__main__":
    main()
