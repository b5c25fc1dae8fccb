# SPDX-License-Identifier: Apache-2.0
"""A stream that is opened again when it breaks."""

import abc
import math
import time
from typing import Any

from . import errors
from ._connection import SLOW_SECONDS, Connection, Outage, Stream, pause_after
from ._steps import Steps, Wait
from .errors import AlmadiaError


class Link(abc.ABC):
    """One thread or task at a time."""

    def __init__(self, connection: Connection, subject: str) -> None:
        self._connection = connection
        self._stream: Stream | None = None
        self._has_answered = self._has_reached = False
        self._outage = Outage(subject)
        self._failures, self._open_time, self._deadline, self._resume_time = 0, 0.0, 0.0, 0.0

    @abc.abstractmethod
    def _open(self) -> Steps[Stream]: ...

    def _may_retry(self, error: AlmadiaError) -> bool:
        return error.is_temporary or (error.code == "UNAUTHENTICATED" and self._has_answered)

    def _outlasts_outage(self) -> bool:
        """Whether it goes on trying after the client's timeout."""
        return False

    def _arrival(self, stream: Stream, deadline: float = math.inf) -> Wait:
        is_overdue = not self._has_reached and not stream.inbox and time.monotonic() >= self._open_time + self._connection.timeout
        if is_overdue and self._connection.limit_advice(stream.server):  # gRPC would queue the stream for ever.
            self._drop()
            raise self._connection.unanswered(stream.server).with_outcome(False)
        if not self._has_answered and time.monotonic() >= self._open_time + SLOW_SECONDS:
            self._outage.note(self._connection.silence_of(stream.server), self._open_time)
        return stream.arrival(min(1.0, deadline - time.monotonic()))

    def _is_working(self) -> bool:
        return self._stream is not None and self._has_answered

    def _connect(self) -> Steps[None]:
        if self._stream is None:
            yield from self._pause()
            self._stream, self._has_answered, self._open_time = (yield from self._open()), False, time.monotonic()

    def _pause(self) -> Steps[None]:
        if time.monotonic() < self._resume_time:
            yield Wait(None, self._resume_time - time.monotonic())

    def _receive(self) -> Any:
        """The next message, or None. Drops a stream that has ended."""
        stream = self._stream
        if stream is None or not stream.inbox:
            return None
        message = stream.take()
        if message is None or isinstance(message, AlmadiaError):
            self._recover(message or errors.make("The broker has ended the stream", "UNAVAILABLE"))
        elif message.HasField("going_away"):
            self._connection.learn(stream.server, message.going_away.endpoints)
            if self._connection.addresses.has_other(stream.server):
                self._connection.leave(stream.server)
                self._drop()
        else:
            if not self._has_answered:
                self._connection.learn(stream.server, ())
            self._has_answered, self._has_reached, self._failures = True, True, 0
            self._outage.end()
            return message
        return None

    def _recover(self, error: AlmadiaError) -> None:
        if self._stream and error.is_temporary:
            self._connection.leave(self._stream.server)
        self._drop()
        if self._failures == 0:
            self._deadline = time.monotonic() + self._connection.timeout
        self._resume_time = time.monotonic() + pause_after(self._failures, error)
        self._failures += 1
        self._has_reached |= bool(error.reason)
        if not self._may_retry(error) or (self._resume_time >= self._deadline and not self._outlasts_outage()):
            self._failures = 0
            raise error
        self._outage.note(error)

    def _drop(self) -> None:
        if self._stream:
            self._stream.close()
        self._stream = None
