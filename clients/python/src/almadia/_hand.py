# SPDX-License-Identifier: Apache-2.0
"""The record or batch that a consumer's program has in hand, and when it counts as processed."""

import contextvars
import dataclasses
import itertools
import math
import time
from typing import Callable, Mapping

from ._connection import Connection
from ._membership import Membership
from ._options import seconds_of
from ._owned import Chunk, Owned
from ._records import Record, TopicPartition
from ._source import Source

HANDLED: contextvars.ContextVar[Record | None] = contextvars.ContextVar("almadia_record", default=None)
"""The record of the handler that runs in this thread or task."""


@dataclasses.dataclass
class Share:
    """A partition's part of a batch."""
    records: list[Record]
    next_offset: int
    stamp: int


class Hand(Source):
    def __init__(self, connection: Connection, member: Membership) -> None:
        self._connection, self._ledger, self._member = connection, connection.ledger, member
        self._assignment, self._lock, self._output = member.assignment, member.lock, connection.ledger
        self._told: dict[TopicPartition, Owned] = {}
        """The partitions that the program knows as its own."""
        self._chunk: Chunk | None = None
        self._record: Record | None = None
        """The record in hand, which is of `_chunk`."""
        self._gathered: dict[Owned, Share] = {}
        self._batch: dict[Owned, Share] = {}
        """The batch in hand."""
        self._undo_results: Callable[[], bool] | None = None
        """Removes the results of the record or batch in hand."""
        self._wake_time = math.inf
        """When the gathered records are due."""

    def _take(self) -> Record | None:
        """This runs for every record, so it takes no lock."""
        record, chunk = self._record, self._chunk
        if record is None or chunk is None:
            return None
        owned = chunk.owned
        owned.mark = self._ledger.mark
        owned.processed, self._undo_results = record.offset + 1, None
        record = self._record = None if self._member.wants_attention else next(chunk.records, None)
        return record

    def _pick_up(self) -> Record | None:
        while chunk := self._assignment.take():
            if (record := next(chunk.records, None)) is not None:
                self._chunk, self._record = chunk, record
                return record
            chunk.owned.processed = chunk.next_offset
            self._assignment.put_back(chunk, is_used_up=True)
        return None

    def _gather(self, max_records: int, max_wait: float) -> list[Record] | None:
        """Gathered records move no offset. They are dropped with their partition, and by a seek."""
        self._gathered = {owned: share for owned, share in self._gathered.items()
                          if share.stamp == owned.stamp and not (owned.is_revoking or owned.is_gone)}
        for owned in [owned for owned in self._gathered if not owned.is_wanted]:
            self._return(owned, self._gathered.pop(owned))
        room = max_records - sum(len(share.records) for share in self._gathered.values())
        while room > 0 and (chunk := self._assignment.take()):
            owned, records = chunk.owned, list(itertools.islice(chunk.records, room))
            is_used_up, room = len(records) < room, room - len(records)
            if records or owned in self._gathered:
                share = self._gathered.setdefault(owned, Share([], 0, owned.stamp))
                share.records += records
                share.next_offset = chunk.next_offset if is_used_up else records[-1].offset + 1
            else:
                owned.processed = chunk.next_offset
            self._assignment.put_back(chunk, is_used_up)
        self._wake_time = min(self._wake_time, time.monotonic() + seconds_of("max_wait", max_wait)) if self._gathered else math.inf
        if room > 0 and time.monotonic() < self._wake_time:
            return None
        self._batch, self._gathered, self._wake_time = self._gathered, {}, math.inf
        for owned in self._batch:
            owned.is_in_batch = True
        return [record for share in self._batch.values() for record in share.records]

    def _own_partition(self) -> Owned | None:
        """The partition whose handler is the caller. A task that has outlived its handler has none."""
        if record := HANDLED.get():
            owned = self._told.get(TopicPartition(record.topic, record.partition))
            if owned and owned.handled is record:
                return owned
        return None

    def _put_down(self) -> None:
        """Counts the record or batch in hand as processed."""
        with self._lock:
            if self._record is not None and self._chunk:
                self._chunk.owned.finish(self._record.offset + 1, self._ledger.mark)
                self._chunk.owned.finish_seek(self._ledger.mark)
            for owned, share in self._batch.items():
                if share.records:
                    owned.finish(share.next_offset, self._ledger.mark)
            self._end_batch()
            self._record = self._undo_results = None

    def _is_covered(self, offsets: Mapping[Owned, int]) -> bool:
        """Whether all records in hand lie before the offsets."""
        if self._record is not None and self._chunk:
            return offsets.get(self._chunk.owned, 0) > self._record.offset
        return all(offsets.get(owned, 0) > share.records[-1].offset for owned, share in self._batch.items() if share.records)

    def _put_down_before(self, offsets: Mapping[Owned, int]) -> None:
        """Counts the records in hand that lie before the offsets as processed. The caller holds the lock."""
        if self._is_covered(offsets):
            self._put_down()
        for owned, share in self._batch.items():
            if done := [record for record in share.records if record.offset < offsets.get(owned, 0)]:
                share.records = share.records[len(done):]
                owned.finish(done[-1].offset + 1 if share.records else share.next_offset, self._ledger.mark)

    def _end_batch(self) -> None:
        for owned in self._batch:
            owned.is_in_batch = False
            owned.finish_seek(self._ledger.mark)
        self._batch = {}

    def _take_back(self) -> None:
        """The record or batch in hand comes again, without its results."""
        if self._is_inherited:
            return
        with self._lock:
            if self._chunk:
                self._put_back(self._chunk, self._record)
            self._return_batch()
            self._end_batch()
            undo, self._chunk, self._record, self._undo_results = self._undo_results, None, None, None
        if undo and not undo():
            self._member.start_over()

    def _put_back(self, chunk: Chunk, unprocessed: Record | None) -> None:
        first = next(chunk.records, None) if unprocessed is None else unprocessed
        if first is not None:
            chunk.put_first(first)
        elif not chunk.is_dropped:
            chunk.owned.processed = chunk.next_offset
        self._assignment.put_back(chunk, is_used_up=first is None)

    def _return_batch(self) -> None:
        """The records of the batch in hand do not count, and come again."""
        for owned, share in self._batch.items():
            self._return(owned, share)

    def _return(self, owned: Owned, share: Share) -> None:
        """Moves a share of a batch back to the front of its partition's buffer."""
        records, share.records = share.records, []
        if records and share.stamp == owned.stamp and not (owned.is_revoking or owned.is_gone):
            owned.chunks.appendleft(Chunk(owned, iter(records), records[0].offset, share.next_offset, is_begun=True))
            self._assignment.line_up(owned)
