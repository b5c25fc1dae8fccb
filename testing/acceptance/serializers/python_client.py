# SPDX-License-Identifier: Apache-2.0
"""Confluent's Python serializers. clients.py describes the requests."""

import json
import math
import sys
from base64 import b64decode, b64encode
from typing import Any, Callable

from confluent_kafka.schema_registry import Schema, SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory

HEADER = "__value_schema_id"
WRITING, READING = (SchemaRegistryClient({"url": sys.argv[1]}) for _ in range(2))
POOLS: dict[str, Any] = {}
Json = dict[str, Any]


def message_class(request: Json, name: str) -> Any:
    if request["topic"] not in POOLS:
        pool = POOLS[request["topic"]] = descriptor_pool.DescriptorPool()
        for file in request["descriptors"]:
            pool.AddSerializedFile(json_format.ParseDict(file, descriptor_pb2.FileDescriptorProto()).SerializeToString())
    return message_factory.GetMessageClass(POOLS[request["topic"]].FindMessageTypeByName(name))


def convert(value: Any, leaf: Callable[[Any], Any]) -> Any:
    if isinstance(value, dict):
        return {key: convert(each, leaf) for key, each in value.items()}
    return [convert(each, leaf) for each in value] if isinstance(value, list) else leaf(value)


def from_json(value: Any) -> Any:
    if isinstance(value, str) and value.startswith("base64:"):
        return b64decode(value.removeprefix("base64:"))
    return float(value) if value in ("NaN", "Infinity", "-Infinity") else value


def to_json(value: Any) -> Any:
    if isinstance(value, bytes):
        return b64encode(value).decode()
    return json.dumps(value) if isinstance(value, float) and not math.isfinite(value) else value


def write(request: Json) -> Json:
    WRITING.clear_caches()
    config = {"auto.register.schemas": request["mode"] == "register", "use.latest.version": request["mode"] == "latest"}
    if request["inHeader"]:
        config["schema.id.serializer"] = header_schema_id_serializer
    schema, context = Schema.from_dict(request["schema"]), SerializationContext(request["topic"], MessageField.VALUE, {})
    if schema.schema_type == "PROTOBUF":
        kind = message_class(request, request["message"])
        data = ProtobufSerializer(kind, WRITING, config)(json_format.ParseDict(request["value"], kind()), context)
    elif schema.schema_type == "AVRO":
        serializer = AvroSerializer(WRITING, schema if schema.references else schema.schema_str, conf=config)
        data = serializer(convert(request["value"], from_json), context)
    else:
        data = JSONSerializer(schema, WRITING, conf=config)(request["value"], context)
    return {"data": data, "header": context.headers[HEADER]} if request["inHeader"] else {"data": data}


def read(request: Json) -> Json:
    headers = {HEADER: b64decode(request["header"])} if "header" in request else {}
    record = b64decode(request["data"]), SerializationContext(request["topic"], MessageField.VALUE, headers)
    if request["message"]:
        # This deserializer follows the indexes, but then parses into the class that it was given.
        message = ProtobufDeserializer(message_class(request, request["message"]), schema_registry_client=READING)(*record)
        return {"value": json_format.MessageToDict(message), "message": message.DESCRIPTOR.full_name}
    is_avro = request["schema"]["schemaType"] == "AVRO"
    return {"value": (AvroDeserializer(READING) if is_avro else JSONDeserializer(None, schema_registry_client=READING))(*record)}


def serve(writer: Callable[[Json], Json], reader: Callable[[Json], Json]) -> None:
    for request in map(json.loads, sys.stdin):
        try:
            answer = writer(request) if "mode" in request else reader(request)
        except Exception as problem:
            answer = {"error": f"{type(problem).__name__}: {problem}"}
        print(json.dumps(convert(answer, to_json)), flush=True)


if __name__ == "__main__":
    serve(write, read)
