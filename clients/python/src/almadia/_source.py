# SPDX-License-Identifier: Apache-2.0
"""What readers and consumers share: a stream that is opened again when it breaks."""

import abc
import math
import time
from typing import Any, Callable, Iterator

from . import _process, errors
from ._connection import SLOW_SECONDS, Connection, Outage, Stream, pause_after
from ._records import Record
from ._steps import Steps, T, Wait
from .errors import AlmadiaError


class Source(abc.ABC):
    """One thread or task at a time, except for `stop`."""

    _outlasts_outages = False
    """Whether it tries for ever once a broker has answered."""

    def __init__(self, connection: Connection, idle_timeout: float | None, subject: str) -> None:
        self._connection, self._idle_timeout = connection, math.inf if idle_timeout is None else idle_timeout
        self._stream: Stream | None = None
        self._records: Iterator[Record] = iter(())
        self._is_stopped = self._has_answered = self._has_reached = self._has_begun = self._is_inherited = False
        self._outage = Outage(subject)
        self._open_time, self._wake_time = 0.0, math.inf
        self._failures, self._deadline, self._resume_time = 0, 0.0, 0.0

    def stop(self) -> None:
        """Ends the iteration. Any thread or signal handler may call it."""
        self._is_stopped = True
        if stream := self._stream:
            stream.wake()

    @abc.abstractmethod
    def _take(self) -> Record | None:
        """The next record, if nothing else must be done first."""

    @abc.abstractmethod
    def _advance(self) -> Steps[Record | None]:
        """Handles what has arrived, and returns the next record if there is one."""

    @abc.abstractmethod
    def _open(self) -> Steps[Stream]: ...

    @abc.abstractmethod
    def _close(self) -> Steps[None]: ...

    def _start(self) -> Steps[None]:
        yield from self._connect()

    def _may_retry(self, error: AlmadiaError) -> bool:
        return error.is_temporary or (error.code == "UNAUTHENTICATED" and self._has_answered)

    def _is_listening(self) -> bool:
        return self._stream is not None

    def _leave_parent(self) -> None:
        if self._has_begun:
            self._connection.children.discard(self)
            self._stream, self._records, self._is_inherited = None, iter(()), True

    def _next(self) -> Steps[Record | None]:
        return self._repeat(self._advance)

    def _repeat(self, advance: Callable[[], Steps[T | None]]) -> Steps[T | None]:
        idle_end = math.inf
        while not self._is_stopped:
            yield from self._connect()
            if (record := (yield from advance())) is not None:
                return record
            # Only a stream that works can show that there is nothing to read.
            idle_end = min(idle_end, time.monotonic() + self._idle_timeout) if self._is_idle() else math.inf
            if time.monotonic() >= idle_end:
                break
            if self._stream and not self._is_stopped:
                yield self._arrival(self._stream, min(idle_end, self._wake_time))
        return None

    def _arrival(self, stream: Stream, deadline: float = math.inf) -> Wait:
        is_overdue = not self._has_reached and not stream.inbox and time.monotonic() >= self._open_time + self._connection.timeout
        if is_overdue and self._connection.limit_advice(stream.server):  # gRPC would queue the stream for ever.
            self._drop()
            raise self._connection.unanswered(stream.server).with_outcome(False)
        if not self._has_answered and time.monotonic() >= self._open_time + SLOW_SECONDS:
            self._outage.note(self._connection.silence_of(stream.server), self._open_time)
        return stream.arrival(min(1.0, deadline - time.monotonic()))

    def _is_idle(self) -> bool:
        return self._stream is not None and self._has_answered

    def _connect(self) -> Steps[None]:
        if self._stream is None:
            if self._is_inherited:
                raise _process.refusal("This reader or consumer was used before a fork", "create another one in the child")
            yield from self._pause()
            self._has_begun = True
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
            self._connection.learn(message.going_away.endpoints)
            self._connection.leave(stream.server)
            self._drop()
        else:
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
        if not self._may_retry(error) or (self._resume_time >= self._deadline and not (self._outlasts_outages and self._has_reached)):
            self._failures = 0
            raise error
        self._outage.note(error)

    def _drop(self) -> None:
        if self._stream:
            self._stream.close()
        self._stream = None
