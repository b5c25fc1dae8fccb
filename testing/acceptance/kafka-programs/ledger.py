# SPDX-License-Identifier: Apache-2.0
"""Obeys the lines `stage NUMBER`, `commit` and `abort`, and prints each when it is done. Arguments: TOPIC PARTITIONS SETTING=VALUE...

A transaction writes its number to each partition, and makes it the offset of the group that has the topic's name.
"""

import sys

from confluent_kafka import Consumer, Producer, TopicPartition

topic, partitions, *pairs = sys.argv[1:]
settings = dict(pair.split("=", 1) for pair in pairs)
consumer = Consumer({**settings, "group.id": topic})
group = consumer.consumer_group_metadata()
consumer.close()
producer = Producer({**settings, "transactional.id": topic, "transaction.timeout.ms": 900_000, "reconnect.backoff.max.ms": 500})
producer.init_transactions()
for line in sys.stdin:
    order, _, number = line.strip().partition(" ")
    if order == "stage":
        producer.begin_transaction()
        for partition in range(int(partitions)):
            producer.produce(topic, value=number, partition=partition)
        producer.send_offsets_to_transaction([TopicPartition(topic, 0, int(number))], group)
        producer.flush()
    elif order == "commit":
        producer.commit_transaction()
    else:
        producer.abort_transaction()
    print(line, end="", flush=True)
