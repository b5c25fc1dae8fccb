# SPDX-License-Identifier: Apache-2.0
"""A stand-in for Confluent's Java Protobuf serializer and deserializer, which are not on Maven Central.

It follows `AbstractKafkaProtobufSerializer` and `ProtobufSchema.toMessageIndexes` of 8.3.1: it sends a text that spells out the entry
types of maps, and it counts the messages that a text spells out. clients.py describes the requests.
"""

import io
import json
import re
import sys
import urllib.request
from base64 import b64decode
from typing import Any

from confluent_kafka.schema_registry.serde import SchemaId
from google.protobuf import json_format
from python_client import message_class, serve


def call(path: str, body: object = None) -> Any:
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(sys.argv[1] + path, data, {"content-type": "application/vnd.schemaregistry.v1+json"})
    with urllib.request.urlopen(request, timeout=60) as reply:
        return json.load(reply)


def indexes_in(text: str) -> dict[str, list[int]]:
    """By full name. In the generated schemas, only messages have braces."""
    scope = re.findall(r"package (\w+);", text)
    found: dict[str, list[int]] = {}
    place = [0]
    for name in re.findall(r"message (\w+)\s*\{|\}", text):
        if name:
            scope.append(name)
            found[".".join(scope)] = place
            place = [*place, 0]
        else:
            scope.pop()
            place = [*place[:-2], place[-2] + 1]
    return found


def write(request: dict[str, Any]) -> dict[str, Any]:
    subject, own = f"/subjects/{request['topic']}-value", {**request["schema"], "schema": request["generated"]}
    if request["mode"] == "latest":
        version = call(f"{subject}/versions/latest")
    elif request["mode"] == "normalize":
        # With normalize.schemas, it counts no entry types.
        version = {**call(f"{subject}/versions?normalize=true", own), **request["schema"]}
    elif request["mode"] == "register":
        version = {**own, **call(f"{subject}/versions?normalize=false", own)}
    else:
        # After a look-up, it counts in its own text.
        version = {**call(f"{subject}?normalize=false&deleted=false", own), **own}
    frame = SchemaId("PROTOBUF", version["id"], version["guid"], indexes_in(version["schema"])[request["message"]])
    payload = json_format.ParseDict(request["value"], message_class(request, request["message"])()).SerializeToString()
    return {"data": payload, "header": frame.guid_to_bytes()} if request["inHeader"] else {"data": frame.id_to_bytes() + payload}


def read(request: dict[str, Any]) -> dict[str, Any]:
    frame = SchemaId("PROTOBUF")
    payload = frame.from_bytes(io.BytesIO(b64decode(request.get("header", "")) + b64decode(request["data"]))).read()
    text = call(f"/schemas/guids/{frame.guid}" if frame.guid else f"/schemas/ids/{frame.id}")["schema"]
    name = {tuple(indexes): name for name, indexes in indexes_in(text).items()}[tuple(frame.message_indexes)]
    return {"value": json_format.MessageToDict(message_class(request, name).FromString(payload)), "message": name}


if __name__ == "__main__":
    serve(write, read)
