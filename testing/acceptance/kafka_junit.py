# SPDX-License-Identifier: Apache-2.0
"""Integration tests of Kafka Streams and Connect, unchanged. A class of ours stands in for the one that would start Kafka."""

import argparse

from kafka_cluster import KafkaCluster
from kafka_connect import CONNECT_VERSION
from kafka_expectations import Expectations
from kafka_jars import LOGGER, artifact, compiled, jars, java
from kafka_java import OLDER_VERSION

TESTING = ["org.junit.jupiter:junit-jupiter:5.13.4", "org.junit.platform:junit-platform-launcher:1.13.4", "org.hamcrest:hamcrest:3.0",
           "org.mockito:mockito-core:5.20.0", LOGGER]
SECONDS_MAX = 1_380


def with_tests(version: str, *names: str) -> list[str]:
    return [artifact(name, version) + classifier for name in names for classifier in ("", ":test")]


def run_class(clusters: list[KafkaCluster], libraries: str, stand_in: str, name: str, listing: str) -> str:
    home = clusters[0].directory
    class_path = compiled(home, libraries, "kafka-suites/embedded/ClassTests.java", f"kafka-suites/embedded/{stand_in}.java")
    expected = Expectations(listing)
    options = ["-ea", f"-Dalmadia.clusters={' '.join(cluster.bootstrap() for cluster in clusters)}", f"-Djava.io.tmpdir={home}",
               "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"]
    lines = clusters[0].spawn("tests", java(class_path, *options, "suites.ClassTests", name, *expected.selected())).finish(SECONDS_MAX)
    problems = {test: problem for test, _, problem in (line.partition(" ") for line in lines)}
    expected.demand_complete(problems)
    expected.check(problems)
    return expected.summary(problems)


def streams_tests(cluster: KafkaCluster, _: argparse.Namespace) -> str:
    for environment in cluster.environments.values():
        environment |= {"ALMADIA_KAFKA_SESSION_TIMEOUT_MIN_MS": "0", "ALMADIA_KAFKA_TRANSACTION_TIMEOUT_MAX_MS": str(2**31 - 1)}
    cluster.launch()
    libraries = jars(*TESTING, *with_tests(OLDER_VERSION, "kafka-streams", "kafka-clients", "kafka-server-common"))
    return run_class([cluster], libraries, "EmbeddedKafkaCluster", "org.apache.kafka.streams.integration.EosIntegrationTest",
                     "streams-tests.txt")


def connect_tests(cluster: KafkaCluster, _: argparse.Namespace) -> str:
    """The tests ask for clusters of one broker, and one of them for two such clusters."""
    libraries = jars(*TESTING, *with_tests(CONNECT_VERSION, "connect-runtime", "kafka-clients"),
                     artifact("kafka-test-common-runtime", CONNECT_VERSION))
    clusters = []
    try:
        for name in "first", "second":
            clusters.append(KafkaCluster(cluster.directory / name, 1))
            clusters[-1].launch()
        return run_class(clusters, libraries, "KafkaClusterTestKit",
                         "org.apache.kafka.connect.integration.ExactlyOnceSourceIntegrationTest", "connect-tests.txt")
    finally:
        for each in clusters:
            each.stop()
