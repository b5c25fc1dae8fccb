# SPDX-License-Identifier: Apache-2.0
"""An idempotent producer, which has a lane or two for each topic."""

import collections
import concurrent.futures
import dataclasses
import time
import weakref
from concurrent.futures import Future

from . import _process, errors
from ._backlog import RECORD_OVERHEAD_BYTES, Backlog
from ._batch import Delivery, Sender
from ._connection import Connection
from ._lane import Lane
from ._ledger import SENDER
from ._records import Compression
from ._steps import Completion, Steps, Wait, run
from .errors import AlmadiaError

BUFFER_BYTES = 32 << 20
# A lane may have so many batches although others have filled the buffer. So no topic holds up another.
OWN_BATCHES = 4
# So many dropped producers are kept for their failures, which the client's `close` raises.
FAILED_PRODUCERS_MAX = 16


class ProducerHandle:
    """What the program holds. Lanes, client and exit hook hold only the core, so that it learns when the program has dropped this."""

    def __init__(self, connection: Connection, *, compression: Compression = "none") -> None:
        """Batches records, and stores each once and in order, across failovers. Keep it for many records, or use `client.send`."""
        _forget_dropped(connection)
        self._core = ProducerCore(connection, compression)
        weakref.finalize(self, self._core._drop).atexit = False

    def _flush(self) -> Steps[None]:
        """Waits until all records sent so far are stored, or raises the first error that no `result()` has shown."""
        yield from self._core._ledger.tasks_ended(self._core)
        yield from self._core._flush()

    def _close(self) -> Steps[None]:
        """Flushes, and ends the streams."""
        yield from self._core._ledger.tasks_ended(self._core)
        yield from self._core._close()


def _forget_dropped(connection: Connection) -> None:
    """Frees the dropped producers that have nothing left to send or to raise."""
    failed = 0
    for child in list(connection.children):
        if isinstance(child, ProducerCore) and child._is_dropped:
            with child._lock:
                if child._lanes:
                    continue
                has_failed = any(not batch.is_seen() for batch in child._failed)
            failed += has_failed
            if not has_failed or failed > FAILED_PRODUCERS_MAX:
                child._unregister()


@dataclasses.dataclass(eq=False)
class Waiter:
    """A record whose `send` waits for a stream, for room, for the topic's rules, or for an earlier waiter."""
    record: bytes
    partition: int | None
    sender: Sender | None
    deadline: float
    is_checked: bool
    has_waited: bool = False
    queued: Future[Delivery] = dataclasses.field(default_factory=Future)
    """It is cancelled if the caller gives up."""


class ProducerCore(Backlog):
    """Any thread."""

    def __init__(self, connection: Connection, compression: Compression) -> None:
        super().__init__(connection, compression)
        self._lanes: dict[tuple[str, bool], Lane] = {}
        self._waiters: dict[tuple[str, bool], collections.OrderedDict[Waiter, None]] = {}
        """By lane, in the order of their calls."""
        self._is_dropped = False
        connection.children.add(self)
        _process.producers.add(self)

    def _offer(self, topic: str, record: bytes, partition: int | None, has_key: bool) -> Delivery | None:
        """Queues the record, unless it must wait. This runs for every record."""
        with self._lock:
            lane = self._lanes.get(route := (topic, has_key and partition is None))
            if (lane is None or self._is_halted or not lane.max_batch_bytes or self._buffered_bytes >= BUFFER_BYTES
                    or (self._waiters and route in self._waiters)):
                return None
            delivery = lane.add(record, partition, SENDER.get())
            self._buffered_bytes += len(record) + RECORD_OVERHEAD_BYTES
            return delivery

    def _send(self, topic: str, record: bytes, partition: int | None, has_key: bool, has_id: bool, due_ms: int | None) -> Steps[Delivery]:
        """Queues a record that must wait, or be checked. All waits and the record itself share one deadline."""
        deadline, route = time.monotonic() + self._connection.timeout, (topic, has_key and partition is None)
        waiter = Waiter(record, partition, SENDER.get(), deadline, is_checked=not has_id and due_ms is None)
        with self._lock:
            self._waiters.setdefault(route, collections.OrderedDict())[waiter] = None
        try:
            while not waiter.queued.done():
                with self._lock:
                    if waiter.queued.done():
                        break
                    obstacle = self._admit(route, lane := self._lane_of(*route, deadline))
                if lane.max_batch_bytes and not waiter.is_checked:
                    # It comes after the opening, which can create the topic.
                    yield from self._rules.check(topic, has_id, due_ms, deadline)
                    waiter.has_waited |= time.monotonic() > deadline - self._connection.timeout + 0.1
                    waiter.is_checked = True
                elif not waiter.queued.done():
                    waiter.has_waited = True
                    yield Wait(obstacle, deadline - time.monotonic())
                    if lane.error and not lane.max_batch_bytes and not waiter.queued.done():
                        raise lane.error.with_outcome(False)
                    if time.monotonic() >= deadline and not waiter.queued.done():
                        raise self._timed_out(topic, lane)
        except BaseException as error:
            # Another waiter may have queued the record in the meantime.
            if self._withdraw(route, waiter) or not isinstance(error, Exception):
                raise
        return waiter.queued.result()

    def _admit(self, route: tuple[str, bool], lane: Lane) -> Completion | None:
        """Queues the waiting records in order, whoever wakes first. Returns what the remaining ones wait for."""
        if not lane.max_batch_bytes:
            return lane.opened
        waiters = self._waiters[route]
        while waiter := next(iter(waiters), None):
            if self._buffered_bytes >= BUFFER_BYTES and len(lane.batches) >= OWN_BATCHES:
                return lane.batches[0].done
            if not waiter.is_checked:
                return waiter.queued
            del waiters[waiter]
            try:
                delivery = lane.add(waiter.record, waiter.partition, waiter.sender)
            except (AlmadiaError, TypeError) as error:
                waiter.queued.set_exception(error)
                continue
            self._buffered_bytes += len(waiter.record) + RECORD_OVERHEAD_BYTES
            if waiter.has_waited:
                lane.hurry(waiter.deadline)
            waiter.queued.set_result(delivery)
        del self._waiters[route]
        return None

    def _withdraw(self, route: tuple[str, bool], waiter: Waiter) -> bool:
        """Returns False if it is too late."""
        with self._lock:
            if not waiter.queued.cancel():
                return False
            waiters = self._waiters.get(route, collections.OrderedDict())
            waiters.pop(waiter, None)
            if not waiters:
                self._waiters.pop(route, None)
            return True

    def _lane_of(self, topic: str, is_routed: bool, deadline: float) -> Lane:
        if self._is_halted:
            self._raise_failure(is_for_send=True)
            if self._is_closed:
                raise ValueError("the producer is closed")
        if (lane := self._lanes.get((topic, is_routed))) is None:
            if not isinstance(topic, str):
                raise TypeError(f"topic is a name, not {type(topic).__name__}")
            lane = self._lanes[topic, is_routed] = Lane(self, topic, is_routed, deadline, lambda: self._lanes.pop((topic, is_routed)))
        lane.open_deadline = max(lane.open_deadline, deadline)
        return lane

    def _timed_out(self, topic: str, lane: Lane) -> AlmadiaError:
        what = "had no room for the record" if lane.max_batch_bytes else "reached no broker"
        message = f"The producer of {topic!r} {what} within {self._connection.timeout:g} s"
        return (lane.last_error or self._connection.unanswered(lane.server, message)).with_outcome(False)

    def _await_batches(self) -> Steps[None]:
        with self._lock:
            batches = list(self._unacked)
        for batch in batches:
            yield from batch.ended()

    def _flush(self) -> Steps[None]:
        yield from self._await_batches()
        with self._lock:
            self._raise_failure()

    def _close(self) -> Steps[None]:
        with self._lock:
            self._is_closed = self._is_halted = True
            for lane in self._lanes.values():
                lane.wake()
        # If the wait is interrupted, the client's close or the exit still flushes.
        yield from self._await_batches()
        self._unregister()
        yield from self._flush()

    def _drop(self) -> None:
        """Lets each lane end once its records are stored. The garbage collector may call it in a thread that holds the lock."""
        self._is_dropped = self._is_closed = self._is_halted = True
        for lane in self._lanes.copy().values():
            lane.wake_stream()

    def _unregister(self) -> None:
        self._connection.children.discard(self)
        _process.producers.discard(self)

    def _drain(self) -> None:
        run(self._await_batches())

    def _close_at_exit(self) -> None:
        run(self._close())

    def _rest(self, deadline: float) -> None:
        """Before a fork: waits until the records are stored and the streams have ended."""
        with self._lock:
            rested = [lane.rest() for lane in self._lanes.values()]
        concurrent.futures.wait(rested, max(0.0, deadline - time.monotonic()))

    def _leave_parent(self) -> object:
        """In a forked child: starts anew, because the lanes and their records are the parent's. Returns what must not be freed."""
        lanes, self._lanes, self._waiters = self._lanes, {}, {}
        for batch in self._unacked:
            batch.error = errors.make("The record was sent before a fork, so only the parent learns its result", "FAILED_PRECONDITION")
        self._reset()
        return lanes
