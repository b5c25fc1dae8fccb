# SPDX-License-Identifier: Apache-2.0
"""The client for asyncio. Its methods are those of `almadia.Client`, and those that wait are coroutines."""

import abc
import asyncio
import contextlib
import datetime
import functools
import inspect
from typing import Any, AsyncIterator, Callable, Concatenate, Coroutine, NoReturn, Protocol, TypeVar

from google.protobuf.message import Message

from ._backlog import Backlog
from ._batch import Delivery, Stored
from ._client import ClientCore, factory
from ._connection import M
from ._consumer import ConsumerCore
from ._job import Job, check_result
from ._ledger import Ledger
from ._options import check_keywords, strict
from ._producer import ProducerHandle
from ._queue import QueueCore
from ._reader import ReaderCore
from ._records import Data, Headers, Record, serialize
from ._rules import Delay, due_ms_of
from ._source import Source
from ._steps import P, T, awaitable, run_async
from ._transaction import TransactionCore
from ._worker import WorkerCore

__all__ = ["Client", "Consumer", "Producer", "Queue", "Reader", "Transaction", "Worker"]

S = TypeVar("S", bound="_Records")


class _HasLedger(Protocol):
    @property
    def _ledger(self) -> Ledger: ...


L = TypeVar("L", bound=_HasLedger)


def _counted(send: Callable[Concatenate[L, P], Coroutine[Any, Any, T]]) -> Callable[Concatenate[L, P], Coroutine[Any, Any, T]]:
    """Counts a call until its coroutine begins. In a task, that is only after its caller has gone on."""
    @functools.wraps(send)
    def method(self: L, /, *args: P.args, **kwargs: P.kwargs) -> Coroutine[Any, Any, T]:
        self._ledger.unbegun += 1
        return _begin_send(self._ledger, functools.partial(send, self, *args, **kwargs))
    getattr(inspect, "markcoroutinefunction", id)(method)
    return method


async def _begin_send(ledger: Ledger, send: Callable[[], Coroutine[Any, Any, T]]) -> T:
    ledger.unbegun -= 1
    return await send()


class _Sending(abc.ABC):
    @property
    def _ledger(self) -> Ledger:
        return self._backlog()._ledger

    @_counted
    async def send(self, /, topic: str, value: Data, *, key: Data = None, headers: Headers = (), partition: int | None = None,
                   timestamp_ms: int = 0, record_id: Data = None, delay: Delay = None,
                   deliver_at: datetime.datetime | None = None, **unknown: NoReturn) -> Stored:
        """Returns when the record is stored, or raises why it is not. Concurrent calls share batches, and keep their order."""
        if unknown:
            check_keywords(self.send, unknown)
        task = asyncio.current_task()
        is_whole_task = task is not None and getattr(task.get_coro(), "cr_code", None) is _begin_send.__code__
        with self._backlog()._sending_in(task) if task and is_whole_task else contextlib.nullcontext():
            return await (await self.send_buffered(topic, value, key=key, headers=headers, partition=partition, timestamp_ms=timestamp_ms,
                                                   record_id=record_id, delay=delay, deliver_at=deliver_at))

    @abc.abstractmethod
    def _backlog(self) -> Backlog: ...

    @abc.abstractmethod
    async def send_buffered(self, topic: str, value: Data, *, key: Data = None, headers: Headers = (), partition: int | None = None,
                            timestamp_ms: int = 0, record_id: Data = None, delay: Delay = None,
                            deliver_at: datetime.datetime | None = None, **unknown: NoReturn) -> Delivery:
        """Only queues a record. Await the result to learn that it is stored."""


class Producer(ProducerHandle, _Sending):
    flush = awaitable(ProducerHandle._flush)
    close = awaitable(ProducerHandle._close)

    def _backlog(self) -> Backlog:
        return self._core

    async def send_buffered(self, topic: str, value: Data, *, key: Data = None, headers: Headers = (), partition: int | None = None,
                            timestamp_ms: int = 0, record_id: Data = None, delay: Delay = None,
                            deliver_at: datetime.datetime | None = None, **unknown: NoReturn) -> Delivery:
        """Queues a record. It waits only for a topic's first stream and its rules, or while 32 MiB are unacknowledged.

        A scheduled queue group delivers it after `delay` seconds, or at `deliver_at`. Raises the error of an earlier batch that nobody
        has seen yet; this record is then not queued.
        """
        if unknown:
            check_keywords(self.send_buffered, unknown)
        due_ms = None if delay is None and deliver_at is None else due_ms_of(delay, deliver_at)
        record = serialize(value, key, headers, timestamp_ms, record_id, topic, due_ms)
        has_key = key is not None or bool(record_id)
        if due_ms is None and not (record_id and self._core._rules.is_id_check_due(topic)):
            if (delivery := self._core._offer(topic, record, partition, has_key)) is not None:
                return delivery
        return await run_async(self._core._send(topic, record, partition, has_key, bool(record_id), due_ms))

    async def __aenter__(self) -> "Producer":
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()


class _Records(Source):
    async def __aenter__(self: S) -> S:
        await run_async(self._start())
        return self

    async def __aexit__(self, *_: object) -> None:
        await run_async(self._close())

    def __aiter__(self: S) -> S:
        self._begin_loop()
        return self

    async def __anext__(self) -> Record:
        if (ledger := self._output) and ledger.unbegun:
            await asyncio.sleep(0)  # The tasks that send this record's output begin.
        record = self._take()
        if record is None:
            await asyncio.sleep(0)  # A backlog must not starve other tasks.
        if record is None and (record := await run_async(self._next())) is None:
            raise StopAsyncIteration
        return record


class Reader(ReaderCore, _Records):
    close = awaitable(ReaderCore._close)


class Consumer(ConsumerCore, _Records):
    send = _counted(awaitable(ConsumerCore._send))
    seek = awaitable(ConsumerCore._seek)
    commit = awaitable(ConsumerCore._commit)
    close = awaitable(ConsumerCore._close)

    @strict
    def batches(self, max_records: int = 500, max_wait: float = 1) -> AsyncIterator[list[Record]]:
        """Yields lists of up to `max_records` records, at most `max_wait` seconds after their first. None is empty.

        A batch counts as processed when you ask for the next one, or call `commit`.
        """
        self._check_batches(max_records, max_wait)
        return _Batches(self, max_records, max_wait)

    @strict
    async def run(self, handler: Callable[[Record], object], concurrency: int = 1) -> None:
        """Calls the handler for each record until `stop` or the idle timeout: in order within a partition, and for so many at a time.

        A record counts as processed when its handler returns. If it raises, the record comes again after a back-off, and the other
        partitions go on. The records of a cancelled `run` do not count.
        """
        self._begin_run(handler, concurrency)
        tasks = [asyncio.create_task(run_async(self._serve(handler))) for _ in range(concurrency)]
        try:
            await asyncio.wait(tasks)
        except asyncio.CancelledError:
            self._cancel_run()
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)
            raise
        finally:
            self._end_run()
        await asyncio.gather(*tasks)


class _Batches:
    """An async generator would end when a wait for the next batch is cancelled."""

    def __init__(self, consumer: Consumer, max_records: int, max_wait: float) -> None:
        self._consumer, self._limits = consumer, (max_records, max_wait)

    def __aiter__(self) -> "_Batches":
        self._consumer._begin_loop()
        return self

    async def __anext__(self) -> list[Record]:
        await asyncio.sleep(0)  # A backlog must not starve other tasks.
        if (batch := await run_async(self._consumer._next_batch(*self._limits))) is None:
            raise StopAsyncIteration
        return batch


class Queue(QueueCore):
    receive = awaitable(QueueCore._receive)
    accept = awaitable(QueueCore._accept)
    postpone = awaitable(QueueCore._postpone)
    release = awaitable(QueueCore._release)
    reject = awaitable(QueueCore._reject)
    renew = awaitable(QueueCore._renew)
    give_back = awaitable(QueueCore._give_back)


class Worker(WorkerCore):
    _awaits_handlers = True
    close = awaitable(WorkerCore._close)

    async def run(self) -> None:
        """Works until the worker is stopped, and outlasts outages. After a final error it finishes its jobs and raises the error.

        Cancelling it cancels the handlers at once, and gives their jobs back without counting the delivery.
        """
        self._begin()
        self._tasks: dict[Job, asyncio.Task[None]] = {}
        try:
            await run_async(self._work())
        except asyncio.CancelledError:
            self._cancel_now()
            await run_async(self._work())
            raise
        finally:
            self._end()
        if self._failure:
            raise self._failure

    def _is_inside(self) -> bool:
        return asyncio.current_task() in self._tasks.values()

    def _maybe_interrupt(self, job: Job) -> bool:
        job._was_told |= (is_cancelled := job in self._tasks and self._tasks[job].cancel())
        return is_cancelled

    def _launch(self, job: Job, done: Callable[[BaseException | None], None]) -> None:
        async def serve() -> None:
            if inspect.isawaitable(result := job._run(self._handler)):
                result = await result
            check_result(result)

        def end(task: asyncio.Task[None]) -> None:
            del self._tasks[job]
            try:
                done(task.exception())
            except asyncio.CancelledError as cancellation:  # It has the handler's stack.
                done(cancellation)

        self._tasks[job] = asyncio.create_task(serve())
        self._tasks[job].add_done_callback(end)


class Transaction(TransactionCore):
    send = awaitable(TransactionCore._send)
    accept = awaitable(TransactionCore._accept)
    commit = awaitable(TransactionCore._commit)
    abort = awaitable(TransactionCore._abort)

    async def __aenter__(self) -> "Transaction":
        await run_async(self._begin())
        return self

    async def __aexit__(self, kind: type[BaseException] | None, *_: object) -> None:
        await run_async(self._end(has_failed=kind is not None))


class Client(ClientCore, _Sending):
    producer = factory(Producer)
    reader = factory(Reader)
    consumer = factory(Consumer)
    queue = factory(Queue)
    worker = factory(Worker)
    transaction = factory(Transaction)
    get_latest = awaitable(ClientCore._get_latest)
    encode = awaitable(ClientCore._encode)
    decode = awaitable(ClientCore._decode)
    create_topic = awaitable(ClientCore._create_topic)
    get_topic = awaitable(ClientCore._get_topic)
    list_topics = awaitable(ClientCore._list_topics)
    update_topic = awaitable(ClientCore._update_topic)
    delete_topic = awaitable(ClientCore._delete_topic)
    create_queue_group = awaitable(ClientCore._create_queue_group)
    get_queue_group = awaitable(ClientCore._get_queue_group)
    list_queue_groups = awaitable(ClientCore._list_queue_groups)
    update_queue_group = awaitable(ClientCore._update_queue_group)
    delete_queue_group = awaitable(ClientCore._delete_queue_group)
    flush = awaitable(ClientCore._flush)
    close = awaitable(ClientCore._close)

    def _backlog(self) -> Backlog:
        producer: Producer = self._shared or self._shared_producer(Producer)
        return producer._core

    async def send_buffered(self, topic: str, value: Data, *, key: Data = None, headers: Headers = (), partition: int | None = None,
                            timestamp_ms: int = 0, record_id: Data = None, delay: Delay = None,
                            deliver_at: datetime.datetime | None = None, **unknown: NoReturn) -> Delivery:
        """Queues a record in a producer that all threads and tasks share, and that `flush` and `close` wait for.

        The errors of other records are logged and raised by `flush` or `close`, never by this call.
        """
        if unknown:
            check_keywords(self.send_buffered, unknown)
        producer: Producer = self._shared or self._shared_producer(Producer)
        return await producer.send_buffered(topic, value, key=key, headers=headers, partition=partition, timestamp_ms=timestamp_ms,
                                            record_id=record_id, delay=delay, deliver_at=deliver_at)

    async def call(self, method: str, request: Message, answer: type[M]) -> M:
        """Makes any unary call, such as "GroupService/GetGroup". It is repeated after a lost answer."""
        return await run_async(self._call(method, request, answer))

    async def __aenter__(self) -> "Client":
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()
