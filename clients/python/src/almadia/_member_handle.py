# SPDX-License-Identifier: Apache-2.0
"""What a client holds of a consumer."""

import weakref

from ._connection import Connection
from ._membership import CLOSE_SECONDS, Membership
from ._source import Source
from ._steps import Steps


class MemberHandle:
    """It refers to the consumer weakly. So a consumer that the program has dropped commits, and leaves its group.

    A consumer that needs its close is kept for that of the client, unless it goes unread after another member of its group is created.
    """

    def __init__(self, connection: Connection, consumer: Source, member: Membership) -> None:
        self._children, self._consumer, self._member = connection.children, weakref.ref(consumer), member
        self.keep(consumer)
        for other in list(self._children):
            if isinstance(other, MemberHandle) and other._member.opening.group == member.opening.group:
                other._kept = None
        self._children.add(self)
        weakref.finalize(consumer, member.abandon, self.unregister).atexit = False

    def keep(self, consumer: Source) -> None:
        self._kept = consumer if self._member.needs_close else None

    def unregister(self) -> None:
        self._children.discard(self)
        self._kept = None

    def stop(self) -> None:
        if consumer := self._consumer():
            consumer.stop()

    def _close(self) -> Steps[None]:
        if consumer := self._consumer():
            yield from consumer._close()
        # The consumer was dropped, or another thread is closing it.
        if self in self._children:
            yield from self._member.ended(CLOSE_SECONDS)

    def _is_listening(self) -> bool:
        return self._member.is_running

    def _leave_parent(self) -> None:
        if self._member.has_begun:
            self.unregister()
            self._member.is_running = False
            if consumer := self._consumer():
                consumer._leave_parent()
