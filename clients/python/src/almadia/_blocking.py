# SPDX-License-Identifier: Apache-2.0
"""The client for threads."""

import datetime
import inspect
import queue
import threading
from typing import Callable, Iterator, NoReturn, TypeVar

from google.protobuf.message import Message

from ._batch import Delivery
from ._client import ClientCore, factory
from ._connection import M
from ._consumer import ConsumerCore
from ._job import Job, check_result
from ._options import check_keywords, strict
from ._producer import ProducerHandle
from ._queue import QueueCore, settlement
from ._reader import ReaderCore
from ._records import Data, Headers, Record, serialize
from ._rules import Delay, due_ms_of
from ._source import Source
from ._steps import blocking, run
from ._transaction import TransactionCore
from ._worker import WorkerCore
from .v1.queue_service_pb2 import SETTLE_ACTION_RETURN

S = TypeVar("S", bound="_Records")


class Producer(ProducerHandle):
    flush = blocking(ProducerHandle._flush)
    close = blocking(ProducerHandle._close)

    def send(self, topic: str, value: Data, *, key: Data = None, headers: Headers = (), partition: int | None = None,
             timestamp_ms: int = 0, record_id: Data = None, delay: Delay = None, deliver_at: datetime.datetime | None = None,
             **unknown: NoReturn) -> Delivery:
        """Queues a record. It waits only for a topic's first stream and its rules, or while 32 MiB are unacknowledged.

        A scheduled queue group delivers it after `delay` seconds, or at `deliver_at`. Raises the error of an earlier batch that nobody
        has seen yet; this record is then not queued.
        """
        if unknown:
            check_keywords(self.send, unknown)
        due_ms = None if delay is None and deliver_at is None else due_ms_of(delay, deliver_at)
        record = serialize(value, key, headers, timestamp_ms, record_id, topic, due_ms)
        has_key = key is not None or bool(record_id)
        if due_ms is None and not (record_id and self._core._rules.is_id_check_due(topic)):
            if (delivery := self._core._offer(topic, record, partition, has_key)) is not None:
                return delivery
        return run(self._core._send(topic, record, partition, has_key, bool(record_id), due_ms))

    def __enter__(self) -> "Producer":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class _Records(Source):
    def __enter__(self: S) -> S:
        run(self._start())
        return self

    def __exit__(self, *_: object) -> None:
        run(self._close())

    def __iter__(self: S) -> S:
        self._begin_loop()
        return self

    def __next__(self) -> Record:
        record = self._take()
        if record is None and (record := run(self._next())) is None:
            raise StopIteration
        return record


class Reader(ReaderCore, _Records):
    close = blocking(ReaderCore._close)


class Consumer(ConsumerCore, _Records):
    send = blocking(ConsumerCore._send)
    seek = blocking(ConsumerCore._seek)
    commit = blocking(ConsumerCore._commit)
    close = blocking(ConsumerCore._close)

    @strict
    def batches(self, max_records: int = 500, max_wait: float = 1) -> Iterator[list[Record]]:
        """Yields lists of up to `max_records` records, at most `max_wait` seconds after their first. None is empty.

        A batch counts as processed when you ask for the next one, or call `commit`.
        """
        self._check_batches(max_records, max_wait)
        return _Batches(self, max_records, max_wait)

    @strict
    def run(self, handler: Callable[[Record], object], concurrency: int = 1) -> None:
        """Calls the handler for each record until `stop` or the idle timeout: in order within a partition, and for so many at a time.

        A record counts as processed when its handler returns. If it raises, the record comes again after a back-off, and the other
        partitions go on.
        """
        def serve() -> None:
            try:
                run(self._serve(handler))
            except BaseException as error:
                failures.append(error)

        self._begin_run(handler, concurrency)
        failures: list[BaseException] = []
        threads = [threading.Thread(target=serve, name="almadia-handler", daemon=True) for _ in range(concurrency - 1)]
        try:
            for thread in threads:
                thread.start()
            serve()
            for thread in threads:
                thread.join()
        finally:
            self._end_run()
        if failures:
            raise failures[0]


class _Batches:
    def __init__(self, consumer: Consumer, max_records: int, max_wait: float) -> None:
        self._consumer, self._limits = consumer, (max_records, max_wait)

    def __iter__(self) -> "_Batches":
        self._consumer._begin_loop()
        return self

    def __next__(self) -> list[Record]:
        if (batch := run(self._consumer._next_batch(*self._limits))) is None:
            raise StopIteration
        return batch


class Queue(QueueCore):
    receive = blocking(QueueCore._receive)
    accept = blocking(QueueCore._accept)
    postpone = blocking(QueueCore._postpone)
    release = blocking(QueueCore._release)
    reject = blocking(QueueCore._reject)
    renew = blocking(QueueCore._renew)
    give_back = blocking(QueueCore._give_back)


class Worker(WorkerCore):
    close = blocking(WorkerCore._close)

    def run(self) -> None:
        """Works until the worker is stopped, and outlasts outages. After a final error it finishes its jobs and raises the error.

        Ctrl-C finishes them too, and a second one leaves them.
        """
        self._begin()
        self._jobs: queue.SimpleQueue[tuple[Job, Callable[[BaseException | None], None]] | None] = queue.SimpleQueue()
        self._threads, self._thread_ids = 0, {threading.get_ident()}
        self._handling: set[Job] = set()
        try:
            run(self._work())
        except KeyboardInterrupt:
            self.stop()
            run(self._work())
            raise
        finally:
            for _ in range(self._threads):
                self._jobs.put(None)
            self._end()
        if self._failure:
            raise self._failure

    def _is_inside(self) -> bool:
        return threading.get_ident() in self._thread_ids

    def _maybe_interrupt(self, job: Job) -> bool:
        """A thread cannot be stopped. Its handler sees `job.cancelled`."""
        return job in self._handling

    def _launch(self, job: Job, done: Callable[[BaseException | None], None]) -> None:
        # A ThreadPoolExecutor would refuse work once the main thread has ended, and hold the process after a second Ctrl-C.
        self._handling.add(job)
        if self._threads < len(self._running) + len(self._overdue):
            self._threads += 1
            threading.Thread(target=self._serve, name="almadia-worker", daemon=True).start()
        self._jobs.put((job, done))

    def _serve(self) -> None:
        self._thread_ids.add(threading.get_ident())
        while (taken := self._jobs.get()) is not None:
            (job, done), raised = taken, None
            try:
                if inspect.iscoroutine(result := job._run(self._handler)):
                    result.close()
                    job._choice = settlement(job, SETTLE_ACTION_RETURN)
                    self._fail(TypeError("an async handler needs almadia.aio.Client"))
                else:
                    check_result(result)
            except BaseException as error:
                if isinstance(error, SystemExit):
                    self._fail(error)
                raised = error
            self._handling.discard(job)
            done(raised)


class Transaction(TransactionCore):
    send = blocking(TransactionCore._send)
    accept = blocking(TransactionCore._accept)
    commit = blocking(TransactionCore._commit)
    abort = blocking(TransactionCore._abort)

    def __enter__(self) -> "Transaction":
        run(self._begin())
        return self

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        run(self._end(has_failed=kind is not None))


class Client(ClientCore):
    producer = factory(Producer)
    reader = factory(Reader)
    consumer = factory(Consumer)
    queue = factory(Queue)
    worker = factory(Worker)
    transaction = factory(Transaction)
    get_latest = blocking(ClientCore._get_latest)
    encode = blocking(ClientCore._encode)
    decode = blocking(ClientCore._decode)
    create_topic = blocking(ClientCore._create_topic)
    get_topic = blocking(ClientCore._get_topic)
    list_topics = blocking(ClientCore._list_topics)
    update_topic = blocking(ClientCore._update_topic)
    delete_topic = blocking(ClientCore._delete_topic)
    create_queue_group = blocking(ClientCore._create_queue_group)
    get_queue_group = blocking(ClientCore._get_queue_group)
    list_queue_groups = blocking(ClientCore._list_queue_groups)
    update_queue_group = blocking(ClientCore._update_queue_group)
    delete_queue_group = blocking(ClientCore._delete_queue_group)
    flush = blocking(ClientCore._flush)
    close = blocking(ClientCore._close)

    def send(self, topic: str, value: Data, *, key: Data = None, headers: Headers = (), partition: int | None = None,
             timestamp_ms: int = 0, record_id: Data = None, delay: Delay = None, deliver_at: datetime.datetime | None = None,
             **unknown: NoReturn) -> Delivery:
        """Queues a record in a producer that all threads and tasks share, and that `flush` and `close` wait for.

        The errors of other records are logged and raised by `flush` or `close`, never by this call.
        """
        if unknown:
            check_keywords(self.send, unknown)
        producer: Producer = self._shared or self._shared_producer(Producer)
        return producer.send(topic, value, key=key, headers=headers, partition=partition, timestamp_ms=timestamp_ms,
                             record_id=record_id, delay=delay, deliver_at=deliver_at)

    def call(self, method: str, request: Message, answer: type[M]) -> M:
        """Makes any unary call, such as "GroupService/GetGroup". It is repeated after a lost answer."""
        return run(self._call(method, request, answer))

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
