# SPDX-License-Identifier: Apache-2.0
"""A producer and a cooperative group member with confluent-kafka. kafka_libraries.py describes the arguments and the output."""

import signal
import sys

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer


def check(error: KafkaError | None, _: object = None) -> None:
    if error:
        raise KafkaException(error)


def write(bootstrap: str, topic: str, first: str, end: str) -> None:
    producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True, "compression.type": "lz4", "on_delivery": check})
    for number in range(int(first), int(end)):
        producer.produce(topic, key=str(number), value=str(number))
    producer.flush()


def read(bootstrap: str, topic: str, end: str) -> None:
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": topic, "auto.offset.reset": "earliest", "enable.auto.commit": False,
                         "partition.assignment.strategy": "cooperative-sticky", "session.timeout.ms": 6000, "heartbeat.interval.ms": 500})
    consumer.subscribe([topic])
    while True:
        records = consumer.consume(500, 0.2)
        print("assigned", *(each.partition for each in consumer.assignment()))
        for record in records:
            check(record.error())
            print(f"read {record.partition()} {record.offset()} {int(record.value())}")
        if any(int(record.value()) >= int(end) for record in records):
            signal.pause()
        if records:
            for each in consumer.commit(asynchronous=False):
                check(each.error)
                if each.offset >= 0:
                    print("committed", each.partition, each.offset)


if __name__ == "__main__":
    if sys.argv.pop(3) == "write":
        write(*sys.argv[1:])
    else:
        read(*sys.argv[1:])
