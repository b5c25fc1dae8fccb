# SPDX-License-Identifier: Apache-2.0
"""What the Python programs share: their options, their records, and the clock. See ../programs.py."""

import contextlib
import itertools
import pathlib
import sys
import time
from typing import Iterator

NAME = sys.argv[1]
OPTIONS = dict(word.split("=", 1) for word in sys.argv[2:])
COUNT = int(OPTIONS["count"])
EACH = int(OPTIONS.get("each", 1))
SPREAD = int(OPTIONS.get("spread", 0))
INPUT, OUTPUT, GROUP = (OPTIONS.get(name, "") for name in ("input", "output", "group"))
HEADERS = dict(pair.split(":") for pair in OPTIONS["headers"].split(",")) if "headers" in OPTIONS else {}
SAMPLE = [line.split(b"\t") for line in pathlib.Path(OPTIONS["sample"]).read_bytes().splitlines()]


def records(count: int = COUNT) -> Iterator[list[bytes]]:
    """Pairs of key and value."""
    return itertools.islice(itertools.cycle(SAMPLE), count)


@contextlib.contextmanager
def measured() -> Iterator[None]:
    print("ready", flush=True)
    sys.stdin.readline()
    began = time.process_time()
    yield
    print(time.process_time() - began, flush=True)
