# SPDX-License-Identifier: Apache-2.0
"""Fills the Kafka cluster that kafka_mirror.py moves: `BOOTSTRAP create` or `BOOTSTRAP write FIRST END`."""

import sys

from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient, NewTopic

TOPICS = [NewTopic("orders", 3, 1, config={"retention.ms": "-1"}), NewTopic("customers", 2, 1, config={"cleanup.policy": "compact"})]
FIRST_TIME_MS = 1_700_000_000_000


def create(bootstrap: str) -> None:
    admin = AdminClient({"bootstrap.servers": bootstrap})
    for created in admin.create_topics(TOPICS, operation_timeout=60).values():
        created.result()


def write(bootstrap: str, first: str, end: str) -> None:
    """Aborted records and transaction markers take offsets in Kafka only, so the copy has other offsets."""
    producer = Producer({"bootstrap.servers": bootstrap, "transactional.id": "shop", "compression.type": "snappy"})
    producer.init_transactions()
    producer.begin_transaction()
    for number in range(100):
        producer.produce("orders", key=str(number), value="aborted")
    producer.flush()
    producer.abort_transaction()
    producer.begin_transaction()
    for number in range(int(first), int(end)):
        time_ms = FIRST_TIME_MS + 1000 * (number ^ 5)
        producer.produce("orders", key=(None, "", "ann", "bob")[number % 4], value=f"order-{number}", partition=number % 3,
                         timestamp=time_ms, headers=[("tag", "a"), ("tag", ""), ("none", None)])
        producer.produce("customers", key=str(number), value=(None, "", "Zoë")[number % 3], timestamp=time_ms)
    producer.commit_transaction()


if __name__ == "__main__":
    if sys.argv.pop(2) == "create":
        create(*sys.argv[1:])
    else:
        write(*sys.argv[1:])
