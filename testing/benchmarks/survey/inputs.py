# SPDX-License-Identifier: Apache-2.0
"""The records that the rows write: flat orders, as files in several forms, and their schemas."""

import functools
import json
import pathlib
import random
from typing import Literal

Form = Literal["keyed", "values", "json", "csv"]

SMALL = 100
HEADERS = {"trace": "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01", "type": "order"}
DIFFERENT_ORDERS = 1000
# The type of each field in Avro, Protobuf and JSON Schema.
WHOLE, TEXT = ("long", "int64", "integer"), ("string", "string", "string")
FIELDS = {"id": WHOLE, "customer": TEXT, "item": TEXT, "quantity": WHOLE, "price": ("double", "double", "number"),
          "paid": ("boolean", "bool", "boolean")}
SCHEMAS = {
    "avro": json.dumps({"type": "record", "name": "Order", "fields": [{"name": name, "type": types[0]} for name, types in FIELDS.items()]}),
    "protobuf": 'syntax = "proto3"; message Order { %s }' % " ".join(
        f"{types[1]} {name} = {number};" for number, (name, types) in enumerate(FIELDS.items(), 1)),
    "json": json.dumps({"type": "object", "required": list(FIELDS),
                        "properties": {name: {"type": types[2]} for name, types in FIELDS.items()}}),
}


def order(chance: random.Random, size: int) -> dict[str, object]:
    """Its JSON has about `size` bytes. A note fills a large one."""
    fields = {"id": chance.randrange(10**7), "customer": f"customer-{chance.randrange(1000)}", "item": f"widget-{chance.randrange(100)}",
              "quantity": chance.randrange(9), "price": chance.randrange(10_000) / 100, "paid": chance.random() < 0.7}
    words = [f"w{chance.randrange(10_000):04}" for _ in range((size - SMALL) // len("w0000 "))]
    return fields | {"note": " ".join(words)} if words else fields


@functools.cache
def file(directory: pathlib.Path, form: Form, count: int, size: int) -> pathlib.Path:
    """Record number N has the key key-N, in the forms that have keys."""
    chance = random.Random(1)
    orders = [order(chance, size) for _ in range(min(count, DIFFERENT_ORDERS))]
    texts = [",".join(map(str, each.values())) if form == "csv" else json.dumps(each, separators=(",", ":")) for each in orders]
    line = {"keyed": "key-{0}\t{1}\n", "json": '{{"key":"key-{0}","value":{1}}}\n'}.get(form, "{1}\n")
    path = directory / f"{form}-{count}-{size}"
    with path.open("w") as out:
        if form == "csv":
            print(*orders[0], sep=",", file=out)
        out.writelines(line.format(number, texts[number % len(texts)]) for number in range(count))
    return path
