# SPDX-License-Identifier: Apache-2.0
"""The commits that a consumer's program asks for, and the results of an exactly-once consumer."""

import datetime
import time
from typing import Any, Iterable

from . import errors
from ._connection import LOG, Connection
from ._hand import Hand
from ._membership import COMMIT_SECONDS, Membership
from ._owned import Owned
from ._records import Compression, Data, Headers, Record, TopicPartition, serialize
from ._rules import Delay, due_ms_of
from ._steps import Steps, Wait
from ._transaction import Staging
from .v1.transaction_service_pb2 import BeginTransactionRequest


class Commits(Hand):
    def __init__(self, connection: Connection, member: Membership, compression: Compression) -> None:
        super().__init__(connection, member)
        self._group, self._exactly_once, self._compression = member.opening.group, member.is_exactly_once, compression
        self._results, self._generation = self._new_results(), 0
        self._finished_at_revoke: dict[Owned, int] | None = None
        """While on_revoke runs: what was finished when it began."""
        self._commit_time = 0.0
        self._concurrency = 1
        self._is_attending = self._is_closing = self._is_closed = False
        self._is_taken_back = False
        """Whether a close has taken back the record or batch in hand, on which a loop may still work."""
        self._is_committing = False
        """Whether results are on their way to a commit. Another commit would take their offsets without them."""

    def _new_results(self) -> Staging:
        return Staging(self._connection, BeginTransactionRequest(group=self._group), self._compression)

    def _send_commit(self, mark: int = 0) -> Steps[None]:
        """The commit also waits for all records before the mark. Exactly once, no record may be in hand."""
        self._commit_time = time.monotonic() + COMMIT_SECONDS
        if not self._exactly_once:
            self._member.commit(mark)
            return
        with self._lock:
            if self._generation != self._member.generation or self._is_committing:
                return
            if not any(owned.session_id and owned.finished > owned.sent for owned in self._assignment.owned.values()):
                self._assignment.commit()
                return
            self._is_committing = True
        try:
            yield from self._commit_results()
        finally:
            self._is_committing = False

    def _commit_results(self) -> Steps[None]:
        if failure := (yield from self._assignment.checkpoints.settled()):
            self._member.start_over()
            raise self._member.report(failure)
        with self._lock:
            results, self._results, offsets, generation = self._results, self._new_results(), self._finished(), self._generation
        handle = yield from self._or_start_over(results.flush())
        with self._lock:
            if generation == self._member.generation:
                for owned, offset in offsets.items():
                    owned.safe = offset
                self._assignment.commit(transaction=handle, receipts=results.receipts, record_count=results.record_count)

    def _or_start_over(self, steps: Steps[Any]) -> Steps[Any]:
        """If results may be missing, their offsets must not be committed. After an outage their records come again."""
        try:
            return (yield from steps)
        except BaseException as error:
            self._member.start_over()
            if not (isinstance(error, errors.AlmadiaError) and error.is_temporary):
                raise
            LOG.warning("The results of group %r could not be staged, so their records come again: %s", self._group, error)
            return None

    def _send(self, topic: str, value: Data, *, key: Data = None, headers: Headers = (), partition: int | None = None,
              timestamp_ms: int = 0, record_id: Data = None, delay: Delay = None,
              deliver_at: datetime.datetime | None = None) -> Steps[None]:
        """Writes a result of the record or batch in hand. It counts if and only if that offset is committed."""
        if self._is_taken_back:
            return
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

    def _commit(self, records: Record | Iterable[Record] | None = None) -> Steps[None]:
        """Commits up to and including these records, or all that you have received. It waits for their output, and for the answer.

        It passes neither the target of a seek nor a record in another handler. After an error, the records may be delivered again.
        """
        if self._is_inherited or (self._is_closed and not self._is_closing):
            raise ValueError("the consumer was used before a fork" if self._is_inherited else "the consumer is closed")
        named = None if records is None else _list_of(records)
        yield from self._ledger.tasks_begun()
        with self._lock:
            self._raise_output_failure()
            offsets = self._finish_all() if named is None else self._finish_up_to(named)
            for owned, offset in offsets.items():
                owned.approved = max(owned.approved, min(offset, owned.finished))
            rewinds = self._member.rewinds
            # A handler whose work is void must not take its commit for a success.
            if (own := self._own_partition()) and own.is_rewound and self._member.output_failure:
                raise self._member.report(self._member.output_failure)
            # A checkpoint of another thread must not take these offsets with an earlier mark.
            if not self._exactly_once:
                self._member.commit(self._ledger.mark)
        yield from self._commit_due(self._connection.timeout, rewinds)

    def _finish_all(self) -> dict[Owned, int]:
        """Returns what a commit without records covers."""
        if (own := self._own_partition()) and own.handled:
            own.finish(own.handled.offset + 1, self._ledger.mark)
            own.finish_seek(self._ledger.mark)
            # The other handlers may have put their records into a buffer, of which this one knows nothing.
            if self._concurrency > 1:
                return {own: own.finished}
        elif self._finished_at_revoke is not None:
            return self._finished_at_revoke
        self._put_down()
        return self._finished()

    def _finished(self) -> dict[Owned, int]:
        return {owned: owned.finished for owned in (*self._told.values(), *self._assignment.owned.values())}

    def _finish_up_to(self, records: list[Record]) -> dict[Owned, int]:
        """Returns what a commit of the records covers. Those of a partition that has moved are left out."""
        offsets: dict[Owned, int] = {}
        for record in records:
            source = TopicPartition(record.topic, record.partition)
            if owned := self._told.get(source) or self._assignment.owned.get(source):
                offsets[owned] = max(offsets.get(owned, 0), owned.offset_after(record))
        if self._exactly_once and not self._is_covered(offsets):
            raise ValueError("with exactly_once, a commit must cover the whole record or batch in hand, because it commits all its results")
        if (own := self._own_partition()) and own.handled and offsets.get(own, 0) > own.handled.offset:
            own.finish(own.handled.offset + 1, self._ledger.mark)
        self._put_down_before(offsets)
        return offsets

    def _raise_output_failure(self) -> None:
        if self._member.must_raise and self._member.output_failure:
            self._member.must_raise = False
            raise self._member.report(self._member.output_failure)

    def _commit_due(self, timeout: float, rewinds: int, skips_lost: bool = False) -> Steps[None]:
        """Waits until the goals are committed. It fails if the member has more than so many rewinds."""
        deadline = time.monotonic() + timeout
        with self._lock:
            # A callback does not fail for a lost partition, whose own on_revoke is yet to come.
            told = () if self._is_attending or self._is_closing else self._told.values()
            goals = {owned: self._assignment.goal_of(owned) for owned in (*told, *self._assignment.owned.values())}
        while True:
            changed = self._member.changed.listen()
            yield from self._send_commit()
            with self._lock:
                self._member.must_raise |= self._member.rewinds > rewinds
                self._raise_output_failure()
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
                    raise errors.copy_of(owned.refusal)
            if time.monotonic() >= deadline:
                raise errors.make(f"A commit was not confirmed within {timeout:g} s", "DEADLINE_EXCEEDED")
            self._member.start()
            yield Wait(changed, min(1.0, deadline - time.monotonic()))


def _list_of(records: Record | Iterable[Record]) -> list[Record]:
    listed = list(records) if isinstance(records, Iterable) else [records]
    for record in listed:
        if not isinstance(record, Record):
            raise TypeError(f"commit takes a record or a list of records, not {type(record).__name__}")
    return listed
