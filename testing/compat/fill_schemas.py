# SPDX-License-Identifier: Apache-2.0
"""The step of fill.py that fills the schema registry."""

from stored_cluster import StoredCluster
from writes import configure, create

# For each format: the topic's check, the name of a reference, the schema that it names, and the topic's schema.
SCHEMAS = {
    "avro": ("CONTENT", "Money", '{"type":"record","name":"Money","fields":[{"name":"cents","type":"int"}]}',
             '{"type":"record","name":"Order","fields":[{"name":"item","type":"string"},{"name":"price","type":"Money"}]}'),
    "protobuf": ("ID", "money.proto", 'syntax = "proto3"; message Money { int32 cents = 1; }',
                 'syntax = "proto3"; import "money.proto"; message Order { string item = 1; Money price = 2; }'),
    "json": ("PLAIN", "money.json", '{"type":"object","properties":{"cents":{"type":"integer"}}}',
             '{"type":"object","properties":{"item":{"type":"string"},"price":{"$ref":"money.json"}}}'),
}
DOCUMENT = {"item": "café", "price": {"cents": 250}}
IMPORTED_ID = 100
# Confluent's clients frame these in their own way. For each topic: the format, the schema, the message and a document.
FRAMED: dict[str, tuple[str, str, str, object]] = {
    "avro-bytes": ("AVRO", '"bytes"', "", "cmF3"),
    "protobuf-nested": ("PROTOBUF", 'syntax = "proto3"; message Order { map<string, int32> counts = 1; message Line { int32 n = 3; } }',
                        "Order.Line", {"n": 7}),
}
DOCUMENTS = {topic: DOCUMENT for topic in SCHEMAS} | {topic: each[-1] for topic, each in FRAMED.items()}
MESSAGES = {topic: message for topic, (_, _, message, _) in FRAMED.items() if message}
SETTINGS = {"mode": "SUBJECT_MODE_READONLY_OVERRIDE", "normalize": True, "validateFields": True, "validateNewSchemas": False,
            "validateRules": True}


def fill_schemas(cluster: StoredCluster) -> None:
    """A checked topic for each format, settings, an import, and deletes of both kinds."""
    api = cluster.api()
    api.call("SchemaService/UpdateSubjectConfig", config={"compatibility": "COMPATIBILITY_FULL"})
    for topic, (check, name, common, text) in SCHEMAS.items():
        kind, subject = f"SCHEMA_TYPE_{topic.upper()}", f"common/{topic}"
        api.call("SchemaService/RegisterSchema", subject=subject, schema={"type": kind, "text": common})
        api.call("SchemaService/RegisterSchema", subject=f"{topic}-value",
                 schema={"type": kind, "text": text, "references": [{"name": name, "subject": subject, "version": 1}],
                         "metadataJson": '{"properties":{"owner":"shop"}}'})
        create(cluster, topic)
        configure(api, topic, schemaValue=f"SCHEMA_CHECK_{check}")
        cluster.encode(topic, DOCUMENT)
    for topic, (kind, text, message, document) in FRAMED.items():
        api.call("SchemaService/RegisterSchema", subject=f"{topic}-value", schema={"type": f"SCHEMA_TYPE_{kind}", "text": text})
        create(cluster, topic)
        configure(api, topic, schemaValue="SCHEMA_CHECK_CONTENT")
        cluster.encode(topic, document, message)
    api.call("SchemaService/UpdateSubjectConfig", config=dict(SETTINGS, subject="common/avro"))
    api.call("SchemaService/UpdateSubjectConfig",
             config={"subject": "common/json", "mode": "SUBJECT_MODE_READONLY", "compatibilityPolicy": "COMPATIBILITY_POLICY_LENIENT"})
    api.call("SchemaService/ImportSchemas", configs=[{"subject": "imported", "compatibility": "COMPATIBILITY_NONE"}],
             versions=[{"subject": "imported", "version": 5, "schema": {"id": IMPORTED_ID, "text": '"int"'}}])
    for text in ('"string"', '"boolean"'):
        api.call("SchemaService/RegisterSchema", subject="imported", schema={"text": text})
    # The highest id then belongs to no version.
    for version, permanent in ((6, False), (7, False), (7, True)):
        api.call("SchemaService/DeleteSchema", subject="imported", version=version, permanent=permanent)
