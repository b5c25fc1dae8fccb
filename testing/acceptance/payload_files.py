# SPDX-License-Identifier: Apache-2.0
"""Large records of a lasting and a short-lived topic share payload files, while brokers are killed."""

import argparse
import itertools
import random
import time

from cluster import Cluster, demand, wait_until
from retention import disk_bytes

RECORDS = 4_000
RECORD_BYTES = 60_000


def payload_files(cluster: Cluster, args: argparse.Namespace) -> str:
    cluster.flags += ["--set", "memtable-bytes=4MiB"]
    cluster.start()
    cluster.wait_ready()
    chance = random.Random(args.seed)
    records = cluster.directory / "records"
    records.write_text("".join(chance.randbytes(RECORD_BYTES // 2).hex() + "\n" for _ in range(RECORDS)))
    topics = {"lasting": "10GiB", "short": "4MiB"}
    for topic, limit in topics.items():
        cluster.cli("topics", "create", topic, "--partitions", "1", "--replication-factor", "3", "--config", f"retention.bytes={limit}")
    writers = [cluster.popen("produce", topic, "--idempotent", "w", "--file", str(records), "--rate", "80", "--timeout", "120s")
               for topic in topics]
    cluster.helpers += writers
    kills = 0
    for victims in itertools.cycle([[1], cluster.ids, [2], [3]]):
        time.sleep(chance.uniform(3, 6))
        if all(writer.poll() is not None for writer in writers):
            break
        cluster.kill(*victims)
        cluster.start(*victims)
        cluster.wait_ready()
        kills += len(victims)
    demand(all(writer.returncode == 0 for writer in writers), "a writer failed")
    cluster.wait_healthy()
    demand(all(disk_bytes(cluster, b)["payloads"] for b in cluster.ids), "a broker has no payload files")

    def most_bytes() -> int:
        return max(sum(disk_bytes(cluster, b).values()) for b in cluster.ids)

    wait_until(lambda: most_bytes() < 1.5 * RECORDS * RECORD_BYTES, "the short-lived topic's space is free", seconds=30)
    read = cluster.cli("consume", "lasting", "--offset", "start", "--until-end", "-f", "%v\\n").stdout
    demand(read == records.read_text(), "the lasting topic differs from its input")
    for topic in topics:
        cluster.cli("partitions", "verify", topic, timeout=300)
    errors = [line for log in cluster.directory.glob("broker-*.log") for line in log.read_text().splitlines() if " ERROR " in line]
    demand(not errors, f"brokers logged errors: {errors[:3]}")
    return f"{kills} kills; {len(read) >> 20} MiB are whole and in order, in at most {most_bytes() >> 20} MiB of disk; logs equal"
