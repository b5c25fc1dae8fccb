# SPDX-License-Identifier: Apache-2.0
"""Runs a handler for each record of a queue.

The caller of `run` makes all calls, and only handlers run elsewhere. One Receive is in flight, and one Settle for each partition. So
settlements gather into batches, none overtakes a renewal, and a partition without a leader delays no other.

The broker gives an isolated job only to a worker that is not busy, and the worker then receives nothing until it is idle again.
"""

import abc
import asyncio
import math
import os
import socket
import time
from concurrent.futures import Future
from typing import Callable

from . import _process, errors
from ._connection import LOG, Connection, Outage, pause_after
from ._job import Job, check_handler, reason_of
from ._options import seconds_of
from ._queue import CALL_RECORDS_MAX, FINAL_ACTIONS, QueueCore, settlement
from ._records import DELIVER_AT
from ._steps import Operations, Steps, Wait
from .errors import AlmadiaError
from .v1 import queue_service_pb2 as pb

# A stopping worker waits for its poll. Cancelling it could lose an answer, which costs the records a lease period and a delivery.
POLL_SECONDS = 1.0
POLL_UNTIL_EMPTY_SECONDS = 0.2
RENEWALS_PER_LEASE = 3
# A handler that still runs so long after its time limit has lost its slot, and its job is released.
LOST_SECONDS = 3.0
# After its stop_timeout, a worker waits so long for the cancelled handlers, and then for the last answers.
CANCEL_SECONDS = 2.0
LAST_CALLS_SECONDS = 3.0
# For so long, a broker that lacks a known queue may just have old metadata.
MISSING_SECONDS = 10.0
# Clocks may differ by less.
EARLY_SECONDS = 60


class WorkerCore(abc.ABC):
    _awaits_handlers = False

    def __init__(self, connection: Connection, group: str, topic: str, handler: Callable[[Job], object], *, concurrency: int = 1,
                 idle_timeout: float | None = None, until_empty: bool = False, job_timeout: float | None = None,
                 stop_timeout: float = 20, name: str = "") -> None:
        """`run` calls the handler for up to `concurrency` records at a time. Returning accepts a record, and raising releases it.

        The worker stops after `idle_timeout` seconds without a job, or with `until_empty` when all jobs are finished. It cancels a handler
        after `job_timeout` seconds, and `stop_timeout` seconds after a stop. `name` shows as the holder of its jobs.
        """
        check_handler(handler, self._awaits_handlers)
        if not isinstance(concurrency, int) or concurrency < 1:
            raise ValueError(f"concurrency must be an integer of at least 1, not {concurrency!r}")
        if not isinstance(name, str):
            raise TypeError(f"name must be text, not {type(name).__name__}")
        self._connection, self._queue = connection, QueueCore(connection, group, topic)
        self._queue._is_quiet = True
        self._handler, self._concurrency, self._until_empty, self._name = handler, concurrency, until_empty, name
        self._idle_timeout = math.inf if idle_timeout is None else idle_timeout
        self._job_timeout = seconds_of("job_timeout", job_timeout, may_be_zero=False)
        self._stop_timeout = seconds_of("stop_timeout", stop_timeout)
        self._operations = Operations()
        self._running: dict[Job, float] = {}
        """The jobs in handlers, oldest first, with the time of their next renewal."""
        self._storing: dict[Job, float] = {}
        """The jobs whose handlers have ended and whose output is on its way, with the time of their next renewal."""
        self._overdue: set[Job] = set()
        """The handlers that still run although their jobs were released."""
        self._unsent: dict[int, dict[Job, pb.Settlement]] = {}
        """By partition. A partition is here while its operation `_send` runs."""
        self._stalled: set[int] = set()
        """The partitions whose settlements fail for now."""
        self._unsettled = self._failures = 0
        self._outage = Outage(f"The worker of queue group {group!r} on {topic!r}")
        self._busy_time = self._retry_time = self._drain_time = 0.0
        """`_drain_time`: until then, only an idle worker receives."""
        self._stop_time = self._cancel_time = self._first_deadline = self._missing_time = math.inf
        self._is_stopped = self._is_receiving = self._has_received = self._has_warned_of_time = False
        self._failure: BaseException | None = None
        self._ended: Future[None] | None = None
        connection.children.add(self)

    def stop(self) -> None:
        """Starts no more jobs. `run` returns when the running ones are settled, or soon after `stop_timeout`.

        Any thread, handler or signal handler may call it.
        """
        if not self._is_stopped:
            self._stop_time = time.monotonic()
            self._cancel_time, self._is_stopped = self._stop_time + self._stop_timeout, True
        self._operations.wake()

    @abc.abstractmethod
    def _launch(self, job: Job, done: Callable[[BaseException | None], None]) -> None:
        """Starts the handler. `done` gets what it raised."""

    @abc.abstractmethod
    def _maybe_interrupt(self, job: Job) -> bool:
        """Returns False if the handler has ended by itself."""

    @abc.abstractmethod
    def _is_inside(self) -> bool:
        """Whether `run` waits for the caller."""

    def _is_listening(self) -> bool:
        return self._ended is not None and not self._ended.done()

    def _leave_parent(self) -> None:
        if self._ended:
            self._connection.children.discard(self)
            self._ended = Future()
            self._ended.set_exception(_process.refusal("The worker ran before a fork", "create another one in the child"))

    def _begin(self) -> None:
        if self._ended:
            raise self._ended.done() and self._ended.exception() or ValueError("a worker runs only once: create another")
        self._ended, self._busy_time = Future(), time.monotonic()
        if self._until_empty or self._idle_timeout < math.inf:  # It is meant to end, so it does not wait for its first broker for ever.
            self._first_deadline = self._busy_time + self._connection.timeout
        self._name = self._name or f"{socket.gethostname()[:80]}-{os.getpid()}-{os.urandom(2).hex()}"

    def _work(self) -> Steps[None]:
        """After an interruption, another call goes on with the same jobs."""
        while True:
            now = time.monotonic()
            due = min(self._limit_handlers(now), self._renew(now), self._wind_down(now) if self._is_stopped else self._ask(now))
            if self._is_stopped and (not self._operations or now >= self._end_time()):
                return
            yield from self._operations.advance(due)

    def _ask(self, now: float) -> float:
        """Starts a Receive if it is time. Like the next three, it returns when to look again."""
        if self._is_receiving:
            return math.inf
        # An overdue handler does not count, or an isolated job would never come.
        is_busy = self._unsettled > 0
        if now < (start := max(self._retry_time, self._drain_time if is_busy else 0)):
            return start
        # A slot is idle when its handler has ended, but no more jobs are taken while settlements pile up.
        room = 2 * self._concurrency + min(len(self._storing), self._concurrency) - self._unsettled
        idle = min(self._concurrency - len(self._running) - len(self._overdue), room, CALL_RECORDS_MAX)
        if idle > 0:
            self._is_receiving, self._drain_time = True, 0
            self._operations.start(self._receive(idle, is_busy))
        return math.inf

    def _renew(self, now: float) -> float:
        for jobs in self._running, self._storing:
            for job in [job for job, due in jobs.items() if due <= now]:
                jobs[job] = now + job.lease_seconds / RENEWALS_PER_LEASE
                if not job._is_lost and not job._is_committed:
                    self._submit(job, settlement(job, pb.SETTLE_ACTION_RENEW))
        return min([math.inf, *self._running.values(), *self._storing.values()])

    def _limit_handlers(self, now: float) -> float:
        if self._job_timeout == math.inf:
            return math.inf
        for job in [job for job in self._running if now >= self._limit_of(job)]:
            if job._has_timed_out:
                job._is_abandoned = True
                del self._running[job]
                self._overdue.add(job)
                self._finish(job, settlement(job, pb.SETTLE_ACTION_RELEASE, self._time_limit_reason()))
            elif self._maybe_interrupt(job):
                # If the job were released now, its next attempt could run beside this handler.
                job._has_timed_out, job._cancel_time = True, now
                LOG.warning("%s at %s", self._time_limit_reason(), job._name())
        if len(self._overdue) == self._concurrency and not self._is_stopped:
            self._fail(errors.make(
                f"All handlers of the worker still run {LOST_SECONDS:g} s after their time limit of {self._job_timeout:g} s", "ABORTED",
                outcome="NOT_APPLIED", advice="restart the process; give the handler's calls timeouts, and let it end when job.cancelled"))
        return min(map(self._limit_of, self._running), default=math.inf)

    def _limit_of(self, job: Job) -> float:
        """When its handler is cancelled, or else when its grace ends."""
        if job._has_timed_out:
            return job._cancel_time + LOST_SECONDS
        return math.inf if job._is_out_of_time else job._start_time + self._job_timeout

    def _time_limit_reason(self) -> str:
        return f"The job exceeded its time limit of {self._job_timeout:g} s"

    def _wind_down(self, now: float) -> float:
        if now < self._cancel_time:
            return min(self._cancel_time, self._end_time())
        for job in [job for job in self._running if not job._has_timed_out]:
            if not job._is_out_of_time and self._maybe_interrupt(job):
                job._cancel_time = now
            elif now >= job._cancel_time + CANCEL_SECONDS:
                # If the job were given back, it would run beside this handler.
                LOG.warning("The handler of %s ignores its cancellation. The job returns when its lease expires", job._name())
                job._is_abandoned = True
                del self._running[job]
                self._unsettled -= 1
        return min([self._end_time(), *(job._cancel_time + CANCEL_SECONDS for job in self._running if not job._has_timed_out)])

    def _end_time(self) -> float:
        if self._unsettled:
            return self._cancel_time + CANCEL_SECONDS + LAST_CALLS_SECONDS
        if self._is_receiving:
            return self._stop_time + POLL_SECONDS + LAST_CALLS_SECONDS
        return 0

    def _cancel_now(self) -> None:
        self.stop()
        self._cancel_time = min(self._cancel_time, time.monotonic())
        self._wind_down(time.monotonic())

    def _end(self) -> None:
        if self._unsettled:
            LOG.warning("The worker of queue group %r ends with %d unsettled jobs. They return when their leases expire", self._queue.group,
                        self._unsettled)
        self._operations.close()
        self._connection.children.discard(self)
        if self._ended and not self._ended.done():
            self._ended.set_result(None)

    def _close(self) -> Steps[None]:
        """Stops the worker, and waits until `run` has ended."""
        self.stop()
        if self._ended and not self._ended.done():
            if self._is_inside():
                raise ValueError("close would wait for its own caller: use worker.stop() in handlers and signal handlers")
            yield Wait(self._ended)
        self._connection.children.discard(self)

    def _fail(self, error: BaseException) -> None:
        # A program may look at the task or thread of `run` only much later.
        if self._failure is None and isinstance(error, Exception):
            LOG.error("The worker of queue group %r stops: %s", self._queue.group, reason_of(error))
        self._failure = self._failure or error
        self.stop()

    def _receive(self, count: int, is_busy: bool) -> Steps[None]:
        server, wait = self._connection.server, POLL_UNTIL_EMPTY_SECONDS if self._until_empty else POLL_SECONDS
        try:
            answer = yield from self._queue._poll(pb.ReceiveRequest(max_records=count, worker=self._name, busy=is_busy), wait,
                                                  lambda *_: False)
        except Exception as error:
            if self._is_stopped:
                return
            if not isinstance(error, AlmadiaError) or not self._may_retry(error):
                return self._fail(error)
            if error.is_temporary:
                self._outage.note(error)
            self._connection.leave(server)
            self._retry_time, self._failures = time.monotonic() + pause_after(self._failures, error), self._failures + 1
            return
        finally:
            self._is_receiving = False
        self._has_received, self._failures, self._first_deadline, self._missing_time = True, 0, math.inf, math.inf
        if not self._stalled:
            self._outage.end()
        self._take(answer, is_busy)

    def _may_retry(self, error: AlmadiaError) -> bool:
        """Once a broker has answered, the address is right, and every worker outlasts any outage."""
        now = time.monotonic()
        if error.reason == "QUEUE_NOT_FOUND":
            self._missing_time = min(self._missing_time, now)
            return now < self._missing_time + MISSING_SECONDS if self._has_received else self._failures < 2
        if error.reason:
            self._first_deadline = math.inf
        return error.is_temporary and now < self._first_deadline

    def _take(self, answer: pb.ReceiveResponse, was_busy: bool) -> None:
        """A job that was held at the request may have left more work in the queue since, so that answer ends no worker."""
        now = time.monotonic()
        for leased in answer.records:
            job = Job(self._queue, leased, answer)
            if leased.record.headers and job.delivery_count == 1 and not self._has_warned_of_time:
                self._check_time(job)
            self._unsettled += 1
            if job._is_isolated:
                self._drain_time = math.inf
            if self._is_stopped:
                self._finish(job, settlement(job, pb.SETTLE_ACTION_RETURN))
            else:
                job._start_time, self._running[job] = now, now + job.lease_seconds / RENEWALS_PER_LEASE
                self._operations.start(self._handle(job))
        if answer.empty_reason == pb.QUEUE_EMPTY_REASON_LAST_DELIVERY:
            self._drain_time = now + POLL_SECONDS
        elif not was_busy and not self._unsettled and not answer.losses and (
                now >= self._busy_time + self._idle_timeout or
                self._until_empty and answer.empty_reason == pb.QUEUE_EMPTY_REASON_CAUGHT_UP):
            self.stop()

    def _check_time(self, job: Job) -> None:
        for name, value in job.headers:
            if name == DELIVER_AT and value and value.strip().isdigit() and float(value) / 1000 > time.time() + EARLY_SECONDS:
                self._has_warned_of_time = True
                LOG.warning("The job at %s runs before the time in its header %s. Unless an operator released it, the group is not "
                            "scheduled. What to do: run `almadia queues alter %s --scheduled`", job._name(), DELIVER_AT, job.group)
                return

    def _handle(self, job: Job) -> Steps[None]:
        raised: Future[BaseException | None] = Future()
        self._launch(job, raised.set_result)
        yield Wait(raised)
        job._has_ended, self._busy_time, error = True, time.monotonic(), raised.result()
        if job._sender:
            job._sender.is_running = False
        # The end of an event loop cancels all tasks. Without a stop, the handler has only awaited something that was cancelled.
        is_cancelled = job._may_be_unfinished or (self._is_stopped and isinstance(error, asyncio.CancelledError))
        if error is not None and not (is_cancelled and isinstance(error, asyncio.CancelledError) and not job._has_timed_out):
            # After a time limit, the stack shows where the handler was stuck.
            LOG.warning("The %shandler failed at %s", "cancelled " * is_cancelled, job._name(), exc_info=error)
        if job._is_abandoned:
            self._overdue.discard(job)
            return
        renewal_time, what = self._running.pop(job), self._settlement_of(job, error, is_cancelled)
        if what.action in FINAL_ACTIONS:
            self._storing[job], ledger = renewal_time, self._connection.ledger
            if failure := (yield from ledger.settled(job._first_mark, ledger.mark, job._sender)):
                LOG.warning("The job at %s is released: %s", job._name(), failure.error())
                what = settlement(job, pb.SETTLE_ACTION_RELEASE, reason_of(failure.error()))
            del self._storing[job]
        if job._sender and what.action not in FINAL_ACTIONS and not job._is_committed:
            job._sender.repeated_mark = self._connection.ledger.mark
        self._finish(job, what)

    def _settlement_of(self, job: Job, error: BaseException | None, is_cancelled: bool) -> pb.Settlement:
        if job._has_timed_out:
            return settlement(job, pb.SETTLE_ACTION_RELEASE, self._time_limit_reason())
        if job._choice and not (is_cancelled and job._choice.action in FINAL_ACTIONS):
            return job._choice
        if is_cancelled:
            return settlement(job, pb.SETTLE_ACTION_RETURN)
        if error is not None or job._is_in_transaction:
            return settlement(job, pb.SETTLE_ACTION_RELEASE, "its transaction was not committed" if error is None else reason_of(error))
        return settlement(job, pb.SETTLE_ACTION_ACCEPT)

    def _finish(self, job: Job, what: pb.Settlement) -> None:
        if job._is_committed:
            self._unsettled -= 1
        else:
            job._give_up_time = time.monotonic() + job.lease_seconds
            self._submit(job, what)

    def _submit(self, job: Job, what: pb.Settlement) -> None:
        if job.partition not in self._unsent:
            self._unsent[job.partition] = {}
            self._operations.start(self._send(job.partition))
        self._unsent[job.partition][job] = what

    def _send(self, partition: int) -> Steps[None]:
        def on_retry(error: AlmadiaError) -> None:
            self._stalled.add(partition)
            self._outage.note(error)

        try:
            while batch := self._unsent[partition]:
                self._unsent[partition], is_failing = {}, False
                results = yield from self._queue._settle(list(batch.values()), on_retry=on_retry)
                for (job, what), result in zip(batch.items(), results):
                    error = result if isinstance(result, AlmadiaError) else None
                    if error is None or not error.is_temporary:
                        self._note(job, what.action == pb.SETTLE_ACTION_RENEW, error)
                        continue
                    is_failing = True
                    if what.action == pb.SETTLE_ACTION_RENEW:  # The next one follows anyway.
                        job.error = error
                    elif self._failures or time.monotonic() < job._give_up_time:  # A late accept counts until the job is leased again.
                        self._unsent[partition][job] = what
                    else:
                        self._note(job, False, error)
                if is_failing:
                    yield Wait(None, 0.1)
                    continue
                self._stalled.discard(partition)
                if not self._failures and not self._stalled:
                    self._outage.end()
        except Exception as error:  # The token function has failed.
            self._fail(error)
        finally:
            del self._unsent[partition]
            self._stalled.discard(partition)

    def _note(self, job: Job, is_renewal: bool, error: AlmadiaError | None) -> None:
        if not is_renewal:
            self._unsettled -= 1
        # The job's own transaction may have the record. If it does not, its commit fails.
        if job._is_lost or (error and job._is_in_transaction and error.metadata.get("cause") in ("held", "finished")):
            return
        job.error = error
        if error:
            LOG.warning("Could not %s %s, so it may run again: %s", "renew" if is_renewal else "settle", job._name(), error)
        if job._is_lost and job in self._running and not job._is_out_of_time:
            self._maybe_interrupt(job)
