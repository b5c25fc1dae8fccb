# SPDX-License-Identifier: Apache-2.0
"""Faults of disks that need no root."""

import pathlib
import struct
import subprocess

from cluster import TOP, demand

SOURCE = TOP / "testing/chaos/src/main/resources/dev/almadia/chaos/site/faults.c"
ROUND_MAGIC = b"ALMAROUN"


class BadDisk:
    """Delays what a process with `variables` writes below `data`, by the library of the chaos tool."""

    def __init__(self, directory: pathlib.Path, data: pathlib.Path) -> None:
        library, self.page = directory / "faults.so", directory / "faults.page"
        subprocess.run(["cc", "-shared", "-fPIC", "-O1", "-o", library, SOURCE, "-ldl", "-lpthread"], check=True)
        self.page.touch()
        self.set()
        self.variables = {"LD_PRELOAD": str(library), "CHAOS_PAGE": str(self.page), "CHAOS_DATA": str(data.resolve())}

    def set(self, hangs: bool = False, delay_ms: int = 0) -> None:
        # The process has mapped the file, so it must not be truncated.
        with self.page.open("r+b") as page:
            page.write(struct.pack("=3q", 0, hangs, delay_ms * 1000).ljust(4096, b"\0"))


def damage_journal(data: pathlib.Path, text: str) -> None:
    """Destroys the header of the round with this text. A start would correct one bit, or get past damage in a record."""
    files = [file for file in data.glob("journal/*.journal") if text.encode() in file.read_bytes()]
    demand(files, f"no journal in {data} has {text}")
    for file in files:
        content = file.read_bytes()
        with file.open("r+b") as journal:
            journal.seek(content.rindex(ROUND_MAGIC, 0, content.index(text.encode())))
            journal.write(bytes(len(ROUND_MAGIC)))
