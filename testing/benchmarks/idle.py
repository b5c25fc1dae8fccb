#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Many idle partitions and 100 busy ones on three brokers: processor time, memory, failover and restart."""

import argparse
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE), str(HERE / "versus")]
import measure  # noqa: E402
from cluster import wait_until  # noqa: E402
from kafka import fetch  # noqa: E402
from kafka_cluster import KafkaCluster  # noqa: E402
from languages import class_path  # noqa: E402
from warm_client import WarmClient, use_java  # noqa: E402

BUSY = 100
PER_TOPIC = 1000
HEAP = "-Xms512m -Xmn384m -Xmx2g"


def end_offsets(cluster: KafkaCluster, topic: str) -> list[int]:
    """Waits for the leaders."""
    told = cluster.call("ConsumerService/ResolveOffsets", {"topic": topic, "position": {"latest": {}}})
    return [int(partition.get("offset", 0)) for partition in told["offsets"]]


def create(cluster: KafkaCluster, topic: str, partitions: int) -> None:
    cluster.call("TopicService/CreateTopic", {"topic": {"topic": topic, "partitions": partitions, "replicationFactor": 3}})
    end_offsets(cluster, topic)


def create_idle(cluster: KafkaCluster, partitions: int) -> None:
    """Each partition gets a record, so that a start has something to replay in it."""
    fetch()  # It compiles WarmClient.
    client = WarmClient(class_path(), "-XX:TieredStopAtLevel=1")
    try:
        for number, first in enumerate(range(0, partitions, PER_TOPIC)):
            topic, size = f"idle-{number}", min(PER_TOPIC, partitions - first)
            create(cluster, topic, size)
            client.start("almadia", "bench", "produce", "--topic", topic, "--direct", "--records", size, "--record-bytes", 100,
                         "--batch-bytes", 1, "--server", cluster.servers(), "--timeout", "30s").output()
            if 0 in end_offsets(cluster, topic):
                raise measure.Failed(f"a partition of {topic} got no record")
    finally:
        client.stop()


def await_sleep(cluster: KafkaCluster, partitions: int) -> None:
    def is_asleep() -> bool:
        time.sleep(1)
        return all((cluster.metric(broker, "almadia_shard_sleeping_groups") or 0) >= partitions for broker in cluster.ids)
    wait_until(is_asleep, "the idle partitions sleep", 300)


def idle_cpu(cluster: KafkaCluster, seconds: int) -> str:
    before = [cluster.cpu_seconds(broker) for broker in cluster.ids]
    time.sleep(seconds)
    return ", ".join(f"{100 * (cluster.cpu_seconds(broker) - start) / seconds:.1f}" for broker, start in zip(cluster.ids, before))


def resident_bytes(cluster: KafkaCluster) -> int:
    return max(cluster.rss_bytes(broker) for broker in cluster.ids)


def run(cluster: KafkaCluster, partitions: int, seconds: int) -> None:
    cluster.launch()
    create(cluster, "busy", BUSY)
    empty_bytes, begun = resident_bytes(cluster), time.monotonic()
    create_idle(cluster, partitions - BUSY)
    await_sleep(cluster, partitions)
    print(f"{partitions:,} partitions were created, written and asleep after {time.monotonic() - begun:.0f} s", flush=True)
    time.sleep(seconds)
    print(f"idle brokers, % of a core: {idle_cpu(cluster, seconds)}", flush=True)
    print(f"resident memory per replica: {(resident_bytes(cluster) - empty_bytes) / partitions / measure.KIB:.1f} KiB", flush=True)

    load = measure.bench(cluster, "produce", "--topic", "busy", "--direct", "--idempotent", "--single", "--batch-bytes", 1, "--rate", 500,
                         "--warmup", "8s", "--duration", "12s")
    time.sleep(12)
    cluster.kill(3)
    told = measure.figures(load)
    print(f"longest write across a kill: {told['latencyMs']['max']:,.0f} ms; {told['failedRecords']} records failed", flush=True)

    begun = time.monotonic()
    cluster.start(3)
    cluster.wait_ready(3, seconds=300)
    print(f"ready after the kill: {time.monotonic() - begun:.1f} s", flush=True)
    await_sleep(cluster, partitions)
    print(f"all asleep again: {time.monotonic() - begun:.1f} s", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--partitions", type=int, default=50_000, help="in all")
    parser.add_argument("--seconds", type=int, default=30, help="of rest before the idle time is measured, and of that time")
    parser.add_argument("--java", default="", metavar="HOME", help="the JDK (default: the newest in /usr/lib/jvm)")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    subprocess.run([measure.ALMADIA, "--version"], check=True)  # Builds with the usual JDK.
    use_java(args.java)
    os.environ.setdefault("ALMADIA_HEAP_OPTS", HEAP)
    os.environ["ALMADIA_MAX_PARTITIONS"] = "100000"
    with tempfile.TemporaryDirectory(prefix="almadia-idle-") as directory:
        cluster = KafkaCluster(pathlib.Path(directory))
        try:
            run(cluster, args.partitions, args.seconds)
        finally:
            cluster.stop()


if __name__ == "__main__":
    main()
