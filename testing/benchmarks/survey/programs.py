# SPDX-License-Identifier: Apache-2.0
"""Builds and runs the programs in clients/. Almadia's packages come from the build that ALMADIA names."""

import contextlib
import functools
import os
import pathlib
import re
import subprocess
from typing import Callable

import inputs
import languages
import web
from almadia import class_path
from cluster import ALMADIA, TOP
from row import Figures, NotInstalled, installed
from stage import PARTITIONS, Stage
from usage import Meter

CLIENTS = pathlib.Path(__file__).resolve().parent / "clients"
# A distribution has its packages here. A checkout has no such folder above its command.
PACKAGES = pathlib.Path(ALMADIA).resolve().parents[1] / "clients"
IS_DISTRIBUTION = pathlib.Path(ALMADIA).resolve().parent.name == "bin" and PACKAGES.is_dir()
KAFKA_CLIENTS = ("confluent-kafka", "kafkajs", "kafka-clients")
SAMPLE_RECORDS = 1000
LIVE_PAUSE_SECONDS = 0.005

Command = tuple[list[object], dict[str, str]]


@functools.cache
def python(directory: pathlib.Path, module: str) -> Command:
    """Bytecode is kept, as it is for an installed package."""
    interpreter, environment = languages.package_environment()
    environment |= {"PYTHONDONTWRITEBYTECODE": "", "PYTHONPYCACHEPREFIX": str(directory / "bytecode")}
    environment |= {"PYTHONPATH": str(PACKAGES / "python/src")} if IS_DISTRIBUTION else {}
    if module != "almadia" and subprocess.run([interpreter, "-c", f"import {module}"], capture_output=True, timeout=60).returncode:
        raise NotInstalled(f"{module} for {interpreter}")
    return [interpreter], environment


@functools.cache
def node(directory: pathlib.Path, module: str) -> Command:
    if module == "kafkajs":
        if not (TOP / "tools/js/node_modules/kafkajs").is_dir():
            raise NotInstalled("kafkajs in tools/js")
        return ["node"], {**os.environ, "NODE_PATH": str(TOP / "tools/js/node_modules")}
    if not IS_DISTRIBUTION:
        return ["node"], languages.node_environment()
    languages.run("npm", "--prefix", directory, "install", "--ignore-scripts", "--silent", *PACKAGES.glob("node/*.tgz"))
    return ["node"], {**os.environ, "NODE_PATH": str(directory / "node_modules")}


@functools.cache
def java(directory: pathlib.Path) -> Command:
    """The build has Kafka's client too. Neither client gets a backend for its log."""
    jars = ":".join(path for path in class_path().split(":") if not re.search("log4j|bouncycastle", path))
    languages.run(installed("javac"), "-proc:none", "-cp", jars, "-d", directory / "classes", *CLIENTS.glob("*.java"))
    return ["java", "--enable-native-access=ALL-UNNAMED", "-cp", f"{directory}/classes:{jars}"], dict(os.environ)


def command_of(stage: Stage, client: str) -> Command:
    shared = stage.directory.parent
    runtimes: dict[str, tuple[Callable[[], Command], object]] = {
        "Python": (lambda: python(shared, "almadia"), CLIENTS / "with_almadia.py"),
        "asyncio": (lambda: python(shared, "almadia"), CLIENTS / "with_asyncio.py"),
        "confluent-kafka": (lambda: python(shared, "confluent_kafka"), CLIENTS / "with_confluent.py"),
        "Node": (lambda: node(shared, "almadia"), CLIENTS / "with-almadia.js"),
        "kafkajs": (lambda: node(shared, "kafkajs"), CLIENTS / "with-kafkajs.js"),
        "Java": (lambda: java(shared), "WithAlmadia"),
        "kafka-clients": (lambda: java(shared), "WithKafka"),
    }
    runtime, program = runtimes[client]
    words, environment = runtime()
    return [*words, program], environment


def launch(stage: Stage, meter: Meter, client: str, task: str, count: int, beside: Callable[[], object] | None = None,
           **options: object) -> Figures:
    """A program takes its task, and then NAME=VALUE for each option. It finds its keys and values in the file `sample`."""
    words, environment = command_of(stage, client)
    servers = stage.cluster.bootstrap() if client in KAFKA_CLIENTS else stage.cluster.servers()
    options = {"count": count, "servers": servers, "sample": stage.file("keyed", 1), **options}
    return meter.program(count, [*words, task, *(f"{name}={value}" for name, value in options.items())], environment, beside)


def run(stage: Stage, client: str, task: str, count: int, size: int = inputs.SMALL, partitions: int = PARTITIONS, has_headers: bool = False,
        has_tls: bool = False, **options: object) -> Figures:
    """Prepares the topics and the group that the task needs, and runs it."""
    beside = None
    with contextlib.ExitStack() as stack:
        options |= {"sample": stage.file("keyed", min(count, SAMPLE_RECORDS), size), "group": stage.fresh("group")}
        options |= {"headers": ",".join(map(":".join, inputs.HEADERS.items()))} if has_headers else {}
        options |= {"ca": stage.ca} if has_tls else {}
        meter = stage.journal_meter if task in ("transact", "follow") else stage.meter
        if task in ("produce", "wait", "transact", "copy", "follow"):
            options["output"] = stack.enter_context(stage.sink(count, partitions=partitions))
        if task in ("consume", "batches", "copy"):
            options["input"] = stage.backlog(count, size, client in KAFKA_CLIENTS, has_headers, partitions=partitions)
        elif task == "get":
            options["input"] = stage.backlog(int(str(options["keys"])), compaction="COMPACTION_ON")
        elif task == "work":
            # Kafka's client takes some jobs while it joins.
            options["input"] = topic = stage.backlog(count + SAMPLE_RECORDS, is_kafka=client in KAFKA_CLIENTS)
            options["group"] = stack.enter_context(stage.queue_group(topic))
        elif task == "follow":
            options["input"] = topic = str(options["output"])
            post = functools.partial(web.repeat, stage, path=web.records_path(topic), body=b"x" * size, pause=LIVE_PAUSE_SECONDS)
            post(1)  # The program is ready when it has read this one.
            beside = functools.partial(post, count)
        figures = launch(stage, meter, client, task, count, beside, **options)
    return figures
