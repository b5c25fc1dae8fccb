# SPDX-License-Identifier: Apache-2.0
"""Kafka Streams: an application that restores its state from a compacted changelog, and the programs of its system tests."""

import argparse
import functools

from cluster import TOP, demand
from kafka_cluster import KafkaCluster, Program, demand_same, run_kcat, wait_for
from kafka_connect import CONNECT_VERSION
from kafka_jars import LOGGER, artifact, jars, java
from kafka_java import OLDER_VERSION

WORDS = 50
ROUND = 200
SMOKE_TOPICS = "echo data fk min min-suppressed min-raw max sum sws-raw sws-suppressed dif cnt avg wcnt tagg".split()
EOS_TOPICS = "data echo min sum repartition max cnt".split()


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


def system_test(cluster: KafkaCluster, class_path: str, main: str, name: str, command: str) -> Program:
    """Starts a program of Kafka's system tests. Its state directory is named like it."""
    settings = cluster.directory / f"{name}.properties"
    settings.write_text(f"bootstrap.servers={cluster.bootstrap()}\nstate.dir={cluster.directory / name}\nreplication.factor=3\n"
                        "processing.guarantee=exactly_once_v2\nsession.timeout.ms=10000\n")
    return cluster.spawn(name, java(class_path, f"org.apache.kafka.streams.tests.{main}", settings, command))


def wait_processing(program: Program) -> Program:
    seen = len(program.lines())
    wait_for(lambda: any("processed" in line for line in program.lines()[seen:]), f"{program.name} processes records", program, seconds=240)
    return program


def has_checked_transactions(driver: Program) -> bool:
    """The driver lists all output partitions, and then removes each one that has no open transaction."""
    words = [line.split()[0] for line in driver.lines() if " at position " in line]
    removed = words.count("Removing")
    listed = len(words) - removed - words.count("Retry")
    return 0 < removed == listed


def streams_smoke(cluster: KafkaCluster, _: argparse.Namespace) -> str:
    cluster.launch()
    for topic in SMOKE_TOPICS:
        cluster.create_topic(topic, 5)
    class_path = jars(LOGGER, artifact("kafka-clients") + ":test-fixtures",
                      *(artifact("kafka-streams") + kind for kind in ("", ":test", ":test-fixtures")))
    start = functools.partial(system_test, cluster, class_path, "StreamsSmokeTest")
    processor = start("processor-0", "process")
    wait_for(lambda: any("-> RUNNING" in line for line in processor.lines()), "the first processor runs", processor)
    driver = start("driver", "run")
    for number in range(2):
        wait_processing(processor)
        cluster.bounce(number)
        processor.kill()
        processor = start(f"processor-{number + 1}", "process")
    # After its last record, the driver reads each partition's end and then its committed end. It fails with "larger than topic
    # endOffset" if a commit falls in between. So no processor runs during that check, and the next one does the remaining work.
    wait_processing(processor).terminate()
    wait_for(lambda: has_checked_transactions(driver), "the driver finds no open transaction", driver, seconds=300)
    start("processor-3", "process")
    lines = driver.finish(600)
    demand("SUCCESS" in lines, f"the driver says:\n{driver.tail()}")
    return "StreamsSmokeTest verifies all results; 2 brokers and 2 processors were killed"


def streams_eos(cluster: KafkaCluster, _: argparse.Namespace) -> str:
    cluster.launch()
    for topic in EOS_TOPICS:
        cluster.create_topic(topic, 5)
    class_path = jars(LOGGER, *(artifact("kafka-streams", OLDER_VERSION) + kind for kind in ("", ":test")))
    start = functools.partial(system_test, cluster, class_path, "StreamsEosTest")
    driver = start("driver", "run")
    processors = [start(f"processor-{number}", "process-complex") for number in range(2)]
    for number in range(2):
        wait_processing(processors[number])
        cluster.bounce(number)
        processors[number].kill()
        processors[number] = wait_processing(start(f"processor-{number}", "process-complex"))
    # Kafka's verifier throws a NullPointerException for a partition of "data" or "repartition" without a committed offset.
    wait_for(lambda: len(cluster.call("GroupService/GetCommittedOffsets", {"group": "EosTest"}).get("offsets", [])) == 2 * 5,
             "every input partition has a committed offset", *processors)
    driver.terminate()
    for processor in processors:
        processor.terminate()
    verifier = start("verifier", "verify-complex")
    demand("ALL-RECORDS-DELIVERED" in verifier.finish(600), f"the verifier says:\n{verifier.tail()}")
    return "StreamsEosTest verifies all results; 2 brokers and 2 processors were killed"
