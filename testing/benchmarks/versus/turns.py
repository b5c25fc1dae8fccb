# SPDX-License-Identifier: Apache-2.0
"""The loads, and how several warm clusters run them in turns on one machine."""

import collections
import contextlib
import math
import os
import pathlib
import re
import shutil
import signal
import time
from typing import Any, Optional, Sequence

import measure
import threads
import volume
from measure import KIB, MIB, WARM
from warm_client import compiler_seconds, thread_files

Load = dict[str, Any]
Figures = dict[str, float]

BIG, SMALL = 128 * KIB, 16 * KIB
SYNCED = ["kafka-synced"]
UNSYNCED = ("kafka", "kafka-tuned")

# guess: records/s of a small machine; it only sets the length of the first run.
# rate: records/s that are sent, one by one, or as many at once as burst says.
# records: of old data, so many that the start of a client does not count.
# linger: milliseconds that a batch waits for more records; without it 5, the default of both clients.
# cold: each run has a new JVM as its client. It takes COLD_SECONDS, and all its records count.
# connections: producers that each wait for one record.
# groups: consumer groups at the log's end. The latency is then that from producer to consumer.
# also: further systems that run this load.
# producers: clients under Producers.java. Without a batch size they have their defaults.
# keys: each record has one of so many keys, at random.
# codec: the records are orders in JSON, and the client compresses them with it. Other records are random.
# window: records that each producer may have in flight.
# batchRecords: records in each stored batch of a backlog. The linger is long, so that only a flush sends them.
# beside: the load that writes to a second topic while the backlog is read.
KEYED: Load = {"record": KIB, "partitions": 100, "batch": SMALL, "keys": 1_000_000, "producers": 1}
BACKLOG: Load = {"record": KIB, "partitions": 100, "batch": SMALL, "linger": 1000, "batchRecords": 4, "records": 600_000}
LOADS: dict[str, Load] = {
    "defaults-16p": {"kind": "produce", "record": KIB, "partitions": 16, "producers": 1},
    "keyed-100p": {"kind": "produce", **KEYED, "producers": 10, "window": 1000},
    "keyed-100p-lz4": {"kind": "produce", **KEYED, "producers": 10, "window": 1000, "codec": "lz4"},
    "keyed-100p-zstd": {"kind": "produce", **KEYED, "producers": 10, "window": 1000, "codec": "zstd"},
    "keyed-100p-1-producer": {"kind": "produce", **KEYED, "window": 10_000},
    "backlog-100p": {"kind": "read", **BACKLOG},
    "drain-100p": {"kind": "drain", **BACKLOG, "beside": {**KEYED, "rate": 5_000}},
    "5000/s-100p": {"kind": "latency", **KEYED, "rate": 5_000, "groups": 1},
    "unbatched-32": {"kind": "unbatched", "record": 200, "partitions": 16, "connections": 32, "guess": 3_000},
    "unbatched-1000": {"kind": "unbatched", "record": 200, "partitions": 16, "connections": 1000, "guess": 8_000},
    "sustained": {"kind": "sustained", "record": KIB, "partitions": 16, "batch": BIG, "guess": 100_000},
    "5-groups": {"kind": "latency", "record": KIB, "partitions": 16, "batch": SMALL, "rate": 500, "linger": 0, "groups": 5},
    "1KiB-1p-128KiB": {"kind": "produce", "record": KIB, "partitions": 1, "batch": BIG, "guess": 80_000},
    "1KiB-16p-128KiB": {"kind": "produce", "record": KIB, "partitions": 16, "batch": BIG, "guess": 100_000},
    "1KiB-1000p-128KiB": {"kind": "produce", "record": KIB, "partitions": 1000, "batch": BIG, "guess": 60_000},
    "100B-1p-128KiB": {"kind": "produce", "record": 100, "partitions": 1, "batch": BIG, "guess": 500_000},
    "100B-16p-128KiB": {"kind": "produce", "record": 100, "partitions": 16, "batch": BIG, "guess": 500_000},
    "1KiB-1p-16KiB": {"kind": "produce", "record": KIB, "partitions": 1, "batch": SMALL, "guess": 15_000, "also": SYNCED},
    "1KiB-16p-16KiB": {"kind": "produce", "record": KIB, "partitions": 16, "batch": SMALL, "guess": 20_000, "also": SYNCED},
    "500/s-1p": {"kind": "latency", "record": KIB, "partitions": 1, "batch": SMALL, "rate": 500, "linger": 0},
    "5000/s-16p": {"kind": "latency", "record": KIB, "partitions": 16, "batch": SMALL, "rate": 5_000, "linger": 0},
    "5000/s-16p-tens": {"kind": "latency", "record": KIB, "partitions": 16, "batch": SMALL, "rate": 5_000, "linger": 0, "burst": 10},
    "5000/s-16p-5ms": {"kind": "latency", "record": KIB, "partitions": 16, "batch": SMALL, "rate": 5_000},
    "5000/s-1000p": {"kind": "latency", "record": KIB, "partitions": 1000, "batch": SMALL, "rate": 5_000, "linger": 0},
    "tail-16p": {"kind": "follow", "record": KIB, "partitions": 16, "batch": BIG, "guess": 60_000},
    "cached-1p": {"kind": "cached", "record": KIB, "partitions": 1, "batch": BIG, "records": 1_000_000},
    "cached-16p": {"kind": "cached", "record": KIB, "partitions": 16, "batch": BIG, "records": 1_000_000},
    "segments-16p": {"kind": "cached", "record": KIB, "partitions": 16, "batch": BIG, "records": 1_000_000, "rolled": True},
    "cached-1000p": {"kind": "cached", "record": KIB, "partitions": 1000, "batch": BIG, "records": 1_000_000},
    "cached-100B-16p": {"kind": "cached", "record": 100, "partitions": 16, "batch": BIG, "records": 5_000_000},
    "old-1p": {"kind": "read", "record": KIB, "partitions": 1, "batch": BIG, "records": 1_000_000},
    "old-16p": {"kind": "read", "record": KIB, "partitions": 16, "batch": BIG, "records": 1_000_000},
    "new-jvm-20000/s": {"kind": "latency", "record": KIB, "partitions": 16, "batch": BIG, "rate": 20_000, "cold": True},
    "new-jvm-100B": {"kind": "latency", "record": 100, "partitions": 16, "batch": BIG, "rate": 200_000, "cold": True},
    "new-jvm-500/s": {"kind": "latency", "record": KIB, "partitions": 1, "batch": SMALL, "rate": 500, "linger": 0, "cold": True},
}
COLD_SECONDS = 10
# A backlog's stored batches may differ from their wanted number by this share.
BATCHES_ERROR_MAX = 0.05
# Linux writes dirty pages after 30 s, so Kafka's writes reach the disk too.
SUSTAINED_SECONDS = 40
# These kinds of load write at full speed. A run whose figures are published lasts at least so long.
WRITES = ("produce", "unbatched", "sustained")
PUBLISHED_SECONDS = 60
# Most runs send a number of records. One that must last its time gets this multiple of the records that the last rate suggests.
RECORDS_MARGIN = 1.1
# These kinds of load do not fill the page cache. Freeing that memory stalls the disk, and cached records need the room.
UNFILLED = ("latency", "cached", "unbatched")
FIRST = LOADS["1KiB-16p-128KiB"]
# Both loads have 16 partitions, so they share a topic.
WARMING = [FIRST, LOADS["5000/s-16p"]]
# A system is warm when its JIT compilers use less than this, in per cent of a core.
COMPILER_CPU_MAX = 10
# The warm-up before each load ends after so many quiet runs in a row, because compilers work in waves; or after so many seconds.
QUIET_RUNS = 2
LOAD_WARM_SECONDS = 60
# Compilers count calls, and a read of a GB makes few. Three Almadia brokers are warm after about 40 GB.
READ_WARM_SECONDS = 80
QUICK_READ_WARM_SECONDS = 45
# The kernel may evict the files of a paused system. A `cached` run is repeated if more than this share came from the disk.
DISK_SHARE_MAX = 0.01
CACHED_RUNS_MAX = 8
# A topic with more bytes is deleted after its run. A virtual disk may stall for seconds once it has taken several GB.
TOPIC_BYTES_MAX = 5e8
# A p99 varies most from run to run, so loads at a fixed rate get this many more rounds.
LATENCY_ROUNDS_MORE = 2
# The soak writes runs of this length to a topic whose partitions keep this much.
SOAK_RUN_SECONDS = 60
SOAK_RETENTION_BYTES = 64 * MIB


class Turns:
    """Systems have the methods of `almadia.Almadia`. Several names may share the processes of one cluster."""

    def __init__(self, systems: dict[str, Any], rounds: int, seconds: int, quick: bool = False, load_warm: Optional[int] = None,
                 write_seconds: int = 0) -> None:
        """A quick run warms up only once before each write load, and has no more rounds at fixed rates.

        `load_warm` replaces the longest warm-up before a load, in seconds with pauses. Below a minute, no run waits for a quiet disk.
        `write_seconds` is the least length of a counted run that writes at full speed.
        """
        self.write_seconds = write_seconds
        self.load_warm = math.inf if load_warm is None else load_warm
        self.quick = quick
        self.systems = systems
        self.rounds = rounds
        self.seconds = seconds
        self.running: list[int] = []
        self.page_cache = measure.PageCache()
        self.topics_made = 0
        self.topics: dict[str, str] = {}
        self.second_topics: dict[str, str] = {}
        self.topic_bytes: dict[str, int] = {}
        # Records/s of the last run, by system and kind of load. They set the length of the next run.
        self.rates: dict[tuple[str, str], float] = {}
        self.busy: dict[tuple[int, ...], float] = collections.defaultdict(float)

    def busy_seconds(self, who: str) -> float:
        """How long the system's brokers have been under load."""
        return self.busy[tuple(self.systems[who].pids())]

    def switch_to(self, who: str) -> Any:
        """Pauses all other clusters."""
        system = self.systems[who]
        if system.pids() != self.running:
            self.running = system.pids()
            for pid in {pid for other in self.systems.values() for pid in other.pids()}:
                os.kill(pid, signal.SIGCONT if pid in self.running else signal.SIGSTOP)
            system.wait_ready()
        return system

    def create(self, who: str, load: Load) -> None:
        system = self.switch_to(who)
        self.topics_made += 1
        self.topics[who], self.topic_bytes[who] = f"load-{self.topics_made}", 0
        system.create(self.topics[who], load["partitions"], who not in UNSYNCED)
        if "batchRecords" in load:
            before = system.stored_batches(self.topics[who])
            system.start_producers(self.topics[who], load).output()
            each = load["records"] / max(1, system.stored_batches(self.topics[who]) - before)
            print(f"  {who} has stored {each:.2f} records in each batch", flush=True)
            if abs(each / load["batchRecords"] - 1) > BATCHES_ERROR_MAX:
                raise measure.Failed(f"the backlog of {who} must have {load['batchRecords']} records in each batch")
        elif "records" in load:
            system.produce(self.topics[who], load, load["records"])
            if load.get("rolled") and who not in UNSYNCED:
                system.roll(self.topics[who])

    def delete(self, who: str) -> None:
        """Waits until the disk is free again, because that work would slow the next run."""
        system = self.switch_to(who)
        system.delete(self.topics.pop(who))
        if who in self.second_topics:
            system.delete(self.second_topics.pop(who))
        time.sleep(1.2)
        free = 0
        while (now := shutil.disk_usage(system.directory).free) > free + 16 * MIB:
            free = now
            if self.page_cache.is_used():
                self.page_cache.fill()
            time.sleep(0.3)

    def delete_all(self) -> None:
        for who in list(self.topics):
            self.delete(who)

    def recover(self) -> None:
        """Ends what a failed load has left behind."""
        for system in self.systems.values():
            for client in system.clients:
                client.recover()
        self.running = []
        for who in list(self.topics):
            with contextlib.suppress(measure.Failed, OSError):  # The failure may have been its creation.
                self.delete(who)
        self.topics.clear()
        self.second_topics.clear()

    def warm(self, who: str, seconds_max: int) -> list[Figures]:
        """Repeats large and small writes until the compilers are done. Returns the figures of the large writes."""
        runs: list[Figures] = []
        begun = self.busy_seconds(who)
        # A quick run also counts the pauses between the loads.
        end = time.monotonic() + seconds_max if self.quick else math.inf
        while not runs or (runs[-1]["compilerCpu"] > COMPILER_CPU_MAX and runs[-1]["after"] < seconds_max and time.monotonic() < end):
            runs.append({"after": self.busy_seconds(who) - begun, **self.once("warm-up", who, FIRST)})
            for load in WARMING:
                self.once("warm-up", who, load)
        if who in self.topics:
            self.delete(who)
        return runs

    def run(self, name: str, load: Load, names: Sequence[str]) -> dict[str, list[Figures]]:
        results = self.run_and_keep(name, load, names)
        self.delete_all()
        return results

    def run_and_keep(self, name: str, load: Load, names: Sequence[str]) -> dict[str, list[Figures]]:
        """Leaves the topics for further runs."""
        if load["kind"] in UNFILLED:
            self.page_cache.empty()
        # A quick run does not warm up for a load whose client is cold anyway.
        for who in () if self.quick and "cold" in load else names:
            end, quiet = self.busy_seconds(who) + self.warm_seconds(load), 0
            if who not in self.topics:
                self.create(who, load)
            deadline = time.monotonic() + self.load_warm
            while quiet < QUIET_RUNS and self.busy_seconds(who) < end and time.monotonic() < deadline:
                quiet = quiet + 1 if self.once("warm-up", who, load)["compilerCpu"] <= COMPILER_CPU_MAX else 0
        results: dict[str, list[Figures]] = {who: [] for who in names}
        for number in range(self.rounds + (LATENCY_ROUNDS_MORE if load["kind"] == "latency" and not self.quick else 0)):
            # Each second round is reversed, so that no system always finds the disk as the same other one has left it.
            for who in names[::-1] if number % 2 else names:
                results[who].append(self.from_cache(name, who, load) if load["kind"] == "cached" else self.once(name, who, load))
        return results

    def capped(self, name: str, who: str, load: Load) -> Figures:
        if who not in self.topics:
            self.create(who, load)
        system = self.switch_to(who)
        with volume.capped(system.directory, system.pids()):
            return self.once(f"{name}, capped", who, load)

    def from_cache(self, name: str, who: str, load: Load) -> Figures:
        for _ in range(CACHED_RUNS_MAX):
            if (result := self.once(name, who, load))["diskShare"] <= DISK_SHARE_MAX:
                return result
        raise measure.Failed(f"the records of {name} do not stay in the page cache: free some memory")

    def warm_seconds(self, load: Load) -> float:
        """The longest warm-up before a load. It has at least one run."""
        cached = load["kind"] == "cached"
        # The general warm-up lacks the code of these loads.
        if cached or load.keys() & {"connections", "groups", "producers", "batchRecords"} or load["record"] < KIB:
            usual = QUICK_READ_WARM_SECONDS if self.quick else READ_WARM_SECONDS if cached else LOAD_WARM_SECONDS
            return usual if self.load_warm == math.inf else self.load_warm
        return 0.01 if self.quick else LOAD_WARM_SECONDS

    def soak(self, who: str, minutes: float) -> list[Figures]:
        """Writes at full speed until an Almadia cluster has had so many minutes of load, the earlier runs included."""
        self.topics[who], self.topic_bytes[who] = "soak", 0
        self.switch_to(who).create("soak", FIRST["partitions"], True, SOAK_RETENTION_BYTES)
        runs: list[Figures] = []
        while self.busy_seconds(who) < 60 * minutes:
            rate = runs[-1]["rate"] if runs else FIRST["guess"]
            runs.append(self.measured(who, FIRST, int(rate * SOAK_RUN_SECONDS), SOAK_RUN_SECONDS))
            show("soak", who, runs[-1])
        self.delete(who)
        return runs

    def once(self, name: str, who: str, load: Load) -> Figures:
        if who not in self.topics:
            self.create(who, load)
        if "beside" in load and who not in self.second_topics:
            self.second_topics[who] = f"beside-{self.topics[who]}"
            self.switch_to(who).create(self.second_topics[who], load["beside"]["partitions"], who not in UNSYNCED)
        if load["kind"] == "latency" and name != "warm-up" and self.load_warm >= LOAD_WARM_SECONDS:
            measure.await_quiet_disk(self.switch_to(who).directory)
        if "cold" in load:
            return self.in_new_jvm(name, who, load)
        key = who, repr(load)
        rate: float = load["rate"] if "rate" in load else self.rates.get(key, load.get("guess", 0) / 2)
        least = self.write_seconds if load["kind"] in WRITES and name != "warm-up" else 0
        counted = max(SUSTAINED_SECONDS if name == "sustained" else self.seconds, least)
        seconds = counted + (0 if load["kind"] == "follow" else WARM)
        limit = {"diskMbPerSecond": measure.disk_limit(self.systems[who].directory)} if name == "sustained" else {}
        result = self.measured(who, load, load.get("records") or int(rate * seconds * (RECORDS_MARGIN if least else 1)), counted) | limit
        # A consumer of the tail would read the topic's earlier records too.
        if self.topic_bytes[who] > TOPIC_BYTES_MAX or load["kind"] == "follow":
            self.delete(who)
        self.rates[key] = result["rate"] or 4 * rate
        if result["rate"] == 0 or result["seconds"] < least:  # It got so much faster that the run was too short.
            return self.once(name, who, load)
        show(name, who, result)
        return result

    def in_new_jvm(self, name: str, who: str, load: Load) -> Figures:
        system = self.switch_to(who)
        warm, system.writer = system.writer, system.new_client()
        try:
            result = self.measured(who, load, load["rate"] * COLD_SECONDS, COLD_SECONDS)
        finally:
            system.writer.stop()
            system.writer = warm
        show(name, who, result)
        return result

    def measured(self, who: str, load: Load, records: int, counted_seconds: int) -> Figures:
        system, topic = self.switch_to(who), self.topics[who]
        if load["kind"] in ("read", "drain"):
            measure.forget(system.directory)
        else:
            measure.settle()
        if load["kind"] not in UNFILLED:
            self.page_cache.fill()
        disk = measure.sync_ms(system.directory) if load["kind"] == "latency" else 0
        client_pids = [client.process.pid for client in {*system.clients, system.writer}]

        def clocks() -> tuple[float, ...]:
            return (time.monotonic(), measure.machine_seconds(), measure.cpu_seconds(system.pids()), measure.cpu_seconds(client_pids),
                    compiler_seconds(system.pids() + client_pids), compiler_seconds(system.pids()), wake_ups(system.pids()),
                    disk_reads(system.pids()))

        uncounted = uncounted_records(load, records, counted_seconds)
        if "connections" in load:
            system.start_unbatched(topic, records, uncounted, load["connections"], load["record"]).wait_for("ready\n")
        if "groups" in load:
            system.start_groups(topic, records, uncounted, load["groups"]).wait_for("ready\n")
        if "beside" in load:
            start_producers(system, self.second_topics[who], load["beside"])
            measure.settle()
        watch = measure.SyncWatch(system.directory) if load["kind"] == "latency" else None
        stored_before = system.stored_bytes(topic) if load["kind"] in WRITES else {}
        disk_before, threads_before, before = volume.counts(system.directory), threads.times(system.pids()), clocks()
        try:
            result = apply(system, topic, load, records, counted_seconds)
        finally:
            longest_sync = watch.end() if watch else 0
        records = int(result.get("records", records))
        seconds, machine, brokers, clients, compilers, compiled, woken, read = (end - start for start, end in zip(before, clocks()))
        result |= threads.figures(threads_before, threads.times(system.pids()), records)
        result |= storage(stored_before, system.stored_bytes(topic), records) if stored_before else {}
        measure.settle()  # Kafka's records reach the disk only now.
        result |= {name: (count - disk_before[name]) / records for name, count in volume.counts(system.directory).items()}
        self.busy[tuple(system.pids())] += seconds
        self.topic_bytes[who] += 0 if "records" in load else records * load["record"]
        megabytes = records * load["record"] / 1e6
        return {**result, "syncMs": disk, "syncMaxMs": longest_sync, "diskShare": read / 1e6 / megabytes,
                "brokerMsPerMb": brokers * 1000 / megabytes, "clientMsPerMb": clients * 1000 / megabytes,
                "wakeUpsPerMb": woken / megabytes, "othersCpu": 100 * (machine - brokers - clients) / seconds,
                "compilerCpu": 100 * compilers / seconds, "brokerJitMsPerMb": compiled * 1000 / megabytes, "records": records,
                "seconds": seconds}


def storage(before: Figures, after: Figures, records: int) -> Figures:
    """The bytes that a replica has stored for each record, and the share of them that no segment held when the run ended."""
    stored = after["storedBytes"] - before["storedBytes"]
    debt = {"debtShare": 1 - (after["segmentBytes"] - before["segmentBytes"]) / stored} if "segmentBytes" in after else {}
    return {"storedBytes": stored / records, **debt}


def uncounted_records(load: Load, records: int, counted_seconds: int) -> int:
    return 0 if "cold" in load else records * WARM // (counted_seconds + WARM)


def start_producers(system: Any, topic: str, load: Load) -> None:
    """Returns when their records begin to count."""
    system.start_producers(topic, {**load, "warmSeconds": WARM}).wait_for("ready\n")


def apply(system: Any, topic: str, load: Load, records: int, counted_seconds: int) -> Figures:
    """The measured part of a run."""
    if "records" in load:
        read = system.read(topic, records)
        return {**(system.writer.end_producers() if "beside" in load else {}), **read, "records": records}
    if "producers" in load:
        start_producers(system, topic, load)
        time.sleep(counted_seconds)
        consumed = system.reader.latencies() if "groups" in load else {}
        return system.writer.end_producers() | consumed
    if load["kind"] == "follow":
        return system.follow(topic, load, records)
    if "connections" in load:
        return {**system.writer.latencies(), "rate": float(system.writer.lines[-2])}
    produced = system.produce(topic, load, records, uncounted_records(load, records, counted_seconds))
    return produced | (system.reader.latencies() if "groups" in load else {})


def show(name: str, who: str, result: Figures) -> None:
    latency = f"p50 {result['p50']:7.2f}  p99 {result['p99']:7.1f} ms  " if "p50" in result else ""
    latency += f"longest sync {result['syncMaxMs']:4.0f} ms  " if result["syncMaxMs"] else ""
    latency += f"from the disk {result['diskShare']:4.0%}  " if "p50" not in result and result["diskShare"] > DISK_SHARE_MAX else ""
    latency += f"in no segment {result['debtShare']:4.0%}  " if "debtShare" in result else ""
    print(f"  {name:21} {who:18} {result['rate']:10,.0f}/s  {latency}{result['brokerMsPerMb']:5.2f} ms CPU/MB  "
          f"compilers {result['compilerCpu']:3.0f} %  others {result['othersCpu']:3.0f} %", flush=True)


def disk_reads(pids: list[int]) -> int:
    """The bytes that these processes have read from the disk."""
    return sum(int(pathlib.Path(f"/proc/{pid}/io").read_text().split("read_bytes:")[1].split()[0]) for pid in pids)


def wake_ups(pids: list[int]) -> int:
    """How often the living threads of these processes have slept."""
    return sum(int(count) for status in thread_files(pids, "status") for count in re.findall(r"\nvoluntary_ctxt_switches:\s*(\d+)", status))
