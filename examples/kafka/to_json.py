#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Prints the committed records of a Kafka topic, byte for byte, as input for `almadia produce --from-json`."""
import argparse
import base64
import json
import signal
import sys
from typing import Optional

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, KafkaException, Message, TopicPartition

CONNECT_SECONDS = 10
IDLE_SECONDS = 2


def encoded(data: Optional[bytes]) -> Optional[str]:
    return None if data is None else base64.b64encode(data).decode()


def as_json(message: Message, partitions: int) -> str:
    return json.dumps({
        # `produce` keeps the partition if its topic has as many. Otherwise it goes by the key.
        "partition": message.partition(),
        "partitions": partitions,
        "offset": message.offset(),
        # A missing timestamp is -1 in Kafka, and 0 in Almadia.
        "timestamp": max(0, message.timestamp()[1]),
        "keyBase64": encoded(message.key()),
        "valueBase64": encoded(message.value()),
        "headers": [{"key": name, "valueBase64": encoded(value or b"")} for name, value in message.headers() or []],
    })


def copy(consumer: Consumer, topic: str, follow: bool) -> None:
    found = consumer.list_topics(topic, CONNECT_SECONDS).topics[topic]
    if found.error:
        raise KafkaException(found.error)
    behind = set(found.partitions)
    consumer.assign([TopicPartition(topic, partition, OFFSET_BEGINNING) for partition in behind])
    records, reported = 0, -1
    while behind or follow:
        message = consumer.poll(IDLE_SECONDS)
        if message is None:
            if not behind and reported != records:
                print(f"at the end of '{topic}' after {records:,} records", file=sys.stderr)
                reported = records
        elif not message.error():
            print(as_json(message, len(found.partitions)))
            records += 1
            if follow:
                behind.add(message.partition())
        elif message.error().code() == KafkaError._PARTITION_EOF:
            behind.discard(message.partition())
            sys.stdout.flush()
        else:
            raise KafkaException(message.error())
    print(f"at the end of '{topic}' after {records:,} records", file=sys.stderr)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("servers", help="Kafka's bootstrap servers")
    parser.add_argument("topic")
    parser.add_argument("--follow", action="store_true", help="wait for new records until Ctrl-C")
    parser.add_argument("-X", action="append", default=[], metavar="KEY=VALUE", help="a librdkafka setting, such as security.protocol=ssl")
    args = parser.parse_args()
    for number in (signal.SIGINT, signal.SIGPIPE):
        signal.signal(number, signal.SIG_DFL)
    settings = {
        "bootstrap.servers": args.servers,
        "isolation.level": "read_committed",
        "enable.partition.eof": True,
        # If retention overtakes the copy, it fails instead of skipping records.
        "auto.offset.reset": "error",
        # The library requires a group. The copy neither joins it nor commits.
        "group.id": "almadia-copy",
        "enable.auto.commit": False,
    }
    for setting in args.X:
        key, _, value = setting.partition("=")
        settings[key] = value
    try:
        copy(Consumer(settings), args.topic, args.follow)
    except KafkaException as error:
        sys.exit(f"cannot read '{args.topic}' from {args.servers}: {error.args[0].str()}")


if __name__ == "__main__":
    main()
