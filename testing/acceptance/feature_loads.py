# SPDX-License-Identifier: Apache-2.0
"""A light load for each feature, on a secured cluster whose brokers restart. Each load knows what the cluster must hold."""

import base64
import http.client
import itertools
import json
import pathlib
import subprocess
import time
from typing import Any, Iterable

from certificates import Certificates
from cluster import demand, wait_until
from json_api import CALL_SECONDS_MAX, NOT_APPLIED, JsonApi, Refused
from kafka_cluster import KafkaCluster, demand_same, run_kcat, wait_for
from kafka_libraries import PROGRAMS, confluent_python
from upgrade import TRANSACTION_TIMEOUT_MS

# One for each broker to lead.
PARTITIONS = range(3)
TIERED = {"tiering": "TIERING_ON", "tieringLagMs": 2_000, "localRetentionTimeMs": 1}
KAFKA_USER, PASSWORD = "app", "the password of a test"


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


class SecuredCluster(KafkaCluster):
    """It enforces security from its first start, and has an object store that is swept every 10 s."""

    def __init__(self, directory: pathlib.Path) -> None:
        super().__init__(directory)
        self.certificates = Certificates(self)
        self.certificates.log_in()
        self.certs, self.store = self.certificates.directory / "admin", f"file:{directory / 'bucket'}"
        self.flags += [f"--set=object-store={self.store}", "--set=object-keep-ms=10000", "--set=memtable-bytes=1MiB"]
        for broker in self.ids:
            self.environments[broker]["ALMADIA_CERTS"] = str(self.certificates.directory / f"broker-{broker}")
        self.apis = {broker: JsonApi(self, broker, self.certs) for broker in self.ids}
        self.kafka_login = ["security.protocol=sasl_ssl", f"ssl.ca.location={self.certs}/ca.crt", "sasl.mechanism=PLAIN",
                            f"sasl.username={KAFKA_USER}", f"sasl.password={PASSWORD}"]

    def wait_healthy(self, seconds: int = 60) -> None:
        wait_until(lambda: self.apis[1].call("ClusterService/GetClusterHealth").get("healthy"), "the cluster is healthy", seconds)

    def kcat(self, *arguments: str) -> str:
        return run_kcat(self.bootstrap(), *(f"-X{setting}" for setting in self.kafka_login), *arguments).stdout


class FailoverApi(JsonApi):
    """Calls the named brokers, or all, in turn. A call whose outcome is unknown is repeated at the next one."""

    def __init__(self, cluster: SecuredCluster, *brokers: int) -> None:
        super().__init__(cluster, certs=cluster.certs)
        self.brokers = brokers or cluster.ids
        # A TLS handshake costs the broker more than a call, so the connections stay open.
        self.connections = itertools.cycle([http.client.HTTPSConnection("127.0.0.1", port, timeout=CALL_SECONDS_MAX, context=self.tls)
                                            for port in map(cluster.http.get, self.brokers)])

    def send(self, path: str, body: bytes | None = None) -> bytes:
        end = time.monotonic() + CALL_SECONDS_MAX
        while True:
            connection = next(self.connections)
            try:
                connection.request("GET" if body is None else "POST", path, body, self.headers)
                answer = connection.getresponse()
                content = answer.read()
                if answer.status == 200:
                    return content
                refused = Refused(path, content.decode())
                if time.monotonic() > end or (answer.status not in NOT_APPLIED and refused.reason != "OUTCOME_UNKNOWN"):
                    raise refused
            except (OSError, http.client.HTTPException) as problem:
                connection.close()
                demand(time.monotonic() < end, f"{path}: {problem!r}")
            time.sleep(0.05)


class TopicLoad:
    """A topic and its only writer. One thread at a time calls it."""

    def __init__(self, cluster: SecuredCluster, topic: str, partitions: int = len(PARTITIONS), **config: object) -> None:
        self.cluster, self.topic, self.api = cluster, topic, FailoverApi(cluster)
        self.steps = self.written = 0
        self.api.call("TopicService/CreateTopic", topic={"topic": topic, "partitions": partitions, "config": config})

    def step(self) -> None:
        """Does a little work, also while a broker is down."""
        raise NotImplementedError

    def check(self) -> None:
        """Compares the cluster with all steps so far."""
        raise NotImplementedError

    def figures(self, field: str) -> list[int]:
        return [int(each.get(field, 0)) for each in self.api.call("TopicService/ListPartitions", topic=self.topic)["partitions"]]

    def write(self, pairs: Iterable[tuple[str, str | None]]) -> dict[str, object]:
        """Writes keys and values as an idempotent producer, and returns the request."""
        records = [{"key": encoded(key), "value": value and encoded(value)} for key, value in pairs]
        request: dict[str, object] = {"topic": self.topic, "producerId": "load", "firstSequence": self.written + 1,
                                      "batch": {"records": {"records": records}}}
        wait_until(lambda: self.outcomes(request) <= {"APPLIED", "DUPLICATE"}, f"{self.topic} takes a batch")
        self.written += len(records)
        return request

    def write_numbers(self, count: int) -> dict[str, object]:
        return self.write((str(number), str(number)) for number in range(self.written, self.written + count))

    def outcomes(self, request: dict[str, object]) -> set[str]:
        return {each["outcome"].removeprefix("WRITE_OUTCOME_") for each in self.api.call("ProducerService/Produce", **request)["results"]}

    def demand_numbers(self) -> None:
        records = [(record["partition"], int(record["value"])) for record in self.api.read(self.topic)]
        demand_same((number for _, number in records), range(self.written), self.topic)
        demand(records == sorted(records), f"{self.topic} is OUT OF ORDER")


class Ledger(TopicLoad):
    """Each of gRPC's transactions writes its number to all partitions, and advances a group's offset. Each third is aborted."""

    def __init__(self, cluster: SecuredCluster, topic: str) -> None:
        super().__init__(cluster, topic, len(PARTITIONS), **TIERED)
        self.number = -1
        self.committed: list[int] = []

    def stage(self) -> None:
        self.staged = self.api.stage(self.topic, PARTITIONS, str(self.number), group=self.topic, timeoutMs=TRANSACTION_TIMEOUT_MS)

    def commit(self) -> None:
        count = len(self.committed)
        self.api.commit(self.staged, offsets=[{"source": {"topic": self.topic}, "offset": count, "fromOffset": count - 1}])

    def abort(self) -> None:
        self.api.abort(self.staged)

    def group_offset(self) -> int:
        return len(self.committed) - 1

    def begin(self) -> None:
        self.number += 1
        self.stage()

    def end(self) -> None:
        self.commit()
        self.committed.append(self.number)

    def step(self) -> None:
        if self.steps % 2:
            self.begin()
            self.abort()
        self.begin()
        self.end()

    def check(self) -> None:
        wait_until(lambda: not self.api.call("TransactionService/ListTransactions", topic=self.topic).get("transactions"),
                   f"the transactions of {self.topic} are over", 30)
        wanted = [f"{partition} {number}" for partition in PARTITIONS for number in self.committed]
        read = [f"{record['partition']} {record['value']}" for record in self.api.read(self.topic)]
        demand_same(read, wanted, self.topic)
        demand(read == wanted, f"{self.topic} is OUT OF ORDER")
        by_kafka = self.cluster.kcat("-C", "-e", "-t", self.topic, "-Xcheck.crcs=true", "-Xfetch.wait.max.ms=10", "-f", "%p %s\n")
        demand_same(by_kafka.splitlines(), wanted, f"{self.topic} on the Kafka port")
        offsets = self.api.call("GroupService/GetCommittedOffsets", group=self.topic)["offsets"]
        demand_same((int(each.get("offset", 0)) for each in offsets), [self.group_offset()], f"the offset of the group {self.topic}")


class KafkaLedger(Ledger):
    """The same with Kafka's transactions, by a user with a password."""

    def __init__(self, cluster: SecuredCluster, topic: str) -> None:
        super().__init__(cluster, topic)
        self.program = cluster.spawn(topic, [confluent_python(), PROGRAMS / "ledger.py", topic, len(PARTITIONS), *cluster.kafka_login,
                                             f"bootstrap.servers={cluster.bootstrap()}"], stdin=subprocess.PIPE, text=True)

    def order(self, line: str) -> None:
        print(line, file=self.program.process.stdin, flush=True)
        wait_for(lambda: self.program.lines()[-1:] == [line], f"{self.topic}: {line}", self.program)

    def stage(self) -> None:
        self.order(f"stage {self.number}")

    def commit(self) -> None:
        self.order("commit")

    def abort(self) -> None:
        self.order("abort")

    def group_offset(self) -> int:
        return self.committed[-1]


class Table(TopicLoad):
    """A compacted topic. Some keys are written once, some are deleted much later, and the others change all the time."""

    def __init__(self, cluster: SecuredCluster, topic: str, **config: object) -> None:
        super().__init__(cluster, topic, len(PARTITIONS), compaction="COMPACTION_ON", compactionMaxAgeMs=5_000, compactionMinAgeMs=0,
                         **config)
        self.values: dict[str, str | None] = {}

    def step(self) -> None:
        changes: dict[str, str | None] = {key: str(self.steps) for key in (f"once-{self.steps}", *"abcdefghij")}
        changes[f"once-{self.steps // 4 * 2}"] = None
        self.write(changes.items())
        self.values |= changes

    def check(self) -> None:
        for partition in PARTITIONS:
            self.api.call("TopicService/CompactPartition", topic=self.topic, partition=partition)
        demand_same(((record["key"], record["value"]) for record in self.api.read(self.topic)), self.values.items(), self.topic)
        for key in "a", "once-0", "once-1":
            found = self.api.call("ConsumerService/GetLatest", topic=self.topic, key=encoded(key))
            value = self.values[key]
            demand(found.get("record", {}).get("value") == (value and encoded(value)), f"{self.topic}: {key} is not {value}: {found}")


class GrowingTopic(TopicLoad):
    """Each check adds a partition. The last batch is then sent again, although its keys have moved."""

    def step(self) -> None:
        self.last = self.write_numbers(10)

    def check(self) -> None:
        count = len(self.figures("highWatermark"))
        self.api.call("TopicService/UpdateTopic", topic={"topic": self.topic, "partitions": count + 1}, updateMask="partitions")
        for _ in self.cluster.ids:
            demand((outcomes := self.outcomes(self.last)) == {"DUPLICATE"}, f"a resend after a partition was added: {outcomes}")
        wait_until(lambda: self.write_numbers(30) and any(self.figures("highWatermark")[count:]), "the new partition gets records", 30)
        self.demand_numbers()


class Jobs(TopicLoad):
    """A queue group with one worker. Of ten jobs, it rejects one, and releases another at its first delivery."""

    def __init__(self, cluster: SecuredCluster, topic: str) -> None:
        super().__init__(cluster, topic)
        self.queue, self.dead_letters = {"group": topic, "topic": topic}, f"{topic}.dead"
        self.finished: list[int] = []
        self.api.call("TopicService/CreateTopic", topic={"topic": self.dead_letters, "partitions": 1})
        self.api.call("QueueService/CreateQueueGroup", group=topic, topics=[topic],
                      config={"leaseMs": 10_000, "deadLetterTopic": self.dead_letters})

    def work(self) -> int:
        """Returns how many jobs it got."""
        settlements = []
        for job in self.api.call("QueueService/Receive", **self.queue, maxRecords=100, maxWaitMs=500).get("records", []):
            number = int(base64.b64decode(job["record"]["value"]))
            action = "REJECT" if number % 10 == 0 else "RELEASE" if (number % 10, job["deliveryCount"]) == (5, 1) else "ACCEPT"
            settlements.append({"lease": job["lease"], "action": f"SETTLE_ACTION_{action}"})
            if action != "RELEASE":
                self.finished.append(number)

        def is_settled() -> bool:
            results = self.api.call("QueueService/Settle", **self.queue, settlements=settlements)["results"]
            return not any("failure" in result for result in results)

        if settlements:
            wait_until(is_settled, "the jobs are settled", 30)
        return len(settlements)

    def step(self) -> None:
        self.write_numbers(5)
        wait_until(self.work, "the worker gets a job", 60)

    def check(self) -> None:
        def final_stats() -> Any:
            self.work()
            queue = self.api.call("QueueService/GetQueueGroup", group=self.topic)["group"]["queues"][0]
            return not queue.get("unavailablePartitions") and not queue["stats"].get("backlog") and queue["stats"]

        stats, rejected = wait_until(final_stats, "all jobs are done", 60), range(0, self.written, 10)
        demand_same(self.finished, range(self.written), "the finished jobs")
        totals = [int(stats.get(total, 0)) for total in ("accepted", "deadLettered", "discarded", "lost")]
        demand(totals == [self.written - len(rejected), len(rejected), 0, 0], f"the totals of {self.written} jobs: {stats}")
        # A dead letter may become readable just after its job is finished.
        wait_until(lambda: len(self.api.read(self.dead_letters)) >= len(rejected), "the dead letters are written", 30)
        demand_same((int(record["value"]) for record in self.api.read(self.dead_letters)), rejected, "the dead letters")


class IdleTopic(TopicLoad):
    """Its partitions sleep when a restart begins, and each must take a record afterwards."""

    COUNT = 30
    # The metrics do not name groups. These may be awake: 16 coordinators, the metadata, the steady load, and two open transactions.
    AWAKE_MAX = 16 + 1 + 3 * len(PARTITIONS)

    def step(self) -> None:
        lines = [json.dumps({"partition": partition, "value": str(self.written + partition)}) for partition in range(self.COUNT)]
        self.cluster.apis[1].send(f"/v1/topics/{self.topic}/records?format=records", "\n".join(lines).encode())
        self.written += self.COUNT

    def check(self) -> None:
        self.step()
        self.demand_numbers()

    def await_sleep(self) -> None:
        def awake(api: JsonApi) -> float:
            signs = {"almadia_shard_groups": 1, "almadia_shard_sleeping_groups": -1}
            samples = [sign * float(line.split()[-1]) for line in api.send("/metrics").decode().splitlines()
                       if (sign := signs.get(line.partition("{")[0]))]
            demand(samples, "the metrics count no Raft groups")
            return sum(samples)

        for broker, api in self.cluster.apis.items():
            wait_until(lambda: awake(api) <= self.AWAKE_MAX, f"the idle partitions of broker {broker} sleep", 30)


class Backup:
    """Restores a load's tiered topic. Each copy gets a record of its own, and must keep all records through the later restarts."""

    def __init__(self, load: TopicLoad) -> None:
        self.load, self.api = load, load.api
        self.copies: dict[str, list[str]] = {}
        self.deleted: dict[str, list[str]] = {}

    def lines(self, topic: str) -> list[str]:
        return [f"{each['partition']} {each['offset']} {each['key'] or ''} {each['value'] or ''}" for each in self.api.read(topic)]

    def await_saved(self, topic: str, records: int) -> None:
        """Waits until the manifests list all records, and the leaders have them only in the store."""
        def is_saved() -> bool:
            partitions = self.api.call("TopicService/ListPartitions", topic=topic)["partitions"]
            end, uploaded_bytes, local_bytes = (sum(int(each.get(field, 0)) for each in partitions)
                                                for field in ("highWatermark", "uploadedBytes", "uploadedLocalBytes"))
            if local_bytes or not uploaded_bytes:
                return False
            saved = self.api.call("TopicService/CreateTopic", topic={"topic": "dry-run"}, restoreFrom=topic, validateOnly=True)["restored"]
            # Kafka's markers and aborted records count too.
            wanted = records if isinstance(self.load, Table) else end
            return (int(saved.get("records", 0)), int(saved.get("bytes", 0))) == (wanted, uploaded_bytes)

        wait_until(is_saved, f"{topic} is in the store", 60)

    def restore(self, source: str, copy: str, wanted: list[str]) -> None:
        report = self.api.call("TopicService/CreateTopic", topic={"topic": copy}, restoreFrom=source)["restored"]
        demand(not report.keys() & {"incompletePartitions", "rebuiltPartitions", "problems"}, f"the restore of {source}: {report}")
        added = json.loads(self.api.send(f"/v1/topics/{copy}/records?key={copy}", b"own"))
        self.copies[copy] = [*wanted, f"{added['partition']} {added['offset']} {copy} own"]

    def check(self, phase: str) -> None:
        topic = self.load.topic
        wanted = self.lines(topic)
        self.await_saved(topic, len(wanted))
        demand_same(self.lines(topic), wanted, f"{topic} from the store")
        self.restore(topic, f"{topic}.{phase}", wanted)
        for copy, lines in self.copies.items():
            demand_same(self.lines(copy), lines, f"the restored topic {copy}")

    def swap_deleted(self) -> None:
        """Brings back the copy that the previous call has deleted, and deletes the oldest one."""
        for topic, wanted in self.deleted.items():
            self.restore(topic, f"{topic}.again", wanted)
            demand_same(self.lines(f"{topic}.again"), self.copies[f"{topic}.again"], f"the deleted topic {topic}")
        oldest = next(iter(self.copies))
        self.await_saved(oldest, len(self.copies[oldest]))
        self.api.call("TopicService/DeleteTopic", topic=oldest)
        self.deleted = {oldest: self.copies.pop(oldest)}

    def demand_read_without_broker(self, command: str) -> None:
        cluster, topic = self.load.cluster, self.load.topic
        reader = cluster.spawn(f"{topic}-from-store", [command, "consume", topic, "--from-store", cluster.store, "--offset", "start",
                                                       "--until-end", "-f", "%p %o %k %v\\n"])
        demand_same(reader.finish(), self.lines(topic), f"{topic} as {command} reads it from the store")


class Rights:
    """Each check adds a key with a role and a user with an ACL. They lose their rights after each broker has restarted."""

    def __init__(self, cluster: SecuredCluster, topic: str, forbidden: str) -> None:
        self.cluster, self.topic, self.forbidden, self.api = cluster, topic, forbidden, FailoverApi(cluster)
        # By name: the authorization header, and the reason why a read of the topic fails.
        self.headers, self.reasons = {"guesser": "Basic " + encoded(f"{KAFKA_USER}:wrong")}, {"guesser": "UNAUTHENTICATED"}
        self.checks = 0

    def change(self, method: str, **fields: object) -> Any:
        answer = self.api.call(f"AccessService/{method}", **fields)
        demand("unconfirmedBrokerIds" not in answer, f"{method} is not confirmed by {answer.get('unconfirmedBrokerIds')}")
        return answer

    def acl(self, user: str) -> dict[str, str]:
        return {"principal": f"User:{user}", "resourceType": "TOPIC", "resourceName": self.topic, "operation": "READ"}

    def demand_reads(self, broker: int, topic: str, wanted: dict[str, str]) -> None:
        # With a token, it presents no certificate.
        api = JsonApi(self.cluster, broker, self.cluster.certs, token="replaced")
        for name, reason in wanted.items():
            api.headers["authorization"] = self.headers[name]
            found = api.refusal("ConsumerService/Fetch", topic=topic, position={"earliest": {}})
            demand(found == reason, f"{name} reads {topic} at broker {broker}: {found or 'allowed'} instead of {reason or 'allowed'}")

    def check(self, restarted: int) -> None:
        self.demand_reads(restarted, self.topic, self.reasons)
        key, user = f"key-{self.checks}", f"user-{self.checks}"
        self.headers |= {key: "Bearer " + self.change("CreateApiKey", name=key)["token"], user: "Basic " + encoded(f"{user}:{PASSWORD}")}
        self.change("GrantRole", binding={"principal": f"key:{key}", "role": "ACCESS_ROLE_READER", "topicPatterns": [self.topic]})
        self.change("SetPassword", name=user, password=PASSWORD)
        self.change("ChangeAcls", added=[self.acl(user)])
        changed = {key: "", user: ""}
        if (old := self.checks - len(self.cluster.ids)) >= 0:
            self.change("DeleteApiKey", name=f"key-{old}")
            self.change("ChangeAcls", removed=[self.acl(f"user-{old}")])
            changed |= {f"key-{old}": "UNAUTHENTICATED", f"user-{old}": "ACCESS_DENIED"}
        for broker in self.cluster.ids:
            self.demand_reads(broker, self.topic, changed)
        self.demand_reads(restarted, self.forbidden, dict.fromkeys((key, user), "ACCESS_DENIED"))
        plain = JsonApi(self.cluster, restarted).refusal("TopicService/ListTopics")
        demand(plain == "TLS_REQUIRED", f"a call without TLS: {plain or 'allowed'}")
        listed = self.cluster.kcat("-L", "-t", self.forbidden)
        demand("Topic authorization failed" in listed, f"the Kafka port shows a forbidden topic: {listed}")
        self.reasons |= changed
        self.checks += 1
