# SPDX-License-Identifier: Apache-2.0
"""Offsets whose commit waits for the output of their work."""

import dataclasses

from ._batch import Batch
from ._ledger import Ledger, OutputFailure
from ._owned import Owned
from ._steps import Steps


@dataclasses.dataclass
class Checkpoint:
    offsets: dict[Owned, int]
    mark: int


class Checkpoints:
    """Makes offsets safe when the ledger has stored all records before their mark. The membership's lock guards it."""

    def __init__(self, ledger: Ledger) -> None:
        self._ledger = ledger
        self.reset()

    def __bool__(self) -> bool:
        return bool(self._pending)

    def reset(self) -> None:
        """From now on, the records that were queued so far do not concern the consumer."""
        self._pending: list[Checkpoint] = []
        self._start = self._ledger.mark
        self.awaited: Batch | None = None
        """The batch for which the oldest checkpoint waits."""

    def add(self, offsets: dict[Owned, int], mark: int) -> None:
        # The oldest one stays as it is, or steady output would postpone it for ever.
        if len(self._pending) > 1:
            newest = self._pending[-1]
            newest.offsets.update(offsets)
            newest.mark = max(newest.mark, mark)
        elif offsets:
            self._pending.append(Checkpoint(offsets, mark))

    def limit(self, owned: Owned, offset: int) -> None:
        for checkpoint in self._pending:
            if owned in checkpoint.offsets:
                checkpoint.offsets[owned] = min(checkpoint.offsets[owned], offset)

    def advance(self) -> OutputFailure | None:
        """After a failure, all work that is not safe must be done again. So the failure blocks no later commit."""
        while self._pending:
            oldest = self._pending[0]
            self.awaited = self._ledger.first_unsettled(self._start, oldest.mark)
            if self.awaited:
                return None
            if failure := self._ledger.failure(self._start, oldest.mark):
                self.reset()
                return failure
            for owned, offset in self._pending.pop(0).offsets.items():
                owned.safe = max(owned.safe, offset)
            self._start = max(self._start, oldest.mark)
        return None

    def settled(self) -> Steps[OutputFailure | None]:
        """Waits for all output so far. It serves an exactly-once consumer, which has no checkpoints, and needs no lock."""
        end = self._ledger.mark
        failure = yield from self._ledger.settled(self._start, end)
        self._start = end
        return failure
