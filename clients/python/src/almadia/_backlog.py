# SPDX-License-Identifier: Apache-2.0
"""The records of a producer that are not acknowledged, and its failures that nobody has seen."""

import asyncio
import contextlib
from typing import Any, Iterator

from . import errors
from ._batch import Batch, SendTask
from ._connection import LOG, Connection
from ._ledger import SENDER
from ._records import Compression, check_compression
from .errors import AlmadiaError

# Python needs about this much for a record beside its bytes.
RECORD_OVERHEAD_BYTES = 64
# Each failure is logged. So many are also kept for `flush` and `close`.
UNSEEN_FAILURES_MAX = 1000
# Whoever awaits a task gets its exception within so many turns of the event loop.
RETRIEVAL_TURNS = 4


class Backlog:
    """What a producer's lanes share. The ledger's lock guards them all."""

    _is_shared = False
    """Whether its callers are unrelated, so that `send` raises no error of earlier records."""

    def __init__(self, connection: Connection, compression: Compression) -> None:
        self._connection, self._rules, self._compression = connection, connection.rules, check_compression(compression)
        self._ledger, self._is_closed = connection.ledger, False
        self._reset()

    def _reset(self) -> None:
        self._lock = self._ledger.lock
        self._unacked: dict[Batch, None] = {}
        self._failed: list[Batch] = []
        self._is_halted = self._is_closed
        """Whether the next `send` must look for an error to raise."""
        self._buffered_bytes = 0

    def _track(self, batch: Batch) -> None:
        self._unacked[batch] = self._ledger.unsettled[batch] = None

    def _settle(self, batch: Batch) -> None:
        del self._unacked[batch], self._ledger.unsettled[batch]
        self._buffered_bytes -= batch.bytes + RECORD_OVERHEAD_BYTES * len(batch.records)
        batch.records = []
        batch.done.set_result(None)

    def _report(self, batches: list[Batch], topic: str, is_alone: bool) -> None:
        """Ends batches that have an error. Bad records fail alone, so the next `send` does not raise theirs."""
        count = sum(len(batch.records) for batch in batches)
        cause = batches[0].error and batches[0].error.__cause__
        LOG.error("%s for %r failed: %s", "A record" if count == 1 else f"{count} records", topic, batches[0].error, exc_info=cause)
        if not is_alone and not self._is_shared:
            self._is_halted = True
        for batch in batches:
            batch.is_alone = is_alone
            self._note_failure(batch)
            self._settle(batch)

    def _note_failure(self, batch: Batch) -> None:
        self._ledger.note_failure(batch)
        self._failed.append(batch)
        # Tasks fail by the thousand, so the list is not sorted for each.
        if len(self._failed) >= 2 * UNSEEN_FAILURES_MAX or not isinstance(batch, SendTask):
            unseen = [each for each in self._failed if each is batch or not each.is_seen()]
            self._failed = sorted(unseen, key=lambda each: (each.is_awaited(), not each.is_in_doubt))[:UNSEEN_FAILURES_MAX]

    @contextlib.contextmanager
    def _sending_in(self, task: asyncio.Task[Any]) -> Iterator[None]:
        """Enters the task as a record, which fails if its `send` does."""
        send, ledger, sender = SendTask(task, self), self._ledger, SENDER.get()
        with self._lock:
            send.numbers, ledger.unsettled[send] = [ledger.mark], None
            send.senders = {ledger.mark: sender} if sender and sender.is_running and sender.ledger_token is ledger.token else {}
            ledger.mark += 1
        try:
            yield
        except Exception as error:
            send.error = error if isinstance(error, AlmadiaError) else errors.make(repr(error), "INVALID_ARGUMENT", outcome="NOT_APPLIED")
            raise
        finally:
            self._settle_task(send, RETRIEVAL_TURNS if send.error else 0)

    def _settle_task(self, send: SendTask, turns: int) -> None:
        if turns:
            send.task.get_loop().call_soon(self._settle_task, send, turns - 1)
            return
        with self._lock:
            if send.error:
                self._note_failure(send)
            self._ledger.unsettled.pop(send, None)
        send.done.set_result(None)

    def _raise_failure(self, *, is_for_send: bool = False) -> None:
        due = [batch for batch in self._failed if not (is_for_send and batch.is_alone)]
        self._failed, self._is_halted = [batch for batch in self._failed if is_for_send and batch.is_alone], self._is_closed
        if unseen := [batch.error for batch in due if batch.error and not batch.is_seen()]:
            raise unseen[0].with_outcome(any(error.outcome == "UNKNOWN" for error in unseen))
