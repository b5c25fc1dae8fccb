# SPDX-License-Identifier: Apache-2.0
"""A bank and an exactly-once pipeline, while brokers are killed, paused and cut off, and workers are killed and paused."""

import argparse
import collections
import concurrent.futures
import contextlib
import itertools
import random
import subprocess
import threading
import time

from cluster import TOP, Cluster, demand, wait_until
from languages import python_environment
from membership import verify_equal
from relays import Relays
from transaction_history import BANK, COMMITTED, SOURCE, TARGET, History, check, check_sums, decode, demand_checks_can_fail
from workers import Workers

BROKER_FAULTS = ("broker kill", "broker pause", "broker isolation", "link cut")
WORKER_FAULTS = ("worker kill", "worker pause")
# A run with less proves too little. The bounds are low so that a busy machine passes.
PER_MINUTE_MIN = {"transfers": 10, "refusals": 2, "reads": 5, "pipeline commits": 4}


class Clients:
    """Runs the commands of transaction_clients.py."""

    def __init__(self, cluster: Cluster) -> None:
        self.python, self.environment = python_environment(cluster.directory)
        self.command = [self.python, str(TOP / "acceptance/transaction_clients.py"), cluster.servers()]

    def run(self, *args: str) -> str:
        done = subprocess.run([*self.command, *args], stdin=subprocess.DEVNULL, capture_output=True, text=True, env=self.environment,
                              timeout=300, check=False)
        demand(done.returncode == 0, f"{args[0]}: {done.stderr}")
        return done.stdout.strip()


class Faults:
    """Applies one fault of brokers and one of workers at a time, in two threads. The first round is always completed."""

    def __init__(self, cluster: Cluster, relays: Relays, workers: Workers) -> None:
        self.cluster, self.relays, self.workers = cluster, relays, workers
        self.applied: list[str] = []
        self.ending = threading.Event()

    def run(self, load: subprocess.Popen, seconds: float, seed: int) -> None:
        chance, end = random.Random(seed), time.monotonic() + seconds
        rounds = (chance.sample(BROKER_FAULTS, len(BROKER_FAULTS)) + ["cluster kill"] * (n % 4 == 0) for n in itertools.count())
        with concurrent.futures.ThreadPoolExecutor() as pool:
            beside = pool.submit(self.strike_workers, random.Random(seed + 1))
            try:
                for number, kind in enumerate(itertools.chain.from_iterable(rounds)):
                    if load.poll() is not None or beside.done() or (number >= len(BROKER_FAULTS) and time.monotonic() > end):
                        break
                    self.strike_brokers(kind, chance)
                    time.sleep(chance.uniform(2, 5))
            finally:
                self.ending.set()
            beside.result()

    def note(self, kind: str, victims: list[int], seconds: float) -> None:
        self.applied.append(kind)
        print(f"  {time.strftime('%H:%M:%S')} {kind} {victims} for {seconds:.1f} s\n", end="", flush=True)

    def strike_brokers(self, kind: str, chance: random.Random) -> None:
        cluster, seconds = self.cluster, chance.uniform(1, 6)
        victims = chance.sample(cluster.ids, {"link cut": 2, "cluster kill": 3}.get(kind, 1))
        self.note(kind, victims, seconds)
        if kind.endswith("kill"):
            cluster.kill(*victims)
            time.sleep(seconds)
            cluster.start(*victims)
        elif kind == "broker pause":
            cluster.pause(*victims)
            time.sleep(seconds)
            cluster.resume(*victims)
        else:
            for other in victims[1:] or set(cluster.ids) - set(victims):
                self.relays.cut(victims[0], other)
            time.sleep(seconds)
            self.relays.heal()
        # This also fails if a broker has ended by itself.
        cluster.wait_ready(seconds=120)

    def strike_workers(self, chance: random.Random) -> None:
        workers, kinds = self.workers, itertools.cycle(WORKER_FAULTS)
        while not self.ending.wait(chance.uniform(0.5, 2)):
            kind, victim = next(kinds), chance.choice(sorted(workers.processes))
            # A worker is mostly idle. A backlog makes it likely that the fault hits it inside a transaction.
            workers.pause(victim)
            time.sleep(1.5)
            workers.resume(victim)
            time.sleep(chance.uniform(0, 0.03))
            # Some kills outlast the member's resume window, and some pauses the transaction's deadline.
            seconds = chance.uniform(0, 6 if kind == "worker kill" else 25)
            self.note(kind, [victim], seconds)
            if kind == "worker kill":
                workers.kill(victim)
                self.ending.wait(seconds)
                workers.start(victim)
            else:
                workers.pause(victim)
                self.ending.wait(seconds)
                workers.resume(victim)


def listed(counts: dict[str, int]) -> str:
    return ", ".join(f"{name} {count}" for name, count in sorted(counts.items())) or "none"


def judge(history: History, minutes: float) -> str:
    check(history)
    verdicts = collections.Counter(outcome.verdict for outcome in history.outcomes)
    counts = {"transfers": sum(r.topic == BANK for r in history.stored) // 2,
              "refusals": len(history.outcomes) - verdicts[COMMITTED],
              "reads": len(history.reads),
              "reads with money in transit": check_sums(history),
              "pipeline events": sum(r.topic == SOURCE for r in history.stored),
              "pipeline commits": len({r.transaction_id for r in history.stored if r.topic == TARGET})}
    print(f"  answers: {listed(verdicts)}; {sum(bool(o.pending) for o in history.outcomes)} with pending partitions")
    for name, least in PER_MINUTE_MIN.items():
        demand(counts[name] >= least * max(minutes, 0.5), f"too few {name} to prove anything: {listed(counts)}")
    print(f"  the checks report all {demand_checks_can_fail(history)} defects that were planted in copies of this history", flush=True)
    return listed(counts)


def transactions(cluster: Cluster, args: argparse.Namespace) -> str:
    clients, path = Clients(cluster), cluster.directory / "history.jsonl"
    workers = Workers(cluster, [clients.python, str(TOP / "examples/python/pipeline.py")], clients.environment, (SOURCE, TARGET))
    seed = args.seed if args.seed is not None else random.randrange(1 << 32)
    with contextlib.closing(Relays(cluster)) as relays, open(path, "wb") as out:
        cluster.start()
        cluster.wait_ready(seconds=120)
        cluster.wait_healthy()
        clients.run("create")
        workers.start(0, 1, 2)
        load = subprocess.Popen([*clients.command, "load"], stdin=subprocess.PIPE, stdout=out, env=clients.environment)
        cluster.helpers.append(load)
        print(f"  faults of seed {seed}", flush=True)
        wait_until(lambda: path.stat().st_size, "the clients have begun")
        faults, began = Faults(cluster, relays, workers), time.monotonic()
        faults.run(load, args.minutes * 60, seed)
        seconds = time.monotonic() - began
        load.communicate(timeout=420)
        workers.kill(0, 1, 2)
        demand(load.returncode == 0, "a client has failed; its error is above")
        applied = collections.Counter(faults.applied)
        print(f"  faults: {listed(applied)}\n  workers reconnected after: {listed(workers.reconnects())}")
        figures = judge(decode(path.read_text(encoding="utf-8").splitlines()), args.minutes)
        demand(all(applied[kind] >= max(1, args.minutes / 3) for kind in BROKER_FAULTS + WORKER_FAULTS), "too few faults to prove anything")
        demand(relays.has_held_bytes, "the cuts held back no traffic")
        cluster.wait_healthy()
        print(f"  a killed client: {clients.run('abandon')}", flush=True)
        for topic in (BANK, SOURCE, TARGET):
            verify_equal(cluster, topic)
    return f"{len(faults.applied)} faults in {seconds:.0f} s; {figures}; no loss, no double, no half; nothing stays staged; logs equal"
