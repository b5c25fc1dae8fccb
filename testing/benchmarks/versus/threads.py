# SPDX-License-Identifier: Apache-2.0
"""The processor time of the brokers' threads, and the rate at which a single thread would limit a broker."""

import collections
import os
import re
import statistics

import measure
from warm_client import thread_files

# Processor seconds by process, thread and the thread's name.
Times = dict[tuple[int, str, str], float]

MICROS, COUNT = "threadMicros ", "threadCount "
# The table leaves out threads with a smaller share of a broker's time.
SHARE_MIN = 0.02


def times(pids: list[int]) -> Times:
    found = {}
    for pid in pids:
        for stat in thread_files([pid], "stat"):
            head, fields = stat.rsplit(")", 1)
            thread, name = head.split(" (", 1)
            found[pid, thread, name] = sum(map(int, fields.split()[11:13])) / os.sysconf("SC_CLK_TCK")
    return found


def figures(before: Times, after: Times, records: int) -> dict[str, float]:
    """The µs for a record and the number of threads, by name, on the broker where they are highest. Compilers are left out."""
    sums: dict[tuple[int, str], float] = collections.defaultdict(float)
    for key, seconds in after.items():
        pid, _, name = key
        if "CompilerThre" not in name:
            pool = re.sub(r"^almadia-(\d+-)?|[-#\d]+$", "", name)
            sums[pid, MICROS + pool] += (seconds - before.get(key, 0)) * 1e6 / records
            sums[pid, COUNT + pool] += 1
    highest: dict[str, float] = {}
    for (_, field), value in sums.items():
        highest[field] = max(value, highest.get(field, 0))
    return {field: round(value, 4) for field, value in highest.items() if highest[field.replace(COUNT, MICROS)] > 0}


def rows(runs: list[dict[str, float]]) -> list[list[str]]:
    names = {field.removeprefix(MICROS) for run in runs for field in run if field.startswith(MICROS)}
    micros = {name: statistics.median(run.get(MICROS + name, 0) for run in runs) for name in names}
    counts = {name: max(run.get(COUNT + name, 0) for run in runs) for name in names}
    return [[f"`{name}`", f"{counts[name]:.0f}", f"{each:.2f}", f"{1e6 / each:,.0f}" if counts[name] == 1 else ""]
            for name, each in sorted(micros.items(), key=lambda item: -item[1]) if each > SHARE_MIN * sum(micros.values())]


def section(results: dict[str, dict[str, list[dict[str, float]]]]) -> list[str]:
    return ["## Almadia's threads",
            "The time is that of one broker, for each record of the cluster. The last column is calculated: at that rate of the cluster, a "
            "thread that exists only once would fill a core. Linux shortens the names. `peers`, `clien` and `kafka` are event loops, of "
            "which a broker has one for every two processors.",
            measure.table(["load", "system", "thread", "threads", "µs for a record", "fills a core at, records/s"],
                          [[name, who, *row] for name, systems in results.items()
                           for who, runs in systems.items() if who.startswith("almadia") for row in rows(runs)])]
