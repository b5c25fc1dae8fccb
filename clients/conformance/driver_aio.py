#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The verbs of run.py with almadia.aio.Client."""

import asyncio
import itertools
import pathlib
import signal
import sys
from typing import Awaitable

import almadia.aio

client = almadia.aio.Client()


async def produce(topic: str, name: str, stop_file: str) -> None:
    async with client.producer(compression="gzip") as producer:
        for first in itertools.count(0, 300):
            sent = [await producer.send_buffered(topic, f"{name}-{n}", key=f"k{n % 50}" if n % 3 == 0 else None,
                                                 partition=2 if n % 3 == 1 else None) for n in range(first, first + 300)]
            for n, delivery in enumerate(sent, first):
                print(*await delivery, f"{name}-{n}")
            if pathlib.Path(stop_file).exists():
                return
            await asyncio.sleep(0.2)


async def read(topic: str) -> None:
    async for record in client.reader(topic):
        print(record.partition, record.offset, (record.value or b"").decode())


async def consume(topic: str, group: str) -> None:
    async with client.consumer(group, topic) as consumer:
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, consumer.stop)
        async for record in consumer:
            print(record.partition, record.offset, (record.value or b"").decode())


async def process(source: str, target: str) -> None:
    async with client.consumer(target, source, exactly_once=True) as consumer:
        async for record in consumer:
            await consumer.send(target, record.value, key=record.key)


async def transact(first: str, second: str) -> None:
    for turn in itertools.count():
        async with client.transaction(producer_id=first) as transaction:
            number = int(transaction.note or 0)
            for topic in first, second:
                await transaction.send(topic, str(number))
            transaction.note = str(number + 1)
            if turn % 4 == 3:
                await transaction.abort()
        print(number)
        await asyncio.sleep(0.05)


async def work(source: str, target: str) -> None:
    async def handle(job: almadia.Job) -> None:
        number = int(job.value or b"")
        if number % 5 == 0 and job.delivery_count == 1:
            raise RuntimeError("the work has failed")
        if number % 2:
            sys.stdout.write(f"{number}\n")
        else:
            async with client.transaction() as transaction:
                await transaction.accept(job)
                await transaction.send(target, job.value)

    worker = client.worker(target, source, handle, concurrency=4)
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, worker.stop)
    await worker.run()


async def report(attempt: Awaitable[object]) -> None:
    try:
        await attempt
    except almadia.AlmadiaError as error:
        print(error.reason, error.outcome)


async def basics(topic: str) -> None:
    await client.create_topic(topic, 2, compacted=True)
    print("partitions", (await client.update_topic(topic, partitions=3)).partitions)
    print("listed", sum(each.topic == topic for each in await client.list_topics()))
    async with client.producer() as producer:
        for key, value in ("a", "old"), ("a", "größe"), ("b", "gone"), ("b", None), ("", ""):
            await producer.send(topic, value, key=key)
    for key in "a", "b", "":
        record = await client.get_latest(topic, key)
        print("latest", f"[{(record.value or b'').decode()}]" if record else "none")
    await report(client.create_topic(topic))
    await report(client.producer().send(topic, "no key"))
    await report(client.delete_topic(topic))
    await report(client.get_topic(topic))


async def main() -> None:
    async with client:
        await globals()[sys.argv[1]](*sys.argv[2:])


asyncio.run(main())
