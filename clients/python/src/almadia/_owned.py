# SPDX-License-Identifier: Apache-2.0
"""The state of a consumer's partition."""

import collections
import dataclasses
import itertools
import math
from typing import Iterator

from ._records import Record, TopicPartition
from .errors import AlmadiaError

# Beyond so many seeks, the oldest ones are merged.
SEEKS_MAX = 100

_STAMPS = itertools.count(1)


@dataclasses.dataclass(eq=False)
class Chunk:
    """The records of one message that the program has not got yet."""
    owned: "Owned"
    records: Iterator[Record]
    first_offset: int
    next_offset: int
    charged_bytes: int = 0
    """The credit that it still holds."""
    is_begun: bool = False
    is_dropped: bool = False

    def __post_init__(self) -> None:
        self._rest = self.records

    def put_first(self, record: Record) -> None:
        """Returns the record that was taken last."""
        self.records = itertools.chain([record], self._rest)


class Owned:
    """A partition from its assignment until the program has been told of its end. The membership's lock guards it.

    Its offsets are ordered: committed <= sent <= safe <= processed <= received. Only a seek breaks that order.
    """

    def __init__(self, source: TopicPartition, start: int) -> None:
        self.source = source
        self.session_id = 0
        """0 while no stream has it."""
        self.committed = self.sent = self.received = start
        self.approved = start
        """Without automatic commits: up to here the program has asked for a commit."""
        self.safe = start
        """Up to here the output of the work is stored."""
        self.processed = start
        """Whoever holds a chunk of the partition writes it without the lock."""
        self.mark = 0
        """The ledger's mark when the work up to `processed` finished. It is written before `processed`, and read after it."""
        self.end = start
        """The partition is known to reach this far."""
        self.seek_target: float = math.inf
        """Work from here on does not count, until the first chunk after the seek begins."""
        self.chunks: collections.deque[Chunk] = collections.deque()
        self.held: Chunk | None = None
        """The chunk that the program works on."""
        self.handled: Record | None = None
        """The record of the running handler."""
        self.is_in_batch = False
        """Whether the batch in hand has records of it."""
        self.seeks = 0
        """Those without an answer. Until it is 0, the broker's messages are of an earlier position."""
        self.stamp = next(_STAMPS)
        """Each seek of the program, and each return to `safe`, raises it. Records carry the stamp that they were read with."""
        self._targets = [(self.stamp, start)]
        """The stamps and targets of the seeks that no later one has undercut."""
        self.is_rewound = False
        """Whether it has returned to `safe` while the program may still act on later records."""
        self.owed_bytes = 0
        self.refusal: AlmadiaError | None = None
        """Why its last commit was refused for good."""
        self.is_told = self.is_released = False
        """Whether on_assign and on_revoke have begun."""
        self.is_open = False
        """Whether on_assign has ended."""
        self.is_muted = False
        """Whether the broker was told to send no records, for a pause or a long back-off."""
        self.is_revoking = self.is_gone = self.is_paused = self.is_caught_up = self.is_backing_off = False

    def finish(self, next_offset: int, mark: int) -> None:
        self.mark = mark
        self.processed = next_offset

    def seek(self, offset: int) -> None:
        self.seek_target, self.stamp = offset, next(_STAMPS)
        self.approved, self.safe = min(self.approved, offset), min(self.safe, offset)
        self._targets = [*(each for each in self._targets if each[1] < offset), (self.stamp, offset)]
        if len(self._targets) > SEEKS_MAX:
            self._targets[:2] = [(self._targets[1][0], self._targets[0][1])]

    def finish_seek(self, mark: int) -> None:
        """The work that was in hand at a seek is over, so the skipped records count. A target beyond the end never does."""
        if self.seek_target <= self.end:
            self.finish(int(self.seek_target), mark)

    def offset_after(self, record: Record) -> int:
        """What a commit of the record covers. It says nothing of records that a later seek has delivered again."""
        return min(record.offset + 1, next((target for stamp, target in self._targets if stamp > record._stamp), record.offset + 1))

    @property
    def is_in_hand(self) -> bool:
        return self.held is not None or self.is_in_batch

    @property
    def finished(self) -> int:
        """The offset up to which the program's work counts."""
        return int(min(self.processed, self.seek_target))

    @property
    def is_lost(self) -> bool:
        """Whether no commit can succeed any more. The broker may refuse one before it says that the partition is gone."""
        return self.is_gone or (self.refusal is not None and self.refusal.reason == "COMMIT_STALE")

    @property
    def is_wanted(self) -> bool:
        """Whether the program may get its records now."""
        return self.is_open and self.session_id != 0 and not (self.is_paused or self.is_revoking or self.is_released or self.is_backing_off)
