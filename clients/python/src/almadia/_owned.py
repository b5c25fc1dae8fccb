# SPDX-License-Identifier: Apache-2.0
"""The state of a consumer's partition."""

import collections
import dataclasses
import itertools
import math
from typing import Iterator

from ._records import Record, TopicPartition
from .errors import AlmadiaError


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

    Its offsets are ordered: committed <= sent <= approved <= processed <= received. Only a seek back breaks that order.
    """

    def __init__(self, source: TopicPartition, start: int) -> None:
        self.source = source
        self.session_id = 0
        """0 while no stream has it."""
        self.committed = self.sent = self.received = start
        self.approved = start
        """Without automatic commits: up to here the program has asked for a commit."""
        self.processed = start
        """Whoever holds a chunk of the partition writes it without the lock."""
        self.seek_target: float = math.inf
        """Work from here on does not count, until the first chunk after the seek begins."""
        self.chunks: collections.deque[Chunk] = collections.deque()
        self.held: Chunk | None = None
        """The chunk that the program works on."""
        self.seeks = 0
        """Those without an answer. Until it is 0, the broker's messages are of an earlier position."""
        self.seek_count = 0
        """All of the program's. A batch that was gathered before one is void."""
        self.owed_bytes = 0
        self.refusal: AlmadiaError | None = None
        """Why its last commit was refused for good."""
        self.is_told = self.is_released = False
        """Whether on_assign and on_revoke have begun."""
        self.is_open = False
        """Whether on_assign has ended."""
        self.is_revoking = self.is_gone = self.is_paused = self.is_caught_up = False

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
        return self.is_open and self.session_id != 0 and not (self.is_paused or self.is_revoking or self.is_released)
