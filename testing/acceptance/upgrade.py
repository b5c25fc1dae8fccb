# SPDX-License-Identifier: Apache-2.0
"""Released brokers become today's, one after the other, under the load of released clients."""

import argparse
import collections
import pathlib
import re
import subprocess
import time

from cluster import ALMADIA, Cluster, demand, wait_until
from json_api import JsonApi, batch_of
from membership import BEFORE, TOPIC, WARM, demand_no_failure, figures, make_topic, met_nobody, verify_equal
from releases import Release, from_each_release
from steady import Steady, show

LEDGER = "ledger"
LEDGER_PARTITIONS = range(2)
# For each feature level, a call that needs it.
NEEDS_LEVEL: dict[int, tuple[str, dict[str, object]]] = {
    1: ("TransactionService/BeginTransaction", {}),
    2: ("TopicService/CreateTopic",
        {"topic": {"topic": "large", "partitions": 1, "config": {"maxBatchBytes": 10 << 20}}, "validateOnly": True}),
}
TRANSACTIONS_LEVEL = 1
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


def finish(cluster: Cluster, release: Release) -> bool:
    """Ends the upgrade. Every broker refuses the new features before that, and allows them right after it. Whether there were any."""
    status = JsonApi(cluster).call("ClusterService/GetUpgrade")
    demand(status.get("featureLevel", 0) == release.feature_level, f"the level has changed before the end of the upgrade: {status}")
    new_calls = [NEEDS_LEVEL[level + 1] for level in range(release.feature_level, status["availableLevel"])]

    def refusals() -> set[str]:
        return {JsonApi(cluster, broker).refusal(method, **fields) for broker in cluster.ids for method, fields in new_calls}

    demand((before := refusals()) <= {"FEATURE_NOT_ENABLED"}, f"new features before the end of the upgrade: {before}")
    cluster.cli("cluster", "upgrade", "finish", "--yes")
    demand((after := refusals()) <= {""}, f"new features after the upgrade: {after}")
    return bool(new_calls)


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
        verify_equal(cluster, LEDGER)
    cluster.terminate(broker)
    cluster.commands[broker] = ALMADIA
    cluster.start(broker)
    cluster.wait_ready(broker)
    cluster.wait_healthy()


def upgrade(cluster: Cluster, args: argparse.Namespace) -> str:
    return from_each_release(upgrade_from, cluster, args)


def upgrade_from(cluster: Cluster, args: argparse.Namespace, release: Release) -> str:
    released, has_transactions = release.command(), release.feature_level >= TRANSACTIONS_LEVEL
    cluster.commands = {b: released for b in cluster.ids}
    cluster.start()
    cluster.wait_ready()
    make_topic(cluster, args.partitions)
    make_topic(cluster, len(LEDGER_PARTITIONS), LEDGER)
    committed = transact(cluster, "before") if has_transactions else []
    spanning = JsonApi(cluster).stage(LEDGER, LEDGER_PARTITIONS, "spanning", timeoutMs=TRANSACTION_TIMEOUT_MS) if has_transactions else None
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
    steps = [(b, ALMADIA, "upgrade") for b in cluster.ids]
    # A broker may go back to the version before, and forward again.
    steps[1:1] = [(cluster.ids[0], released, "back"), (cluster.ids[0], ALMADIA, "upgrade")]
    down = collections.defaultdict(list)
    for step, (broker, command, name) in enumerate(steps):
        down[cluster.endpoint(broker)].append(restart(cluster, load, broker, command, name))
        if has_transactions:
            committed += transact(cluster, f"step-{step}")
    load.phase("after")
    if spanning:
        JsonApi(cluster).commit(spanning)
        committed.append("spanning")
    time.sleep(3)
    report = load.finish()
    show(report)
    demand_no_failure(report, lambda f: any(met_nobody(f, *times) for times in down[f["where"]]))
    again = demand_read(cluster, got)
    has_new_level = finish(cluster, release)
    committed += transact(cluster, "after")
    start_released_broker(cluster, cluster.ids[-1], released, is_too_old=has_new_level)
    demand_released_client_reads(cluster, released, committed)
    verify_equal(cluster, LEDGER)
    verify_equal(cluster, TOPIC)
    ending = ("new features were refused before the end of the upgrade, and a released broker after it" if has_new_level else
              "the feature level is the same, and a released broker still serves")
    return (f"{len(steps)} restarts, one back and forth, {args.partitions} partitions at {args.rate}/s; {figures(report)}; "
            f"a group of the released version got every record, {again} of them again; {ending}; the released client read "
            f"{len(committed)} transactions{', one of them open through all restarts' if spanning else ''}; logs equal")
