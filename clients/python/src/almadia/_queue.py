# SPDX-License-Identifier: Apache-2.0
"""The plain calls of a queue."""

import itertools
import math
import time
from typing import Callable, Collection, Sequence

from . import errors
from ._batch import Sender
from ._connection import LOG, SLOW_SECONDS, Connection, Outage, pause_after
from ._ledger import Ledger
from ._records import Record
from ._rules import RETENTION_ADVICE
from ._steps import Steps, Wait
from .errors import AlmadiaError
from .v1 import queue_service_pb2 as pb

# The limits of the API.
CALL_RECORDS_MAX = 1000
WAIT_SECONDS_MAX = 30
DELAY_SECONDS_MAX = 7 * 86_400
REASON_CHARACTERS_MAX = 1000

ADVICE_SECONDS = 60
SETTLE_SECONDS_MIN = 2.0
# After these, the job never comes again. So they wait for its output.
FINAL_ACTIONS = (pb.SETTLE_ACTION_ACCEPT, pb.SETTLE_ACTION_REJECT)


class LeasedRecord(Record):
    """One delivery of a record."""

    _sender: Sender | None = None
    """Marks the output of its handler, if it has one."""

    def __init__(self, queue: "QueueCore", leased: pb.LeasedRecord, answer: pb.ReceiveResponse) -> None:
        super().__init__(queue.topic, leased.partition, leased.offset, leased.record, leased.append_time_ms)
        self.group: str = queue.group
        self.lease: str = leased.lease
        self.lease_seconds = answer.lease_ms / 1000
        self._retention_ms: int = answer.retention_time_ms
        self.delivery_count: int = leased.delivery_count
        """1 for the first delivery."""
        self._is_isolated: bool = leased.isolated
        self.is_last_delivery: bool = leased.last_delivery
        """Whether it has failed before, and is dead if it fails again."""
        self.error: AlmadiaError | None = None
        """Why its last settlement or renewal failed."""
        self._is_in_transaction = self._is_committed = False
        self._ledger_token = queue._connection.ledger.token
        self._first_mark = queue._connection.ledger.mark
        """Its output is queued after this mark."""

    @property
    def _may_be_unfinished(self) -> bool:
        return False

    def _name(self) -> str:
        return f"offset {self.offset} of {self.topic}/{self.partition} (queue group {self.group!r}, delivery {self.delivery_count})"

    def _check_delay(self, what: pb.Settlement) -> AlmadiaError | None:
        """Returns the refusal of a postponement that retention would end. A release only gets a warning."""
        if not self._retention_ms or not what.HasField("delay_ms") or (
                time.time() * 1000 + what.delay_ms < self._append_time_ms + self._retention_ms):
            return None
        message = (f"The retention of topic {self.topic!r} removes the record {self._retention_ms / 1000:g} s after its append, "
                   f"before a delay of {what.delay_ms / 1000:g} s ends")
        if what.action == pb.SETTLE_ACTION_POSTPONE:
            return errors.make(message, "INVALID_ARGUMENT", "INVALID_ARGUMENT", outcome="NOT_APPLIED", field="delay", topic=self.topic,
                               advice=RETENTION_ADVICE)
        LOG.warning("The release of %s may lose it. %s. What to do: %s", self._name(), message, RETENTION_ADVICE)
        return None


def settlement(record: LeasedRecord, action: pb.SettleAction, reason: str = "", delay: float | None = None) -> pb.Settlement:
    """Checks the arguments here, so that a wrong one cannot fail a whole batch."""
    if not isinstance(record, LeasedRecord):
        raise TypeError(f"expected a record of a queue, not {type(record).__name__}; pass a list as *records")
    if (action == pb.SETTLE_ACTION_POSTPONE if delay is None else not 0 <= delay <= DELAY_SECONDS_MAX):
        raise ValueError(f"delay must be from 0 to {DELAY_SECONDS_MAX} seconds (7 days), not {delay}")
    return pb.Settlement(lease=record.lease, action=action, delay_ms=None if delay is None else math.ceil(delay * 1000),
                         reason=str(reason)[:REASON_CHARACTERS_MAX].encode(errors="replace").decode())


def await_output(ledger: Ledger, records: Collection[LeasedRecord]) -> Steps[AlmadiaError | None]:
    """Waits for what the client has queued since it got the records. Returns the error if they must not be accepted."""
    yield from ledger.tasks_begun()
    end = ledger.mark
    for start, sender in {(record._first_mark, record._sender) for record in records}:
        if failure := (yield from ledger.settled(start, end, sender)):
            return failure.report().with_outcome(False)
    return None


def _may_retry(error: AlmadiaError, failures: int) -> bool:
    # A broker that was cut off may not know a new group yet, so others are asked too.
    return error.is_temporary or (error.reason == "QUEUE_NOT_FOUND" and failures < 2)


class QueueCore:
    """Any thread."""

    def __init__(self, connection: Connection, group: str, topic: str) -> None:
        """The plain calls of a queue group on one of its topics. Nothing renews their leases.

        A call that settles tries all its records, sets the `error` of each, and raises the first error.
        """
        self._connection, self.group, self.topic = connection, group, topic
        self._advice_time, self._settle_seconds = -math.inf, math.inf
        """`_settle_seconds`: a silent broker gets so long, so that a renewal can reach another one within its lease."""
        self._is_quiet = False

    def _receive(self, max_records: int = 1, *, wait: float = 20) -> Steps[list[LeasedRecord]]:
        """Leases records of one partition. It waits up to `wait` seconds for the first one, and may return none."""
        if not 1 <= max_records <= CALL_RECORDS_MAX or not 0 <= wait <= WAIT_SECONDS_MAX:
            raise ValueError(f"max_records must be from 1 to {CALL_RECORDS_MAX}, and wait from 0 to {WAIT_SECONDS_MAX} seconds")
        answer = yield from self._poll(pb.ReceiveRequest(max_records=max_records), wait, _may_retry)
        return [LeasedRecord(self, leased, answer) for leased in answer.records]

    def _accept(self, *records: LeasedRecord) -> Steps[None]:
        """The work is done. It first waits for the records that the client has sent since the receive, and fails if they fail."""
        yield from self._apply(records, pb.SETTLE_ACTION_ACCEPT)

    def _release(self, *records: LeasedRecord, delay: float | None = None, reason: str = "") -> Steps[None]:
        """The work failed. The records return after `delay` seconds, or else after the group's back-off."""
        yield from self._apply(records, pb.SETTLE_ACTION_RELEASE, reason, delay)

    def _postpone(self, *records: LeasedRecord, delay: float) -> Steps[None]:
        """The work cannot be done now. The records return after `delay` seconds, and their deliveries do not count."""
        yield from self._apply(records, pb.SETTLE_ACTION_POSTPONE, delay=delay)

    def _reject(self, *records: LeasedRecord, reason: str = "") -> Steps[None]:
        """The work can never succeed. The records become dead letters, or are discarded if the group has no topic for them."""
        yield from self._apply(records, pb.SETTLE_ACTION_REJECT, reason)

    def _renew(self, *records: LeasedRecord) -> Steps[None]:
        """The work goes on. The leases start anew."""
        yield from self._apply(records, pb.SETTLE_ACTION_RENEW)

    def _give_back(self, *records: LeasedRecord) -> Steps[None]:
        """The work has not begun. The records return at once, and their deliveries do not count."""
        yield from self._apply(records, pb.SETTLE_ACTION_RETURN)

    def _poll(self, request: pb.ReceiveRequest, wait: float, may_retry: Callable[[AlmadiaError, int], bool]) -> Steps[pb.ReceiveResponse]:
        request.group, request.topic, request.max_wait_ms = self.group, self.topic, int(wait * 1000)
        answer = yield from self._connection.call("QueueService/Receive", request, pb.ReceiveResponse, wait=wait, is_quiet=self._is_quiet,
                                                  may_retry=may_retry)
        if answer.records:
            self._settle_seconds = max(SETTLE_SECONDS_MIN, answer.lease_ms / 3000)
        for loss in answer.losses:
            LOG.warning("Queue group %r has lost %d records of %s/%d: they were removed unfinished, between offsets %d and %d",
                        self.group, loss.lost_records, self.topic, loss.partition, loss.from_offset, loss.next_offset - 1)
        if answer.empty_reason == pb.QUEUE_EMPTY_REASON_OPEN_LIMIT and time.monotonic() >= self._advice_time:
            self._advice_time = time.monotonic() + ADVICE_SECONDS
            LOG.warning("Queue group %r holds records of %s back (OPEN_LIMIT): %s", self.group, self.topic, answer.advice)
        return answer

    def _apply(self, records: Sequence[LeasedRecord], action: pb.SettleAction, reason: str = "", delay: float | None = None) -> Steps[None]:
        settlements = [settlement(record, action, reason, delay) for record in records]
        failure = (yield from await_output(self._connection.ledger, records)) if action in FINAL_ACTIONS else None
        refusals = [failure or record._check_delay(what) for record, what in zip(records, settlements)]
        answers = iter((yield from self._settle([what for what, refusal in zip(settlements, refusals) if refusal is None])))
        results = [next(answers) if refusal is None else refusal for refusal in refusals]
        for record, result in zip(records, results):
            record.error = result if isinstance(result, AlmadiaError) else None
        for result in results:
            if isinstance(result, AlmadiaError):
                raise result

    def _settle(self, settlements: Sequence[pb.Settlement], transaction: bytes = b"",
                on_retry: Callable[[AlmadiaError], None] | None = None) -> Steps[list[bytes | AlmadiaError]]:
        """The receipt or the error of each. Those that fail temporarily are repeated, and an error's outcome covers all attempts."""
        results: list[bytes | AlmadiaError] = [b""] * len(settlements)
        due, in_doubt = list(range(len(settlements))), set()
        deadline = time.monotonic() + self._connection.timeout
        on_retry = on_retry or Outage(f"Settling in queue group {self.group!r}", SLOW_SECONDS).note
        for failures in itertools.count():
            again, pause = [], 0.0
            for first in range(0, len(due), CALL_RECORDS_MAX):
                part = due[first:first + CALL_RECORDS_MAX]
                for at, result in zip(part, (yield from self._settle_once([settlements[at] for at in part], transaction, deadline))):
                    results[at] = result
                    if isinstance(result, AlmadiaError):
                        if result.outcome == "UNKNOWN":
                            in_doubt.add(at)
                        results[at] = result.with_outcome(at in in_doubt)
                        if _may_retry(result, failures):
                            again.append(at)
                            pause = pause_after(failures, result)
                        if result.is_temporary:
                            on_retry(result)
            if not (due := again) or time.monotonic() + pause + 0.1 >= deadline:
                break
            yield Wait(None, pause)
        return results

    def _settle_once(self, settlements: list[pb.Settlement], transaction: bytes, deadline: float) -> Steps[list[bytes | AlmadiaError]]:
        request = pb.SettleRequest(group=self.group, topic=self.topic, settlements=settlements, transaction=transaction)
        server = self._connection.server
        results: list[bytes | AlmadiaError]
        try:
            answer = yield from self._connection.call("QueueService/Settle", request, pb.SettleResponse,
                                                      min(self._settle_seconds, max(0.1, deadline - time.monotonic())),
                                                      is_quiet=self._is_quiet, may_retry=lambda *_: False)
            results = [errors.of_failure(result.failure) if result.HasField("failure") else result.receipt for result in answer.results]
        except AlmadiaError as error:
            results = [error] * len(settlements)
        # A broker that is cut off from the leaders still answers, with a failure for each lease.
        if any(isinstance(result, AlmadiaError) and _may_retry(result, 0) for result in results):
            self._connection.leave(server)
        return results
