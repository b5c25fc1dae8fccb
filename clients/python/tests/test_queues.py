# SPDX-License-Identifier: Apache-2.0
"""Queues, against a real broker. A scripted one gives the answers that need a failover, and clients/conformance has real failovers."""

import asyncio
import contextlib
import sys
import threading

import pytest

import almadia
import almadia.aio
from almadia.v1 import topic_service_pb2 as topics
from scripted import HANG_SECONDS, leases, working


def prepare(client, count, **config):
    for topic in "t", "out":
        client.create_topic(topic)
    client.create_queue_group("g", "t", config={"lease_ms": 600_000, "backoff_min_ms": 0, **config})
    with client.producer() as producer:
        for number in range(count):
            producer.send("t", str(number))
    return client.queue("g", "t")


def figures(client, *names):
    stats = client.get_queue_group("g").queues[0].stats
    return [getattr(stats, name) for name in names]


def results(client):
    return sorted(int(record.value) for record in client.reader("out", until_end=True))


def work(client, handler, jobs, **options):
    """Runs a worker for so many deliveries."""
    begun = []

    def counted(job):
        begun.append(job)
        if len(begun) >= jobs:
            worker.stop()
        return handler(job)

    worker = client.worker("g", "t", counted, idle_timeout=HANG_SECONDS, **options)
    return worker.run()


def test_groups_are_managed_like_topics(client):
    prepare(client, 2)
    with pytest.raises(almadia.AlreadyExistsError):
        client.create_queue_group("g", "t")
    assert client.create_queue_group("g", "t", exist_ok=True).queues[0].stats.backlog == 2
    changed = client.update_queue_group("g", add_topics="out", remove_topics=["t"], config={"paused": True})
    assert ([each.topic for each in changed.queues], changed.config.paused, changed.config.lease_ms) == (["out"], True, 600_000)
    assert [each.group for each in client.list_queue_groups()] == ["g"]
    client.delete_queue_group("g")
    with pytest.raises(almadia.NotFoundError, match="QUEUE_NOT_FOUND"):
        client.worker("g", "t", print).run()


def test_each_plain_call_has_its_effect(client):
    queue = prepare(client, 6)
    records = queue.receive(6)
    for settle, record in zip((queue.accept, queue.release, queue.give_back, queue.reject, queue.renew), records):
        settle(record)
    queue.release(records[5], delay=3600)
    queue.accept(records[0])
    queue.accept()
    assert [(each.value, each.delivery_count) for each in queue.receive(6)] == [(b"1", 2), (b"2", 1)]
    assert figures(client, "accepted", "discarded", "leased", "waiting") == [1, 1, 3, 1]


def test_a_late_or_foreign_lease_fails_alone(client):
    queue = prepare(client, 1100)
    client.create_queue_group("other", "t")
    [late], [foreign], records = queue.receive(), client.queue("other", "t").receive(), []
    queue.give_back(late)
    while len(records) < 1100:
        records += queue.receive(1000)
    with pytest.raises(almadia.ConflictError, match="LEASE_LOST.*What to do"):
        queue.accept(late, foreign, *records)
    assert (late.error.outcome, foreign.error.reason, records[-1].error) == ("NOT_APPLIED", "INVALID_ARGUMENT", None)
    assert figures(client, "accepted") == [1100]


def test_wrong_arguments_are_refused_with_their_name(client):
    queue = prepare(client, 1)
    records = queue.receive()
    attempts = {"max_records": lambda: queue.receive(0), "wait": lambda: queue.receive(wait=20_000), "list": lambda: queue.accept(records),
                "delay": lambda: queue.release(*records, delay=-1), "concurrency": lambda: client.worker("g", "t", print, concurrency=0),
                "handler": lambda: client.worker("g", "t", None), "dlq": lambda: client.update_queue_group("g", config={"dlq": "out"})}
    for name, attempt in attempts.items():
        with pytest.raises((TypeError, ValueError), match=name):
            attempt()


def test_the_end_of_a_handler_settles_its_job(client):
    prepare(client, 4, dead_letter_topic="out", max_deliveries=2)
    ends = [lambda job: None, lambda job: 1 / 0, lambda job: job.reject("bad \udc80"), lambda job: job.release(delay=3600)]
    work(client, lambda job: ends[job.offset](job), 5, concurrency=2)
    dead = client.reader("out", idle_timeout=HANG_SECONDS)
    messages = {each.value: dict(each.headers)["__dlq.errors.message"] for each in (next(dead), next(dead))}
    assert b"ZeroDivisionError" in messages[b"1"] and messages[b"2"] == b"bad ?"
    assert figures(client, "accepted", "waiting") == [1, 1]


def test_a_worker_leases_only_for_its_slots(client):
    prepare(client, 10)
    together = threading.Barrier(3, lambda: leased.extend(figures(client, "leased")), HANG_SECONDS)
    leased = []
    work(client, lambda job: together.wait(), 3, concurrency=3)
    assert (leased, figures(client, "accepted", "deliveries")) == ([3], [3, 3])


def test_a_job_cannot_be_rejected_after_its_handler(client):
    prepare(client, 1)
    work(client, (jobs := []).append, 1)
    with pytest.raises(ValueError, match="settled already"):
        jobs[0].reject()


def test_an_async_handler_in_the_blocking_client_accepts_nothing(client):
    prepare(client, 1)
    with pytest.raises(TypeError, match="almadia.aio"):
        work(client, lambda job: asyncio.sleep(0), 1)
    assert figures(client, "backlog", "deliveries") == [1, 0]


def test_a_handler_that_exits_ends_the_worker(client):
    prepare(client, 1)
    with pytest.raises(SystemExit):
        work(client, lambda job: sys.exit(3), 2)
    assert figures(client, "backlog", "leased") == [1, 0]


def test_a_handler_cannot_wait_for_its_own_worker(client, caplog):
    prepare(client, 1)
    (worker := client.worker("g", "t", lambda job: worker.close())).run()
    assert "use worker.stop()" in caplog.text


def test_a_worker_reports_losses_and_the_open_limit(client, caplog):
    prepare(client, 5, max_open=1)
    client.call("TopicService/TrimPartition", topics.TrimPartitionRequest(topic="t", before_offset=5), topics.TrimPartitionResponse)
    for _ in range(2):
        client.producer().send("t", "").result()
    assert client.queue("g", "t").receive()
    client.worker("g", "t", print, idle_timeout=0).run()
    assert "has lost 5 records of t/0" in caplog.text and caplog.text.count("(OPEN_LIMIT): ") == 1


def test_a_job_is_accepted_only_if_its_transaction_commits(client, caplog):
    def handle(job):
        with client.transaction() as transaction:
            transaction.accept(job)
            if job.offset:
                transaction.send("out", job.value)
            if job.delivery_count == 1:
                transaction.abort()

    prepare(client, 3)
    work(client, handle, 6, concurrency=2)
    assert (results(client), figures(client, "accepted", "deliveries"), caplog.text) == ([1, 2], [3, 6], "")


def test_a_transaction_with_a_finished_record_writes_nothing(client):
    queue = prepare(client, 1)
    queue.accept(record := queue.receive()[0])
    with pytest.raises(almadia.ConflictError) as refused, client.transaction() as transaction:
        transaction.send("out", "1")
        transaction.accept(record)
    assert (refused.value.reason, refused.value.outcome, results(client)) == ("LEASE_LOST", "NOT_APPLIED", [])


@pytest.mark.parametrize("end, expected", [("close", [2, 0, 1, 2]), ("cancel", [0, 0, 3, 0])])
def test_closing_finishes_the_tasks_and_cancelling_gives_their_jobs_back(client, almadia_broker, end, expected):
    async def main():
        other, begun, may_end = almadia.aio.Client(almadia_broker.server), asyncio.Queue(), asyncio.Event()
        producer = other.producer()

        async def handle(job):
            begun.put_nowait(job)
            await may_end.wait()
            await producer.send("out", job.value)

        running = asyncio.create_task(other.worker("g", "t", handle, concurrency=2).run())
        for _ in range(2):
            await begun.get()
        may_end.set() if end == "close" else running.cancel()
        await other.close()
        assert running.cancelled() == (end == "cancel")

    prepare(client, 3)
    asyncio.run(asyncio.wait_for(main(), HANG_SECONDS))
    assert figures(client, "accepted", "leased", "backlog", "deliveries") == expected


@contextlib.contextmanager
def scripted(handler, **options):
    with working(lambda job: worker.stop() or handler(job), **options) as (script, worker):
        yield script, worker


def test_settlements_share_a_call_and_only_the_unanswered_are_repeated():
    no_leader = {"failure": {"code": 14, "reason": "NO_LEADER", "metadata": {"retry_class": "BACKOFF"}}}
    with scripted(lambda job: None, concurrency=2) as (script, _):
        script.take("Receive")[1](leases("ab"))
        assert script.settle() == script.settle({}, no_leader) == ["ACCEPT a", "ACCEPT b"]
        assert script.settle({}) == ["ACCEPT b"]


def test_a_lease_is_renewed_until_it_is_lost(caplog):
    async def handle(job):
        try:
            await asyncio.sleep(HANG_SECONDS)
        except asyncio.CancelledError:
            if job.is_lost:
                job.release()

    lost = {"failure": {"code": 10, "reason": "LEASE_LOST"}}
    with scripted(handle) as (script, _):
        script.take("Receive")[1](leases("a", lease_ms=30))
        assert script.settle({}) == script.settle(lost) == ["RENEW a"]
        assert ["RELEASE a"] in (script.settle(lost) for _ in range(2))  # One more renewal may have waited.
    assert caplog.text.count("Could not") == caplog.text.count("Could not renew offset 0 of t/0") == 1


def test_a_stopped_worker_gives_late_records_back():
    with scripted(lambda job: None) as (script, worker):
        _, answer = script.take("Receive")
        worker.stop()
        answer(leases("a"))
        assert script.settle({}) == ["RETURN a"]
