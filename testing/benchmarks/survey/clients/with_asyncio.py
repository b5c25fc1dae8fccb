# SPDX-License-Identifier: Apache-2.0
"""The survey's tasks with Almadia's client for asyncio."""

import asyncio
from typing import Awaitable, Callable

from almadia.aio import Client
from task import COUNT, GROUP, INPUT, NAME, OPTIONS, OUTPUT, SAMPLE, measured, records


async def produce(client: Client) -> None:
    producer = client.producer()
    send: Callable[..., Awaitable[object]] = producer.send_buffered
    if NAME == "wait":
        send = producer.send
    await producer.send(OUTPUT, SAMPLE[0][1], key=SAMPLE[0][0])
    with measured():
        for key, value in records():
            await send(OUTPUT, value, key=key)
        await producer.flush()


async def consume(client: Client) -> None:
    with measured():
        left = COUNT
        async for record in client.consumer(GROUP, INPUT):
            assert record.value and record.key
            if not (left := left - 1):
                break


async def main() -> None:
    async with Client(OPTIONS["servers"]) as client:
        await client.get_topic(INPUT or OUTPUT)
        await TASKS[NAME](client)


TASKS = {"produce": produce, "wait": produce, "consume": consume}
asyncio.run(main())
