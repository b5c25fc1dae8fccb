# SPDX-License-Identifier: Apache-2.0
"""Last deliveries, time limits, stops and outages of workers, against a scripted broker."""

import asyncio
import functools
import os
import queue
import re
import sys
import threading
import time

import grpc
import pytest

import almadia
import almadia.aio
from almadia import _worker
from almadia._job import reason_of
from almadia.v1 import queue_service_pb2 as pb
from scripted import HANG_SECONDS, abort, leases, working

both = pytest.mark.parametrize("kind", [almadia, almadia.aio], ids=["threads", "asyncio"])
CAUGHT_UP = pb.ReceiveResponse(empty_reason=pb.QUEUE_EMPTY_REASON_CAUGHT_UP)


@pytest.fixture
def short_waits(monkeypatch):
    for name in "LOST_SECONDS", "CANCEL_SECONDS", "LAST_CALLS_SECONDS", "POLL_SECONDS":
        monkeypatch.setattr(_worker, name, 0.05)


def hanging(kind, begun):
    """A handler that ends when it is cancelled."""
    def in_thread(job):
        begun.put(job)
        while not job.cancelled:
            threading.Event().wait(0.005)

    async def in_task(job):
        begun.put(job)
        await asyncio.Event().wait()

    return in_thread if kind is almadia else in_task


@both
def test_an_isolated_job_runs_alone(kind):
    jobs = []
    with working(jobs.append, kind, concurrency=8, until_empty=True) as (script, _):
        first = script.receive(leases("a", last_delivery=True, isolated=True))
        _, answer = script.take("Settle")
        assert script.calls["Receive"].empty()
        answer(pb.SettleResponse(results=[{}]))
        assert not script.receive(CAUGHT_UP).busy
    assert jobs[0].is_last_delivery and not first.busy and re.fullmatch(f".+-{os.getpid()}-[0-9a-f]{{4}}", first.worker)


def test_a_last_delivery_that_is_not_isolated_leaves_the_other_slots_working():
    with working(hanging(almadia.aio, queue.SimpleQueue()), concurrency=2, stop_timeout=0) as (script, worker):
        script.receive(leases("a", last_delivery=True))
        request, answer = script.take("Receive")
        worker.stop()
        answer(CAUGHT_UP)
        assert request.busy and script.settle({}) == ["RETURN a"]


def test_a_worker_is_busy_until_its_accept_is_answered_and_then_asks_for_the_last_delivery(monkeypatch):
    monkeypatch.setattr(_worker, "POLL_SECONDS", 3600)
    with working(lambda job: None, concurrency=2, until_empty=True, name="mailer") as (script, _):
        script.receive(leases("a"))
        told = script.receive(pb.ReceiveResponse(empty_reason=pb.QUEUE_EMPTY_REASON_LAST_DELIVERY))
        assert script.settle({}) == ["ACCEPT a"]
        assert (told.busy, told.worker, script.receive(CAUGHT_UP).busy) == (True, "mailer", False)


def test_jobs_that_wait_keep_a_run_until_empty_going():
    with working(print, until_empty=True) as (script, _):
        script.receive(pb.ReceiveResponse(empty_reason=pb.QUEUE_EMPTY_REASON_WAITING))
        script.receive(CAUGHT_UP)


@both
def test_a_job_beyond_its_time_limit_is_released_once(kind):
    with working(hanging(kind, begun := queue.SimpleQueue()), kind, job_timeout=0.05, until_empty=True) as (script, worker):
        script.receive(leases("a"))
        assert script.settle({}) == ["RELEASE a"]
        (job := begun.get()).reject()
        _, last = script.take("Receive")
        worker.stop()
        last(CAUGHT_UP)
    assert job.cancelled and script.settlements[0].reason == "The job exceeded its time limit of 0.05 s" and script.calls["Settle"].empty()


def test_a_job_beyond_its_time_limit_keeps_its_lease_until_its_handler_ends(monkeypatch):
    def handle(job):
        hanging(almadia, queue.SimpleQueue())(job)
        worker.stop()
        is_cancelled.set()
        may_end.wait(HANG_SECONDS)

    monkeypatch.setattr(_worker, "LOST_SECONDS", 3600)
    is_cancelled, may_end = threading.Event(), threading.Event()
    with working(handle, almadia, job_timeout=0.01) as (script, worker):
        script.receive(leases("a", lease_ms=30))
        assert is_cancelled.wait(HANG_SECONDS)
        assert [script.settle({}) for _ in range(3)] == [["RENEW a"]] * 3
        may_end.set()
        while (settled := script.settle({})) == ["RENEW a"]:
            pass
        assert settled == ["RELEASE a"]


def test_a_worker_ends_when_all_its_slots_are_lost(short_waits):
    may_end = threading.Event()
    with pytest.raises(almadia.AlmadiaError, match="time limit.*restart"):
        with working(lambda job: may_end.wait(), almadia, job_timeout=0.01, stop_timeout=0) as (script, _):
            script.receive(leases("a"))
    may_end.set()


@both
def test_a_stop_cancels_a_handler_and_gives_its_job_back(kind):
    with working(hanging(kind, begun := queue.SimpleQueue()), kind, stop_timeout=0.01) as (script, worker):
        script.receive(leases("a"))
        begun.get(timeout=HANG_SECONDS)
        worker.stop()
        assert script.settle({}) == ["RETURN a"]


def test_a_job_that_ignores_a_stop_is_left_to_its_lease(short_waits, caplog):
    may_end = threading.Event()
    with working(lambda job: worker.stop() or may_end.wait(), almadia, stop_timeout=0) as (script, worker):
        script.receive(leases("a"))
    may_end.set()
    assert script.calls["Settle"].empty() and "ignores its cancellation" in caplog.text


def test_a_stop_ends_although_no_call_is_answered(short_waits, caplog):
    with working(lambda job: worker.stop(), stop_timeout=0) as (script, worker):
        script.receive(leases("a"))
    assert "1 unsettled jobs" in caplog.text


def test_a_cancellation_that_no_stop_has_caused_is_a_failure():
    async def handle(job):
        raise asyncio.CancelledError

    with working(handle, until_empty=True) as (script, worker):
        script.receive(leases("a"))
        _, last = script.take("Receive")
        assert script.settle({}) == ["RELEASE a"]
        worker.stop()
        last(CAUGHT_UP)


def test_a_worker_outlasts_its_timeout_and_logs_the_outage_twice(caplog):
    with working(print, timeout=0.2, until_empty=True) as (script, worker):
        script.receive(pb.ReceiveResponse())
        for _ in range(5):  # The pauses add up to more than the timeout.
            script.receive(None)
        script.receive(CAUGHT_UP)
    assert [" keeps trying" in record.message for record in caplog.records] == [True, False]


def test_a_worker_waits_for_its_first_broker_beyond_the_timeout():
    with working(lambda job: worker.stop(), timeout=0.2) as (script, worker):
        for _ in range(6):  # The pauses add up to more than the timeout.
            script.receive(None)
        script.receive(leases("a"))
        assert script.settle({}) == ["ACCEPT a"]


def test_a_final_error_ends_a_worker():
    with pytest.raises(almadia.AccessError), working(print) as (script, _):
        script.receive(pb.ReceiveResponse())
        script.receive(lambda context: abort(context, grpc.StatusCode.PERMISSION_DENIED, "ACCESS_DENIED"))


def test_a_job_that_was_given_up_cannot_be_committed(client):
    def handle(job):
        hanging(almadia, queue.SimpleQueue())(job)
        try:
            with client.transaction() as transaction:
                transaction.accept(job)
        except almadia.ConflictError as error:
            refused.put(error.reason)
        worker.stop()

    client.create_topic("t")
    client.create_queue_group("g", "t")
    client.send("t", "")
    refused = queue.SimpleQueue()
    (worker := client.worker("g", "t", handle, job_timeout=0.01)).run()
    assert refused.get_nowait() == "LEASE_LOST"


def test_a_reason_has_the_causes_and_ends_at_a_cycle():
    outer, inner = RuntimeError("outer"), KeyError()
    outer.__cause__ = inner
    assert reason_of(outer) == "RuntimeError: outer; caused by KeyError"
    inner.__context__ = outer
    assert 1000 <= len(reason_of(outer)) < 1100


def generator(job):
    yield


async def async_generator(job):
    yield


def settled_once(script, worker, answer):
    """Delivers the answer, and ends the worker after its settlement."""
    script.receive(answer)
    _, last = script.take("Receive")
    settled = script.settle({})
    worker.stop()
    last(CAUGHT_UP)
    return settled, script.settlements[0].reason


def test_a_handler_whose_body_would_not_run_is_refused(client):
    for handler in generator, async_generator, functools.partial(generator), type("Handler", (), {"__call__": generator})():
        for each in client, almadia.aio.Client():
            with pytest.raises(TypeError, match="generator"):
                each.worker("g", "t", handler)
    with pytest.raises(TypeError, match="almadia.aio"):
        client.worker("g", "t", asyncio.sleep)


@pytest.mark.parametrize("kind, handler", [
    *((kind, lambda job, make=make: make(job)) for kind in (almadia, almadia.aio) for make in (generator, async_generator)),
    (almadia.aio, lambda job: asyncio.sleep(0, generator(job))), (almadia.aio, lambda job: asyncio.sleep(0, asyncio.sleep(0)))])
def test_a_handler_that_returns_its_work_undone_fails(kind, handler):
    with working(handler, kind) as (script, worker):
        settled, reason = settled_once(script, worker, leases("a"))
    assert settled == ["RELEASE a"] and "which nothing runs" in reason


@both
@pytest.mark.parametrize("call, delay, retention_ms, action", [
    ("postpone", 1800, 3_600_000, "RELEASE"), ("postpone", 60, 3_600_000, "POSTPONE"), ("postpone", 1800, 0, "POSTPONE"),
    ("release", 1800, 3_600_000, "RELEASE")])
def test_a_delay_beyond_retention_fails_a_postponement_and_warns_of_a_release(kind, call, delay, retention_ms, action, caplog):
    answer = leases("a", append_time_ms=int(time.time() - 3000) * 1000)
    answer.retention_time_ms = retention_ms
    with working(lambda job: getattr(job, call)(delay=delay), kind) as (script, worker):
        settled, reason = settled_once(script, worker, answer)
    assert settled == [f"{action} a"] and ("retention.group" in caplog.text) == (action == "RELEASE")
    assert ("retention.group" in reason) == ((call, action) == ("postpone", "RELEASE"))


def test_a_plain_postponement_beyond_retention_keeps_the_lease(client):
    client.create_topic("t", config={"retention_time_ms": 3_600_000})
    client.create_queue_group("g", "t")
    client.send("t", "")
    [record] = (jobs := client.queue("g", "t")).receive()
    with pytest.raises(almadia.InvalidRequestError, match="retention.group") as raised:
        jobs.postpone(record, delay=3600)
    assert (record.error, raised.value.reason, raised.value.outcome) == (raised.value, "INVALID_ARGUMENT", "NOT_APPLIED")
    jobs.postpone(record, delay=60)


@pytest.mark.parametrize("ahead, delivery, warnings", [(3600, 1, 1), (3600, 2, 0), (30, 1, 0)])
def test_jobs_that_come_before_their_time_get_one_warning(ahead, delivery, warnings, caplog):
    header = {"key": "almadia-deliver-at", "value": b"%d" % ((time.time() + ahead) * 1000)}
    with working(lambda job: worker.stop(), concurrency=2) as (script, worker):
        script.receive(leases("ab", delivery_count=delivery, record={"headers": [header]}))
        script.settle({}, {})
    assert caplog.text.count("almadia queues alter g --scheduled") == warnings


def settled_after_a_loss(script):
    script.receive(leases("a", lease_ms=30))
    while (settled := script.settle({"failure": {"code": 10, "reason": "LEASE_LOST"}})) == ["RENEW a"]:
        pass
    return settled


@both
def test_a_lost_lease_cancels_its_handler_and_the_job_is_not_accepted(kind):
    handler = hanging(kind, queue.SimpleQueue())
    with working(lambda job: worker.stop() or handler(job), kind) as (script, worker):
        assert settled_after_a_loss(script) == ["RETURN a"]


def test_a_thread_that_has_seen_its_lost_lease_accepts_nothing():
    def handle(job):
        worker.stop()
        while not job.is_lost:
            threading.Event().wait(0.005)

    with working(handle, almadia) as (script, worker):
        assert settled_after_a_loss(script) == ["RETURN a"]


@both
def test_an_exit_in_a_handler_releases_its_job(kind, short_waits):
    with pytest.raises(SystemExit), working(lambda job: sys.exit(), kind) as (script, _):
        script.receive(leases("a"))
        assert script.settle({}) == ["RELEASE a"]


@pytest.mark.parametrize("arguments, name", [
    ({"value": 5}, "value"), ({"key": 5}, "key"), ({"record_id": 5}, "record_id"), ({"headers": {"h": 5}}, "the header 'h'"),
    ({"headers": {5: ""}}, "the name of a header")])
def test_a_wrong_type_names_its_argument(client, arguments, name):
    with pytest.raises(TypeError, match=f"^{name} must be"):
        client.send("t", **{"value": "", **arguments})


def test_a_thread_that_never_asks_about_its_lease_accepts_late():
    def handle(job):
        worker.stop()
        while not job._is_lost:
            threading.Event().wait(0.005)

    with working(handle, almadia) as (script, worker):
        assert settled_after_a_loss(script) == ["ACCEPT a"]


def test_a_cancelled_handler_rejects_nothing():
    def handle(job):
        worker.stop()
        hanging(almadia, queue.SimpleQueue())(job)
        job.reject("cancelled")

    with working(handle, almadia, stop_timeout=0) as (script, worker):
        script.receive(leases("a"))
        assert script.settle({}) == ["RETURN a"]
