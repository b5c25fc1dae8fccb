# SPDX-License-Identifier: Apache-2.0
"""The client for threads."""

from typing import TypeVar

from google.protobuf.message import Message

from ._client import ClientCore, factory
from ._connection import M
from ._consumer import ConsumerCore
from ._producer import Delivery, ProducerCore
from ._reader import ReaderCore
from ._records import Data, Headers, Record, serialize
from ._source import Source
from ._steps import blocking, run
from ._transaction import TransactionCore

S = TypeVar("S", bound="_Records")


class Producer(ProducerCore):
    flush = blocking(ProducerCore._flush)
    close = blocking(ProducerCore._close)

    def send(self, topic: str, value: Data, *, key: Data = None, headers: Headers = (), partition: int | None = None,
             timestamp_ms: int = 0, record_id: Data = None) -> Delivery:
        """Queues a record. It waits only for a topic's first stream, or while 32 MiB are unacknowledged.

        Raises the error of earlier records that nobody has seen yet; this record is then not queued.
        """
        record = serialize(value, key, headers, timestamp_ms, record_id)
        while not isinstance(result := self._offer(topic, record, partition, key is not None or bool(record_id)), Delivery):
            run(self._await_room(result))
        return result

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
    commit = blocking(ConsumerCore._commit)
    close = blocking(ConsumerCore._close)


class Transaction(TransactionCore):
    send = blocking(TransactionCore._send)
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
    transaction = factory(Transaction)
    get_latest = blocking(ClientCore._get_latest)
    create_topic = blocking(ClientCore._create_topic)
    get_topic = blocking(ClientCore._get_topic)
    list_topics = blocking(ClientCore._list_topics)
    update_topic = blocking(ClientCore._update_topic)
    delete_topic = blocking(ClientCore._delete_topic)
    close = blocking(ClientCore._close)

    def call(self, method: str, request: Message, answer: type[M]) -> M:
        """Makes any unary call, such as "GroupService/GetGroup". It is repeated after a lost answer."""
        return run(self._call(method, request, answer))

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
