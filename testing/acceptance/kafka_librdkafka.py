# SPDX-License-Identifier: Apache-2.0
"""librdkafka's own functional tests, unchanged. They are built once from Debian's source package."""

import argparse
import concurrent.futures
import os
import pathlib
import re
import shlex
import shutil
import subprocess

from cluster import demand
from kafka_cluster import KafkaCluster
from kafka_expectations import Expectations
from kafka_jars import CACHE, LOGGER, artifact, jars, java
from languages import tool

HOME = CACHE / "librdkafka"
VERSION = "2.14.2"
SOURCE = HOME / f"librdkafka-{VERSION}"
RUNNER = SOURCE / "tests/test-runner"
APT_SOURCE = "deb-src [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://deb.debian.org/debian forky main\n"
# The suite's scenarios, and the value of kafka-auto-create-partitions that each needs.
SCENARIOS = {"default": 4, "noautocreate": 0}
# The tests mostly wait.
PARALLEL = 10
# These run after the others, one at a time, on warm brokers. 0055 bounds latencies to a few milliseconds.
# 0137 looks for its assignment once a second, and then seeks at once. If its OffsetFetch is still under way, librdkafka refuses the seek,
# and the test overlooks that. So it fails when a join takes just under a second, with Kafka too.
ALONE = "0055_producer_latency", "0137_barrier_batch_consume"
TEST_SECONDS = 900
# The runner selects by number, which these tests share. Each has one subtest, and that tells them apart.
ONLY_SUBTEST = {"0045_subscribe_update": "do_test_regex", "0045_resubscribe_with_regex": "do_test_resubscribe_with_regex",
                "0045_subscribe_many_updates": "do_test_subscribe_many_updates",
                "0045_subscribe_update_topic_remove": "do_test_topic_remove",
                "0045_subscribe_update_non_exist_and_partchange": "do_test_non_exist_and_partchange"}


def build(cluster: KafkaCluster) -> None:
    """apt keeps its lists in the cache, so this needs no root and leaves the system as it is."""
    (HOME / "lists/partial").mkdir(parents=True, exist_ok=True)
    (HOME / "debian.list").write_text(APT_SOURCE)
    tool("dpkg-source", "Debian: apt install build-essential libssl-dev libzstd-dev rapidjson-dev zlib1g-dev")
    apt = ["apt-get", "-qq", "-o", "Dir::Etc::SourceList=/dev/null", "-o", f"Dir::Etc::SourceParts={HOME}",
           "-o", f"Dir::State::Lists={HOME}/lists", "-o", f"Dir::Cache={HOME}"]
    configure = ["./configure", "--disable-optimization", "--disable-debug-symbols", "--disable-curl", "--disable-gssapi"]
    # Debian's patches replace bundled libraries with packages that older systems lack.
    unpack = ["dpkg-source", "--skip-patches", "-x", f"librdkafka_{VERSION}-1.dsc"]
    shutil.rmtree(SOURCE, ignore_errors=True)
    for folder, command in ((HOME, [*apt, "update"]), (HOME, [*apt, "source", "--download-only", f"librdkafka={VERSION}-1"]),
                            (HOME, unpack), (SOURCE, configure), (SOURCE, ["make", "libs"]), (SOURCE / "tests", ["make", "build"])):
        cluster.spawn("build", command, cwd=folder).finish(1200)


def broker_tests() -> dict[str, str]:
    """The tests that need a broker, with their scenarios, from the runner's table."""
    rows = re.findall(r"_TEST\((\d{4}_\w+),(.*?)(?=_TEST\(|\{NULL\})", (SOURCE / "tests/test.c").read_text(), re.DOTALL)
    return {name: "noautocreate" if "noautocreate" in rest else "default" for name, rest in rows if "TEST_F_LOCAL" not in rest}


def write_scripts(directory: pathlib.Path) -> None:
    """Some tests call scripts of a Kafka installation. The suite's Java consumer runs from its source, so `make java` has no work."""
    jvm = shlex.join(java(jars(artifact("kafka-tools"), LOGGER), "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"))
    # The tool of Kafka 4 itself refuses the small segment.bytes of 0077, before it asks a broker.
    older = shlex.join(java(jars(artifact("kafka-tools", "3.9.1"), LOGGER), "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"))
    main = 'org.apache.kafka.tools.TopicCommand "$@"'
    scripts = {"bin/kafka-topics.sh": f'case "$*" in *0077-compaction*) exec {older} {main};; *) exec {jvm} {main};; esac',
               "java/run-class.sh": f'class=$1; shift; exec {jvm} {shlex.quote(str(SOURCE))}/tests/java/"$class".java "$@"'}
    for name, line in scripts.items():
        (directory / name).parent.mkdir(exist_ok=True)
        (directory / name).write_text(f"#!/bin/sh\n{line}\n")
        (directory / name).chmod(0o755)
    (directory / "Makefile").write_text("java:\n")


def prepare(cluster: KafkaCluster, scenario: str) -> None:
    for broker, environment in cluster.environments.items():
        environment["ALMADIA_ZONE"] = f"RACK{broker}"
        environment["ALMADIA_KAFKA_AUTO_CREATE_PARTITIONS"] = str(SCENARIOS[scenario])
    cluster.start()
    cluster.wait_ready(seconds=180)
    settings = f"bootstrap.servers={cluster.bootstrap()}\ntest.timeout.multiplier=3\n"
    (cluster.directory / "test.conf").write_text(settings)
    # The test with a Java consumer skips itself unless the mechanism is empty, and librdkafka refuses an empty value.
    # A form feed passes the suite's C++ reader, which trims blanks and tabs, and librdkafka then trims it.
    (cluster.directory / "java.conf").write_text(f"{settings}sasl.mechanism=\f\n")
    write_scripts(cluster.directory)


def run_test(cluster: KafkaCluster, scenario: str, name: str, protocol: str) -> str:
    """Runs TEST or TEST/SUBTEST in a process of its own, and returns its problem. A skipped test has not passed."""
    test, _, subtest = name.partition("/")
    subtest = ONLY_SUBTEST.get(test, subtest)
    # Nothing else is inherited: the suite takes addresses of other services from variables.
    environment = {"PATH": os.environ["PATH"], "LD_LIBRARY_PATH": f"{SOURCE}/src:{SOURCE}/src-cpp", "TESTS": test[:4],
                   "KAFKA_PATH": str(cluster.directory), "BROKERS": cluster.bootstrap(), **({"SUBTESTS": subtest} if subtest else {})}
    environment |= {"TEST_CONSUMER_GROUP_PROTOCOL": protocol, "TEST_KAFKA_VERSION": "4.4.0.0"}
    if subtest == "o_java_interop":
        environment["RDKAFKA_TEST_CONF"] = "java.conf"
    program = cluster.spawn(re.sub(r"\W+", "-", name), [RUNNER, "-p1", "-L", "-s", scenario], env=environment)
    try:
        code = program.process.wait(TEST_SECONDS)
    except subprocess.TimeoutExpired:
        program.kill()
        return f"{name} did not end in {TEST_SECONDS} s"
    output = re.sub(r"\x1b\[\d+m", "", program.out.read_text(errors="replace") + program.err.read_text(errors="replace"))
    passed = re.search(rf"^\| {test} *\| *PASSED", output, re.MULTILINE)
    if code == 0 and passed and (not subtest or re.search(rf"{re.escape(subtest)}.*: PASS", output)):
        return ""
    cause = re.search(r"### Test .* failed at .*\n.*|SKIPPING TEST: (?!Filtered).*", output)
    return " ".join(cause[0].split()) if cause else f"exit code {code}, see {program.err}"


def run_suite(cluster: KafkaCluster, protocol: str, listing: str) -> str:
    if not RUNNER.exists():
        build(cluster)
    tests = broker_tests()
    expected = Expectations(listing)
    expected.demand_complete(tests)
    # 0053 reads a schema from ../src.
    (cluster.directory / "src").symlink_to(SOURCE / "src")
    problems: dict[str, str] = {}
    for scenario in SCENARIOS:
        names = [name for name in expected.selected() if tests[name.partition("/")[0]] == scenario]
        if not names:
            continue
        brokers = KafkaCluster(cluster.directory / scenario)
        pool = concurrent.futures.ThreadPoolExecutor(PARALLEL)
        try:
            prepare(brokers, scenario)
            # The later tests take longest, so they start first.
            together = sorted((name for name in names if name not in ALONE), reverse=True)
            runs = {name: pool.submit(run_test, brokers, scenario, name, protocol) for name in together}
            problems |= {name: run.result() for name, run in runs.items()}
            problems |= {name: run_test(brokers, scenario, name, protocol) for name in ALONE if name in names}
            demand(all(process.poll() is None for process in brokers.processes.values()), "a broker has ended")
        finally:
            pool.shutdown(wait=False, cancel_futures=True)
            brokers.stop()
    expected.check(problems)
    subtests = sum("/" in name and not problem for name, problem in problems.items())
    return f"{expected.summary(tests)}; {subtests} subtests of the others pass"


def librdkafka(cluster: KafkaCluster, _: argparse.Namespace) -> str:
    return run_suite(cluster, "classic", "librdkafka.txt")


def librdkafka_consumer(cluster: KafkaCluster, _: argparse.Namespace) -> str:
    return run_suite(cluster, "consumer", "librdkafka-consumer.txt")
