# SPDX-License-Identifier: Apache-2.0
"""A producer and a group member with kafka-python. kafka_libraries.py describes the arguments and the output."""

import logging
import signal
import sys

from kafka.consumer import KafkaConsumer
from kafka.consumer.subscription_state import ConsumerRebalanceListener
from kafka.producer import KafkaProducer
from kafka.structs import TopicPartition


class Listener(ConsumerRebalanceListener):
    def on_partitions_revoked(self, revoked: set[TopicPartition]) -> None:
        print("assigned")

    def on_partitions_assigned(self, assigned: set[TopicPartition]) -> None:
        print("assigned", *(each.partition for each in assigned))


def write(bootstrap: str, topic: str, first: str, end: str) -> None:
    producer = KafkaProducer(bootstrap_servers=bootstrap, acks="all", compression_type="gzip", retries=10)
    for sent in [producer.send(topic, key=b"%d" % number, value=b"%d" % number) for number in range(int(first), int(end))]:
        sent.get(60)
    producer.close()


def read(bootstrap: str, topic: str, end: str) -> None:
    consumer = KafkaConsumer(bootstrap_servers=bootstrap, group_id=topic, auto_offset_reset="earliest", enable_auto_commit=False,
                             session_timeout_ms=6000, heartbeat_interval_ms=500)
    consumer.subscribe([topic], listener=Listener())
    while True:
        if batches := consumer.poll(200).values():
            print("\n".join(f"read {record.partition} {record.offset} {int(record.value)}" for batch in batches for record in batch))
            if any(int(batch[-1].value) >= int(end) for batch in batches):
                signal.pause()
            consumer.commit()
            for batch in batches:
                print("committed", batch[-1].partition, batch[-1].offset + 1)


if __name__ == "__main__":
    logging.basicConfig(level=logging.INFO)
    if sys.argv.pop(3) == "write":
        write(*sys.argv[1:])
    else:
        read(*sys.argv[1:])
