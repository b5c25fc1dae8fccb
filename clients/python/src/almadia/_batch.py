# SPDX-License-Identifier: Apache-2.0
"""A producer's batches, and what a program learns of each record."""

import asyncio
from concurrent.futures import Future
from typing import Any, Generator, NamedTuple, Sequence

from . import errors
from ._steps import Steps, Wait, run, run_async
from .errors import AlmadiaError
from .v1.record_pb2 import WRITE_OUTCOME_DUPLICATE


class Place(NamedTuple):
    partition: int
    offset: int
    """-1 if the record was sent again so late that the broker no longer knows it."""


class Stored(Place):
    """Programs unpack it as a pair, so is_duplicate is no item."""

    __slots__ = ()

    @property
    def is_duplicate(self) -> bool:
        """Whether the broker had the record already: by its record_id, or from an attempt whose answer was lost."""
        return isinstance(self, Duplicate)

    def result(self) -> "Stored":
        """Returns itself, as awaiting it does. So the same code can handle a record that is stored and a `Delivery`."""
        return self

    def __await__(self) -> Generator[Any, None, "Stored"]:
        yield from ()
        return self


class Duplicate(Stored):
    __slots__ = ()

    def __repr__(self) -> str:
        return f"Stored(partition={self.partition}, offset={self.offset}, is_duplicate=True)"


class Sender:
    """Stands for a job, a consumer, or a turn of a consumer's handler in the batches. Those must not keep its input alive."""

    is_running = True
    """A task can outlive the handler that has created it. Its records are then of no known sender."""
    repeated_mark = 0
    """The input of its records below this mark comes again, so their failures need no report."""

    def __init__(self, ledger_token: object, consumer: "Sender | None" = None, partition: object = None) -> None:
        self.ledger_token, self.consumer, self.partition = ledger_token, consumer, partition
        """The records of other clients are of no known sender."""


class Batch:
    def __init__(self, partition: int | None, deadline: float) -> None:
        self.partition, self.deadline = partition, deadline
        self.records: list[bytes] = []
        self.numbers: list[int] = []
        """The ledger's number of each record."""
        self.senders: dict[int, Sender] = {}
        """By a record's number: whose handler has queued it."""
        self.awaited: set[int] = set()
        """The numbers of the records for which the program waits, or has waited to the end."""
        self.bytes = self.id = self.first_sequence = 0
        self.is_spread = False
        """Whether the producer has chosen the partition."""
        self.is_in_doubt = False
        self.done: Future[None] = Future()
        self.error: AlmadiaError | None = None
        self.is_reported = False
        """Whether another call than `result` has raised its error."""
        self.is_alone = False
        self.results: Any = ()
        self.heirs: Sequence[Batch] = ()
        """The batches that have its records after a split."""
        self._moved: dict[int, tuple[Batch, int]] = {}
        self._places: dict[int, Stored] = {}

    def split(self, *groups: Sequence[int]) -> Sequence["Batch"]:
        """Moves each group of records, by their indexes, to a new batch without a sequence."""
        self.heirs = [Batch(self.partition, self.deadline) for _ in groups]
        for heir, indexes in zip(self.heirs, groups):
            heir.records, heir.is_spread = [self.records[index] for index in indexes], self.is_spread
            heir.bytes = sum(map(len, heir.records))
            heir.numbers, heir.senders, heir.awaited = [self.numbers[index] for index in indexes], self.senders, self.awaited
            self._moved.update((index, (heir, at)) for at, index in enumerate(indexes))
        self.records, self.bytes = [], 0
        return self.heirs

    def is_awaited(self, numbers: Sequence[int] | None = None) -> bool:
        """Whether the program waits for these of its records, or for all."""
        return self.awaited.issuperset(self.numbers if numbers is None else numbers)

    def is_seen(self) -> bool:
        """Whether the program knows that each of its records has failed, or need not know it."""
        return self.is_reported or self.is_awaited([number for number in self.numbers if not self._is_repeated(number)])

    def _is_repeated(self, number: int) -> bool:
        sender = self.senders.get(number)
        return sender is not None and number < (sender.consumer or sender).repeated_mark

    def ended(self) -> Steps[None]:
        # After a fork, a batch of the parent has an error and is never done.
        if not self.error and not self.done.done():
            yield Wait(self.done)
        for heir in self.heirs:
            yield from heir.ended()

    def place_of(self, index: int) -> Steps[Stored]:
        # The wait counts from its start, because a commit may look at the failure before the waiter wakes.
        self.awaited.add(number := self.numbers[index])
        batch = self
        try:
            while True:
                if not batch.error and not batch.done.done():
                    yield Wait(batch.done)
                if not batch.heirs:
                    break
                batch, index = batch._moved[index]
        except BaseException:
            self.awaited.discard(number)
            raise
        if batch.error:
            raise errors.copy_of(batch.error)
        return batch._place(index)

    def _place(self, index: int) -> Stored:
        self._places = self._places or {
            record: kind(part.partition, part.record_offsets[at] if part.record_offsets else
                         part.first_offset + at if part.first_offset >= 0 else -1)
            for part in self.results for kind in [Duplicate if part.outcome == WRITE_OUTCOME_DUPLICATE else Stored]
            for at, record in enumerate(part.record_indexes or range(part.record_count))}
        return self._places[index]


class SendTask(Batch):
    """Stands for the record of an asyncio task that only awaits `send`. The program waits for that record only if it awaits the task."""

    def __init__(self, task: asyncio.Task[Any], producer: object) -> None:
        super().__init__(None, 0)
        self.task, self.producer, self.is_alone = task, producer, True

    def is_awaited(self, numbers: Sequence[int] | None = None) -> bool:
        # asyncio has no public sign that an exception was retrieved. This one decides whether it logs the exception.
        return (numbers is not None and not numbers) or (self.task.done() and not getattr(self.task, "_log_traceback", True))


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
