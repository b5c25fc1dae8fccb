# SPDX-License-Identifier: Apache-2.0
"""The survey's tasks with confluent-kafka. Its producer is idempotent, as Almadia's is."""

import itertools
from typing import Any, Iterator

from confluent_kafka import Consumer, Producer
from confluent_kafka.admin import AdminClient, NewTopic
from task import COUNT, EACH, GROUP, HEADERS, INPUT, NAME, OPTIONS, OUTPUT, SAMPLE, SPREAD, measured, records

PATIENCE_SECONDS = 280
TLS = {"security.protocol": "SSL", "ssl.ca.location": OPTIONS["ca"]} if "ca" in OPTIONS else {}
COMMON: dict[str, Any] = {"bootstrap.servers": OPTIONS["servers"], **TLS}


def new_producer(settings: dict[str, Any]) -> Any:
    return Producer({**COMMON, "enable.idempotence": True, "queue.buffering.max.messages": 10_000_000, **settings})


def new_transactional_producer() -> Any:
    producer = new_producer({"transactional.id": GROUP})
    producer.init_transactions(PATIENCE_SECONDS)
    producer.list_topics(OUTPUT, PATIENCE_SECONDS)
    return producer


def new_consumer() -> Any:
    """By default, librdkafka pauses for a second whenever its queue is full."""
    consumer = Consumer({**COMMON, "group.id": GROUP, "auto.offset.reset": "earliest", "enable.auto.commit": NAME != "copy",
                         "queued.min.messages": 10_000_000, "queued.max.messages.kbytes": 2_000_000})
    consumer.subscribe([INPUT])
    return consumer


def produce() -> None:
    is_waiting, headers = NAME == "wait", HEADERS or None
    producer = new_producer({"compression.type": OPTIONS.get("codec", "none"), **({"linger.ms": 0} if is_waiting else {})})
    producer.produce(OUTPUT, SAMPLE[0][1], SAMPLE[0][0])
    producer.flush()
    with measured():
        for key, value in records():
            producer.produce(OUTPUT, value, key, headers=headers)
            if is_waiting:
                producer.flush()
            else:
                producer.poll(0)
        producer.flush()


def look_at(source: Iterator[Any]) -> None:
    for _, record in zip(range(COUNT), source):
        assert not record.error() and record.value() and record.key() != b"" and (not HEADERS or record.headers())


def consume() -> None:
    with measured():
        consumer = new_consumer()
        look_at(iter(consumer.poll, None))
    consumer.close()


def follow() -> None:
    consumer = new_consumer()
    consumer.poll()
    with measured():
        look_at(iter(consumer.poll, None))
    consumer.close()


def batches() -> None:
    with measured():
        consumer = new_consumer()
        look_at(record for _ in itertools.count() for record in consumer.consume(500, 0.1))
    consumer.close()


def copy() -> None:
    """All records go into one transaction, which is the least that this client can do."""
    producer = new_transactional_producer()
    with measured():
        consumer = new_consumer()
        producer.begin_transaction()
        for _ in range(COUNT):
            record = consumer.poll()
            producer.produce(OUTPUT, record.value(), record.key())
        producer.send_offsets_to_transaction(consumer.position(consumer.assignment()), consumer.consumer_group_metadata(), PATIENCE_SECONDS)
        producer.commit_transaction(PATIENCE_SECONDS)
    consumer.close()


def transact() -> None:
    producer = new_transactional_producer()
    with measured():
        for _ in range(COUNT // EACH):
            producer.begin_transaction()
            for number, (key, value) in enumerate(records(EACH)):
                producer.produce(OUTPUT, value, key, number % SPREAD if SPREAD else -1)
            producer.commit_transaction(PATIENCE_SECONDS)


def new_admin() -> Any:
    admin = AdminClient({**COMMON, "socket.timeout.ms": PATIENCE_SECONDS * 1000})
    admin.list_topics(timeout=PATIENCE_SECONDS)
    return admin


def create_topics(admin: Any) -> list[str]:
    names = [f"{OUTPUT}-{number}" for number in range(COUNT)]
    for first in range(0, COUNT, EACH):
        topics = [NewTopic(name, 1, 1) for name in names[first:first + EACH]]
        for future in admin.create_topics(topics, operation_timeout=PATIENCE_SECONDS, request_timeout=PATIENCE_SECONDS).values():
            future.result()
    return names


def create() -> None:
    admin = new_admin()
    with measured():
        create_topics(admin)


def populate() -> None:
    """Kafka answers before it has made the logs, so each topic gets a record."""
    failures: list[object] = []
    with measured():
        names, producer = create_topics(new_admin()), Producer({**COMMON, "message.timeout.ms": 0})
        producer.list_topics(timeout=PATIENCE_SECONDS)
        for name in names:
            producer.produce(name, b"first", on_delivery=lambda error, _: failures.append(error))
        producer.flush()
        assert not any(failures), next(filter(None, failures))


def list_topics() -> None:
    admin = new_admin()
    with measured():
        for _ in range(COUNT):
            admin.list_topics(timeout=PATIENCE_SECONDS)


TASKS = {"produce": produce, "wait": produce, "consume": consume, "follow": follow, "batches": batches, "copy": copy, "transact": transact,
         "create": create, "populate": populate, "list": list_topics}
TASKS[NAME]()
