# SPDX-License-Identifier: Apache-2.0
"""Three Kafka brokers in KRaft mode, each also a controller, from the published artifacts; its own load tools, but for fixed rates."""

import functools
import os
import pathlib
import random
import re
import string
import struct
import subprocess
import sys
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent))
from measure import Failed  # noqa: E402
from cluster import free_ports  # noqa: E402
from warm_client import WarmClient, arguments  # noqa: E402

# As kafka-run-class.sh and kafka-server-start.sh of the distribution set them.
JVM = ["-server", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20", "-XX:InitiatingHeapOccupancyPercent=35", "-XX:+ExplicitGCInvokesConcurrent",
       "-Djava.awt.headless=true"]
BROKER = ["-Xmx1G", "-Xms1G", *JVM]
# For what is not measured.
QUICK = ["-Xmx256M", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xshare:auto"]

# These are set to an hour, so that a paused cluster continues with the same leaders and in-sync replicas.
PAUSE_TIMEOUTS = ("broker.session.timeout.ms", "replica.lag.time.max.ms", "controller.quorum.fetch.timeout.ms")

# What Kafka's operators set: the system sizes the sockets' buffers, and followers fetch more at once.
TUNED_BROKER = ["socket.send.buffer.bytes=-1", "socket.receive.buffer.bytes=-1", "replica.socket.receive.buffer.bytes=-1",
                "replica.fetch.max.bytes=8388608"]
TUNED_CLIENT = ["send.buffer.bytes=-1", "receive.buffer.bytes=-1"]

CLUSTER_ID = "YWxtYWRpYS12ZXJzdXMtMQ"
PAYLOADS = 1000
PRODUCED = re.compile(r"(\d+) (?:steady state )?records sent, ([\d.]+) records/sec \(([\d.]+) MB/sec\), ([\d.]+) ms avg latency, "
                      r"([\d.]+) ms max latency, (\d+) ms 50th, (\d+) ms 95th, (\d+) ms 99th, (\d+) ms 99.9th")


@functools.cache
def fetch():
    """The class path; from the package registry when it is not there yet."""
    lib, classes = HERE / "target" / "lib", HERE / "target" / "classes"
    if not lib.is_dir():
        print("fetching Kafka ...", flush=True)
        subprocess.run(["mvn", "-B", "-q", "-ntp", "-f", str(HERE / "pom.xml"), "dependency:copy-dependencies",
                        f"-DoutputDirectory={lib}"], check=True)
    subprocess.run(["javac", "-cp", f"{lib}/*", "-d", str(classes), *HERE.glob("*.java")], check=True)
    return f"{classes}:{lib}/*"


def tls_settings(certs, name):
    """Settings for one of the certificates that `almadia certs` has made. Kafka wants the key and the certificate in one file."""
    keystore = certs / f"{name}.pem"
    keystore.write_text("".join((certs / name / file).read_text() for file in ("tls.key", "tls.crt")))
    return ["ssl.keystore.type=PEM", f"ssl.keystore.location={keystore}", "ssl.truststore.type=PEM",
            f"ssl.truststore.location={certs / name / 'ca.crt'}"]


class KafkaClients:
    """Kafka's tools, against the brokers at these ports."""

    def __init__(self, directory, ports, clients, tuned, certs=None):
        self.certs = certs
        self.security = ["security.protocol=SSL", *tls_settings(certs, "admin")] if certs else []
        self.tuned = tuned
        self.directory = pathlib.Path(directory)
        self.directory.mkdir(parents=True)
        self.class_path = fetch()
        self.clients = self.writer, self.reader = clients
        self.ports = ports

    @staticmethod
    def version():
        return next((HERE / "target" / "lib").glob("kafka-clients-*.jar")).stem.rsplit("-", 1)[1]

    def java(self, options, main, *args):
        return ["java", *options, "-cp", self.class_path, main, *args]

    def servers(self):
        return ",".join(f"127.0.0.1:{port}" for port in self.ports)

    def run(self, main, *args):
        done = subprocess.run(self.java(QUICK, main, *args), capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise Failed(f"{main} {' '.join(args)}: {done.stdout}{done.stderr}")
        return done.stdout

    def new_client(self):
        return WarmClient(self.class_path)

    def payloads(self, size):
        """Records to choose from: else its tool makes each letter by letter, and that costs more than all the rest."""
        path = self.directory / f"payloads-{size}"
        if not path.exists():
            chance = random.Random(42)
            path.write_text("\n".join("".join(chance.choices(string.ascii_letters, k=size)) for _ in range(PAYLOADS)))
        return path

    def produce(self, topic, load, records, uncounted=0):
        """Without the first records."""
        options = ["acks=all", "enable.idempotence=true", f"batch.size={load['batch']}", f"linger.ms={load.get('linger', 5)}"]
        options += self.security + (TUNED_CLIENT if self.tuned else [])
        return (self.paced if "rate" in load else self.fast)(topic, load, records, uncounted, options)

    def paced(self, topic, load, records, uncounted, options):
        """At the load's rate, as Almadia's load client does it."""
        self.writer.start(
            "PacedKafkaProducer", topic, str(records), str(uncounted), str(load["rate"]), str(load.get("burst", 1)),
            str(load["record"]), f"bootstrap.servers={self.servers()}", *options)
        return {"rate": load["rate"], **self.writer.latencies()}

    def fast(self, topic, load, records, uncounted, options):
        """As fast as it goes: what its own load tool says."""
        warm = ["--warmup-records", str(uncounted)] if uncounted else []
        commits = ["--transaction-duration-ms", str(load["commitMs"])] if "commitMs" in load else []
        producer = self.writer.start(
            "org.apache.kafka.tools.ProducerPerformance", *commits, "--topic", topic, "--num-records", str(records), "--payload-file",
            str(self.payloads(load["record"])), "--throughput", "-1", *warm, "--bootstrap-server", self.servers(), "--command-property", *options)
        out = producer.output()
        found = PRODUCED.findall(out)
        if not found:
            raise Failed("no answer in " + out)
        _, rate, _, _, longest, p50, _, p99, p999 = found[-1]
        return {"rate": float(rate), "p50": float(p50), "p99": float(p99), "p99.9": float(p999), "max": float(longest),
                "started": producer.last - records / float(rate)}

    def start_producers(self, topic, load):
        """The client's defaults are acks=all and idempotence. A load without a batch size changes no default."""
        options = [f"batch.size={load['batch']}", f"linger.ms={load.get('linger', 5)}"] if "batch" in load else []
        options += TUNED_CLIENT if options and self.tuned else []
        options += [f"compression.type={load['codec']}"] if "codec" in load else []
        return self.writer.start("KafkaSender", topic, self.servers(), *arguments(load), *options, *self.security)

    def start_unbatched(self, *args):
        return self.writer.start("UnbatchedKafka", *args, self.servers())

    def start_groups(self, *args):
        return self.reader.start("KafkaMember", *args, self.servers())

    def consumer(self, topic, records, group):
        return self.reader.start(
            "org.apache.kafka.tools.ConsumerPerformance", "--bootstrap-server", self.servers(), "--topic", topic, "--num-records",
            str(records), "--group", group, "--timeout", "30000", "--hide-header", *(["--socket-buffer-size", "-1"] if self.tuned else []),
            *(word for setting in self.security for word in ("--command-property", setting)))

    @staticmethod
    def consumed(consumer, records):
        out = consumer.output()
        fields = [field.strip() for field in out.strip().splitlines()[-1].split(",")]
        if len(fields) < 10 or int(fields[4]) < records:
            raise Failed(f"{records} records were to be read: {out}")
        return fields

    def read(self, topic, records):
        """All of it from the start; without the time to join the group."""
        fields = self.consumed(self.consumer(topic, records, f"old-{time.time_ns()}"), records)
        return {"rate": float(fields[9])}

    def follow(self, topic, load, records):
        """Reads what a producer writes meanwhile: from the first record sent until the last is read."""
        consumer = self.consumer(topic, records, f"tail-{topic}")
        time.sleep(2)  # to join; what it would miss it reads all the same, as its place is kept
        produced = self.produce(topic, load, records)
        ended = self.consumed(consumer, records)[1]
        whole, millis = ended.rsplit(":", 1)
        end = time.mktime(time.strptime(whole, "%Y-%m-%d %H:%M:%S")) + int(millis) / 1000
        return {"rate": records / (end - produced["started"])}


class Kafka(KafkaClients):
    def __init__(self, directory, tuned=False, certs=None, settings=(), pauses=True, count=3):
        self.ids = range(1, count + 1)
        self.controller_ports = free_ports(count)
        super().__init__(directory, free_ports(count), [WarmClient(fetch()), WarmClient(fetch())], tuned, certs)
        self.admin = WarmClient(fetch())
        self.settings = settings
        self.pauses = pauses
        self.processes = []

    def administer(self, *args):
        self.admin.recover()
        self.admin.start("KafkaAdmin", ";".join([f"bootstrap.servers={self.servers()}", *self.security]), *args).output()

    def create(self, topic, partitions, synced):
        self.administer("create", topic, partitions, *(["flush.messages=1"] if synced else []))

    def delete(self, topic):
        self.administer("delete", topic)

    def stored_bytes(self, topic):
        """The size of one broker's log files. Kafka copies no record afterwards, so none waits."""
        return {"storedBytes": sum(path.stat().st_size for path in self.directory.glob(f"data-1/{topic}-[0-9]*/*.log"))}

    def stored_batches(self, topic):
        """Counts them in one broker's files. A batch begins with its offset and its length."""
        count = 0
        for path in self.directory.glob(f"data-1/{topic}-[0-9]*/*.log"):
            with open(path, "rb", buffering=0) as file:
                while head := file.read(12):
                    file.seek(struct.unpack(">qi", head)[1], os.SEEK_CUR)
                    count += 1
        return count

    def start(self):
        voters = ",".join(f"{b}@127.0.0.1:{self.controller_ports[b - 1]}" for b in self.ids)
        protocol = "SSL" if self.certs else "PLAINTEXT"
        for b in self.ids:
            security = ["ssl.client.auth=required", *tls_settings(self.certs, f"broker-{b}")] if self.certs else []
            settings = self.directory / f"{b}.properties"
            settings.write_text("\n".join([
                "process.roles=broker,controller", f"node.id={b}", f"controller.quorum.voters={voters}",
                f"listeners=BROKER://127.0.0.1:{self.ports[b - 1]},CONTROLLER://127.0.0.1:{self.controller_ports[b - 1]}",
                "controller.listener.names=CONTROLLER", "inter.broker.listener.name=BROKER",
                f"listener.security.protocol.map=CONTROLLER:{protocol},BROKER:{protocol}", *security,
                f"log.dirs={self.directory}/data-{b}", f"offsets.topic.replication.factor={len(self.ids)}",
                f"min.insync.replicas={len(self.ids) // 2 + 1}", f"default.replication.factor={len(self.ids)}", "auto.create.topics.enable=false",
                # So that the disk is free again soon, and a consumer begins at once: neither changes what is measured.
                "log.segment.delete.delay.ms=1000", "group.initial.rebalance.delay.ms=0",
                *(f"{name}=3600000" for name in PAUSE_TIMEOUTS if self.pauses), *(TUNED_BROKER if self.tuned else []), *self.settings, ""]))
            self.run("kafka.tools.StorageTool", "format", "-t", CLUSTER_ID, "-c", str(settings))
            self.processes.append(self.launch(b))
        self.create("ready", 3, False)

    def launch(self, broker):
        with open(self.directory / f"{broker}.log", "ab") as log:
            return subprocess.Popen(self.java(BROKER, "kafka.Kafka", str(self.directory / f"{broker}.properties")), stdout=log, stderr=log)

    def restart(self, broker, topic):
        """Returns when the broker is in sync again."""
        self.processes[broker - 1].terminate()
        self.processes[broker - 1].wait(120)
        self.processes[broker - 1] = self.launch(broker)
        self.administer("in-sync", topic)

    def wait_ready(self):
        self.administer("write", "ready")

    def pids(self):
        return [process.pid for process in self.processes]

    def stop(self):
        for client in (*self.clients, self.admin):
            client.stop()
        for process in self.processes:
            process.kill()
            process.wait()
