# SPDX-License-Identifier: Apache-2.0
"""Records as programs write and read them."""

import functools
import gzip
from typing import Iterable, Iterator, Literal, Mapping, NamedTuple

from .v1 import record_pb2 as pb

Data = bytes | str | None
"""Text is sent as UTF-8."""
Headers = Mapping[str, Data] | Iterable[tuple[str, Data]]
Compression = Literal["none", "gzip"]


class TopicPartition(NamedTuple):
    topic: str
    partition: int


class Record:
    """A record that was read."""

    __slots__ = ("topic", "partition", "offset", "_message", "_append_time_ms")

    def __init__(self, topic: str, partition: int, offset: int, message: pb.Record, append_time_ms: int) -> None:
        self.topic = topic
        self.partition = partition
        self.offset = offset
        self._message = message
        self._append_time_ms = append_time_ms

    @property
    def key(self) -> bytes | None:
        return self._message.key or (b"" if self._message.HasField("key") else None)

    @property
    def value(self) -> bytes | None:
        """None is a tombstone."""
        return self._message.value or (b"" if self._message.HasField("value") else None)

    @property
    def headers(self) -> list[tuple[str, bytes | None]]:
        return [(header.key, header.value or (None if header.value_is_null else b"")) for header in self._message.headers]

    @property
    def timestamp_ms(self) -> int:
        """The producer's timestamp, or else the time of the append."""
        return self._message.timestamp_ms or self._append_time_ms

    def __repr__(self) -> str:
        return f"Record({self.topic!r}, partition={self.partition}, offset={self.offset}, key={self.key!r}, value={self.value!r})"


def records_of(topic: str, partition: int, batches: Iterable[pb.StoredBatch]) -> Iterator[Record]:
    for batch in batches:
        first, append_time_ms = batch.first_offset, batch.append_time_ms
        offsets = [first + delta for delta in batch.offset_deltas] or range(first, first + batch.record_count)
        for offset, message in zip(offsets, batch.records.records[:]):
            yield Record(topic, partition, offset, message, append_time_ms)


def encode(data: Data) -> bytes | None:
    if isinstance(data, str):
        return data.encode()
    if data is None or isinstance(data, bytes):
        return data
    raise TypeError(f"keys and values are bytes, str or None, not {type(data).__name__}: serialize them first")


def serialize(value: Data, key: Data, headers: Headers, timestamp_ms: int, record_id: Data) -> bytes:
    """A RecordSet of one record. Joined, such strings are a RecordSet of all their records."""
    key = key if type(key) is bytes else encode(key)
    value = value if type(value) is bytes else encode(value)
    # Joined fields are a message too. This is several times faster than a message object for each record.
    fields = b"" if key is None else _prefix(1, len(key)) + key
    if timestamp_ms or record_id or headers:
        rest = pb.Record(timestamp_ms=timestamp_ms, record_id=encode(record_id))
        for name, data in headers.items() if isinstance(headers, Mapping) else headers or ():
            rest.headers.add(key=name, value=encode(data), value_is_null=data is None)
        fields += rest.SerializeToString()
    if value is None:
        return _prefix(1, len(fields)) + fields
    fields += _prefix(2, len(value))
    return _prefix(1, len(fields) + len(value)) + fields + value


@functools.lru_cache(maxsize=8192)
def _prefix(field: int, length: int) -> bytes:
    """What precedes the bytes of a field in protobuf: its tag, and its length in groups of seven bits."""
    prefix = bytearray([field << 3 | 2])
    while length > 0x7F:
        prefix.append(length & 0x7F | 0x80)
        length >>= 7
    return bytes(prefix) + bytes([length])


def batch_of(records: list[bytes], compression: Compression) -> pb.RecordBatch:
    data = b"".join(records)
    if compression == "gzip":
        return pb.RecordBatch(compressed=pb.CompressedRecords(
            codec=pb.CODEC_GZIP, data=gzip.compress(data, 1), record_count=len(records), uncompressed_bytes=len(data)))
    batch = pb.RecordBatch(record_count=len(records))
    batch.records.MergeFromString(data)
    return batch
