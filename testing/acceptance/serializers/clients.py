# SPDX-License-Identifier: Apache-2.0
"""The writers and readers. Each outside client is one process, which answers a line of JSON with a line of JSON.

A request has the case, and the `message` if it is Protobuf.
- To write, it has `value`, `inHeader`, and the `mode` of finding the id, one of MODES. The writer has no cached ids.
  The answer has `data` and perhaps `header`, in base64.
- To read, it has `data` and perhaps `header`. The answer has `value` and perhaps `message`.
A failure's answer has `error`.
"""

import json
import select
import subprocess
import urllib.error
from typing import Any, Callable, NamedTuple, Sequence

from cluster import TOP, demand
from kafka_cluster import KafkaCluster
from kafka_jars import compiled, java
from languages import tool
from schema_clients import converter_jars, install_packages

PROGRAMS = TOP / "testing/acceptance/serializers"
HEADER = "__value_schema_id"
STAND_IN = "java-stand-in"
MODES = ("latest", "register", "look-up", "normalize")
Json = dict[str, Any]


class Client(NamedTuple):
    name: str
    ask: Callable[[Json], Json]
    formats: tuple[str, ...] = ("AVRO", "PROTOBUF", "JSON")
    modes: tuple[str, ...] = ("register", "look-up", "latest")
    writes_headers: bool = False


def program(cluster: KafkaCluster, name: str, command: Sequence[object]) -> Callable[[Json], Json]:
    log = cluster.directory / f"{name}.err"
    with log.open("wb") as errors:
        process = subprocess.Popen([*map(str, command), f"http://127.0.0.1:{cluster.http[1]}"], encoding="utf-8",
                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors)
    cluster.helpers.append(process)

    def ask(request: Json) -> Json:
        assert process.stdin and process.stdout
        print(json.dumps(request), file=process.stdin, flush=True)
        line = process.stdout.readline() if select.select([process.stdout], [], [], 120)[0] else ""
        demand(line, f"{name} does not answer; see {log}")
        return dict(json.loads(line))

    return ask


def ask_broker(cluster: KafkaCluster, request: Json) -> Json:
    """A read may have `reading`, which settles an ambiguous record."""
    try:
        if "mode" in request:
            target = {"topic": request["topic"], "messageName": request["message"]}
            document = json.dumps(request["value"]).replace('"base64:', '"')
            return {"data": cluster.call("SchemaService/Encode", {**target, "json": [document]})["data"][0]}
        record = {"value": request["data"], "headers": [{"key": HEADER, "value": request["header"]}] if "header" in request else []}
        choice = {"messageName": request["reading"]} if "reading" in request else {}
        answer = cluster.call("SchemaService/Decode", {**choice, "records": [record]})
    except urllib.error.HTTPError as refusal:
        return {"error": refusal.read().decode()}
    decoded = answer["records"][0].get("value", {"error": "the record names no schema"})
    if decoded.get("error"):
        return {"error": decoded["error"]}
    return {"value": json.loads(decoded["json"]), "message": decoded.get("messageName", "")}


def start(cluster: KafkaCluster) -> list[Client]:
    packages, python = install_packages()
    node = [tool("node", "Node 26 or newer"), PROGRAMS / "with-node.js", packages]
    class_path = compiled(cluster.directory, converter_jars(), "serializers/WithJava.java")
    return [Client("almadia", lambda request: ask_broker(cluster, request), modes=("latest",)),
            Client("python", program(cluster, "python", [python, PROGRAMS / "python_client.py"]), writes_headers=True),
            Client("node", program(cluster, "node", [*node, "confluent"]), writes_headers=True),
            # Its look-up sends no references.
            Client("kafkajs", program(cluster, "kafkajs", [*node, "kafkajs"]), modes=("register", "latest")),
            Client("java", program(cluster, "java", java(class_path, "WithJava")), ("AVRO",)),
            Client(STAND_IN, program(cluster, STAND_IN, [python, PROGRAMS / "java_stand_in.py"]), ("PROTOBUF",), MODES, True)]
