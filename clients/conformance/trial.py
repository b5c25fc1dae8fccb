# SPDX-License-Identifier: Apache-2.0
"""Runs one random program: it writes the inputs, starts and ends the members, and lets the oracle judge at every wait.

Each member is a process of a driver, with the arguments TOPIC READS COMMITS SENDS. Its group is TOPIC too. For each input, it writes
a record with the key "PARTITION:OFFSET" to TOPIC.out. That topic is compacted, so it refuses an output without a key.
A member takes a step only if it can create the file PARTITION:OFFSET in its working directory, and writes its process id there.
It resumes what it has paused at each line of standard input, and stops when that closes.
It goes on after the errors KEY_REQUIRED and COMMIT_STALE, and ends with any other.
"""

import json
import pathlib
import random
import signal
import subprocess
from typing import Any, Callable, Sequence

from jobs import JsonApi, Program as Process, demand
from grammar import Program
from json_api import Refused, batch_of
from oracle import Oracle, Place, Progress

PARTITIONS = 4
MEMBERS_MAX = 3
# A step lies in a wave of inputs, with up to so many before it, after it, and in each other partition.
WAVE_RECORDS_MAX = 30
SKIPPED_RECORDS = 3
# A JVM cannot kill itself, so it halts with the code that a shell would show.
CRASH_CODES = -signal.SIGKILL, 128 + signal.SIGKILL


class Trial:
    def __init__(self, api: JsonApi, folder: pathlib.Path, program: Program, command: Sequence[object],
                 environment: dict[str, str]) -> None:
        """The folder's name is that of the topic."""
        self.api, self.folder, self.topic, self.program = api, folder, folder.name, program
        self.command, self.environment = [*command, self.topic, program.reads, program.commits, program.sends], environment
        self.dice = random.Random(str(program))
        self.oracle = Oracle(self.read_progress, self.read_outputs)
        self.started: list[Process] = []
        self.members: list[Process] = []
        self.last_pid = 0
        """The process that took the last step."""
        self.next_output = 0
        self.steps_done = 0

    def run(self) -> None:
        self.folder.mkdir()
        self.create_topics()
        self.start_member()
        events = {"join": self.join, "kill": self.kill, "stop": self.stop, "settle": self.settle}
        for step in self.program.steps:
            events[step]() if step in events else self.take(step)
            self.steps_done += 1
        self.settle()
        while self.members:
            self.stop_member(self.members[0])

    def close(self) -> None:
        for member in self.started:
            member.kill()

    def create_topics(self) -> None:
        self.api.call("TopicService/CreateTopic", topic={"topic": self.topic, "partitions": PARTITIONS})
        output = {"topic": f"{self.topic}.out", "partitions": 1, "config": {"compaction": "COMPACTION_ON"}}
        self.api.call("TopicService/CreateTopic", topic=output)
        if self.program.reads == "worker":
            config = {"leaseMs": 3000, "backoffMinMs": 100, "backoffMaxMs": 500, "maxDeliveries": 0}
            self.api.call("QueueService/CreateQueueGroup", group=self.topic, topics=[self.topic], config=config)

    def read_group(self) -> Any:
        """Empty until the first member has joined."""
        try:
            return self.api.call("GroupService/GetGroup", group=self.topic)["group"]
        except Refused as refused:
            demand(refused.reason == "GROUP_NOT_FOUND", str(refused))
            return {}

    def read_progress(self) -> Progress:
        if self.program.reads == "worker":
            [queue] = self.api.call("QueueService/GetQueueGroup", group=self.topic)["group"]["queues"]
            return Progress(accepted=int(queue.get("stats", {}).get("accepted", 0)))
        rows = self.read_group().get("partitions", ())
        return Progress({row["source"].get("partition", 0): int(row.get("committedOffset", 0)) for row in rows})

    def read_outputs(self) -> list[Place]:
        answer = self.api.send(f"/v1/topics/{self.topic}.out/records?from={self.next_output}")
        *records, last = map(json.loads, filter(None, answer.splitlines()))
        demand("end" in last, f"the read of the outputs ended with {last}")
        self.next_output = records[-1]["offset"] + 1 if records else self.next_output
        keys = [record["key"].split(":") for record in records if record["key"] != "filler"]
        return [(int(partition), int(offset)) for partition, offset in keys]

    def put(self, partition: int, values: list[str]) -> list[Place]:
        places = [self.oracle.add_input(partition, needs_output=value != "skipped") for value in values]
        self.api.call("ProducerService/Produce", topic=self.topic, partition=partition, batch=batch_of(values))
        return places

    def plain_inputs(self, least: int = 1) -> list[str]:
        return ["ok"] * self.dice.randint(least, WAVE_RECORDS_MAX)

    def wait(self, condition: str, probe: Callable[[], object], resumes: bool = True) -> None:
        def has_happened() -> bool:
            # A member may take the step `crash` just after the probe, so only an earlier end counts.
            ended = [member for member in self.members if member.process.poll() is not None]
            if probe():
                return True
            for member in ended:
                demand_running(member)
            for member in self.members if resumes else ():
                tell_to_resume(member)
            return False

        self.oracle.wait(condition, has_happened)

    def take(self, word: str) -> None:
        """Writes a wave of inputs with the word's steps among them, and waits until a member has come to the last one."""
        chosen, values, steps = self.dice.randrange(PARTITIONS), self.plain_inputs(least=5), word.split("+")
        for step in steps:
            values += [step, *["skipped"] * SKIPPED_RECORDS] if step == "skip" else [step]
        values += [] if steps[-1] == "skip" else self.plain_inputs()
        waves = [self.put(each, values if each == chosen else self.plain_inputs()) for each in range(PARTITIONS)]
        file = self.folder / "{}:{}".format(*waves[chosen][values.index(steps[-1])])
        self.wait(f"a member comes to the step {steps[-1]}", lambda: file.exists() and file.read_text())
        self.last_pid = int(file.read_text())
        if steps[-1] == "crash":
            self.await_crash(self.chosen_member())

    def await_crash(self, member: Process) -> None:
        self.members.remove(member)
        self.wait(f"{member.name} commits and crashes", lambda: has_ended(member, *CRASH_CODES))
        self.replace_last_member()

    def start_member(self) -> None:
        member = Process(self.folder, f"member-{len(self.started)}", self.command, env=self.environment, stdin=subprocess.PIPE, bufsize=0)
        self.started.append(member)
        self.members.append(member)

    def replace_last_member(self) -> None:
        if not self.members:
            self.start_member()

    def chosen_member(self) -> Process:
        return next((member for member in self.members if member.process.pid == self.last_pid), self.members[0])

    def join(self) -> None:
        def has_joined() -> bool:
            self.put(random.randrange(PARTITIONS), ["ok"] * 10)
            group = self.read_group()
            busy = [member for member in group.get("members", ()) if member.get("partitions")]
            return group.get("state") == "GROUP_STATE_STABLE" and len(busy) == len(self.members)

        if len(self.members) == MEMBERS_MAX:
            self.stop()
        self.start_member()
        if self.program.reads != "worker":
            self.wait(f"{len(self.members)} members have partitions", has_joined, resumes=False)

    def kill(self) -> None:
        member = self.chosen_member()
        demand_running(member)
        member.kill()
        self.members.remove(member)
        self.replace_last_member()

    def stop(self) -> None:
        self.stop_member(self.chosen_member())
        self.replace_last_member()

    def stop_member(self, member: Process) -> None:
        self.members.remove(member)
        assert member.process.stdin
        member.process.stdin.close()
        self.wait(f"{member.name} closes and ends", lambda: has_ended(member, 0))

    def settle(self) -> None:
        """With manual commits, a member sends and commits what it has collected whenever it gets the value "store"."""
        if self.program.commits != "auto" or not self.oracle.ends:
            for partition in range(PARTITIONS):
                self.put(partition, ["store"])
        self.wait("all inputs are committed", self.oracle.is_settled)

    def describe(self) -> str:
        """Where the program stood, and the last words of its members."""
        step = [*self.program.steps, "settle"][self.steps_done]
        logs = [f"{member.name}: {tail}" for member in self.started if (tail := member.tail().strip())]
        return "\n".join([f"at step {self.steps_done + 1} ({step}), with the inputs {self.oracle.ends} and {self.oracle.progress}", *logs])


def has_ended(member: Process, *codes: int) -> bool:
    code = member.process.poll()
    demand(code is None or code in codes, f"{member.name} has ended with the exit code {code}")
    return code is not None


def demand_running(member: Process) -> None:
    has_ended(member)


def tell_to_resume(member: Process) -> None:
    assert member.process.stdin
    try:
        member.process.stdin.write(b"\n")
    except BrokenPipeError:
        pass  # The next look at the member reports its end.
