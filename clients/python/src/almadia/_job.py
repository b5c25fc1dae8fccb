# SPDX-License-Identifier: Apache-2.0
"""A record in a worker's handler."""

import inspect
import math
from typing import Callable

from ._batch import Sender
from ._ledger import SENDER
from ._options import strict
from ._queue import REASON_CHARACTERS_MAX, LeasedRecord, settlement
from .v1 import queue_service_pb2 as pb


class Job(LeasedRecord):
    """A record in a handler. `postpone`, `release` and `reject` take effect when the handler ends."""

    _choice: pb.Settlement | None = None
    _has_ended = _has_timed_out = False
    _is_abandoned = False
    """Whether the worker no longer waits for its handler."""
    _was_told = False
    """Whether the handler knows of its lost lease. If it does not, it completes its work, and a late accept may still count."""
    _start_time = _cancel_time = _give_up_time = math.inf

    @property
    def is_lost(self) -> bool:
        """Whether a renewal was refused. Another worker may have the record then."""
        self._was_told |= self._is_lost
        return self._is_lost

    @property
    def _is_lost(self) -> bool:
        return self.error is not None and self.error.reason == "LEASE_LOST"

    @property
    def cancelled(self) -> bool:
        """Whether the handler should end now: the lease is lost, or job_timeout or stop_timeout has passed. The job then comes again."""
        return self._is_out_of_time or self.is_lost

    @property
    def _may_be_unfinished(self) -> bool:
        return self._is_out_of_time or self._was_told

    @property
    def _is_out_of_time(self) -> bool:
        return self._cancel_time < math.inf

    @strict
    def postpone(self, delay: float) -> None:
        """The work cannot be done now. The record returns after `delay` seconds, and this delivery does not count.

        Raises InvalidRequestError if retention would remove the record first.
        """
        self._choose(settlement(self, pb.SETTLE_ACTION_POSTPONE, delay=delay))

    @strict
    def release(self, *, delay: float | None = None, reason: str = "") -> None:
        """The work has failed. The record returns after `delay` seconds, or else after the group's back-off."""
        self._choose(settlement(self, pb.SETTLE_ACTION_RELEASE, reason, delay))

    @strict
    def reject(self, reason: str = "") -> None:
        """The record becomes a dead letter, or is discarded if the group has no topic for them."""
        self._choose(settlement(self, pb.SETTLE_ACTION_REJECT, reason))

    def _run(self, handler: Callable[["Job"], object]) -> object:
        self._sender = Sender(self._ledger_token)
        SENDER.set(self._sender)
        return handler(self)

    def _choose(self, choice: pb.Settlement) -> None:
        if self._is_abandoned or self._has_timed_out:
            return
        if self._choice or self._has_ended or self._is_committed:
            raise ValueError("the job is settled already: postpone, release or reject it once, before its handler ends")
        if (refusal := self._check_delay(choice)) is not None:
            raise refusal
        self._choice = choice


def check_handler(handler: object, may_be_async: bool) -> None:
    """Refuses a function whose call would not run its body."""
    if not callable(handler):
        raise TypeError(f"handler must be a function that takes a job, not {type(handler).__name__}")
    for function in handler, type(handler).__call__:
        if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
            raise TypeError("handler is a generator function, whose body would never run: remove its yield")
        if inspect.iscoroutinefunction(function) and not may_be_async:
            raise TypeError("an async handler needs almadia.aio.Client")


def check_result(result: object) -> None:
    """Fails a job whose handler has returned its work instead of doing it."""
    if inspect.iscoroutine(result):
        result.close()
        raise TypeError("the handler returned a coroutine, which nothing runs: await it in the handler")
    if inspect.isgenerator(result) or inspect.isasyncgen(result):
        raise TypeError("the handler returned a generator, which nothing runs: loop over it in the handler")


def reason_of(error: BaseException) -> str:
    """Describes an error and its causes for a dead letter. The length ends a cycle of causes."""
    text, cause = _describe(error), _cause_of(error)
    while cause is not None and len(text) < REASON_CHARACTERS_MAX:
        text, cause = f"{text}; caused by {_describe(cause)}", _cause_of(cause)
    return text


def _cause_of(error: BaseException) -> BaseException | None:
    # The message of an ExceptionGroup only counts its members.
    members = getattr(error, "exceptions", None)
    if isinstance(members, tuple) and members and isinstance(members[0], BaseException):
        return members[0]
    return error.__cause__ if error.__suppress_context__ else error.__context__


def _describe(error: BaseException) -> str:
    try:
        message = str(error)
    except Exception:
        message = "(its __str__ has failed)"
    return f"{type(error).__name__}: {message}" if message else type(error).__name__
