# SPDX-License-Identifier: Apache-2.0
"""One stream of a producer. It has a new random name, so no restart can reuse a sequence."""

import collections
import operator
import random
import threading
import time
import uuid
from concurrent.futures import Future
from typing import Callable, Sequence

from . import errors
from ._backlog import Backlog
from ._batch import Batch, Delivery, Sender
from ._connection import LOG, SLOW_SECONDS, Outage, Stream, pause_after
from ._records import batch_of, field_of
from ._steps import Steps, run
from .errors import AlmadiaError
from .v1 import producer_service_pb2 as pb
from .v1.record_pb2 import RecordSet

BATCH_BYTES = 256 << 10
# A partition can confirm a resend of its newest 16 batches.
UNACKED_BATCHES_MAX = 8
# A producer is dropped without its lock, so an idle lane can miss that. It looks again after this time.
IDLE_CHECK_SECONDS = 1.0
# The broker refuses a batch with these reasons because of what is in it. The other records can be stored.
RECORD_REASONS = ("KEY_REQUIRED", "RECORD_TOO_LARGE", "BATCH_TOO_LARGE", "RECORD_ID_TOO_LONG", "RECORD_IDS_OFF", "MALFORMED_RECORDS",
                  "PARTITION_NOT_FOUND", "SCHEMA_MISMATCH")


class Lane:
    """Sends batches to one topic, in order, from its own thread. The producer's lock guards it.

    A name has one scheme of sequences. So a topic has one lane whose records the broker routes by key, and one that names partitions.

    Removing a refused record changes the sequences of the batches behind it, and the broker does not say whether it has stored those.
    So the lane opens its name again. That fences the old stream, and tells each partition's last sequence.
    """

    def __init__(self, backlog: Backlog, topic: str, is_routed: bool, deadline: float, on_end: Callable[[], object]) -> None:
        self._backlog, self._connection, self._lock = backlog, backlog._connection, backlog._lock
        self._ledger = backlog._ledger
        self._topic, self._is_routed, self._on_end = topic, is_routed, on_end
        self._skipped: list[int] = []
        """The partitions that had no leader when the name was opened."""
        self._name, self._epoch, self._topic_id = f"~{uuid.uuid4().hex}", 0, 0
        self._work = threading.Condition(self._lock)
        self._stream: Stream | None = None
        self.server = self._connection.server
        """The broker of its newest stream."""
        self.batches: collections.deque[Batch] = collections.deque()
        self._filling: dict[int | None, Batch] = {}
        self._sequences: dict[int | None, int] = {}
        self._sent = self._last_id = self._failures = 0
        self._refusal: AlmadiaError | None = None
        """Why the first batch was refused, until its bad records are removed."""
        self._turn = random.randrange(1 << 30)
        self._outage = Outage(f"The producer of {topic!r}", SLOW_SECONDS)
        self._rested: Future[None] | None = None
        self.open_deadline = deadline
        self.opened: Future[None] = Future()
        self.error: AlmadiaError | None = None
        self.last_error: AlmadiaError | None = None
        self.partitions = self.max_batch_bytes = self._batch_bytes = 0
        threading.Thread(target=self._run, name="almadia-producer", daemon=True).start()

    def add(self, record: bytes, partition: int | None, sender: Sender | None) -> Delivery:
        batch = self._filling.get(partition)
        if batch is None or batch.bytes + len(record) > self._batch_bytes:
            batch = self._begin_batch(record, partition)
        batch.records.append(record)
        batch.bytes += len(record)
        batch.numbers.append(number := self._ledger.mark)
        self._ledger.mark = number + 1
        if sender is not None and sender.is_running and sender.ledger_token is self._ledger.token:
            batch.senders[number] = sender
        return Delivery(batch, len(batch.records) - 1)

    def hurry(self, deadline: float) -> None:
        """The newest record has spent some of its time in `send`. It cannot be stored before the others."""
        for batch in reversed(self.batches):
            if batch.deadline <= deadline:
                break
            batch.deadline = deadline
        self.wake()

    def _too_large(self, record: bytes) -> AlmadiaError:
        return errors.make(f"A record of {len(record)} bytes is above the limit of {self.max_batch_bytes} of topic '{self._topic}'",
                           "INVALID_ARGUMENT", "RECORD_TOO_LARGE", outcome="NOT_APPLIED", setting="max.batch.bytes")

    def _begin_batch(self, record: bytes, partition: int | None) -> Batch:
        if len(record) > self.max_batch_bytes:
            raise self._too_large(record)
        # Only the broker knows the highest number, because partitions can be added.
        if partition is not None and not 0 <= (partition := _number_of(partition)) < 1 << 31:
            raise errors.make(f"Topic '{self._topic}' has no partition {partition}", "NOT_FOUND", "PARTITION_NOT_FOUND",
                              outcome="NOT_APPLIED")
        batch = self._filling[partition] = Batch(partition, time.monotonic() + self._connection.timeout)
        if partition is None and not self._is_routed:
            self._turn += 1
            batch.partition, batch.is_spread = self._turn % self.partitions, True
        self.batches.append(batch)
        self._backlog._track(batch)
        self.wake()
        return batch

    def wake(self) -> None:
        self._work.notify()
        self.wake_stream()

    def wake_stream(self) -> None:
        """It needs no lock."""
        if stream := self._stream:
            stream.wake()

    def rest(self) -> Future[None]:
        """Ends the stream once all is acknowledged. The next record opens another."""
        rested = self._rested = self._rested or Future()
        self.wake()
        return rested

    def _run(self) -> None:
        while self._await_work():
            try:
                run(self._exchange())
            except AlmadiaError as error:
                time.sleep(self._recover(error))
            except Exception as problem:  # Such as a token function that throws. No caller may be left waiting.
                stopped = AlmadiaError(f"The producer has stopped: {problem!r}", "FAILED_PRECONDITION")
                stopped.__cause__ = problem
                with self._lock:
                    self._fail(stopped)

    def _await_work(self) -> bool:
        with self._lock:
            while self.error or (self.opened.done() and not self.batches):
                if self._rested:
                    self._rested.set_result(None)
                    self._rested = None
                if self.error:
                    return False
                if self._backlog._is_closed:
                    self._on_end()
                    return False
                self._work.wait(IDLE_CHECK_SECONDS)
            return True

    def _deadline(self) -> float:
        return self.batches[0].deadline if self.batches else self.open_deadline

    def _exchange(self) -> Steps[None]:
        """Runs one stream, until the broker goes away, or the lane is idle and no longer needed."""
        opening = pb.ProduceStreamOpen(topic=self._topic, producer_id=self._name, producer_epoch=self._epoch,
                                       skip_unavailable=not self._topic_id, skipped_partitions=self._skipped if self._epoch else ())
        stream = self._stream = Stream(self._connection, "ProducerService/ProduceStream", pb.ProduceStreamRequest(open=opening),
                                       pb.ProduceStreamResponse)
        self.server = stream.server
        self._sent, is_open, is_leaving, heard_time = 0, False, False, time.monotonic()
        try:
            while not (is_leaving and self._sent == 0):
                while stream.inbox:
                    answer = stream.take()
                    if not isinstance(answer, pb.ProduceStreamResponse):
                        raise answer or errors.make("The broker has ended the stream", "UNAVAILABLE")
                    is_open, heard_time = True, time.monotonic()
                    if answer.HasField("going_away"):
                        self._connection.learn(stream.server, answer.going_away.endpoints)
                        is_leaving = self._connection.addresses.has_other(stream.server)
                    elif answer.HasField("opened"):
                        self._connection.learn(stream.server, (leader.endpoint for leader in answer.opened.leaders))
                    with self._lock:
                        self._handle(answer)
                while is_open and not is_leaving and (request := self._next_request()):
                    stream.send_serialized(request)
                if is_open and not self.batches:
                    self._outage.end()
                    if self._backlog._is_closed or self._rested:
                        return
                    if not is_leaving:
                        yield stream.arrival(IDLE_CHECK_SECONDS)
                    heard_time = time.monotonic()
                elif not (is_leaving and self._sent == 0):
                    yield stream.arrival(self._patience(stream, heard_time))
            self._connection.leave(stream.server)
        except AlmadiaError as error:
            if error.reason not in RECORD_REASONS:
                self._connection.leave(stream.server)
            raise
        finally:
            stream.close()
            self._stream = None

    def _patience(self, stream: Stream, heard_time: float) -> float:
        """How long to wait for the next answer."""
        now = time.monotonic()
        if now >= self._deadline():
            raise self._connection.unanswered(stream.server)
        if now >= heard_time + SLOW_SECONDS:
            self._outage.note(self._connection.silence_of(stream.server), heard_time)
        return min(1.0, self._deadline() - now)

    def _handle(self, answer: pb.ProduceStreamResponse) -> None:
        self.partitions = max(answer.partitions, answer.opened.partitions or self.partitions)
        if answer.HasField("opened"):
            if not self._epoch:
                self._adopt(answer.opened)
            self._epoch, self.max_batch_bytes = answer.opened.producer_epoch, answer.opened.max_batch_bytes
            self._batch_bytes = min(BATCH_BYTES, self.max_batch_bytes)
            if self._refusal:
                self._remove_refused(self._refusal)
            if not self.opened.done():
                self.opened.set_result(None)
        elif answer.HasField("ack"):
            self._sent, self._failures, self.last_error = self._sent - 1, 0, None
            self._outage.end()
            self.batches[0].results = answer.ack.results
            self._backlog._settle(self.batches.popleft())

    def _adopt(self, opened: pb.ProduceStreamOpened) -> None:
        """Learns from a new epoch what the partitions have. Only the stream that has just ended can have left batches in doubt."""
        stored: dict[int | None, int] = {position.partition: position.last_sequence for position in opened.positions}
        stored[None] = max(stored.values(), default=0)
        for batch in self.batches:
            batch.is_in_doubt &= stored.get(batch.partition, 0) >= batch.first_sequence
        if self._topic_id not in (0, opened.topic_id):  # It was deleted and created again.
            self._backlog._rules.forget(self._topic)
            self._refusal, self._sequences = None, {}
            for batch in self.batches:
                batch.first_sequence = 0
                if batch.is_spread and batch.partition:
                    batch.partition %= self.partitions
        elif not self._is_routed:  # Partitions may have forgotten the name.
            self._renumber({partition: 1 for partition, sequence in stored.items() if sequence == 0})
        self._topic_id, self._skipped = opened.topic_id, [position.partition for position in opened.positions if position.skipped]

    def _renumber(self, next_sequences: dict[int | None, int]) -> None:
        self._sequences.update((partition, first) for partition, first in next_sequences.items() if partition in self._sequences)
        for batch in self.batches:
            if batch.partition in next_sequences:
                batch.first_sequence = 0

    def _remove_refused(self, error: AlmadiaError) -> None:
        """Fails the bad records of the first batch. If the error does not tell them, its halves are tried."""
        self._refusal, first = None, self.batches[0]
        alike = [batch for batch in self.batches if batch.partition == first.partition]
        if any(batch.is_in_doubt for batch in alike):
            raise error
        self._renumber({first.partition: first.first_sequence or self._sequences.get(first.partition, 1)})
        self._filling.clear()
        self._failures, count = 0, len(first.records)
        # One refusal serves all waiting records, because each costs a new stream.
        bad = {batch: self._bad_indexes(batch, error) for batch in alike}
        if count == 1:
            bad[first] = {0}
        kept: list[Batch] = []
        for batch in self.batches:
            if indexes := bad.get(batch):
                failed, rest = self._split(batch, sorted(indexes), [at for at in range(len(batch.records)) if at not in indexes])
                failed.error = self._too_large(failed.records[0]) if error.reason == "BATCH_TOO_LARGE" else error.with_outcome(False)
                self._backlog._report([failed], self._topic, is_alone=True)
                if rest.records:
                    kept.append(rest)
                else:
                    self._backlog._settle(rest)
            else:
                kept += self._split(batch, range(count // 2), range(count // 2, count)) if batch is first else [batch]
        self.batches = collections.deque(kept)

    def _bad_indexes(self, batch: Batch, error: AlmadiaError) -> set[int]:
        if error.reason == "PARTITION_NOT_FOUND":
            return set(range(len(batch.records)))
        if error.reason == "SCHEMA_MISMATCH":
            return {int(at) for at in error.metadata.get("records", "").split(",") if at and batch is self.batches[0]}
        if error.reason == "KEY_REQUIRED":
            return {at for at, record in enumerate(RecordSet.FromString(b"".join(batch.records)).records) if not record.HasField("key")}
        return {at for at, record in enumerate(batch.records) if len(record) > self.max_batch_bytes}

    def _split(self, batch: Batch, *groups: Sequence[int]) -> Sequence[Batch]:
        heirs = batch.split(*groups)
        for heir in heirs:
            self._backlog._track(heir)
        self._backlog._settle(batch)
        return heirs

    def _next_request(self) -> bytes | None:
        """A serialized ProduceStreamRequest. A batch that has room left fills up while another one is in flight, so no timer is needed."""
        with self._lock:
            if self._sent >= min(len(self.batches), UNACKED_BATCHES_MAX):
                return None
            batch = self.batches[self._sent]
            if self._sent and self._sent == len(self.batches) - 1 and not batch.first_sequence:
                return None
            for key in (None, batch.partition):
                if self._filling.get(key) is batch:
                    del self._filling[key]
            if not batch.first_sequence:
                batch.first_sequence = self._sequences.get(batch.partition, 1)
                self._sequences[batch.partition] = batch.first_sequence + len(batch.records)
            self._sent += 1
            batch.id = self._last_id = self._last_id + 1
        head = pb.ProduceStreamBatch(batch_id=batch.id, partition=batch.partition, first_sequence=batch.first_sequence,
                                     known_partitions=self.partitions)
        return field_of(2, head.SerializeToString(), field_of(3, batch_of(batch.records, self._backlog._compression)))

    def _recover(self, error: AlmadiaError) -> float:
        """Returns the pause before the next stream, or fails the lane."""
        with self._lock:
            had_doubt = any(batch.is_in_doubt for batch in self.batches)
            named, later = int(error.metadata.get("batch_id", -1)), error.metadata.get("later_batches_in_doubt")
            for batch in list(self.batches)[:self._sent]:
                is_refused = (error.outcome == "NOT_APPLIED" if batch.id == named
                              else 0 < named < batch.id and later is not None and str(batch.id) not in later.split(","))
                batch.is_in_doubt |= not is_refused
            has_bad_record = (error.reason in RECORD_REASONS and self._sent > 0 and self.batches[0].id == named
                              and not self.batches[0].is_in_doubt)
            self._sent, self._failures, self.last_error = 0, self._failures + 1, error
            # A partition has forgotten the name, or the topic may be a new one. Partitions still know what they have just stored, but
            # nobody can vouch for older tries.
            is_forgotten = error.reason == "UNKNOWN_PRODUCER_EPOCH" or (error.reason == "TOPIC_NOT_FOUND" and self._epoch != 0)
            must_open = (is_forgotten or has_bad_record) and not had_doubt
            has_expired = error.code == "UNAUTHENTICATED" and self._epoch != 0 and self._failures == 1
            may_retry = (must_open or has_expired or error.is_temporary) and not (had_doubt and self._epoch == 0)
            pause = 0 if has_bad_record else pause_after(self._failures - 1, error)
            if not self.batches and self.opened.done():
                self._failures = 0
                return 0
            if not may_retry or time.monotonic() + pause >= self._deadline():
                self._fail(error)
                return 0
            self._epoch, self._refusal = 0 if must_open else self._epoch, error if has_bad_record else self._refusal
        LOG.info("The producer of %r reconnects: %s", self._topic, error)
        if error.is_temporary:
            self._outage.note(error)
        return pause

    def _fail(self, error: AlmadiaError) -> None:
        """Later records fail too, so that none overtakes a lost one."""
        self.error = error.with_outcome(False)
        self._on_end()
        for at, batch in enumerate(self.batches):
            batch.error = error.with_outcome(batch.is_in_doubt or at < self._sent)
        if self.batches:
            self._backlog._report(list(self.batches), self._topic, is_alone=False)
        if not self.opened.done():
            self.opened.set_result(None)


def _number_of(partition: int) -> int:
    try:
        return operator.index(partition)
    except TypeError:
        raise TypeError(f"partition is an integer or None, not {type(partition).__name__}") from None
