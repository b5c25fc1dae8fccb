# SPDX-License-Identifier: Apache-2.0
"""One cell of the sweep: damages a copy of the data, lets brokers meet the damage, and judges the outcome."""

import dataclasses
import pathlib
import time

from cluster import Failed, demand
from damage.hints import Operator
from damage.parts import PARTS, Disk, Hit
from damage.template import Record, Template, is_equal, write

FAULTS = {"bit": "flipped bit", "zeros": "zeroed block", "eio": "lasting EIO", "passing": "passing EIO"}
PAGE_BYTES = 4096
# In the length of a manifest's record, this bit points beyond the end of the file and within its block.
FLIPPED_BIT = 0x40
# The operator acts when the messages have been the same for this long.
OPERATOR_SECONDS = 2
COMMANDS_MAX = 12
POLL_SECONDS = 0.4
PASSING_POLLS = 3


@dataclasses.dataclass(frozen=True)
class Layout:
    title: str
    brokers: int
    # The generation of records that is hit on each damaged broker.
    generations: dict[int, int]


LAYOUTS = {"one": Layout("One of three brokers", 3, {1: 2}), "all": Layout("All three brokers", 3, {1: 1, 2: 2, 3: 3}),
           "single": Layout("A single broker", 1, {1: 2})}
# A single broker has no peers.
CELLS = [f"{layout}/{part}/{fault}" for layout in LAYOUTS for part in PARTS for fault in FAULTS
         if (layout, part) != ("single", "peers-note")]


class Cell:
    def __init__(self, name: str, template: Template, patience_seconds: float) -> None:
        layout, part, self.fault = name.split("/")
        self.template, self.rig, self.part, self.patience_seconds = template, template.rig, PARTS[part], patience_seconds
        self.operator = Operator(self.rig)
        template.copy()
        self.hits = [self.part.aim(Disk(template, self.rig.data / str(broker), generation, 1 if self.fault == "bit" else PAGE_BYTES))
                     for broker, generation in LAYOUTS[layout].generations.items()]
        has_intact_disk = layout == "one" or self.fault == "passing"
        self.may_lose = set() if has_intact_disk else set.intersection(*(hit.at_risk for hit in self.hits))
        self.must_heal = has_intact_disk or not (self.may_lose or self.part.is_vital)
        self.refusals: dict[int, str] = {}

    def run(self) -> str:
        """Returns the outcome, and fails if it is worse than allowed."""
        for hit in self.hits:
            self.damage(hit)
        stored = self.stored_files()
        self.rig.start(*self.rig.ids)
        was_read = self.meet_damage()
        if len(self.refusals) == len(self.rig.ids):
            demand(stored == self.stored_files(), f"a start that was refused has changed files: {self.refusals}")
        if self.fault == "passing":
            self.rig.note("the read errors end")
            self.rig.sectors.clear()
        self.settle(has_operator=not self.must_heal)
        lost = self.count_lost(self.template.records)
        demand(lost <= self.may_lose, f"{len(lost)} records are lost after {self.operator.commands}, "
               f"of which these were not at risk: {[record.mark.decode() for record in sorted(lost - self.may_lose)][:5]}")
        self.write_and_restart([record for record in self.template.records if record not in lost])
        if commands := ", ".join(f"`{command}`" for command in dict.fromkeys(self.operator.commands)):
            return f"{commands}: {len(lost)} lost" if lost else commands
        demand(not lost, f"{len(lost)} records were given up without a command")
        if any(self.rig.data.glob("*/set-aside-2*")):
            return "healed, disk rebuilt"
        return "healed" if was_read else "never read"

    def damage(self, hit: Hit) -> None:
        self.rig.note(f"{FAULTS[self.fault]} in {hit.span} of {hit.file}, with {len(hit.at_risk)} records at risk")
        is_unreadable = self.fault in ("eio", "passing")
        if not is_unreadable:
            old = hit.file.read_bytes()[hit.span.start:hit.span.stop]
            new = bytes([old[0] ^ FLIPPED_BIT]) if self.fault == "bit" else bytes(len(old))
            demand(new != old, "the damage changes nothing")
            with hit.file.open("r+b") as file:
                file.seek(hit.span.start)
                file.write(new)
        self.rig.sectors.watch(hit.file, hit.span, is_unreadable)

    def stored_files(self) -> dict[pathlib.Path, bytes]:
        patterns = ("store/*.sst", "store/MANIFEST-*", "store/CURRENT", "journal/0*", "segments/*/*")
        return {file: file.read_bytes() for pattern in patterns for file in self.rig.data.glob(f"*/{pattern}")}

    def supervise(self) -> None:
        """Starts a broker again after a refused start, as systemd does."""
        for broker in self.rig.ids:
            state = self.rig.state(broker)
            demand(not state.startswith("crashed"), f"broker {broker} {state}")
            if state == "running":
                self.refusals.pop(broker, None)
            elif state != "starting":
                self.refusals[broker] = f"broker {broker} {state}"
                self.rig.start(broker)

    def meet_damage(self) -> bool:
        """Waits until each broker has refused to start or has scrubbed its disk. Returns whether they have read the damaged bytes."""
        end, has_reader, waiting_polls = time.monotonic() + self.patience_seconds, False, 0
        while True:
            time.sleep(POLL_SECONDS)
            self.supervise()
            if not has_reader and self.rig.running() and self.read("created-1", self.template.records, seconds=2)[0]:
                has_reader = True
                for topic in ("small", "large", "compacted"):
                    self.read(topic, self.template.records, seconds=2)
            # The scrub saves its note at the end of a pass.
            is_done = all(each in self.refusals or (self.rig.data / f"{each}/almadia-scrub.note").exists() for each in self.rig.ids)
            was_read = self.rig.sectors.were_read()
            # A start repeats failed reads for a minute, and here for a few seconds. A passing fault ends within that time.
            waiting_polls += was_read and self.fault == "passing" and "starting" in map(self.rig.state, self.rig.ids)
            if (is_done and (was_read or not self.part.is_read)) or waiting_polls > PASSING_POLLS:
                return was_read
            demand(time.monotonic() < end, "the scrub completes no pass" if was_read else "no broker has read the damaged bytes")

    def complaints(self) -> list[str]:
        self.supervise()
        if self.rig.running() != self.rig.ids:
            return [self.refusals.get(broker, f"broker {broker} is {self.rig.state(broker)}") for broker in self.rig.ids]
        return self.rig.findings() or [f"{topic} fails verification" for topic in self.topics() if not is_equal(self.rig, topic)]

    def topics(self) -> list[str]:
        listed = self.rig.call("TopicService/ListTopics")
        return self.template.topics() if "error" in listed else [topic["topic"] for topic in listed.get("topics", [])]

    def settle(self, has_operator: bool) -> None:
        """Waits until the cluster is healthy, and all replicas are readable and equal."""
        began = changed = time.monotonic()
        earlier: list[str] = []
        while complaints := self.complaints():
            if complaints != earlier:
                self.rig.note("\n    ".join(complaints))
                earlier, changed = complaints, time.monotonic()
            elif has_operator and time.monotonic() > changed + OPERATOR_SECONDS:
                if self.operator.follow(complaints):
                    self.refusals.clear()
                    began = time.monotonic()
                changed = time.monotonic()
            if time.monotonic() > began + self.patience_seconds or len(self.operator.commands) > COMMANDS_MAX:
                raise Failed(f"not healthy after {self.operator.commands or 'no command'}: {complaints[0]}")
            time.sleep(POLL_SECONDS)

    def read(self, topic: str, records: list[Record], seconds: float = 30) -> tuple[set[int], set[int], str]:
        """Returns the offsets that were read, those that were reported as lost, and the error. Fails on a wrong record."""
        values = {record.offset: record.value.decode() for record in records if record.topic == topic}
        lines = self.rig.send(f"/v1/topics/{topic}/records?from=0&on-data-loss=skip", seconds=seconds)
        offsets = [line["offset"] for line in lines if "offset" in line]
        demand(offsets == sorted(set(offsets)), f"{topic} was read out of order: {offsets}")
        for line in lines:
            demand("offset" not in line or line.get("value", "") == values.get(line["offset"]), f"a wrong record: {str(line)[:200]}")
        losses = [line["dataLoss"] for line in lines if "dataLoss" in line]
        reported = {offset for loss in losses for offset in range(int(loss.get("fromOffset", 0)), int(loss["nextOffset"]))}
        return set(offsets), reported, "" if lines and "end" in lines[-1] else str(lines[-1:])

    def count_lost(self, records: list[Record]) -> set[Record]:
        """A reader must be told of each gap. It cannot be told of a lost end, so a plan must have named that."""
        lost = set()
        for topic in self.template.topics():
            offsets, reported, error = self.read(topic, records)
            demand(not error or "TOPIC_NOT_FOUND" in error, f"a healthy cluster cannot read {topic}: {error}")
            for record in (each for each in records if each.topic == topic and each.offset not in offsets):
                is_at_end = record.offset > max(offsets, default=-1)
                demand(record.offset in reported or (is_at_end and self.operator.has_accepted_end_of(topic)), f"{record} is silently lost")
                lost.add(record)
        return lost

    def write_and_restart(self, kept: list[Record]) -> None:
        """Each topic takes a record, and the cure outlasts a restart."""
        for topic in self.topics():
            end = int(self.rig.call("TopicService/GetPartition", topic=topic)["partition"].get("highWatermark", 0))
            kept.append(Record(topic, end, 0, 100))
            demand(write(self.rig, topic, "new", kept[-1].value) == end, f"a new record of {topic} did not get offset {end}")
        self.supervise()
        self.rig.note("the brokers restart")
        self.rig.stop(*self.rig.ids)
        self.rig.start(*self.rig.ids, scrubs=False)
        self.settle(has_operator=False)
        demand(not self.count_lost(kept), "the restart has lost records")
