# SPDX-License-Identifier: Apache-2.0
"""The Java that both systems get, and client JVMs that outlive their runs."""

import contextlib
import os
import pathlib
import re
import subprocess
import time
from typing import Iterator

from cluster import Failed

CLASSES = pathlib.Path(__file__).resolve().parent / "target" / "classes"
ENDED = "tool ended with "
# The same for the clients of both systems.
OPTIONS = ["-Xms768m", "-Xmx768m", "-Xmn512m", "-XX:+UseParallelGC", "-XX:+UseTransparentHugePages", "--enable-native-access=ALL-UNNAMED"]


def use_java(home: str) -> None:
    """Gives this Java to all later processes. An empty name selects the newest in /usr/lib/jvm."""
    installed = [(int(version), str(release.parent)) for release in pathlib.Path("/usr/lib/jvm").glob("*/release")
                 for version in re.findall(r'JAVA_VERSION="(\d+)', release.read_text())]
    if home or installed:
        os.environ["JAVA_HOME"] = home or max(installed)[1]
    if "JAVA_HOME" in os.environ:
        os.environ["PATH"] = f"{os.environ['JAVA_HOME']}/bin:{os.environ['PATH']}"


def thread_files(pids: list[int], name: str) -> Iterator[str]:
    """The content of one file in /proc for each thread of these processes."""
    for path in (path for pid in pids for path in pathlib.Path(f"/proc/{pid}/task").glob(f"*/{name}")):
        with contextlib.suppress(OSError):  # The thread has ended.
            yield path.read_text()


def compiler_seconds(pids: list[int]) -> float:
    """Processor time of the JIT compilers in these JVMs."""
    threads = (stat.rsplit(")", 1) for stat in thread_files(pids, "stat"))
    return sum(sum(map(int, fields.split()[11:13])) for name, fields in threads if "CompilerThre" in name) / os.sysconf("SC_CLK_TCK")


def arguments(load: dict[str, object]) -> list[str]:
    """A load as Producers.java takes it."""
    return [f"{name}={value}" for name, value in load.items()]


class WarmClient:
    """Runs one tool at a time; see WarmClient.java."""

    def __init__(self, class_path: str, *options: str) -> None:
        self.command = ["java", *OPTIONS, *options, "-cp", f"{class_path}:{CLASSES}", "WarmClient"]
        self.launch()

    def launch(self) -> None:
        self.process = subprocess.Popen(self.command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.is_busy = False
        self.lines: list[str] = []
        # When the tool printed its last line, in seconds since 1970.
        self.last = 0.0

    def start(self, *command: object) -> "WarmClient":
        self.lines, self.is_busy = [], True
        print(*command, sep="\t", file=self.process.stdin, flush=True)
        return self

    def wait_for(self, text: str) -> None:
        for line in self.process.stdout or ():
            self.is_busy = not line.startswith(ENDED)
            if text in line:
                return
            self.lines.append(line)
            self.last = time.time()
            if not self.is_busy:
                break
        raise Failed("a load tool failed:\n" + "".join(self.lines))

    def output(self) -> str:
        self.wait_for(ENDED + "0")
        return "".join(self.lines)

    def latencies(self) -> dict[str, float]:
        """What a Pacer has printed, in milliseconds."""
        return dict(zip(("p50", "p99", "p99.9", "max"), (int(micros) / 1000 for micros in self.output().splitlines()[-1].split())))

    def end_producers(self) -> dict[str, float]:
        """Ends a run of Producers.java, and returns its figures."""
        print(file=self.process.stdin, flush=True)
        latencies = self.latencies()
        records, rate = self.lines[-2].split()
        return {**latencies, "records": int(records), "rate": float(rate)}

    def recover(self) -> None:
        """Replaces the JVM if its tool has not ended."""
        if self.is_busy:
            self.stop()
            self.launch()

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()
