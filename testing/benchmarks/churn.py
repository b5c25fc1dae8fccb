#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The start of a broker after many topics were created and deleted, beside that of a new one."""

import argparse
import http.client
import json
import pathlib
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE), str(HERE / "versus")]
import measure  # noqa: E402
from cluster import Cluster, demand  # noqa: E402
from warm_client import use_java  # noqa: E402

CONNECTIONS = 32


def churn(cluster: Cluster, numbers: range) -> None:
    connection = http.client.HTTPConnection("127.0.0.1", cluster.http[1], timeout=120)
    for number in numbers:
        name = f"topic-{number}"
        for method, request in (("CreateTopic", {"topic": {"topic": name, "partitions": 1}}), ("DeleteTopic", {"topic": name})):
            connection.request("POST", f"/almadia.v1.TopicService/{method}", json.dumps(request), {"content-type": "application/json"})
            response = connection.getresponse()
            body = response.read()
            demand(response.status == 200, f"{method} of {name}: {body!r}")
    connection.close()


def start_seconds(cluster: Cluster) -> float:
    """Starts the broker, and kills it when it is ready."""
    begun = time.monotonic()
    cluster.start()
    cluster.wait_ready(seconds=300)
    seconds = time.monotonic() - begun
    cluster.kill(1)
    return seconds


def run(new: Cluster, used: Cluster, topics: int, rounds: int) -> None:
    start_seconds(new)
    used.start()
    used.wait_ready()
    begun = time.monotonic()
    with ThreadPoolExecutor(CONNECTIONS) as pool:
        list(pool.map(lambda first: churn(used, range(first, topics, CONNECTIONS)), range(CONNECTIONS)))
    print(f"{topics:,} topics were created and deleted in {time.monotonic() - begun:.0f} s", flush=True)
    used.kill(1)
    pairs = [(start_seconds(new), start_seconds(used)) for _ in range(rounds)]
    print("starts after kill -9, new and used:", ", ".join(f"{first:.2f} and {second:.2f} s" for first, second in pairs))
    print(f"median ratio: {statistics.median(second / first for first, second in pairs):.2f}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--topics", type=int, default=100_000)
    parser.add_argument("--rounds", type=int, default=5, help="starts of each broker, in turns")
    parser.add_argument("--java", default="", metavar="HOME", help="the JDK (default: the newest in /usr/lib/jvm)")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    subprocess.run([measure.ALMADIA, "--version"], check=True)  # Builds with the usual JDK.
    use_java(args.java)
    with tempfile.TemporaryDirectory(prefix="almadia-churn-") as directory:
        new, used = (Cluster(f"{directory}/{name}", count=1) for name in ("new", "used"))
        try:
            run(new, used, args.topics, args.rounds)
        finally:
            new.stop()
            used.stop()


if __name__ == "__main__":
    main()
