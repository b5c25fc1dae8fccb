# SPDX-License-Identifier: Apache-2.0
"""The previous release with its features in use is upgraded, rolled back, and upgraded again. Then the upgrade is finished.

A phase is the restart of one broker under all loads. After it, each load must make progress, and then rests while it is checked.
Only the steady load and its consumer group never rest.
"""

import argparse
import concurrent.futures
import contextlib
import functools
import threading
import time
import uuid
from typing import Callable, Iterator

from cluster import ALMADIA, Cluster, Failed, demand, wait_until
from feature_loads import (KAFKA_USER, PARTITIONS, PASSWORD, TIERED, Backup, FailoverApi, GrowingTopic, IdleTopic, Jobs, KafkaLedger,
                           Ledger, Rights, SecuredCluster, Table, TopicLoad, encoded)
from json_api import JsonApi, Refused, batch_of
from kafka_cluster import KafkaCluster, demand_same
from membership import TOPIC
from mirrors import catch_up
from releases import PREVIOUS
from secure_upgrade import start_secure_clients
from tiering import check_logs
from upgrade import TieredQueue, demand_read

STEADY_RATE = 50
STEP_PAUSE_SECONDS = 0.5
# After each restart. Two steps of a ledger include an abort.
STEPS_MIN = 2
# The leader trims the metadata's log when it has 1,000 entries.
METADATA_COMMANDS = 1_050
CHECKED = "grown"
SCHEMA: dict[str, object] = {"subject": f"{CHECKED}-value", "schema": {"type": "SCHEMA_TYPE_JSON", "text": '{"type":"integer"}'}}
CHECK: dict[str, object] = {"topic": {"topic": CHECKED, "config": {"schemaValue": "SCHEMA_CHECK_PLAIN"}},
                            "updateMask": "config.schemaValue"}
# This topic has no dedup.window of its own.
WITH_IDS = "record-ids"
JOBS = "mail"
DRY_REDRIVE: dict[str, object] = {"group": JOBS, "all": True, "validateOnly": True}


def at_once(*tasks: Callable[[], None]) -> None:
    """Most of a check is waiting."""
    with concurrent.futures.ThreadPoolExecutor(len(tasks)) as pool:
        for result in [pool.submit(task) for task in tasks]:
            result.result()


@contextlib.contextmanager
def running(loads: list[TopicLoad]) -> Iterator[None]:
    """Each load works during the block, and for STEPS_MIN steps that begin after it."""
    is_over = threading.Event()

    def work(load: TopicLoad) -> None:
        left = STEPS_MIN
        while left:
            left -= is_over.is_set()
            load.step()
            load.steps += 1
            is_over.wait(STEP_PAUSE_SECONDS)

    with concurrent.futures.ThreadPoolExecutor(len(loads)) as pool:
        results = [pool.submit(work, load) for load in loads]
        try:
            yield
        finally:
            is_over.set()
        for result in results:
            result.result()


class Features:
    """All that uses the cluster. The release creates it."""

    def __init__(self, cluster: SecuredCluster) -> None:
        self.cluster, api = cluster, cluster.apis[1]
        api.call("TopicService/CreateTopic", topic={"topic": TOPIC, "partitions": len(PARTITIONS)})
        api.call("TopicService/CreateTopic", topic={"topic": WITH_IDS, "partitions": len(PARTITIONS)})
        api.call("AccessService/SetPassword", name=KAFKA_USER, password=PASSWORD)
        ledgers = ["ledger*"]
        api.call("AccessService/GrantRole", binding={"principal": f"key:{KAFKA_USER}", "role": "ACCESS_ROLE_OWNER",
                                                     "topicPatterns": ledgers, "groupPatterns": ledgers, "producerPatterns": ledgers})
        self.clients = start_secure_clients(cluster, cluster.certificates, cluster.directory / "token", STEADY_RATE, cluster.commands[1])
        self.got = cluster.directory / "group.txt"
        tiered = [Ledger(cluster, "ledger"), KafkaLedger(cluster, "ledger-kafka"), Table(cluster, "table-tiered", **TIERED)]
        self.jobs = Jobs(cluster, JOBS)
        self.loads = [*tiered, Table(cluster, "table"), GrowingTopic(cluster, CHECKED), self.jobs]
        self.backups = {load: Backup(load) for load in tiered}
        # Their transactions stay open while all brokers change their version.
        self.spanning = [Ledger(cluster, "ledger-open"), KafkaLedger(cluster, "ledger-kafka-open")]
        self.idle = IdleTopic(cluster, "idle", IdleTopic.COUNT)
        self.queue = TieredQueue(cluster, cluster.certs)
        self.rights = Rights(cluster, "table", forbidden=TOPIC)
        api.call("SchemaService/RegisterSchema", **SCHEMA)
        # A change is sure to be visible only at the broker that has answered it.
        for each in cluster.apis.values():
            each.call("TopicService/UpdateTopic", **CHECK)

    def restart(self, broker: int, command: str) -> None:
        """The steps of docs/upgrade.md as calls, because each command's JVM takes seconds to start beside the loads."""
        cluster, api = self.cluster, FailoverApi(self.cluster)
        drain = cluster.apis[broker].call("ClusterService/DrainBroker", brokerId=broker)["operation"]["name"]
        wait_until(lambda: cluster.apis[broker].call("ClusterService/GetOperation", name=drain)["state"] == "OPERATION_STATE_DONE",
                   f"broker {broker} is drained")
        stopped_ms = time.time() * 1000
        cluster.terminate(broker)
        cluster.commands[broker] = command
        cluster.start(broker)
        cluster.wait_ready(broker)
        self.clients.down[cluster.endpoint(broker)].append((stopped_ms, time.time() * 1000))
        cluster.apis[broker].call("ClusterService/UndrainBroker", brokerId=broker)
        cluster.wait_healthy()
        # The balancer would wait for a minute, and the checks need leaders of both versions.
        for topic in ".groups", TOPIC, *(load.topic for load in (*self.loads, *self.spanning, self.idle)):
            count = len(api.call("TopicService/ListPartitions", topic=topic)["partitions"])
            for partition in range(broker - 1, count, len(cluster.ids)):
                api.call("ClusterService/TransferLeadership", topic=topic, partition=partition, toBrokerId=broker)

    @contextlib.contextmanager
    def phase(self, name: str, restarted: int = 1) -> Iterator[None]:
        def check(load: TopicLoad) -> None:
            load.check()
            if load in self.backups:
                self.backups[load].check(name)

        self.clients.steady.phase(name)
        before = [load.steps for load in self.loads]
        with running(self.loads):
            yield
            got = self.got.stat().st_size
        wait_until(lambda: self.got.stat().st_size > got, "the group gets new records of the steady load")
        at_once(*(functools.partial(check, load) for load in (*self.loads, self.idle)),
                lambda: self.queue.work(name), lambda: self.rights.check(restarted), lambda: demand_schema_checked(self.cluster))
        self.idle.await_sleep()
        print("    steps:", ", ".join(f"{load.topic} {load.steps - steps}" for load, steps in zip(self.loads, before)), flush=True)

    @contextlib.contextmanager
    def open_transactions(self) -> Iterator[None]:
        at_once(*(ledger.begin for ledger in self.spanning))
        yield
        at_once(*(ledger.end for ledger in self.spanning))
        at_once(*(ledger.check for ledger in self.spanning))

    def check_stored(self, reader: str) -> None:
        """The replicas are equal, the objects are whole, and this `almadia` reads them without a broker."""
        def check(load: TopicLoad) -> None:
            for partition in range(len(load.figures("term"))):
                result = load.api.call("TopicService/VerifyPartition", topic=load.topic, partition=partition, readsObjects=True)
                demand(result.get("equal"), f"the replicas of {load.topic}/{partition}: {result}")
            if load in self.backups:
                self.backups[load].demand_read_without_broker(reader)
                self.backups[load].swap_deleted()

        at_once(*(functools.partial(check, load) for load in self.loads))


def trim_metadata(cluster: SecuredCluster, topics: list[str]) -> None:
    """Brokers then start from a checkpoint of the version that runs now."""
    leader = cluster.apis[1].call("ClusterService/GetCluster")["metadataLeaderBrokerId"]

    def relabel(topic: str) -> None:
        api = FailoverApi(cluster, leader)
        for number in range(METADATA_COMMANDS // len(topics)):
            api.call("TopicService/UpdateTopic", topic={"topic": topic, "labels": {"number": str(number)}}, updateMask="labels")

    at_once(*(functools.partial(relabel, topic) for topic in topics))


def demand_schema_checked(cluster: SecuredCluster) -> None:
    for broker, api in cluster.apis.items():
        reason = api.refusal("ProducerService/Produce", topic=CHECKED, partition=0, batch=batch_of(['"text"']))
        demand(reason == "SCHEMA_MISMATCH", f"a record that does not match, at broker {broker}: {reason or 'stored'}")


def repeat_record_id(cluster: SecuredCluster) -> set[str]:
    """Writes a record twice to each partition, each through another broker. Returns the outcomes of the repeats."""
    outcomes = set()
    for partition, api in zip(PARTITIONS, cluster.apis.values()):
        batch = {"records": {"records": [{"value": encoded("twice"), "recordId": encoded(uuid.uuid4().hex)}]}}
        _, repeat = (api.call("ProducerService/Produce", topic=WITH_IDS, partition=partition, batch=batch) for _ in range(2))
        outcomes |= {result["outcome"].removeprefix("WRITE_OUTCOME_") for result in repeat["results"]}
    return outcomes


def demand_search_is_true(api: JsonApi, partition: int) -> None:
    """A leader of the release ignores a search, so its records must not pass for matches."""
    try:
        answer = api.call("ConsumerService/Fetch", topic=WITH_IDS, partition=partition, filter={"text": "in no record"})
        demand("search" in answer and not answer.get("batches"), f"a search of partition {partition}: {answer}")
    except Refused as refused:
        demand(refused.reason == "FEATURE_NOT_ENABLED", str(refused))


def demand_new_features_wait(cluster: SecuredCluster) -> None:
    """Today's brokers name the feature and the next step. Without one, today's command says that the brokers are too old."""
    upgraded = [broker for broker in cluster.ids if cluster.commands[broker] == ALMADIA]
    advice = "finish the upgrade" if upgraded == cluster.ids else "must first be upgraded"
    for broker in upgraded:
        try:
            answer = cluster.apis[broker].call("QueueService/RedriveDeadLetters", **DRY_REDRIVE)
            raise Failed(f"broker {broker} allows the dry run of a redrive too early: {answer}")
        except Refused as refused:
            demand(refused.reason == "FEATURE_NOT_ENABLED" and "redrive-options" in str(refused) and advice in str(refused), str(refused))
        for partition in PARTITIONS:
            demand_search_is_true(cluster.apis[broker], partition)
    if not upgraded:
        # The release would ignore the option, and redrive. The next check of the jobs would notice that.
        done = cluster.cli("queues", "redrive", JOBS, "--dry-run", check=False)
        demand(done.returncode and "VERSION_TOO_OLD" in done.stderr, f"today's redrive: exit {done.returncode}: {done.stderr}")
    demand((outcomes := repeat_record_id(cluster)) == {"APPLIED"}, f"a repeated record id before the end of the upgrade: {outcomes}")


def use_new_features(cluster: SecuredCluster, jobs: Jobs) -> None:
    """They work on a topic and a queue group of the release. The loads must rest."""
    demand((outcomes := repeat_record_id(cluster)) == {"DUPLICATE"}, f"a repeated record id after the upgrade: {outcomes}")
    letters = len(cluster.apis[1].read(jobs.dead_letters))
    for broker, api in cluster.apis.items():
        pages = [api.call("QueueService/RedriveDeadLetters", **DRY_REDRIVE)]
        while token := pages[-1].get("nextPageToken"):
            pages.append(api.call("QueueService/RedriveDeadLetters", **DRY_REDRIVE, pageToken=token))
        demand(sum(page.get("left", 0) for page in pages) == letters, f"the dry run for {letters} letters at broker {broker}: {pages}")
    jobs.check()


def use_mirrors(cluster: SecuredCluster, standby: KafkaCluster) -> int:
    """A standby copies topics of the release, and takes over. They then follow the standby. Returns the number of their records."""
    topics, here, there = ["ledger", "ledger-kafka"], cluster.apis[1], JsonApi(standby)

    def records(api: JsonApi) -> list[tuple[object, ...]]:
        return [(topic, each["partition"], each["offset"], each["value"]) for topic in topics for each in api.read(topic)]

    (standby.directory / "main.properties").write_text(
        f"bootstrap.servers={cluster.bootstrap()}\nsecurity.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512\n"
        f"ssl.truststore.type=PEM\nssl.truststore.location={cluster.certs}/ca.crt\nsasl.jaas.config="
        f'org.apache.kafka.common.security.scram.ScramLoginModule required username="{KAFKA_USER}" password="{PASSWORD}";\n')
    standby.launch(f"--set=mirror-sources={standby.directory}")
    there.call("MirrorService/CreateMirror", mirror={"mirror": "main", "source": "main", "topics": topics})
    standby.cli("mirrors", "promote", "main", "--all")
    demand_same(records(there), records(here), "the standby's copy")
    for topic in topics:
        there.send(f"/v1/topics/{topic}/records", b"on the standby")
    here.call("MirrorService/CreateMirror", mirror={"mirror": "standby", "bootstrapServers": standby.bootstrap()}, adopt=True)
    catch_up(cluster, "standby")
    demand_same(mirrored := records(here), records(there), "the adopted topics")
    return len(mirrored)


def feature_upgrade(place: Cluster, _: argparse.Namespace) -> str:
    cluster, standby = SecuredCluster(place.directory), KafkaCluster(place.directory / "standby", 1)
    try:
        return upgrade_with_features(cluster, standby)
    finally:
        cluster.stop()
        standby.stop()


def upgrade_with_features(cluster: SecuredCluster, standby: KafkaCluster) -> str:
    released = PREVIOUS.command()
    cluster.commands = dict.fromkeys(cluster.ids, released)
    cluster.launch()
    cluster.client = released
    features = Features(cluster)
    cluster.client = ALMADIA
    with features.phase("released"):
        wait_until(features.got.read_bytes, "the steady load runs")
    features.check_stored(ALMADIA)
    for name, command, other in ("upgrade", ALMADIA, released), ("back", released, ALMADIA), ("forward", ALMADIA, released):
        if name == "back":
            trim_metadata(cluster, [load.topic for load in features.loads])
        with features.open_transactions():
            for broker in cluster.ids:
                with features.phase(f"{name}-{broker}", broker):
                    features.restart(broker, command)
                demand_new_features_wait(cluster)
        features.check_stored(other)
    with features.open_transactions(), features.phase("finish"):
        cluster.cli("cluster", "upgrade", "finish", "--yes")
    use_new_features(cluster, features.jobs)
    features.check_stored(ALMADIA)
    features.queue.finish()
    writes = features.clients.finish()
    again = demand_read(cluster, features.got)
    mirrored = use_mirrors(cluster, standby)
    cluster.wait_healthy()
    check_logs(cluster)
    return (f"all features passed their checks on {PREVIOUS.version}, after each of {3 * len(cluster.ids)} restarts, and after finish; "
            f"steps: {', '.join(f'{load.topic} {load.steps}' for load in features.loads)}; {writes} steady writes, none failed; "
            f"their group got all, {again} of them again; new features waited for finish, and then worked on the release's data; "
            f"{mirrored} records were mirrored")
