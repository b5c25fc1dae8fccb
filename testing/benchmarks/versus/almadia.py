# SPDX-License-Identifier: Apache-2.0
"""Three Almadia brokers with the same face as Kafka's in kafka.py."""

import contextlib
import functools
import json
import os
import pathlib
import re
import ssl
import subprocess
import sys
import urllib.request
import zlib

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent))
from measure import ALMADIA, WARM, Failed  # noqa: E402
from certificates import Certificates  # noqa: E402
from cluster import wait_until  # noqa: E402
from kafka import fetch  # noqa: E402
from kafka_cluster import KafkaCluster, call_json  # noqa: E402
import languages  # noqa: E402
from warm_client import CLASSES, WarmClient, arguments  # noqa: E402


def figures(client):
    return json.loads(re.search(r"^{.*^}", client.output(), re.MULTILINE | re.DOTALL)[0])


def class_path(command=ALMADIA):
    """The jars of the command's distribution, or else the classes of its checkout."""
    home = pathlib.Path(command).resolve().parent
    if jars := list(home.glob("../lib/almadia-client-*.jar")):
        return ":".join(map(str, sorted(jars[0].parent.resolve().glob("*.jar"))))
    if command == ALMADIA:
        return languages.class_path()
    return f"{home}/cli/target/classes:{(home / 'cli/target/class-path').read_text().strip()}"


@functools.cache
def compile_clients(command):
    """Returns the class path of the load clients for one build. A client refuses brokers of an older release, so each build has its own."""
    fetch()
    classes = CLASSES.with_name(f"clients-{zlib.crc32(command.encode()):08x}")
    sources = pathlib.Path(__file__).parent.glob("almadia-client/*.java")
    subprocess.run(["javac", "-proc:none", "-cp", f"{CLASSES}:{class_path(command)}", "-d", classes, *sources], check=True)
    return f"{classes}:{class_path(command)}"


class Almadia:
    def __init__(self, directory, prepared=False, command=ALMADIA, jvm_options="", tls=False, brokers=3, variables=None):
        self.cluster = KafkaCluster(directory, count=brokers)
        self.cluster.environments = {b: {**os.environ, "ALMADIA_KAFKA_LISTEN": f"127.0.0.1:{port}", "ALMADIA_JVM_OPTS": jvm_options,
                                         "ALMADIA_CDS": os.environ.get("ALMADIA_CDS", "keep"), **(variables or {})}
                                     for b, port in self.cluster.kafka.items()}
        # The directory of the certificates, if all links have TLS.
        self.certs = Certificates(self.cluster).directory if tls else None
        for b, environment in self.cluster.environments.items() if tls else ():
            environment["ALMADIA_CERTS"] = str(self.certs / f"broker-{b}")
        self.cluster.commands = dict.fromkeys(self.cluster.ids, command)
        self.cluster.client = command
        self.directory = self.cluster.directory
        self.prepared = prepared
        self.class_path = compile_clients(command)
        options = "-Dlog4j2.configurationFile=classpath:almadia-cli-log4j2.xml", "-Dio.netty.leakDetection.level=disabled"
        self.clients = self.writer, self.reader = [WarmClient(self.class_path, *options) for _ in range(2)]

    def bench(self, action, *args):
        client = self.writer if action == "produce" else self.reader
        certs = ["--certs", self.certs / "admin"] if self.certs else []
        return client.start("almadia", "bench", action, *args, *certs, "--server", self.cluster.servers(), "--timeout", "30s", "-o", "json")

    def new_client(self):
        """A JVM with what a program of a user has. Like Kafka's, it has no backend for its log."""
        jars = ":".join(path for path in self.class_path.split(":") if not re.search("log4j|bouncycastle", path))
        return WarmClient(jars)

    def call(self, method, request):
        if not self.certs:
            return self.cluster.call(method, request)
        return call_json(f"https://127.0.0.1:{self.cluster.http[1]}/almadia.v1.{method}", request, context=self.tls_context())

    def tls_context(self):
        context = ssl.create_default_context(cafile=self.certs / "admin/ca.crt")
        context.load_cert_chain(self.certs / "admin/tls.crt", self.certs / "admin/tls.key")
        return context

    def start(self):
        self.cluster.start()
        self.wait_ready()

    def restart(self, broker, topic):
        """Returns when the broker has caught up."""
        def has_caught_up():
            with contextlib.suppress(OSError):
                return urllib.request.urlopen(f"http://127.0.0.1:{self.cluster.http[broker]}/health/caught-up", timeout=5).read()

        self.cluster.terminate(broker)
        self.cluster.start(broker)
        wait_until(has_caught_up, f"broker {broker} has caught up", 300)

    def wait_ready(self):
        self.cluster.wait_ready()

    def create(self, topic, partitions, synced, retention_bytes=0):
        """Always synced: that is its default."""
        wanted = {"topic": topic, "partitions": partitions, "replicationFactor": 3, "config": {"retentionBytes": retention_bytes}}
        self.call("TopicService/CreateTopic", {"topic": wanted})
        # This waits for the leaders.
        self.call("ConsumerService/ResolveOffsets", {"topic": topic, "position": {"latest": {}}})

    def roll(self, topic):
        """Moves all records into segments. They have no keys, so compaction removes none."""
        update = {"topic": {"topic": topic, "config": {"compaction": "COMPACTION_ON"}}, "updateMask": "config.compaction"}
        self.cluster.call("TopicService/UpdateTopic", update)
        self.cluster.compact(topic)

    def delete(self, topic):
        self.call("TopicService/DeleteTopic", {"topic": topic})

    def produce(self, topic, load, records, uncounted=0):
        """Records one by one, as Kafka's tool gives them to its client; with a rate always, as batches form by time then."""
        batch = load["batch"]
        if "cold" in load or "groups" in load:
            self.writer.start("PacedProducer", topic, records, uncounted, load["rate"], 1, load["record"], self.cluster.servers(), batch,
                              load.get("linger", 5))
            return {"rate": load["rate"], **self.writer.latencies()}
        how = ["--rate", load["rate"], "--burst", load.get("burst", 1)] if "rate" in load else []
        if uncounted:
            how += ["--warmup", f"{WARM}s"]
        if how or not self.prepared:
            how += ["--single", "--linger", f"{load.get('linger', 5)}ms"]
        told = figures(self.bench("produce", "--topic", topic, "--record-bytes", load["record"], "--batch-bytes", batch,
                                  "--records", records, "--idempotent", *how))
        latency = told["latencyMs"]
        # Without a latency all records were sent while the client warmed up, and the rate is that of a moment.
        rate = told["recordsPerSecond"] if latency["max"] else 0
        return {"rate": rate, "p50": latency["p50"], "p99": latency["p99"], "p99.9": latency["p99.9"], "max": latency["max"],
                "started": told["startMillis"] / 1000}

    def start_producers(self, topic, load):
        return self.writer.start("GrpcSender", topic, self.cluster.servers(), *arguments(load))

    def stored_batches(self, topic):
        """The entries of the partitions' logs."""
        partitions = self.call("TopicService/ListPartitions", {"topic": topic})["partitions"]
        return sum(int(each.get("commitIndex", 0)) for each in partitions)

    def stored_bytes(self, topic: str) -> dict[str, float]:
        """What the leaders have stored in all topics, and the mean of what the brokers hold in segments, open ones included."""
        scheme, context = ("https", self.tls_context()) if self.certs else ("http", None)
        pages = "".join(urllib.request.urlopen(f"{scheme}://127.0.0.1:{port}/metrics", timeout=60, context=context).read().decode()
                        for port in self.cluster.http.values())

        def total(name):
            return sum(map(float, re.findall(rf"^almadia_{name}(?:{{.*}})? (\S+)$", pages, re.MULTILINE)))

        return {"storedBytes": total("in_bytes_total"), "segmentBytes": total("segment(?:_open)?_bytes") / len(self.cluster.ids)}

    def segment_bytes(self, topic: str) -> int:
        """The bytes that one replica of each partition has rolled."""
        partitions = self.call("TopicService/ListPartitions", {"topic": topic})["partitions"]
        return sum(int(each.get("segmentBytes", 0)) for each in partitions)

    def start_unbatched(self, topic, *args):
        partitions = self.call("TopicService/ListPartitions", {"topic": topic})["partitions"]
        return self.writer.start("UnbatchedGrpc", topic, *args, *(self.cluster.public[each["leaderBrokerId"]] for each in partitions))

    def start_groups(self, *args):
        return self.reader.start("GrpcMember", *args, self.cluster.servers())

    def read(self, topic, records):
        """All of it from the start."""
        told = figures(self.bench("consume", "--topic", topic, "--from", "start"))
        if told["records"] < records:
            raise Failed(f"{records} records were to be read: {told}")
        return {"rate": told["recordsPerSecond"]}

    def follow(self, topic, load, records):
        """Reads what a producer writes meanwhile: from the first record sent until the last is read."""
        consumer = self.bench("consume", "--topic", topic, "--records", records, "--duration", "10m")
        consumer.wait_for("reading")
        produced = self.produce(topic, load, records)
        read = figures(consumer)
        return {"rate": records / (read["endMillis"] / 1000 - produced["started"])}

    def pids(self):
        return [process.pid for process in self.cluster.processes.values()]

    def stop(self):
        for client in self.clients:
            client.stop()
        self.cluster.stop()
