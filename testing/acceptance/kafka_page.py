# SPDX-License-Identifier: Apache-2.0
"""Reads the recipes and the table of versions in docs/kafka.md."""

import re
import textwrap

from cluster import TOP, demand

PAGE = TOP / "docs/kafka.md"


def section(heading: str) -> str:
    return PAGE.read_text().partition(f"\n### {heading}\n")[2].partition("\n#")[0]


def blocks(heading: str, count: int) -> list[str]:
    found = re.findall(r"(?m)(?:^    .*\n)+", section(heading))
    demand(len(found) == count, f"'{heading}' has {len(found)} blocks of commands, and this part runs {count}")
    return [textwrap.dedent(block) for block in found]


def listed_versions() -> dict[str, str]:
    return dict(re.findall(r"(?m)^\| (.+?) \| (\d.*?) \|", section("Tested programs")))
