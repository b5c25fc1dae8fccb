# SPDX-License-Identifier: Apache-2.0
"""Released brokers become today's, one after the other, under the load of released clients."""

import argparse
import collections
import os
import pathlib
import subprocess
import time

from cluster import ALMADIA, TOP, Cluster, demand
from membership import BEFORE, TOPIC, WARM, demand_no_failure, figures, make_topic, met_nobody, verify_equal
from steady import Steady, show
from transaction_history import COMMITTED, Record, decode
from transactions import Clients

RELEASED_COMMIT = "1e35a57"
LEDGER = "ledger"


def released_command() -> str:
    """The `almadia` of the released version: ALMADIA_RELEASED, or built from its commit once and kept."""
    given = os.environ.get("ALMADIA_RELEASED")
    if given:
        return given
    home = pathlib.Path.home() / ".cache" / "almadia" / f"released-{RELEASED_COMMIT}"
    command = home / "almadia"
    if not command.exists():
        home.mkdir(parents=True, exist_ok=True)
        archive = subprocess.run(["git", "-C", str(TOP), "archive", RELEASED_COMMIT], stdout=subprocess.PIPE, check=True)
        subprocess.run(["tar", "-x", "-C", str(home)], input=archive.stdout, check=True)
    subprocess.run([str(command), "version"], stdout=subprocess.DEVNULL, timeout=900, check=True)
    return str(command)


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


def finish(cluster: Cluster, clients: Clients) -> list[Record]:
    """Ends the upgrade. Every broker refuses transactions before that, and commits them right after it. Returns their records."""
    demand(cluster.json("cluster", "upgrade", "status").get("availableLevel") == 1, "no upgrade is under way")
    verdicts = [outcome.verdict for outcome in decode(clients.run("attempt", LEDGER).splitlines()).outcomes]
    demand(set(verdicts) == {"FEATURE_NOT_ENABLED"}, f"transactions before the end of the upgrade: {verdicts}")
    cluster.cli("cluster", "upgrade", "finish", "--yes")
    outcomes = decode(clients.run("attempt", LEDGER).splitlines()).outcomes
    verdicts = [outcome.verdict for outcome in outcomes]
    demand(verdicts == [COMMITTED, "TRANSACTION_OVER", COMMITTED] * len(cluster.ids), f"transactions after the upgrade: {verdicts}")
    return [record for outcome in outcomes if outcome.verdict == COMMITTED for record in outcome.records]


def demand_released_client_reads(cluster: Cluster, released: str, committed: list[Record]) -> None:
    """The released client reads the committed records, and none of the aborted ones."""
    read = subprocess.run([released, "consume", LEDGER, "--offset", "start", "--until-end", "-f", "%p %k %v\\n", "--server",
                           cluster.servers()], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, timeout=120, check=True).stdout
    demand(sorted(read.splitlines()) == sorted(f"{r.partition} {r.key} {r.value}" for r in committed), f"the released client read:\n{read}")


def demand_released_broker_refused(cluster: Cluster, broker: int, released: str) -> None:
    """After the upgrade a released broker is refused and says why. Its data serve the new version again."""
    cluster.terminate(broker)
    cluster.commands[broker] = released
    log = cluster.directory / f"broker-{broker}.log"
    told = log.stat().st_size
    cluster.start(broker)
    deadline = time.monotonic() + 60
    while "older version: install 0.2.0 or later there" not in log.read_text(encoding="utf-8", errors="replace")[told:]:
        demand(time.monotonic() < deadline, f"broker {broker} of {RELEASED_COMMIT} does not say that it is too old")
        time.sleep(0.5)
    cluster.terminate(broker)
    cluster.commands[broker] = ALMADIA
    cluster.start(broker)
    cluster.wait_ready(broker)
    cluster.wait_healthy()


def upgrade(cluster: Cluster, args: argparse.Namespace) -> str:
    released, clients = released_command(), Clients(cluster)
    cluster.commands = {b: released for b in cluster.ids}
    cluster.start()
    cluster.wait_ready()
    make_topic(cluster, args.partitions)
    make_topic(cluster, 2, LEDGER)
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
    for broker, command, name in steps:
        down[cluster.endpoint(broker)].append(restart(cluster, load, broker, command, name))
    load.phase("after")
    time.sleep(3)
    report = load.finish()
    show(report)
    demand_no_failure(report, lambda f: any(met_nobody(f, *times) for times in down[f["where"]]))
    again = demand_read(cluster, got)
    committed = finish(cluster, clients)
    demand_released_broker_refused(cluster, cluster.ids[-1], released)
    demand_released_client_reads(cluster, released, committed)
    verify_equal(cluster, LEDGER)
    verify_equal(cluster, TOPIC)
    return (f"{len(steps)} restarts from {RELEASED_COMMIT} to today's version, one back and forth, {args.partitions} partitions "
            f"at {args.rate}/s; {figures(report)}; a group of the released version got every record, {again} of them again; "
            "transactions were refused before the end of the upgrade and committed right after it; "
            f"the released client read their {len(committed)} records; a released broker was refused; logs equal")
