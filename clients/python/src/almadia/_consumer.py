# SPDX-License-Identifier: Apache-2.0
"""The program's side of a member of a consumer group: its loops, handlers and callbacks."""

import datetime
import fnmatch
import inspect
import math
import operator
import socket
import threading
import time
from typing import Awaitable, Callable, Sequence, TypeGuard

from . import errors
from ._batch import Delivery, Sender, Stored
from ._commits import Commits
from ._connection import LOG, Connection
from ._hand import HANDLED
from ._ledger import SENDER
from ._member_handle import MemberHandle
from ._membership import CLOSE_SECONDS, RESUME_SECONDS, Membership
from ._options import seconds_of
from ._owned import Chunk, Owned
from ._reader import Start, position_of
from ._records import Compression, Record, TopicPartition
from ._steps import Steps, T, Wait
from .errors import AlmadiaError
from .v1 import consume_pb2 as pb, consumer_service_pb2 as reads, group_service_pb2 as groups
from .v1.record_pb2 import ON_DATA_LOSS_FAIL, ON_DATA_LOSS_SKIP

# So much of a close may pass in waiting for running handlers.
HANDLERS_SECONDS = 20.0
# So often a loop whose idle_timeout is over asks whether its group has settled.
SETTLE_SECONDS = 0.5
# A group that has no partitions so long after a join reads only topics that do not exist.
ASSIGN_SECONDS = 3.0

Listener = Callable[[TopicPartition], object]
Handler = Callable[[Record], object]


class ConsumerCore(Commits):
    def __init__(self, connection: Connection, group: str, topics: str | Sequence[str], *, start: Start = "earliest",
                 exactly_once: bool = False, member_id: str = "", skip_lost: bool = False, idle_timeout: float | None = None,
                 on_assign: Listener | None = None, on_revoke: Listener | None = None, compression: Compression = "none",
                 auto_commit: bool = True, resume_window: float = 3, revoke_timeout: float = 30, session_timeout: float = 40,
                 stall_limit: float | None = None) -> None:
        """Joins a group. A record or batch counts as processed when its loop asks for the next one, or you call `commit`.

        One name with * or ? in `topics` is a pattern. `start` is for partitions without a committed offset. With `exactly_once`, what you
        `send` is committed together with the offsets. Without `auto_commit`, only `commit` commits. The listeners run between two records.
        With a `stall_limit`, the group evicts the member if it holds records for so many seconds without progress.
        """
        if exactly_once and not auto_commit:
            raise ValueError("exactly_once needs auto_commit, which commits results with their offsets; use batches() for bulk work")
        names = [topics] if isinstance(topics, str) else list(topics)
        is_pattern = len(names) == 1 and ("*" in names[0] or "?" in names[0])
        stall_seconds = seconds_of("stall_limit", stall_limit, may_be_zero=False)
        opening = pb.ConsumeOpen(
            group=group, topics=() if is_pattern else names, topic_glob=names[0] if is_pattern else "", member_id=member_id,
            member_name=socket.gethostname(), initial_position=position_of(start),
            delivery=pb.DELIVERY_MODE_EXACTLY_ONCE if exactly_once else pb.DELIVERY_MODE_AT_LEAST_ONCE,
            on_data_loss=ON_DATA_LOSS_SKIP if skip_lost else ON_DATA_LOSS_FAIL, resume_window_ms=_ms_of("resume_window", resume_window, 0),
            revoke_timeout_ms=_ms_of("revoke_timeout", revoke_timeout, 0.001),
            session_timeout_ms=_ms_of("session_timeout", session_timeout, 1),
            stall_limit_ms=0 if stall_seconds == math.inf else math.ceil(stall_seconds * 1000))
        # A consumer with an idle timeout is meant to end, so it does not wait for its first broker for ever.
        super().__init__(connection, Membership(connection, opening, auto_commit, waits_for_brokers=idle_timeout is None), compression)
        self._on_assign, self._on_revoke = on_assign, on_revoke
        self._idle_timeout = math.inf if idle_timeout is None else idle_timeout
        self._active_time = self._busy_time = 0.0
        self._handlers = 0
        """How many handler calls run."""
        self._is_stopped = self._is_halted = self._is_cancelled = self._has_looped = self._has_batches = False
        self._reader_id = 0
        """The thread that has last asked for records."""
        self._member.needs_close = exactly_once or on_revoke is not None
        self._handle = MemberHandle(connection, self, self._member)

    @property
    def assignment(self) -> list[TopicPartition]:
        with self._lock:
            return sorted(self._told)

    def stopped_partitions(self) -> list[TopicPartition]:
        """The partitions that a failure holds up: of a handler, of its output, or of reading them."""
        with self._lock:
            return sorted(owned.source for owned in self._assignment.stalls.partitions())

    def stop(self) -> None:
        """Ends the iteration. Any thread or signal handler may call it."""
        self._is_stopped = True
        self._member.alert()

    def pause(self, *partitions: TopicPartition | Record) -> None:
        """Delivers no records of these partitions, or of all present ones, until `resume`. They stay assigned."""
        self._pause(partitions, True)

    def resume(self, *partitions: TopicPartition | Record) -> None:
        """Goes on where these partitions, or all, were paused. It also ends their back-off."""
        self._pause(partitions, False)

    def _pause(self, partitions: Sequence[TopicPartition | Record], is_paused: bool) -> None:
        with self._lock:
            for owned in filter(None, [self._own(each) for each in partitions or self._told]):
                self._assignment.pause(owned, is_paused)
        self._member.alert()

    def _seek(self, partition: TopicPartition | Record, to: int | Start) -> Steps[None]:
        """Reads a partition from an offset, "earliest", "latest" or a datetime. Records from there on no longer count as processed.

        Nor do the records of other partitions in the batch in hand, which come again.
        """
        if self._exactly_once:
            raise ValueError("with exactly_once, a seek would repeat or skip results; use `almadia groups seek`")
        with self._lock:
            self._return_batch()
        if (owned := self._own(partition)) is None:
            return
        end = 0
        if isinstance(to, (str, datetime.datetime)):
            request = reads.ResolveOffsetsRequest(topic=owned.source.topic, partitions=[owned.source.partition], position=position_of(to))
            [found] = (yield from self._connection.call("ConsumerService/ResolveOffsets", request, reads.ResolveOffsetsResponse)).offsets
            if found.HasField("failure"):
                raise errors.of_failure(found.failure)
            offset = end = int(found.offset)
        elif (offset := operator.index(to)) < 0:
            raise ValueError(f"an offset is at least 0, not {offset}")
        with self._lock:
            owned.end = max(owned.end, end)
            self._assignment.seek(owned, offset)
        self._member.alert()

    def _own(self, partition: TopicPartition | Record) -> Owned | None:
        """A partition can move at any time, so a foreign one is no error."""
        source = TopicPartition(partition.topic, partition.partition) if isinstance(partition, Record) else TopicPartition(*partition)
        return self._told.get(source)

    def _leave_parent(self) -> None:
        # Another thread of the parent may have held the lock, so this process must not touch the state.
        self._is_inherited, self._record, self._batch, self._chunk = True, None, {}, None

    def _start(self) -> Steps[None]:
        """Waits until the member is in the group."""
        self._check_not_inherited()
        try:
            while not self._is_stopped:
                changed = self._member.changed.listen()
                self._member.start()
                if self._member.is_joined:
                    return
                yield Wait(changed, 1)
        except (GeneratorExit, KeyboardInterrupt):
            self._member.leave()
            raise

    # The three ways to get records.

    def _next(self) -> Steps[Record | None]:
        if self._has_batches:
            raise ValueError("this consumer reads batches, so it cannot also read single records")
        return self._repeat(self._pick_up)

    def _check_batches(self, max_records: int, max_wait: float) -> None:
        if not isinstance(max_records, int) or max_records < 1:
            raise ValueError(f"max_records must be an integer of at least 1, not {max_records!r}")
        seconds_of("max_wait", max_wait)

    def _next_batch(self, max_records: int, max_wait: float) -> Steps[list[Record] | None]:
        self._check_not_inherited()
        self._put_down()
        self._has_batches, self._commit_time = True, 0.0
        return self._repeat(lambda: self._gather(max_records, max_wait))

    def _begin_run(self, handler: Handler, concurrency: int) -> None:
        if self._exactly_once:
            raise ValueError("exactly_once needs a loop over the records or batches, in which `send` adds their results")
        if not isinstance(concurrency, int) or concurrency < 1:
            raise ValueError(f"concurrency must be an integer of at least 1, not {concurrency!r}")
        if inspect.isgeneratorfunction(handler) or inspect.isasyncgenfunction(handler):
            raise TypeError("the handler is a generator, which nothing would run")
        self._take_back()
        with self._lock:
            self._raise_output_failure()
            while self._gathered:
                self._return(*self._gathered.popitem())
            self._member.is_serving, self._concurrency, self._wake_time = True, concurrency, math.inf
        self._is_halted, self._is_cancelled, self._has_looped = False, False, True

    def _cancel_run(self) -> None:
        self._is_cancelled = self._is_halted = True

    def _end_run(self) -> None:
        with self._lock:
            self._member.is_serving, self._wake_time = False, math.inf
            for owned in self._assignment.stalls.end_all_back_offs():
                self._assignment.regulate(owned)

    def _serve(self, handler: Handler) -> Steps[None]:
        """One of the threads or tasks of `run`. When one of them ends, the others end after their records."""
        try:
            while chunk := (yield from self._repeat(self._hold)):
                yield from self._take_turn(chunk, handler)
                yield Wait(None, 0)
        finally:
            self._halt()

    def _hold(self) -> Chunk | None:
        for owned in self._assignment.stalls.end_due_back_offs(time.monotonic()):
            self._assignment.regulate(owned)
        self._wake_time = self._assignment.stalls.next_retry_time()
        chunk = self._assignment.take()
        self._handlers += chunk is not None
        return chunk

    def _take_turn(self, chunk: Chunk, handler: Handler) -> Steps[None]:
        """A turn ends at each tick, so that all partitions get theirs."""
        owned, member, ledger, tick = chunk.owned, self._member, self._ledger, self._member.ticks
        record, failure, has_advanced = None, None, False
        SENDER.set(sender := Sender(ledger.token, member.sender, owned.source))
        try:
            while (owned.is_wanted and not (chunk.is_dropped or self._is_stopped or self._is_halted) and tick == member.ticks
                   and (record := next(chunk.records, None)) is not None):
                owned.handled = record
                HANDLED.set(record)
                if (result := handler(record)) is not None and _must_await(result):
                    yield result
                    if self._is_cancelled:
                        break
                if ledger.unbegun:
                    yield from ledger.tasks_begun()
                owned.mark = ledger.mark
                owned.processed, record, has_advanced = record.offset + 1, None, True
        except Exception as error:
            failure = error
        finally:
            HANDLED.set(None)
            sender.is_running = False
            with self._lock:
                self._handlers -= 1
                owned.handled, owned.is_rewound, stalls = None, False, self._assignment.stalls
                if has_advanced:
                    stalls.note_progress(owned)
                if record is not None and failure is not None:
                    stalls.note_failed_handler(owned, record.offset, failure, time.monotonic())
                    if record.offset < owned.seek_target < math.inf:  # The program has skipped the record.
                        stalls.end_back_off(owned)
                else:
                    self._is_halted |= record is not None
                self._put_back(chunk, record)
                self._assignment.regulate(owned)
            member.alert()
        if failure is not None and record is None:  # It is not the handler's.
            raise failure

    def _halt(self) -> None:
        self._is_halted = True
        self._member.alert()

    def _begin_loop(self) -> None:
        """An earlier loop has ended at what is in hand, perhaps by an exception. The first loop goes on after calls of `next`."""
        if self._has_looped:
            self._take_back()
        self._has_looped, self._is_halted = True, False

    # Between two records.

    def _repeat(self, advance: Callable[[], T | None]) -> Steps[T | None]:
        """Runs the callbacks and commits that are due, until `advance` has a result or the loop is over."""
        self._check_not_inherited()
        member, self._reader_id = self._member, threading.get_ident()
        self._handle.keep(self)
        SENDER.set(member.sender)
        with self._lock:
            if self._chunk:
                self._put_back(self._chunk, self._record)
            self._chunk = self._record = None
        self._active_time = self._busy_time = time.monotonic()
        while True:
            changed, member.wants_attention = member.changed.listen(), False
            if self._is_stopped or self._is_halted:
                return None
            member.start()
            yield from self._attend()
            # The membership's thread commits by the clock. Only this loop can commit results, and their readers wait for that.
            if self._exactly_once and time.monotonic() >= self._commit_time:
                yield from self._send_commit()
            with self._lock:
                self._raise_output_failure()
                if self._assignment.failures:
                    raise self._assignment.failures.popleft()
                if not self._is_stopped and (result := advance()) is not None:
                    return result
            if self._exactly_once:
                yield from self._send_commit()
            if (yield from self._has_idled_out()):
                return None
            end_time = max(self._active_time + self._idle_timeout, self._busy_time)
            yield Wait(changed, min(1.0, min(end_time, self._wake_time) - time.monotonic()))

    def _has_idled_out(self) -> Steps[bool]:
        """Only a member that has its partitions, and has read them to their ends, can show that there is nothing to read."""
        now = time.monotonic()
        with self._lock:
            if not self._member.is_joined or self._gathered or self._handlers:
                self._active_time = now
                self._busy_time = now + SETTLE_SECONDS
            if now < max(self._active_time + self._idle_timeout, self._busy_time):
                return False
            is_idle, self._busy_time = self._is_idle(), now + SETTLE_SECONDS
        if is_idle and (yield from self._is_group_settled()):
            with self._lock:
                return self._is_idle() and not self._handlers
        if now < self._active_time + self._idle_timeout + self._connection.timeout:
            return False
        LOG.warning("The consumer of group %r ends by its idle_timeout, although some partitions are unavailable or wait for a member that "
                    "is away. They may have unread records", self._group)
        return True

    def _is_idle(self) -> bool:
        """Only a commit shows whether failed output brings records back. The caller holds the lock."""
        if not self._exactly_once:
            self._member.commit()
        return self._assignment.is_idle()

    def _is_group_settled(self) -> Steps[bool]:
        """Whether no partition is on its way to this member. That of a crashed member comes after the resume window."""
        try:
            group = (yield from self._connection.call("GroupService/GetGroup", groups.GetGroupRequest(group=self._group),
                                                      groups.GetGroupResponse, RESUME_SECONDS, is_quiet=True)).group
        except AlmadiaError as error:  # A member may lack the permission to ask.
            return not error.is_temporary
        own = sum(member.partitions for member in group.members if member.member_id == self._member.opening.member_id)
        is_assigned = any(member.partitions for member in group.members) or time.monotonic() > self._member.opened_time + ASSIGN_SECONDS
        names, glob = self._member.opening.topics, self._member.opening.topic_glob
        ownerless = {row.source.topic for row in group.partitions if not row.member_id}
        if any(topic in names or fnmatch.fnmatchcase(topic, glob) for topic in ownerless):
            return False
        return (is_assigned and group.state != groups.GROUP_STATE_BALANCING and own == len(self._assignment.owned)
                and not any(member.state == groups.MEMBER_STATE_AWAY and member.partitions for member in group.members))

    def _attend(self) -> Steps[None]:
        """Tells the program of partitions that come and go, and hands the revoked ones over. One callback runs at a time."""
        while True:
            with self._lock:
                owned = self._next_change()
                if self._exactly_once and self._generation != self._member.generation:
                    self._results, self._generation = self._new_results(), self._member.generation
                if owned is None:
                    return
                self._is_attending = True
            try:
                yield from (self._release(owned) if owned.is_revoking or owned.is_gone else self._welcome(owned))
            finally:
                self._is_attending = False
                self._member.changed.ring()

    def _next_change(self) -> Owned | None:
        """A change waits until no handler works on its partition."""
        if self._is_attending:
            return None
        return next((owned for owned in self._assignment.changes if not self._told.get(owned.source, owned).held), None)

    def _welcome(self, owned: Owned) -> Steps[None]:
        with self._lock:
            if owned.is_revoking or owned.is_gone:
                return
            del self._assignment.changes[owned]
            owned.is_told, self._told[owned.source] = True, owned
        try:
            yield from self._tell(self._on_assign, owned)
        finally:
            with self._lock:
                owned.is_open = True
                self._assignment.line_up(owned)

    def _release(self, *partitions: Owned) -> Steps[None]:
        """If the callback fails, the next turn of the loop does the rest."""
        for owned in partitions:
            if owned.is_told and not owned.is_released:
                yield from self._revoke(owned)
        yield from self._send_commit(self._ledger.mark if self._on_revoke else 0)
        with self._lock:
            for owned in partitions:
                self._assignment.release(owned)
                self._assignment.changes.pop(owned, None)
        yield from self._send_commit()

    def _revoke(self, owned: Owned) -> Steps[None]:
        with self._lock:
            owned.is_released = True
            del self._told[owned.source]
            if self._on_revoke:
                self._finished_at_revoke = {**self._finished(), owned: owned.finished}
        try:
            yield from self._tell(self._on_revoke, owned)
        except AlmadiaError as error:
            # The partitions of `run` are backing off for that failure already.
            if not (self._member.is_serving and "failed_output" in error.metadata):
                raise
        finally:
            self._finished_at_revoke = None

    def _tell(self, listener: Listener | None, owned: Owned) -> Steps[None]:
        if listener and _must_await(result := listener(owned.source)):
            yield result
        yield from self._ledger.tasks_begun()

    def _close(self) -> Steps[None]:
        """Commits what is processed. Unless the member id is stable, it leaves the group, so that other members take over at once."""
        if self._is_inherited or self._is_closed:
            return
        self._ledger.check_lock()
        self.stop()
        start = time.monotonic()
        yield from self._await_handlers(start + HANDLERS_SECONDS)
        with self._lock:
            if self._is_closed:  # Another thread or task was faster.
                return
            self._is_closed, self._member.is_serving, rewinds = True, False, self._member.rewinds
            self._member.needs_close = False
            self._is_taken_back = self._exactly_once and (self._record is not None or bool(self._batch))
            # Another thread may finish its record at any moment, and no lock ties that record's offset to its results.
            if self._is_taken_back and self._reader_id != threading.get_ident():
                self._member.start_over()
        try:
            # The program may have failed at the record in hand, so a commit in on_revoke must not count it.
            self._take_back()
            # After an error that the program has seen, or a transaction that is void, nothing can be committed.
            is_void = self._exactly_once and self._generation != self._member.generation
            if (self._member.is_running or self._member.failure) and not is_void:
                timeout = min(self._connection.timeout, round(start + CLOSE_SECONDS - time.monotonic()))
                # Exactly once, the results are lost with the partition, which the program must know.
                yield from self._commit_due(timeout, rewinds, skips_lost=not self._exactly_once)
            self._is_closing = True
            yield from self._release(*self._told.values())
        except Exception:
            yield from self._leave()
            raise
        else:
            yield from self._leave()
        finally:
            self._is_closing = False
            self._member.leave()
            self._handle.unregister()

    def _await_handlers(self, deadline: float) -> Steps[None]:
        """A handler that closes its consumer does not wait for itself."""
        while (changed := self._member.changed.listen()) and self._handlers > (self._own_partition() is not None):
            if time.monotonic() >= deadline:
                LOG.warning("The consumer of group %r closes while handlers still run. Their records will be read again", self._group)
                return
            yield Wait(changed, deadline - time.monotonic())

    def _leave(self) -> Steps[None]:
        self._member.leave()
        return self._member.ended(RESUME_SECONDS)


def _must_await(result: object) -> TypeGuard[Awaitable[object]]:
    """A callback may return what `send` gave it. The commit waits for that record."""
    return inspect.isawaitable(result) and not isinstance(result, (Delivery, Stored))


def _ms_of(name: str, seconds: float, least: float) -> int:
    if not least <= seconds_of(name, seconds) <= 3600:
        raise ValueError(f"{name} must be from {least:g} to 3600 seconds, not {seconds}")
    return round(seconds * 1000)
