# SPDX-License-Identifier: Apache-2.0
"""Brokers of the previous release become today's, one after the other, under the load of that release's clients."""

import argparse
import base64
import collections
import pathlib
import re
import subprocess
import time

from cluster import ALMADIA, Cluster, demand, wait_until
from json_api import JsonApi, batch_of
from membership import BEFORE, TOPIC, WARM, demand_no_failure, figures, make_topic, met_nobody, verify_equal
from releases import PREVIOUS
from steady import Steady, show

LEDGER = "ledger"
LEDGER_PARTITIONS = range(2)
# For each feature level above that of the previous release, a feature that GetServerInfo lists from then on.
LISTED_AT_LEVEL = {6: "isolated-jobs"}
# The longest that brokers allow by default.
TRANSACTION_TIMEOUT_MS = 900_000


def restart(cluster: Cluster, load: Steady, broker: int, command: str, name: str) -> tuple[float, float]:
    """Drain, stop, start as the other version, undrain; when the broker was down, in milliseconds since 1970."""
    load.phase(f"{name} {broker}")
    cluster.cli("brokers", "drain", str(broker), "--wait", timeout=120)
    stopped = time.time() * 1000
    cluster.terminate(broker)
    cluster.commands[broker] = command
    cluster.start(broker)
    cluster.wait_ready(broker)
    ready = time.time() * 1000
    cluster.cli("brokers", "undrain", str(broker))
    cluster.wait_healthy()
    return stopped, ready


def demand_read(cluster: Cluster, path: pathlib.Path, seconds: float = 60) -> int:
    """The group got every record of the topic; how many it got again."""
    ends = {int(p["partition"]): int(p["highWatermark"]) for p in cluster.partitions(TOPIC)}
    wanted = {(p, offset) for p, end in ends.items() for offset in range(end)}
    deadline = time.monotonic() + seconds
    while True:
        lines = path.read_text(encoding="utf-8").split("\n")[:-1]
        seen = collections.Counter(tuple(map(int, line.split())) for line in lines)
        missing = wanted - seen.keys()
        if not missing:
            return sum(seen.values()) - len(seen)
        demand(time.monotonic() < deadline, f"the group did not get {len(missing)} records, such as {min(missing)}")
        time.sleep(0.5)


def transact(cluster: Cluster, phase: str) -> list[str]:
    """Commits two transactions and aborts one through each broker. Returns the committed values."""
    committed = []
    for broker in cluster.ids:
        api, staged, atomic = JsonApi(cluster, broker), f"{phase}-staged-{broker}", f"{phase}-atomic-{broker}"
        api.commit(api.stage(LEDGER, LEDGER_PARTITIONS, staged))
        aborted = api.stage(LEDGER, LEDGER_PARTITIONS, "aborted")
        api.abort(aborted)
        reason = api.refusal("TransactionService/CommitTransaction", **aborted)
        demand(reason == "TRANSACTION_OVER", f"the commit of an aborted transaction: {reason or 'accepted'}")
        api.call("TransactionService/ProduceAtomic",
                 parts=[{"topic": LEDGER, "partition": partition, "batch": batch_of([atomic])} for partition in LEDGER_PARTITIONS])
        committed += [staged, atomic]
    return committed


class TieredQueue:
    """A compacted and tiered topic with a queue group. Brokers of both versions make, copy and read its segments, and lease its jobs."""

    TOPIC = "jobs"
    QUEUE = {"group": "workers", "topic": TOPIC}

    def __init__(self, cluster: Cluster, certs: pathlib.Path | None = None) -> None:
        self.cluster, self.certs, self.api = cluster, certs, JsonApi(cluster, certs=certs)
        self.values: dict[str, str] = {}
        self.api.call("TopicService/CreateTopic", topic={"topic": self.TOPIC, "partitions": 1, "replicationFactor": 3, "config": {
            "compaction": "COMPACTION_ON", "compactionMinAgeMs": 0, "tiering": "TIERING_ON", "tieringLagMs": 1_000,
            "localRetentionTimeMs": 30_000}})
        self.api.call("QueueService/CreateQueueGroup", group="workers", topics=[self.TOPIC], config={"leaseMs": 3_600_000})
        self.spanning_lease = self.lease(self.api, "spanning", "spanning")

    def lease(self, api: JsonApi, key: str, value: str) -> str:
        """Writes a job, which must be the only one that the queue then delivers."""
        api.send(f"/v1/topics/{self.TOPIC}/records?key={key}", value.encode())
        self.values[key] = value
        jobs = api.call("QueueService/Receive", **self.QUEUE, maxRecords=10, maxWaitMs=30_000).get("records", [])
        demand([base64.b64decode(job["record"]["value"]).decode() for job in jobs] == [value], f"instead of the job {value}: {jobs}")
        return jobs[0]["lease"]

    def accept(self, api: JsonApi, lease: str) -> None:
        result = api.call("QueueService/Settle", **self.QUEUE, settlements=[{"lease": lease, "action": "SETTLE_ACTION_ACCEPT"}])
        demand(result["results"][0]["outcome"] == "WRITE_OUTCOME_APPLIED", f"an accept: {result}")

    def work(self, phase: str) -> None:
        """Does a job through each broker, and compacts. Each broker then serves the newest record of each key."""
        apis = {broker: JsonApi(self.cluster, broker, self.certs) for broker in self.cluster.ids}
        for broker, api in apis.items():
            self.accept(api, self.lease(api, f"through-{broker}", f"{phase}-{broker}"))
        self.api.call("TopicService/CompactPartition", topic=self.TOPIC)
        for broker, api in apis.items():
            read = sorted((record["key"], record["value"]) for record in api.read(self.TOPIC))
            demand(read == sorted(self.values.items()), f"{phase}: broker {broker} reads {read}")

    def finish(self) -> None:
        self.accept(self.api, self.spanning_lease)
        partition = self.api.call("TopicService/ListPartitions", topic=self.TOPIC)["partitions"][0]
        demand(int(partition.get("uploadedBytes", 0)) > 0, f"nothing was uploaded: {partition}")
        verify_equal(self.cluster, self.TOPIC)


def finish(cluster: Cluster) -> bool:
    """Ends the upgrade. No broker lists the new features before that, and all do after it.

    Returns whether there were any. From a release with today's level, the command succeeds and changes nothing.
    """
    status = JsonApi(cluster).call("ClusterService/GetUpgrade")
    demand(status["featureLevel"] == PREVIOUS.feature_level, f"the level has changed before the end of the upgrade: {status}")
    new_features = [LISTED_AT_LEVEL[level] for level in range(PREVIOUS.feature_level + 1, status["availableLevel"] + 1)]

    def listings() -> list[bool]:
        return [name in JsonApi(cluster, broker).call("ClusterService/GetServerInfo")["features"]
                for broker in cluster.ids for name in new_features]

    demand(not any(listings()), f"a broker lists {new_features} before the end of the upgrade")
    cluster.cli("cluster", "upgrade", "finish", "--yes")
    wait_until(lambda: all(listings()), f"all brokers list {new_features}")
    level = JsonApi(cluster).call("ClusterService/GetUpgrade")["featureLevel"]
    demand(level == max([PREVIOUS.feature_level, *LISTED_AT_LEVEL]), f"the upgrade has ended at feature level {level}")
    return bool(new_features)


def demand_released_client_reads(cluster: Cluster, released: str, committed: list[str]) -> None:
    """The released client reads the committed records, and none of the aborted ones."""
    read = subprocess.run([released, "consume", LEDGER, "--offset", "start", "--until-end", "-f", "%p %v\\n", "--server",
                           cluster.servers()], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, timeout=120, check=True).stdout
    demand(sorted(read.splitlines()) == sorted(f"{partition} {value}" for partition in LEDGER_PARTITIONS for value in committed),
           f"the released client read:\n{read}")


def start_released_broker(cluster: Cluster, broker: int, released: str, is_too_old: bool) -> None:
    """A released broker below the cluster's level is refused and says why; any other serves. Its data then serve today's version."""
    cluster.terminate(broker)
    cluster.commands[broker] = released
    log = cluster.directory / f"broker-{broker}.log"
    told = log.stat().st_size
    cluster.start(broker)
    if is_too_old:
        wait_until(lambda: re.search(rb"older version: install [0-9.]+ or later there", log.read_bytes()[told:]),
                   f"the released broker {broker} says that it is too old", 60)
    else:
        cluster.wait_ready(broker)
        cluster.wait_healthy()
        api = JsonApi(cluster, broker)
        for partition in LEDGER_PARTITIONS:
            wait_until(lambda: api.call("TopicService/VerifyPartition", topic=LEDGER, partition=partition).get("equal"),
                       f"the replicas of {LEDGER}/{partition} are equal")
    cluster.terminate(broker)
    cluster.commands[broker] = ALMADIA
    cluster.start(broker)
    cluster.wait_ready(broker)
    cluster.wait_healthy()


def upgrade(cluster: Cluster, args: argparse.Namespace) -> str:
    released = cluster.client = PREVIOUS.command()
    cluster.commands = dict.fromkeys(cluster.ids, released)
    cluster.flags += ("--set", f"object-store=file:{cluster.directory / 'bucket'}")
    cluster.start()
    cluster.wait_ready()
    make_topic(cluster, args.partitions)
    make_topic(cluster, len(LEDGER_PARTITIONS), LEDGER)
    committed = transact(cluster, "before")
    spanning = JsonApi(cluster).stage(LEDGER, LEDGER_PARTITIONS, "spanning", timeoutMs=TRANSACTION_TIMEOUT_MS)
    queue = TieredQueue(cluster)
    got = cluster.directory / "group.txt"
    with open(got, "wb") as out, open(cluster.directory / "group.err", "wb") as err:
        member = subprocess.Popen([released, "consume", "-g", "upgrade", TOPIC, "--server", cluster.servers(), "-f", "%p %o\\n"],
                                  stdin=subprocess.DEVNULL, stdout=out, stderr=err)
    cluster.helpers.append(member)
    load = Steady(cluster, TOPIC, "--rate", str(args.rate), "--probe-rate", "20", command=released)
    load.phase(WARM)
    time.sleep(args.warm)
    load.phase(BEFORE)
    time.sleep(args.warm / 2)
    # Today's command does the restarts, also while all brokers still run the release.
    cluster.client = ALMADIA
    steps = [(b, ALMADIA, "upgrade") for b in cluster.ids]
    # A broker may go back to the version before, and forward again.
    steps[1:1] = [(cluster.ids[0], released, "back"), (cluster.ids[0], ALMADIA, "upgrade")]
    down = collections.defaultdict(list)
    for step, (broker, command, name) in enumerate(steps):
        down[cluster.endpoint(broker)].append(restart(cluster, load, broker, command, name))
        committed += transact(cluster, f"step-{step}")
        queue.work(f"step-{step}")
    load.phase("after")
    JsonApi(cluster).commit(spanning)
    committed.append("spanning")
    time.sleep(3)
    report = load.finish()
    show(report)
    demand_no_failure(report, lambda f: any(met_nobody(f, *times) for times in down[f["where"]]))
    again = demand_read(cluster, got)
    has_new_level = finish(cluster)
    committed += transact(cluster, "after")
    start_released_broker(cluster, cluster.ids[-1], released, is_too_old=has_new_level)
    demand_released_client_reads(cluster, released, committed)
    queue.finish()
    verify_equal(cluster, LEDGER)
    verify_equal(cluster, TOPIC)
    ending = ("new features waited for the end of the upgrade, and a released broker was refused after it" if has_new_level else
              "the feature level is the same, and a released broker still serves")
    return (f"{len(steps)} restarts, one back and forth, {args.partitions} partitions at {args.rate}/s; {figures(report)}; "
            f"a group of the released version got every record, {again} of them again; {ending}; the released client read "
            f"{len(committed)} transactions, one of them open through all restarts; "
            "a compacted, tiered queue worked after each restart; logs equal")
