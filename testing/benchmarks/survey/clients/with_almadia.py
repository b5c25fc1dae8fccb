# SPDX-License-Identifier: Apache-2.0
"""The survey's tasks with Almadia's blocking Python client."""

import itertools
from typing import Any, Iterator

from almadia import Client, Job, Record
from task import COUNT, EACH, GROUP, HEADERS, INPUT, NAME, OPTIONS, OUTPUT, SAMPLE, SPREAD, measured, records


def produce(client: Client) -> None:
    codec: Any = OPTIONS.get("codec", "none")
    producer, is_waiting = client.producer(compression=codec), NAME == "wait"
    producer.send(OUTPUT, SAMPLE[0][1], key=SAMPLE[0][0]).result()
    with measured():
        for key, value in records():
            delivery = producer.send(OUTPUT, value, key=key, headers=HEADERS)
            if is_waiting:
                delivery.result()
        producer.flush()


def look_at(source: Iterator[Record]) -> None:
    for record in itertools.islice(source, COUNT):
        assert record.value and record.key != b"" and (not HEADERS or record.headers)


def consume(client: Client) -> None:
    with measured():
        look_at(client.consumer(GROUP, INPUT))


def follow(client: Client) -> None:
    consumer = client.consumer(GROUP, INPUT)
    next(consumer)
    with measured():
        look_at(consumer)


def batches(client: Client) -> None:
    with measured():
        look_at(itertools.chain.from_iterable(client.consumer(GROUP, INPUT).batches(500, 0.1)))


def copy(client: Client) -> None:
    with measured():
        consumer = client.consumer(GROUP, INPUT, exactly_once=True)
        for record in itertools.islice(consumer, COUNT):
            consumer.send(OUTPUT, record.value, key=record.key)
        consumer.commit()


def transact(client: Client) -> None:
    with measured():
        for _ in range(COUNT // EACH):
            with client.transaction(timeout=600) as transaction:
                for number, (key, value) in enumerate(records(EACH)):
                    transaction.send(OUTPUT, value, key=key, partition=number % SPREAD if SPREAD else None)


def work(client: Client) -> None:
    numbers = itertools.count(1)

    def handle(job: Job) -> None:
        if NAME == "reject":
            job.reject("out of stock")
        if next(numbers) == COUNT:
            worker.stop()

    with measured():
        worker = client.worker(GROUP, INPUT, handle, concurrency=int(OPTIONS["threads"]))
        worker.run()


def get(client: Client) -> None:
    with measured():
        for number in range(COUNT):
            assert client.get_latest(INPUT, f"key-{number * 7919 % int(OPTIONS['keys'])}")


TASKS = {"produce": produce, "wait": produce, "consume": consume, "follow": follow, "batches": batches, "copy": copy, "transact": transact,
         "work": work, "reject": work, "get": get}

with Client(OPTIONS["servers"], ca=OPTIONS.get("ca")) as connected:
    connected.get_topic(INPUT or OUTPUT)
    TASKS[NAME](connected)
