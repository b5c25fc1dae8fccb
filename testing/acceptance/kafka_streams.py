# SPDX-License-Identifier: Apache-2.0
"""A Kafka Streams application restores its state from a compacted changelog."""

import argparse

from cluster import TOP, demand
from kafka_cluster import KafkaCluster, demand_same, run_kcat, wait_for
from kafka_connect import CONNECT_VERSION
from kafka_jars import LOGGER, artifact, jars, java

WORDS = 50
ROUND = 200


def streams(cluster: KafkaCluster, args: argparse.Namespace) -> str:
    cluster.launch()
    cluster.create_topic("words", 2)
    class_path = jars(LOGGER, artifact("kafka-streams", CONNECT_VERSION))
    source = TOP / "testing/acceptance/kafka-programs/Counts.java"
    removed = 0
    for start in range(3):
        run_kcat(cluster.bootstrap(), "-P", "-t", "words", "-K:", text="".join(f"word{number}:x\n" for number in range(WORDS)) * ROUND)
        program = cluster.spawn(f"counts-{start}", java(class_path, source, cluster.bootstrap(), cluster.directory / f"state-{start}"))
        wait_for(lambda: len(program.lines()) >= WORDS * ROUND, "all words are counted", program)
        program.terminate()
        counts = range(start * ROUND + 1, (start + 1) * ROUND + 1)
        demand_same(program.lines(), (f"word{number} {count}" for number in range(WORDS) for count in counts), f"counts of start {start}")
        removed += cluster.compact("counts-totals-changelog")
    demand(removed == 3 * WORDS * ROUND - WORDS, f"compaction removed {removed} records")
    return f"the counts are exact after two restores from a changelog that lost {removed} of {3 * WORDS * ROUND} records"
