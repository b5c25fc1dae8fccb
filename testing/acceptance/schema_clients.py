# SPDX-License-Identifier: Apache-2.0
"""Outside clients of Confluent's registry API. The first run fetches them.

The programs in schema-programs take `URLS BOOTSTRAP write TOPIC...`, or `URLS BOOTSTRAP COUNT TOPIC...` to read.
A topic's name ends with its format. For line N of its input, a writer registers version N of each topic's schema, writes the record
{"n": N, "fN": "año"}, and prints `written TOPIC N ID`. A reader prints `read TOPIC N año` for COUNT records.
"""

import os
import pathlib
import textwrap
from typing import NamedTuple

from cluster import TOP, demand, free_ports
from kafka_cluster import KafkaCluster, Program, wait_for
from kafka_connect import CONNECT_VERSION
from kafka_jars import CACHE, LOGGER, artifact, compiled, jars, java
from languages import run, tool

PROGRAMS = TOP / "testing/acceptance/schema-programs"
NPM = ["@confluentinc/schemaregistry@1.10.1", "@kafkajs/confluent-schema-registry@4.1.0", "kafkajs@2.2.4"]
CONDA = ["python-confluent-kafka=2.14.0", "python=3.12", "attrs", "authlib", "cachetools", "certifi", "fastavro",
         "googleapis-common-protos", "httpx", "jsonschema", "orjson", "protobuf", "requests"]
# Confluent's jars are not on Maven Central. These two contain its client 7.5.3 and its converter 7.0.1.
FLINK = "org.apache.flink:flink-sql-avro-confluent-registry:2.2.0"
PULSAR = "org.apache.pulsar:kafka-connect-avro-converter-shaded:2.10.2"
CONVERTER = "org.apache.pulsar.kafka.shade.io.confluent.connect.avro.AvroConverter"
GUAVA = "com.google.guava:guava:31.0.1-jre"
FORMATS = ("avro", "protobuf", "json")


class Client(NamedTuple):
    name: str
    command: list[object]
    formats: tuple[str, ...] = FORMATS

    def topics(self) -> list[str]:
        return [f"{self.name}-{each}" for each in self.formats]


def converter_jars() -> str:
    return os.pathsep.join([
        jars(LOGGER, artifact("connect-runtime", CONNECT_VERSION), artifact("connect-file", CONNECT_VERSION), GUAVA),
        jars(PULSAR, transitive=False)])


def install_packages() -> tuple[pathlib.Path, pathlib.Path]:
    """Returns the folder of the Node clients, and the interpreter that has the Python client."""
    packages, python = CACHE / "schema-clients-npm", CACHE / "schema-clients-python"
    if not (packages / "node_modules/.package-lock.json").exists():
        run("npm", "--prefix", packages, "install", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error", *NPM)
    if not (python / "bin/python").exists():
        run(tool("micromamba", "see tools/install"), "create", "-y", "-q", "-p", python, "-c", "conda-forge", *CONDA)
    return packages, python / "bin/python"


def install(directory: pathlib.Path) -> list[Client]:
    packages, python = install_packages()
    node = [tool("node", "Node 26 or newer"), PROGRAMS / "with-node.js", packages]
    libraries = os.pathsep.join([jars(LOGGER, artifact("kafka-clients")), jars(FLINK, transitive=False)])
    class_path = compiled(directory, libraries, "schema-programs/WithJava.java")
    return [Client("node", [*node, "confluent"]),
            Client("kafkajs", [*node, "kafkajs"]),
            Client("python", [python, "-u", "-X", "utf8", PROGRAMS / "with_python.py"]),
            Client("java", [*java(class_path, "-Dfile.encoding=UTF-8", "-Dstdout.encoding=UTF-8", "WithJava")], ("avro",))]


class AvroCopy:
    """A Connect worker with Confluent's Avro converter. It copies the lines of a file through a topic."""

    TOPIC = "lines"

    def __init__(self, cluster: KafkaCluster) -> None:
        self.cluster = cluster
        self.source = cluster.directory / "input.txt"
        self.source.write_text("".join(f"line {number}\n" for number in range(100)))
        self.class_path = converter_jars()

    def settings(self, name: str, text: str) -> pathlib.Path:
        file: pathlib.Path = self.cluster.directory / f"{name}.properties"
        file.write_text(textwrap.dedent(text))
        return file

    def start(self, name: str, urls: str, has_source: bool) -> Program:
        worker = self.settings("worker", f"""\
            bootstrap.servers={self.cluster.bootstrap()}
            listeners=http://127.0.0.1:{free_ports(1)[0]}
            offset.storage.file.filename={name}.offsets
            plugin.discovery=service_load
            key.converter=org.apache.kafka.connect.storage.StringConverter
            value.converter={CONVERTER}
            value.converter.schema.registry.url={urls}
            """)
        source = self.settings("source", f"""\
            name=source
            connector.class=FileStreamSource
            file={self.source}
            topic={self.TOPIC}
            transforms=wrap
            transforms.wrap.type=org.apache.kafka.connect.transforms.HoistField$Value
            transforms.wrap.field=text
            """)
        sink = self.settings("sink", f"name={name}\nconnector.class=FileStreamSink\nfile={name}.txt\ntopics={self.TOPIC}\n")
        connectors = [source, sink] if has_source else [sink]
        return self.cluster.spawn(name, java(self.class_path, "org.apache.kafka.connect.cli.ConnectStandalone", worker, *connectors))

    def finish(self, worker: Program) -> None:
        """Waits until the worker's sink has all lines."""
        def copied() -> set[str]:
            demand("Task is being killed" not in worker.err.read_text(), f"a task failed; see {worker.err}")
            return set(sink.read_text().split("\n")[:-1]) if sink.exists() else set()

        sink = self.cluster.directory / f"{worker.name}.txt"
        expected = {f"Struct{{text={line}}}" for line in self.source.read_text().splitlines()}
        wait_for(lambda: copied() == expected, f"{worker.name} copies all lines", worker)
        worker.kill()
