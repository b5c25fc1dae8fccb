# SPDX-License-Identifier: Apache-2.0
"""The program's side of a member of a consumer group: its loops, callbacks and commits."""

import dataclasses
import datetime
import fnmatch
import inspect
import itertools
import math
import operator
import socket
import time
from typing import Any, Callable, Sequence

from . import errors
from ._connection import LOG, Connection
from ._membership import COMMIT_SECONDS, RESUME_SECONDS, Membership
from ._options import seconds_of
from ._owned import Chunk, Owned
from ._reader import Start, position_of
from ._records import Compression, Data, Headers, Record, TopicPartition, serialize
from ._rules import Delay, due_ms_of
from ._source import Source
from ._steps import Steps, T, Wait
from ._transaction import Staging
from .errors import AlmadiaError
from .v1 import consume_pb2 as pb, consumer_service_pb2 as reads, group_service_pb2 as groups
from .v1.record_pb2 import ON_DATA_LOSS_FAIL, ON_DATA_LOSS_SKIP
from .v1.transaction_service_pb2 import BeginTransactionRequest

# A supervisor does not wait much longer for a stop.
CLOSE_SECONDS = 30.0
# So often a loop whose idle_timeout is over asks whether its group has settled.
SETTLE_SECONDS = 0.5
# A group that has no partitions so long after a join reads only topics that do not exist.
ASSIGN_SECONDS = 3.0

Listener = Callable[[TopicPartition], object]
Handler = Callable[[Record], object]


@dataclasses.dataclass
class Share:
    """A partition's part of a batch."""
    records: list[Record]
    next_offset: int
    seeks: int


class ConsumerCore(Source):
    def __init__(self, connection: Connection, group: str, topics: str | Sequence[str], *, start: Start = "earliest",
                 exactly_once: bool = False, member_id: str = "", skip_lost: bool = False, idle_timeout: float | None = None,
                 on_assign: Listener | None = None, on_revoke: Listener | None = None, compression: Compression = "none",
                 auto_commit: bool = True, resume_window: float = 3, revoke_timeout: float = 30, session_timeout: float = 40) -> None:
        """Joins a group. A record or batch counts as processed when its loop asks for the next one, or you call `commit`.

        One name with * or ? in `topics` is a pattern. `start` is for partitions without a committed offset. With `exactly_once`, what you
        `send` is committed together with the offsets. Without `auto_commit`, only `commit` commits. The listeners run between two records.
        """
        if exactly_once and not auto_commit:
            raise ValueError("exactly_once needs auto_commit, which commits results with their offsets; use batches() for bulk work")
        names = [topics] if isinstance(topics, str) else list(topics)
        is_pattern = len(names) == 1 and ("*" in names[0] or "?" in names[0])
        opening = pb.ConsumeOpen(
            group=group, topics=() if is_pattern else names, topic_glob=names[0] if is_pattern else "", member_id=member_id,
            member_name=socket.gethostname(), initial_position=position_of(start),
            delivery=pb.DELIVERY_MODE_EXACTLY_ONCE if exactly_once else pb.DELIVERY_MODE_AT_LEAST_ONCE,
            on_data_loss=ON_DATA_LOSS_SKIP if skip_lost else ON_DATA_LOSS_FAIL, resume_window_ms=_ms_of("resume_window", resume_window, 0),
            revoke_timeout_ms=_ms_of("revoke_timeout", revoke_timeout, 0.001),
            session_timeout_ms=_ms_of("session_timeout", session_timeout, 1))
        self._connection, self._group, self._member = connection, group, Membership(connection, opening, auto_commit)
        self._assignment, self._lock = self._member.assignment, self._member.lock
        self._exactly_once, self._on_assign, self._on_revoke, self._compression = exactly_once, on_assign, on_revoke, compression
        self._idle_timeout = math.inf if idle_timeout is None else idle_timeout
        self._told: dict[TopicPartition, Owned] = {}
        """The partitions that the program knows as its own."""
        self._chunk: Chunk | None = None
        self._record: Record | None = None
        """The record in hand, which is of `_chunk`."""
        self._gathered: dict[Owned, Share] = {}
        self._batch: dict[Owned, Share] = {}
        """The batch in hand."""
        self._results, self._generation = self._new_results(), 0
        self._undo_results: Callable[[], bool] | None = None
        """Removes the results of the record or batch in hand."""
        self._commit_time = self._active_time = self._busy_time = 0.0
        self._wake_time = math.inf
        self._handlers = 0
        """How many handler calls run."""
        self._is_stopped = self._is_halted = self._has_looped = self._has_batches = self._is_attending = self._is_closing = False
        connection.children.add(self)

    @property
    def assignment(self) -> list[TopicPartition]:
        with self._lock:
            return sorted(self._told)

    def stop(self) -> None:
        """Ends the iteration. Any thread or signal handler may call it."""
        self._is_stopped = True
        self._member.alert()

    def pause(self, *partitions: TopicPartition | Record) -> None:
        """Delivers no records of these partitions, or of all present ones, until `resume`. They stay assigned."""
        self._pause(partitions, True)

    def resume(self, *partitions: TopicPartition | Record) -> None:
        """Goes on where these partitions, or all, were paused."""
        self._pause(partitions, False)

    def _pause(self, partitions: Sequence[TopicPartition | Record], is_paused: bool) -> None:
        with self._lock:
            for owned in [self._own(each) for each in partitions or self._told]:
                self._assignment.pause(owned, is_paused)
        self._member.alert()

    def _seek(self, partition: TopicPartition | Record, to: int | Start) -> Steps[None]:
        """Reads a partition from an offset, "earliest", "latest" or a datetime. Records from there on no longer count as processed."""
        if self._exactly_once:
            raise ValueError("with exactly_once, a seek would repeat or skip results; use `almadia groups seek`")
        owned = self._own(partition)
        if isinstance(to, (str, datetime.datetime)):
            request = reads.ResolveOffsetsRequest(topic=owned.source.topic, partitions=[owned.source.partition], position=position_of(to))
            [found] = (yield from self._connection.call("ConsumerService/ResolveOffsets", request, reads.ResolveOffsetsResponse)).offsets
            if found.HasField("failure"):
                raise errors.of_failure(found.failure)
            offset = int(found.offset)
        elif (offset := operator.index(to)) < 0:
            raise ValueError(f"an offset is at least 0, not {offset}")
        with self._lock:
            self._assignment.seek(owned, offset)
        self._member.alert()

    def _own(self, partition: TopicPartition | Record) -> Owned:
        source = TopicPartition(partition.topic, partition.partition) if isinstance(partition, Record) else TopicPartition(*partition)
        if (owned := self._told.get(source)) is None:
            raise ValueError(f"partition {source.partition} of {source.topic!r} is not assigned to this consumer")
        return owned

    def _is_listening(self) -> bool:
        return self._member.is_running

    def _leave_parent(self) -> None:
        if self._member.has_begun:
            self._connection.children.discard(self)
            # Another thread of the parent may have held the lock, so this process must not touch the state.
            self._is_inherited, self._member.is_running, self._record, self._batch, self._chunk = True, False, None, {}, None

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

    def _take(self) -> Record | None:
        """This runs for every record, so it takes no lock."""
        record, chunk = self._record, self._chunk
        if record is None or chunk is None:
            return None
        chunk.owned.processed, self._undo_results = record.offset + 1, None
        record = self._record = None if self._member.wants_attention else next(chunk.records, None)
        return record

    def _next(self) -> Steps[Record | None]:
        if self._has_batches:
            raise ValueError("this consumer reads batches, so it cannot also read single records")
        return self._repeat(self._pick_up)

    def _pick_up(self) -> Record | None:
        while chunk := self._assignment.take():
            if (record := next(chunk.records, None)) is not None:
                self._chunk, self._record = chunk, record
                return record
            chunk.owned.processed = chunk.next_offset
            self._assignment.put_back(chunk, is_used_up=True)
        return None

    def _check_batches(self, max_records: int, max_wait: float) -> None:
        if not isinstance(max_records, int) or max_records < 1:
            raise ValueError(f"max_records must be an integer of at least 1, not {max_records!r}")
        seconds_of("max_wait", max_wait)

    def _next_batch(self, max_records: int, max_wait: float) -> Steps[list[Record] | None]:
        self._check_not_inherited()
        self._put_down()
        self._has_batches, self._commit_time = True, 0.0
        return self._repeat(lambda: self._gather(max_records, max_wait))

    def _gather(self, max_records: int, max_wait: float) -> list[Record] | None:
        """Gathered records move no offset. They are dropped with their partition, and by a seek."""
        self._gathered = {owned: share for owned, share in self._gathered.items()
                          if share.seeks == owned.seek_count and not (owned.is_revoking or owned.is_gone)}
        self._return([owned for owned in self._gathered if not owned.is_wanted], self._gathered)
        room = max_records - sum(len(share.records) for share in self._gathered.values())
        while room > 0 and (chunk := self._assignment.take()):
            owned, records = chunk.owned, list(itertools.islice(chunk.records, room))
            is_used_up, room = len(records) < room, room - len(records)
            if records or owned in self._gathered:
                share = self._gathered.setdefault(owned, Share([], 0, owned.seek_count))
                share.records += records
                share.next_offset = chunk.next_offset if is_used_up else records[-1].offset + 1
            else:
                owned.processed = chunk.next_offset
            self._assignment.put_back(chunk, is_used_up)
        self._wake_time = min(self._wake_time, time.monotonic() + seconds_of("max_wait", max_wait)) if self._gathered else math.inf
        if room > 0 and time.monotonic() < self._wake_time:
            return None
        self._batch, self._gathered, self._wake_time = self._gathered, {}, math.inf
        return [record for share in self._batch.values() for record in share.records]

    def _begin_run(self, handler: Handler, concurrency: int) -> None:
        if self._exactly_once:
            raise ValueError("exactly_once needs a loop over the records or batches, in which `send` adds their results")
        if not isinstance(concurrency, int) or concurrency < 1:
            raise ValueError(f"concurrency must be an integer of at least 1, not {concurrency!r}")
        if inspect.isgeneratorfunction(handler) or inspect.isasyncgenfunction(handler):
            raise TypeError("the handler is a generator, which nothing would run")
        self._take_back()
        with self._lock:
            self._return(list(self._gathered), self._gathered)
        self._is_halted, self._has_looped = False, True

    def _serve(self, handler: Handler) -> Steps[None]:
        """One of the threads or tasks of `run`. When one of them ends, the others end after their records."""
        try:
            while chunk := (yield from self._repeat(self._hold)):
                record = None
                try:
                    # A turn ends at each tick, so that all partitions get theirs.
                    owned, tick = chunk.owned, self._member.ticks
                    while (owned.is_wanted and not (chunk.is_dropped or self._is_stopped or self._is_halted) and tick == self._member.ticks
                           and (record := next(chunk.records, None)) is not None):
                        if inspect.isawaitable(result := handler(record)):
                            yield result
                        owned.processed, record = record.offset + 1, None
                finally:
                    with self._lock:
                        self._handlers -= 1
                        self._is_halted |= record is not None
                        self._put_back(chunk, record)
                    self._member.alert()
                yield Wait(None, 0)
        finally:
            self._halt()

    def _hold(self) -> Chunk | None:
        chunk = self._assignment.take()
        self._handlers += chunk is not None
        return chunk

    def _halt(self) -> None:
        self._is_halted = True
        self._member.alert()

    # What is in hand.

    def _put_down(self) -> None:
        """Counts the record or batch in hand as processed."""
        with self._lock:
            if self._record is not None and self._chunk:
                self._chunk.owned.processed = self._record.offset + 1
            for owned, share in self._batch.items():
                owned.processed = share.next_offset
            self._record, self._batch, self._undo_results = None, {}, None

    def _begin_loop(self) -> None:
        """An earlier loop has ended at what is in hand, perhaps by an exception. The first loop goes on after calls of `next`."""
        if self._has_looped:
            self._take_back()
        self._has_looped = True

    def _take_back(self) -> None:
        """The record or batch in hand comes again, without its results."""
        if self._is_inherited:
            return
        with self._lock:
            if self._chunk:
                self._put_back(self._chunk, self._record)
            self._return(list(self._batch), self._batch)
            undo, self._chunk, self._record, self._undo_results, self._is_halted = self._undo_results, None, None, None, False
        if undo and not undo():
            self._member.start_over()

    def _put_back(self, chunk: Chunk, unprocessed: Record | None) -> None:
        first = next(chunk.records, None) if unprocessed is None else unprocessed
        if first is not None:
            chunk.put_first(first)
        elif not chunk.is_dropped:
            chunk.owned.processed = chunk.next_offset
        self._assignment.put_back(chunk, is_used_up=first is None)

    def _return(self, partitions: list[Owned], shares: dict[Owned, Share]) -> None:
        """Moves their shares of a batch back to the front of their buffers."""
        for owned in partitions:
            share = shares.pop(owned)
            if share.seeks == owned.seek_count and not (owned.is_revoking or owned.is_gone):
                owned.chunks.appendleft(Chunk(owned, iter(share.records), share.records[0].offset, share.next_offset, is_begun=True))
                self._assignment.line_up(owned)

    # Between two records.

    def _repeat(self, advance: Callable[[], T | None]) -> Steps[T | None]:
        """Runs the callbacks and commits that are due, until `advance` has a result or the loop is over."""
        self._check_not_inherited()
        member = self._member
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
            if time.monotonic() >= self._commit_time:
                yield from self._send_commit()
            with self._lock:
                if self._assignment.failures:
                    raise self._assignment.failures.popleft()
                if (result := advance()) is not None:
                    return result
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
            is_idle, self._busy_time = self._assignment.is_idle(), now + SETTLE_SECONDS
        if is_idle and (yield from self._is_group_settled()):
            with self._lock:
                return self._assignment.is_idle() and not self._handlers
        if now < self._active_time + self._idle_timeout + self._connection.timeout:
            return False
        LOG.warning("The consumer of group %r ends by its idle_timeout, although some partitions are unavailable or wait for a member that "
                    "is away. They may have unread records", self._group)
        return True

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

    def _release(self, owned: Owned) -> Steps[None]:
        """If the callback fails, the next turn of the loop does the rest."""
        if owned.is_told and not owned.is_released:
            with self._lock:
                owned.is_released = True
                del self._told[owned.source]
            yield from self._tell(self._on_revoke, owned)
        yield from self._send_commit()
        with self._lock:
            self._assignment.release(owned)
            self._assignment.changes.pop(owned, None)

    def _tell(self, listener: Listener | None, owned: Owned) -> Steps[None]:
        if listener and inspect.isawaitable(result := listener(owned.source)):
            yield result

    # Commits.

    def _new_results(self) -> Staging:
        return Staging(self._connection, BeginTransactionRequest(group=self._group), self._compression)

    def _send_commit(self) -> Steps[None]:
        """Exactly once, no record may be in hand."""
        self._commit_time = time.monotonic() + COMMIT_SECONDS
        with self._lock:
            if not self._exactly_once:
                self._assignment.commit()
                return
            if self._generation != self._member.generation or not self._assignment.due():
                return
        results, self._results = self._results, self._new_results()
        handle = yield from self._or_start_over(results.flush())
        with self._lock:
            if self._generation == self._member.generation:
                self._assignment.commit(transaction=handle, receipts=results.receipts, record_count=results.record_count)

    def _or_start_over(self, steps: Steps[Any]) -> Steps[Any]:
        """If results may be missing, their offsets must not be committed."""
        try:
            return (yield from steps)
        except BaseException:
            self._member.start_over()
            raise

    def _send(self, topic: str, value: Data, *, key: Data = None, headers: Headers = (), partition: int | None = None,
              timestamp_ms: int = 0, record_id: Data = None, delay: Delay = None,
              deliver_at: datetime.datetime | None = None) -> Steps[None]:
        """Writes a result of the record or batch in hand. It counts if and only if that offset is committed."""
        if not self._exactly_once or (self._record is None and not self._batch):
            raise ValueError("send needs a consumer with exactly_once=True, and a record that is not committed yet")
        if record_id or delay is not None or deliver_at is not None:
            record = yield from self._connection.rules.checked_record(topic, value, key, headers, timestamp_ms, record_id,
                                                                      due_ms_of(delay, deliver_at))
        else:
            record = serialize(value, key, headers, timestamp_ms, None, topic)
        if self._generation == self._member.generation:
            self._undo_results = self._undo_results or self._results.mark()
            yield from self._or_start_over(self._results.add(topic, partition, record))

    def _commit(self) -> Steps[None]:
        """Commits all records that you have received, and waits for the answer. After an error they may be delivered again.

        It does not pass the target of a seek. With `run`, it covers the records whose handler has returned.
        """
        if self not in self._connection.children and not self._is_closing:
            raise ValueError("the consumer was used before a fork" if self._is_inherited else "the consumer is closed")
        self._put_down()
        with self._lock:
            for owned in (*self._told.values(), *self._assignment.owned.values()):
                owned.approved = owned.finished
        yield from self._commit_due(self._connection.timeout)

    def _commit_due(self, timeout: float, skips_lost: bool = False) -> Steps[None]:
        deadline = time.monotonic() + timeout
        with self._lock:
            # A callback does not fail for a lost partition, whose own on_revoke is yet to come.
            told = () if self._is_attending or self._is_closing else self._told.values()
            goals = {owned: self._assignment.goal_of(owned) for owned in (*told, *self._assignment.owned.values())}
        while True:
            changed = self._member.changed.listen()
            yield from self._send_commit()
            with self._lock:
                due = [owned for owned, goal in goals.items() if owned.committed < min(goal, self._assignment.goal_of(owned))]
            for owned in [owned for owned in due if skips_lost and owned.is_lost]:
                LOG.warning("The consumer of group %r closes after it has lost %s, whose uncommitted records will be read again",
                            self._group, owned.source)
                del goals[owned]
                due.remove(owned)
            if not due:
                return
            for owned in due:
                if owned.is_gone:
                    raise errors.make(f"The member has lost a partition of {owned.source.topic!r} before its commit was confirmed",
                                      "ABORTED", "COMMIT_STALE")
                if owned.refusal:
                    raise owned.refusal
            if time.monotonic() >= deadline:
                raise errors.make(f"A commit was not confirmed within {timeout:g} s", "DEADLINE_EXCEEDED")
            self._member.start()
            yield Wait(changed, min(1.0, deadline - time.monotonic()))

    def _close(self) -> Steps[None]:
        """Commits what is processed. Unless the member id is stable, it leaves the group, so that other members take over at once."""
        if self not in self._connection.children:
            return
        self._connection.children.discard(self)
        self.stop()
        try:
            # The program may have failed at the record in hand, so a commit in on_revoke must not count it.
            self._take_back()
            # After an error that the program has seen, or a transaction that is void, nothing can be committed.
            is_void = self._exactly_once and self._generation != self._member.generation
            if (self._member.is_running or self._member.failure) and not is_void:
                # Exactly once, the results are lost with the partition, which the program must know.
                yield from self._commit_due(min(self._connection.timeout, CLOSE_SECONDS), skips_lost=not self._exactly_once)
            self._is_closing = True
            for owned in list(self._told.values()):
                yield from self._release(owned)
        except Exception:
            yield from self._leave()
            raise
        finally:
            self._is_closing = False
            self._member.leave()
        yield from self._leave()

    def _leave(self) -> Steps[None]:
        self._member.leave()
        deadline = time.monotonic() + RESUME_SECONDS
        while (changed := self._member.changed.listen()) and self._member.is_running and time.monotonic() < deadline:
            yield Wait(changed, deadline - time.monotonic())


def _ms_of(name: str, seconds: float, least: float) -> int:
    if not least <= seconds_of(name, seconds) <= 3600:
        raise ValueError(f"{name} must be from {least:g} to 3600 seconds, not {seconds}")
    return round(seconds * 1000)
