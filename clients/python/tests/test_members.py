# SPDX-License-Identifier: Apache-2.0
"""What a consumer commits, its failed handlers, and its life cycle."""

import asyncio
import concurrent.futures
import contextlib
import itertools
import math
import queue
import sys
import threading
import uuid

import grpc
import pytest

import almadia
import almadia.aio
from almadia.v1 import consume_pb2 as pb, consumer_service_pb2_grpc as stubs, group_service_pb2 as groups
from scripted import HANG_SECONDS, serving


@pytest.fixture
def group(client):
    """Its topic `t` has two partitions with ten records each."""
    client.create_topic("t", 2)
    for number in range(20):
        client.send("t", str(number), partition=number % 2)
    client.flush()
    return uuid.uuid4().hex


def describe(client, group):
    return client.call("GroupService/GetGroup", groups.GetGroupRequest(group=group), groups.GetGroupResponse).group


def committed(client, group):
    return [offset for _, offset in sorted((row.source.partition, row.committed_offset) for row in describe(client, group).partitions)]


def places(records):
    return sorted((record.partition, record.offset) for record in records)


def test_a_commit_of_records_leaves_the_rest_of_the_batch(client, group):
    with client.consumer(group, "t") as consumer:
        batch = next(consumer.batches(20, HANG_SECONDS))
        consumer.commit([record for record in batch if record.offset < 3 + record.partition])
        consumer.commit(next(record for record in batch if record.value == b"8"))
        with pytest.raises(TypeError, match="list of records"):
            consumer.commit([5])
    assert committed(client, group) == [5, 4]


def test_exactly_once_a_part_of_a_batch_cannot_be_committed(client, group):
    with client.consumer(group, "t", exactly_once=True) as consumer:
        batch = next(consumer.batches(20, HANG_SECONDS))
        with pytest.raises(ValueError, match="whole record or batch"):
            consumer.commit(batch[0])
        consumer.commit(batch)
    assert committed(client, group) == [10, 10]


@pytest.mark.parametrize("names_records, expected", [(False, [6, 0]), (True, [6, 5])])
def test_a_handler_commits_its_own_record_and_none_that_another_holds(client, group, names_records, expected):
    def handle(record):
        if record.offset == 5:
            held.append(record)
            together.wait()
            if record.partition == 0:
                consumer.commit(held if names_records else None)
                consumer.stop()
            together.wait()

    held, together = [], threading.Barrier(2, timeout=HANG_SECONDS)
    with client.consumer(group, "t", auto_commit=False) as consumer:
        consumer.run(handle, concurrency=2)
    assert committed(client, group) == expected


def test_a_seek_takes_back_the_rest_of_the_batch(client, group):
    with client.consumer(group, "t") as consumer:
        batches = consumer.batches(17, HANG_SECONDS)
        first = next(batches)[3]
        consumer.seek(first, first.offset)
        consumer.commit()
        assert sorted(committed(client, group)) == [0, 3]
        assert places(next(batches)) == [(at, offset) for at in (0, 1) for offset in range(3 if at == first.partition else 0, 10)]


@pytest.mark.parametrize("target, expected", [("latest", 10), (7, 7), (1000, 1)])
def test_a_forward_seek_is_committed_unless_it_passes_the_end(client, group, target, expected):
    with client.consumer(group, "t", auto_commit=False) as consumer:
        consumer.seek(record := next(consumer), target)
        consumer.commit()
    assert committed(client, group)[record.partition] == expected


def test_pause_resume_and_seek_ignore_a_foreign_partition(client, group):
    with client.consumer(group, "t", idle_timeout=0.1) as consumer:
        first, foreign = next(consumer), almadia.TopicPartition("t", 7)
        consumer.pause(foreign, first)
        consumer.seek(foreign, 0)
        consumer.resume(foreign, first)
        assert len(list(consumer)) == 19


def test_a_failed_record_comes_again_while_the_other_partition_goes_on(client, group, monkeypatch, caplog):
    def handle(record):
        handled.append(record)
        if record.value == b"4" and not stopped:
            client.send("t", "late", partition=1)
            raise KeyError("no such customer")
        if record.value == b"late":
            stopped.extend(consumer.stopped_partitions())
            consumer.resume()
        if record.value == b"18":
            consumer.stop()

    monkeypatch.setattr("almadia._stalls.BACK_OFF_SECONDS_MIN", 3600)
    handled, stopped = [], []
    with client.consumer(group, "t") as consumer:
        consumer.run(handle)
    assert [record.offset for record in handled if record.partition == 0] == [0, 1, 2, *range(2, 10)]
    assert (stopped, committed(client, group)) == ([("t", 0)], [10, 11]) and "no such customer" in caplog.text


def test_the_back_off_of_a_task_doubles(group, almadia_broker, caplog):
    async def consume():
        async def handle(record):
            if record.value == b"0" and len(caplog.records) < 3:
                raise KeyError

        async with almadia.aio.Client(almadia_broker.server) as client:
            await client.consumer(group, "t", idle_timeout=0.1).run(handle)

    asyncio.run(consume())
    assert [record.args[4] for record in caplog.records] == [0.1, 0.2, 0.4]


def test_an_exit_in_a_handler_ends_run(client, group):
    with pytest.raises(SystemExit), client.consumer(group, "t") as consumer:
        consumer.run(lambda record: sys.exit(), concurrency=2)
    assert committed(client, group) == [0, 0]


def test_a_task_that_swallows_its_cancellation_finishes_nothing(client, group, almadia_broker):
    async def consume():
        async def handle(record):
            begun.set()
            with contextlib.suppress(asyncio.CancelledError):
                await asyncio.Event().wait()

        async with almadia.aio.Client(almadia_broker.server) as other, other.consumer(group, "t") as consumer:
            begun, running = asyncio.Event(), asyncio.create_task(consumer.run(handle))
            await begun.wait()
            running.cancel()
            await asyncio.wait([running], timeout=HANG_SECONDS)
            assert running.cancelled()

    asyncio.run(consume())
    assert sum(committed(client, group)) == 0


def test_closing_the_client_lets_a_handler_send_and_commits_its_record(client, group, almadia_broker):
    def handle(record):
        begun.set()
        while not consumer._is_stopped:
            threading.Event().wait(0.005)
        other.send("out", "last")

    with concurrent.futures.ThreadPoolExecutor(1) as thread, almadia.Client(almadia_broker.server) as other:
        begun, consumer = threading.Event(), other.consumer(group, "t")
        thread.submit(consumer.run, handle)
        assert begun.wait(HANG_SECONDS)
    assert (sum(committed(client, group)), len(list(client.reader("out", until_end=True)))) == (1, 1)
    assert not describe(client, group).members


@pytest.mark.parametrize("is_in_cycle", [False, True])
def test_a_dropped_consumer_commits_what_was_finished_and_leaves(client, group, monkeypatch, is_in_cycle):
    monkeypatch.setattr("almadia._membership.COLLECT_SECONDS_MIN", 0.25)
    consumer = client.consumer(group, "t")
    consumer.cycle = consumer if is_in_cycle else None
    finished = [next(consumer) for _ in range(5)][:4]
    member = consumer._member
    del consumer
    almadia._steps.run(member.ended(HANG_SECONDS))
    assert not describe(client, group).members
    assert places([*finished, *client.consumer(group, "t", idle_timeout=0.1)]) == [(at, offset) for at in (0, 1) for offset in range(10)]


class Scripted(stubs.ConsumerServiceServicer):
    """It refuses so many streams. The next one gets a partition and the messages."""

    def __init__(self, *messages, refusals=0):
        self.messages, self.refusals, self.requests = messages, refusals, queue.SimpleQueue()

    def Consume(self, requests, context):
        if (refusals := self.refusals) > 0:
            self.refusals = refusals - 1
            context.abort(grpc.StatusCode.UNAVAILABLE, "not up yet")
        yield pb.ConsumeResponse(opened={})
        yield pb.ConsumeResponse(assigned={"partition_session_id": 1, "source": {"topic": "t"}})
        yield from self.messages
        for request in requests:
            self.requests.put(request)
            for each in request.commit.offsets:
                yield pb.ConsumeResponse(committed={"results": [{"partition_session_id": 1, "committed_offset": each.next_offset}]})
            if request.HasField("leave"):
                return

    def wait_for(self, condition):
        while not condition(request := self.requests.get(timeout=HANG_SECONDS)):
            assert not request.HasField("leave")
        return request


RECORD = pb.ConsumeResponse(records={"partition_session_id": 1, "next_offset": 1,
                                     "batches": [{"record_count": 1, "records": {"records": [{}]}}]})


def test_a_consumer_waits_for_its_first_broker_beyond_the_timeout_and_names_its_stall_limit(caplog):
    with serving(stubs.add_ConsumerServiceServicer_to_server, broker := Scripted(RECORD, refusals=6)) as address:
        with almadia.Client(address, timeout=0.2) as client, client.consumer("g", "t", stall_limit=1.5) as consumer:
            assert next(consumer).offset == 0
    assert broker.wait_for(lambda request: request.HasField("open")).open.stall_limit_ms == 1500 and "keeps trying" in caplog.text


@pytest.mark.parametrize("style", ["loop", "batches", "run"])
@pytest.mark.parametrize("cause", ["clock", "close"])
def test_a_waiting_consumer_commits_only_by_the_clock_and_at_its_close(monkeypatch, style, cause):
    def consume():
        with consumer:
            if style == "run":
                consumer.run(taken.put)
            else:
                for each in consumer if style == "loop" else consumer.batches(1):
                    taken.put(each)

    monkeypatch.setattr("almadia._membership.COMMIT_SECONDS", math.inf)
    with serving(stubs.add_ConsumerServiceServicer_to_server, broker := Scripted(RECORD)) as address:
        with concurrent.futures.ThreadPoolExecutor(1) as thread, almadia.Client(address) as client:
            consumer, taken = client.consumer("g", "t", session_timeout=1), queue.SimpleQueue()
            consuming = thread.submit(consume)
            taken.get(timeout=HANG_SECONDS)
            for _ in range(broker.requests.qsize() + 2):
                assert not broker.requests.get(timeout=HANG_SECONDS).HasField("commit")
            consumer.stop() if cause == "close" else monkeypatch.setattr("almadia._membership.COMMIT_SECONDS", 1)
            assert broker.wait_for(lambda request: request.HasField("commit")).commit.offsets[0].next_offset == 1
            consumer.stop()
            consuming.result(HANG_SECONDS)


def test_an_exactly_once_consumer_commits_before_it_waits(client, group, monkeypatch):
    def copy():
        for record in consumer:
            consumer.send("out", record.value)

    monkeypatch.setattr("almadia._commits.COMMIT_SECONDS", math.inf)
    client.create_topic("out")
    with concurrent.futures.ThreadPoolExecutor(1) as thread, client.consumer(group, "t", exactly_once=True) as consumer:
        thread.submit(copy)
        with client.reader("out") as results:
            limit = threading.Timer(HANG_SECONDS, results.stop)
            limit.start()
            copied = list(itertools.islice(results, 20))
            limit.cancel()
        assert len(copied) == 20


def test_the_heartbeat_says_stalled_while_a_handler_fails():
    with serving(stubs.add_ConsumerServiceServicer_to_server, broker := Scripted(RECORD)) as address:
        with concurrent.futures.ThreadPoolExecutor(1) as thread, almadia.Client(address) as client:
            thread.submit(client.consumer("g", "t").run, lambda record: 1 / 0)
            broker.wait_for(lambda request: request.heartbeat.stalled)


def test_missed_tombstones_are_a_data_loss_that_stops_the_partition_until_a_seek(caplog):
    skipped = pb.ConsumeResponse(data_loss={"partition_session_id": 1, "deletes_missed": True})
    failed = pb.ConsumeResponse(partition_error={"partition_session_id": 1, "failure": {"code": 11, "reason": "DELETES_MISSED"}})
    with serving(stubs.add_ConsumerServiceServicer_to_server, broker := Scripted(skipped, failed)) as address:
        with almadia.Client(address) as client, client.consumer("g", "t") as consumer:
            with pytest.raises(almadia.DataLossError):
                next(consumer)
            broker.wait_for(lambda request: request.heartbeat.stalled)
            assert consumer.stopped_partitions() == [("t", 0)] and "missed tombstones" in caplog.text
            consumer.seek(("t", 0), 0)
            assert consumer.stopped_partitions() == []


def test_a_join_repeats_no_record_of_a_member_that_sends_output(client, group):
    def copy(consumer):
        for record in consumer:
            client.send("out", record.value)
            copied.put(record)

    copied, has_moved = queue.SimpleQueue(), threading.Event()
    members = [client.consumer(group, "t"), client.consumer(group, "t", on_assign=lambda _: has_moved.set())]
    with concurrent.futures.ThreadPoolExecutor(2) as threads:
        try:
            threads.submit(copy, members[0])
            earlier = [copied.get(timeout=HANG_SECONDS) for _ in range(20)]
            threads.submit(copy, members[1])
            assert has_moved.wait(HANG_SECONDS)
            for partition in 0, 1:
                client.send("t", "last", partition=partition)
            later = [copied.get(timeout=HANG_SECONDS) for _ in range(2)]
        finally:
            for member in members:
                member.stop()
    assert places(earlier + later) == [(at, offset) for at in (0, 1) for offset in range(11)]


def test_partitions_in_a_long_back_off_leave_their_credit_to_the_others(client, monkeypatch):
    def handle(record):
        if record.partition == 0:
            raise RuntimeError("always")
        consumer.stop()

    monkeypatch.setattr("almadia._membership.CREDIT_BYTES", 1 << 20)
    client.create_topic("big", 2)
    for _ in range(20):
        client.send("big", bytes(200_000), partition=0)
    client.flush()
    with client.consumer(uuid.uuid4().hex, "big") as consumer, concurrent.futures.ThreadPoolExecutor(1) as threads:
        running = threads.submit(consumer.run, handle)
        try:
            while not consumer.stopped_partitions():
                threading.Event().wait(0.005)
            client.send("big", "other", partition=1)
            running.result(HANG_SECONDS)
        finally:
            consumer.stop()


@pytest.mark.skipif(sys.version_info < (3, 11), reason="asyncio cannot tell whose cancellation it is")
def test_a_handler_that_awaits_a_cancelled_task_has_failed(group, almadia_broker):
    async def handle(record):
        calls.append(record)
        if len(calls) == 1:
            (lookup := asyncio.create_task(asyncio.Event().wait())).cancel()
            await lookup

    async def consume():
        async with almadia.aio.Client(almadia_broker.server) as other:
            await other.consumer(group, "t", idle_timeout=0).run(handle)

    calls = []
    asyncio.run(consume())
    assert len(calls) == 21
