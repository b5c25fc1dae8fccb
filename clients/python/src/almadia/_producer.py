# SPDX-License-Identifier: Apache-2.0
"""An idempotent producer. Each lane is one stream under a new random name, so no restart can reuse a sequence."""

import atexit
import collections
import random
import threading
import time
import uuid
from concurrent.futures import Future
from typing import Any, Generator, NamedTuple

from . import errors
from ._connection import LOG, Connection, Stream, pause_after
from ._records import Compression, batch_of
from ._steps import Steps, Wait, run, run_async
from .errors import AlmadiaError
from .v1 import producer_service_pb2 as pb

BATCH_BYTES = 256 << 10
BUFFER_BYTES = 32 << 20
# Python needs about this much for a record beside its bytes.
RECORD_OVERHEAD_BYTES = 64
# A partition can confirm a resend of its newest 16 batches.
UNACKED_BATCHES_MAX = 8


class Stored(NamedTuple):
    partition: int
    offset: int
    """-1 if the record was sent again so late that the broker no longer knows it."""


class Batch:
    def __init__(self, partition: int | None, deadline: float) -> None:
        self.partition, self.deadline = partition, deadline
        self.records: list[bytes] = []
        self.bytes = self.id = self.first_sequence = 0
        self.is_in_doubt = False
        self.done: Future[None] = Future()
        self.error: AlmadiaError | None = None
        self.is_reported = False
        self.results: Any = ()
        self._places: dict[int, Stored] = {}

    def place_of(self, index: int) -> Steps[Stored]:
        if not self.done.done():
            yield Wait(self.done)
        if self.error:
            self.is_reported = True
            raise self.error
        self._places = self._places or {
            record: Stored(part.partition, part.record_offsets[at] if part.record_offsets else
                           part.first_offset + at if part.first_offset >= 0 else -1)
            for part in self.results for at, record in enumerate(part.record_indexes or range(part.record_count))}
        return self._places[index]


class Delivery:
    """A record on its way. Call `result()`, or await it, for its partition and offset."""

    __slots__ = ("_batch", "_index")

    def __init__(self, batch: Batch, index: int) -> None:
        self._batch = batch
        self._index = index

    def result(self) -> Stored:
        return run(self._batch.place_of(self._index))

    def __await__(self) -> Generator[Any, None, Stored]:
        return run_async(self._batch.place_of(self._index)).__await__()


class Lane:
    """Sends batches to one topic, in order, from its own thread. The producer's lock guards it.

    A name has one scheme of sequences. So a topic has one lane whose records the broker routes by key, and one that names partitions.
    """

    def __init__(self, producer: "ProducerCore", topic: str, is_routed: bool) -> None:
        self._producer, self._connection, self._lock = producer, producer._connection, producer._lock
        self._topic, self._is_routed = topic, is_routed
        self._name, self._epoch = f"~{uuid.uuid4().hex}", 0
        self._work = threading.Condition(self._lock)
        self._stream: Stream | None = None
        self._batches: collections.deque[Batch] = collections.deque()
        self._filling: dict[int | None, Batch] = {}
        self._sequences: dict[int | None, int] = {}
        self._sent = self._last_id = self._failures = 0
        self._turn = random.randrange(1 << 30)
        self._open_deadline = time.monotonic() + self._connection.timeout
        self.opened: Future[None] = Future()
        self.error: AlmadiaError | None = None
        self.partitions = self.max_batch_bytes = self._batch_bytes = 0
        threading.Thread(target=self._run, name="almadia-producer", daemon=True).start()

    def add(self, record: bytes, partition: int | None) -> Delivery:
        batch = self._filling.get(partition)
        if batch is None or batch.bytes + len(record) > self._batch_bytes:
            batch = self._begin_batch(record, partition)
        batch.records.append(record)
        batch.bytes += len(record)
        return Delivery(batch, len(batch.records) - 1)

    def _begin_batch(self, record: bytes, partition: int | None) -> Batch:
        if len(record) > self.max_batch_bytes:
            raise errors.make(f"A record of {len(record)} bytes is above the limit of {self.max_batch_bytes} of topic '{self._topic}'",
                              "INVALID_ARGUMENT", "RECORD_TOO_LARGE", outcome="NOT_APPLIED", setting="max.batch.bytes")
        batch = self._filling[partition] = Batch(partition, time.monotonic() + self._connection.timeout)
        if partition is None and not self._is_routed:
            self._turn += 1
            batch.partition = self._turn % self.partitions
        self._batches.append(batch)
        self._producer._unacked[batch] = None
        self.wake()
        return batch

    def wake(self) -> None:
        self._work.notify()
        if self._stream:
            self._stream.wake()

    def _run(self) -> None:
        while True:
            with self._lock:
                self._work.wait_for(lambda: self._batches or not self.opened.done() or self._producer._is_closed)
                if self.error or (self._producer._is_closed and not self._batches and self.opened.done()):
                    return
            try:
                run(self._exchange())
            except AlmadiaError as error:
                time.sleep(self._recover(error))
            except Exception as problem:  # Such as a token function that throws. No caller may be left waiting.
                with self._lock:
                    self._fail(AlmadiaError(f"The producer has stopped: {problem!r}", "FAILED_PRECONDITION"))
            if self.error:
                return

    def _deadline(self) -> float:
        return self._batches[0].deadline if self._batches else self._open_deadline

    def _exchange(self) -> Steps[None]:
        """Runs one stream, until the broker goes away or the producer is closed."""
        opening = pb.ProduceStreamOpen(topic=self._topic, producer_id=self._name, producer_epoch=self._epoch)
        stream = self._stream = Stream(self._connection, "ProducerService/ProduceStream", pb.ProduceStreamRequest(open=opening),
                                       pb.ProduceStreamResponse)
        self._sent, is_open, is_leaving = 0, False, False
        try:
            while not (is_leaving and self._sent == 0):
                while stream.inbox:
                    answer = stream.take()
                    if not isinstance(answer, pb.ProduceStreamResponse):
                        raise answer or errors.make("The broker has ended the stream", "UNAVAILABLE")
                    is_open = True
                    if answer.HasField("going_away"):
                        self._connection.learn(answer.going_away.endpoints)
                        is_leaving = True
                    with self._lock:
                        self._handle(answer)
                while is_open and not is_leaving and (request := self._next_request()):
                    stream.send(request)
                seconds = None if is_open and not self._batches else self._deadline() - time.monotonic()
                if seconds is None and self._producer._is_closed:
                    return
                if seconds is not None and seconds <= 0:
                    raise errors.make(f"{stream.server} did not answer within {self._connection.timeout:g} s", "DEADLINE_EXCEEDED")
                if not (is_leaving and self._sent == 0):
                    yield stream.arrival(seconds)
        finally:
            stream.close()
            if not self._producer._is_closed or self._batches:
                self._connection.leave(stream.server)

    def _handle(self, answer: pb.ProduceStreamResponse) -> None:
        self.partitions = max(answer.partitions, answer.opened.partitions or self.partitions)
        if answer.HasField("opened"):
            self._connection.learn(leader.endpoint for leader in answer.opened.leaders)
            if not self._epoch and not self._is_routed:
                self._renumber({position.partition for position in answer.opened.positions if position.last_sequence == 0})
            self._epoch, self.max_batch_bytes = answer.opened.producer_epoch, answer.opened.max_batch_bytes or 1 << 20
            self._batch_bytes = min(BATCH_BYTES, self.max_batch_bytes)
            if not self.opened.done():
                self.opened.set_result(None)
        elif answer.HasField("ack"):
            self._sent, self._failures = self._sent - 1, 0
            self._batches[0].results = answer.ack.results
            self._producer._settle(self._batches.popleft())

    def _renumber(self, forgotten: set[int]) -> None:
        for partition in forgotten:
            self._sequences.pop(partition, None)
        for batch in self._batches:
            if batch.partition in forgotten:
                batch.first_sequence = 0

    def _next_request(self) -> pb.ProduceStreamRequest | None:
        """A batch that has room left fills up while another one is in flight. So no timer is needed."""
        with self._lock:
            if self._sent >= min(len(self._batches), UNACKED_BATCHES_MAX):
                return None
            batch = self._batches[self._sent]
            if self._sent and self._sent == len(self._batches) - 1 and not batch.first_sequence:
                return None
            for key in (None, batch.partition):
                if self._filling.get(key) is batch:
                    del self._filling[key]
            if not batch.first_sequence:
                batch.first_sequence = self._sequences.get(batch.partition, 1)
                self._sequences[batch.partition] = batch.first_sequence + len(batch.records)
            self._sent += 1
            batch.id = self._last_id = self._last_id + 1
        return pb.ProduceStreamRequest(batch=pb.ProduceStreamBatch(
            batch_id=batch.id, partition=batch.partition, first_sequence=batch.first_sequence, known_partitions=self.partitions,
            batch=batch_of(batch.records, self._producer._compression)))

    def _recover(self, error: AlmadiaError) -> float:
        """Returns the pause before the next stream, or fails the lane."""
        with self._lock:
            had_doubt = any(batch.is_in_doubt for batch in self._batches)
            named, later = int(error.metadata.get("batch_id", -1)), error.metadata.get("later_batches_in_doubt")
            for batch in list(self._batches)[:self._sent]:
                is_refused = (error.outcome == "NOT_APPLIED" if batch.id == named
                              else 0 < named < batch.id and later is not None and str(batch.id) not in later.split(","))
                batch.is_in_doubt |= not is_refused
            self._sent, self._failures = 0, self._failures + 1
            # A partition has forgotten the name. The others still know what they have just stored, but nobody can vouch for older tries.
            is_evicted = error.reason == "UNKNOWN_PRODUCER_EPOCH" and not had_doubt
            has_expired = error.code == "UNAUTHENTICATED" and self._epoch != 0 and self._failures == 1
            may_retry = (is_evicted or has_expired or error.is_temporary) and not (had_doubt and self._epoch == 0)
            pause = pause_after(self._failures - 1, error)
            if not self._batches and self.opened.done():
                self._failures = 0
            elif not may_retry or time.monotonic() + pause >= self._deadline():
                self._fail(error)
            else:
                LOG.info("The producer of %r reconnects: %s", self._topic, error)
                self._epoch = 0 if is_evicted else self._epoch
                return pause
            return 0

    def _fail(self, error: AlmadiaError) -> None:
        """Later records fail too, so that none overtakes a lost one."""
        self.error = error.with_outcome(False)
        del self._producer._lanes[self._topic, self._is_routed]
        for at, batch in enumerate(self._batches):
            batch.error = error.with_outcome(batch.is_in_doubt or at < self._sent)
            self._producer._settle(batch)
        if self._batches:
            LOG.error("Records for %r have failed: %s", self._topic, error)
            self._producer._failed.append(list(self._batches))
        if not self.opened.done():
            self.opened.set_result(None)


class ProducerCore:
    """Any thread."""

    def __init__(self, connection: Connection, *, compression: Compression = "none") -> None:
        """Batches records, and stores each once and in order, across failovers."""
        self._connection, self._compression = connection, compression
        connection.children.add(self)
        atexit.register(self._close_at_exit)
        self._lock = threading.Lock()
        self._lanes: dict[tuple[str, bool], Lane] = {}
        self._unacked: dict[Batch, None] = {}
        self._failed: list[list[Batch]] = []
        self._buffered_bytes = 0
        self._is_closed = False

    def _offer(self, topic: str, record: bytes, partition: int | None, has_key: bool) -> Delivery | Lane:
        """Queues the record, or returns the lane that cannot take it yet."""
        route = topic, has_key and partition is None
        with self._lock:
            if self._failed or self._is_closed:
                self._raise_failure()
                if self._is_closed:
                    raise ValueError("the producer is closed")
            lane = self._lanes.get(route)
            if lane is None:
                lane = self._lanes[route] = Lane(self, *route)
            if not lane.max_batch_bytes or self._buffered_bytes >= BUFFER_BYTES:
                return lane
            delivery = lane.add(record, partition)
            self._buffered_bytes += len(record) + RECORD_OVERHEAD_BYTES
            return delivery

    def _await_room(self, lane: Lane) -> Steps[None]:
        with self._lock:
            oldest = next(iter(self._unacked), None)
        yield Wait(oldest.done if oldest and lane.max_batch_bytes else lane.opened)
        if lane.error and not lane.max_batch_bytes:
            raise lane.error

    def _flush(self) -> Steps[None]:
        """Waits until all records sent so far are stored, or raises the first error."""
        with self._lock:
            batches = list(self._unacked)
        for batch in batches:
            if not batch.done.done():
                yield Wait(batch.done)
        with self._lock:
            self._raise_failure()

    def _close(self) -> Steps[None]:
        """Flushes, and ends the streams."""
        self._connection.children.discard(self)
        atexit.unregister(self._close_at_exit)
        with self._lock:
            self._is_closed = True
            for lane in self._lanes.values():
                lane.wake()
        yield from self._flush()

    def _close_at_exit(self) -> None:
        run(self._close())

    def _settle(self, batch: Batch) -> None:
        del self._unacked[batch]
        self._buffered_bytes -= batch.bytes + RECORD_OVERHEAD_BYTES * len(batch.records)
        batch.records = []
        batch.done.set_result(None)

    def _raise_failure(self) -> None:
        unseen = [batch.error for batches in self._failed for batch in batches if batch.error and not batch.is_reported]
        self._failed = []
        if unseen:
            raise unseen[0].with_outcome(any(error.outcome == "UNKNOWN" for error in unseen))
