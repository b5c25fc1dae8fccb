#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Acceptance of mirrors: fills a Kafka cluster, mirrors it, compares, promotes, and writes on.

    ALMADIA=bin/almadia ALMADIA_SERVER=HOST:9400 move.py SOURCE_KAFKA TARGET_KAFKA

Exit code 0 means that every step held. Both clusters must be for tests and without TLS. All names start with a new
prefix, so runs can repeat; nothing is cleaned up. A Kafka source of one node needs replication factor 1 for its
internal topics.
"""

import argparse
import collections
import itertools
import os
import shlex
import socket
import struct
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, ConfigResource, NewPartitions, NewTopic

RUN = f"m{int(time.time())}"
PLAIN, TXN, TRIMMED, TABLE, TXTABLE, STAMPED, LOST, AGAIN, LATE = (
    f"{RUN}-{name}" for name in "plain txn trimmed table txtable stamped lost again late".split())
OTHER = f"other-{RUN}"
LAGGING, FINISHED, AHEAD = (f"{RUN}-{name}" for name in ("lagging", "finished", "ahead"))
LEVELS = ("read_uncommitted", "read_committed")
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
FIRST_MS = int(time.time() * 1000) - 60_000
DAY_MS = "86400000"
COMPACT_NOW = {"cleanup.policy": "compact", "segment.ms": "100", "min.cleanable.dirty.ratio": "0.001",
               "delete.retention.ms": "100", "max.compaction.lag.ms": "1000"}
COMPACT_LATER = {"cleanup.policy": "compact", "min.compaction.lag.ms": DAY_MS, "delete.retention.ms": DAY_MS}
WAIT_S = 90

Record = collections.namedtuple("Record", "offset time key headers value")
Records = dict[tuple[str, int], list[Record]]
# The body is what follows the leader epoch, which each cluster sets for itself.
Batch = collections.namedtuple("Batch", "first end records attributes body")


class Wrong(Exception):
    """A promise does not hold."""


def demand(holds: object, problem: str) -> None:
    if not holds:
        raise Wrong(problem)


def same(expected: Any, found: Any, what: str) -> None:
    if expected != found and isinstance(expected, list):
        expected, found = next(pair for pair in itertools.zip_longest(expected, found) if pair[0] != pair[1])
    demand(expected == found, f"{what}: expected {str(expected)[:300]}, found {str(found)[:300]}")


def soon(check: Callable[[], Any]) -> Any:
    """Repeats a check until it holds, and returns its result."""
    deadline = time.monotonic() + WAIT_S
    while True:
        try:
            return check()
        except (Wrong, KafkaException, OSError):
            if time.monotonic() > deadline:
                raise
            time.sleep(0.5)


def almadia(*arguments: str, code: int = 0) -> subprocess.CompletedProcess[str]:
    done = subprocess.run([*shlex.split(os.environ["ALMADIA"]), *arguments], stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, timeout=300)
    demand(done.returncode == code,
           f"almadia {shlex.join(arguments)}: exit code {done.returncode}, not {code}\n{done.stdout}{done.stderr}")
    return done


def text(value: str) -> bytes:
    return struct.pack(">h", len(value)) + value.encode()


class Answer:
    """Reads a response of Kafka's protocol."""

    def __init__(self, data: bytes) -> None:
        self.data, self.at = data, 0

    def take(self, form: str) -> Any:
        values = struct.unpack_from(">" + form, self.data, self.at)
        self.at += struct.calcsize(">" + form)
        return values

    def sized(self, form: str = "h") -> bytes:
        return self.take(f"{max(0, self.take(form)[0])}s")[0]

    def only_partition(self) -> "Answer":
        """Skips to the fields of the one partition that was asked for."""
        self.take("i"), self.sized(), self.take("ii")
        return self


class Cluster:
    """One side. Raw requests do what this version of confluent_kafka cannot."""

    def __init__(self, address: str) -> None:
        self.address = address
        self.admin = AdminClient({"bootstrap.servers": address, "log_level": 2})
        self.serial = itertools.count()

    def call(self, node: tuple[str, int], key: int, version: int, body: bytes) -> Answer:
        request = struct.pack(">hhi", key, version, 1) + text("acceptance") + body
        with socket.create_connection(node, timeout=30) as link, link.makefile("rb") as incoming:
            link.sendall(struct.pack(">i", len(request)) + request)
            size = incoming.read(4)
            demand(len(size) == 4, f"{node} closed the connection at API {key}")
            return Answer(incoming.read(struct.unpack(">i", size)[0])[4:])

    def topics(self) -> Any:
        return self.admin.list_topics(timeout=30).topics

    def partitions(self, topic: str) -> list[int]:
        known = self.topics()
        demand(topic in known, f"{self.address} has no topic {topic}")
        return sorted(known[topic].partitions)

    def ask_leader(self, topic: str, partition: int, key: int, version: int, head: bytes, fields: bytes, tail: bytes = b"") -> Answer:
        known = self.admin.list_topics(timeout=30)
        demand(topic in known.topics and partition in known.topics[topic].partitions, f"{self.address} lacks {topic}/{partition}")
        leader = known.brokers.get(known.topics[topic].partitions[partition].leader)
        demand(leader, f"{topic}/{partition} has no leader")
        body = head + struct.pack(">i", 1) + text(topic) + struct.pack(">ii", 1, partition) + fields + tail
        answer = self.call((leader.host, leader.port), key, version, body)
        answer.take("i")
        return answer.only_partition()

    def ask_coordinator(self, group: str, key: int, version: int, head: bytes, topic: str, partition: int, fields: bytes = b"") -> Answer:
        host, port = self.address.split(",")[0].rsplit(":", 1)
        found = self.call((host, int(port)), 10, 0, text(group))
        same(0, found.take("hi")[0], f"the error of FindCoordinator for {group}")
        body = text(group) + head + struct.pack(">i", 1) + text(topic) + struct.pack(">ii", 1, partition) + fields
        answer = self.call((found.sized().decode(), found.take("i")[0]), key, version, body)
        answer.take("i")
        return answer.only_partition()

    def offset(self, topic: str, partition: int, time_ms: int, committed: bool = False) -> int:
        error, _, offset = self.ask_leader(topic, partition, 2, 2, struct.pack(">ib", -1, committed),
                                           struct.pack(">q", time_ms)).take("hqq")
        same(0, error, f"the error of ListOffsets for {topic}/{partition}")
        return offset

    def end(self, topic: str, partition: int = 0, committed: bool = False) -> int:
        return self.offset(topic, partition, -1, committed)

    def bounds(self, topic: str) -> list[tuple[int, int, int]]:
        """The start, the last stable offset and the end of each partition."""
        return [(self.offset(topic, one, -2), self.end(topic, one, True), self.end(topic, one)) for one in self.partitions(topic)]

    def delete_before(self, topic: str, partition: int, offset: int) -> int:
        """Returns the error code."""
        return self.ask_leader(topic, partition, 21, 1, b"", struct.pack(">q", offset), struct.pack(">i", 30_000)).take("qh")[1]

    def batches(self, topic: str, partition: int) -> list[Batch]:
        found, at, end = [], self.offset(topic, partition, -2), self.end(topic, partition)
        while at < end:
            answer = self.ask_leader(topic, partition, 1, 4, struct.pack(">iiiib", -1, 500, 1, 8 << 20, 0), struct.pack(">qi", at, 8 << 20))
            error, _, _, aborted = answer.take("hqqi")
            same(0, error, f"the error of a fetch of {topic}/{partition} at {at}")
            answer.take(f"{16 * max(0, aborted)}s")
            data, before = answer.sized("i"), at
            while len(data) >= 61 and len(data) >= (size := 12 + struct.unpack_from(">i", data, 8)[0]):
                first, attributes, last_delta, count = struct.unpack_from(">q13xhi30xi", data)
                at = first + last_delta + 1
                found.append(Batch(first, at, count, attributes, data[16:size]))
                data = data[size:]
            demand(at > before, f"a fetch of {topic}/{partition} at {at} gets no batch, and the end is {end}")
        return found

    def commit(self, group: str, topic: str, partition: int, offset: int) -> None:
        """Commits with a leader epoch far above any of the target, which would block a consumer there."""
        soon(lambda: same(0, self.ask_coordinator(group, 8, 6, struct.pack(">i", -1) + text(""), topic, partition,
                                                  struct.pack(">qi", offset,
                                                              1_000_000) + text("note")).take("h")[0], "the error of a commit"))

    def committed(self, group: str, topic: str, partition: int) -> Any:
        """The offset, its leader epoch and its metadata."""
        answer = self.ask_coordinator(group, 9, 5, b"", topic, partition)
        return *answer.take("qi"), answer.sized().decode()

    def create(self, topic: str, partitions: int = 1, config: Any = None) -> None:
        self.admin.create_topics([NewTopic(topic, partitions, -1, config=config or {})])[topic].result(30)
        soon(lambda: self.bounds(topic))

    def configure(self, topic: str, config: Any) -> None:
        next(iter(self.admin.alter_configs([ConfigResource("topic", topic, set_config=config)]).values())).result(30)

    def config(self, topic: str, name: str) -> str:
        return next(iter(self.admin.describe_configs([ConfigResource("topic", topic)]).values())).result(30)[name].value

    def producer(self, codec: str = "none", transactional_id: str | None = None, idempotent: bool = True) -> Producer:
        settings = {"bootstrap.servers": self.address, "compression.type": codec, "enable.idempotence": idempotent,
                    "linger.ms": 50, "batch.num.messages": 25, "message.timeout.ms": 30_000, "log_level": 2}
        if transactional_id is None:
            return Producer(settings)
        producer = Producer({**settings, "transactional.id": f"{RUN}-{transactional_id}", "transaction.timeout.ms": 600_000})
        producer.init_transactions(60)
        return producer

    def write(self, producer: Producer, topic: str, partition: int, count: int, key: Any = None) -> list[int]:
        """Returns the acknowledged offsets. Some keys and values are null or empty; a null header would crash confluent_kafka 1.7."""
        results: list[Any] = []
        for place, number in enumerate(itertools.islice(self.serial, count)):
            odd = {3: None, 7: b""}
            producer.produce(topic, partition=partition, timestamp=FIRST_MS + number,
                             key=key(place, number) if key else odd.get(number % 11, b"key-%d" % number),
                             value=odd.get(number % 13, b"value-%d " % number * 20),
                             headers=[("h", b"%d" % number), ("h", b"")] if number % 3 else None,
                             on_delivery=lambda error, message: results.append(error or message.offset()))
        same(0, producer.flush(60), f"the unanswered writes to {topic}")
        for result in results:
            if isinstance(result, KafkaError):
                raise KafkaException(result)
        return results

    def consumer(self, group: str, level: str) -> Consumer:
        return Consumer({"bootstrap.servers": self.address, "group.id": group, "isolation.level": level, "check.crcs": True,
                         "enable.auto.commit": False, "enable.partition.eof": True, "auto.offset.reset": "error",
                         "fetch.wait.max.ms": 50, "log_level": 2})

    def read(self, topics: list[str], level: str) -> Records:
        """The records of each partition. It fails unless the consumer reaches every end."""
        found: Records = {(topic, one): [] for topic in topics for one in self.partitions(topic)}
        consumer = self.consumer(f"reader-{RUN}", level)
        consumer.assign([TopicPartition(topic, one, self.offset(topic, one, -2)) for topic, one in found])
        left, deadline = set(found), time.monotonic() + WAIT_S
        try:
            while left:
                demand(time.monotonic() < deadline, f"a consumer of {self.address} does not reach the end of {sorted(left)}")
                if (message := consumer.poll(1)) is None:
                    continue
                if not message.error():
                    found[message.topic(), message.partition()].append(
                        Record(message.offset(), message.timestamp(), message.key(), message.headers(), message.value()))
                elif message.error().code() == KafkaError._PARTITION_EOF:
                    left.discard((message.topic(), message.partition()))
                else:
                    raise KafkaException(message.error())
        finally:
            consumer.close()
        return found


def fill_plain(side: Cluster) -> None:
    """Partition 2 stays empty."""
    for codec in CODECS:
        side.write(side.producer(codec), PLAIN, 0, 200)
        side.write(side.producer(codec, idempotent=False), PLAIN, 1, 60)


def fill_transactions(side: Cluster, topic: str, partitions: list[int], key: Any = None) -> None:
    """Two producers interleave with each other and with plain writes. Each commits and aborts in turn."""
    first, second, plain = side.producer("lz4", f"{topic}-a"), side.producer("none", f"{topic}-b"), side.producer()
    for turn in range(6):
        first.begin_transaction()
        second.begin_transaction()
        for producer, partition in itertools.product((first, second, plain, first), partitions):
            side.write(producer, topic, partition, 10, key)
        for producer, commits in ((first, turn % 2 == 0), (second, turn % 3 != 2)):
            ends = [side.end(topic, one) + 1 for one in partitions]
            (producer.commit_transaction if commits else producer.abort_transaction)(60)
            soon(lambda: same(ends, [side.end(topic, one) for one in partitions], f"the ends of {topic} after a marker"))


def table_key(place: int, number: int) -> bytes:
    """Only keys in the middle of a batch stay, so compaction thins it at both ends."""
    return b"once-%d" % number if place % 5 == 2 else b"often-%d" % (number % 7)


def fill_tables(side: Cluster) -> None:
    for codec in CODECS:
        side.write(side.producer(codec), TABLE, 0, 150, table_key)
        side.write(side.producer(codec), TABLE, 0, 150, lambda place, number: b"often-%d" % (number % 7))
    fill_transactions(side, TXTABLE, [0], table_key)
    producer = side.producer()

    def is_compacted() -> None:
        for topic in (TABLE, TXTABLE):
            side.write(producer, topic, 0, 120, lambda place, number: b"often-0")
        demand(any(0 < one.records < one.end - one.first for one in side.batches(TABLE, 0)), f"the source does not compact {TABLE}")
        demand(not any(one.offset == 10 for one in side.read([TXTABLE], LEVELS[0])[TXTABLE, 0]), f"the source does not compact {TXTABLE}")
        time.sleep(2)

    soon(is_compacted)
    # From here on neither side compacts, so both must have the same records.
    for topic in (TABLE, TXTABLE):
        side.configure(topic, COMPACT_LATER)
    time.sleep(5)


def fill(side: Cluster) -> None:
    for topic, partitions, config in ((PLAIN, 3, {"retention.ms": "123456789"}), (TXN, 2, None), (TRIMMED, 2, None),
                                      (TABLE, 1, COMPACT_NOW), (TXTABLE, 1, COMPACT_NOW), (LOST, 1, None), (AGAIN, 1, None),
                                      (STAMPED, 1, {"message.timestamp.type": "LogAppendTime"}), (OTHER, 1, None)):
        side.create(topic, partitions, config)
    fill_plain(side)
    fill_transactions(side, TXN, [0, 1])
    producer = side.producer("zstd")
    for topic, partition in ((TRIMMED, 0), (TRIMMED, 1), (STAMPED, 0), (STAMPED, 0), (LOST, 0), (AGAIN, 0), (OTHER, 0)):
        side.write(producer, topic, partition, 100)
    same((0, 0), (side.delete_before(TRIMMED, 0, 37), side.delete_before(TRIMMED, 1, 100)), "the errors of DeleteRecords")
    side.commit(LAGGING, PLAIN, 0, 333)
    side.commit(FINISHED, TXN, 0, side.end(TXN))
    fill_tables(side)
    # The source must have what the comparison is meant to meet.
    same(set(range(len(CODECS))), {one.attributes & 7 for one in side.batches(PLAIN, 0)}, "the codecs in the source")
    same([240, 160], [len(side.read([TXN], level)[TXN, 0]) for level in LEVELS], "all and committed records in the source")
    demand(side.batches(TRIMMED, 0)[0].first < 37, "the source's log does not start inside a batch")


def compare_records(source: Cluster, target: Cluster, topics: list[str]) -> Records:
    for topic in topics:
        soon(lambda: same(source.bounds(topic), target.bounds(topic), f"start, stable end and end of {topic}"))
    for level in LEVELS:
        expected, found = source.read(topics, level), target.read(topics, level)
        for topic, partition in expected:
            same(expected[topic, partition], found[topic, partition], f"{topic}/{partition} with {level}")
    return expected


def compare(source: Cluster, target: Cluster, topics: list[str]) -> None:
    committed = compare_records(source, target, topics)
    for (topic, partition), records in committed.items():
        start, found = source.offset(topic, partition, -2), set(target.batches(topic, partition))
        for one in source.batches(topic, partition):
            is_whole = one.first >= start and one.records == one.end - one.first
            demand(one in found or not is_whole, f"the batch of {topic}/{partition} at {one.first} has other bytes")
        for record in records[::len(records) // 4 + 1] if topic in (PLAIN, TABLE, STAMPED) else []:
            same(source.offset(topic, partition, record.time[1]), target.offset(topic, partition, record.time[1]),
                 f"the offset of time {record.time[1]} in {topic}/{partition}")
    for topic in set(topics) & {TXN, TRIMMED, TABLE, TXTABLE, STAMPED}:
        lines = almadia("consume", topic, "--offset", "start", "--until-end", "-f", r"%p %o %T\n").stdout.splitlines()
        same(sorted((one, record.offset, record.time[1]) for (name, one), records in committed.items() if name == topic
                    for record in records),
             sorted(tuple(map(int, line.split())) for line in lines), f"{topic} over gRPC")


def demand_read_only(target: Cluster, topic: str) -> None:
    before = target.bounds(topic)
    in_transaction = target.producer(transactional_id="refused")
    in_transaction.begin_transaction()
    for producer in (target.producer(), in_transaction):
        try:
            target.write(producer, topic, 0, 1)
            raise Wrong(f"the mirrored topic {topic} took a write")
        except KafkaException as refusal:
            same(KafkaError.POLICY_VIOLATION, refusal.args[0].code(), f"the error of a write to {topic}")
    # The partition is part of that transaction, but its marker must take no offset.
    in_transaction.abort_transaction(60)
    same(KafkaError.POLICY_VIOLATION, target.delete_before(topic, 0, 1), "the error of DeleteRecords")
    same(before, target.bounds(topic), f"the bounds of {topic} after refused writes")


def demand_offset(target: Cluster, group: str, topic: str, partition: int, offset: int) -> None:
    soon(lambda: same((offset, -1, "note"), target.committed(group, topic, partition), f"offset, leader epoch and metadata of {group}"))


def copy(source: Cluster, target: Cluster) -> None:
    almadia("mirrors", "create", RUN, "--from", source.address, "--topics", f"{RUN}-*")
    almadia("mirrors", "describe", RUN, "--until-caught-up", "--wait-at-most", "2m")
    compare(source, target, [PLAIN, TXN, TRIMMED, TABLE, TXTABLE, STAMPED, LOST, AGAIN])
    demand(OTHER not in target.topics(), "a topic outside the pattern was mirrored")
    for topic, name in ((PLAIN, "retention.ms"), (TXN, "retention.ms"), (TABLE, "cleanup.policy"), (STAMPED, "message.timestamp.type")):
        same(source.config(topic, name), target.config(topic, name), f"{name} of {topic}")
    demand_offset(target, LAGGING, PLAIN, 0, 333)
    demand_offset(target, FINISHED, TXN, 0, source.end(TXN))
    demand_read_only(target, PLAIN)


def change(side: Cluster) -> None:
    side.admin.create_partitions([NewPartitions(PLAIN, 4)])[PLAIN].result(30)
    soon(lambda: side.end(PLAIN, 3))
    side.create(LATE)
    producer = side.producer("gzip")
    for topic, partition in ((PLAIN, 0), (PLAIN, 3), (TRIMMED, 1), (LATE, 0)):
        side.write(producer, topic, partition, 50)
    fill_transactions(side, TXN, [0, 1])
    same(0, side.delete_before(TRIMMED, 0, 61), "the error of DeleteRecords")
    side.configure(PLAIN, {"retention.ms": "987654321"})
    side.commit(LAGGING, PLAIN, 0, 444)


def follow(source: Cluster, target: Cluster) -> None:
    change(source)
    compare(source, target, [PLAIN, TXN, TRIMMED, LATE])
    soon(lambda: same("987654321", target.config(PLAIN, "retention.ms"), "a changed retention.ms"))
    demand_offset(target, LAGGING, PLAIN, 0, 444)
    almadia("mirrors", "verify", RUN)


def open_transaction(source: Cluster, topic: str) -> Producer:
    """Leaves a transaction open, with plain records behind it."""
    producer = source.producer(transactional_id=f"{topic}-open")
    producer.begin_transaction()
    source.write(producer, topic, 0, 10)
    source.write(source.producer(), topic, 0, 10)
    return producer


def wait_for_transaction(source: Cluster, target: Cluster) -> None:
    stable = source.end(TXN)
    producer = open_transaction(source, TXN)
    source.commit(AHEAD, TXN, 0, stable + 20)
    demand_offset(target, AHEAD, TXN, 0, stable)
    demand_read_only(target, TXN)
    almadia("mirrors", "promote", RUN, TXN, "--wait-at-most", "8s", code=6)
    same(stable, target.end(TXN), "the mirror's end during an open transaction")
    producer.commit_transaction(60)
    demand_offset(target, AHEAD, TXN, 0, stable + 20)


def promote(source: Cluster, target: Cluster) -> None:
    topics = [PLAIN, TXN, TRIMMED, TABLE, TXTABLE, STAMPED, LATE]
    # The promotion itself must fetch these last records and this last commit.
    source.write(source.producer(), PLAIN, 0, 30)
    source.commit(LAGGING, PLAIN, 0, 555)
    almadia("mirrors", "promote", RUN, *topics)
    same(source.bounds(PLAIN), target.bounds(PLAIN), "the bounds right after the promotion")
    same((555, -1, "note"), target.committed(LAGGING, PLAIN, 0), "the lagging group right after the promotion")
    compare(source, target, topics)


def write_on(source: Cluster, target: Cluster) -> None:
    before = {topic: source.bounds(topic) for topic in (PLAIN, TXN, TRIMMED, TABLE)}
    old = source.read([TXN], "read_committed")[TXN, 0]
    producer = target.producer("lz4")
    for topic in (PLAIN, TRIMMED, TABLE):
        for partition, (_, _, end) in enumerate(before[topic]):
            same(list(range(end, end + 5)), target.write(producer, topic, partition, 5, table_key), f"new offsets of {topic}/{partition}")
    fill_transactions(target, TXN, [0, 1])
    now = target.read([TXN], "read_committed")[TXN, 0]
    same(old, now[:len(old)], "the old committed records after new transactions")
    same((160, before[TXN][0][2]), (len(now) - len(old), now[len(old)].offset), "number and first offset of the new committed records")
    for partition in target.partitions(PLAIN)[1:]:
        target.commit(LAGGING, PLAIN, partition, target.end(PLAIN, partition))
    consumer = target.consumer(LAGGING, "read_committed")
    consumer.subscribe([PLAIN])
    offsets: list[int] = []
    end, deadline = target.end(PLAIN), time.monotonic() + WAIT_S
    while end - 1 not in offsets[-1:] and time.monotonic() < deadline:
        if (message := consumer.poll(1)) is not None and not message.error() and message.partition() == 0:
            offsets.append(message.offset())
    consumer.close()
    same(list(range(555, end)), offsets, "what the lagging group reads after the move")
    same(before, {topic: source.bounds(topic) for topic in before}, "the source, to which a mirror never writes")


def force(source: Cluster, target: Cluster) -> None:
    copied = source.read([LOST], "read_committed")[LOST, 0]
    producer = open_transaction(source, LOST)
    soon(lambda: demand("OPEN_TRANSACTION" in almadia("mirrors", "describe", RUN, LOST).stdout,
                        "describe does not name the open transaction"))
    time.sleep(2)
    report = almadia("mirrors", "promote", RUN, LOST, "--force", "--yes").stdout
    demand("100:120" in report, f"the report does not name the missing offsets 100:120:\n{report}")
    same([120], target.write(target.producer(), LOST, 0, 1), "the first offset after a forced promotion")
    for level in LEVELS:
        found = target.read([LOST], level)[LOST, 0]
        same(copied, found[:-1], f"{LOST} with {level}")
    producer.commit_transaction(60)
    soon(lambda: demand("SOURCE_WRITTEN" in almadia("mirrors", "describe", RUN, LOST).stdout,
                        "a write to the source after the promotion is not noticed"))


def create_again(source: Cluster, target: Cluster) -> None:
    before = target.read([AGAIN], LEVELS[0])
    source.admin.delete_topics([AGAIN])[AGAIN].result(30)
    soon(lambda: source.create(AGAIN))
    source.write(source.producer(), AGAIN, 0, 300)
    soon(lambda: demand("SOURCE_REPLACED" in almadia("mirrors", "describe", RUN, AGAIN).stdout,
                        "a topic that was created again is not noticed"))
    same(before, target.read([AGAIN], LEVELS[0]), "the records of a stopped topic")
    almadia("mirrors", "verify", RUN, AGAIN, code=10)
    almadia("topics", "delete", AGAIN, "--yes")
    compare(source, target, [AGAIN])


def copy_back(source: Cluster, target: Cluster) -> None:
    almadia("mirrors", "copy-back", RUN, PLAIN, "--to", source.address)
    compare_records(source, target, [PLAIN])
    same(target.committed(LAGGING, PLAIN, 1)[0], source.committed(LAGGING, PLAIN, 1)[0], "an offset that was copied back")
    before = source.bounds(TXN)
    almadia("mirrors", "copy-back", RUN, TXN, "--to", source.address, code=4)
    same(before, source.bounds(TXN), "a topic whose offsets cannot be kept")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("source")
    parser.add_argument("target")
    parser.add_argument("--without-mirror", action="store_true", help="only fill and compare; give one Almadia cluster twice")
    parser.add_argument("--without-copy-back", action="store_true", help="leave out the last step")
    options = parser.parse_args()
    if not {"ALMADIA", "ALMADIA_SERVER"} <= set(os.environ):
        parser.error("ALMADIA must be the command, and ALMADIA_SERVER the target's gRPC address")
    source, target = Cluster(options.source), Cluster(options.target)
    steps = {"fill the source": lambda source, target: fill(source)}
    if options.without_mirror:
        steps["compare"] = lambda source, target: compare(source, target, [PLAIN, TXN, TRIMMED, TABLE, TXTABLE, STAMPED])
    else:
        steps.update({"copy": copy, "follow": follow, "an open transaction": wait_for_transaction, "promote": promote,
                      "write on": write_on, "promote by force": force, "a topic is created again": create_again})
        steps.update({} if options.without_copy_back else {"copy back": copy_back})
    for name, step in steps.items():
        started = time.monotonic()
        try:
            step(source, target)
        except (Wrong, KafkaException, OSError, subprocess.TimeoutExpired) as problem:
            print(f"FAILED  {name}: {problem}")
            return 1
        print(f"ok      {name} ({time.monotonic() - started:.0f} s)", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
