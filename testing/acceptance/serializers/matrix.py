# SPDX-License-Identifier: Apache-2.0
"""Each serializer writes generated records to a checked topic, and each other one reads them. limits.py has the only excuses."""

import argparse
import collections
import json
import random
import urllib.error
import urllib.parse
import urllib.request
from base64 import b64decode, b64encode
from typing import Iterator

from cluster import Cluster, demand
from kafka_cluster import KafkaCluster, call_json
from serializers.cases import EDGES, Case, Sample, avro_case, avro_primitive, is_same, json_case
from serializers.clients import HEADER, MODES, STAND_IN, Client, Json, start
from serializers.limits import Write, cannot_read, cannot_write, has_no_common_indexes, is_ambiguous, is_not_found
from serializers.protobuf_cases import protobuf_case
from tiering import check_logs


def all_cases(chance: random.Random, turn: int) -> Iterator[tuple[Case, str]]:
    """Each with who registers it first: a serializer, or a person who sends the `text`."""
    for kind in EDGES:
        yield avro_primitive(f"{kind}{turn}", kind), chance.choice(["text", "python", "node", "java"])
    for name, draw, clients in (("avro", avro_case, ["python", "java"]), ("json", json_case, ["python"]),
                                ("protobuf", protobuf_case, ["python", "node", STAND_IN])):
        origins = [("text", False), ("text", True), *((client, chance.random() < 0.5) for client in clients)]
        for n, (origin, has_reference) in enumerate(origins):
            yield draw(chance, f"{name}{turn}x{n}", has_reference), origin


def frame_of(record: Json) -> bytes:
    return b64decode(record.get("header", "")) + b64decode(record["data"])


def value_of(shown: Json) -> str:
    return str(shown.get("valueBase64") or b64encode(shown["value"].encode()).decode())


def is_right(answer: Json, sample: Sample) -> bool:
    return "value" in answer and is_same(answer["value"], sample.value) and answer.get("message", "") == sample.message


class Results:
    def __init__(self) -> None:
        self.right: collections.Counter[tuple[str, str, str]] = collections.Counter()
        self.limits: collections.Counter[str] = collections.Counter()
        self.skipped: collections.Counter[str] = collections.Counter()
        self.faults: dict[str, list[str]] = collections.defaultdict(list)
        self.ambiguous = self.refused_encodes = self.same_ids = 0

    def fail(self, write: Write, what: str, evidence: object) -> None:
        self.faults[f"{write.case.format} of {write.writer} ({write.mode}): {what}"].append(f"{write.case.topic} {evidence} {write.sample}")

    def report(self) -> str:
        rows = collections.defaultdict(list)
        for (kind, writer, reader), count in sorted(self.right.items()):
            rows[f"{kind} of {writer}"].append(f"{reader} {count}")
        return "\n".join([
            f"{self.right.total()} reads are right, {self.ambiguous} refused as ambiguous, and {self.limits.total()} hit a client's limit; "
            f"{self.refused_encodes} encodes are refused as ambiguous; {self.same_ids} ids stayed the same; "
            f"{sum(map(len, self.faults.values()))} faults",
            *(f"  right: {row}, read by {', '.join(cells)}" for row, cells in rows.items()),
            *(f"  limit, {count} reads: {rule}" for rule, count in self.limits.most_common()),
            *(f"  limit, {count} writes: {rule}" for rule, count in self.skipped.most_common()),
            *(f"  FAULT, {len(found)} times: {what}: {found[0][:600]}" for what, found in self.faults.items())])


class Trial:
    """One case, with all clients of its format."""

    def __init__(self, cluster: KafkaCluster, clients: list[Client], case: Case, origin: str, results: Results) -> None:
        self.cluster, self.case, self.origin, self.results = cluster, case, origin, results
        self.clients = [client for client in clients if case.format in client.formats]
        self.url = f"http://127.0.0.1:{cluster.http[1]}"
        # The id that each serializer must get for its own schema.
        self.ids: dict[str, int] = {}

    def run(self, chance: random.Random) -> None:
        self.prepare()
        # A team that registers its texts often lets serializers only look them up.
        for mode in ("latest", "look-up", "register", "normalize") if self.origin == "text" else MODES:
            for client in self.clients:
                for sample in self.case.samples:
                    if written := self.write(client, sample, mode, client.writes_headers and chance.random() < 0.25):
                        self.read(*written)
        self.write_again(self.clients, "register")
        self.register(f"{self.case.topic}-value", {**self.case.schema(), "metadata": {"properties": {"owner": "billing"}}})
        self.write_again(self.clients, "look-up")
        self.write_again(self.clients, "register")

    def register(self, subject: str, schema: Json) -> int:
        return int(call_json(f"{self.url}/subjects/{urllib.parse.quote(subject, safe='')}/versions", schema)["id"])

    def prepare(self) -> None:
        case = self.case
        self.cluster.call("TopicService/CreateTopic",
                          {"topic": {"topic": case.topic, "partitions": 1, "config": {"schemaValue": "SCHEMA_CHECK_CONTENT"}}})
        # These two register what a Protobuf file imports.
        if not (case.messages and self.origin in ("python", "node")):
            for name, text in case.imports.items():
                self.register(name, {"schemaType": case.format, "schema": text})
        if self.origin == "text":
            first = self.register(f"{case.topic}-value", case.schema())
            # For Confluent's registry, a Protobuf text and its descriptor can be two schemas.
            self.ids = {client.name: first for client in self.clients if not case.messages or client.name == "kafkajs"}
        self.write_again([client for client in self.clients if client.name == self.origin], "register")

    def write_again(self, clients: list[Client], mode: str) -> None:
        """Each client writes the first sample that it can, only for the id."""
        for client in clients:
            any(self.write(client, sample, mode, False) for sample in self.case.samples)

    def ask(self, client: Client, sample: Sample, request: Json) -> Json:
        case = self.case
        return client.ask({"topic": case.topic, "schema": case.schema(), "generated": case.generated, "descriptors": case.descriptors,
                           "message": sample.message, **request})

    def write(self, client: Client, sample: Sample, mode: str, in_header: bool) -> tuple[Write, Json] | None:
        author = self.origin if mode == "latest" else client.name
        write = Write(self.case, sample, client.name, mode, author not in ("text", "kafkajs") and mode != "normalize")
        if mode not in client.modes:
            return None
        if rule := cannot_write(write):
            self.results.skipped[rule] += 1
            return None
        record = self.ask(client, sample, {"value": sample.value, "mode": mode, "inHeader": in_header})
        if "differently" in record.get("error", "") and has_no_common_indexes(write):
            self.results.refused_encodes += 1
            return None
        if client.name not in self.ids and is_not_found(write, record):
            self.results.skipped["A look-up that spells out entry types finds no text with map<> (ParsedSchema.canLookup)"] += 1
            return None
        if "error" in record:
            self.results.fail(write, "not written", record)
            return None
        if mode in ("register", "look-up") and not in_header:
            self.check_id(write, int.from_bytes(frame_of(record)[1:5], "big"))
        return write, record

    def check_id(self, write: Write, found: int) -> None:
        if self.ids.get(write.writer) == found:
            self.results.same_ids += 1
        elif self.ids.setdefault(write.writer, found) != found:
            self.results.fail(write, "another id", f"{found} instead of {self.ids[write.writer]}")

    def through_topic(self, record: Json) -> Json:
        records = f"{self.url}/v1/topics/{self.case.topic}/records"
        headers = [{"key": HEADER, "valueBase64": record["header"]}] if "header" in record else []
        offset = call_json(f"{records}?format=records", {"valueBase64": record["data"], "headers": headers})["records"][0]["offset"]
        with urllib.request.urlopen(f"{records}?from={offset}&count=1", timeout=60) as reply:
            stored = json.loads(reply.read().strip().splitlines()[0])
        return {"data": value_of(stored), **{"header": value_of(each) for each in stored.get("headers", [])}}

    def read(self, write: Write, record: Json) -> None:
        results, sample = self.results, write.sample
        try:
            # KafkaJS's Protobuf has no message indexes, so `content` refuses it.
            if not (write.writer == "kafkajs" and self.case.messages):
                record = self.through_topic(record)
        except urllib.error.HTTPError as refusal:
            results.fail(write, "refused by the topic", refusal.read().decode())
        for reader in self.clients:
            if reader.name == write.writer != "almadia":
                continue
            answer = self.ask(reader, sample, record)
            if is_right(answer, sample):
                results.right[self.case.format, write.writer, reader.name] += 1
            elif reader.name == "almadia" and "can be read as" in answer.get("error", "") and is_ambiguous(write, frame_of(record)):
                results.ambiguous += 1
                reading = sample.message or ("length-prefixed" if write.writer == "kafkajs" else "raw")
                if not is_right(settled := self.ask(reader, sample, {**record, "reading": reading}), sample):
                    results.fail(write, "not settled by the message's name", settled)
            elif rule := cannot_read(write, record, reader.name, answer):
                results.limits[rule] += 1
            else:
                results.fail(write, f"misread by {reader.name}", f"from {self.origin}, {frame_of(record)[:24].hex()}: {answer}")


def serializers(cluster: Cluster, args: argparse.Namespace) -> str:
    seed = args.seed if args.seed is not None else random.randrange(1 << 32)
    print(f"serializers: seed {seed}", flush=True)
    broker, chance, results = KafkaCluster(cluster.directory / "broker", 1), random.Random(seed), Results()
    try:
        broker.start()
        clients = start(broker)
        broker.wait_ready(seconds=180)
        for turn in range(args.rounds or 1):
            for case, origin in all_cases(chance, turn):
                (cluster.directory / f"{case.topic}.schema").write_text(case.text)
                Trial(broker, clients, case, origin, results).run(chance)
        demand(not results.faults, results.report())
        check_logs(broker)
        return results.report()
    finally:
        broker.stop()
