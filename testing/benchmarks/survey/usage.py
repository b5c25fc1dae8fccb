# SPDX-License-Identifier: Apache-2.0
"""Runs a command or a client program once, and measures what it and the broker use."""

import contextlib
import dataclasses
import os
import pathlib
import resource
import subprocess
import tempfile
import time
from typing import IO, Any, Callable, Iterator, Mapping, Sequence

from cluster import Failed, demand
from row import Figures
from warm_client import thread_files

SECONDS_MAX = 900


@dataclasses.dataclass(frozen=True)
class Meter:
    """Measures one broker, and the clients that use it."""

    pid: int
    journal_writes: Callable[[], float] | None = None

    def broker_seconds(self) -> float:
        """Leaves out the JIT compilers. /proc/PID/stat is too coarse for small calls, so this reads the process's clock."""
        threads = [int(stat.split()[0]) for stat in thread_files([self.pid], "stat") if "CompilerThre" in stat]
        compiling = sum(int(pathlib.Path(f"/proc/{self.pid}/task/{thread}/schedstat").read_text().split()[0]) for thread in threads)
        return time.clock_gettime(~self.pid << 3 | 2) - compiling / 1e9  # As clock_getcpuclockid(3) makes it.

    def work(self, count: int, action: Callable[[], float | None]) -> Figures:
        """The figures for each of `count` things. The action returns the client's processor time, if it has one."""
        writes = self.journal_writes() if self.journal_writes else 0
        broker, began = self.broker_seconds(), time.monotonic()
        client = action()
        figures: Figures = {"wall": time.monotonic() - began, "broker": self.broker_seconds() - broker}
        if client is not None:
            figures["client"] = client
        if self.journal_writes:
            figures["writes"] = self.journal_writes() - writes
        return {name: total / count for name, total in figures.items()}

    def command(self, count: int, words: Sequence[object], piped: pathlib.Path | None = None, lines: int | None = None,
                environment: Mapping[str, str] | None = None) -> Figures:
        """Counts the whole process and its children. It must print so many lines."""
        data = piped.read_bytes() if piped else b""
        with tempfile.TemporaryFile() as output:
            def run() -> float:
                before = children_seconds()
                with started(words, output, env=environment) as process:
                    process.communicate(data)
                return children_seconds() - before

            figures = self.work(count, run)
            output.seek(0)
            printed = sum(1 for _ in output)
        demand(lines in (None, printed), f"{text_of(words)} printed {printed} lines instead of {lines}")
        return figures

    def program(self, count: int, words: Sequence[object], environment: Mapping[str, str], beside: Callable[[], object] | None) -> Figures:
        """A client program prepares, prints a line, and waits for one. It then works, and prints its processor time."""
        with started(words, subprocess.PIPE, env=environment) as process:
            assert process.stdin and process.stdout
            orders, answers = process.stdin, process.stdout

            def answer() -> bytes:
                demand(line := answers.readline(), "it ended before its work was done")
                return line

            def run() -> float:
                os.write(orders.fileno(), b"\n")
                if beside:
                    beside()
                return float(answer())

            answer()
            return self.work(count, run)


@contextlib.contextmanager
def started(words: Sequence[object], output: IO[bytes] | int, **options: Any) -> Iterator[subprocess.Popen[bytes]]:
    """The process must end with exit code 0. `timeout` also ends its children."""
    command = ["timeout", "--kill-after=10", str(SECONDS_MAX), *map(str, words)]
    with tempfile.TemporaryFile("w+", errors="replace") as errors:
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=output, stderr=errors, **options) as process:
            try:
                yield process
                demand(process.wait() == 0, f"it ended with {process.returncode}")
            except Failed as failed:
                errors.seek(0)
                raise Failed(f"{text_of(words)}: {failed}\n{errors.read()[-1500:]}") from None
            finally:
                process.terminate()


def children_seconds() -> float:
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


def text_of(words: Sequence[object]) -> str:
    return " ".join(str(word)[:100] for word in words)
