# SPDX-License-Identifier: Apache-2.0
"""Programs that copy a topic exactly once, while they and the brokers are killed: Kafka's copier, a Flink job and a Spring listener."""

import argparse
import time
from typing import Callable, Sequence

from cluster import ALMADIA, demand
from kafka_cluster import KafkaCluster, Program, demand_same, read_topic, run_kcat, wait_for
from kafka_jars import LOGGER, VERSION, artifact, compiled, jars, java
from kafka_java import OLDER_VERSION, tool_command
from releases import PREVIOUS

PARTITIONS = 2
ROUND = 2_000
FLINK = ["org.apache.flink:flink-connector-kafka:5.0.0-2.2",
         *(f"org.apache.flink:flink-{name}:2.2.1" for name in ("streaming-java", "clients", "connector-base"))]
SPRING = "org.springframework.kafka:spring-kafka:4.2.0"


class Copy:
    """The topics NAME-in and NAME-out, and the programs between them. A command is made anew for each start."""

    def __init__(self, cluster: KafkaCluster, name: str, commands: Sequence[Callable[[], Sequence[object]]]) -> None:
        self.cluster, self.name, self.commands = cluster, name, commands
        self.source, self.target = f"{name}-in", f"{name}-out"
        self.programs: dict[int, Program] = {}
        self.written = self.starts = self.kills = 0
        for topic in self.source, self.target:
            cluster.create_topic(topic, PARTITIONS)

    def feed(self) -> None:
        run_kcat(self.cluster.bootstrap(), "-P", "-t", self.source, "-K:", "-X", "enable.idempotence=true",
                 text="".join(f"{number}:{number}\n" for number in range(self.written, self.written + ROUND)))
        self.written += ROUND

    def copied(self) -> int:
        """Also starts the programs that do not run. Only a kill may end one with an error."""
        for number, command in enumerate(self.commands):
            if number in self.programs and self.programs[number].process.poll() is not None:
                self.programs.pop(number).finish()
            if number not in self.programs:
                self.starts += 1
                self.programs[number] = self.cluster.spawn(f"{self.name}-{self.starts}", command())
        return len(read_topic(self.cluster.bootstrap(), self.target, "%o"))

    def is_writing(self, end: int) -> bool:
        """Whether the target has grown beyond this end, also with records that are not committed."""
        return self.log_end() > end or self.copied() >= self.written

    def log_end(self) -> int:
        ends = self.cluster.call("ConsumerService/ResolveOffsets", {"topic": self.target})["offsets"]
        return sum(int(end.get("logEndOffset", 0)) for end in ends)

    def kill_in_turn(self) -> None:
        """Kills a broker or a program as soon as new records are on their way."""
        end = self.log_end()
        self.feed()
        wait_for(lambda: self.is_writing(end), f"{self.name} writes")
        turn, is_program = divmod(self.kills, 2)
        if is_program and self.programs:
            self.programs.pop(list(self.programs)[turn % len(self.programs)]).kill()
        else:
            self.cluster.bounce(turn)
        self.kills += 1

    def await_more(self, copied: int) -> None:
        """Only a hang reaches this deadline. Spring commits each record by itself, so the whole copy depends on the machine's speed."""
        wait_for(lambda: self.copied() > copied, f"{self.name} copies more than {copied} of {self.written} records", seconds=240)

    def verify(self, *commands: str) -> str:
        """Kafka's reader and these `almadia` commands must each get every record once."""
        self.feed()
        while (copied := self.copied()) < self.written:
            self.await_more(copied)
        for program in self.programs.values():
            program.kill()
        expected = [str(number) for number in range(self.written)]
        demand_same(read_topic(self.cluster.bootstrap(), self.target, "%s"), expected, f"{self.target} with read_committed")
        for command in commands:
            read = self.cluster.spawn("consume", [command, "consume", self.target, "--offset", "start", "--until-end", "-f", "%v\\n",
                                                  "--server", self.cluster.servers()])
            demand_same(read.finish(), expected, f"{self.target} through {command}")
        everything = run_kcat(self.cluster.bootstrap(), "-C", "-t", self.target, "-e", "-X", "isolation.level=read_uncommitted",
                              "-f", "\\n")
        return f"{self.written} records copied once and {len(everything.stdout) - self.written} aborted, through {self.kills} kills"


def copier(cluster: KafkaCluster, args: argparse.Namespace) -> str:
    """One copier has the current client and the other an older one, which does not know KIP-890."""
    def command(partition: int, version: str) -> Callable[[], list[str]]:
        return lambda: tool_command(
            version, "TransactionalMessageCopier", "--broker-list", cluster.bootstrap(), "--input-topic", "copier-in",
            "--input-partition", partition, "--output-topic", "copier-out", "--consumer-group", "copier", "--transaction-size", 20,
            "--transactional-id", f"copier-{partition}", "--enable-random-aborts",
            # It asks for its position before it fences its predecessor, so it waits for the timeout of that one's transaction.
            "--transaction-timeout", 15_000)

    cluster.launch()
    copy = Copy(cluster, "copier", [command(0, VERSION), command(1, OLDER_VERSION)])
    end = time.monotonic() + (0 if args.quick else 60 * args.minutes)
    while copy.kills < 2 or time.monotonic() < end:
        copy.kill_in_turn()
    return copy.verify(ALMADIA, *([] if args.quick else [PREVIOUS.command()]))


def flink_job(cluster: KafkaCluster, class_path: str, naming: str) -> str:
    name = f"flink-{naming.lower()}"
    state = cluster.directory / name
    restores = []

    def command() -> list[str]:
        checkpoints = sorted(state.glob("*/chk-*/_metadata"), key=lambda path: path.stat().st_mtime)[-1:]
        restores.extend(checkpoints)
        return java(class_path, "FlinkCopy", cluster.bootstrap(), name, naming, state, *checkpoints)

    copy = Copy(cluster, name, [command])
    for _ in range(4):
        copy.kill_in_turn()
    result = copy.verify(ALMADIA)
    demand(restores, f"{name} was never restored")
    return f"{naming}: {result} and {len(restores)} restores"


def flink(cluster: KafkaCluster, _: argparse.Namespace) -> str:
    cluster.launch()
    class_path = compiled(cluster.directory, jars(LOGGER, *FLINK), "kafka-programs/FlinkCopy.java")
    return "; ".join(flink_job(cluster, class_path, naming) for naming in ("INCREMENTING", "POOLING"))


def spring(cluster: KafkaCluster, _: argparse.Namespace) -> str:
    cluster.launch()
    class_path = compiled(cluster.directory, jars(LOGGER, artifact("kafka-clients"), SPRING), "kafka-programs/SpringCopy.java")
    copy = Copy(cluster, "spring", [lambda: java(class_path, "SpringCopy", cluster.bootstrap())])
    for _kill in range(4):
        copy.kill_in_turn()
    return copy.verify(ALMADIA)
