# SPDX-License-Identifier: Apache-2.0
"""The brokers of one archive, and all that a user can see of what they store."""

import base64
import contextlib
import hashlib
import json
import os
import pathlib
from typing import Any, Iterator, NamedTuple

from certificates import Certificates
from cluster import demand, wait_until
from json_api import JsonApi
from kafka_cluster import KafkaCluster, run_kcat

FLAGS = ("--set", "memtable-bytes=1MiB", "--set", "election-timeout-ms=2000")
VALUE_CHARS_MAX = 1_000
DAYS_AHEAD = int(os.environ.get("DAYS_AHEAD", "0"))
# Only brokers get this clock, because Python and kcat do not run reliably under libfaketime.
CLOCK_AHEAD = {"LD_PRELOAD": "/usr/$LIB/faketime/libfaketimeMT.so.1", "FAKETIME": f"+{DAYS_AHEAD}d",
               "FAKETIME_DONT_FAKE_MONOTONIC": "1", "FAKETIME_FORCE_MONOTONIC_FIX": "0"}
# What a partition shows of its segments, and a queue of its records. Protobuf's JSON leaves out a zero.
SEGMENT_FIELDS = ("segments", "compactedBefore", "uploadedBytes", "uploadedLocalBytes")
QUEUE_FIELDS = ("backlog", "leased", "waiting", "dead", "deliveries", "accepted", "deadLettered", "discarded", "lost")
MIRROR_FIELDS = ("copiedOffset", "sourceEndOffset", "writeOffset")
REPAIRED_FORMAT = 10


class Kind(NamedTuple):
    """What the directories of an archive are."""

    brokers: int
    format: int
    secured: bool
    # The broker whose directory was repaired, and has that format instead; 0 for none.
    repaired: int = 0
    has_mirror: bool = False

    @property
    def formats(self) -> set[int]:
        return {REPAIRED_FORMAT if broker == self.repaired else self.format for broker in range(1, self.brokers + 1)}

    @property
    def has_payload_files(self) -> bool:
        return self.format >= 7

    @property
    def has_segments(self) -> bool:
        return self.format >= 9


def shortened(text: str) -> str:
    return text if len(text) <= VALUE_CHARS_MAX else f"sha256 {hashlib.sha256(text.encode()).hexdigest()}"


class SkippingApi(JsonApi):
    """Reads on behind a lost batch."""

    def read(self, topic: str) -> list[Any]:
        return self.read_with_losses(topic)[0]

    def read_with_losses(self, topic: str) -> tuple[list[Any], list[Any]]:
        """All records and all reports of lost ones, each by partition and offset."""
        # An empty line is a keepalive.
        *lines, last = map(json.loads, filter(None, self.send(f"/v1/topics/{topic}/records?on-data-loss=skip").splitlines()))
        demand("end" in last, f"the read of {topic} ended with {last}")
        records, losses = [line for line in lines if "dataLoss" not in line], [line["dataLoss"] for line in lines if "dataLoss" in line]
        return (sorted(records, key=lambda record: (record["partition"], record["offset"])),
                sorted(losses, key=lambda loss: (loss["partition"], loss["fromOffset"])))


class StoredCluster(KafkaCluster):
    """Its certificates are new at each start, so an archive holds no private key and nothing in it expires."""

    def __init__(self, directory: pathlib.Path, kind: Kind) -> None:
        super().__init__(directory, kind.brokers)
        self.kind, self.certs = kind, None
        self.flags += FLAGS
        # A single broker has its object store in its data directory.
        self.bucket = directory / ("bucket" if kind.brokers > 1 else "data-1/objects")
        if kind.has_segments and kind.brokers > 1:
            self.flags += ("--set", f"object-store=file:{self.bucket}")
        if kind.has_mirror:
            self.source = StoredCluster(directory / "source", Kind(1, 9, False))
            # The open source also restores the secured cluster.
            self.source.flags += ("--insecure", "--set", f"object-store=file:{self.bucket}")
            # The mirror names this file instead of an address, because the ports are new in each run.
            (self.source.directory / "old.properties").write_text(f"bootstrap.servers={self.source.bootstrap()}\n")
            self.flags += ("--set", f"mirror-sources={self.source.directory}")
        if kind.secured:
            certificates = Certificates(self)
            if DAYS_AHEAD:
                certificates.run("renew", "--valid", f"{DAYS_AHEAD + 365}d")
            certificates.log_in()
            self.certs = certificates.directory / "admin"
            for broker in self.ids:
                self.environments[broker]["ALMADIA_CERTS"] = str(certificates.directory / f"broker-{broker}")
        if DAYS_AHEAD:
            demand(any(pathlib.Path("/usr/lib").glob("*/faketime")), "DAYS_AHEAD needs libfaketime (Debian: apt install libfaketime)")
            for environment in self.environments.values():
                environment.update(CLOCK_AHEAD)

    @contextlib.contextmanager
    def running_source(self) -> Iterator["StoredCluster"]:
        """The single broker that the mirror copies. It shares the bucket, so it can also restore this cluster."""
        try:
            self.source.launch()
            yield self.source
        finally:
            self.source.stop()

    def api(self, token: str = "") -> SkippingApi:
        return SkippingApi(self, certs=self.certs, token=token)

    def api_of_user(self, name: str, password: str) -> JsonApi:
        # With a token, it presents no certificate.
        api = self.api(token="replaced")
        api.headers["authorization"] = "Basic " + base64.b64encode(f"{name}:{password}".encode()).decode()
        return api

    def kcat_flags(self) -> list[str]:
        if not self.certs:
            return []
        return ["-Xsecurity.protocol=ssl", f"-Xssl.ca.location={self.certs}/ca.crt", f"-Xssl.certificate.location={self.certs}/tls.crt",
                f"-Xssl.key.location={self.certs}/tls.key"]

    def formats(self) -> set[int]:
        texts = [(self.directory / f"data-{broker}" / "almadia-broker.properties").read_text() for broker in self.ids]
        return {int(line.removeprefix("format=")) for text in texts for line in text.splitlines() if line.startswith("format=")}

    def demand_kind(self) -> None:
        demand(self.formats() == self.kind.formats, f"the directories have the formats {self.formats()}, not {self.kind.formats}")
        for broker in self.ids:
            count = len(list(self.directory.glob(f"data-{broker}/journal/*.payloads")))
            demand((count > 0) == self.kind.has_payload_files, f"broker {broker} has {count} payload files")
            demand(bool(self.segment_names(broker)) == self.kind.has_segments, f"broker {broker} has {self.segment_names(broker)}")
        if self.kind.has_segments:
            uploaded = {path.name for path in self.bucket.rglob("*.segment")}
            demand(uploaded.difference(*map(self.segment_names, self.ids)), "no segment is only in the bucket")
            for ending in ("manifest", "catalog"):
                demand(any(self.bucket.rglob(f"*.{ending}")), f"the bucket has no {ending}")

    def segment_names(self, broker: int) -> set[str]:
        return {path.name for path in self.directory.glob(f"data-{broker}/segments/*/*.segment")}

    def wait_ready(self, *brokers: int, seconds: int = 300) -> None:
        """On a very busy machine, three brokers take more than a minute to start."""
        super().wait_ready(*brokers, seconds=seconds)

    def wait_healthy(self, seconds: int = 120) -> None:
        wait_until(lambda: self.api().call("ClusterService/GetClusterHealth").get("healthy"), "the cluster is healthy", seconds)

    def offsets(self, group: str) -> list[list[Any]]:
        partitions = self.api().call("GroupService/GetGroup", group=group)["group"].get("partitions", [])
        return sorted([json.dumps({"partition": 0} | p["source"], sort_keys=True), p.get("committedOffset")] for p in partitions)

    def topic(self, described: dict[str, Any]) -> dict[str, object]:
        api, name = self.api(), described["topic"]

        def led_partitions() -> list[Any]:
            # Only a leader reports the segments, and a busy machine has elections.
            listed = api.call("TopicService/ListPartitions", topic=name)["partitions"]
            return listed if all("leaderBrokerId" in each for each in listed) else []

        partitions = [{"partition": p.get("partition", 0), "logStartOffset": p.get("logStartOffset", "0"),
                       "highWatermark": p.get("highWatermark", "0"), "replicas": sorted(r["brokerId"] for r in p["replicas"]),
                       **{field: int(p.get(field, 0)) for field in SEGMENT_FIELDS}}
                      for p in wait_until(led_partitions, f"{name} has leaders")]
        read, losses = api.read_with_losses(name)
        records = [record | {"value": shortened(record["value"])} if record.get("value") else record for record in read]
        return {"records": records, "losses": losses, "partitions": partitions,
                "config": described["config"], "labels": described.get("labels", {}), "sources": described.get("sources", {}),
                "producers": api.call("ProducerService/ListProducers", topic=name).get("producers", [])}

    def read_by_kafka(self, topic: str, isolation: str = "read_committed") -> list[str]:
        read = run_kcat(self.bootstrap(), *self.kcat_flags(), "-C", "-t", topic, "-e", "-Xcheck.crcs=true", "-Xfetch.wait.max.ms=10",
                        f"-Xisolation.level={isolation}", "-f", "%p %o %T %k %h %s\n")
        return sorted(map(shortened, read.stdout.splitlines()))

    def read_at_each_level(self, topic: str) -> dict[str, list[str]]:
        return {level: self.read_by_kafka(topic, f"read_{level}") for level in ("committed", "uncommitted")}

    def access(self, tokens: dict[str, str]) -> dict[str, object]:
        api = self.api()
        security = api.call("AccessService/GetSecurity")
        return {**{name: api.call(f"AccessService/List{name}") for name in ("ApiKeys", "Bindings", "Quotas")},
                "mode": security["mode"], "refused": security.get("refusedFingerprints", []),
                "plain call": JsonApi(self).refusal("TopicService/ListTopics"),
                "reads by key": {name: self.api(token).refusal("ConsumerService/Fetch", topic="plain", position={"earliest": {}})
                                 for name, token in tokens.items()}}

    def read_with_password(self, name: str, password: str) -> list[str]:
        """The first record of a topic, on the Kafka port."""
        return run_kcat(self.bootstrap(), "-Xsecurity.protocol=sasl_ssl", f"-Xssl.ca.location={self.certs}/ca.crt",
                        "-Xsasl.mechanism=PLAIN", f"-Xsasl.username={name}", f"-Xsasl.password={password}",
                        "-C", "-t", "table", "-p", "0", "-c", "1").stdout.splitlines()

    def users(self, passwords: dict[str, str]) -> dict[str, object]:
        def reads(name: str, password: str) -> dict[str, str]:
            api = self.api_of_user(name, password)
            return {topic: api.refusal("ConsumerService/Fetch", topic=topic, position={"earliest": {}}) or "allowed"
                    for topic in ("table", "ledger-trimmed", "plain")}

        return {"acls": self.api().call("AccessService/ListAcls")["acls"],
                "reads": {name: reads(name, password) for name, password in passwords.items()},
                "reads with a wrong password": reads("alice", "wrong"),
                "read on the Kafka port": self.read_with_password("alice", passwords["alice"])}

    def queue_group(self, name: str) -> dict[str, Any]:
        group = self.api().call("QueueService/GetQueueGroup", group=name)["group"]
        return {"config": group["config"], "queues": {
            f"{queue['topic']}/{p.get('partition', 0)}": {"oldestOffset": int(p.get("oldestOffset", 0)),
                                                          **{field: int(p["stats"].get(field, 0)) for field in QUEUE_FIELDS}}
            for queue in group["queues"] for p in queue["partitions"]}}

    def latest(self, key: str) -> str | None:
        answer = self.api().call("ConsumerService/GetLatest", topic="table", key=base64.b64encode(key.encode()).decode())
        return base64.b64decode(answer["record"]["value"]).decode() if "record" in answer else None

    def registry(self) -> dict[str, Any]:
        api = self.api()
        versions = api.call("SchemaService/ListSchemas", includeDeleted=True, includeText=True)["versions"]
        return {"versions": versions, "highest id": api.call("SchemaService/GetSchema", id=1)["maxId"],
                "configs": {subject: api.call("SchemaService/GetSubjectConfig", subject=subject)["effective"]
                            for subject in ("", *(each["subject"] for each in versions))}}

    def encode(self, topic: str, document: object, message: str = "") -> None:
        self.api().send(f"/v1/topics/{topic}/records?encode{message and '&message=' + message}", json.dumps(document).encode())

    def decoded(self, topic: str) -> list[Any]:
        lines = self.api().send(f"/v1/topics/{topic}/records?decode").splitlines()
        return [record["value"] for record in map(json.loads, filter(None, lines)) if "end" not in record]

    def notes(self) -> dict[str, str]:
        pages = [self.api().call("TransactionService/ListProducerNotes")]
        while token := pages[-1].get("nextPageToken"):
            pages.append(self.api().call("TransactionService/ListProducerNotes", pageToken=token))
        return {each["producerId"]: each["note"] for page in pages for each in page.get("notes", [])}

    def mirrored(self) -> dict[str, Any]:
        """The mirror's topics, each with its only partition."""
        def described() -> list[Any]:
            topics = self.api().call("MirrorService/DescribeMirror", mirror="old", partitions=True)["topics"]
            return topics if all("partitions" in each for each in topics) else []

        return {each["topic"]: {"state": each["state"].removeprefix("MIRROR_TOPIC_STATE_"),
                                **{field: int(each["partitions"][0].get(field, 0)) for field in MIRROR_FIELDS}}
                for each in wait_until(described, "the leaders of the mirror's topics answer")}

    def contents(self, held: dict[str, Any]) -> dict[str, Any]:
        """Leaves out what changes with each start or with time. `held` is the result of `fill`."""
        api = self.api()
        topics = {each["topic"]: self.topic(each) for each in api.call("TopicService/ListTopics")["topics"]}
        groups = {each["group"]: self.offsets(each["group"]) for each in api.call("GroupService/ListGroups")["groups"]}
        seen: dict[str, Any] = {"topics": topics, "groups": groups}
        if "tokens" in held:
            seen["access"] = self.access(held["tokens"])
        if "kafka" in topics:
            seen["read by Kafka's client"] = {topic: self.read_by_kafka(topic) for topic in ("kafka", "large", "ledger", "grown")}
        if "table" in topics:
            seen["latest"] = {key: self.latest(key) for key in ("early", "often", "deleted", "expired")}
        if "kafka-ledger" in topics:
            seen["Kafka's transactions"] = {topic: self.read_at_each_level(topic) for topic in ("kafka-ledger", "tiered")}
        if "passwords" in held:
            seen["users"] = self.users(held["passwords"])
        if "lease" in held:
            seen["queue groups"] = {each["group"]: self.queue_group(each["group"])
                                    for each in api.call("QueueService/ListQueueGroups")["groups"]}
        if "documents" in held:
            seen["registry"], seen["decoded"] = self.registry(), {topic: self.decoded(topic) for topic in held["documents"]}
        if self.kind.has_mirror:
            seen["mirrors"], seen["mirrored"] = api.call("MirrorService/ListMirrors")["mirrors"], self.mirrored()
            seen["Kafka's transactions"]["mirrored"] = self.read_at_each_level("mirrored")
        if "mirrored-jobs" in topics:
            seen["notes"] = self.notes()
        if "given-up" in topics:
            seen["read by Kafka's client"] |= {topic: self.read_by_kafka(topic) for topic in ("given-up", "repaired", "repaired-tiered")}
        if "defaulted" in topics:
            seen["topic defaults"] = api.call("TopicService/GetTopicDefaults")["defaults"]
        if "ledger" in topics:
            begun = api.call("TransactionService/BeginTransaction", producerId="teller")
            seen["transactional producers"] = {"teller": {key: begun.get(key) for key in ("producerEpoch", "note")}}
        return seen
