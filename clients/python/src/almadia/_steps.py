# SPDX-License-Identifier: Apache-2.0
"""One implementation for threads and asyncio: an operation is a generator that yields what it waits for."""

import asyncio
import collections
import contextlib
import functools
import math
import queue
import time
from typing import Any, Awaitable, Callable, Coroutine, Generator, NamedTuple, ParamSpec, Protocol, TypeVar

from ._options import check_keywords

P = ParamSpec("P")
T = TypeVar("T")


class Completion(Protocol):
    def add_done_callback(self, fn: Callable[[Any], object]) -> None: ...


class Wait(NamedTuple):
    """Ends when the future is done or the time has passed."""
    future: Completion | None
    seconds: float | None = None


Steps = Generator[Wait | Awaitable[object], None, T]


def run(steps: Steps[T]) -> T:
    try:
        while True:
            wait = next(steps)
            if not isinstance(wait, Wait):
                raise TypeError("an async callback needs almadia.aio.Client")
            _block(wait)
    except StopIteration as end:
        result: T = end.value
        return result
    finally:
        steps.close()


async def run_async(steps: Steps[T]) -> T:
    try:
        wait = next(steps)
        while True:
            try:
                await (_suspend(wait) if isinstance(wait, Wait) else wait)
            except Exception as error:  # The operation may handle the failure of the program's callback.
                wait = steps.throw(error)
            except asyncio.CancelledError as error:
                # A callback that has awaited a cancelled task has failed. Python 3.10 cannot tell that from a cancellation of this task.
                if getattr(asyncio.current_task(), "cancelling", lambda: 1)():
                    raise
                failure = RuntimeError("it has awaited something that was cancelled")
                failure.__cause__ = error
                wait = steps.throw(failure)
            else:
                wait = next(steps)
    except StopIteration as end:
        result: T = end.value
        return result
    finally:
        steps.close()


def _block(wait: Wait) -> None:
    # Unlike an Event, this queue may be used by a signal handler that interrupts the wait.
    done: queue.SimpleQueue[object] = queue.SimpleQueue()
    if wait.future is not None:
        wait.future.add_done_callback(done.put)
    with contextlib.suppress(queue.Empty):
        done.get(timeout=None if wait.seconds is None else max(0.0, wait.seconds))


async def _suspend(wait: Wait) -> None:
    loop, event = asyncio.get_running_loop(), asyncio.Event()

    def wake(_: object) -> None:
        with contextlib.suppress(RuntimeError):  # The loop has ended, so nobody waits.
            loop.call_soon_threadsafe(event.set)

    if wait.future is not None:
        wait.future.add_done_callback(wake)
    timer = None if wait.seconds is None else loop.call_later(wait.seconds, event.set)
    try:
        await event.wait()
    finally:
        if timer:
            timer.cancel()


class Signal:
    """Happens once, for one waiter. It serves each message of a stream, for which a Future costs too much."""

    __slots__ = ("_is_set", "_wake")

    def __init__(self) -> None:
        self._is_set = False
        self._wake: Callable[[Any], object] | None = None

    def add_done_callback(self, fn: Callable[[Any], object]) -> None:
        """Beside a `set` in another thread, it may be called twice."""
        self._wake = fn
        if self._is_set:
            fn(self)

    def set(self) -> None:
        self._is_set = True
        if self._wake:
            self._wake(self)


class Bell:
    """Wakes those who wait for a change. It has no lock, so a signal handler may ring it."""

    def __init__(self) -> None:
        self._listeners: collections.deque[Signal] = collections.deque()

    def listen(self) -> Completion:
        """Completes at the next ring. Call it before you look at what may change."""
        self._listeners.append(listener := Signal())
        return listener

    def ring(self) -> None:
        with contextlib.suppress(IndexError):  # Another thread rings too.
            for _ in range(len(self._listeners)):
                self._listeners.popleft().set()


class Operations:
    """Runs operations side by side within another one. Each of their waits is for a future or for a time, never for both."""

    def __init__(self) -> None:
        self._resume_times: dict[Steps[None], float] = {}
        # The threads that complete futures use only these three.
        self._ready: collections.deque[Steps[None]] = collections.deque()
        self._wake: Callable[[Any], object] = lambda _: None
        self._is_woken = False

    def __bool__(self) -> bool:
        return bool(self._resume_times)

    def start(self, steps: Steps[None]) -> None:
        """It begins in the next `advance`."""
        self._resume_times[steps] = math.inf
        self._ready.append(steps)

    def advance(self, deadline: float) -> Steps[None]:
        """Waits until an operation can go on, at most until the deadline or `wake`. Then runs all that can."""
        deadline = min([deadline, *self._resume_times.values()])
        yield Wait(self, None if deadline == math.inf else deadline - time.monotonic())
        now, self._is_woken = time.monotonic(), False
        self._ready.extend([steps for steps, resume_time in self._resume_times.items() if resume_time <= now])
        while self._ready:
            del self._resume_times[steps := self._ready.popleft()]
            if isinstance(wait := next(steps, None), Wait):
                self._resume_times[steps] = math.inf if wait.seconds is None else time.monotonic() + wait.seconds
                if wait.future is not None:
                    wait.future.add_done_callback(functools.partial(self._resume, steps))

    def add_done_callback(self, fn: Callable[[Any], object]) -> None:
        self._wake = fn
        if self._ready or self._is_woken:
            fn(self)

    def wake(self) -> None:
        """Any thread or signal handler."""
        self._is_woken = True
        self._wake(self)

    def close(self) -> None:
        while self._resume_times:
            self._resume_times.popitem()[0].close()

    def _resume(self, steps: Steps[None], _: object) -> None:
        self._ready.append(steps)
        self._wake(self)


def blocking(operation: Callable[P, Steps[T]]) -> Callable[P, T]:
    @functools.wraps(operation)
    def method(*args: P.args, **kwargs: P.kwargs) -> T:
        try:
            steps = operation(*args, **kwargs)
        except TypeError:
            check_keywords(operation, kwargs)
            raise
        return run(steps)
    return method


def awaitable(operation: Callable[P, Steps[T]]) -> Callable[P, Coroutine[Any, Any, T]]:
    @functools.wraps(operation)
    async def method(*args: P.args, **kwargs: P.kwargs) -> T:
        try:
            steps = operation(*args, **kwargs)
        except TypeError:
            check_keywords(operation, kwargs)
            raise
        return await run_async(steps)
    return method
