# SPDX-License-Identifier: Apache-2.0
"""Pipelining clients for loads of many names. Each stands in for thousands of programs, and sends what they would."""

import collections
import os
import socket
import struct
import threading
import time
from typing import Any, Callable, Iterable, Iterator, Sequence

from cluster import QUICK_COMPILER, Failed, demand
from kafka_bounds import connect, frame
from kafka_cluster import KafkaCluster
from team_clients import DATA, FETCH, PRODUCE, Grpc, Refusal, Team, field, kafka_string

OFFSET_COMMIT, OFFSET_FETCH, JOIN_GROUP, LEAVE_GROUP, SYNC_GROUP, INIT_PRODUCER_ID, ADD_PARTITIONS, END_TXN = 8, 9, 11, 13, 14, 22, 24, 26
# Kafka's clients retry these silently: a leader or coordinator is changing, or the last transaction is still ending.
PASSING_ERRORS = {5, 6, 7, 14, 15, 16, 51}
PASSING_REASONS = {"NO_LEADER", "NOT_LEADER", "OUTCOME_UNKNOWN", "READ_TIMEOUT"}
# What a repeated call gets if the first has taken effect.
DONE_REASONS = {"TOPIC_EXISTS", "QUEUE_EXISTS", "TOPIC_NOT_FOUND", "QUEUE_NOT_FOUND"}
RETRY_SECONDS_MAX = 60
LINKS = 12
REQUESTS_OF_LINK = 32
CALLS_AT_ONCE = 200
NULL = struct.pack(">h", -1)
VALUE = b"<value>"


def start_brokers(cluster: KafkaCluster, heap: str) -> None:
    """These loads run long enough for the C2 compiler to pay. Any broker takes any Kafka request, and forwards it."""
    options = os.environ.get("ALMADIA_JVM_OPTS", "").replace(QUICK_COMPILER, "")
    for environment in cluster.environments.values():
        environment.update(ALMADIA_HEAP_OPTS=f"-Xms512m -Xmn384m -Xmx{heap}", ALMADIA_JVM_OPTS=options, ALMADIA_KAFKA_ROUTE="proxy")
    cluster.start()
    cluster.wait_ready(seconds=300)


class PatientTeam(Team):
    """Repeats a call over HTTP while leaders change, as a library does. It repeats none that a limit has refused."""

    def call(self, method: str, **fields: object) -> Any:
        end, is_repeat = time.monotonic() + RETRY_SECONDS_MAX, False
        while True:
            try:
                return super().call(method, **fields)
            except Refusal as refusal:
                if is_repeat and refusal.reason in DONE_REASONS:
                    return {}
                if refusal.reason not in PASSING_REASONS or time.monotonic() > end:
                    raise
            is_repeat = True
            time.sleep(0.1)


def crc_table_entry(crc: int) -> int:
    for _ in range(8):
        crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc


CRC_TABLE = [crc_table_entry(byte) for byte in range(256)]


def crc32c(data: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in data:
        crc = CRC_TABLE[crc & 255 ^ byte] ^ crc >> 8
    return crc ^ 0xFFFFFFFF


def array(items: Iterable[bytes]) -> bytes:
    listed = list(items)
    return struct.pack(">i", len(listed)) + b"".join(listed)


def sized(data: bytes) -> bytes:
    return struct.pack(">i", len(data)) + data


def one_topic(topic: str, partitions: Iterable[bytes]) -> bytes:
    return array([kafka_string(topic) + array(partitions)])


def numbers(partitions: Iterable[int]) -> list[bytes]:
    return [struct.pack(">i", partition) for partition in partitions]


def rows(response: bytes, topic: str, layout: str, trailing_bytes: int = 0) -> list[tuple[int, ...]]:
    """The partitions of a response with one topic."""
    _, found, rest = response.partition(kafka_string(topic))
    return list(struct.iter_unpack(layout, rest[4:len(rest) - trailing_bytes])) if found else []


def error_at(place: int) -> Callable[[bytes], int]:
    return lambda response: int(struct.unpack_from(">h", response, place)[0])


def first_error(topic: str, layout: str, trailing_bytes: int = 0) -> Callable[[bytes], int]:
    return lambda response: next((row[1] for row in rows(response, topic, layout, trailing_bytes) if row[1]), 0)


def commit_request(group: str, topic: str, offsets: Iterable[int], generation: int = -1, member: bytes = bytes(2)) -> bytes:
    partitions = [struct.pack(">iqh", partition, offset, 0) for partition, offset in enumerate(offsets)]
    return frame(OFFSET_COMMIT, 5, kafka_string(group) + struct.pack(">i", generation) + member + one_topic(topic, partitions))


def produce_request(topic: str, partitions: Iterable[int], producer: tuple[int, int], transactional_id: str = "") -> bytes:
    """The producer's first batch for each partition. It has one record."""
    record = bytes([0, 0, 0, 1, 2 * len(VALUE)]) + VALUE + bytes(1)
    now_ms = int(1000 * time.time())
    checked = struct.pack(">hiqqqhiib", 16 * bool(transactional_id), 0, now_ms, now_ms, *producer, 0, 1, 2 * len(record)) + record
    batch = sized(bytes(8) + sized(struct.pack(">ibI", -1, 2, crc32c(checked)) + checked))
    head = (kafka_string(transactional_id) if transactional_id else NULL) + struct.pack(">hi", -1, 60_000)
    return frame(PRODUCE, 3, head + one_topic(topic, [number + batch for number in numbers(partitions)]))


def session_request(topic: str, partitions: int) -> bytes:
    """A Fetch that begins a session, and does not wait."""
    wanted = [struct.pack(">iqqi", partition, 0, -1, 1) for partition in range(partitions)]
    return frame(FETCH, 7, struct.pack(">iiiibii", -1, 0, 0, 1, 0, 0, 0) + one_topic(topic, wanted) + array([]))


class Kafka:
    """Any thread may call it, and gets connections of its own: to all brokers, or with a token to broker 1. A refusal fails."""

    def __init__(self, team: Team) -> None:
        self.team, self.ports = team, list(team.cluster.kafka.values())
        self.local = threading.local()

    def exchange(self, requests: Sequence[bytes]) -> list[bytes]:
        if not hasattr(self.local, "links"):
            links = [self.team.kafka() if self.team.token else connect(self.ports[number % len(self.ports)]) for number in range(LINKS)]
            for link in links:
                link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.local.links = [(link, link.makefile("rb")) for link in links]
        responses = []
        for first in range(0, len(requests), LINKS * REQUESTS_OF_LINK):
            window = requests[first:first + LINKS * REQUESTS_OF_LINK]
            for number, (link, _) in enumerate(self.local.links[:len(window)]):
                link.sendall(b"".join(window[number::LINKS]))
            for number in range(len(window)):
                reader = self.local.links[number % LINKS][1]
                response = reader.read(int.from_bytes(reader.read(4), "big"))
                demand(response, "a broker closed a Kafka connection")
                # Without the correlation id.
                responses.append(response[4:])
        return responses

    def ask(self, what: str, requests: Sequence[bytes], error_of: Callable[[bytes], int]) -> list[bytes]:
        responses = self.exchange(requests)
        end = time.monotonic() + RETRY_SECONDS_MAX
        while failed := {number: error for number, response in enumerate(responses) if (error := error_of(response))}:
            if not PASSING_ERRORS.issuperset(failed.values()) or time.monotonic() > end:
                counts = dict(collections.Counter(failed.values()))
                raise Failed(f"{len(failed):,} of {len(requests):,} {what} were refused; counts by Kafka's error code: {counts}")
            time.sleep(0.1)
            for number, response in zip(failed, self.exchange([requests[number] for number in failed])):
                responses[number] = response
        return responses

    def commit(self, topic: str, groups: dict[str, Sequence[int]]) -> None:
        self.ask("commits", [commit_request(group, topic, offsets) for group, offsets in groups.items()], first_error(topic, ">ih"))

    def demand_offsets(self, topic: str, groups: dict[str, Sequence[int]]) -> None:
        wanted = {count: one_topic(topic, numbers(range(count))) for count in set(map(len, groups.values()))}
        requests = [frame(OFFSET_FETCH, 3, kafka_string(group) + wanted[len(offsets)]) for group, offsets in groups.items()]
        for (group, offsets), response in zip(groups.items(), self.ask("reads of offsets", requests, error_at(-2))):
            found = [row[1] for row in sorted(rows(response, topic, ">iqhh", 2))]
            if found != list(offsets):
                raise Failed(f"group {group} has LOST offsets: it committed {list(offsets)[:32]}, and now has {found[:32]}")

    def visit(self, group: str, topic: str, offsets: Sequence[int]) -> None:
        """A consumer joins, takes all partitions, commits and leaves."""
        name, subscription = kafka_string(group), bytes(2) + array([kafka_string(topic)]) + sized(b"")
        protocols = kafka_string("consumer") + array([kafka_string("range") + sized(subscription)])
        joined, = self.ask("joins", [frame(JOIN_GROUP, 3, name + struct.pack(">iih", 45_000, 60_000, 0) + protocols)], error_at(4))
        # The only member is the leader, whose id follows the protocol's name.
        generation, rest = int.from_bytes(joined[6:10], "big"), joined.partition(kafka_string("range"))[2]
        member = rest[:2 + int.from_bytes(rest[:2], "big")]
        assignment = bytes(2) + one_topic(topic, numbers(range(len(offsets)))) + sized(b"")
        self.ask("syncs", [frame(SYNC_GROUP, 1, name + joined[6:10] + member + array([member + sized(assignment)]))], error_at(4))
        self.ask("commits of members", [commit_request(group, topic, offsets, generation, member)], first_error(topic, ">ih"))
        self.ask("leaves", [frame(LEAVE_GROUP, 1, name + member)], error_at(4))

    def new_producers(self, transactional_ids: Sequence[str]) -> list[tuple[int, int]]:
        """Returns each id and epoch. An empty name stands for a producer without transactions."""
        requests = [frame(INIT_PRODUCER_ID, 1, (kafka_string(name) if name else NULL) + struct.pack(">i", 900_000))
                    for name in transactional_ids]
        responses = self.ask("new producers", requests, error_at(4))
        return [(int.from_bytes(response[6:14], "big"), int.from_bytes(response[14:16], "big")) for response in responses]

    def produce(self, topic: str, requests: Sequence[bytes]) -> list[list[int]]:
        """Returns the offsets of each request, by partition."""
        responses = self.ask("writes", requests, first_error(topic, ">ihqq", 4))
        return [[row[2] for row in sorted(rows(response, topic, ">ihqq", 4))] for response in responses]

    def begin(self, topic: str, partitions: int, producers: dict[str, tuple[int, int]]) -> None:
        wanted = one_topic(topic, numbers(range(partitions)))
        requests = [frame(ADD_PARTITIONS, 1, kafka_string(name) + struct.pack(">qh", *ids) + wanted) for name, ids in producers.items()]
        self.ask("transactions", requests, first_error(topic, ">ih"))

    def end(self, producers: dict[str, tuple[int, int]]) -> None:
        requests = [frame(END_TXN, 1, kafka_string(name) + struct.pack(">qh?", *ids, True)) for name, ids in producers.items()]
        self.ask("commits of transactions", requests, error_at(4))


def read_varint(data: bytes, place: int) -> tuple[int, int]:
    """Returns the number, and the place behind it."""
    number = shift = 0
    while data[place] > 127:
        number, shift, place = number | (data[place] & 127) << shift, shift + 7, place + 1
    return number | data[place] << shift, place + 1


def sized_fields(message: bytes) -> Iterator[tuple[int, bytes]]:
    """The strings and messages in a Protobuf message, with their field numbers. It must have no numbers of fixed width."""
    place = 0
    while place < len(message):
        tag, place = read_varint(message, place)
        size, place = read_varint(message, place)
        if tag & 7 == 2:
            yield tag >> 3, message[place:place + size]
            place += size


def fields_of(message: bytes) -> dict[int, bytes]:
    return dict(sized_fields(message))


class Calls(Grpc):
    """Many gRPC calls at once on one connection to broker 1. One thread only."""

    def __init__(self, team: Team) -> None:
        super().__init__(team, reads=True)
        self.received: dict[int, bytearray] = collections.defaultdict(bytearray)

    def handle(self, kind: int, flags: int, stream: int, payload: bytes) -> None:
        super().handle(kind, flags, stream, payload)
        if kind == DATA:
            self.received[stream] += payload

    def next_message(self, stream: int) -> bytes:
        data = self.received[stream]
        while len(data) < (end := 5 + int.from_bytes(data[1:5], "big")):
            demand(stream in self.windows, "a gRPC call ended with an error")
            self.receive()
        message = bytes(data[5:end])
        del data[:end]
        return message

    def finish(self, stream: int) -> bytes:
        """Returns the only response of a call."""
        while stream in self.windows:
            self.receive()
        message = self.next_message(stream)
        del self.received[stream]
        return message

    def call_all(self, method: str, messages: Sequence[bytes]) -> list[bytes]:
        responses = []
        for first in range(0, len(messages), CALLS_AT_ONCE):
            streams = [self.start(method, message) for message in messages[first:first + CALLS_AT_ONCE]]
            responses += [self.finish(stream) for stream in streams]
        return responses

    def join(self, group: str, topic: str) -> int:
        """Returns the stream of a new member, which reads at least once, and begins at the earliest record if it has no offset."""
        stream = self.open("ConsumerService/Consume")
        self.write(stream, field(1, field(1, group) + field(3, topic) + field(5, field(2, b"")) + field(6, 2)), ends=False)
        demand(1 in fields_of(self.next_message(stream)), f"a member of {group} was not opened")
        return stream

    def await_partitions(self, member: int, count: int) -> None:
        while count:
            count -= 2 in fields_of(self.next_message(member))

    def leave(self, member: int) -> None:
        self.write(member, field(8, b""), ends=True)
        while member in self.windows:
            self.receive()
        del self.received[member]
