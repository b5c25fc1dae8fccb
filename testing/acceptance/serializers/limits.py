# SPDX-License-Identifier: Apache-2.0
"""The only excuses for a record that is not read as it was written.

A limit follows from the named place in a client's source, and the client has it with Confluent's registry too.
"""

from base64 import b64decode
from typing import Any, NamedTuple

from serializers.cases import Case, Sample, is_same
from serializers.clients import Json

JAVASCRIPT = ("node", "kafkajs")


class Write(NamedTuple):
    case: Case
    sample: Sample
    writer: str
    mode: str
    # Whether Confluent's registry would hold a text that spells out the entry types of maps: a descriptor's, or a Java class's.
    spells_entries: bool

    def indexes(self, client: str) -> tuple[int, ...]:
        """The message's indexes as the client counts them with Confluent's registry."""
        place = self.case.messages[self.sample.message]
        return place.with_entries if self.spells_entries and client != "node" else place.without_entries


def leaves(value: Any) -> list[Any]:
    if isinstance(value, (dict, list)):
        return [leaf for each in (value.values() if isinstance(value, dict) else value) for leaf in leaves(each)]
    return [value]


def has_large_integer(value: Any) -> bool:
    return any(isinstance(leaf, int) and abs(leaf) >= 2**53 for leaf in leaves(value))


def is_negative_zero(value: Any) -> bool:
    return isinstance(value, float) and is_same(value, -0.0)


def cannot_write(write: Write) -> str | None:
    """Such a write is not tried."""
    case, value, writer = write.case, write.sample.value, write.writer
    if writer in JAVASCRIPT and has_large_integer(value):
        return "JavaScript's numbers have 53 bits (avsc's LongType, JSON.parse)"
    if writer in JAVASCRIPT and case.format == "JSON" and any(map(is_negative_zero, leaves(value))):
        return "JavaScript writes -0.0 as 0 (JSON.stringify)"
    if writer == "kafkajs" and write.mode == "register" and case.text.startswith('"'):
        return "KafkaJS registers only named Avro types (AvroHelper.validate)"
    if writer == "kafkajs" and case.messages and write.indexes(writer) != (0,):
        return "KafkaJS knows no message indexes (ProtoSchema)"
    if writer == "python" and write.mode == "latest" and case.messages and len(write.indexes(writer)) > 1:
        return "Python finds no nested message in the latest version (ProtobufSerializer)"
    return None


def cannot_read(write: Write, record: Json, reader: str, answer: Json) -> str | None:
    case, error, size = write.case, answer.get("error", ""), len(b64decode(record["data"]))
    if reader in ("kafkajs", "java") and "header" in record:
        return "KafkaJS and Java 7.0 read no id from a header (decode, getByteBuffer)"
    if reader in JAVASCRIPT and has_large_integer(write.sample.value) and (not error if case.format == "JSON" else "precision" in error):
        return "JavaScript's numbers have 53 bits (avsc's LongType, JSON.parse)"
    if reader == "python" and size <= 5 and "6 bytes or more" in error:
        return "Python refuses Avro records of under 6 bytes (AvroDeserializer)"
    if reader == "node" and size == 0 and answer == {"value": None}:
        return "Node reads an empty record as null (AvroDeserializer)"
    if case.text == '"bytes"' and "kafkajs" in (write.writer, reader) and reader != "almadia":
        return "KafkaJS gives the schema bytes a length, and Confluent's clients do not (SchemaRegistry.encode)"
    return cannot_read_protobuf(write, reader, answer) if case.messages and reader != "almadia" else None


def cannot_read_protobuf(write: Write, reader: str, answer: Json) -> str | None:
    sent = write.indexes(write.writer)
    if write.writer == "kafkajs" or (reader == "kafkajs" and sent != (0,)):
        return "KafkaJS knows no message indexes (ProtoSchema)"
    is_lost = "IndexError" in answer.get("error", "") and all(sent != each.with_entries for each in write.case.messages.values())
    if write.writer != "almadia" and sent != write.indexes(reader) and (reader != "python" or is_lost):
        return "Node does not count the entry types that a schema spells out, and the others do (toIndex, toNestedMessageDesc)"
    return None


def is_not_found(write: Write, answer: Json) -> bool:
    """Whether a look-up failed in a file whose messages the clients count differently."""
    is_disputed = any(each.with_entries != each.without_entries for each in write.case.messages.values())
    return write.mode == "look-up" and is_disputed and "404" in answer.get("error", "")


def has_no_common_indexes(write: Write) -> bool:
    """Whether Node or Java would misread the message, whatever `encode` wrote."""
    return bool(write.case.messages) and write.indexes("node") != write.indexes("java")


def is_ambiguous(write: Write, frame: bytes) -> bool:
    """Whether another writer makes the same bytes of another record. The frame is the header, if any, and the value."""
    body = frame[17 if frame[0] else 5:]
    if write.case.text == '"bytes"':
        return write.writer == "kafkajs" or (len(body) > 0 and body[0] == 2 * (len(body) - 1))
    if not write.case.messages or write.writer in ("almadia", "kafkajs"):
        return False
    sent = tuple(byte // 2 for byte in body[1:1 + body[0] // 2])
    numbers = write.case.messages[write.sample.message].numbers
    return any(sent in (other.with_entries, other.without_entries) and numbers <= other.numbers
               for name, other in write.case.messages.items() if name != write.sample.message)
