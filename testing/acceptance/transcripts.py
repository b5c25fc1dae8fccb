# SPDX-License-Identifier: Apache-2.0
"""Reads the `console` blocks of a manual page, and compares the output that they show with that of a run."""

import re
from typing import Iterator, NamedTuple

BLOCK = re.compile(r"(?ms)^(?:<!-- (?P<mark>[^\n]*) -->\n+)?```(?P<language>\w*)\n(?P<body>.*?)^```$")
COMMAND = re.compile(r"(?m)^\$ ((?:.*\\\n)*.*)\n((?:(?!\$ ).*\n)*)")
SHOWN_LINES_MAX = 24
OMITTED = "…"
# A word with a digit is a number, a time, an address or an id. Its unit may change with it.
VARIABLE = re.compile(r"[\w.,:+/=-]*\d[\w.,:+/=-]*(?: (?:[KMG]i?B|B|bytes|ms|s|min)\b)?")


class File(NamedTuple):
    name: str
    content: str


class Command(NamedTuple):
    line: str
    shown: list[str]
    # Where the shown output lies in the page.
    span: tuple[int, int]
    varies: bool

    def exit_code(self) -> int:
        return int(self.line.partition("# exits with ")[2] or 0)

    def missing_from(self, output: list[str]) -> list[str]:
        """The shown lines that the output lacks. Partitions print in any order, and a slow run adds lines about waiting."""
        shapes = set(map(shape, output))
        return [] if self.varies else [line for line in self.shown if line not in ("", OMITTED) and shape(line) not in shapes]


def shape(line: str) -> str:
    """A number alone on its line is a result, so it must match."""
    return line.strip() if line.strip().isdigit() else " ".join(VARIABLE.sub("N", line).split())


def cluster_of(page: str) -> str:
    mark = re.search(r"<!-- cluster: (\w+) -->", page)
    return mark[1] if mark else "plain"


def steps(page: str) -> Iterator[File | Command]:
    for block in BLOCK.finditer(page):
        mark = block["mark"] or ""
        if mark.startswith("file: "):
            yield File(mark.removeprefix("file: "), block["body"])
        elif block["language"] == "console":
            for command in COMMAND.finditer(page, *block.span("body")):
                yield Command(command[1], command[2].splitlines(), command.span(2), mark == "output varies")


def with_outputs(page: str, outputs: list[tuple[Command, list[str]]]) -> str:
    for command, lines in reversed(outputs):
        shown = lines if len(lines) <= SHOWN_LINES_MAX else [*lines[:SHOWN_LINES_MAX - 1], OMITTED]
        page = page[:command.span[0]] + "".join(line + "\n" for line in shown) + page[command.span[1]:]
    return page
