# SPDX-License-Identifier: Apache-2.0
"""Mirrors of a real Kafka and of Almadia: whole moves, the manual's commands, credentials, and a source that loses records."""

import argparse
import contextlib
import os
import re
import textwrap
from collections.abc import Iterator
from typing import Any

from cluster import ALMADIA, TOP, demand
from kafka_cluster import KafkaCluster, demand_same, read_topic, run_kcat, wait_for
from kafka_copies import FLINK
from kafka_jars import LOGGER, compiled, jars, java
from kafka_libraries import PROGRAMS, confluent_python
from real_kafka import RealKafka
from secure_start import Terminal


def write(bootstrap: str, topic: str, numbers: range) -> None:
    run_kcat(bootstrap, "-P", "-t", topic, "-K:", "-X", "enable.idempotence=true", text="".join(f"{n}:{n}\n" for n in numbers))


def status(cluster: KafkaCluster, mirror: str, topic: str) -> Any:
    return cluster.call("MirrorService/DescribeMirror", {"mirror": mirror, "topics": [topic]})["topics"][0]


def await_note(cluster: KafkaCluster, topic: str, code: str, text: str) -> None:
    wait_for(lambda: any(note["code"] == code and text in note["message"] for note in status(cluster, "old", topic).get("notes", [])),
             f"{topic} has the note {code} with '{text}'")


def catch_up(cluster: KafkaCluster, mirror: str = "old") -> None:
    cluster.cli("mirrors", "describe", mirror, "--until-caught-up", "--wait-at-most", "100s")


class Section:
    """Runs the blocks of commands in the sections of a page, word for word."""

    def __init__(self, cluster: KafkaCluster, page: str, **variables: str) -> None:
        self.text = (TOP / "docs" / page).read_text()
        self.terminal = Terminal(cluster.directory)
        self.terminal.environment.update(variables)

    def block(self, heading: str, number: int = 0) -> str:
        section = self.text.partition(f"# {heading}\n")[2].partition("\n#")[0]
        return textwrap.dedent(re.findall(r"(?m)(?:^    .*\n)+", section)[number])

    def run(self, heading: str, number: int = 0) -> str:
        with self.terminal.run(f"{heading}-{number}", self.block(heading, number)) as output:
            return output


@contextlib.contextmanager
def second_cluster(cluster: KafkaCluster, brokers: int = 1) -> Iterator[KafkaCluster]:
    cluster.launch()
    second = KafkaCluster(cluster.directory / "second", brokers)
    try:
        second.launch()
        yield second
    finally:
        second.stop()


def move(cluster: KafkaCluster, source: str) -> str:
    program = cluster.spawn("move", [confluent_python(), PROGRAMS / "move.py", source, cluster.bootstrap()],
                            env={**os.environ, "ALMADIA": ALMADIA, "ALMADIA_SERVER": cluster.servers()})
    return "; ".join(line.removeprefix("ok").strip() for line in program.finish(900))


def from_kafka(cluster: KafkaCluster, _: argparse.Namespace) -> str:
    cluster.launch()
    return move(cluster, RealKafka(cluster, "log.cleaner.backoff.ms=500").address)


def from_almadia(cluster: KafkaCluster, _: argparse.Namespace) -> str:
    with second_cluster(cluster) as source:
        return move(cluster, source.bootstrap())


def flink_moves(cluster: KafkaCluster, _: argparse.Namespace) -> str:
    """The input starts with a trimmed part, so a copy with other offsets would make the job skip records."""
    cluster.launch()
    kafka = RealKafka(cluster, "num.partitions=2", "transaction.max.timeout.ms=3600000")
    class_path = compiled(cluster.directory, jars(LOGGER, *FLINK), "kafka-programs/FlinkCopy.java")
    state = cluster.directory / "state"
    kafka.topics("--create", "--topic", "job-out")
    write(kafka.address, "job-in", range(-500, 0))
    trims = ",".join(f'{{"topic":"job-in","partition":{number},"offset":-1}}' for number in range(2))
    (cluster.directory / "trim.json").write_text(f'{{"version":1,"partitions":[{trims}]}}')
    kafka.tool("org.apache.kafka.tools.DeleteRecordsCommand", "--bootstrap-server", kafka.address, "--offset-json-file", "trim.json")
    write(kafka.address, "job-in", range(1000))
    job = cluster.spawn("on-kafka", java(class_path, "FlinkCopy", kafka.address, "job", "INCREMENTING", state))
    plan = cluster.cli("mirrors", "create", "old", "--from", kafka.address, "--dry-run")
    demand("kafka-auto-create-partitions" in plan.stdout + plan.stderr, "the dry run does not name the source's topic creation")
    cluster.cli("mirrors", "create", "old", "--from", kafka.address)
    wait_for(lambda: len(read_topic(kafka.address, "job-out", "%o")) == 1000, "the job copies on Kafka", job)

    def checkpoint() -> tuple[int, object]:
        return max((int(path.parent.name.removeprefix("chk-")), path) for path in state.glob("*/chk-*/_metadata"))

    committed = checkpoint()[0]
    wait_for(lambda: checkpoint()[0] > committed + 1, "the job has a checkpoint without a pending transaction", job)
    job.kill()
    write(kafka.address, "job-in", range(1000, 2000))
    cluster.cli("mirrors", "promote", "old", "--all")
    write(cluster.bootstrap(), "job-in", range(2000, 3000))
    job = cluster.spawn("on-almadia", java(class_path, "FlinkCopy", cluster.bootstrap(), "job", "INCREMENTING", state, checkpoint()[1]))
    wait_for(lambda: len(read_topic(cluster.bootstrap(), "job-out", "%o")) >= 3000, "the job goes on here", job)
    cluster.cli("mirrors", "verify", "old")
    cluster.cli("mirrors", "delete", "old")
    demand_same(read_topic(cluster.bootstrap(), "job-out", "%s"), map(str, range(3000)), "the job's output")
    return "a job resumed from its checkpoint on Kafka, and copied each of 3000 records once"


def secure_source(cluster: KafkaCluster, _: argparse.Namespace) -> str:
    home, secret = cluster.directory, "Sesame-4711"
    cluster.spawn("certs", [ALMADIA, "certs", "init", "--brokers", "1=127.0.0.1"]).finish()
    (home / "kafka.pem").write_text("".join((home / "certs/broker-1" / name).read_text() for name in ("tls.key", "tls.crt")))
    for environment in cluster.environments.values():
        environment["ALMADIA_MIRROR_SOURCES"] = str(home)
    cluster.launch()
    kafka = RealKafka(cluster, "ssl.keystore.type=PEM", f"ssl.keystore.location={home}/kafka.pem", "sasl.enabled.mechanisms=SCRAM-SHA-512",
                      "listener.name.outside.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule"
                      " required;", "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                      "super.users=User:ANONYMOUS", outside="SASL_SSL")
    kafka.tool("org.apache.kafka.tools.ConfigCommand", "--bootstrap-server", kafka.address, "--alter", "--entity-type", "users",
               "--entity-name", "mirror", "--add-config", f"SCRAM-SHA-512=[password={secret}]")
    for rights in (["--topic", "*", "--operation", "DescribeConfigs", "--operation", "Read"], ["--group", "*"]):
        kafka.tool("org.apache.kafka.tools.AclCommand", "--bootstrap-server", kafka.address, "--add", "--allow-principal", "User:mirror",
                   "--operation", "Describe", *rights)
    write(kafka.address, "orders", range(100))
    run_kcat(kafka.address, "-G", "billing", "-X", "auto.offset.reset=earliest", "-e", "orders")
    right = ((TOP / "docs/mirrors.md").read_text().partition("```properties\n")[2].partition("```")[0]
             .replace("kafka-1:9093,kafka-2:9093", kafka.outside).replace("secret", secret)
             .replace("/etc/almadia/mirror-sources", f"{home}/certs/broker-1"))
    plain = right.replace("SASL_SSL", "SASL_PLAINTEXT")
    mistakes = [(right.replace(secret, secret + "x"), "refuses the credentials"), (right.replace("password=", ""), "sasl.jaas.config"),
                (re.sub("ssl.trust.*", "", right), "check the trust store"), (right.replace("ca.crt", "absent.crt"), "absent.crt"),
                (plain, "no Kafka broker answers"), (plain.replace(kafka.outside, f"127.0.0.1:{cluster.http[1]}"), "no Kafka broker")]
    for text, advice in mistakes:
        (home / "prod.properties").write_text(text)
        done = cluster.cli("mirrors", "create", "old", "--source", "prod", check=False)
        demand(done.returncode == 6 and advice in done.stderr and secret not in done.stderr, f"no advice '{advice}': {done.stderr}")
    (home / "prod.properties").write_text(right)
    cluster.cli("mirrors", "create", "old", "--source", "prod")
    catch_up(cluster)
    (home / "prod.properties").write_text(mistakes[0][0])
    await_note(cluster, "orders", "SOURCE_REFUSED", "credentials")
    write(kafka.address, "orders", range(100, 200))
    (home / "prod.properties").write_text("\ufeff" + right, newline="\r\n")
    cluster.cli("mirrors", "promote", "old", "--all")
    rest = run_kcat(cluster.bootstrap(), "-G", "billing", "-e", "orders").stdout.split()
    demand_same(rest, map(str, range(100, 200)), "what the group reads after the move")
    stored = [path for pattern in ("broker-*.log", "data-*/**/*") for path in home.glob(pattern) if path.is_file()]
    demand(not any(secret.encode() in path.read_bytes() for path in stored), "a broker has stored the password")
    return f"TLS, SCRAM and the least rights; {len(mistakes)} mistakes are named; a corrected file is read again"


def unclean_election(cluster: KafkaCluster, _: argparse.Namespace) -> str:
    cluster.launch()
    kafka = RealKafka(cluster, "unclean.leader.election.enable=true", "broker.session.timeout.ms=5000", "broker.heartbeat.interval.ms=500",
                      nodes=3)
    kafka.topics("--create", "--topic", "orders", "--replica-assignment", "2:3")
    write(kafka.address, "orders", range(100))
    cluster.cli("mirrors", "create", "old", "--from", kafka.address)
    kafka.servers[3].terminate()
    write(kafka.address, "orders", range(100, 200))
    catch_up(cluster)
    kafka.servers[2].kill()
    kafka.start(3)
    await_note(cluster, "orders", "SOURCE_DIVERGED", "ends at offset 100")
    write(kafka.address, "orders", range(1000, 1200))
    cluster.kill(*cluster.ids)
    cluster.launch()
    await_note(cluster, "orders", "SOURCE_DIVERGED", "another record at offset 199")
    compared = cluster.cli("mirrors", "verify", "old", check=False)
    demand(compared.returncode == 10 and "offset 100" in compared.stdout, f"verify misses the first difference: {compared.stdout}")
    wait_for(lambda: "MIRROR_STOPPED" in cluster.cli("doctor", "-o", "json", check=False).stdout, "doctor warns")
    cluster.cli("mirrors", "promote", "old", "orders", "--force", "--yes")
    write(cluster.bootstrap(), "orders", range(300, 301))
    demand_same(read_topic(cluster.bootstrap(), "orders", "%o %s"), [f"{n} {n}" for n in [*range(200), 300]], "the promoted copy")
    return "the mirror stopped and kept its 200 records, also after the source had grown past them"
