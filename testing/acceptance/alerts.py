# SPDX-License-Identifier: Apache-2.0
"""The metrics, alert rules and dashboard with promtool and a real Prometheus. Each alert must fire for its real fault, and not before."""

import argparse
import contextlib
import json
import os
import re
import shutil
import string
import struct
import subprocess
import tempfile
import time

from alert_traffic import Client, repeating, start_source
from cluster import ALMADIA, TOP, Cluster, Failed, demand, free_ports, wait_until
from prometheus import RULES, Prometheus, promtool
from relays import Relays

DASHBOARD = TOP / "deploy" / "grafana" / "almadia.json"
VARIABLES = {"job": "almadia", "namespace": ".*", "topic": ".*", "__rate_interval": "1m"}
DISK_FAULTS = TOP / "testing/chaos/src/main/resources/dev/almadia/chaos/site/faults.c"
# Free space above the brokers' reserve. What other programs write meanwhile must not look like a filling disk.
ROOM_BYTES = 4 << 30
RESERVE_BYTES_MAX = 1 << 40


def alerts(cluster: Cluster, args: argparse.Namespace) -> str:
    with contextlib.ExitStack() as stack:
        if not args.quick:
            prepare_disks(cluster)
            cluster.flags += ["--set", "schema-memory-bytes=1MiB"]
            relays = stack.enter_context(contextlib.closing(Relays(cluster)))
        # The brokers have certificates for the sake of their metrics; the cluster stays open.
        certs(cluster, "init")
        cluster.flags += ["--certs", str(cluster.directory / "certs/broker-all"), "--insecure"]
        cluster.flags += ["--set", f"object-store=file:{cluster.directory / 'objects'}"]
        kafka = add_kafka_ports(cluster)
        cluster.start()
        promtool("check", "rules", "--lint-fatal", str(RULES))
        promtool("test", "rules", str(RULES.with_name("alerts-test.yaml")))
        cluster.wait_ready()
        client = Client(cluster, 1)
        client.create("orders")
        client.order()
        client.create("parcels")
        client.produce("parcels")
        client.call("QueueService/CreateQueueGroup", group="packing", topics=["parcels"])
        client.work("packing", "parcels", "ACCEPT")
        source = start_mirror(cluster)
        stack.enter_context(repeating(client.order, 0.1))
        prometheus = Prometheus(cluster)
        queries = dashboard_queries() + alert_queries(prometheus)
        if args.quick:
            open_kafka_transaction(cluster, kafka)
            queries.append("almadia_transaction_oldest_kafka_seconds > 0")
        await_data(prometheus, queries)
        for broker in cluster.ids:
            promtool("check", "metrics", page=Client(cluster, broker).metrics())
        result = f"promtool takes 3 pages, {len(prometheus.codes)} rules and their tests; {len(queries)} queries find data"
        if not args.quick:
            Faults(cluster, prometheus, relays).run(kafka, source)
            result += "; each alert was silent until its fault, and then fired; that on incidents stayed silent"
    return result


def certs(cluster: Cluster, command: str, *options: str) -> None:
    brokers = "--brokers" if command == "init" else "--broker"
    subprocess.run([ALMADIA, "certs", command, brokers, "all=127.0.0.1", "--dir", cluster.directory / "certs", *options],
                   capture_output=True, check=True, timeout=120)


def add_kafka_ports(cluster: Cluster) -> str:
    """Returns the address of one."""
    taken = {*cluster.public.values(), *cluster.internal.values(), *cluster.http.values()}
    addresses = [f"127.0.0.1:{port}" for port in free_ports(len(taken) + len(cluster.ids)) if port not in taken]
    for broker, address in zip(cluster.ids, addresses):
        cluster.environments[broker] = {**cluster.environments.get(broker, os.environ), "ALMADIA_KAFKA_LISTEN": address}
    return addresses[0]


def start_mirror(cluster: Cluster) -> Cluster:
    """Returns the source. Only the leader of a mirrored partition has the series of mirrors."""
    source, kafka = start_source(cluster)
    Client(source, 1).create("copied", replicas=1)
    Client(source, 1).produce("copied")
    Client(cluster, 1).call("MirrorService/CreateMirror", mirror={"mirror": "old", "bootstrapServers": kafka})
    return source


def open_kafka_transaction(cluster: Cluster, kafka: str) -> subprocess.Popen[bytes]:
    """kcat writes to the topic `held`, and commits when its input ends."""
    Client(cluster, 1).create("held")
    with open(cluster.directory / "kcat.log", "wb") as log:
        producer = subprocess.Popen(["kcat", "-b", kafka, "-m", "60", "-P", "-t", "held", "-X", "transactional.id=slow",
                                     "-X", "transaction.timeout.ms=600000"], stdin=subprocess.PIPE, stdout=log, stderr=log)
    cluster.helpers.append(producer)
    assert producer.stdin
    # kcat waits until a block of its input is full.
    producer.stdin.write(b"order\n" * 1_000)
    producer.stdin.flush()
    return producer


def dashboard_queries() -> list[str]:
    dashboard = json.loads(DASHBOARD.read_text())
    queries: list[str] = [target["expr"] for panel in dashboard["panels"] for target in panel.get("targets", ())]
    # label_values is a function of Grafana. This query finds data if a series has the label.
    queries += [re.sub(r"label_values\((.*), (\w+)\)", r"\1 unless on (\2) vector(0)", variable["query"])
                for variable in dashboard["templating"]["list"] if variable["type"] == "query"]
    return [string.Template(query).substitute(VARIABLES) for query in queries]


def alert_queries(prometheus: Prometheus) -> list[str]:
    """Each rule with comparisons that yield 0 or 1 and so filter nothing, and each selector alone, because `or` hides an empty side."""
    unfiltered = [re.sub(r" (==|<|>) ", r" \1 bool ", re.sub(r" offset \w+", "", rule)) for rule in prometheus.expressions]
    return unfiltered + sorted(set(re.findall(r"almadia_\w+|\bup\{.*?\}", " ".join(prometheus.expressions))))


def await_data(prometheus: Prometheus, queries: list[str]) -> None:
    empty = list(queries)

    def all_have_data() -> bool:
        empty[:] = [query for query in empty if not prometheus.values(query)]
        return not empty

    wait_until(lambda: prometheus.values("sum(up) == 3"), "Prometheus scrapes all brokers", 60)
    try:
        wait_until(all_have_data, "all queries find data", 60)
    except Failed as failure:
        raise Failed("\n  ".join([str(failure), *empty])) from None


def prepare_disks(cluster: Cluster) -> None:
    """Lets the brokers' disks become slow and full, and makes their stores write table files early."""
    library = cluster.directory / "faults.so"
    subprocess.run(["cc", "-O2", "-shared", "-fPIC", "-o", library, DISK_FAULTS, "-ldl", "-pthread"], check=True, timeout=120)
    for broker in cluster.ids:
        page = cluster.directory / f"faults-{broker}.page"
        page.write_bytes(bytes(4096))
        data = (cluster.directory / f"data-{broker}").resolve()
        cluster.environments[broker] = {**os.environ, "LD_PRELOAD": str(library), "CHAOS_PAGE": str(page), "CHAOS_DATA": str(data)}
    free_bytes = shutil.disk_usage(cluster.directory).free
    demand(2 * ROOM_BYTES < free_bytes < RESERVE_BYTES_MAX, "set TMPDIR to a disk that has between 8 GiB and 1 TiB free")
    cluster.flags += ["--set", f"disk-reserve-bytes={free_bytes - ROOM_BYTES}", "--set", "memtable-bytes=4MiB"]


class Faults:
    """Causes the fault of each alert. A fault that has side effects comes after the alerts for those effects."""

    def __init__(self, cluster: Cluster, prometheus: Prometheus, relays: Relays) -> None:
        self.cluster = cluster
        self.prometheus = prometheus
        self.relays = relays
        self.client = Client(cluster, 1)
        self.began = time.monotonic()
        self.caused: set[str] = set()

    def run(self, kafka: str, source: Cluster) -> None:
        self.stop_mirror(source)
        self.hold_readers(kafka)
        self.client.create("single", partitions=3, replicas=1)
        self.client.create("archive")
        archived = [os.urandom(512 << 10) for _ in range(24)]
        for value in archived:
            self.client.produce("archive", value)
        member = self.stop_clients()
        self.spoil_certificates()
        self.fill_registry()
        self.lose_segment()
        self.lose_objects()
        self.abandon_queue()
        self.block_queue()
        self.slow_disks()
        self.fill_disks()
        self.cut_link_and_block_drain()
        self.expect("GROUP_LAGGING", "MEMBER_STALLED", "TRANSACTION_LONG_RUNNING", "TRANSACTIONS_EXPIRING")
        # The Kafka transaction has fired this alert before.
        wait_until(lambda: "TRANSACTION_LONG_RUNNING" in self.prometheus.firing(), "the staged record fires its alert", 60)
        member.kill()
        self.kill_broker()
        # Broker 3 does not start again after this. It would refuse a journal whose damage it had no time to flush.
        self.damage_disk(archived[0])
        self.freeze_leaders()
        self.stall_one_disk()
        self.lose_majority()
        # Only a bug causes an incident. So that alert must stay silent through all faults, and promtool's tests make it fire.
        missed = set(self.prometheus.codes.values()) - {"INTERNAL"} - self.prometheus.firing("[1h]")
        demand(not missed, f"the scenario has no fault for {sorted(missed)}")

    def cause(self, *codes: str) -> None:
        """Announces faults. So far, only the alerts of earlier faults may have fired."""
        early = self.prometheus.firing("[1h]") - self.caused
        demand(not early, f"{sorted(early)} fired without a fault")
        self.caused.update(codes)

    def expect(self, *codes: str) -> None:
        for code in codes:
            wait_until(lambda: code in self.prometheus.firing("[1h]"), f"{code} fires", 60)
        self.cause()
        print(f"  {time.monotonic() - self.began:3.0f} s: {', '.join(codes)}", flush=True)

    def expect_end(self, *codes: str) -> None:
        wait_until(lambda: self.prometheus.firing().isdisjoint(codes), f"{codes} end with their fault", 60)

    def stop_mirror(self, source: Cluster) -> None:
        """The source freezes, and later loses its topic."""
        self.cause("MIRROR_LAGGING")
        source.pause(1)
        self.expect("MIRROR_LAGGING")
        source.resume(1)
        self.expect_end("MIRROR_LAGGING")
        self.cause("MIRROR_STOPPED")
        Client(source, 1).call("TopicService/DeleteTopic", topic="copied")
        self.expect("MIRROR_STOPPED")
        self.client.call("MirrorService/DeleteMirror", mirror="old", deleteTopics=True)
        self.expect_end("MIRROR_STOPPED", "MIRROR_LAGGING")
        source.stop()

    def hold_readers(self, kafka: str) -> None:
        """A Kafka transaction stays open while nothing is staged. It hides a later record until it commits."""
        def readable() -> int:
            return int(self.client.call("ConsumerService/Fetch", topic="held", position={"offset": 0}).get("highWatermark", 0))

        self.cause("TRANSACTION_LONG_RUNNING")
        producer = open_kafka_transaction(self.cluster, kafka)
        self.expect("TRANSACTION_LONG_RUNNING")
        self.client.produce("held")
        demand(not readable(), "an open Kafka transaction does not hold readers back")
        demand("holds readers back" in " ".join(self.cluster.cli("explain", "TRANSACTION_LONG_RUNNING").stdout.split()),
               "almadia explain does not say that the transaction holds readers back")
        producer.communicate(timeout=60)
        demand(producer.returncode == 0, "kcat could not commit; see kcat.log")
        wait_until(readable, "the commit lets readers go on", 60)
        self.expect_end("TRANSACTION_LONG_RUNNING")
        self.client.call("TopicService/DeleteTopic", topic="held")

    def stop_clients(self) -> subprocess.Popen[str]:
        """A group stops reading, two transactions are never committed, and a member blocks on its output."""
        self.cause("GROUP_LAGGING", "MEMBER_STALLED", "TRANSACTION_LONG_RUNNING", "TRANSACTIONS_EXPIRING")
        self.client.commit("audit", "orders", 0)
        self.client.stage("orders")
        self.client.stage("orders", timeout_ms=3_000)
        member = self.cluster.popen("consume", "-g", "export", "archive", server=self.cluster.endpoint(1),
                                    stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        self.cluster.helpers.append(member)
        wait_until(lambda: self.cluster.metric(1, "almadia_group_delivered_records_total"), "the member gets records", 60)
        return member

    def fill_registry(self) -> None:
        """Registers schemas until one is refused."""
        self.cause("MEMORY_NEARLY_FULL")
        try:
            for number in range(100):
                text = json.dumps({"type": "record", "name": f"Large{number}", "doc": "d" * 20_000, "fields": []})
                self.client.call("SchemaService/RegisterSchema", subject=f"large-{number}",
                                 schema={"type": "SCHEMA_TYPE_AVRO", "text": text})
        except Failed as refusal:
            demand("SCHEMA_LIMIT" in str(refusal), str(refusal))
        self.expect("MEMORY_NEARLY_FULL")

    def lose_segment(self) -> None:
        """The only replica of a compacted partition loses its file."""
        config = {"compaction": "COMPACTION_ON"}
        self.client.call("TopicService/CreateTopic", topic={"topic": "table", "partitions": 1, "replicationFactor": 1, "config": config})
        self.client.call("ProducerService/Produce", topic="table", batch={"records": {"records": [{"key": "a2V5", "value": "MQ=="}]}})
        self.client.call("TopicService/CompactPartition", topic="table")
        self.cause("SEGMENT_LOST", "REPLICA_DAMAGED")
        for path in self.cluster.directory.glob("data-*/segments/*/*"):
            path.unlink(missing_ok=True)
        self.cluster.cli("partitions", "verify", "table", check=False)
        self.expect("SEGMENT_LOST")
        self.client.call("TopicService/DeleteTopic", topic="table")
        self.expect_end("SEGMENT_LOST", "REPLICA_DAMAGED")

    def lose_objects(self) -> None:
        """An object is deleted, and then the whole store is away while a pass of compaction needs it."""
        objects = self.cluster.directory / "objects"
        config = {"tiering": "TIERING_ON", "tieringLagMs": 1000, "localRetentionTimeMs": 1}
        self.client.call("TopicService/CreateTopic", topic={"topic": "tiered", "partitions": 1, "config": config})
        self.client.produce("tiered")

        def is_only_uploaded(topic: str) -> bool:
            partition = self.client.call("TopicService/ListPartitions", topic=topic)["partitions"][0]
            return "uploadedBytes" in partition and "uploadedLocalBytes" not in partition

        wait_until(lambda: is_only_uploaded("tiered"), "the record is uploaded", 60)
        self.cause("OBJECT_LOST", "OBJECT_STORE_FAILING", "UPLOADS_LATE")
        next(objects.glob("*/*/*.segment")).unlink()
        self.cluster.cli("consume", "tiered", "--offset", "start", "--until-end", check=False)
        self.expect("OBJECT_LOST")
        table = {"topic": "prices", "partitions": 1, "config": {**config, "compaction": "COMPACTION_ON", "compactionMinAgeMs": 0}}
        self.client.call("TopicService/CreateTopic", topic=table)
        self.client.call("ProducerService/Produce", topic="prices", batch={"records": {"records": 2 * [{"key": "a2V5", "value": "MQ=="}]}})
        wait_until(lambda: is_only_uploaded("prices"), "the table is uploaded", 60)
        self.cause("COMPACTION_LATE")
        away = objects.rename(objects.with_name("away"))
        objects.touch()
        self.client.produce("tiered")
        self.client.call("TopicService/UpdateTopic", topic={"topic": "prices", "config": {"compactionMaxAgeMs": 5_000}},
                         updateMask="config.compactionMaxAgeMs")
        self.expect("OBJECT_STORE_FAILING", "UPLOADS_LATE", "COMPACTION_LATE")
        objects.unlink()
        away.rename(objects)
        self.client.call("TopicService/DeleteTopic", topic="tiered")
        self.client.call("TopicService/DeleteTopic", topic="prices")
        self.expect_end("COMPACTION_LATE")

    def abandon_queue(self) -> None:
        """A job waits without workers, and the first one that comes rejects it."""
        self.client.create("bills")
        self.client.create("bills.dead")
        self.client.call("QueueService/CreateQueueGroup", group="billing", topics=["bills"], config={"deadLetterTopic": "bills.dead"})
        self.cause("QUEUE_JOB_OLD", "QUEUE_NO_WORKERS")
        self.client.produce("bills")
        self.expect("QUEUE_JOB_OLD", "QUEUE_NO_WORKERS")
        self.cause("QUEUE_DEAD_LETTERS_GROWING")
        self.client.work("billing", "bills", "REJECT")
        self.expect("QUEUE_DEAD_LETTERS_GROWING")
        self.expect_end("QUEUE_JOB_OLD", "QUEUE_NO_WORKERS")

    def block_queue(self) -> None:
        """A dead record has lost its dead-letter topic, and fills max_open. The record behind it is then trimmed."""
        self.client.create("jobs")
        self.client.create("jobs.dead")
        self.client.call("QueueService/CreateQueueGroup", group="mail", topics=["jobs"],
                         config={"deadLetterTopic": "jobs.dead", "maxOpen": 1})
        self.client.produce("jobs")
        self.cause("QUEUE_DEAD_LETTERS_STUCK")
        self.client.call("TopicService/DeleteTopic", topic="jobs.dead")
        self.client.work("mail", "jobs", "REJECT")
        self.expect("QUEUE_DEAD_LETTERS_STUCK")
        self.cause("QUEUE_OPEN_LIMIT")
        self.client.produce("jobs")
        self.expect("QUEUE_OPEN_LIMIT")
        self.cause("QUEUE_RECORDS_LOST")
        self.client.call("TopicService/TrimPartition", topic="jobs", beforeOffset=2)
        self.expect("QUEUE_RECORDS_LOST")
        self.client.call("TopicService/DeleteTopic", topic="jobs")
        self.expect_end("QUEUE_DEAD_LETTERS_STUCK", "QUEUE_OPEN_LIMIT")

    def slow_disks(self) -> None:
        self.cause("SYNC_SLOW", "WRITES_SLOW")
        self.delay_disks(550_000)
        self.expect("SYNC_SLOW", "WRITES_SLOW")
        self.delay_disks(0)

    def delay_disks(self, micros: int) -> None:
        for broker in self.cluster.ids:
            self.harm_disk(broker, micros)

    def harm_disk(self, broker: int, micros: int = 0, stalls: bool = False) -> None:
        """Delays or holds each write and each sync; faults.c describes the page."""
        with open(self.cluster.directory / f"faults-{broker}.page", "r+b") as page:
            page.write(struct.pack("3q", 0, stalls, micros))

    def stall_one_disk(self) -> None:
        self.cause("DISK_SLOW")
        self.harm_disk(2, 300_000)
        self.expect("DISK_SLOW")
        self.cause("DISK_STALLED")
        self.harm_disk(2, stalls=True)
        self.expect("DISK_STALLED")
        self.harm_disk(2)
        self.expect_end("DISK_STALLED", "DISK_SLOW")

    def fill_disks(self) -> None:
        """The forecast must warn while there is still room. The file is only allocated, not written."""
        with tempfile.TemporaryFile(dir=self.cluster.directory) as ballast:
            self.cause("DISK_FILLING")
            os.posix_fallocate(ballast.fileno(), 0, ROOM_BYTES * 5 // 8)
            self.expect("DISK_FILLING")
            self.cause("DISK_LOW", "WRITES_REFUSED")
            os.posix_fallocate(ballast.fileno(), 0, ROOM_BYTES * 3 // 2)
            self.expect("DISK_LOW", "WRITES_REFUSED")
        self.expect_end("DISK_LOW", "SYNC_SLOW", "WRITES_SLOW")

    def cut_link_and_block_drain(self) -> None:
        """Broker 3 has the only replica of a partition, so its drain cannot end. All partitions keep their leaders."""
        codes = ("BROKER_LINK_DOWN", "UNDER_REPLICATED", "OPERATION_BLOCKED")
        self.cause(*codes)
        self.client.call("ClusterService/DrainBroker", brokerId=3)
        self.relays.cut(2, 3)
        self.expect(*codes)
        self.relays.heal()
        self.client.call("ClusterService/UndrainBroker", brokerId=3)
        self.expect_end(*codes)

    def damage_disk(self, value: bytes) -> None:
        """Flips a bit of this value on broker 3. It may lie in the journal, a payload file or a table file."""
        self.cause("REPLICA_DAMAGED")
        data, piece = self.cluster.directory / "data-3", value[1000:1032]
        places = [(path, at) for path in (*data.glob("journal/*"), *data.glob("store/*.sst")) if (at := path.read_bytes().find(piece)) >= 0]
        demand(places, "no file of broker 3 has the record")
        for path, at in places:
            with open(path, "r+b") as file:
                file.seek(at)
                file.write(bytes([piece[0] ^ 16]))
        self.client.call("TopicService/VerifyPartition", topic="archive")
        # The lost segment has fired this alert before.
        wait_until(lambda: "REPLICA_DAMAGED" in self.prometheus.firing(), "the flipped bit fires its alert", 60)
        self.expect("REPLICA_DAMAGED")
        wait_until(lambda: self.cluster.cli("partitions", "verify", "archive", check=False).returncode == 0, "the replica is repaired", 60)

    def kill_broker(self) -> None:
        """Broker 3 dies with the only replica of a partition, in which a transaction has staged a record."""
        codes = ("BROKER_UNREACHABLE", "NO_LEADER", "TRANSACTION_PENDING")
        staged = self.client.stage("single", self.client.leaders("single").index(3))
        self.cause(*codes)
        self.cluster.kill(3)
        self.client.call("TransactionService/CommitTransaction", **staged)
        self.expect(*codes)
        self.cluster.start(3)
        self.cluster.wait_ready(3)
        self.expect_end(*codes)
        self.client.call("TopicService/DeleteTopic", topic="single")

    def spoil_certificates(self) -> None:
        self.cause("CERTIFICATE_RELOAD_FAILED")
        (self.cluster.directory / "certs/broker-all/tls.key").write_text("")
        self.expect("CERTIFICATE_RELOAD_FAILED")
        # The alert fires during the next faults; run() checks at its end that it has.
        self.cause("CERTIFICATE_EXPIRES")
        certs(self.cluster, "issue", "--valid", "1d")

    def freeze_leaders(self) -> None:
        """Freezes the broker with the most leaders until the others have taken over, again and again."""
        def led(broker: int) -> float:
            return self.cluster.metric(broker, "almadia_shard_led_groups")

        def freeze() -> bool:
            *others, busiest = sorted(self.cluster.ids, key=led)
            self.cluster.pause(busiest)
            wait_until(lambda: sum(map(led, others)) >= self.cluster.metric(others[0], "almadia_shard_groups"), "leaders are elected", 30)
            self.cluster.resume(busiest)
            wait_until(lambda: not led(busiest), "the old leader steps down", 30)
            return bool(self.prometheus.values('ALERTS{alertname="AlmadiaLeaderFlapping"}'))

        wait_until(lambda: self.prometheus.values("sum(almadia_partitions_under_replicated) == 0"), "all replicas are in sync", 60)
        self.cause("LEADER_FLAPPING")
        wait_until(freeze, "leaders flap", 90)
        freeze()  # Earlier changes leave the window meanwhile.
        self.expect("LEADER_FLAPPING")

    def lose_majority(self) -> None:
        """A record is staged while broker 1 is down. Broker 1 alone survives, and the transaction commits after an unsafe recovery."""
        self.cluster.kill(1)
        staged = Client(self.cluster, 2).stage("orders")
        self.cause("METADATA_NO_LEADER")
        self.cluster.kill(2, 3)
        self.cluster.start(1)
        self.expect("METADATA_NO_LEADER")
        self.cause("TRANSACTION_RECORDS_LOST")
        plan = self.client.call("ClusterService/UnsafeRecover", lostBrokerIds=[2, 3], validateOnly=True)
        self.client.call("ClusterService/UnsafeRecover", lostBrokerIds=[2, 3], confirm=plan["confirm"])
        self.cluster.wait_ready(1)
        self.client.call("TransactionService/CommitTransaction", **staged)
        self.expect("TRANSACTION_RECORDS_LOST")
        self.expect_end("METADATA_NO_LEADER")
