# SPDX-License-Identifier: Apache-2.0
"""A topic with a limit in bytes, written as fast as it goes: space comes back, and who is overtaken is told."""

import json
import os
import re
import subprocess
import time

from cluster import demand

TOPIC = "orders"

# What a replica may take on disk, beside what it is to keep.
SHARE_MAX = 1.2

UNITS = {"KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30}


def size(text):
    number, unit = re.fullmatch(r"(\d+)(KiB|MiB|GiB)", text).groups()
    return int(number) * UNITS[unit]


def disk_bytes(cluster, broker):
    """All that is in the broker's directory, by kind of file."""
    used = {"tables": 0, "payloads": 0, "journal": 0, "rest": 0}
    for folder, _, names in os.walk(cluster.directory / f"data-{broker}"):
        for name in names:
            kind = {".sst": "tables", ".payloads": "payloads", ".journal": "journal"}.get(os.path.splitext(name)[1], "rest")
            try:
                used[kind] += os.stat(os.path.join(folder, name)).st_size
            except FileNotFoundError:
                pass  # it went meanwhile
    return used


def log_start(cluster):
    return int(cluster.partitions(TOPIC)[0].get("logStartOffset", 0))


def retention(cluster, args):
    limit = size(args.limit)
    cluster.start()
    cluster.wait_ready()
    cluster.cli("topics", "create", TOPIC, "--partitions", "1", "--replication-factor", "3",
                "--config", f"retention.bytes={args.limit}")
    cluster.wait_healthy()
    # The reader starts before the load, which could overtake it within seconds.
    cluster.cli("bench", "produce", "--topic", TOPIC, "--records", "2000")
    read = len(cluster.cli("consume", TOPIC, "--offset", "start", "--count", "1000", "-f", "%o\\n").stdout.split())
    seconds = int(60 * args.minutes)
    load = cluster.popen("bench", "produce", "--topic", TOPIC, "--record-bytes", "1024", "--batch-bytes", "256KiB",
                         "--direct", "--producers", "2", "--duration", f"{seconds}s", "-o", "json",
                         stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    cluster.helpers.append(load)
    worst = {b: 0 for b in cluster.ids}
    started = told = time.monotonic()
    while load.poll() is None:
        time.sleep(1)
        used = {b: disk_bytes(cluster, b) for b in cluster.ids}
        for b, kinds in used.items():
            worst[b] = max(worst[b], sum(kinds.values()))
        if time.monotonic() - told >= 15:
            told = time.monotonic()
            print(f"  {told - started:4.0f} s: " + "; ".join(
                f"broker {b} {sum(kinds.values()) >> 20} MiB (tables {kinds['tables'] >> 20}, payloads {kinds['payloads'] >> 20}, journal {kinds['journal'] >> 20})"
                for b, kinds in used.items()), flush=True)
    answer = json.loads(load.stdout.read())
    written = float(answer["megabytesPerSecond"]) * 1_000_000 * seconds
    demand(written > 2 * limit, f"only {written / 2**20:.0f} MiB were written: more --minutes are needed")
    start = log_start(cluster)
    demand(start > 0, "nothing was removed")
    lost = overtaken(cluster, read, start)
    cluster.cli("partitions", "verify", TOPIC, timeout=600)
    most = max(worst.values())
    told = (f"{written / 2**30:.1f} GiB written at {float(answer['megabytesPerSecond']):.0f} MB/s with a limit of {args.limit}: "
            f"a replica took at most {most / limit:.2f} times that on disk ({most >> 20} MiB); a reader that was "
            f"overtaken was told of {lost} lost records; all replicas equal")
    demand(most <= SHARE_MAX * limit, told)
    return told


def overtaken(cluster, read, start):
    """A reader that goes on where it stopped is told how many records it has lost, and gets none behind them."""
    demand(0 < read < start, f"{read} records were read, the log starts at {start}")
    done = cluster.cli("consume", TOPIC, "--offset", str(read), "--until-end", check=False)
    lost = re.search(r"below the log start (\d+): (\d+) records were removed", done.stderr)
    demand(done.returncode != 0 and lost and not done.stdout, f"the reader was not told: {done.returncode}: {done.stderr}")
    demand(int(lost[2]) == int(lost[1]) - read, f"wrong number of lost records: {done.stderr}")
    return lost[2]
