# SPDX-License-Identifier: Apache-2.0
"""The survey's tasks with Almadia's client for asyncio."""

import asyncio

from almadia.aio import Client
from task import COUNT, GROUP, INPUT, NAME, OPTIONS, OUTPUT, SAMPLE, measured, records


async def produce(client: Client) -> None:
    producer, is_waiting = client.producer(), NAME == "wait"
    await (await producer.send(OUTPUT, SAMPLE[0][1], key=SAMPLE[0][0]))
    with measured():
        for key, value in records():
            delivery = await producer.send(OUTPUT, value, key=key)
            if is_waiting:
                await delivery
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
