# SPDX-License-Identifier: Apache-2.0
"""The integration tests of Kafka's tools, unchanged. The JUnit extension in kafka-suites/ gives them Almadia's brokers."""

import argparse
import collections
import os
import pathlib
import subprocess
import zipfile

from cluster import Failed
from kafka_cluster import KafkaCluster, wait_for
from kafka_expectations import FILES, Expectations
from kafka_jars import LOGGER, VERSION, artifact, jars, java

PACKAGE = "org/apache/kafka/tools/"
ARTIFACTS = [*(artifact(name) for name in ("kafka-tools", "kafka-test-common-runtime", "kafka-streams")),
             artifact("kafka-tools") + ":test",
             *(artifact(name) + ":test-fixtures" for name in ("kafka-clients", "kafka-server-common", "kafka-streams", "kafka-storage")),
             "org.mockito:mockito-core:5.20.0", "org.hamcrest:hamcrest:3.0", LOGGER]


def compile_extension(cluster: KafkaCluster) -> str:
    """Returns the class path of the tests."""
    classes = cluster.directory / "classes"
    services = classes / "META-INF/services"
    services.mkdir(parents=True, exist_ok=True)
    (services / "org.junit.jupiter.api.extension.Extension").write_text("AlmadiaExtension\n")
    class_path = f"{classes}{os.pathsep}{jars(*ARTIFACTS)}"
    cluster.spawn("javac", ["javac", "-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC", "-proc:none", "-cp", class_path, "-d", classes,
                            *FILES.glob("*.java")]).finish()
    return class_path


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
                                         "ALMADIA_KAFKA_ADVERTISE": f"localhost:{cluster.kafka[broker]}"}
    cluster.start()
    cluster.wait_ready(seconds=180)


def run_tests(directory: pathlib.Path, class_path: str, shape: str, names: list[str]) -> dict[str, str]:
    """Runs the tests on a new cluster, stops and starts brokers for them, and returns each test's problem."""
    cluster = KafkaCluster(directory, shape.count(","))
    problems: dict[str, str] = {}
    try:
        launch(cluster, shape)
        options = [f"-Dalmadia.shape={shape}", f"-Dalmadia.ports={','.join(map(str, cluster.kafka.values()))}",
                   f"-Djava.io.tmpdir={directory}", "-Djava.net.preferIPv4Stack=true",
                   "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-Dorg.slf4j.simpleLogger.cacheOutputStream=true"]
        jvm = cluster.spawn("tests", java(class_path, "-ea", *options, "ToolsTests", "run", *names), stdin=subprocess.PIPE, text=True)
        handled = 0
        while len(problems) < len(names):
            word, _, rest = wait_for(lambda: jvm.lines()[handled:], "a test ends", jvm, seconds=300)[0].partition(" ")
            handled += 1
            if word == "result":
                name, _, problem = rest.partition(" ")
                problems[name] = problem[:300]
                continue
            if word == "stop":
                cluster.terminate(int(rest), 60)
            else:
                cluster.start(int(rest))
            print(file=jvm.process.stdin, flush=True)
    except Failed as failure:
        print(f"    {directory.name}: {failure}", flush=True)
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
    for number, shape in enumerate(sorted(shapes)):
        if names := sorted(shapes[shape].intersection(expected.selected())):
            for name, problem in run_tests(cluster.directory / f"cluster-{number}", class_path, shape, names).items():
                problems[name] += problem
    expected.check(problems)
    return expected.summary(tests)
