# SPDX-License-Identifier: Apache-2.0
"""Reads a topic without a group."""

import datetime
import math
import time
from typing import Iterator, Literal, Mapping, Sequence

from . import errors
from ._connection import LOG, Connection, Stream
from ._link import Link
from ._records import Record, records_of
from ._source import Source
from ._steps import Steps
from .errors import AlmadiaError
from .v1 import consumer_service_pb2 as pb
from .v1.record_pb2 import ON_DATA_LOSS_FAIL, ON_DATA_LOSS_SKIP, Earliest, Latest, Position

Start = Literal["earliest", "latest"] | datetime.datetime


def position_of(start: Start) -> Position:
    if isinstance(start, datetime.datetime):
        return Position(timestamp_ms=int(start.timestamp() * 1000))
    if start not in ("earliest", "latest"):
        raise ValueError(f"start must be 'earliest', 'latest' or a datetime, not {start!r}")
    return Position(earliest=Earliest()) if start == "earliest" else Position(latest=Latest())


class ReaderCore(Link, Source):
    def __init__(self, connection: Connection, topic: str, *, start: Start | Mapping[int, int] = "earliest", partitions: Sequence[int] = (),
                 until_end: bool = False, skip_lost: bool = False, idle_timeout: float | None = None) -> None:
        """Reads each record once and in order, across failovers.

        A mapping as `start` has the first offset of some partitions; the others are read from their earliest record. `until_end` stops at
        the records that exist now. `skip_lost` goes on with a warning where retention has removed unread records.
        """
        super().__init__(connection, f"The reader of {topic!r}")
        self._idle_timeout = math.inf if idle_timeout is None else idle_timeout
        self._records: Iterator[Record] = iter(())
        self._is_stopped = self._has_begun = False
        self._topic, self._partitions, self._until_end, self._skip_lost = topic, partitions, until_end, skip_lost
        self._given, self._position = (start, position_of("earliest")) if isinstance(start, Mapping) else ({}, position_of(start))
        self._offsets: dict[int, int] = {}
        self._ends: dict[int, int] | None = None
        self._unread: set[int] = set()
        connection.children.add(self)

    def stop(self) -> None:
        """Ends the iteration. Any thread or signal handler may call it."""
        self._is_stopped = True
        if stream := self._stream:
            stream.wake()

    def _is_listening(self) -> bool:
        return self._stream is not None

    def _leave_parent(self) -> None:
        if self._has_begun:
            self._connection.children.discard(self)
            self._stream, self._records, self._is_inherited = None, iter(()), True

    def _start(self) -> Steps[None]:
        return self._connect()

    def _next(self) -> Steps[Record | None]:
        idle_end = math.inf
        while not self._is_stopped:
            yield from self._connect()
            if (record := (yield from self._advance())) is not None:
                return record
            # Only a stream that works can show that there is nothing to read.
            idle_end = min(idle_end, time.monotonic() + self._idle_timeout) if self._is_working() else math.inf
            if time.monotonic() >= idle_end:
                break
            if self._stream and not self._is_stopped:
                yield self._arrival(self._stream, idle_end)
        return None

    def _resolve(self, position: Position) -> Steps[dict[int, int]]:
        request = pb.ResolveOffsetsRequest(topic=self._topic, partitions=self._partitions, position=position)
        while True:
            answer = yield from self._connection.call("ConsumerService/ResolveOffsets", request, pb.ResolveOffsetsResponse)
            failure = next((each.failure for each in answer.offsets if each.HasField("failure")), None)
            if failure is None:
                return {each.partition: each.offset for each in answer.offsets}
            self._recover(errors.of_failure(failure))
            yield from self._pause()

    def _open(self) -> Steps[Stream]:
        self._check_not_inherited()
        self._has_begun = True
        if self._until_end and self._ends is None:
            self._ends = yield from self._resolve(position_of("latest"))
        if not self._offsets:
            self._offsets = {**(yield from self._resolve(self._position)), **self._given}
            self._unread = set(self._offsets) - set(self._given) if self._position.HasField("earliest") else set()
        elif self._unread:  # Retention may have moved their first offsets.
            self._offsets.update((at, offset) for at, offset in (yield from self._resolve(self._position)).items() if at in self._unread)
        partitions = list(self._ends or self._partitions or range(max(self._offsets) + 1))
        starts = [self._offsets.get(partition, 0) for partition in partitions]
        request = pb.SubscribeRequest(
            topic=self._topic, partitions=partitions, start_offsets=starts, follow_growth=not self._partitions,
            stop_offsets=[max(start, end) for start, end in zip(starts, (self._ends or {}).values())],
            on_data_loss=ON_DATA_LOSS_SKIP if self._skip_lost else ON_DATA_LOSS_FAIL)
        stream = Stream(self._connection, "ConsumerService/Subscribe", request, pb.SubscribeResponse, backlog=2)
        stream.finish()
        return stream

    def _may_retry(self, error: AlmadiaError) -> bool:
        has_moved = error.reason == "OFFSET_OUT_OF_RANGE" and int(error.metadata.get("partition", -1)) in self._unread
        return (has_moved and "given_up" not in error.metadata) or super()._may_retry(error)

    def _take(self) -> Record | None:
        return None if self._is_stopped else next(self._records, None)

    def _advance(self) -> Steps[Record | None]:
        while (record := self._take()) is None and (answer := self._receive()) is not None:
            kind = answer.WhichOneof("message")
            if kind is None:
                continue
            part = getattr(answer, kind)
            self._offsets[part.partition] = part.next_offset
            self._unread.discard(part.partition)
            if kind == "records":
                self._records = records_of(self._topic, part.partition, part.batches)
            elif kind == "data_loss":
                LOG.warning("%d records of %r, partition %d, were removed unread", part.lost_records, self._topic, part.partition)
            elif part.done and self._ends is not None:
                del self._ends[part.partition]
                if not self._ends:
                    yield from self._close()
        return record

    def _close(self) -> Steps[None]:
        yield from ()
        self._connection.children.discard(self)
        self.stop()
        self._drop()
