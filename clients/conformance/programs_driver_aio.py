#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A member of a random program, as trial.py describes it, with almadia.aio.Client."""

import asyncio
import contextlib
import os
import signal
import sys
from typing import AsyncIterable, Awaitable

import almadia
import almadia.aio
from programs_driver import (COMMITS, CONCURRENCY, CONSUMER_OPTIONS, FILLERS, READS, ROWS_MAX, SENDS, SLOW_SECONDS, STORE_SECONDS, TOPIC,
                             WORK_SECONDS, WORKER_OPTIONS, Script, die, going_on)


async def or_die(work: Awaitable[None]) -> None:
    try:
        await work
    except Exception:
        die()


class Member(Script):
    async def run(self) -> None:
        listener = asyncio.create_task(or_die(self.listen()))
        while not self.is_stopped:
            self.client, self.closing = almadia.aio.Client(), asyncio.Event()
            self.producer = self.client.producer()
            closer = asyncio.create_task(or_die(self.close_client()))
            while not self.is_stopped and not self.closing.is_set():
                with going_on():
                    await (self.work() if READS == "worker" else self.consume())
            self.closing.set()
            await closer
        await listener

    async def listen(self) -> None:
        while await asyncio.to_thread(sys.stdin.readline):
            self.resume()
        self.stop()

    async def close_client(self) -> None:
        await self.closing.wait()
        with going_on():
            await self.client.close()

    async def work(self) -> None:
        self.begin(worker := self.client.worker(TOPIC, TOPIC, self.handle_job, **WORKER_OPTIONS))
        await worker.run()

    async def handle_job(self, job: almadia.Job) -> None:
        if (step := self.step_of(job)) == "close":
            self.closing.set()
        with contextlib.suppress(asyncio.CancelledError):
            await asyncio.sleep(SLOW_SECONDS if step == "slow" else WORK_SECONDS)
            await self.send(self.key_of(job))

    async def consume(self) -> None:
        async def revoke(_: almadia.TopicPartition) -> None:
            with going_on():
                await self.store(consumer, [])

        async def handle(record: almadia.Record) -> None:
            if await self.handle(consumer, record) == "close":
                self.closing.set()

        self.rows: list[almadia.Record] = []
        self.storing = asyncio.Lock()
        consumer = self.client.consumer(TOPIC, TOPIC, on_revoke=revoke if COMMITS == "callback" else None, **CONSUMER_OPTIONS)
        self.begin(consumer)
        exit_step = "break"
        if READS == "handler":
            await consumer.run(handle, CONCURRENCY)
            exit_step = ""
        while exit_step == "break":
            with going_on():
                batches = consumer.batches(100, 0.2) if READS == "batches" else ([record] async for record in consumer)
                exit_step = await self.loop(consumer, batches)
        self.reader = None
        if exit_step == "close":
            self.closing.set()
        elif exit_step != "drop" and not self.closing.is_set():
            await consumer.close()

    async def loop(self, consumer: almadia.aio.Consumer, batches: AsyncIterable[list[almadia.Record]]) -> str:
        """Returns the step that has ended the loop, if any."""
        async for batch in batches:
            for record in batch:
                if (step := await self.handle(consumer, record)) in ("break", "close", "drop"):
                    return step
                if step in ("seek", "rewind", "skip"):
                    break
        return ""

    async def handle(self, consumer: almadia.aio.Consumer, record: almadia.Record) -> str:
        step = self.step_of(record)
        await asyncio.sleep(SLOW_SECONDS if step == "slow" else WORK_SECONDS)
        if step in ("seek", "rewind"):
            await consumer.seek(record, record.offset - (5 if step == "rewind" else 0))
        elif step == "crash":
            with going_on():
                for filler in FILLERS:
                    await self.send("filler", filler)
                await self.finish(consumer, record, "commit")
            os.kill(os.getpid(), signal.SIGKILL)
        elif READS == "handler" or step not in ("break", "close", "drop"):
            await self.finish(consumer, record, step)
        if step == "skip":
            await consumer.seek(record, record.offset + 4)
        elif step == "pause":
            self.pause(consumer)
        return step

    async def finish(self, consumer: almadia.aio.Consumer, record: almadia.Record, step: str) -> None:
        if COMMITS == "auto":
            await self.send(self.key_of(record))
            if step == "commit":
                await (consumer.commit(record) if READS == "batches" else consumer.commit())
        elif step in ("commit", "store") or len(self.rows) >= ROWS_MAX:
            await self.store(consumer, [record])
        else:
            self.rows.append(record)

    async def store(self, consumer: almadia.aio.Consumer, own: list[almadia.Record]) -> None:
        """Other handlers collect further rows meanwhile."""
        async with self.storing:
            rows, self.rows = self.rows, []
            await asyncio.sleep(STORE_SECONDS)
            try:
                for row in rows + own:
                    await self.send(self.key_of(row))
            except almadia.AlmadiaError:
                self.rows[:0] = rows
                raise
            await consumer.commit(rows + own)

    async def send(self, key: str | None, value: bytes = b"done") -> None:
        if SENDS == "buffered":
            await self.producer.send_buffered(f"{TOPIC}.out", value, key=key)
        elif SENDS == "waited":
            await (await self.client.send(f"{TOPIC}.out", value, key=key))
        else:
            await self.client.send(f"{TOPIC}.out", value, key=key)


asyncio.run(or_die(Member().run()))
