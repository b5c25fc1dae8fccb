# SPDX-License-Identifier: Apache-2.0
"""Consumers and producers in a driver process, and the groups that they read. consumers.py has the scenarios.

A driver hosts many members, each with a client of its own. It reads commands from standard input, and ends when that closes:

start NAME SERVERS GROUP TOPICS OPTION=VALUE...
                  TOPICS has commas, or is a pattern. With handler=N, a handler works on N partitions at a time; otherwise a loop reads.
                  The other options are member_id, latest=1, manual=1 (commit only in the revocation callback), never_commits=1,
                  at_most_once=1, output=TOPIC (exactly once), and in seconds: resume_window, revoke_timeout, session_timeout and idle.
stop NAME         ends the member after its record, and closes it
pause NAME        pauses all its partitions, and prints "NAME paused"
resume NAME
release NAME      ends its holds and its failures at `broken`, and those to come
list NAME         prints "NAME stopped TOPIC PARTITION" for each of its stopped partitions
send NAME SERVERS TOPIC PARTITION COUNT PAUSE_MS
                  queues the values from 0 on in one producer, and flushes

A member prints "NAME begin TOPIC PARTITION OFFSET" for a record, acts on its value, and prints "NAME done TOPIC PARTITION OFFSET" once
the record is finished. Exactly once, it sends "debit OFFSET" before it acts, and "credit OFFSET" after that. The values are:

ok                nothing
slow-MS           takes so long
hold              waits for `release` or `stop`
fail              throws the first time. A handler gets the record again by itself. A loop does what is usual in its language: it seeks
                  back (Java), enters the loop again (Python) or opens a new consumer (Node).
broken            throws each time, until `release`
quit              throws, and the program closes the consumer
back-N            the first time, seeks to N records before this one, which stays unfinished
rewind            seeks to this record, which stays unfinished, commits, and closes

The revocation callback prints "NAME revoke TOPIC PARTITION". At its end, a member or sender prints "NAME ended", with an error if any.
"""

import base64
import itertools
import subprocess
import threading
from typing import Any, Callable, Iterable, Sequence, TypeVar

from jobs import Cluster, Failed, JsonApi, Program, demand, wait_for
from example_faults import build_go

T = TypeVar("T")
Place = tuple[str, int, int]
"""A topic, a partition and an offset."""

WAIT_SECONDS = 90
NUMBERS = itertools.count()


class Driver:
    def __init__(self, cluster: Cluster, name: str, command: Sequence[object], environment: dict[str, str]) -> None:
        self.program = Program(cluster.directory, f"{name}-{next(NUMBERS)}", command, env=environment, stdin=subprocess.PIPE)
        cluster.helpers.append(self.program.process)
        self.lock, self.output, self.rest = threading.Lock(), self.program.out.open(), ""
        self.lines: dict[str, list[list[str]]] = {}

    def tell(self, *words: object) -> None:
        self.program.demand_running()
        assert self.program.process.stdin
        with self.lock:
            self.program.process.stdin.write(" ".join(map(str, words)).encode() + b"\n")
            self.program.process.stdin.flush()

    def said(self, name: str, verb: str) -> list[list[str]]:
        """The other words of each line with this name and verb."""
        self.program.demand_running()
        with self.lock:
            *lines, self.rest = (self.rest + self.output.read()).split("\n")
            for first, *words in map(str.split, lines):
                self.lines.setdefault(first, []).append(words)
            return [words[1:] for words in self.lines.get(name, ()) if words[0] == verb]

    def programs(self) -> list[Program]:
        return [self.program]

    def close(self) -> None:
        for program in self.programs():
            program.kill()


class GoDriver(Driver):
    """The Go example, with a process for each member. It has no options, and treats every value as "ok"."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.command = cluster, build_go()
        self.members: dict[str, tuple[Program, str]] = {}

    def tell(self, *words: object) -> None:
        verb, name, *arguments = map(str, words)
        if verb == "stop":
            self.members[name][0].terminate()
        elif verb == "start":
            servers, group, topic, *_ = arguments
            self.members[name] = Program(self.cluster.directory, name, [self.command, "consume", servers, topic, group, name]), topic
            self.cluster.helpers.append(self.members[name][0].process)

    def said(self, name: str, verb: str) -> list[list[str]]:
        program, topic = self.members[name]
        if verb == "ended":
            return [] if program.process.poll() is None else [program.tail().split() if program.process.returncode else []]
        return [[topic, *line.split()[:2]] for line in program.lines()]

    def programs(self) -> list[Program]:
        return [program for program, _ in self.members.values() if program.process.poll() is None]


class Member:
    def __init__(self, driver: Driver, name: str) -> None:
        self.driver, self.name = driver, name

    def tell(self, verb: str) -> None:
        self.driver.tell(verb, self.name)

    def said(self, verb: str) -> list[list[str]]:
        return self.driver.said(self.name, verb)

    def places(self, verb: str = "done") -> list[Place]:
        return [(topic, int(partition), int(offset)) for topic, partition, offset in self.said(verb)]

    def offsets(self, verb: str = "done") -> list[int]:
        return [offset for _, _, offset in self.places(verb)]

    def has_ended(self) -> bool:
        ends = self.said("ended")
        demand(not any(ends), f"{self.name} has ended with an error: {' '.join(sum(ends, []))}")
        return bool(ends)


class Group:
    """A group, its topics and its members. Each wait checks that no commit has passed a record that no member has finished."""

    def __init__(self, api: JsonApi, name: str, launch: Callable[..., Member]) -> None:
        self.api, self.name, self.launch = api, name, launch
        self.members: list[Member] = []
        self.ends: dict[tuple[str, int], int] = {}
        self.unread: set[Place] = set()
        """The records that a commit may pass, such as those before "latest"."""

    def topic(self, suffix: str = "", partitions: int = 1, **fields: object) -> str:
        self.api.call("TopicService/CreateTopic", topic={"topic": self.name + suffix, "partitions": partitions, **fields})
        return self.name + suffix

    def put(self, values: Iterable[str], partition: int = 0, suffix: str = "") -> list[Place]:
        records = [{"value": base64.b64encode(value.encode()).decode()} for value in values]
        source = self.name + suffix, partition
        self.api.call("ProducerService/Produce", topic=source[0], partition=partition, batch={"records": {"records": records}})
        start = self.ends.get(source, 0)
        self.ends[source] = start + len(records)
        return [(*source, offset) for offset in range(start, self.ends[source])]

    def join(self, topics: str = "", **options: object) -> Member:
        self.members.append(self.launch(self.name, topics or self.name, **options))
        return self.members[-1]

    def stop(self, member: Member) -> None:
        member.tell("stop")
        self.wait(f"{member.name} has ended", member.has_ended)

    def state(self) -> Any:
        """Empty while the group is unknown or out of reach."""
        try:
            return self.api.call("GroupService/GetGroup", group=self.name)["group"]
        except (Failed, OSError):
            return {}

    def member_states(self) -> list[str]:
        return [each["state"] for each in self.state().get("members", ())]

    def column(self, field: str) -> dict[tuple[str, int], Any]:
        rows = self.state().get("partitions", ())
        return {(row["source"]["topic"], row["source"].get("partition", 0)): row[field] for row in rows if field in row}

    def committed(self) -> dict[tuple[str, int], int]:
        return {source: int(offset) for source, offset in self.column("committedOffset").items()}

    def done(self) -> list[Place]:
        return [place for member in self.members for place in member.places()]

    def check(self) -> None:
        """The commits are read first, so a record that is finished meanwhile cannot look lost."""
        committed = self.committed()
        lost = {(*source, offset) for source, end in committed.items() for offset in range(end)} - set(self.done()) - self.unread
        demand(not lost, f"the group has committed {committed}, but {len(lost)} records before that are not finished: {sorted(lost)[:3]}")

    def wait(self, condition: str, probe: Callable[[], T]) -> T:
        def checked() -> T:
            result = probe()
            for member in self.members:
                member.has_ended()
            self.check()
            return result

        return wait_for(checked, condition, seconds=WAIT_SECONDS)

    def wait_settled(self, count: int) -> None:
        def is_settled() -> bool:
            state = self.state()
            members = [(each["state"], each.get("partitions", 0) > 0) for each in state.get("members", ())]
            return state.get("state") == "GROUP_STATE_STABLE" and members == [("MEMBER_STATE_CONNECTED", True)] * count

        self.wait(f"{count} members have partitions", is_settled)

    def wait_committed(self) -> None:
        self.wait(f"the group has committed {self.ends}", lambda: self.ends.items() <= self.committed().items())

    def demand_each_once(self) -> None:
        done = self.done()
        demand(len(done) == len(set(done)), f"{len(done) - len(set(done))} records were processed again")
