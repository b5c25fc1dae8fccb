# SPDX-License-Identifier: Apache-2.0
"""Consumers with batches and manual commits."""

import asyncio
import concurrent.futures
import itertools

import grpc
import pytest

import almadia
import almadia.aio
from almadia.v1 import consume_pb2 as pb, consumer_service_pb2_grpc as stubs
from scripted import HANG_SECONDS, serving


def fill(client, count, partitions=1, ids="id"):
    client.create_topic("t", partitions, exist_ok=True)
    with client.producer() as producer:
        for number in range(count):
            producer.send("t", str(number), partition=number % partitions, record_id=f"{ids}-{number}")


def numbers(records):
    return [int(record.value) for record in records]


def test_a_batch_is_committed_only_when_the_next_is_asked_for(client):
    fill(client, 25)
    with pytest.raises(ZeroDivisionError), client.consumer("g", "t") as consumer:
        for batch in consumer.batches(10, HANG_SECONDS):
            1 / (numbers(batch)[0] - 10)
    with client.consumer("g", "t") as consumer:
        assert numbers(next(consumer.batches(10, HANG_SECONDS))) == list(range(10, 20))
        last = next(consumer.batches(10, 0.05))
        assert (numbers(last), last[0].record_id) == (list(range(20, 25)), b"id-20")


def test_the_first_loop_goes_on_after_next_and_a_later_one_repeats_the_record_in_hand(client):
    fill(client, 5)
    with client.consumer("g", "t") as consumer:
        assert [next(consumer).value, next(iter(consumer)).value, next(iter(consumer)).value] == [b"0", b"1", b"1"]


def test_without_auto_commit_only_commit_counts(client):
    fill(client, 25)
    with client.consumer("g", "t", auto_commit=False) as consumer:
        list(itertools.islice(consumer, 7))
        consumer.commit()
        list(itertools.islice(consumer.batches(5, HANG_SECONDS), 3))
    with client.consumer("g", "t", auto_commit=False, on_revoke=lambda _: consumer.commit()) as consumer:
        assert next(consumer).value == b"7"
    assert next(client.consumer("g", "t")).value == b"7"


def test_gathered_records_go_to_the_next_owner_uncommitted(client):
    """The first member never fills its batch, and commits when it gives a partition away."""
    fill(client, 10, partitions=2)
    first = client.consumer("g", "t", auto_commit=False, on_revoke=lambda _: first.commit())
    with concurrent.futures.ThreadPoolExecutor(1) as thread, first:
        gathering = thread.submit(list, first.batches(100, 3600))
        with client.consumer("g", "t") as second:
            taken = numbers(next(second.batches(5, HANG_SECONDS)))
            first.stop()
            assert gathering.result(HANG_SECONDS) == [] and taken in ([0, 2, 4, 6, 8], [1, 3, 5, 7, 9])


def test_results_of_a_batch_are_committed_with_it(client):
    fill(client, 20)
    with pytest.raises(ZeroDivisionError), client.consumer("g", "t", exactly_once=True) as consumer:
        for batch in consumer.batches(10, HANG_SECONDS):
            consumer.send("out", str(sum(numbers(batch))))
            1 / (numbers(batch)[0] - 10)
    assert numbers(client.reader("out", until_end=True)) == [45]


def test_a_cancelled_wait_keeps_the_gathered_records(client, almadia_broker):
    async def read():
        async with almadia.aio.Client(almadia_broker.server) as other, other.consumer("g", "t") as consumer:
            batches = consumer.batches(4, 3600)
            with pytest.raises(asyncio.TimeoutError):
                await asyncio.wait_for(anext(batches), 0.2)
            fill(client, 2, ids="later")
            return await anext(batches)

    fill(client, 2)
    assert numbers(asyncio.run(read())) == [0, 1, 0, 1]


def test_a_consumer_outlasts_its_timeout_and_logs_the_outage_twice(caplog):
    class Broker(stubs.ConsumerServiceServicer):
        streams = 0

        def Consume(self, requests, context):
            self.streams += 1
            if self.streams in (1, 7):
                yield pb.ConsumeResponse(opened={})
            if self.streams < 7:  # The pauses add up to more than the timeout.
                context.abort(grpc.StatusCode.UNAVAILABLE, "gone")
            next(request for request in requests if request.HasField("leave"))

    with serving(stubs.add_ConsumerServiceServicer_to_server, broker := Broker()) as address:
        with almadia.Client(address, timeout=0.2) as client:
            consumer = client.consumer("g", "t", idle_timeout=0.01)
            while broker.streams < 7:
                assert list(consumer) == []
    assert [" keeps trying" in record.message for record in caplog.records] == [True, False]


class Forgetful(stubs.ConsumerServiceServicer):
    """It stops the consumer at its first commit and breaks the stream. On the next stream, the group has forgotten the member."""

    streams = 0

    def Consume(self, requests, context):
        self.streams += 1
        yield pb.ConsumeResponse(opened={"is_new_member": True})
        if self.streams == 1:
            yield pb.ConsumeResponse(assigned={"partition_session_id": 1, "source": {"topic": "t"}})
            yield pb.ConsumeResponse(records={"partition_session_id": 1, "next_offset": 5})
            next(request for request in requests if request.HasField("commit"))
            self.consumer.stop()
            context.abort(grpc.StatusCode.UNAVAILABLE, "gone")
        next((request for request in requests if request.HasField("leave")), None)


def test_a_close_warns_of_a_lost_partition_and_runs_its_callback(caplog, monkeypatch):
    # So only the broker's word can tell the member of the loss.
    monkeypatch.setattr("almadia._membership.RESUME_SECONDS", 2 * HANG_SECONDS)
    revoked = []
    with serving(stubs.add_ConsumerServiceServicer_to_server, broker := Forgetful()) as address, almadia.Client(address) as client:
        broker.consumer = client.consumer("g", "t", on_revoke=revoked.append)
        with broker.consumer:
            assert list(broker.consumer) == []
    assert revoked == [("t", 0)] and "closes after it has lost" in caplog.text
