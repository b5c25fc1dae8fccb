# SPDX-License-Identifier: Apache-2.0
"""Consumer groups with real processes: members in three languages that die, stand still and come while brokers do the same; one
that takes a minute for a record; and a thousand groups that commit."""

import bisect
import collections
import os
import random
import signal
import statistics
import subprocess
import time

from cluster import TOP, demand
from languages import class_path, node_environment, python_environment

TOPIC = "shared"
GROUP = "readers"
MEMBERS = TOP / "testing/acceptance/members"
LANGUAGES = ("java", "python", "node")

# How long after a change it is looked for its effects.
WINDOW_MS = 10_000


class Members:
    """Processes that read as members of one group, each with a log of what it read."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.python, self.python_env = python_environment(cluster.directory)
        self.node_env = node_environment()
        self.running = {}
        self.logs = {}

    def start(self, member, *more):
        """A member is called after its language; who starts again has the same id."""
        language = member.split("-")[0]
        command, environment = {
            "java": (("java", "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", class_path(),
                      MEMBERS / "Member.java"), os.environ),
            "python": ((self.python, MEMBERS / "member.py"), self.python_env),
            "node": (("node", MEMBERS / "member.js"), self.node_env),
        }[language]
        servers = self.cluster.servers().split(",")
        first = len(self.logs) % len(servers)
        path = self.cluster.directory / f"{member}.{len(self.logs)}.log"
        with open(path, "wb") as out, open(self.cluster.directory / f"{member}.err", "ab") as err:
            process = subprocess.Popen(
                [*map(str, command), ",".join(servers[first:] + servers[:first]), GROUP, TOPIC, member, *more],
                env=environment, stdin=subprocess.DEVNULL, stdout=out, stderr=err)
        self.cluster.helpers.append(process)
        self.running[member] = process
        self.logs[path] = member

    def send(self, member, number):
        os.kill(self.running[member].pid, number)

    def end(self, member, number):
        self.send(member, number)
        self.running.pop(member).wait(timeout=60)

    def read(self):
        """{partition: [(time, offset, member)]} in the order of time."""
        found = collections.defaultdict(list)
        for path, member in self.logs.items():
            for line in path.read_bytes().split(b"\n")[:-1]:
                moment, partition, offset = map(int, line.split())
                found[partition].append((moment, offset, member))
        for reads in found.values():
            reads.sort(key=lambda read: read[0])
        return found


def now_ms():
    return time.time_ns() // 1_000_000


def wait_read(cluster, seconds=90):
    """Until the group has committed everything that there is; returns the number of records."""
    end = time.monotonic() + seconds
    while True:
        group = cluster.json("groups", "describe", GROUP)
        lags = [partition.get("lag", {}) for partition in group["partitions"]]
        behind = sum(int(lag.get("records", 0)) for lag in lags)
        if behind == 0 and not any("failure" in lag for lag in lags):
            return {int(p["source"].get("partition", 0)): int(p["lag"].get("highWatermark", 0)) for p in group["partitions"]}
        demand(time.monotonic() < end, f"the group is {behind} records behind after {seconds} s")
        time.sleep(1)


def demand_all_read(reads, ends):
    """Each record came to somebody. Returns how many came more than once."""
    again = 0
    for partition, end in ends.items():
        offsets = [offset for _, offset, _ in reads[partition]]
        missing = set(range(end)) - set(offsets)
        demand(not missing, f"MISSED: partition {partition} offset {min(missing, default=0)} and {len(missing) - 1} more")
        again += len(offsets) - end
    return again


def last_before(reads, moment):
    place = bisect.bisect_left(reads, moment, key=lambda read: read[0])
    return reads[place - 1] if place else None


def takeover_ms(reads, member, moment):
    """How long each partition of a member that died at this moment was read by nobody."""
    times = []
    for its in reads.values():
        last = last_before(its, moment + 1)
        if last is None or last[2] != member or last[0] < moment - 1_000:
            continue
        later = next((read for read in its[bisect.bisect_left(its, moment, key=lambda read: read[0]):]
                      if read[0] > moment), None)
        if later is not None:
            times.append(later[0] - moment)
    return times


def untouched_pause_ms(reads, moment):
    """The longest time without a record of a partition that had the same reader before, during and after a change."""
    longest = 0
    for its in reads.values():
        first = bisect.bisect_left(its, moment - 1_000, key=lambda read: read[0])
        last = bisect.bisect_left(its, moment + WINDOW_MS, key=lambda read: read[0])
        window = its[first:last]
        if len(window) > 1 and len({member for _, _, member in window}) == 1:
            longest = max(longest, *(b[0] - a[0] for a, b in zip(window, window[1:])))
    return longest


def change_members(members, chance, calm):
    """One change of members, and when it was; the group is left as large as it was."""
    kind = chance.choice(("kill", "pause", "add"))
    victim = chance.choice(sorted(members.running))
    moment = now_ms()
    print(f"  {time.strftime('%H:%M:%S')} {kind} {victim if kind != 'add' else 'a member'}", flush=True)
    if kind == "kill":
        members.end(victim, signal.SIGKILL)
        time.sleep(calm)
        members.start(victim)
    elif kind == "pause":
        members.send(victim, signal.SIGSTOP)
        time.sleep(4)
        members.send(victim, signal.SIGCONT)
    else:
        extra = f"{chance.choice(LANGUAGES)}-extra"
        members.start(extra)
        time.sleep(calm)
        members.end(extra, signal.SIGTERM)
    time.sleep(calm)
    return kind, victim, moment


def change_brokers(cluster, chance):
    kind, broker = chance.choice(("kill", "drain")), chance.choice(cluster.ids)
    print(f"  {time.strftime('%H:%M:%S')} {kind} broker {broker}", flush=True)
    if kind == "kill":
        cluster.kill(broker)
        time.sleep(2)
        cluster.start(broker)
        cluster.wait_ready(broker)
    else:
        cluster.cli("brokers", "drain", str(broker), "--yes", "--wait", check=False)
        cluster.cli("brokers", "undrain", str(broker), check=False)


def groups(cluster, args):
    cluster.start()
    cluster.wait_ready()
    cluster.cli("topics", "create", TOPIC, "--partitions", "24", "--replication-factor", "3")
    cluster.wait_healthy()
    members = Members(cluster)
    for place in range(6):
        members.start(f"{LANGUAGES[place % 3]}-{place}")
    load = cluster.popen("bench", "gap", "--topic", TOPIC, "--rate", "5000", "--attempt", "5s", "--duration",
                         f"{int(args.minutes * 60) + 30}s", "-o", "json", stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    cluster.helpers.append(load)
    time.sleep(20)
    seed = args.seed if args.seed is not None else random.randrange(1 << 32)
    print(f"  faults of seed {seed}", flush=True)
    chance, changes = random.Random(seed), []
    # Members first, brokers later: what a change of members costs is seen while nothing else happens.
    while load.poll() is None:
        if len(changes) < 8:
            changes.append(change_members(members, chance, calm=8))
        else:
            change_brokers(cluster, chance)
            change_members(members, chance, calm=2)
    cluster.wait_healthy(seconds=120)
    ends = wait_read(cluster)
    for member in list(members.running):
        members.end(member, signal.SIGTERM)
    reads = members.read()
    again = demand_all_read(reads, ends)
    takeovers = [ms for kind, victim, moment in changes if kind == "kill" for ms in takeover_ms(reads, victim, moment)]
    pauses = [untouched_pause_ms(reads, moment) for _, _, moment in changes]
    calm = untouched_pause_ms(reads, changes[0][2] - WINDOW_MS)
    demand(takeovers, "no member that read something was killed: more --minutes are needed")
    return (f"{sum(ends.values())} records in 24 partitions, none missed, {again} came again; {len(changes)} changes of members: "
            f"partitions of a killed one were read again after {statistics.median(takeovers):.0f} ms (median of {len(takeovers)}, "
            f"worst {max(takeovers)}); longest pause of a partition that stayed where it was: median {statistics.median(pauses):.0f} ms, "
            f"worst {max(pauses)}, {calm} ms while nothing happened")


def slow_consumer(cluster, args):
    """A record that takes a minute keeps neither its partition from its member, nor the others from theirs."""
    cluster.start()
    cluster.wait_ready()
    cluster.cli("topics", "create", TOPIC, "--partitions", "6", "--replication-factor", "3")
    members = Members(cluster)
    members.start("java-slow", "60")
    members.start("java-quick")
    time.sleep(10)
    cluster.cli("bench", "gap", "--topic", TOPIC, "--rate", "500", "--attempt", "5s", "--duration", "80s", check=False, timeout=180)
    ends = wait_read(cluster)
    for member in list(members.running):
        members.end(member, signal.SIGTERM)
    reads = members.read()
    again = demand_all_read(reads, ends)
    readers = {partition: {member for _, _, member in its} for partition, its in reads.items()}
    demand(all(len(who) == 1 for who in readers.values()), f"partitions changed hands: {readers}")
    its = [its for partition, its in reads.items() if readers[partition] == {"java-slow"}]
    pauses = sorted(max(b[0] - a[0] for a, b in zip(reads, reads[1:])) for reads in its)
    demand(pauses[-1] >= 60_000, "no record took a minute")
    demand(again == 0, f"{again} records came again")
    return (f"one record took {pauses[-1] / 1000:.0f} s: its member kept all {len(its)} partitions, and read the others on "
            f"(longest pause {pauses[-2]} ms); nothing came twice")


def many_groups(cluster, args):
    cluster.start()
    cluster.wait_ready()
    cluster.cli("topics", "create", TOPIC, "--partitions", "10", "--replication-factor", "3")
    cluster.wait_healthy()
    bench = ("bench", "commits", "--topic", TOPIC, "--groups", "1000", "--timeout", "60s")
    cluster.cli(*bench, "--duration", "10s", "--prefix", "warm", timeout=300)
    before = {b: cluster.cpu_seconds(b) for b in cluster.ids}
    calm = cluster.json(*bench, "--duration", "30s", "--prefix", "calm", timeout=300)
    used = sum(cluster.cpu_seconds(b) - before[b] for b in cluster.ids) / 30 * 100
    load = cluster.popen(*bench, "--duration", "30s", "--prefix", "killed", "-o", "json", stdout=subprocess.PIPE,
                         stderr=subprocess.PIPE)
    cluster.helpers.append(load)
    time.sleep(12)
    victim = random.choice(cluster.ids)
    cluster.kill(victim)
    time.sleep(3)
    cluster.start(victim)
    out, err = load.communicate(timeout=300)
    demand(load.returncode in (0, 7), f"bench commits: exit {load.returncode}: {out}{err}")
    cluster.wait_ready(victim)
    demand(int(calm["lostOffsets"]) == 0, "committed offsets are lost")
    return (f"1000 groups with 10 partitions: {calm['commitsPerSecond']:.0f} commits/s, p50 {calm['p50Ms']:.1f} ms, p99 "
            f"{calm['p99Ms']:.1f} ms, brokers used {used:.0f} % of a core in all, the reading at the end included; "
            f"none lost with broker {victim} killed in between")
