# SPDX-License-Identifier: Apache-2.0
"""Almadia's brokers under Kafka's own clients and load tools."""

from almadia import Almadia
from kafka import KafkaClients


class KafkaPort(KafkaClients):
    def __init__(self, almadia: Almadia, kafka: KafkaClients) -> None:
        super().__init__(almadia.directory / "kafka-clients", list(almadia.cluster.kafka.values()), kafka.clients, kafka.tuned,
                         almadia.certs)
        self.almadia = almadia
        self.directory = almadia.directory

    def create(self, topic: str, partitions: int, synced: bool) -> None:
        self.almadia.create(topic, partitions, synced)

    def roll(self, topic: str) -> None:
        self.almadia.roll(topic)

    def delete(self, topic: str) -> None:
        self.almadia.delete(topic)

    def stored_batches(self, topic: str) -> int:
        return self.almadia.stored_batches(topic)

    def stored_bytes(self, topic: str) -> dict[str, float]:
        return self.almadia.stored_bytes(topic)

    def segment_bytes(self, topic: str) -> int:
        return self.almadia.segment_bytes(topic)

    def wait_ready(self) -> None:
        self.almadia.wait_ready()

    def pids(self) -> list[int]:
        return self.almadia.pids()
