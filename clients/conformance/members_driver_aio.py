#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The commands of members.py with almadia.aio.Client."""

import asyncio
import sys
from typing import Awaitable

import almadia
import almadia.aio
from members_driver import Failure, Quit, Script, say, steer


class Member(Script):
    consumer: almadia.aio.Consumer

    async def run(self) -> None:
        async with almadia.aio.Client(self.servers) as client:
            async with client.consumer(self.group, self.topics, on_revoke=self.revoke, **self.options) as self.consumer:
                if self.concurrency and not self.is_stopped:
                    return await self.consumer.run(self.handle, self.concurrency)
                while not self.is_stopped:
                    try:
                        async for record in self.consumer:
                            await self.handle(record)
                        return
                    except Failure:
                        continue

    async def revoke(self, partition: almadia.TopicPartition) -> None:
        say(self.name, "revoke", *partition)
        if self.is_manual:
            await self.consumer.commit()

    async def handle(self, record: almadia.Record) -> None:
        kind, number = self.begin(record)
        if kind in ("back", "rewind"):
            await self.consumer.seek(record, record.offset - number)
            if kind == "rewind":
                await self.consumer.commit()
                self.consumer.stop()
            return
        if self.output:
            await self.consumer.send(self.output, f"debit {record.offset}")
        while kind == "hold" and not self.released.is_set():
            await asyncio.sleep(0.1)
        await asyncio.sleep(number / 1000)
        self.finish(record, kind)
        if self.output:
            await self.consumer.send(self.output, f"credit {record.offset}")


async def send(servers: str, topic: str, partition: str, count: str, pause_ms: str) -> None:
    async with almadia.aio.Client(servers) as client, client.producer() as producer:
        for number in range(int(count)):
            await producer.send_buffered(topic, str(number), partition=int(partition))
            await asyncio.sleep(int(pause_ms) / 1000)
        await producer.flush()


async def report(name: str, work: Awaitable[None]) -> None:
    try:
        await work
    except Quit:
        pass
    except Exception as error:
        return say(name, "ended", *repr(error).split())
    say(name, "ended")


async def main() -> None:
    members, tasks = {}, []
    while line := await asyncio.to_thread(sys.stdin.readline):
        verb, name, *arguments = line.split()
        if verb == "start":
            members[name] = Member(name, *arguments)
            tasks.append(asyncio.create_task(report(name, members[name].run())))
        elif verb == "send":
            tasks.append(asyncio.create_task(report(name, send(*arguments))))
        else:
            steer(members[name], verb)


asyncio.run(main())
