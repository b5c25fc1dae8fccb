# SPDX-License-Identifier: Apache-2.0
"""Almadia and a real Kafka get the same requests, and must give the same answers."""

import argparse
import random
import re

from cluster import TOP, demand, free_ports
from kafka_cluster import KafkaCluster, wait_for
from kafka_expectations import Expectations
from kafka_jars import LOGGER, artifact, jars, java
from kafka_transactions import programs
from languages import tool

SEEDS = 5
SINGLE = [f"{name}=1" for name in (
    "offsets.topic.replication.factor", "offsets.topic.num.partitions", "transaction.state.log.replication.factor",
    "transaction.state.log.num.partitions", "transaction.state.log.min.isr", "share.coordinator.state.topic.replication.factor",
    "share.coordinator.state.topic.num.partitions", "share.coordinator.state.topic.min.isr")]
# The sequences create hundreds of topics, and Kafka's index files would take 20 MiB for each partition.
FOR_SEQUENCES = ["auto.create.topics.enable=false", "group.initial.rebalance.delay.ms=0", "log.index.size.max.bytes=65536",
                 "file.delete.delay.ms=1000", "log.segment.delete.delay.ms=1000"]
LOGIN = "listener.name.client.{}.sasl.jaas.config=org.apache.kafka.common.security.{}LoginModule required {};"
# `SecuredSide` has the same user and password. Kafka's own listeners have no login, so it calls itself as ANONYMOUS.
SECURED = ["authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS;User:root",
           "sasl.enabled.mechanisms=PLAIN,OAUTHBEARER,SCRAM-SHA-256,SCRAM-SHA-512", "connection.failed.authentication.delay.ms=0",
           LOGIN.format("plain", "plain.Plain", 'user_root="twin-password"'),
           LOGIN.format("oauthbearer", "oauthbearer.OAuthBearer", 'unsecuredLoginStringClaim_sub="root"'),
           LOGIN.format("scram-sha-256", "scram.Scram", ""), LOGIN.format("scram-sha-512", "scram.Scram", "")]


def start_kafka(cluster: KafkaCluster, *more: str, name: str = "kafka", protocol: str = "PLAINTEXT") -> int:
    """Starts one real Kafka broker with further settings, and returns the port for clients."""
    port, controller, own = free_ports(3)
    settings = cluster.directory / f"{name}.properties"
    settings.write_text("\n".join([
        "process.roles=broker,controller", "node.id=1", f"controller.quorum.voters=1@127.0.0.1:{controller}",
        f"listeners=CLIENT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller},BROKER://127.0.0.1:{own}",
        f"listener.security.protocol.map=CLIENT:{protocol},CONTROLLER:PLAINTEXT,BROKER:PLAINTEXT",
        "controller.listener.names=CONTROLLER", "inter.broker.listener.name=BROKER", f"log.dirs={cluster.directory}/{name}-data",
        "transaction.abort.timed.out.transaction.cleanup.interval.ms=500", *SINGLE, *more]))
    class_path = jars(LOGGER, artifact("kafka_2.13"))
    storage = java(class_path, "kafka.tools.StorageTool", "format", "-t", "YWxtYWRpYS10d2luLTAwMQ", "-c", settings)
    cluster.spawn(f"{name}-format", storage).finish()
    server = cluster.spawn(name, java(class_path, "kafka.Kafka", settings))
    wait_for(lambda: "Kafka Server started" in server.err.read_text(), "Kafka has started", server)
    return port


def fixed_requests(cluster: KafkaCluster) -> str:
    """The program `Answers` talks to a broker of the distribution."""
    cluster.launch()
    ports = cluster.kafka[1], start_kafka(cluster)
    class_path = programs(cluster, "Wire", "Answers")
    ours, kafkas = ({name: answer for name, _blank, answer in
                     (line.partition(" ") for line in cluster.spawn(f"answers-{port}", java(class_path, "Answers", port)).finish(300))}
                    for port in ports)
    expected = Expectations("twin.txt")
    expected.demand_complete(kafkas)
    expected.check({name: "" if ours[name] == answer else f"{ours[name]}, but Kafka says {answer}" for name, answer in kafkas.items()})
    return expected.summary(kafkas)


def sequences(cluster: KafkaCluster, seed: int) -> str:
    """`SequencesTest` starts its own brokers. A failure names its seeds."""
    plain = start_kafka(cluster, *FOR_SEQUENCES)
    secured = start_kafka(cluster, *FOR_SEQUENCES, *SECURED, name="secured", protocol="SASL_PLAINTEXT")
    seeds = f"-Dtwin.seed={seed}", f"-Dtwin.seeds={SEEDS}"
    maven = cluster.spawn("sequences", [
        tool("mvn", "Debian: apt install maven"), "-B", "-q", "-Dfast", "-pl", "kafka", "-am", "test", "-Dtest=SequencesTest",
        "-Dsurefire.failIfNoSpecifiedTests=false",
        f"-Dtwin.kafka={plain}", f"-Dtwin.secured={secured}", *seeds], cwd=TOP)
    demand(maven.process.wait(1800) == 0, f"SequencesTest fails with {' '.join(seeds)}; see {maven.out}:\n{maven.tail()}")
    counts = re.findall(r"twin: (\d+ APIs.*)", maven.out.read_text(errors="replace"))
    demand(bool(counts), f"SequencesTest has not run:\n{maven.tail()}")
    return str(counts[0])


def twin(place: KafkaCluster, args: argparse.Namespace) -> str:
    seed = random.Random(args.seed).randrange(1_000_000)
    results = []
    for name in "fixed_requests", "sequences":
        cluster = KafkaCluster(place.directory / name, 1)
        try:
            results.append(sequences(cluster, seed) if name == "sequences" else fixed_requests(cluster))
        finally:
            cluster.stop()
    return "; ".join(results)
