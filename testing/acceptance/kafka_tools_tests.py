# SPDX-License-Identifier: Apache-2.0
"""The integration tests of Kafka's tools, unchanged. The JUnit extension in kafka-suites/ gives them Almadia's brokers."""

import argparse
import collections
import math
import os
import pathlib
import subprocess
import threading
import zipfile
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from cluster import Failed, demand
from kafka_cluster import KafkaCluster, wait_for
from kafka_expectations import FILES, Expectations
from kafka_jars import LOGGER, VERSION, artifact, compiled, jars, java

PACKAGE = "org/apache/kafka/tools/"
ARTIFACTS = [*(artifact(name) for name in ("kafka-tools", "kafka-test-common-runtime", "kafka-streams")),
             artifact("kafka-tools") + ":test",
             *(artifact(name) + ":test-fixtures" for name in ("kafka-clients", "kafka-server-common", "kafka-streams", "kafka-storage")),
             "org.mockito:mockito-core:5.20.0", "org.hamcrest:hamcrest:3.0", LOGGER]
# Most tests wait, so several clusters run at once. Each has its own JVM, because the tests capture standard output.
CLUSTERS_AT_ONCE = 4
TESTS_PER_CLUSTER_MAX = 50
# These tests leave their cluster unusable.
ALONE = {"ClusterToolTest#testUnregister"}
SETTINGS = {"ALMADIA_KAFKA_FIRST_NODE_ID": "0", "ALMADIA_KAFKA_SESSION_TIMEOUT_MIN_MS": "0", "ALMADIA_HEAP_OPTS": "-Xms128m -Xmx512m"}
# Starting brokers takes all processors, and the running tests have time limits.
LAUNCHING = threading.Lock()
# Signals reach only the main thread.
INTERRUPTED = threading.Event()


class Batch(NamedTuple):
    """Tests that share a cluster."""

    cluster: KafkaCluster
    shape: str
    names: list[str]


def compile_extension(cluster: KafkaCluster) -> str:
    """Returns the class path of the tests."""
    services = cluster.directory / "classes/META-INF/services"
    services.mkdir(parents=True, exist_ok=True)
    (services / "org.junit.jupiter.api.extension.Extension").write_text("AlmadiaExtension\n")
    return compiled(cluster.directory, jars(*ARTIFACTS), *FILES.glob("*.java"))


def tests_by_shape(cluster: KafkaCluster, class_path: str) -> dict[str, set[str]]:
    """All tests of the jar that ask for a cluster. AlmadiaExtension defines the shape."""
    with zipfile.ZipFile(next(jar for jar in class_path.split(os.pathsep) if jar.endswith(f"kafka-tools-{VERSION}-test.jar"))) as jar:
        classes = [name.removeprefix(PACKAGE).removesuffix(".class").replace("/", ".") for name in jar.namelist()
                   if name.endswith(".class") and b"common/test/api/ClusterTe" in jar.read(name)]
    shapes = collections.defaultdict(set)
    for line in cluster.spawn("list", java(class_path, "ToolsTests", "list", *classes)).finish():
        _, name, shape = line.split(" ")
        shapes[shape].add(name)
    return shapes


def launch(cluster: KafkaCluster, shape: str) -> None:
    partitions, *zones = shape.split(",")
    for broker, zone in zip(cluster.ids, zones):
        cluster.environments[broker] |= {"ALMADIA_KAFKA_AUTO_CREATE_PARTITIONS": partitions, **({"ALMADIA_ZONE": zone} if zone else {}),
                                         "ALMADIA_KAFKA_ADVERTISE": f"localhost:{cluster.kafka[broker]}", **SETTINGS}
    with LAUNCHING:
        demand(not INTERRUPTED.is_set(), "interrupted")
        cluster.start()
        cluster.wait_ready(seconds=180)


def batches_of(directory: pathlib.Path, shapes: dict[str, set[str]], selected: set[str]) -> list[Batch]:
    """The largest first. No two clusters have a port in common."""
    parts = []
    for shape, tests in sorted(shapes.items()):
        shared = sorted((tests & selected) - ALONE)
        count = math.ceil(len(shared) / TESTS_PER_CLUSTER_MAX)
        parts += [(shape, shared[first::count]) for first in range(count)] + [(shape, [name]) for name in tests & selected & ALONE]
    batches: list[Batch] = []
    for shape, names in sorted(parts, key=lambda part: -len(part[1])):
        candidates = (KafkaCluster(directory / f"cluster-{len(batches)}", shape.count(",")) for _ in range(100))
        cluster = next(one for one in candidates if all(one.ports().isdisjoint(batch.cluster.ports()) for batch in batches))
        batches.append(Batch(cluster, shape, names))
    return batches


def run_tests(batch: Batch, class_path: str) -> dict[str, str]:
    """Launches the cluster, runs the tests, stops and starts brokers for them, and returns each test's problem."""
    cluster, shape, names = batch
    problems: dict[str, str] = {}
    try:
        launch(cluster, shape)
        options = [f"-Dalmadia.shape={shape}", f"-Dalmadia.ports={','.join(map(str, cluster.kafka.values()))}",
                   f"-Djava.io.tmpdir={cluster.directory}", "-Djava.net.preferIPv4Stack=true",
                   "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-Dorg.slf4j.simpleLogger.cacheOutputStream=true"]
        jvm = cluster.spawn("tests", java(class_path, "-ea", *options, "ToolsTests", "run", *names), stdin=subprocess.PIPE, text=True)
        handled = 0
        while len(problems) < len(names) and not INTERRUPTED.is_set():
            word, _, rest = wait_for(lambda: jvm.lines()[handled:], "a test ends", jvm, seconds=300)[0].partition(" ")
            handled += 1
            if word == "result":
                name, _, problem = rest.partition(" ")
                problems[name] = problem[:300]
                continue
            if word == "stop":
                cluster.terminate(cluster.ids[int(rest)], 60)
            else:
                cluster.start(cluster.ids[int(rest)])
            print(file=jvm.process.stdin, flush=True)
    except (Failed, subprocess.SubprocessError) as failure:
        print(f"    {cluster.directory.name}: {failure}", flush=True)
    finally:
        cluster.stop()
    return {name: problems.get(name, "did not run") for name in names}


def tools_tests(cluster: KafkaCluster, _: argparse.Namespace) -> str:
    class_path = compile_extension(cluster)
    shapes = tests_by_shape(cluster, class_path)
    tests = {name for names in shapes.values() for name in names}
    expected = Expectations("tools-tests.txt")
    expected.demand_complete(tests)
    problems: dict[str, str] = collections.defaultdict(str)
    batches = batches_of(cluster.directory, shapes, set(expected.selected()))
    with ThreadPoolExecutor(CLUSTERS_AT_ONCE) as pool:
        try:
            for results in pool.map(lambda batch: run_tests(batch, class_path), batches):
                for name, problem in results.items():
                    problems[name] += problem
        except BaseException:
            INTERRUPTED.set()
            raise
    expected.check(problems)
    return expected.summary(tests)
