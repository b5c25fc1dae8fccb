# SPDX-License-Identifier: Apache-2.0
"""The partitions of a consumer that a failure holds up."""

import dataclasses
import math
import random

from ._connection import LOG
from ._owned import Owned

BACK_OFF_SECONDS_MIN = 0.1
BACK_OFF_SECONDS_MAX = 30.0
LONG_SECONDS = 0.5


@dataclasses.dataclass
class BackOff:
    """It lasts until the partition has got past its failure."""
    seconds: float
    retry_time: float
    safe: int | None
    """After failed output: the offset to which the partition has returned. Only stored output shows that it is past that."""


class Stalls:
    """It has no clock. The membership's lock guards it."""

    def __init__(self, group: str) -> None:
        self._group = group
        self._back_offs: dict[Owned, BackOff] = {}
        self.unreadable: set[Owned] = set()
        """The partitions that the broker has stopped with an error."""

    def partitions(self) -> set[Owned]:
        self._forget_recovered()
        return self.unreadable.union(self._back_offs)

    def note_failed_handler(self, owned: Owned, offset: int, error: Exception, now: float) -> None:
        is_first = owned not in self._back_offs
        seconds = self._back_off(owned, now, None)
        LOG.error("The handler of group %r failed at offset %d of %s/%d, and gets it again in %g s: %r", self._group, offset, *owned.source,
                  seconds, error, exc_info=error if is_first else None)

    def note_failed_output(self, partitions: list[Owned], error: Exception, now: float) -> None:
        # If all came back together, the one whose output always fails would void the work of the others each time.
        seconds = [self._back_off(owned, now, owned.safe, random.uniform(0.5, 1) if len(partitions) > 1 else 1) for owned in partitions]
        LOG.error("Group %r goes back to its last safe offsets, and goes on within %g s: %s", self._group, max(seconds, default=0), error)

    def note_progress(self, owned: Owned) -> None:
        """A handler has returned."""
        if owned in self._back_offs and self._back_offs[owned].safe is None:
            del self._back_offs[owned]

    def is_long(self, owned: Owned) -> bool:
        """Whether it waits so long that it should give up its buffer."""
        return owned.is_backing_off and self._back_offs[owned].seconds > LONG_SECONDS

    def next_retry_time(self) -> float:
        return min((each.retry_time for owned, each in self._back_offs.items() if owned.is_backing_off), default=math.inf)

    def end_due_back_offs(self, now: float) -> list[Owned]:
        due = [owned for owned, each in self._back_offs.items() if owned.is_backing_off and each.retry_time <= now]
        for owned in due:
            owned.is_backing_off = False
        return due

    def end_all_back_offs(self) -> list[Owned]:
        ended = self.end_due_back_offs(math.inf)
        self._back_offs.clear()
        return ended

    def end_back_off(self, owned: Owned) -> None:
        self._back_offs.pop(owned, None)
        owned.is_backing_off = False

    def forget(self, owned: Owned) -> None:
        self.end_back_off(owned)
        self.unreadable.discard(owned)

    def _back_off(self, owned: Owned, now: float, safe: int | None, share: float = 1) -> float:
        if owned.is_gone:
            return 0
        self._forget_recovered()
        last = self._back_offs.get(owned)
        seconds = min(2 * last.seconds, BACK_OFF_SECONDS_MAX) if last else BACK_OFF_SECONDS_MIN
        self._back_offs[owned] = BackOff(seconds, now + share * seconds, last.safe if last and safe is None else safe)
        owned.is_backing_off = True
        return seconds

    def _forget_recovered(self) -> None:
        self._back_offs = {owned: each for owned, each in self._back_offs.items()
                           if owned.is_backing_off or each.safe is None or owned.safe <= each.safe}
