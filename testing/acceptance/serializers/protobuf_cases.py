# SPDX-License-Identifier: Apache-2.0
"""Protobuf files with maps before, between and after nested messages. Siblings have the same field numbers, or none in common."""

import random
from typing import Any

from serializers.cases import BYTES, EDGES, Case, Message, Sample

# No value is a default, which JSON would leave out.
SCALARS: dict[str, list[Any]] = {
    **dict.fromkeys(("int32", "sint32", "sfixed32"), EDGES["int"][1:]),
    **dict.fromkeys(("int64", "sint64", "sfixed64"), [str(each) for each in EDGES["long"][1:]]),
    **dict.fromkeys(("uint32", "fixed32"), [1, 2**32 - 1]),
    **dict.fromkeys(("uint64", "fixed64"), [str(2**53 + 1), str(2**64 - 1)]),
    "float": EDGES["float"], "double": EDGES["double"], "bool": [True], "string": EDGES["string"][1:], "bytes": BYTES,
}


def field(name: str, number: int, kind: str, is_repeated: bool = False) -> dict[str, Any]:
    typed = {"type": f"TYPE_{kind.upper()}"} if kind in SCALARS else {"type": "TYPE_MESSAGE", "typeName": kind}
    return {"name": name, "jsonName": name, "number": number, "label": "LABEL_REPEATED" if is_repeated else "LABEL_OPTIONAL", **typed}


def field_text(each: dict[str, Any]) -> str:
    kind = each.get("typeName") or each["type"].removeprefix("TYPE_").lower()
    return f"{'repeated ' * (each['label'] == 'LABEL_REPEATED')}{kind} {each['name']} = {each['number']};"


def message_text(message: dict[str, Any], spells_entries: bool) -> str:
    lines = ["option map_entry = true;"] if "options" in message else []
    maps = [each for each in message["field"] if each["name"].startswith("map") and not spells_entries]
    lines += [field_text(each) for each in message["field"] if each not in maps]
    for nested in message.get("nestedType", []):
        if "options" in nested and not spells_entries:
            lines.append("map<string, int32> {name} = {number};".format(**maps.pop(0)))
        else:
            lines.append(message_text(nested, spells_entries))
    return "\n".join([f"message {message['name']} {{", *lines, "}"])


def file_text(file: dict[str, Any], spells_entries: bool = False) -> str:
    return "\n".join(['syntax = "proto3";', f"package {file['package']};", *(f'import "{name}";' for name in file.get("dependency", [])),
                      *(message_text(each, spells_entries) for each in file["messageType"])])


class Messages:
    """Draws the messages of one file, each with a record."""

    def __init__(self, chance: random.Random, imported: list[str]) -> None:
        self.chance = chance
        self.values = {**SCALARS, **{name: [{"code": 7}] for name in imported}}
        # Two sets of fields, by number.
        self.layouts = [dict(enumerate([chance.choice(["float", "double"]), *chance.sample(list(SCALARS), 2), *imported], first))
                        for first in (1, 5)]
        self.places: dict[str, Message] = {}
        self.samples: list[Sample] = []

    def draw(self, name: str, with_entries: tuple[int, ...], without_entries: tuple[int, ...], children: int) -> dict[str, Any]:
        chance, short = self.chance, name.split(".")[-1]
        fields = []
        value: dict[str, Any] = {}
        for number, kind in chance.choice(self.layouts).items():
            key, is_repeated = f"{short.lower()}f{number}", number % 3 == 0
            fields.append(field(key, number, kind, is_repeated))
            value[key] = self.values[kind] if is_repeated else chance.choice(self.values[kind])
        nested: list[Any] = []
        for n in range(children + 1):
            if children and chance.random() < 0.6:
                fields.append(field(f"map{n}", 10 + n, f".{name}.Map{n}Entry", True))
                nested.append({"name": f"Map{n}Entry", "field": [field("key", 1, "string"), field("value", 2, "int32")],
                               "options": {"mapEntry": True}})
                value[f"map{n}"] = {"a": -1, "b": 2}
            if n < children:
                below = chance.choice([0, 0, 2]) if len(with_entries) == 1 else 0
                nested.append(self.draw(f"{name}.{short}{n}", (*with_entries, len(nested)), (*without_entries, n), below))
        self.places[name] = Message(with_entries, without_entries, {each["number"] for each in fields})
        self.samples.append(Sample(value, name))
        return {"name": short, "field": fields, "nestedType": nested}


def protobuf_case(chance: random.Random, topic: str, has_reference: bool) -> Case:
    part: dict[str, Any] = {"name": f"{topic}/part.proto", "package": f"common{topic}", "syntax": "proto3",
                            "messageType": [{"name": "Part", "field": [field("code", 1, "int32")]}]}
    imports = [part] if has_reference else []
    messages = Messages(chance, [f".{each['package']}.Part" for each in imports])
    top = [messages.draw(f"{topic}.M{n}", (n,), (n,), children) for n, children in enumerate(chance.sample([0, 3], 2))]
    file = {"name": f"{topic}.proto", "package": topic, "syntax": "proto3", "dependency": [each["name"] for each in imports],
            "messageType": top}
    return Case(topic, "PROTOBUF", file_text(file), sorted(messages.samples, key=lambda sample: sample.message),
                {each["name"]: file_text(each) for each in imports}, file_text(file, True), [*imports, file], messages.places)
