# SPDX-License-Identifier: Apache-2.0
"""A client's output, for which its commits and accepts wait."""

import bisect
import collections
import contextvars
import threading
from typing import NamedTuple, Sequence

from . import _process, errors
from ._batch import Batch, Sender, SendTask
from ._steps import Steps, Wait
from .errors import AlmadiaError

# Beyond these limits, the oldest failures are merged into one range, in which every record counts as failed.
FAILED_BATCHES_MAX = 1000
FAILED_RECORDS_MAX = 500_000
# Other threads hold the lock for milliseconds.
LOCK_SECONDS = 5

SENDER: contextvars.ContextVar[Sender | None] = contextvars.ContextVar("almadia_sender", default=None)
"""Whose handler runs in this thread or task."""


class OutputFailure(NamedTuple):
    """Records that have failed, and for which the program has not waited."""
    cause: AlmadiaError
    batches: Sequence[Batch]

    def error(self) -> AlmadiaError:
        cause = self.cause
        return errors.copy_of(cause, f"An output record was not stored, so its input comes again: {cause.message}", failed_output="true")

    def senders(self) -> set[Sender | None]:
        """Whose handlers have sent them. None stands for all other code."""
        return {batch.senders.get(number) for batch in self.batches for number in batch.numbers if not batch.is_awaited([number])} or {None}

    def report(self) -> AlmadiaError:
        """The program gets this error, so `flush` and `close` need not raise it again."""
        for batch in self.batches:
            batch.is_reported = True
        return self.error()


class Ledger:
    """Numbers the records of all plain producers of a client. Any thread. Its lock guards those producers too."""

    def __init__(self) -> None:
        self.mark = 0
        """The number of the next record. So a mark covers all records that were queued before it was read."""
        self.token = object()
        """Stands for it in a job, which a program may pickle."""
        self.unbegun = 0
        """Counts the coroutines of asyncio's `send` that have not begun. The program may have put them into tasks."""
        self.reset()
        _process.ledgers.add(self)

    def reset(self) -> None:
        """A forked child does not answer for the records of its parent."""
        self._locks: dict[None, threading.Lock] = {}
        self.unsettled: dict[Batch, None] = {}
        self._failed: collections.deque[Batch] = collections.deque()
        self._failed_records = self._failed_mark = 0
        self._merged: tuple[int, int, AlmadiaError] | None = None
        """The marks around the failures that are no longer kept, and the last of their errors."""

    @property
    def lock(self) -> threading.Lock:
        """It is made at its first use, because gevent may patch the threads only after the client was created."""
        return self._locks.get(None) or self._locks.setdefault(None, threading.Lock())

    def check_lock(self) -> None:
        """Refuses a wait in a signal handler that has interrupted the lock's holder."""
        if not self.lock.acquire(timeout=LOCK_SECONDS):
            raise ValueError("flush and close would wait for the call that a signal has interrupted: use sys.exit() in signal handlers")
        self.lock.release()

    def tasks_begun(self) -> Steps[None]:
        """Work that has created tasks to send its output is finished only when a mark can cover those."""
        if self.unbegun:
            yield Wait(None, 0)

    def tasks_ended(self, producer: object = None) -> Steps[None]:
        """Waits for the tasks that send, with this producer or with any."""
        self.check_lock()
        yield from self.tasks_begun()
        with self.lock:
            sends = [each for each in self.unsettled if isinstance(each, SendTask) and producer in (None, each.producer)]
        for send in sends:
            if send.task.get_loop().is_running():
                yield from send.ended()

    def note_failure(self, batch: Batch) -> None:
        """The caller holds the lock."""
        self._failed.append(batch)
        self._failed_records += len(batch.numbers)
        self._failed_mark = max(self._failed_mark, batch.numbers[-1] + 1)
        while len(self._failed) > FAILED_BATCHES_MAX or self._failed_records > FAILED_RECORDS_MAX:
            oldest = self._failed.popleft()
            self._failed_records -= len(oldest.numbers)
            if oldest.error and not oldest.is_awaited():
                start, end = self._merged[:2] if self._merged else (self.mark, 0)
                self._merged = min(start, oldest.numbers[0]), max(end, oldest.numbers[-1] + 1), oldest.error

    def first_unsettled(self, start: int, end: int, job: Sender | None = None) -> Batch | None:
        """A batch that is on its way with a record between the marks. With a job, the records of other jobs do not count."""
        if start >= end:
            return None
        with self.lock:
            return next((batch for batch in self.unsettled if _numbers_of(batch, start, end, job)), None)

    def failure(self, start: int, end: int, job: Sender | None = None) -> OutputFailure | None:
        if start >= min(end, self._failed_mark):
            return None
        with self.lock:
            batches = [batch for batch in self._failed if not batch.is_awaited(_numbers_of(batch, start, end, job))]
            if batches and (error := batches[0].error):
                return OutputFailure(error, batches)
            if self._merged and self._merged[0] < end and start < self._merged[1]:
                return OutputFailure(self._merged[2], ())
            return None

    def settled(self, start: int, end: int, job: Sender | None = None) -> Steps[OutputFailure | None]:
        """Waits until each record between the marks is stored or has failed. The producers' timeout bounds the wait."""
        while batch := self.first_unsettled(start, end, job):
            yield from batch.ended()
        return self.failure(start, end, job)


def _numbers_of(batch: Batch, start: int, end: int, job: Sender | None) -> Sequence[int]:
    numbers = batch.numbers
    if not numbers or numbers[0] >= end or numbers[-1] < start:
        return ()
    numbers = numbers[bisect.bisect_left(numbers, start):bisect.bisect_left(numbers, end)]
    return [number for number in numbers if batch.senders.get(number, job) is job] if job and batch.senders else numbers
