# SPDX-License-Identifier: Apache-2.0
"""A cluster of 0.3.0 with its features in use is upgraded, rolled back, and upgraded again. Then the upgrade is finished.

A phase is the restart of one broker under all loads. After it, each load must make progress, and then rests while it is checked.
Only the steady load and its consumer group never rest.
"""

import argparse
import concurrent.futures
import contextlib
import functools
import threading
import time
from typing import Callable, Iterator

from cluster import ALMADIA, Cluster, Failed, demand, wait_until
from feature_loads import (KAFKA_USER, PARTITIONS, PASSWORD, TIERED, Backup, FailoverApi, GrowingTopic, IdleTopic, Jobs, KafkaLedger,
                           Ledger, Rights, SecuredCluster, Table, TopicLoad)
from json_api import JsonApi, Refused, batch_of
from kafka_cluster import KafkaCluster, demand_same
from membership import TOPIC
from mirrors import catch_up
from releases import RELEASES
from secure_upgrade import start_secure_clients
from tiering import check_logs
from upgrade import TieredQueue, demand_read

RELEASE = RELEASES["0.3.0"]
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
        api.call("AccessService/SetPassword", name=KAFKA_USER, password=PASSWORD)
        ledgers = ["ledger*"]
        api.call("AccessService/GrantRole", binding={"principal": f"key:{KAFKA_USER}", "role": "ACCESS_ROLE_OWNER",
                                                     "topicPatterns": ledgers, "groupPatterns": ledgers, "producerPatterns": ledgers})
        self.clients = start_secure_clients(cluster, cluster.certificates, cluster.directory / "token", STEADY_RATE, cluster.commands[1])
        self.got = cluster.directory / "group.txt"
        tiered = [Ledger(cluster, "ledger"), KafkaLedger(cluster, "ledger-kafka"), Table(cluster, "table-tiered", **TIERED)]
        self.loads = [*tiered, Table(cluster, "table"), GrowingTopic(cluster, CHECKED), Jobs(cluster, "mail")]
        self.backups = {load: Backup(load) for load in tiered}
        # Their transactions stay open while all brokers change their version.
        self.spanning = [Ledger(cluster, "ledger-open"), KafkaLedger(cluster, "ledger-kafka-open")]
        self.idle = IdleTopic(cluster, "idle", IdleTopic.COUNT)
        self.queue = TieredQueue(cluster, cluster.certs)
        self.rights = Rights(cluster, "table", forbidden=TOPIC)

    def restart(self, broker: int, command: str) -> None:
        """The steps of docs/upgrade.md as calls, because each command's JVM takes seconds to start beside the loads."""
        cluster, api = self.cluster, FailoverApi(self.cluster)
        with self.clients.steady.stopping(broker):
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
                lambda: self.queue.work(name), lambda: self.rights.check(restarted))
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


def demand_new_features_refused(cluster: SecuredCluster, source: str) -> None:
    """Today's brokers name the feature and the next step. Without one, today's command gets the same reason from the release."""
    upgraded = [broker for broker in cluster.ids if cluster.commands[broker] == ALMADIA]
    schema = cluster.directory / "number.avsc"
    schema.write_text('"long"')
    calls: list[tuple[str, str, dict[str, object], list[str]]] = [
        ("schemas", "SchemaService/RegisterSchema", SCHEMA, ["schemas", "register", "number", str(schema)]),
        ("schemas", "TopicService/UpdateTopic", CHECK, ["topics", "alter", CHECKED, "--config", "schema.value=plain", "--yes"]),
        ("mirrors", "MirrorService/CreateMirror", {"mirror": {"mirror": "early", "bootstrapServers": source}},
         ["mirrors", "create", "early", "--from", source])]
    advice = "finish the upgrade" if upgraded == cluster.ids else "must first be upgraded"
    for feature, method, fields, command in calls:
        for broker in upgraded:
            try:
                raise Failed(f"broker {broker} allows {method} too early: {cluster.apis[broker].call(method, **fields)}")
            except Refused as refused:
                demand(refused.reason == "FEATURE_NOT_ENABLED" and feature in str(refused) and advice in str(refused), str(refused))
        if not upgraded:
            done = cluster.cli(*command, check=False)
            demand(done.returncode and "FEATURE_NOT_ENABLED" in done.stderr, f"{' '.join(command)}: exit {done.returncode}: {done.stderr}")
    if upgraded != cluster.ids:
        for broker in upgraded:
            reason = cluster.apis[broker].refusal("TopicService/DiscardOtherHistories")
            demand(reason == "FEATURE_NOT_ENABLED", f"a discard beside a released broker, at broker {broker}: {reason}")


def use_schemas(cluster: SecuredCluster) -> None:
    """A topic of the release becomes checked while its load writes."""
    cluster.apis[1].call("SchemaService/RegisterSchema", **SCHEMA)
    for broker, api in cluster.apis.items():
        # A change is sure to be visible only at the broker that has answered it.
        api.call("TopicService/UpdateTopic", **CHECK)
        reason = api.refusal("ProducerService/Produce", topic=CHECKED, partition=0, batch=batch_of(['"text"']))
        demand(reason == "SCHEMA_MISMATCH", f"a record that does not match, at broker {broker}: {reason or 'stored'}")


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
    released = RELEASE.command()
    cluster.commands = dict.fromkeys(cluster.ids, released)
    cluster.launch()
    features = Features(cluster)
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
                demand_new_features_refused(cluster, standby.bootstrap())
        features.check_stored(other)
    with features.open_transactions(), features.phase("finish"):
        cluster.cli("cluster", "upgrade", "finish", "--yes")
        use_schemas(cluster)
    features.check_stored(ALMADIA)
    features.queue.finish()
    writes = features.clients.finish()
    again = demand_read(cluster, features.got)
    mirrored = use_mirrors(cluster, standby)
    cluster.wait_healthy()
    check_logs(cluster)
    return (f"all features passed their checks on {RELEASE.version}, after each of {3 * len(cluster.ids)} restarts, and after finish; "
            f"steps: {', '.join(f'{load.topic} {load.steps}' for load in features.loads)}; {writes} steady writes, none failed; "
            f"their group got all, {again} of them again; schemas and mirrors were refused until finish; then a topic of the release "
            f"was checked, and {mirrored} records were mirrored")
