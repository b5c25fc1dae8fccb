# SPDX-License-Identifier: Apache-2.0
"""Clients for Node and Go keep writing and reading in a group, in one process, when a broker is killed.

The programs in kafka-programs/failover take `BOOTSTRAP TOPIC`, and print `read PARTITION OFFSET VALUE` for each record.
For each line `FIRST END` of standard input they write those numbers, and print `written END`.
A client with transactions first writes as many records with the value `aborted`, and aborts them.
"""

import argparse
import os
import pathlib
import shutil
import subprocess

from cluster import demand
from kafka_cluster import KafkaCluster, demand_same, read_topic, run_kcat, wait_for
from kafka_jars import CACHE
from kafka_libraries import PROGRAMS
from kafka_librdkafka import APT_SOURCE
from languages import install_js_tools, run, tool

SOURCES = PROGRAMS / "failover"
INSTALLED = pathlib.Path.home() / ".cache/almadia/programs/bin"
PLATFORMATIC_VERSION = "2.12.1"
# Debian 12's own packages of these libraries date from 2019.
GO_LIBRARIES = {"sarama": ("golang-github-ibm-sarama-dev", "1.50.1"), "kafka-go": ("golang-github-segmentio-kafka-go-dev", "0.4.51")}
TOPIC = "numbers"
STEP = 1_000


def newer(name: str) -> str:
    return shutil.which(name, path=INSTALLED) or tool(name, "tools/install --long-run")


def survive_kill(cluster: KafkaCluster, command: list[object], has_transactions: bool = True) -> str:
    """The client writes before the kill, while the broker is down, and after its return."""
    def read() -> list[str]:
        return [line.removeprefix("read ") for line in client.lines() if line.startswith("read ")]

    def write(step: int) -> None:
        end = (step + 1) * STEP
        assert client.process.stdin
        client.process.stdin.write(b"%d %d\n" % (step * STEP, end))
        client.process.stdin.flush()
        wait_for(lambda: f"written {end}" in client.lines(), f"the client writes {end} records", client)
        wait_for(lambda: len(set(read())) >= end, f"the client reads {end} records", client)

    cluster.launch()
    cluster.create_topic(TOPIC, 3)
    client = cluster.spawn("client", [*command, cluster.bootstrap(), TOPIC], stdin=subprocess.PIPE)
    write(0)
    cluster.kill(cluster.leaders(TOPIC)[0])
    write(1)
    cluster.launch()
    write(2)
    stored = read_topic(cluster.bootstrap(), TOPIC, "%p %o %s")
    demand_same((line.split()[2] for line in stored), map(str, range(3 * STEP)), "the committed records")
    # A member that joins again repeats the records after its last commit.
    delivered = read()
    demand_same(set(delivered), stored, "the records that the client read")
    everything = run_kcat(cluster.bootstrap(), "-C", "-t", TOPIC, "-e", "-X", "isolation.level=read_uncommitted").stdout.split()
    aborted = everything.count("aborted")
    demand(aborted == (3 * STEP if has_transactions else 0), f"the topic has {aborted} aborted records")
    return f"{len(stored)} records stored once and read, {len(delivered) - len(stored)} of them again; {aborted} aborted and not read"


def kafkajs(cluster: KafkaCluster, _: argparse.Namespace) -> str:
    install_js_tools("kafkajs")
    return survive_kill(cluster, [tool("node", "Node 26 or newer"), SOURCES / "kafkajs.js"])


def platformatic(cluster: KafkaCluster, _: argparse.Namespace) -> str:
    """It needs a newer Node than the gate has, so it is not in tools/js."""
    home = CACHE / f"platformatic-{PLATFORMATIC_VERSION}"
    if not (home / "node_modules/@platformatic/kafka").is_dir():
        run("npm", "--prefix", home, "install", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error",
            f"@platformatic/kafka@{PLATFORMATIC_VERSION}")
    return survive_kill(cluster, [newer("node"), SOURCES / "platformatic.js", home / "node_modules/@platformatic/kafka/dist/index.js"])


def go_path() -> str:
    """Unpacks the libraries and their dependencies in the cache. That needs no root, and leaves the system as it is."""
    home = CACHE / "-".join(["go", *(version for _, version in GO_LIBRARIES.values())])
    if not (home / "unpacked").exists():
        for folder in "lists", "archives":
            (home / folder / "partial").mkdir(parents=True, exist_ok=True)
        (home / "debian.list").write_text(APT_SOURCE.replace("deb-src", "deb"))
        (home / "status").touch()
        options = {"Dir::Etc::SourceList": "/dev/null", "Dir::Etc::SourceParts": home, "Dir::State::Lists": home / "lists",
                   "Dir::State::Status": home / "status", "Dir::Cache": home, "Debug::NoLocking": 1}
        # Without these, the hooks of a container's apt would empty the system's cache.
        (home / "apt.conf").write_text("#clear APT::Update::Post-Invoke;\n#clear APT::Update::Post-Invoke-Success;\n")
        apt = ["apt-get", "-qq", "-c", home / "apt.conf", *(f"-o{name}={value}" for name, value in options.items())]
        run(*apt, "update")
        wanted = [f"{name}={version}*" for name, version in GO_LIBRARIES.values()]
        run(*apt, "install", "--download-only", "--no-install-recommends", *wanted)
        for package in (home / "archives").glob("golang-*-dev_*.deb"):
            run("dpkg-deb", "-x", package, home)
        (home / "unpacked").touch()
    return str(home / "usr/share/gocode")


def built(name: str) -> str:
    environment = {**os.environ, "GOPATH": go_path(), "GO111MODULE": "off", "GOTOOLCHAIN": "local", "CGO_ENABLED": "0",
                   "GOCACHE": str(CACHE / "go-build")}
    run(newer("go"), "build", "-o", CACHE / name, SOURCES / f"{name}.go", SOURCES / "steps.go", env=environment)
    return str(CACHE / name)


def sarama(cluster: KafkaCluster, _: argparse.Namespace) -> str:
    return survive_kill(cluster, [built("sarama")])


def kafka_go(cluster: KafkaCluster, _: argparse.Namespace) -> str:
    return survive_kill(cluster, [built("kafka-go")], has_transactions=False)
