# SPDX-License-Identifier: Apache-2.0
"""What a broker holds in its heap, by its own count and by the JVM's."""

import re
import subprocess

from cluster import QUICK_COMPILER, Cluster
from json_api import JsonApi
from languages import tool


def memory_by_bound(api: JsonApi, kind: str) -> dict[str, int]:
    """The kind is `used` or `limit`."""
    page = api.send("/metrics").decode()
    return {bound: int(float(value)) for bound, value in re.findall(rf'almadia_memory_{kind}_bytes.*bound="(.+?)".* (.+)', page)}


def describe_bounds(cluster: Cluster) -> str:
    """The bounds of which broker 1 uses 0.1 MiB or more."""
    used, limits = (memory_by_bound(JsonApi(cluster), kind) for kind in ("used", "limit"))
    return ", ".join(f"{bound.removesuffix('-memory-bytes')} {size / 2**20:.1f} of {limits[bound] >> 20} MiB"
                     for bound, size in sorted(used.items()) if size >= 2**20 / 10) or "no bound in use"


def live_heap_mib(cluster: Cluster, broker: int) -> int:
    """Stops the broker for a full collection, and leaves histogram.txt beside its log."""
    command = [tool("jcmd", "a JDK"), f"-J{QUICK_COMPILER}", str(cluster.processes[broker].pid), "GC.class_histogram"]
    histogram = subprocess.check_output(command, text=True, timeout=120)
    (cluster.directory / "histogram.txt").write_text(histogram)
    return int(histogram.split()[-1]) >> 20
