# SPDX-License-Identifier: Apache-2.0
"""Turns JSON into keys and values with the schema registry, and back."""

from typing import Any, Iterable, NamedTuple, Sequence

from . import errors
from ._connection import Connection
from ._records import Record
from ._steps import Steps
from .v1 import schema_service_pb2 as pb

PART_ITEMS_MAX = 10_000
# A quarter of what a broker takes, so that most answers are whole.
PART_BYTES_MAX = 1 << 20
FRAME_BYTES = 5


class DecodedData(NamedTuple):
    """A key or value that names a schema."""

    schema_id: int
    json: str | None
    error: str | None
    """Why `json` is None."""
    message_name: str | None = None
    """The full name of the Protobuf message."""


class DecodedRecord(NamedTuple):
    """A part is None if it names no schema."""

    key: DecodedData | None
    value: DecodedData | None


def encode_all(connection: Connection, request: pb.EncodeRequest, documents: Iterable[str | DecodedData]) -> Steps[list[bytes]]:
    items = _list_of((str, DecodedData), documents, "documents must be a list of JSON texts: use [json.dumps(document)]")
    texts = _list_of(str, (getattr(each, "json", each) for each in items), "a document was not decoded: send its record's bytes instead")
    is_schema_named = request.version or request.schema_id
    origins = [pb.DocumentOrigin(schema_id=0 if is_schema_named else getattr(each, "schema_id", 0),
                                 message_name=getattr(each, "message_name", None)) for each in items] if items != texts else []
    sizes = [len(text.encode()) for text in texts]
    data: list[bytes] = []
    while True:
        part = slice(len(data), _end_of_part(sizes, len(data)))
        request.json[:] = texts[part]
        request.origins.CopyFrom(pb.DocumentOrigins(items=origins[part]))
        try:
            answer = yield from connection.call("SchemaService/Encode", request, pb.EncodeResponse)
        except errors.AlmadiaError as error:
            if "record" in error.metadata:
                error.metadata["record"] = str(int(error.metadata["record"]) + len(data))
            raise
        _check_progress(len(answer.data), len(request.json))
        data += answer.data
        if len(data) == len(texts):
            return data
        request.version = answer.version


def decode_all(connection: Connection, given: Iterable[Record], message_name: str) -> Steps[list[DecodedRecord]]:
    records = _list_of(Record, given, "records must be a list of the records that were read")
    results: dict[int, DecodedRecord] = {}
    for topic in dict.fromkeys(record.topic for record in records):
        places = [at for at, record in enumerate(records) if record.topic == topic]
        messages = [records[at]._message for at in places]
        sizes = [message.ByteSize() for message in messages]
        decoded: list[DecodedRecord] = []
        while len(decoded) < len(messages):
            part = messages[len(decoded):_end_of_part(sizes, len(decoded))]
            decoded += yield from _decode_part(connection, pb.DecodeRequest(topic=topic, records=part, message_name=message_name))
        results.update(zip(places, decoded))
    return [results[at] for at in range(len(records))]


def _decode_part(connection: Connection, request: pb.DecodeRequest) -> Steps[list[DecodedRecord]]:
    try:
        answer = yield from connection.call("SchemaService/Decode", request, pb.DecodeResponse)
    except errors.AlmadiaError as error:
        # A topic can hold a record that fits into no request.
        if len(request.records) > 1 or error.reason != "BATCH_TOO_LARGE":
            raise
        return [DecodedRecord(None, DecodedData(0, None, error.message))]
    _check_progress(len(answer.records), len(request.records))
    return [DecodedRecord(_data_of(each.key) if each.HasField("key") else None, _data_of(each.value) if each.HasField("value") else None)
            for each in answer.records]


def _data_of(data: pb.DecodedData) -> DecodedData:
    return DecodedData(data.schema_id, data.json or None, data.error or None, data.message_name or None)


def _list_of(kind: type | tuple[type, ...], given: Any, advice: str) -> list[Any]:
    # A string or a dict would be taken apart into its characters or keys.
    items = None if isinstance(given, (str, bytes, dict)) or not isinstance(given, Iterable) else list(given)
    if items is None or not all(isinstance(item, kind) for item in items):
        raise TypeError(advice)
    return items


def _end_of_part(sizes: Sequence[int], start: int) -> int:
    """The end of the items that go into one request. A large item goes alone."""
    end, total = min(len(sizes), start + PART_ITEMS_MAX), 0
    for at in range(start, end):
        total += sizes[at] + FRAME_BYTES
        if at > start and total > PART_BYTES_MAX:
            return at
    return end


def _check_progress(answered: int, asked: int) -> None:
    if answered > asked or (asked and not answered):
        raise errors.make(f"The server gave {answered} results for {asked} items", "INTERNAL", "INTERNAL", outcome="NOT_APPLIED")
