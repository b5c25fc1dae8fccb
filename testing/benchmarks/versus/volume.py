# SPDX-License-Identifier: Apache-2.0
"""The disk's bytes and requests, and a cap on them like that of a cloud volume."""

import contextlib
import os
import pathlib
import re
from typing import Iterator

import measure

BYTES_PER_SECOND = 125_000_000
REQUESTS_PER_SECOND = 3_000
BROKERS = 3
# The kernel allows short bursts, so a cap counts as held up to this multiple.
OVERSHOOT_MAX = 1.05
SECTOR_BYTES = 512
COUNTS = {"writtenBytes": "bytes written", "writes": "writes", "readBytes": "bytes read", "reads": "reads"}


def device(directory: pathlib.Path) -> pathlib.Path:
    number = directory.stat().st_dev
    return pathlib.Path(f"/sys/dev/block/{os.major(number)}:{os.minor(number)}").resolve()


def counts(directory: pathlib.Path) -> dict[str, int]:
    """What the whole device has done, because the kernel's write-back belongs to no process. Empty without a block device."""
    if not device(directory).exists():
        return {}
    reads, _, read, _, writes, _, written = map(int, (device(directory) / "stat").read_text().split()[:7])
    return {"writtenBytes": written * SECTOR_BYTES, "writes": writes, "readBytes": read * SECTOR_BYTES, "reads": reads}


def cells(runs: list[dict[str, float]]) -> list[str]:
    return [format(measure.median(runs, name), ",.0f" if "Bytes" in name else ".4f") if name in runs[0] else "" for name in COUNTS]


def own_group() -> pathlib.Path:
    paths = re.findall(r":blkio:/(.*)", pathlib.Path("/proc/self/cgroup").read_text())
    return pathlib.Path("/sys/fs/cgroup/blkio", *paths)


def can_cap() -> bool:
    return os.access(own_group() / "blkio.throttle.read_bps_device", os.W_OK)


@contextlib.contextmanager
def capped(directory: pathlib.Path, pids: list[int]) -> Iterator[None]:
    """Puts each process into a throttled cgroup of its own."""
    disk = device(directory)
    number = ((disk.parent if (disk / "partition").exists() else disk) / "dev").read_text().strip()
    groups = {pid: own_group() / f"almadia-versus-{pid}" for pid in pids}
    try:
        for pid, group in groups.items():
            group.mkdir()
            for direction in ("read", "write"):
                (group / f"blkio.throttle.{direction}_bps_device").write_text(f"{number} {BYTES_PER_SECOND}")
                (group / f"blkio.throttle.{direction}_iops_device").write_text(f"{number} {REQUESTS_PER_SECOND}")
            (group / "cgroup.procs").write_text(str(pid))
        yield
    finally:
        for group in filter(pathlib.Path.exists, groups.values()):
            for member in (group / "cgroup.procs").read_text().split():
                (own_group() / "cgroup.procs").write_text(member)
            group.rmdir()


def capped_rate(run: dict[str, float], was_throttled: bool) -> tuple[float, str]:
    """The rate under the cap, and how it was found."""
    limit, cause = min((BROKERS * BYTES_PER_SECOND / max(run["writtenBytes"] + run["readBytes"], 1e-9), "bytes"),
                       (BROKERS * REQUESTS_PER_SECOND / max(run["writes"] + run["reads"], 1e-9), "requests"))
    if run["rate"] > limit * OVERSHOOT_MAX:
        return limit, f"calculated from the {cause}"
    return run["rate"], "measured" if was_throttled else "measured without the cap, and below it"


def section(results: dict[str, dict[str, dict[str, float]]], was_throttled: bool) -> list[str]:
    rows = []
    for name, systems in results.items():
        ours, _ = capped_rate(systems["almadia"], was_throttled)
        for who, run in systems.items():
            rate, how = capped_rate(run, was_throttled)
            rows.append([name, who, f"{rate:,.0f}", how, f"{run['rate']:,.0f}", f"{run['p99']:.1f}" if "p99" in run else "", *cells([run]),
                         "" if who == "almadia" else f"{ours / rate:.2f}"])
    method = ("The same brokers ran each load once more under cgroup v1. It limits reads and writes separately, and does not limit the "
              "kernel's write-back, through which Kafka writes." if was_throttled else
              "The script could not set a cap on this machine, so these are the last runs from above.")
    return ["## Under a cloud volume's cap",
            f"Each broker may use {BYTES_PER_SECOND / 1e6:.0f} MB/s and {REQUESTS_PER_SECOND:,} requests a second. {method} "
            "If a run exceeded the cap, its rate is calculated from the disk's counts, and its p99 is not that of a capped disk.",
            measure.table(["load", "system", "records/s", "how", "the run's records/s", "p99 ms", *COUNTS.values(), "Almadia / this"],
                          rows)]
