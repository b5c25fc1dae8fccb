# SPDX-License-Identifier: Apache-2.0
"""Schemas and records that a seed determines.

A value has the JSON form of `encode`. Only Avro's bytes differ: they begin with `base64:`, so a client finds them without the schema.
"""

import base64
import dataclasses
import json
import random
import struct
from typing import Any, NamedTuple


class Float32(float):
    """Equals each number that rounds to the same 32 bits."""


NOT_FINITE = ["NaN", "Infinity", "-Infinity"]
BYTES = [base64.b64encode(each).decode() for each in (b"\0", b"\xff\xfe\0 raw", b"\4ab", bytes(range(200)))]
EDGES: dict[str, list[Any]] = {
    "boolean": [True, False],
    "int": [0, -1, 64, 2**31 - 1, -2**31],
    "long": [0, -1, 2**31, -2**40, 2**52 - 1, 2**63 - 1, -2**63],
    "float": [*map(Float32, (0.1, -0.0, 2.0**-149, 3.4028234663852886e38, 2.0**24)), *NOT_FINITE],
    "double": [0.1, -0.0, 5e-324, 1.7976931348623157e308, 1e21, *NOT_FINITE],
    "string": ["", "año", "\0\"\\\n\u2028", "\U0001f6f6" * 40],
    "bytes": [f"base64:{each}" for each in ("", *BYTES)],
}


class Sample(NamedTuple):
    value: Any
    message: str = ""


class Message(NamedTuple):
    """A Protobuf message's indexes, counted with and without the entry types of maps, and its field numbers."""

    with_entries: tuple[int, ...]
    without_entries: tuple[int, ...]
    numbers: set[int]


@dataclasses.dataclass
class Case:
    topic: str
    format: str
    text: str
    samples: list[Sample]
    # The texts that it refers to. A reference's name is also its subject.
    imports: dict[str, str] = dataclasses.field(default_factory=dict)
    # What a generated Java class sends: Avro with references inlined, and Protobuf with entry types spelled out.
    generated: str = ""
    descriptors: list[Any] = dataclasses.field(default_factory=list)
    messages: dict[str, Message] = dataclasses.field(default_factory=dict)

    def schema(self) -> dict[str, Any]:
        references = [{"name": name, "subject": name, "version": 1} for name in self.imports]
        return {"schemaType": self.format, "schema": self.text, "references": references}


def is_same(found: Any, written: Any) -> bool:
    """Floating-point numbers must have the same bits."""
    if isinstance(written, dict):
        return isinstance(found, dict) and found.keys() == written.keys() and all(is_same(found[key], written[key]) for key in written)
    if isinstance(written, list):
        return isinstance(found, list) and len(found) == len(written) and all(map(is_same, found, written))
    if isinstance(written, float):
        width = "f" if isinstance(written, Float32) else "d"
        return type(found) in (int, float) and struct.pack(width, found) == struct.pack(width, written)
    return type(found) is type(written) and found == (written.removeprefix("base64:") if isinstance(written, str) else written)


def avro_primitive(topic: str, kind: str) -> Case:
    return Case(topic, "AVRO", f'"{kind}"', [Sample(value) for value in EDGES[kind]], generated=f'"{kind}"')


def avro_type(chance: random.Random, name: str, depth: int) -> Any:
    primitive = chance.choice(list(EDGES))
    if depth == 0 or chance.random() < 0.4:
        return primitive
    inner = avro_type(chance, f"{name}x", depth - 1)
    return chance.choice([["null", primitive], {"type": "array", "items": inner}, {"type": "map", "values": inner},
                          {"type": "enum", "name": name, "symbols": ["A", "B", "C"]}, avro_record(chance, name, depth - 1)])


def avro_record(chance: random.Random, name: str, depth: int) -> dict[str, Any]:
    fields = [{"name": f"f{n}", "type": avro_type(chance, f"{name}{n}", depth)} for n in range(chance.randint(2, 5))]
    return {"type": "record", "name": name, "fields": fields}


def avro_value(chance: random.Random, kind: Any) -> Any:
    if isinstance(kind, str):
        return chance.choice(EDGES[kind])
    if isinstance(kind, list):
        return chance.choice([None, avro_value(chance, kind[1])])
    if kind["type"] == "array":
        return [avro_value(chance, kind["items"]) for _ in range(chance.randrange(3))]
    if kind["type"] == "map":
        return {f"k{n}": avro_value(chance, kind["values"]) for n in range(chance.randrange(3))}
    if kind["type"] == "enum":
        return chance.choice(kind["symbols"])
    return {field["name"]: avro_value(chance, field["type"]) for field in kind["fields"]}


def avro_case(chance: random.Random, topic: str, has_reference: bool) -> Case:
    part, event = avro_record(chance, f"{topic}.Part", 1), avro_record(chance, f"{topic}.Event", 2)
    inlined, referring = ({**event, "fields": [*event["fields"], {"name": "part", "type": kind}]} for kind in (part, part["name"]))
    return Case(topic, "AVRO", json.dumps(referring if has_reference else inlined), [Sample(avro_value(chance, inlined)) for _ in range(4)],
                {part["name"]: json.dumps(part)} if has_reference else {}, json.dumps(inlined))


def json_case(chance: random.Random, topic: str, has_reference: bool) -> Case:
    edges = {"integer": EDGES["long"], "number": [each for each in EDGES["double"] if each not in NOT_FINITE],
             "string": EDGES["string"], "boolean": EDGES["boolean"], "null": [None]}
    kinds = {f"f{n}": chance.choice(list(edges)) for n in range(chance.randint(2, 4))}
    properties = {name: {"type": kind} for name, kind in kinds.items()}
    part = {"type": "object", "properties": properties, "required": list(kinds), "additionalProperties": False}
    parts = {"type": "array", "items": {"$ref": f"{topic}.json"} if has_reference else part}

    def value() -> dict[str, Any]:
        return {name: chance.choice(edges[kind]) for name, kind in kinds.items()}

    return Case(topic, "JSON", json.dumps({**part, "title": topic, "properties": {**properties, "parts": parts}}),
                [Sample({**value(), "parts": [value() for _ in range(n)]}) for n in range(3)],
                {f"{topic}.json": json.dumps({"$id": f"{topic}.json", **part})} if has_reference else {})
