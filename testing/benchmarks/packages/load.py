#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""CLIENT SERVERS TOPIC RECORDS BYTES: produces records with 10,000 keys, reads them in a group, and prints both rates."""

import os
import sys
import time
from typing import Iterator

client, servers, topic, count, value = sys.argv[1], sys.argv[2], sys.argv[3], int(sys.argv[4]), os.urandom(int(sys.argv[5]))
KEYS = [f"customer-{number}".encode() for number in range(10_000)]


def almadia() -> Iterator[None]:
    """Yields before and after the writes, at the first record that is read, and after the last."""
    from almadia import Client
    with Client(servers) as connected, connected.producer() as producer:
        producer.send(topic, value, key=KEYS[0]).result()
        yield
        for number in range(count):
            producer.send(topic, value, key=KEYS[number % 10_000])
        producer.flush()
        yield
        consumer = connected.consumer(topic, topic)
        next(consumer)
        yield
        for _, record in zip(range(count), consumer):
            assert record.value
        yield


def confluent() -> Iterator[None]:
    from confluent_kafka import Consumer, Producer
    producer = Producer({"bootstrap.servers": servers, "enable.idempotence": True, "linger.ms": 10})
    producer.produce(topic, value, KEYS[0])
    producer.flush()
    yield
    for number in range(count):
        while True:
            try:
                producer.produce(topic, value, KEYS[number % 10_000])
                break
            except BufferError:
                producer.poll(0.005)
    producer.flush()
    yield
    # By default, librdkafka pauses for a second whenever its queue is full.
    consumer = Consumer({"bootstrap.servers": servers, "group.id": topic, "auto.offset.reset": "earliest",
                         "queued.min.messages": 10_000_000, "queued.max.messages.kbytes": 2_000_000})
    consumer.subscribe([topic])
    consumer.poll()
    yield
    left = count
    while left:
        for record in consumer.consume(min(left, 1000)):
            assert record.value()
            left -= 1
    yield
    consumer.close()


times = [time.monotonic() for _ in {"python": almadia, "confluent-kafka": confluent}[client]()]
print(count / (times[1] - times[0]), count / (times[3] - times[2]))
