# SPDX-License-Identifier: Apache-2.0
"""What readers and consumers share: a stream that is opened again when it breaks."""

import abc
import logging
import math
import time
from typing import Any, Iterator

from . import errors
from ._connection import LOG, Connection, Stream, pause_after
from ._records import Record
from ._steps import Steps, Wait
from .errors import AlmadiaError


class Source(abc.ABC):
    """One thread or task at a time, except for `stop`."""

    def __init__(self, connection: Connection, idle_timeout: float | None) -> None:
        self._connection, self._idle_timeout = connection, math.inf if idle_timeout is None else idle_timeout
        connection.children.add(self)
        self._stream: Stream | None = None
        self._records: Iterator[Record] = iter(())
        self._is_stopped = self._has_answered = False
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

    def _next(self) -> Steps[Record | None]:
        idle_end = math.inf
        while not self._is_stopped:
            yield from self._connect()
            if (record := (yield from self._advance())) is not None:
                return record
            # Only a stream that works can show that there is nothing to read.
            idle_end = min(idle_end, time.monotonic() + self._idle_timeout) if self._is_idle() else math.inf
            if time.monotonic() >= idle_end:
                break
            if self._stream and not self._is_stopped:
                yield self._stream.arrival(min(1.0, idle_end - time.monotonic()))
        return None

    def _is_idle(self) -> bool:
        return self._stream is not None and self._has_answered

    def _connect(self) -> Steps[None]:
        if self._stream is None:
            yield from self._pause()
            self._stream, self._has_answered = (yield from self._open()), False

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
            self._has_answered, self._failures = True, 0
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
        if not self._may_retry(error) or self._resume_time >= self._deadline:
            self._failures = 0
            raise error
        LOG.log(logging.WARNING if self._failures == 1 else logging.DEBUG, "Reconnecting: %s", error)

    def _drop(self) -> None:
        if self._stream:
            self._stream.close()
        self._stream = None
