# SPDX-License-Identifier: Apache-2.0
"""What a row of the survey is."""

import dataclasses
import shutil
from typing import Callable, Literal

# Processor time of the client or the broker and wall time, in seconds, and writes of the broker's journal.
Figure = Literal["client", "broker", "wall", "writes"]
Figures = dict[Figure, float]
Side = Callable[[], Figures]


class NotInstalled(Exception):
    """A side lacks its program. The message names it."""


@dataclasses.dataclass(frozen=True)
class Row:
    """Its ratio is the first side's figure divided by the second one's. The ratio must not exceed the aim."""

    name: str
    unit: str
    sides: dict[str, Side]
    by: Figure = "client"
    aim: float | None = None


def installed(program: str) -> str:
    if not shutil.which(program):
        raise NotInstalled(program)
    return program
