#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Records per second of the Python and Node packages, in turns with confluent-kafka and kafkajs on the Kafka port of the same brokers."""

import argparse
import collections
import pathlib
import statistics
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parents[1] / "acceptance"))
from kafka_cluster import KafkaCluster  # noqa: E402
from languages import install_js_tools, node_environment, package_environment  # noqa: E402

PAIRS = {"python": "confluent-kafka", "node": "kafkajs"}
RECORDS = {100: 600_000, 1000: 200_000}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=3, help="after one that warms the brokers")
    args = parser.parse_args()
    install_js_tools("kafkajs")
    python, environment = package_environment()
    programs = {"python": ([python, HERE / "load.py"], environment), "node": (["node", HERE / "load.js"], node_environment())}
    rates: dict[tuple[str, int], list[list[float]]] = collections.defaultdict(list)
    with tempfile.TemporaryDirectory(prefix="almadia-rates-") as folder:
        cluster = KafkaCluster(pathlib.Path(folder))
        try:
            cluster.launch()
            for turn in range(args.rounds + 1):
                for size, ours, client in ((size, ours, client) for size in RECORDS for ours in PAIRS for client in (ours, PAIRS[ours])):
                    topic, (command, settings) = f"{client}-{size}-{turn}", programs[ours]
                    cluster.create_topic(topic, 6)
                    servers = cluster.servers() if client == ours else cluster.bootstrap()
                    lines = cluster.spawn(topic, [*command, client, servers, topic, RECORDS[size], size], env=settings).finish(600)
                    rates[client, size].append([float(word) for word in lines[-1].split()])
                    cluster.call("TopicService/DeleteTopic", {"topic": topic})
        finally:
            cluster.stop()
    for size in RECORDS:
        for ours, peer in PAIRS.items():
            for at, load in enumerate(("produce", "consume")):
                own, other = (statistics.median(run[at] for run in rates[client, size][1:]) for client in (ours, peer))
                print(f"{size:5} B {load}: {ours} {own:,.0f}, {peer} {other:,.0f} records/s: {own / other:.2f}")


if __name__ == "__main__":
    main()
