# SPDX-License-Identifier: Apache-2.0
"""The requests that fill each of a broker's memory bounds. They are chosen to take much heap for little work."""

import base64
import contextlib
import dataclasses
import functools
import json
import socket
import ssl
from typing import Callable

import bulk_clients
from team_clients import Grpc, Refusal, Team, field, kafka_fetch, kafka_produce

FETCH, SUBSCRIBE, PRODUCE = "ConsumerService/Fetch", "ConsumerService/Subscribe", "ProducerService/Produce"
MEGABYTE = bytes(1_000_000)
# One character beyond Latin-1 makes Java store a whole string with two bytes per character.
NOTE = "€".ljust(500, "n")
JOBS_PER_PARTITION = 2_000


def encoded(data: bytes) -> str:
    return base64.b64encode(data).decode()


def produce_request(topic: str, value: bytes, partition: int = 0) -> bytes:
    return field(1, topic) + field(2, partition) + field(3, field(1, field(1, field(2, value))))


def fetch_request(topic: str, bytes_max: int) -> bytes:
    return field(1, topic) + field(3, field(1, 0)) + field(5, bytes_max) + field(6, 30_000)


def write(team: Team, topic: str, partition: int | None, records: list[dict[str, object]], **fields: object) -> None:
    team.call(PRODUCE, topic=f"{team.name}.{topic}", partition=partition, batch={"records": {"records": records}}, **fields)


def group(team: Team, number: int) -> None:
    offsets = [{"source": {"topic": f"{team.name}.wide", "partition": partition}, "note": NOTE} for partition in range(team.partitions)]
    team.call("GroupService/CommitOffsets", group=f"{team.name}.group-{number}", offsets=offsets)


@functools.lru_cache(2)
def records_with_ids(turn: int) -> list[dict[str, object]]:
    return [{"recordId": encoded(b"%d.%d" % (turn, each))} for each in range(5_000)]


def record_ids(team: Team, number: int) -> None:
    write(team, "wide", number % team.partitions, records_with_ids(number // team.partitions))


def producer(team: Team, number: int) -> None:
    team.call("ProducerService/OpenProducer", topic=f"{team.name}.wide", producerId=f"{team.name}.{number:0100}")


def transaction(team: Team, number: int) -> None:
    """Each partition keeps the handle, which contains the group's name."""
    handle = team.call("TransactionService/BeginTransaction", group=f"{team.name}.{number:01000}", timeoutMs=900_000)["transaction"]
    write(team, "wide", None, [{"key": encoded(bytes([each]))} for each in range(200)], transaction=handle)


def transactional_producer(team: Team, number: int) -> None:
    team.call("TransactionService/BeginTransaction", producerId=f"{team.name}.{number:0190}")


def newcomers(team: Team, number: int) -> None:
    """Kafka producers, Kafka's transactional ids and transient producers. Idle ones make room for them, so none is refused."""
    kafka, topic = bulk_clients.Kafka(team), f"{team.name}.bulk"
    kafka.produce(topic, [bulk_clients.produce_request(topic, range(team.partitions), ids) for ids in kafka.new_producers(300 * [""])])
    kafka.new_producers([f"{team.name}.checkpoint-{number}-{each:0500}" for each in range(50 * team.partitions)])
    for each in range(20):
        team.call("ProducerService/OpenProducer", topic=topic, producerId=f"~{team.name}-{number}-{each}")


def jobs(team: Team, number: int) -> None:
    """Each queue of the topic leases the same records, and keeps them."""
    queue, partition = divmod(number, team.partitions)
    name, topic = f"{team.name}.jobs-{queue}", f"{team.name}.jobs"
    if not queue:
        write(team, "jobs", partition, [{"headers": []} for _ in range(JOBS_PER_PARTITION)])
    if not partition:
        team.call("QueueService/CreateQueueGroup", group=name, topics=[topic], start={"earliest": {}},
                  config={"maxOpen": JOBS_PER_PARTITION, "leaseMs": 3_600_000})
    leased = 0
    while leased < JOBS_PER_PARTITION:
        answer = team.call("QueueService/Receive", group=name, topic=topic, partitions=[partition], maxRecords=1_000, maxWaitMs=5_000)
        if "records" not in answer:
            raise Refusal(answer.get("advice", f"Receive of {team.name}: {answer}"))
        leased += len(answer["records"])


def topic(team: Team, number: int) -> None:
    labels = {f"kafka.note{each}": "€".ljust(23_000, "n") for each in range(3)}
    team.call("TopicService/CreateTopic", assignments=[{"brokerIds": [1]}],
              topic={"topic": f"{team.name}.topic-{number}", "partitions": 1, "replicationFactor": 1, "labels": labels})


def queue(team: Team, number: int) -> None:
    team.call("QueueService/CreateQueueGroup", group=f"{team.name}.{number:0900}", topics=[f"{team.name}.topic-{number // 32}"],
              config={"maxOpen": 100, "kafkaConfigs": {"note": 3 * NOTE}})


def register(team: Team, subject: str, **content: object) -> None:
    subject = f"{team.name}.{subject}"
    text = json.dumps({"title": subject, **content})
    team.call("SchemaService/RegisterSchema", subject=subject, schema={"type": "SCHEMA_TYPE_JSON", "text": text})


def schema(team: Team, number: int) -> None:
    register(team, f"long-{number}", description="d" * 1_000_000)


def parsed_schema(team: Team, number: int) -> None:
    register(team, f"broad-{number}", properties={f"p{each}": {"minimum": each} for each in range(500)})
    team.call("SchemaService/Encode", topic=f"{team.name}.small", subject=f"{team.name}.broad-{number}", json=["{}"])


def large_write(team: Team, number: int) -> None:
    client = Grpc(team, reads=True)
    with client.link:
        client.call(PRODUCE, produce_request(f"{team.name}.bulk", MEGABYTE, number % team.partitions))


class Stuck:
    """The connections on which a team neither finishes nor reads. One thread only."""

    def __init__(self, team: Team, stick: Callable[["Stuck"], None]) -> None:
        self.team, self.stick = team, stick
        self.links: list[socket.socket] = []
        self.polls: list[Callable[[], None]] = []

    def grpc(self, calls: int, method: str, message: bytes, finishes: bool = True) -> None:
        client = Grpc(self.team, reads=False)
        self.links.append(client.link)
        self.polls.append(client.poll)
        for _ in range(calls):
            client.start(method, message, finishes)

    def send(self, link: socket.socket, data: bytes, seconds: float) -> None:
        self.links.append(link)
        link.settimeout(seconds)
        # A broker may stop reading, or close the connection behind its refusal.
        with contextlib.suppress(OSError):
            link.sendall(data)
        link.setblocking(False)

    def kafka(self, data: bytes) -> None:
        self.send(self.team.kafka(), data, 0.1)

    def http(self, method: str, message: bytes, finishes: bool = True) -> None:
        link = self.team.connect(self.team.cluster.http[1], self.team.tls)
        self.send(link, self.team.http_request(method, message)[:None if finishes else -1], 1)

        def poll() -> None:
            with contextlib.suppress(ssl.SSLWantReadError):
                begin = link.recv(4096)
                self.polls.remove(poll)
                if begin.startswith(b"HTTP/1.1 429"):
                    raise Refusal(json.loads(begin.partition(b"\r\n\r\n")[2] or link.recv(4096))["message"])

        self.polls.append(poll)

    def grow(self) -> None:
        """Opens one more connection, and raises a refusal that a recent one has got."""
        self.stick(self)
        for poll in self.polls[:-20:-1]:
            with contextlib.suppress(OSError):
                poll()

    def keep_up(self) -> None:
        """Replaces what the broker ends."""
        with contextlib.suppress(Refusal):
            self.grow()

    def close(self) -> None:
        for link in self.links:
            link.close()


@dataclasses.dataclass(frozen=True)
class Row:
    """One way to fill a bound."""

    name: str
    bound: str
    # Each of these makes one numbered thing, and is repeated until it is refused.
    makers: tuple[Callable[[Team, int], None], ...] = ()
    # This opens one more connection.
    stick: Callable[[Stuck], None] | None = None
    # What the broker does in place of a refusal.
    back_pressure: str = ""
    # Whether health names the team. It does not where the broker makes room before anybody is refused.
    warns: bool = True
    # A count of the port that refuses before the bound does, as refusals and health name it.
    count: str = ""
    threads: int = 1
    # For a kind of state in the pool: the cap that it gets, in percent of half the heap.
    cap_percent: int = 0


CALLS, REQUESTS, RESPONSES = "call-memory-bytes", "request-memory-bytes", "response-memory-bytes"
PEERS, CACHES, POOL = "peer-memory-bytes", "cache-memory-bytes", "state-memory-bytes"
# Short of memory, the Kafka port answers with one batch, which fits into the socket. Linux buffers at most 4 MiB, so one of these stays.
FETCHES_TO_STICK = 6
# Stored state stays. So a row comes before the one that fills what it needs: caches before schemas, and jobs before topics.
ROWS = (
    Row("calls", CALLS, stick=lambda on: on.grpc(200, FETCH, fetch_request("heavy.idle", 0))),
    Row("http-calls", CALLS, stick=lambda on: on.http(FETCH, fetch_request("heavy.idle", 0)), count="HTTP calls"),
    Row("streams", CALLS, stick=lambda on: on.grpc(10, SUBSCRIBE, field(1, "heavy.wide") + field(3, field(3, b"")))),
    Row("grpc-requests", REQUESTS, stick=lambda on: on.grpc(4, PRODUCE, MEGABYTE, finishes=False)),
    Row("kafka-requests", REQUESTS, stick=lambda on: on.kafka(kafka_produce("heavy.large", 2 * MEGABYTE)[:-1]),
        back_pressure="the broker stops reading the team's requests at half of the bound", warns=False),
    Row("http-requests", REQUESTS, stick=lambda on: on.http(PRODUCE, 2 * MEGABYTE, finishes=False)),
    Row("grpc-responses", RESPONSES, stick=lambda on: on.grpc(4, FETCH, fetch_request("heavy.large", 1 << 20))),
    Row("kafka-responses", RESPONSES, stick=lambda on: on.kafka(FETCHES_TO_STICK * kafka_fetch("heavy.large", 3 << 20)),
        back_pressure="the team's fetches wait"),
    Row("http-responses", RESPONSES, stick=lambda on: on.http(FETCH, fetch_request("heavy.large", 3 << 20)),
        back_pressure="the team's oldest connections are closed", warns=False),
    Row("stream-responses", RESPONSES, stick=lambda on: on.grpc(1, SUBSCRIBE, field(1, "heavy.large") + field(3, field(1, 0))),
        back_pressure="the team's streams drop their buffers, and stalled ones end", warns=False),
    Row("peers", PEERS, (large_write,), back_pressure="messages to the stopped broker are dropped", warns=False, threads=4),
    Row("caches", CACHES, (parsed_schema,), back_pressure="the least recently used are dropped", warns=False),
    Row("groups", "group-memory-bytes", (group,), threads=4, cap_percent=10),
    Row("transactions", "transaction-memory-bytes", (transaction, transactional_producer), threads=4, cap_percent=5),
    Row("producers", "producer-memory-bytes", (record_ids, producer), threads=4, cap_percent=12),
    Row("jobs", "job-memory-bytes", (jobs,), cap_percent=12),
    Row("topics", "metadata-memory-bytes", (topic, queue), threads=4, cap_percent=3),
    Row("schemas", "schema-memory-bytes", (schema,)),
)
