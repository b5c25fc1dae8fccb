# SPDX-License-Identifier: Apache-2.0
"""Output is part of the work, and success means stored. The topic `out` is compacted, so it refuses a record without a key."""

import asyncio
import contextlib
import queue
import threading
import uuid

import pytest

import almadia
import almadia.aio
from almadia import _ledger
from almadia._lane import Lane
from almadia.v1 import group_service_pb2 as groups
from almadia.v1.consume_pb2 import ConsumeRevoking
from scripted import HANG_SECONDS


@pytest.fixture
def group(client):
    """Its topic `in` has the numbers 0 to 9."""
    client.create_topic("in")
    client.create_topic("out", compacted=True)
    for number in range(10):
        client.send("in", str(number))
    client.flush()
    return uuid.uuid4().hex


@pytest.fixture
def gate(monkeypatch):
    """No batch for `out` is sent until it is set."""
    def next_request(lane):
        if lane._topic == "out" and lane.batches:
            assert is_open.wait(HANG_SECONDS)
        return original(lane)

    original, is_open = Lane._next_request, threading.Event()
    monkeypatch.setattr(Lane, "_next_request", next_request)
    yield is_open
    is_open.set()


def committed(client, group):
    found = client.call("GroupService/GetGroup", groups.GetGroupRequest(group=group), groups.GetGroupResponse).group
    return found.partitions[0].committed_offset


def outputs(client):
    return {int(record.value) for record in client.reader("out", until_end=True)}


def refused():
    return pytest.raises(almadia.InvalidRequestError, match="KEY_REQUIRED")


def test_a_loop_goes_on_while_its_commit_waits_for_the_output(client, group, gate):
    with client.consumer(group, "in") as consumer:
        for record in consumer:
            client.send("out", record.value, key=record.value)
            if record.offset == 9:
                break
            consumer._member.commit()
        assert [owned.sent for owned in consumer._told.values()] == [0]
        gate.set()
    assert (committed(client, group), outputs(client) >= set(range(9))) == (9, True)


def test_a_revoked_partition_is_handed_over_only_after_the_commit_that_waits_for_output(client, group, gate):
    def revoke(_):
        client.send("out", "0", key="k")
        consumer.stop()

    sent = []
    client.send("out", "opens the stream", key="k")
    with client.consumer(group, "in", on_revoke=revoke) as consumer:
        while next(consumer).offset < 9:
            pass
        [owned], say = consumer._told.values(), consumer._assignment._say
        # So the background commits nothing before the revocation.
        with consumer._lock:
            consumer._assignment._say = lambda **message: sent.extend(message) or "revoke_done" in message or say(**message)
            consumer._assignment.handle("revoking", ConsumeRevoking(partition_session_id=owned.session_id))
            consumer._put_down()
            almadia._steps.run(consumer._attend())
        assert sent == []
        gate.set()
    assert sent == ["commit", "revoke_done"]


def test_failed_output_is_raised_and_its_input_comes_again_although_the_program_seeks_to_its_last_record(client, group):
    with client.consumer(group, "in") as consumer:
        with refused():
            for record in consumer:
                client.send("out", record.value, key=None if record.offset == 3 else record.value)
        consumer.seek(record, record.offset)
        assert committed(client, group) <= 3
        for record in consumer:
            client.send("out", record.value, key=record.value)
            if record.offset == 9:
                consumer.stop()
    assert (committed(client, group), outputs(client)) == (10, set(range(10)))


@pytest.mark.parametrize("options, end", [({}, "commit"), ({}, "close"), ({"auto_commit": False}, "commit"),
                                          ({"exactly_once": True}, "commit")])
def test_a_flush_that_has_raised_excuses_no_failure(client, group, options, end):
    consumer = client.consumer(group, "in", **options)
    next(consumer)
    client.send("out", "no key")
    with refused():
        client.flush()
    client.flush()
    with refused():
        next(consumer)
        getattr(consumer, end)()
    assert committed(client, group) == 0


@pytest.mark.parametrize("waits, expected", [(2, 1), (1, 0)])
def test_only_a_wait_for_the_very_record_excuses_its_failure(client, group, gate, waits, expected):
    with client.consumer(group, "in", auto_commit=False) as consumer:
        next(consumer)
        deliveries = [client.send("out", "no key") for _ in range(2)]
        gate.set()
        for delivery in deliveries[:waits]:
            with refused():
                delivery.result()
        with contextlib.nullcontext() if expected else refused():
            consumer.commit()
    assert committed(client, group) == expected


def test_a_failure_from_before_the_consumer_does_not_concern_it(client, group):
    client.send("out", "no key")
    with client.consumer(group, "in") as consumer:
        next(consumer)
        consumer.commit()
    with refused():
        client.flush()


def test_a_failure_that_the_ledger_no_longer_keeps_still_blocks_the_commit(client, group, monkeypatch):
    monkeypatch.setattr(_ledger, "FAILED_BATCHES_MAX", 0)
    with client.consumer(group, "in") as consumer:
        next(consumer)
        client.send("out", "no key")
        with refused():
            consumer.commit()
    assert committed(client, group) == 0


def test_a_handler_whose_output_failed_gets_its_record_again(client, group, caplog):
    def handle(record):
        offsets.append(record.offset)
        return client.send("out", record.value, key=None if offsets.count(3) == 1 and record.offset == 3 else record.value)

    offsets = []
    with client.consumer(group, "in", idle_timeout=0.1) as consumer:
        consumer.run(handle)
    assert (committed(client, group), outputs(client)) == (10, set(range(10))) and "goes back" in caplog.text
    client.flush()


def test_a_record_from_before_a_rewind_commits_nothing_that_came_again(client, group):
    with client.consumer(group, "in", auto_commit=False) as consumer:
        old = [next(consumer) for _ in range(5)]
        client.send("out", "no key")
        with refused():
            consumer.commit(old)
        new = [next(consumer) for _ in range(5)]
        consumer.commit(old)
        assert committed(client, group) == 0
        consumer.commit(new)
        assert committed(client, group) == 5


def test_only_the_job_whose_output_failed_is_released(client, group):
    def handle(job):
        deliveries.append(job.offset)
        is_first = job.delivery_count == 1
        if is_first:
            together.wait()
        client.send("out", job.value, key=None if is_first and job.offset == 3 else job.value)
        if is_first:
            together.wait()

    client.create_queue_group("q", "in", config={"backoff_min_ms": 0})
    deliveries, together = [], threading.Barrier(10, timeout=HANG_SECONDS)
    client.worker("q", "in", handle, concurrency=10, until_empty=True).run()
    assert (sorted(deliveries), outputs(client)) == (sorted([3, *range(10)]), set(range(10)))
    client.flush()


def test_a_job_frees_its_slot_and_is_not_accepted_while_its_output_is_on_its_way(client, group, gate):
    def handle(job):
        client.send("out", job.value, key=job.value)
        handled.put(job)

    client.create_queue_group("q", "in")
    handled, worker = queue.SimpleQueue(), client.worker("q", "in", handle, until_empty=True)
    (thread := threading.Thread(target=worker.run)).start()
    for _ in range(2):
        handled.get(timeout=HANG_SECONDS)
    assert client.get_queue_group("q").queues[0].stats.accepted == 0
    gate.set()
    thread.join(HANG_SECONDS)
    assert client.get_queue_group("q").queues[0].stats.accepted == 10


@pytest.mark.parametrize("is_transactional", [False, True])
def test_an_accept_without_a_worker_fails_with_its_output(client, group, is_transactional):
    client.create_queue_group("q", "in")
    [record] = (jobs := client.queue("q", "in")).receive()
    client.send("out", "no key")
    with refused(), client.transaction() if is_transactional else contextlib.nullcontext(jobs) as acceptor:
        acceptor.accept(record)
    assert client.get_queue_group("q").queues[0].stats.accepted == 0


def test_an_awaited_send_is_stored_or_raises_and_a_buffered_one_fails_the_flush(group, almadia_broker):
    async def send():
        async with almadia.aio.Client(almadia_broker.server) as client:
            stored = await client.send("out", "0", key="k")
            assert (stored.partition, stored.offset, stored.is_duplicate) == (0, 0, False) and stored.result() == await stored == (0, 0)
            with refused():
                await client.send("out", "no key")
            await client.flush()
            await client.send_buffered("out", "no key")
            with refused():
                await client.flush()

    asyncio.run(send())


def test_concurrent_sends_keep_the_order_of_their_calls_while_they_wait(client, almadia_broker, monkeypatch):
    async def send():
        async with almadia.aio.Client(almadia_broker.server) as other:
            tasks = []
            for number in range(300):
                record_id = None if number else "makes it ask for the topic's rules"
                tasks.append(asyncio.create_task(other.send("t", str(number).ljust(100_000), key="k", record_id=record_id)))
                await asyncio.sleep(0)
            return [stored.offset for stored in await asyncio.gather(*tasks)]

    monkeypatch.setattr("almadia._producer.BUFFER_BYTES", 1)
    assert asyncio.run(send()) == list(range(300))


def test_a_send_in_a_task_that_nobody_awaits_fails_the_commit_and_the_flush(client, group, almadia_broker):
    async def copy():
        async with almadia.aio.Client(almadia_broker.server) as other:
            tasks = [asyncio.create_task(other.send("out", "no key"))]
            with refused():
                await other.flush()
            with refused():
                async with other.consumer(group, "in") as consumer:
                    async for record in consumer:
                        tasks.append(asyncio.create_task(other.send("out", record.value)))
                        consumer.stop()

    asyncio.run(copy())
    assert committed(client, group) == 0


def test_gathered_sends_count_as_awaited(client, group, almadia_broker):
    async def copy():
        async with almadia.aio.Client(almadia_broker.server) as other, other.consumer(group, "in") as consumer:
            async for batch in consumer.batches(10, HANG_SECONDS):
                await asyncio.gather(*(other.send("out", record.value) for record in batch), return_exceptions=True)
                consumer.stop()

    asyncio.run(copy())
    assert committed(client, group) == 10


def test_a_close_beside_an_exactly_once_commit_takes_no_offsets_without_their_results(client, group, almadia_broker):
    async def copy():
        async with almadia.aio.Client(almadia_broker.server) as other, other.consumer(group, "in", exactly_once=True) as consumer:
            for record in await anext(consumer.batches(10, HANG_SECONDS)):
                await consumer.send("out", record.value, key="k")
            await asyncio.gather(consumer.commit(), consumer.close())

    asyncio.run(copy())
    assert (committed(client, group), outputs(client)) == (10, set(range(10)))


def test_gathered_results_share_one_transaction(client, group, almadia_broker):
    async def copy():
        async with almadia.aio.Client(almadia_broker.server) as other, other.consumer(group, "in", exactly_once=True) as consumer:
            async for batch in consumer.batches(10, HANG_SECONDS):
                await asyncio.gather(*(consumer.send("out", record.value.ljust(400_000), key="k") for record in batch))
                consumer.stop()

    asyncio.run(copy())
    assert [int(record.value) for record in client.reader("out", until_end=True)] == list(range(10))


def test_an_outage_while_results_are_staged_repeats_their_records(client, group, monkeypatch):
    def fail_once(*_):
        monkeypatch.undo()
        raise almadia.errors.make("No broker answers", "UNAVAILABLE")

    monkeypatch.setattr(almadia._transaction.Staging, "_stage", fail_once)
    with client.consumer(group, "in", exactly_once=True, idle_timeout=0) as consumer:
        for record in consumer:
            consumer.send("out", record.value, key="k")
    assert [int(record.value) for record in client.reader("out", until_end=True)] == list(range(10))


def test_the_client_closes_a_consumer_that_is_out_of_scope_and_needs_its_close(client, group, almadia_broker):
    revoked = []
    with almadia.Client(almadia_broker.server) as other:
        next(other.consumer(group, "in", on_revoke=revoked.append))
    assert revoked == [("in", 0)]


def test_a_close_that_has_interrupted_a_send_is_refused(client, monkeypatch):
    monkeypatch.setattr(_ledger, "LOCK_SECONDS", 0)
    with client._connection.ledger.lock, pytest.raises(ValueError, match="signal"):
        client.close()


def test_a_result_in_a_task_belongs_to_the_record_that_created_it(client, group, almadia_broker):
    async def copy():
        async with almadia.aio.Client(almadia_broker.server) as other, other.consumer(group, "in", exactly_once=True) as consumer:
            async for record in consumer:
                tasks.append(asyncio.create_task(consumer.send("out", record.value, key="k")))
                if record.offset == 9:
                    consumer.stop()

    tasks = []
    asyncio.run(copy())
    assert (committed(client, group), outputs(client)) == (10, set(range(10)))


def test_an_accept_waits_for_a_send_in_a_task(client, group, almadia_broker):
    async def work():
        async with almadia.aio.Client(almadia_broker.server) as other:
            [record] = await (jobs := other.queue("q", "in")).receive()
            tasks.append(asyncio.create_task(other.send("out", "no key")))
            with refused():
                await jobs.accept(record)

    client.create_queue_group("q", "in")
    tasks = []
    asyncio.run(work())


def test_a_loop_that_raises_the_failure_of_another_thread_leaves_it_to_that_flush(client, group):
    with client.consumer(group, "in") as consumer:
        next(consumer)
        (other := threading.Thread(target=client.send, args=("out", "no key"))).start()
        other.join()
        with refused():
            consumer.commit()
    with refused():
        client.flush()
