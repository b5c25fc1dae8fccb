# SPDX-License-Identifier: Apache-2.0
"""Records that count together, or not at all."""

import collections
import contextlib
import datetime
from concurrent.futures import Future
from typing import Callable

from . import errors
from ._connection import Connection
from ._lane import BATCH_BYTES
from ._queue import LeasedRecord, QueueCore, await_output, settlement
from ._records import Compression, Data, Headers, batch_of, check_compression, serialize
from ._rules import Delay, due_ms_of
from ._steps import Steps, Wait
from .errors import AlmadiaError
from .v1 import transaction_service_pb2 as pb
from .v1.producer_service_pb2 import ProduceRequest, ProduceResponse
from .v1.queue_service_pb2 import SETTLE_ACTION_ACCEPT

# These answers to a commit hold for its earlier attempts too.
FINAL = ("TRANSACTION_EXPIRED", "TRANSACTION_FENCED", "TOPIC_NOT_FOUND")

Destination = tuple[str, int | None]
"""A topic, and the partition that the program has named."""


class Staging:
    """Stages the records of one transaction in batches, and keeps the receipts."""

    def __init__(self, connection: Connection, begin: pb.BeginTransactionRequest, compression: Compression) -> None:
        self._connection, self._begin, self._compression = connection, begin, check_compression(compression)
        self._begun: pb.BeginTransactionResponse | None = None
        self._unstaged: list[tuple[Destination, bytes]] = []
        self._names_partitions: dict[str, bool] = {}
        """By topic: whether its unstaged records name their partitions."""
        self._bytes = self.record_count = self._flushes = 0
        self._last_flush: Future[None] | None = None
        self.receipts: list[bytes] = []

    def begin(self) -> Steps[pb.BeginTransactionResponse]:
        if self._begun is None:
            self._begun = yield from self._connection.call("TransactionService/BeginTransaction", self._begin, pb.BeginTransactionResponse)
        return self._begun

    def add(self, topic: str, partition: int | None, record: bytes) -> Steps[None]:
        # The broker may route a record to any partition, so it keeps its order with named ones only if a flush lies between them.
        is_named = partition is not None
        is_due = self._bytes >= 4 * BATCH_BYTES or self._names_partitions.get(topic, is_named) != is_named
        flushing = self.flush() if is_due else None
        # The record has its place before any wait, because other tasks may add records meanwhile.
        self._unstaged.append(((topic, partition), record))
        self._names_partitions[topic] = is_named
        self._bytes += len(record)
        self.record_count += 1
        if flushing:
            yield from flushing

    def mark(self) -> Callable[[], bool]:
        """Returns a function that removes the records added from now on. It returns False if some are staged already."""
        state = self._flushes, len(self._unstaged), self._bytes, self.record_count

        def undo() -> bool:
            if self._flushes != state[0]:
                return False
            _, count, self._bytes, self.record_count = state
            del self._unstaged[count:]
            return True
        return undo

    def flush(self) -> Steps[bytes]:
        """Returns the handle. Records of an interrupted flush lack their receipts, and record_count then fails the commit."""
        batches: dict[Destination, list[bytes]] = collections.defaultdict(list)
        for destination, record in self._unstaged:
            batches[destination].append(record)
        self._unstaged, self._names_partitions, self._bytes, self._flushes = [], {}, 0, self._flushes + 1
        return self._stage_in_turn(batches)

    def _stage_in_turn(self, batches: dict[Destination, list[bytes]]) -> Steps[bytes]:
        earlier, ended = self._last_flush, Future[None]()
        self._last_flush = ended
        try:
            if earlier and not earlier.done():
                yield Wait(earlier)
            handle = (yield from self.begin()).transaction
            for (topic, partition), records in batches.items():
                yield from self._stage(ProduceRequest(topic=topic, partition=partition, transaction=handle), records)
            return handle
        finally:
            ended.set_result(None)

    def _stage(self, request: ProduceRequest, records: list[bytes]) -> Steps[None]:
        if len(records) == 1 or sum(map(len, records)) <= 2 * BATCH_BYTES:
            request.batch.ParseFromString(batch_of(records, self._compression))
            try:
                answer = yield from self._connection.call("ProducerService/Produce", request, ProduceResponse)
                self.receipts += [result.receipt for result in answer.results]
                return
            except AlmadiaError as error:
                if error.reason != "BATCH_TOO_LARGE" or len(records) == 1:
                    raise error.with_outcome(False) from None
        yield from self._stage(request, records[:len(records) // 2])
        yield from self._stage(request, records[len(records) // 2:])


class TransactionCore:
    """One thread or task at a time."""

    id = ""
    """The id that `almadia transactions` shows."""
    note = ""
    """With a producer_id: the note of its last commit. Set it to commit another one, such as the position in a source."""

    def __init__(self, connection: Connection, *, producer_id: str = "", timeout: float = 60, compression: Compression = "none") -> None:
        """A `with` block commits at its end, or aborts after an exception.

        A client's first transaction with a `producer_id` fences all earlier instances of that producer.
        """
        self._connection, self._producer_id = connection, producer_id
        begin = pb.BeginTransactionRequest(producer_id=producer_id, producer_epoch=connection.epochs.get(producer_id, 0),
                                           timeout_ms=int(timeout * 1000))
        self._staging = Staging(connection, begin, compression)
        self._accepted: dict[str, LeasedRecord] = {}
        self._is_over = False

    def _begin(self) -> Steps[None]:
        if self._is_over:
            raise ValueError("the transaction is over")
        if not self.id:
            begun = yield from self._staging.begin()
            self.id, self.note = begun.transaction_id, self.note or begun.note
            self._connection.epochs[self._producer_id] = begun.producer_epoch

    def _send(self, topic: str, value: Data, *, key: Data = None, headers: Headers = (), partition: int | None = None,
              timestamp_ms: int = 0, record_id: Data = None, delay: Delay = None,
              deliver_at: datetime.datetime | None = None) -> Steps[None]:
        """Adds a record. Nobody can read it before the commit."""
        yield from self._begin()
        if record_id or delay is not None or deliver_at is not None:
            record = yield from self._connection.rules.checked_record(topic, value, key, headers, timestamp_ms, record_id,
                                                                      due_ms_of(delay, deliver_at))
        else:
            record = serialize(value, key, headers, timestamp_ms, None, topic)
        yield from self._staging.add(topic, partition, record)

    def _accept(self, *records: LeasedRecord) -> Steps[None]:
        """Accepts records of queues at the commit, which fails with LEASE_LOST if another worker has got one of them."""
        yield from self._begin()
        for record in records:
            self._accepted[settlement(record, SETTLE_ACTION_ACCEPT).lease] = record
            record._is_in_transaction = True

    def _hold(self, handle: bytes) -> Steps[list[bytes]]:
        """Returns the receipts of the accepts. It comes last, so that an earlier abort leaves the leases as they are."""
        receipts = []
        error = yield from await_output(self._connection.ledger, self._accepted.values())
        if any(record._may_be_unfinished for record in self._accepted.values()):
            error = errors.make("The job's handler was cancelled, because it ran too long or lost its lease", "ABORTED", "LEASE_LOST",
                                outcome="NOT_APPLIED")
        if error:
            yield from self._drop()
            raise error
        for queue in {(record.group, record.topic) for record in self._accepted.values()}:
            accepts = [settlement(each, SETTLE_ACTION_ACCEPT) for each in self._accepted.values() if (each.group, each.topic) == queue]
            for result in (yield from QueueCore(self._connection, *queue)._settle(accepts, handle)):
                if isinstance(result, AlmadiaError):
                    yield from self._drop()
                    raise result.with_outcome(False)
                receipts.append(result)
        return receipts

    def _commit(self) -> Steps[None]:
        """Returns when the transaction is committed. After an error with the outcome NOT_APPLIED, none of it counts."""
        yield from self._begin()
        self._is_over = True
        request = pb.CommitTransactionRequest(transaction=(yield from self._staging.flush()), receipts=self._staging.receipts,
                                              record_count=self._staging.record_count, note=self.note)
        request.queue_receipts.extend((yield from self._hold(request.transaction)))
        try:
            yield from self._connection.call("TransactionService/CommitTransaction", request, pb.CommitTransactionResponse)
        except AlmadiaError as error:
            if error.reason in FINAL or error.metadata.get("state") == "aborted":
                raise error.with_outcome(False) from None
            if error.outcome == "UNKNOWN":
                self._connection.epochs[self._producer_id] = 0  # The next transaction fences this one, so it gets the final note.
            raise
        for record in self._accepted.values():
            record._is_committed = True

    def _abort(self) -> Steps[None]:
        """Drops the records."""
        was_open, self._is_over = self.id and not self._is_over, True
        if was_open:
            yield from self._drop()

    def _drop(self) -> Steps[None]:
        request = pb.AbortTransactionRequest(transaction=(yield from self._staging.begin()).transaction)
        with contextlib.suppress(AlmadiaError):  # The deadline does the same.
            yield from self._connection.call("TransactionService/AbortTransaction", request, pb.AbortTransactionResponse, 5)

    def _end(self, has_failed: bool) -> Steps[None]:
        if not self._is_over:
            yield from self._abort() if has_failed else self._commit()
