# SPDX-License-Identifier: Apache-2.0
"""Records as programs write and read them."""

import functools
import gzip
import logging
from typing import Iterable, Iterator, Literal, Mapping, NamedTuple

from . import errors
from .v1 import record_pb2 as pb

Data = bytes | str | None
"""Text is sent as UTF-8."""
Headers = Mapping[str, Data] | Iterable[tuple[str, Data]]
Compression = Literal["none", "gzip"]

DELIVER_AT = "almadia-deliver-at"
RECORD_ID_BYTES_MAX = 128
NULL_VALUE = pb.Header(value_is_null=True).SerializeToString()


class TopicPartition(NamedTuple):
    topic: str
    partition: int


class Record:
    """A record that was read."""

    __slots__ = ("topic", "partition", "offset", "_message", "_append_time_ms", "_stamp")

    def __init__(self, topic: str, partition: int, offset: int, message: pb.Record, append_time_ms: int, stamp: int = 0) -> None:
        self.topic = topic
        self.partition = partition
        self.offset = offset
        self._message = message
        self._append_time_ms = append_time_ms
        self._stamp = stamp

    @property
    def key(self) -> bytes | None:
        return self._message.key or (b"" if self._message.HasField("key") else None)

    @property
    def value(self) -> bytes | None:
        """None is a tombstone."""
        return self._message.value or (b"" if self._message.HasField("value") else None)

    @property
    def headers(self) -> list[tuple[str, bytes | None]]:
        # A slice is faster to iterate than protobuf's container.
        return [(header.key, header.value or (None if header.value_is_null else b"")) for header in self._message.headers[:]]

    @property
    def record_id(self) -> bytes | None:
        """The id that its producer gave."""
        return self._message.record_id or None

    @property
    def timestamp_ms(self) -> int:
        """The producer's timestamp, or else the time of the append."""
        return self._message.timestamp_ms or self._append_time_ms

    def __repr__(self) -> str:
        return f"Record({self.topic!r}, partition={self.partition}, offset={self.offset}, key={self.key!r}, value={self.value!r})"


def records_of(topic: str, partition: int, batches: Iterable[pb.StoredBatch], stamp: int = 0) -> Iterator[Record]:
    """A consumer's `stamp` tells them from the same records before and after a seek."""
    for batch in batches:
        first, append_time_ms = batch.first_offset, batch.append_time_ms
        offsets = [first + delta for delta in batch.offset_deltas] or range(first, first + batch.record_count)
        for offset, message in zip(offsets, batch.records.records[:]):
            yield Record(topic, partition, offset, message, append_time_ms, stamp)


def encode(data: Data, argument: str) -> bytes | None:
    if isinstance(data, str):
        return data.encode()
    if data is None or isinstance(data, bytes):
        return data
    raise TypeError(f"{argument} must be bytes, str or None, not {type(data).__name__}: serialize it first")


def serialize(value: Data, key: Data, headers: Headers, timestamp_ms: int, record_id: Data, topic: str = "",
              due_ms: int | None = None) -> bytes:
    """A RecordSet of one record. Joined, such strings are a RecordSet of all their records."""
    key = key if type(key) is bytes else encode(key, "key")
    value = value if type(value) is bytes else encode(value, "value")
    # Joined fields are a message too. This is several times faster than a message object for each record.
    start, rest = b"" if key is None else _prefix(1, len(key)) + key, b""
    if headers:
        for name, data in headers.items() if isinstance(headers, (dict, Mapping)) else headers:
            data = data.encode() if type(data) is str else data if type(data) is bytes else encode(data, f"the header {name!r}")
            rest += _header(name, data)
            if name == DELIVER_AT:
                _check_time(topic, data or b"", due_ms)
    if due_ms is not None:
        rest += _header(DELIVER_AT, b"%d" % due_ms)
    if timestamp_ms or record_id:
        if (record_id := encode(record_id, "record_id")) and len(record_id) > RECORD_ID_BYTES_MAX:
            raise errors.make(f"The record_id has {len(record_id)} bytes; the limit is {RECORD_ID_BYTES_MAX}", "INVALID_ARGUMENT",
                              "RECORD_ID_TOO_LONG", outcome="NOT_APPLIED", size=str(len(record_id)), limit=str(RECORD_ID_BYTES_MAX))
        rest += pb.Record(timestamp_ms=timestamp_ms, record_id=record_id).SerializeToString()
    if value is None:
        value = b""
    else:
        start += _prefix(2, len(value))
    return b"".join((_prefix(1, len(start) + len(value) + len(rest)), start, value, rest))


def _header(name: str | bytes, data: bytes | None) -> bytes:
    """A header as a field of its record."""
    if not isinstance(name, (str, bytes)):
        raise TypeError(f"the name of a header must be str, not {type(name).__name__}")
    return _header_start(name, None if data is None else len(data)) + (data or b"")


@functools.lru_cache(maxsize=8192)
def _header_start(name: str | bytes, length: int | None) -> bytes:
    """All that precedes the value of a header. A null value has no length."""
    key = (name if isinstance(name, str) else name.decode()).encode()
    fields = (field_of(1, key) if key else b"") + (NULL_VALUE if length is None else _prefix(2, length) if length else b"")
    return _prefix(3, len(fields) + (length or 0)) + fields


def _check_time(topic: str, header: bytes, due_ms: int | None) -> None:
    if due_ms is not None:
        raise ValueError(f"give either the header {DELIVER_AT}, or delay or deliver_at")
    if not header.isdigit():
        _warn_once(topic, "is not decimal digits, so a scheduled queue group makes the record dead")
    elif len(header.lstrip(b"0")) <= 11:
        _warn_once(topic, "seems to be in seconds, so the record is delivered at once")


@functools.lru_cache(maxsize=1024)
def _warn_once(topic: str, problem: str) -> None:
    logging.getLogger("almadia").warning("The header %s of a record for %r %s. It takes milliseconds since 1970; use delay or deliver_at",
                                         DELIVER_AT, topic, problem)


def field_of(number: int, *parts: bytes) -> bytes:
    """A field of protobuf that holds the joined parts: a string, or the fields of a message."""
    return b"".join((_prefix(number, sum(map(len, parts))), *parts))


@functools.lru_cache(maxsize=8192)
def _prefix(field: int, length: int) -> bytes:
    """What precedes the bytes of a field in protobuf: its tag, and its length in groups of seven bits."""
    prefix = bytearray([field << 3 | 2])
    while length > 0x7F:
        prefix.append(length & 0x7F | 0x80)
        length >>= 7
    return bytes(prefix) + bytes([length])


def check_compression(compression: Compression) -> Compression:
    if compression not in ("none", "gzip", None):
        raise ValueError(f"compression must be 'none' or 'gzip', not {compression!r}")
    return compression


def batch_of(records: list[bytes], compression: Compression) -> bytes:
    """A serialized RecordBatch. As a message, it would have an object for each record and header."""
    data = b"".join(records)
    if compression == "gzip":
        return pb.RecordBatch(compressed=pb.CompressedRecords(
            codec=pb.CODEC_GZIP, data=gzip.compress(data, 1), record_count=len(records), uncompressed_bytes=len(data))).SerializeToString()
    return field_of(1, data) + pb.RecordBatch(record_count=len(records)).SerializeToString()
