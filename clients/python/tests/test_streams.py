# SPDX-License-Identifier: Apache-2.0
"""Producers that the program drops, and a connection that is full of streams."""

import asyncio
import contextlib
import gc
import threading
import weakref
from typing import Any, Iterator

import pytest

import almadia
import almadia.aio
from almadia import _producer
from almadia.testing import DevBroker
from almadia.v1 import producer_service_pb2 as pb, producer_service_pb2_grpc as stubs
from scripted import HANG_SECONDS, serving


@contextlib.contextmanager
def ending_threads() -> Iterator[None]:
    """The threads of the lanes and streams that the block begins must end."""
    earlier = set(threading.enumerate())
    yield
    # A lane may still begin a stream, whose thread is listed before it can be joined.
    while threads := [thread for thread in set(threading.enumerate()) - earlier if thread.name.startswith("almadia-")]:
        for thread in filter(threading.Thread.is_alive, threads):
            thread.join(HANG_SECONDS)
            assert not thread.is_alive()


def numbers(client: almadia.Client) -> list[int]:
    return sorted(int(record.value) for record in client.reader("t", until_end=True))


def test_dropped_producers_store_their_records_and_free_their_threads_and_streams(client: almadia.Client) -> None:
    with ending_threads():
        for number in range(20):
            client.producer().send("t", str(number))
    assert not client._connection.calls
    assert numbers(client) == list(range(20))


def test_dropped_producers_of_asyncio_do_the_same(client: almadia.Client, almadia_broker: DevBroker) -> None:
    async def send() -> None:
        async with almadia.aio.Client(almadia_broker.server) as other:
            with ending_threads():
                for number in range(20):
                    await other.producer().send_buffered("t", str(number))
            assert not other._connection.calls
            assert numbers(client) == list(range(20))

    asyncio.run(send())


def test_a_producer_is_freed_although_it_is_collected_under_its_own_lock(client: almadia.Client) -> None:
    with ending_threads():
        producer = client.producer()
        producer.send("t", "").result()
        core = weakref.ref(producer._core)
        with producer._core._lock:
            del producer
    client.producer()
    gc.collect()
    assert core() is None


def test_closing_raises_the_failure_of_a_dropped_producer_and_few_are_kept(client: almadia.Client, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_producer, "FAILED_PRODUCERS_MAX", 2)
    client.create_topic("t", compacted=True)
    with ending_threads():
        for _ in range(4):
            client.producer().send("t", "no key")
    client.producer().close()
    assert len(client._connection.children) == 2
    with pytest.raises(almadia.InvalidRequestError, match="KEY_REQUIRED"):
        client.close()


class Acknowledging(stubs.ProducerServiceServicer):
    def ProduceStream(self, requests: Iterator[Any], context: object) -> Iterator[pb.ProduceStreamResponse]:
        next(requests)
        yield pb.ProduceStreamResponse(opened={"partitions": 1, "producer_epoch": 1, "max_batch_bytes": 1 << 20})
        for _ in requests:
            yield pb.ProduceStreamResponse(ack={"results": [{"record_count": 1}]})


def test_the_error_on_a_full_connection_names_the_limit() -> None:
    with serving(stubs.add_ProducerServiceServicer_to_server, Acknowledging(), [("grpc.max_concurrent_streams", 10)]) as address:
        with almadia.Client(address) as client:
            for number in range(10):
                client.send(f"t{number}", "").result()
            client._connection.timeout = 0.2
            for attempt in lambda: client.send("t", ""), lambda: client.get_topic("t"), lambda: next(client.consumer("g", "t")):
                with pytest.raises(almadia.UnavailableError, match="has 10 streams open .* max-calls-per-connection") as failed:
                    attempt()
                assert "TLS" not in str(failed.value)
