# SPDX-License-Identifier: Apache-2.0
"""Keeps a consumer in its group, from a thread of its own. So a slow record costs it no partition."""

import gc
import math
import threading
import time
import uuid
from typing import Any, Callable

from . import errors
from ._assignment import Assignment
from ._batch import Batch, Sender
from ._connection import ATTEMPT_SECONDS, LOG, Connection, Stream
from ._ledger import OutputFailure
from ._link import Link
from ._steps import Bell, Steps, Wait, run
from .errors import AlmadiaError
from .v1 import consume_pb2 as pb

CREDIT_BYTES = 16 << 20
# The part of it that one partition may take, so that its backlog holds up no other.
PARTITION_CREDIT_BYTES = 4 << 20
TICK_SECONDS = 0.25
COMMIT_SECONDS = HEARTBEAT_SECONDS = 1.0
PROGRESS_MS = 1500
# Three progress intervals. A group gives up a member whose broker is silent after 6 s.
SILENCE_SECONDS = 4.5
# A partition that a new stream has not brought back after this time has gone to another member.
RESUME_SECONDS = 5.0
# A supervisor waits 30 s for a stop.
CLOSE_SECONDS = 24.0
# A consumer that has gone unread may have been dropped in a reference cycle. The garbage collector is run after these times, doubling.
COLLECT_SECONDS_MIN = 5.0
COLLECT_SECONDS_MAX = 80.0
# The transaction was refused, and a new stream starts at the committed offsets.
REPEATABLE = ("COMMIT_STALE", "TRANSACTION_EXPIRED", "TRANSACTION_OVER")


class Membership(Link):
    """Its thread reconnects, sends heartbeats and commits. It runs no code of the program but a token function."""

    def __init__(self, connection: Connection, opening: pb.ConsumeOpen, auto_commit: bool, waits_for_brokers: bool) -> None:
        super().__init__(connection, f"The consumer of group {opening.group!r}")
        opening.progress_interval_ms, opening.partition_credit_bytes = PROGRESS_MS, PARTITION_CREDIT_BYTES
        self.opening, self.is_exactly_once = opening, opening.delivery == pb.DELIVERY_MODE_EXACTLY_ONCE
        self.lock, self.changed = threading.RLock(), Bell()
        self.assignment = Assignment(opening.group, auto_commit, connection.ledger, self._say)
        self.is_serving = False
        """Whether `run` calls handlers. A failure then leads to a back-off, and is not raised."""
        self.sender = Sender(connection.ledger.token)
        """Stands for the program's loop, and for all turns of those handlers."""
        self.rewinds = 0
        """Counts the returns to the safe offsets."""
        self.output_failure: OutputFailure | None = None
        """The cause of the last one."""
        self.must_raise = False
        """Whether the program's next call must raise it."""
        self.needs_close = False
        """Whether its close has work that only the consumer can do: on_revoke, or the commit of its results."""
        self.wants_attention = False
        """Asks the program's loop to leave its fast path after the present record."""
        self.generation = 0
        """Counts the streams that have ended. Exactly once, the work of an earlier one is void."""
        self.ticks = 0
        self.is_running = self.has_begun = False
        self.failure: Exception | None = None
        """Why its thread has ended."""
        self._has_stable_id = bool(opening.member_id)
        self._waits_for_brokers = waits_for_brokers
        self._awaited: Batch | None = None
        self._on_end: Callable[[], object] | None = None
        """It is set when the program has dropped the consumer."""
        self._unread_seconds, self._collect_seconds, self._abandon_deadline = 0.0, COLLECT_SECONDS_MIN, math.inf
        self._must_reopen = self._is_leaving = False
        self._end_time, self._heartbeat_seconds = math.inf, min(HEARTBEAT_SECONDS, opening.session_timeout_ms / 4000)
        self._tick_time = self._commit_time = self._heartbeat_time = self.opened_time = self._silent_seconds = 0.0

    @property
    def is_joined(self) -> bool:
        return self._is_working()

    def start(self) -> None:
        """Starts its thread, or raises why the last one has ended. The next call then tries again."""
        with self.lock:
            failure, self.failure = self.failure, None
            if failure:
                raise failure
            if not self.has_begun:
                self.assignment.checkpoints.reset()
            if not self.is_running:
                # Forked children of a consumer that has not begun must not share an id.
                self.opening.member_id = self.opening.member_id or uuid.uuid4().hex
                self.is_running, self.has_begun, self._is_leaving = True, True, False
                threading.Thread(target=self._run, name="almadia-consumer", daemon=True).start()

    def alert(self) -> None:
        """Any thread or signal handler."""
        self.wants_attention = True
        self.changed.ring()

    def start_over(self) -> None:
        """Exactly once: returns to the committed offsets, with a new stream."""
        with self.lock:
            self._must_reopen, self.generation = True, self.generation + 1
            self.assignment.lose(self.assignment.owned.values())
        self._wake()

    def commit(self, mark: int = 0) -> None:
        """Commits the finished work once its output, and all records before the mark, are stored. It does not wait."""
        with self.lock:
            self.assignment.checkpoint(mark)
            self._commit_stored()

    def _commit_stored(self) -> None:
        checkpoints = self.assignment.checkpoints
        if failure := checkpoints.advance():
            self._rewind(failure)
        elif checkpoints.awaited and checkpoints.awaited is not self._awaited:
            checkpoints.awaited.done.add_done_callback(lambda _: self._wake())
        self._awaited = checkpoints.awaited
        self.assignment.commit()

    def _rewind(self, failure: OutputFailure) -> None:
        void = self.assignment.rewind()
        self.output_failure, self.rewinds = failure, self.rewinds + 1
        if self.is_serving:
            self.sender.repeated_mark = self._connection.ledger.mark
            # The other partitions only repeat their work, unless nobody knows whose record has failed.
            blamed = {sender.partition if sender and sender.consumer is self.sender else None for sender in failure.senders()}
            failing = [owned for owned in void if None in blamed or owned.source in blamed]
            self.assignment.stalls.note_failed_output(failing, failure.error(), time.monotonic())
            for owned in void:
                owned.is_rewound = owned.is_in_hand
                self.assignment.regulate(owned)
        else:
            self.must_raise = True
        self.alert()

    def report(self, failure: OutputFailure) -> AlmadiaError:
        """The program gets this error, so `flush` and `close` need not raise the failures of its loop again."""
        self.sender.repeated_mark = self._connection.ledger.mark
        return failure.error()

    def abandon(self, on_end: Callable[[], object]) -> None:
        """Commits what is finished, and leaves. The garbage collector may call it in any thread, so it takes no lock."""
        self._on_end, self._abandon_deadline = on_end, time.monotonic() + min(self._connection.timeout, CLOSE_SECONDS)
        if self.is_running:
            self._wake()
        else:
            on_end()

    def _wind_down(self) -> None:
        if self.needs_close:
            self.needs_close = False
            LOG.warning("A consumer of group %r was dropped without close(), so it neither runs on_revoke nor commits its last results",
                        self.opening.group)
        if not self.is_exactly_once:
            self.commit()
        if self.is_exactly_once or not self.assignment.has_unconfirmed() or time.monotonic() >= self._abandon_deadline:
            self.leave()

    def ended(self, seconds: float) -> Steps[None]:
        deadline = time.monotonic() + seconds
        while (changed := self.changed.listen()) and self.is_running and time.monotonic() < deadline:
            yield Wait(changed, deadline - time.monotonic())

    def leave(self) -> None:
        """Ends its thread soon. A member with a stable id is expected back, so it stays in the group for its resume window."""
        with self.lock:
            if self._is_leaving or not self.is_running:
                return
            self._is_leaving, self._end_time = True, 0.0
            if self._stream and not self._has_stable_id:
                self._stream.send(pb.ConsumeRequest(leave=pb.ConsumeLeave()))
                self._end_time = time.monotonic() + RESUME_SECONDS
        self._wake()

    def _wake(self) -> None:
        if stream := self._stream:
            stream.wake()

    def _say(self, **message: Any) -> None:
        if self._stream and not self._is_leaving:
            self._stream.send(pb.ConsumeRequest(**message))

    def _run(self) -> None:
        failure = None
        try:
            run(self._keep())
        except Exception as error:  # Also that of a token function. The program's next call raises it.
            failure = error
        with self.lock:
            self._drop()
            self.assignment.lose(self.assignment.detached())
            self.failure, self.is_running = failure, False
        if self._on_end:
            self._on_end()
        self.alert()

    def _keep(self) -> Steps[None]:
        while not (self._is_leaving and (self._stream is None or time.monotonic() >= self._end_time)):
            yield from self._pause()
            if not self._is_leaving:  # A stream that opened now would fence a successor with the same id.
                yield from self._connect()
            if self._stream:
                yield self._arrival(self._stream, self._tick_time + TICK_SECONDS)
            with self.lock:
                if self._connection.is_closed:
                    raise ValueError("the client is closed")
                self._handle_inbox()
                if time.monotonic() >= self._tick_time + TICK_SECONDS:
                    self._tick(time.monotonic())
                if self._on_end:
                    self._wind_down()
                elif self.assignment.checkpoints:
                    self._commit_stored()
            self.changed.ring()
            if self._unread_seconds >= self._collect_seconds and gc.isenabled():
                self._unread_seconds, self._collect_seconds = 0.0, min(2 * self._collect_seconds, COLLECT_SECONDS_MAX)
                gc.collect()

    def _open(self) -> Steps[Stream]:
        yield from ()
        self._must_reopen, self._silent_seconds = False, 0.0
        stream = Stream(self._connection, "ConsumerService/Consume", pb.ConsumeRequest(open=self.opening), pb.ConsumeResponse)
        stream.send(pb.ConsumeRequest(credit=pb.ConsumeCredit(bytes=CREDIT_BYTES)))
        return stream

    def _may_retry(self, error: AlmadiaError) -> bool:
        cause = error.metadata.get("cause")
        # Nobody else knows a random id, so a stream that this consumer gave up has opened late.
        may_rejoin = cause == "expired" or (cause == "replaced" and not self._has_stable_id)
        return may_rejoin or error.reason in REPEATABLE or super()._may_retry(error)

    def _outlasts_outage(self) -> bool:
        return self._waits_for_brokers or self._has_reached

    def _recover(self, error: AlmadiaError) -> None:
        if self._is_leaving:
            self._drop()
        else:
            super()._recover(error)

    def _drop(self) -> None:
        with self.lock:
            super()._drop()
            self.assignment.detach()
            self.generation, self.wants_attention = self.generation + 1, True
            if self.is_exactly_once:  # Only the next assignment tells whether the last transaction was committed.
                self.assignment.lose(self.assignment.detached())

    def _handle_inbox(self) -> None:
        while self._stream and self._stream.inbox and not self._must_reopen:
            self._silent_seconds = 0.0
            if (answer := self._receive()) is None or (kind := answer.WhichOneof("message")) is None:
                continue
            if kind == "opened":
                self._opened(answer.opened)
            self._must_reopen = self.assignment.handle(kind, getattr(answer, kind)) and self.is_exactly_once
        if self._must_reopen:
            self._drop()
        if self.assignment.changes or self.assignment.failures:
            self.wants_attention = True

    def _opened(self, opened: pb.ConsumeOpened) -> None:
        self.opened_time = time.monotonic()
        if opened.missing_topics:
            LOG.warning("Group %r waits for topics that do not exist: %s", self.opening.group, list(opened.missing_topics))

    def _tick(self, now: float) -> None:
        is_unread = self.wants_attention and not self.is_serving
        self._unread_seconds = self._unread_seconds + TICK_SECONDS if is_unread else 0.0
        # Silence is counted in ticks, so a pause of this process is not taken for one of the broker.
        self._tick_time, self._silent_seconds, self.wants_attention = now, self._silent_seconds + TICK_SECONDS, True
        self.ticks += 1
        stream = self._stream
        if stream and self._silent_seconds > (SILENCE_SECONDS if self._has_answered else ATTEMPT_SECONDS):
            if self._has_answered or not self._connection.limit_advice(stream.server):
                self._recover(errors.make(self._connection.silence_of(stream.server), "UNAVAILABLE").with_outcome(False))
        if not self.is_joined:
            return
        if now >= self._heartbeat_time + self._heartbeat_seconds:
            self._heartbeat_time = now
            self._say(heartbeat=pb.ConsumeHeartbeat(stalled=bool(self.assignment.stalls.partitions())))
        if now >= self._commit_time + COMMIT_SECONDS:
            self._commit_time = now
            if not self.is_exactly_once:
                self.commit()
            if now >= self.opened_time + RESUME_SECONDS:
                self.assignment.lose(self.assignment.detached())
