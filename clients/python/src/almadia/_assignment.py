# SPDX-License-Identifier: Apache-2.0
"""The partitions of a consumer: what the broker says of them, and the credit, seeks and commits that it gets."""

import collections
import math
from typing import Any, Callable, Iterable

from . import errors
from ._checkpoints import Checkpoints
from ._connection import LOG
from ._ledger import Ledger
from ._owned import Chunk, Owned
from ._records import TopicPartition, records_of
from ._stalls import Stalls
from .errors import AlmadiaError
from .v1 import consume_pb2 as pb
from .v1.record_pb2 import Position

# Used credit is granted again in pieces of this size.
GRANT_BYTES = 512 << 10
COMMIT_OFFSETS_MAX = 5000
FAILURES_MAX = 100


class Assignment:
    """It has no thread, clock or network. The membership's lock guards it."""

    def __init__(self, group: str, auto_commit: bool, ledger: Ledger, say: Callable[..., None]) -> None:
        self._group, self.auto_commit, self._ledger, self._say = group, auto_commit, ledger, say
        self.checkpoints, self.stalls = Checkpoints(ledger), Stalls(group)
        self.owned: dict[TopicPartition, Owned] = {}
        self.changes: dict[Owned, None] = {}
        """The partitions whose arrival or end the program must be told of, in order."""
        self.failures: collections.deque[AlmadiaError] = collections.deque(maxlen=FAILURES_MAX)
        self._sessions: dict[int, Owned] = {}
        self._ready: dict[Owned, None] = {}
        """The partitions that may have a chunk to give, in the order of their turns."""
        self._released: list[Owned] = []
        """The revoked partitions that the program has let go, until their last commits are sent."""
        self._owed_bytes = 0

    def handle(self, kind: str, part: Any) -> bool:
        """Takes a message of the broker. Returns whether it has taken a partition away that the program had not released."""
        owned = self._sessions.get(getattr(part, "partition_session_id", 0))
        if kind == "opened":
            if part.is_new_member:
                self.lose(self.detached())
        elif kind == "assigned":
            self._assign(part)
        elif kind == "committed":
            self._confirm(part)
        elif kind == "records":
            self._add(owned, part)
        elif owned is None:
            pass
        elif kind == "seeked":
            owned.seeks -= 1
        elif kind == "revoking":
            owned.is_revoking, self.changes[owned] = True, None
            self._drop_chunks(owned)
        elif kind == "revoked":
            if part.lost:
                LOG.warning("Group %r has taken %s away; its uncommitted records will be read again", self._group, owned.source)
            self.lose([owned])
            return bool(part.lost)
        elif owned.seeks:
            pass
        elif kind == "progress":
            owned.is_caught_up = part.reason in (pb.WAIT_REASON_CAUGHT_UP, pb.WAIT_REASON_PAUSED)
            owned.end = max(owned.end, part.high_watermark)
            if not owned.is_in_hand:
                owned.finish_seek(self._ledger.mark)
        elif kind == "data_loss" and part.deletes_missed:
            LOG.warning("Group %r has missed tombstones of %s, so it may keep keys that were deleted", self._group, owned.source)
        elif kind == "data_loss":
            LOG.warning("Offsets %d to %d of %s were removed unread", part.from_offset, part.to_offset - 1, owned.source)
        elif kind == "partition_error":
            owned.is_caught_up = True
            self.stalls.unreadable.add(owned)
            self.failures.append(errors.of_failure(part.failure))
        return False

    def _assign(self, assigned: pb.ConsumeAssigned) -> None:
        source, start = TopicPartition(assigned.source.topic, assigned.source.partition), assigned.start_offset
        owned = self.owned.get(source)
        # Any other start is that of a reset.
        if owned and not (assigned.resumed and not owned.is_revoking and owned.committed <= start <= max(owned.processed, owned.sent)):
            self.lose([owned])
        if (owned := self.owned.get(source)) is None:
            owned = self.owned[source] = Owned(source, start)
            self.changes[owned] = None
        owned.session_id, owned.sent, owned.committed = assigned.partition_session_id, start, start
        self._sessions[owned.session_id], owned.end = owned, max(owned.end, assigned.high_watermark)
        if owned.is_muted:
            self._say(pause=pb.ConsumePause(partition_session_ids=[owned.session_id]))
        if owned.received != start:
            self._read_from(owned, owned.received)
        self.line_up(owned)

    def _confirm(self, committed: pb.ConsumeCommitted) -> None:
        for result in committed.results:
            owned = self._sessions.get(result.partition_session_id)
            error = errors.of_failure(result.failure) if result.HasField("failure") else None
            if error and not (owned and error.is_temporary):
                LOG.warning("A commit was refused, so its records will be read again: %s", error)
            if owned is None:
                continue
            if error is None:
                owned.committed = max(owned.committed, result.committed_offset)
            elif error.is_temporary:
                owned.sent = owned.committed
            else:
                owned.refusal = error

    def _add(self, owned: Owned | None, part: pb.ConsumeRecords) -> None:
        if owned is None or owned.seeks or owned.is_revoking:
            self._grant(owned, part.charged_bytes)
            return
        records = records_of(*owned.source, part.batches, owned.stamp)
        owned.chunks.append(Chunk(owned, records, owned.received, part.next_offset, part.charged_bytes))
        owned.end = max(owned.end, part.next_offset, part.high_watermark)
        owned.received, owned.is_caught_up = part.next_offset, part.next_offset >= part.high_watermark
        self.line_up(owned)

    def detach(self) -> None:
        """The stream has ended, and its credit with it. The buffered records wait until the next stream has their partition."""
        for owned in self._sessions.values():
            owned.session_id = owned.seeks = owned.owed_bytes = 0
            owned.is_caught_up = False
            self._drop_unbegun(owned)
            for chunk in self._chunks_of(owned):
                chunk.charged_bytes = 0
        self._sessions, self._owed_bytes = {}, 0
        self.stalls.unreadable.clear()  # The next stream reports them again.

    def detached(self) -> list[Owned]:
        return [owned for owned in self.owned.values() if not owned.session_id]

    def lose(self, partitions: Iterable[Owned]) -> None:
        for owned in list(partitions):
            self._sessions.pop(owned.session_id, None)
            del self.owned[owned.source]
            owned.is_gone, owned.session_id = True, 0
            self._drop_chunks(owned)
            self._ready.pop(owned, None)
            self.stalls.forget(owned)
            if owned.is_told and not owned.is_released:
                self.changes[owned] = None
            else:
                self.changes.pop(owned, None)

    def line_up(self, owned: Owned) -> None:
        if owned.chunks and owned.is_wanted:
            self._ready[owned] = None

    def take(self) -> Chunk | None:
        """The next chunk of a partition that nobody works on. `put_back` follows."""
        while self._ready:
            del self._ready[owned := next(iter(self._ready))]
            if owned.chunks and owned.is_wanted and not owned.held:
                owned.processed, owned.seek_target, owned.is_rewound = owned.finished, math.inf, False
                chunk = owned.held = owned.chunks.popleft()
                chunk.is_begun = True
                return chunk
        return None

    def put_back(self, chunk: Chunk, is_used_up: bool) -> None:
        """Its partition gets the last turn."""
        owned, chunk.owned.held = chunk.owned, None
        owned.finish_seek(self._ledger.mark)
        if is_used_up:
            self._free(chunk)
        elif not chunk.is_dropped:
            owned.chunks.appendleft(chunk)
        self.line_up(owned)

    def is_idle(self) -> bool:
        """Whether all partitions are read to their ends, or paused, and no failed output can bring records back."""
        return not (self.changes or self.checkpoints or self._released) and all(
            owned.session_id and (owned.is_paused or (owned.is_caught_up and not owned.chunks)) for owned in self.owned.values())

    def seek(self, owned: Owned, offset: int) -> None:
        # The program may seek to its last record to try it again. That must not skip the earlier ones whose output has failed.
        if owned.is_rewound:
            offset = min(offset, owned.safe)
        has_unsafe_work = owned.is_in_hand or owned.finished > owned.safe
        self._move(owned, offset)
        self.stalls.forget(owned)
        self.regulate(owned)
        if not has_unsafe_work:
            owned.safe = owned.finished

    def rewind(self) -> list[Owned]:
        """Returns to the safe offsets, because output has failed. Returns the partitions whose work is void."""
        void = [owned for owned in self.owned.values() if owned.is_in_hand or owned.finished > owned.safe]
        for owned in void:
            owned.is_rewound = True
            self._move(owned, owned.safe)
        return void

    def _move(self, owned: Owned, offset: int) -> None:
        owned.seek(offset)
        self.checkpoints.limit(owned, offset)
        if not owned.is_in_hand:
            owned.finish_seek(self._ledger.mark)
        self._drop_chunks(owned)
        self._read_from(owned, offset)

    def pause(self, owned: Owned, is_paused: bool) -> None:
        owned.is_paused = is_paused
        if not is_paused:
            self.stalls.end_back_off(owned)
        self.regulate(owned)

    def regulate(self, owned: Owned) -> None:
        """A partition that delivers nothing for long holds no credit, because others need it."""
        was_muted, owned.is_muted = owned.is_muted, owned.is_paused or self.stalls.is_long(owned)
        if owned.session_id and owned.is_muted and not was_muted:
            self._say(pause=pb.ConsumePause(partition_session_ids=[owned.session_id]))
        elif owned.session_id and was_muted and not owned.is_muted:
            self._say(resume=pb.ConsumeResume(partition_session_ids=[owned.session_id]))
        if owned.is_muted:
            if self._drop_unbegun(owned):
                self._read_from(owned, owned.received)
            for chunk in self._chunks_of(owned):
                self._free(chunk)
        self.line_up(owned)

    def release(self, owned: Owned) -> None:
        """Hands a revoked partition over, once its last commit is sent."""
        self._released.append(owned)

    def goal_of(self, owned: Owned) -> int:
        """The offset to commit when its output is stored."""
        return owned.finished if self.auto_commit else owned.approved

    def checkpoint(self, mark: int = 0) -> None:
        """Notes the goals, which wait for the output of their work, and for all records before the mark."""
        goals = {owned: goal for owned in self.owned.values() if (goal := self.goal_of(owned)) > owned.safe}
        self.checkpoints.add(goals, max([mark, *(owned.mark for owned in goals)]))

    def has_unconfirmed(self) -> bool:
        return any(owned.committed < self.goal_of(owned) and not owned.refusal for owned in self.owned.values())

    def commit(self, **transaction: Any) -> None:
        """Sends the safe offsets, and hands over the partitions that have waited for that."""
        due = [owned for owned in self._sessions.values() if min(owned.safe, self.goal_of(owned)) > owned.sent]
        for owned in due:
            owned.sent, owned.refusal = min(owned.safe, self.goal_of(owned)), None
        offsets = [pb.SessionOffset(partition_session_id=owned.session_id, next_offset=owned.sent) for owned in due]
        # A transaction cannot be split.
        step = max(1, len(offsets)) if transaction else COMMIT_OFFSETS_MAX
        for first in range(0, len(offsets), step):
            self._say(commit=pb.ConsumeCommit(offsets=offsets[first:first + step], **transaction))
        released, self._released = [owned for owned in self._released if owned.session_id and owned.is_revoking], []
        for owned in released:
            if self.goal_of(owned) > owned.sent:
                self._released.append(owned)
            else:
                self._say(revoke_done=pb.ConsumeRevokeDone(partition_session_ids=[owned.session_id]))

    def _read_from(self, owned: Owned, offset: int) -> None:
        owned.received, owned.is_caught_up = offset, False
        self.stalls.unreadable.discard(owned)
        if owned.session_id and not owned.is_revoking:
            owned.seeks += 1
            self._say(seek=pb.ConsumeSeek(partition_session_id=owned.session_id, position=Position(offset=offset)))

    def _chunks_of(self, owned: Owned) -> list[Chunk]:
        return [*owned.chunks, *filter(None, [owned.held])]

    def _drop_chunks(self, owned: Owned) -> None:
        for chunk in self._chunks_of(owned):
            chunk.is_dropped = True
            self._free(chunk)
        owned.chunks.clear()

    def _drop_unbegun(self, owned: Owned) -> bool:
        """Returns whether there were any. They must be read again."""
        count = len(owned.chunks)
        while owned.chunks and not owned.chunks[-1].is_begun:
            self._free(chunk := owned.chunks.pop())
            owned.received = chunk.first_offset
        return len(owned.chunks) < count

    def _free(self, chunk: Chunk) -> None:
        self._grant(chunk.owned, chunk.charged_bytes)
        chunk.charged_bytes = 0

    def _grant(self, owned: Owned | None, used_bytes: int) -> None:
        self._owed_bytes += used_bytes
        if self._owed_bytes >= GRANT_BYTES:
            self._say(credit=pb.ConsumeCredit(bytes=self._owed_bytes))
            self._owed_bytes = 0
        if owned and owned.session_id:
            owned.owed_bytes += used_bytes
            if owned.owed_bytes >= GRANT_BYTES:
                self._say(credit=pb.ConsumeCredit(partition_session_id=owned.session_id, bytes=owned.owed_bytes))
                owned.owed_bytes = 0
