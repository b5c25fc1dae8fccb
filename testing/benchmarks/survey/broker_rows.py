# SPDX-License-Identifier: Apache-2.0
"""One Almadia broker beside one Kafka broker, under the same Kafka clients. Only Almadia syncs."""

import functools
from typing import Iterator

import programs
from row import Figures, Row
from stage import PARTITIONS, Stage
from usage import Meter

TOPICS = 5000


def rows(stage: Stage) -> Iterator[Row]:
    count = stage.scaled(300_000)

    def to_kafka(codec: str) -> Figures:
        stage.kafka.create(topic := stage.fresh("topic"), PARTITIONS, False)
        command = stage.kcat_producer(topic, "-z", codec, servers=stage.kafka.servers())
        figures = Meter(stage.kafka.pids()[0]).command(count, command, stage.file("keyed", count))
        stage.kafka.delete(topic)
        return figures

    def administer(side: str, task: str, times: int, each: int = 1) -> Figures:
        meter = Meter(stage.kafka.pids()[0]) if side == "Kafka" else stage.meter
        servers = stage.kafka.servers() if side == "Kafka" else stage.cluster.bootstrap()
        return programs.launch(stage, meter, "confluent-kafka", task, times, servers=servers, output=stage.fresh("many"), each=each)

    @functools.cache
    def crowd(side: str) -> None:
        administer(side, "populate", stage.scaled(TOPICS), 100)

    def among_many(side: str, task: str, times: int) -> Figures:
        crowd(side)
        return administer(side, task, times)

    for codec in ("none", "gzip", "snappy", "lz4", "zstd"):
        yield Row(f"broker-write-{codec}", "record",
                  {"Almadia": functools.partial(stage.kcat_write, count, "-z", codec), "Kafka": functools.partial(to_kafka, codec)},
                  "broker")
    # The topics stay, so these rows come last.
    for task, times, aim in (("list", 5, None), ("create", 30, 1)):
        yield Row(f"broker-{TOPICS}-topics-{task}", "call",
                  {side: functools.partial(among_many, side, task, times) for side in ("Almadia", "Kafka")}, "broker", aim)
