# SPDX-License-Identifier: Apache-2.0
"""The entry point: connection settings, topics, queue groups, and the latest value of a key."""

import os
import pathlib
from typing import Any, Callable, Concatenate, Iterable, Iterator, Mapping, Sequence

import grpc
from google.protobuf.field_mask_pb2 import FieldMask
from google.protobuf.message import Message

from . import _process
from ._connection import LOG, Connection, M
from ._member_handle import MemberHandle
from ._options import check_keywords, refuse_unknown, seconds_of, strict
from ._producer import ProducerCore, ProducerHandle
from ._reader import ReaderCore, Start, position_of
from ._records import Data, Record, encode
from ._schemas import DecodedData, DecodedRecord, decode_all, encode_all
from ._steps import P, Steps, T
from ._worker import WorkerCore
from .errors import AlreadyExistsError, NotFoundError
from .v1 import queue_service_pb2 as queues, topic_service_pb2 as pb
from .v1.consumer_service_pb2 import GetLatestRequest, GetLatestResponse
from .v1.schema_service_pb2 import EncodeRequest

Path = str | os.PathLike[str]


class ClientCore:
    @strict
    def __init__(self, servers: str | Sequence[str] = "", *, tls: bool = False, ca: Path | None = None, certs: Path | None = None,
                 token: str | Callable[[], str] | None = None, timeout: float = 60) -> None:
        """Connects at the first call. Threads may share a client.

        `servers` are addresses of brokers; the default is ALMADIA_SERVER, or 127.0.0.1:9400. TLS trusts the system's CAs with `tls`, or the
        file `ca`. `certs` is a directory with ca.crt, and optionally tls.crt and tls.key. A `token` function is asked for each call.
        A call ends `timeout` seconds after its start, with all its waits and retries.
        """
        seconds_of("timeout", timeout)
        servers = servers or os.environ.get("ALMADIA_SERVER", "127.0.0.1:9400")
        credentials = None
        if tls or ca or certs:
            roots = pathlib.Path(ca) if ca else pathlib.Path(certs, "ca.crt") if certs else None
            login = [pathlib.Path(certs, name) for name in ("tls.key", "tls.crt")] if certs else []
            pair = [each.read_bytes() for each in login if each.exists()]
            credentials = grpc.ssl_channel_credentials(roots and roots.read_bytes(), *pair)
        if token is not None and credentials is None:
            raise ValueError("a token needs TLS: set tls, ca or certs")
        self._connection = Connection([server.strip() for server in (servers.split(",") if isinstance(servers, str) else servers)],
                                      credentials, token.__str__ if isinstance(token, str) else token, timeout)
        self._shared: Any = None

    def _shared_producer(self, kind: Callable[[Connection], ProducerHandle]) -> Any:
        with _process.lock:
            if self._shared is None:
                if self._connection.is_closed:
                    raise ValueError("the client is closed")
                producer = kind(self._connection)
                producer._core._is_shared, self._shared = True, producer
        return self._shared

    def _call(self, method: str, request: Message, answer: type[M]) -> Steps[M]:
        return self._connection.call(method, request, answer)

    def _create_topic(self, name: str, partitions: int = 1, *, replication_factor: int = 0, compacted: bool = False, exist_ok: bool = False,
                      config: Mapping[str, Any] | None = None) -> Steps[pb.Topic]:
        """`config` has fields of TopicConfig, such as retention_time_ms. `partitions=0` takes the cluster's default."""
        settings = _config(pb.TopicConfig, config)
        if compacted:
            settings.compaction = pb.COMPACTION_ON
        topic = pb.Topic(topic=name, partitions=partitions, replication_factor=replication_factor, config=settings)
        try:
            return (yield from self._call("TopicService/CreateTopic", pb.CreateTopicRequest(topic=topic), pb.CreateTopicResponse)).topic
        except AlreadyExistsError as error:
            if not exist_ok and error.outcome == "NOT_APPLIED":
                raise
        found = yield from self._get_topic(name)
        # The default of `partitions` cannot be told from a wish.
        wishes = {"partitions": partitions > 1 and partitions, "replication_factor": replication_factor}
        _warn_of_differences(f"Topic {name!r}", "update_topic", settings, found.config,
                             [_difference(field, wish, getattr(found, field)) for field, wish in wishes.items() if wish])
        return found

    def _get_topic(self, name: str) -> Steps[pb.Topic]:
        return (yield from self._call("TopicService/GetTopic", pb.GetTopicRequest(topic=name), pb.GetTopicResponse)).topic

    def _list_topics(self) -> Steps[list[pb.Topic]]:
        topics: list[pb.Topic] = []
        request = pb.ListTopicsRequest()
        while True:
            page = yield from self._call("TopicService/ListTopics", request, pb.ListTopicsResponse)
            topics += page.topics
            if not page.next_page_token:
                return topics
            request.page_token = page.next_page_token

    def _update_topic(self, name: str, *, partitions: int = 0, config: Mapping[str, Any] | None = None) -> Steps[pb.Topic]:
        """Changes settings, or raises the number of partitions."""
        paths = [f"config.{field}" for field in config or {}] + (["partitions"] if partitions else [])
        request = pb.UpdateTopicRequest(topic=pb.Topic(topic=name, partitions=partitions, config=_config(pb.TopicConfig, config)),
                                        update_mask=FieldMask(paths=paths))
        return (yield from self._call("TopicService/UpdateTopic", request, pb.UpdateTopicResponse)).topic

    def _delete_topic(self, name: str) -> Steps[None]:
        try:
            yield from self._call("TopicService/DeleteTopic", pb.DeleteTopicRequest(topic=name), pb.DeleteTopicResponse)
        except NotFoundError as error:
            if error.outcome == "NOT_APPLIED":
                raise

    def _create_queue_group(self, name: str, topics: str | Sequence[str], *, start: Start = "earliest", exist_ok: bool = False,
                            config: Mapping[str, Any] | None = None) -> Steps[queues.QueueGroup]:
        """`config` has fields of QueueConfig, such as dead_letter_topic."""
        request = queues.CreateQueueGroupRequest(group=name, topics=_names(topics), start=position_of(start),
                                                 config=_config(queues.QueueConfig, config))
        try:
            return (yield from self._call("QueueService/CreateQueueGroup", request, queues.CreateQueueGroupResponse)).group
        except AlreadyExistsError as error:
            if not exist_ok and error.outcome == "NOT_APPLIED":
                raise
        group = yield from self._get_queue_group(name)
        present = [queue.topic for queue in group.queues]
        _warn_of_differences(f"Queue group {name!r}", "update_queue_group", request.config, group.config,
                             [_difference("topics", list(request.topics), present)] if set(request.topics) - set(present) else [])
        return group

    def _get_queue_group(self, name: str) -> Steps[queues.QueueGroup]:
        """Its settings, and the figures of each topic and partition."""
        request = queues.GetQueueGroupRequest(group=name)
        return (yield from self._call("QueueService/GetQueueGroup", request, queues.GetQueueGroupResponse)).group

    def _list_queue_groups(self) -> Steps[list[queues.QueueGroup]]:
        groups: list[queues.QueueGroup] = []
        request = queues.ListQueueGroupsRequest()
        while True:
            page = yield from self._call("QueueService/ListQueueGroups", request, queues.ListQueueGroupsResponse)
            groups += page.groups
            if not page.next_page_token:
                return groups
            request.page_token = page.next_page_token

    def _update_queue_group(self, name: str, *, add_topics: str | Sequence[str] = (), remove_topics: str | Sequence[str] = (),
                            start: Start = "earliest", config: Mapping[str, Any] | None = None) -> Steps[queues.QueueGroup]:
        """Changes settings or topics. `start` is for the added ones."""
        request = queues.UpdateQueueGroupRequest(group=name, add_topics=_names(add_topics), remove_topics=_names(remove_topics),
                                                 start=position_of(start), config=_config(queues.QueueConfig, config))
        return (yield from self._call("QueueService/UpdateQueueGroup", request, queues.UpdateQueueGroupResponse)).group

    def _delete_queue_group(self, name: str) -> Steps[None]:
        request = queues.DeleteQueueGroupRequest(group=name)
        try:
            yield from self._call("QueueService/DeleteQueueGroup", request, queues.DeleteQueueGroupResponse)
        except NotFoundError as error:
            if error.outcome == "NOT_APPLIED":
                raise

    def _get_latest(self, topic: str, key: Data, *, hashed_only: bool = False) -> Steps[Record | None]:
        """The newest record of a key in a compacted topic; None if it has no value.

        With hashed_only, only the partition of the key's hash is asked. That is cheaper, but misses a key that was placed otherwise.
        """
        request = GetLatestRequest(topic=topic, key=encode(key, "key"), hashed_only=hashed_only)
        found = yield from self._call("ConsumerService/GetLatest", request, GetLatestResponse)
        if found.lost_records:
            LOG.warning("%s has lost records to damage (%d), so this answer may be outdated", topic, found.lost_records)
        return Record(topic, found.partition, found.offset, found.record, found.append_time_ms) if found.HasField("record") else None

    def _encode(self, topic: str, documents: Iterable[str] | Iterable[DecodedData], *, is_key: bool = False, subject: str = "",
                version: int = 0, schema_id: int = 0, message_name: str = "") -> Steps[list[bytes]]:
        """Turns JSON texts into values or keys for a topic, all with one version of its subject: by default the latest.

        A key or value that `decode` returned keeps its Protobuf message, and its schema unless you name a version.
        If one does not match, the error's reason is SCHEMA_MISMATCH, and its metadata "record" is the position.
        """
        request = EncodeRequest(topic=topic, is_key=is_key, subject=subject, version=version, schema_id=schema_id,
                                message_name=message_name)
        return encode_all(self._connection, request, documents)

    def _decode(self, records: Iterable[Record], *, message_name: str = "") -> Steps[list[DecodedRecord]]:
        """Turns the keys and values of records into JSON texts. One that cannot be decoded has an error instead.

        `message_name` is the Protobuf message of records that can be either of two.
        """
        return decode_all(self._connection, records, message_name)

    def _flush(self) -> Steps[None]:
        """Waits until all records sent so far are stored, by any producer. Raises a failure that nobody has seen, once."""
        yield from self._connection.ledger.tasks_ended()
        yield from _run_all(child._flush() for child in list(self._connection.children) if isinstance(child, ProducerCore))

    def _close(self) -> Steps[None]:
        """Closes the workers and consumers, which commit and leave. Then flushes the producers, and closes the connections."""
        self._connection.ledger.check_lock()
        try:
            yield from _run_all(self._closings())
        finally:
            self._connection.close()

    def _closings(self) -> Iterator[Steps[None]]:
        children = self._connection.children
        for child in list(children):
            if isinstance(child, (WorkerCore, MemberHandle)):
                child.stop()
        # Running handlers may still use the later kinds, and create them.
        kinds: tuple[Any, ...] = WorkerCore, MemberHandle, ReaderCore, ProducerCore
        for kind in kinds:
            if kind is ProducerCore:
                yield self._connection.ledger.tasks_ended()
            yield from (child._close() for child in list(children) if isinstance(child, kind))


def _run_all(operations: Iterable[Steps[None]]) -> Steps[None]:
    """The failure of one must not cost the others their records or offsets. The first is raised."""
    failure = None
    for operation in operations:
        try:
            yield from operation
        except Exception as error:
            if failure:
                LOG.error("The same call has failed once more", exc_info=error)
            failure = failure or error
    if failure:
        raise failure


def _config(kind: type[M], config: Mapping[str, Any] | None) -> M:
    refuse_unknown(config or {}, list(kind.DESCRIPTOR.fields_by_name), ValueError)
    return kind(**config or {})


def _difference(name: str, wanted: object, found: object) -> str:
    return "" if wanted == found else f"{name} is {found!r}, not {wanted!r}"


def _warn_of_differences(subject: str, remedy: str, wanted: Message, found: Message, others: list[str]) -> None:
    def shown(field: Any, value: Any) -> object:
        return getattr(field.enum_type.values_by_number.get(value), "name", value) if field.enum_type else value

    settings = [_difference(field.name, shown(field, value), shown(field, getattr(found, field.name)))
                for field, value in wanted.ListFields()]
    if differences := list(filter(None, others + settings)):
        LOG.warning("%s exists, and keeps its settings: %s. Change them with %s", subject, "; ".join(differences), remedy)


def _names(topics: str | Sequence[str]) -> Sequence[str]:
    return [topics] if isinstance(topics, str) else topics


def factory(kind: Callable[Concatenate[Connection, P], T]) -> Callable[Concatenate[ClientCore, P], T]:
    """A method that creates an object on the client's connection."""
    def method(client: ClientCore, /, *args: P.args, **kwargs: P.kwargs) -> T:
        try:
            return kind(client._connection, *args, **kwargs)
        except TypeError:
            check_keywords(kind, kwargs)
            raise
    method.__doc__ = getattr(kind, "__init__").__doc__
    return method
