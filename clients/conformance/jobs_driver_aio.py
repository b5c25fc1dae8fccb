#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The verbs of jobs.py with almadia.aio.Client."""

import asyncio
import contextlib
import datetime
import os
import pathlib
import signal
import sys
import time
from typing import Any, Awaitable

import almadia.aio

client = almadia.aio.Client(timeout=float(os.environ.get("JOBS_TIMEOUT", 60)))


def say(*words: object) -> None:
    print(*(word.decode() if isinstance(word, bytes) else word for word in words))


async def outcome(send: Awaitable[object]) -> str:
    try:
        await send
        return "stored"
    except almadia.AlmadiaError as error:
        return f"{error.reason} {error.outcome}"


async def send_ids(prefix: str) -> None:
    for values in "abacb", "ad":
        async with client.producer() as producer:
            sent = [await producer.send_buffered(f"{prefix}-ids", value, record_id=None if value == "c" else value) for value in values]
        for value, delivery in zip(values, sent):
            stored = await delivery
            say("ids", value, *stored, "duplicate" if stored.is_duplicate else "new")
    async for record in client.reader(f"{prefix}-ids", until_end=True):
        say("read", record.value, record.record_id or "-")
    async with client.producer() as producer:
        for value in "xy":
            await producer.send_buffered(f"{prefix}-plain", value, record_id=value)


async def send_delay(prefix: str) -> None:
    fixed = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=1200)
    sends: list[tuple[str, str, dict[str, Any]]] = [
        ("soon", "later", {"delay": 600}), ("fixed", "later", {"deliver_at": fixed}), ("late", "later", {"delay": 7200}),
        ("unheard", "plain", {"delay": 600}), ("seconds", "later", {"headers": {"almadia-deliver-at": "1700000000"}})]
    async with client.producer() as producer:
        for value, topic, options in sends:
            say("delay", value, await outcome(producer.send(f"{prefix}-{topic}", value, **options)))


async def send_bad(prefix: str) -> None:
    names = "good-0", "long-id", "good-1", "no-key", "good-2", "large", "good-3"
    async with client.producer() as producer:
        sends = [producer.send(f"{prefix}-compact", "x" * 200_000 if name == "large" else name, key=None if name == "no-key" else "k",
                               record_id="x" * 200 if name == "long-id" else None) for name in names]
        for name, result in zip(names, await asyncio.gather(*map(outcome, sends))):
            say("bad", name, result)


async def send_recreate(prefix: str) -> None:
    async with client.producer() as producer:
        await producer.send(topic := f"{prefix}-again", "before")
        await client.delete_topic(topic)
        await client.create_topic(topic)
        say("recreate", await outcome(producer.send(topic, "after")))


async def send_shared(prefix: str) -> None:
    async def part(first: int) -> None:
        for number in range(first, first + 25):
            await other.send_buffered(f"{prefix}-shared", str(number))

    async with almadia.aio.Client() as other:
        await asyncio.gather(*map(part, range(0, 100, 25)))


async def send_exit(prefix: str) -> None:
    other = almadia.aio.Client()
    producer = other.producer()
    for number in range(100):
        await producer.send_buffered(f"{prefix}-exit", str(number))
    await other.producer().send_buffered(f"{prefix}-compact", "unseen")


async def send(prefix: str, *parts: str) -> None:
    for part in parts:
        await globals()[f"send_{part}"](prefix)


async def deadline(topic: str) -> None:
    async def request() -> None:
        say("deadline", (await outcome(producer.send(topic, "x"))).split()[-1], round((time.monotonic() - start) * 1000))

    producer, start = client.producer(), time.monotonic()
    await asyncio.gather(*(request() for _ in range(10)))


async def act(kind: str, job: almadia.Job) -> None:
    if kind == "slow":
        await asyncio.sleep(0.6)
    elif kind == "crash":
        await asyncio.sleep(0.3)
        os._exit(9)
    elif kind == "postpone" and not pathlib.Path(f"{job.group}.go").exists():
        job.postpone(0.2)
    elif kind == "fail":
        raise RuntimeError("outer") from ValueError("inner")
    elif kind == "garbled":
        raise RuntimeError("\ud800" + "\u00e9" * 5000)
    elif kind == "hang":
        await asyncio.Event().wait()
    while kind == "deaf":
        with contextlib.suppress(asyncio.CancelledError):
            await asyncio.sleep(3600)


async def work(group: str, *settings: str) -> None:
    async def handle(job: almadia.Job) -> None:
        say("begin", job.value, job.delivery_count, "last" if job.is_last_delivery else "-", job.record_id or "-")
        try:
            await act((job.value or b"").decode().partition("-")[0], job)
        finally:
            say("end", job.value)

    options: dict[str, Any] = {name: int(value) for name, value in (each.split("=") for each in settings)}
    worker = client.worker(group, group, handle, **options)
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, worker.stop)
    await worker.run()


async def batches(topic: str, group: str, fatal: str = "") -> None:
    async with client.consumer(group, topic) as consumer:
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, consumer.stop)
        async for batch in consumer.batches(10, 0.5):
            if fatal.encode() in (values := [record.value for record in batch]):
                await asyncio.sleep(1.5)
                os._exit(9)
            say("batch", *values)


async def manual(topic: str, group: str) -> None:
    async with client.consumer(group, topic, auto_commit=False) as consumer:
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, consumer.stop)
        count = 0
        async for record in consumer:
            say("got", record.value, record.record_id or "-")
            if (count := count + 1) % 10 == 0:
                await consumer.commit()
                say("committed")


async def main() -> None:
    async with client:
        await globals()[sys.argv[1]](*sys.argv[2:])


# asyncio.run would wait for ever for a task that swallows every cancellation.
asyncio.new_event_loop().run_until_complete(main())
