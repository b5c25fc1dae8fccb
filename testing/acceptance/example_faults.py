#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the Go, Python and Node examples while brokers are killed and cut off, and checks every record. It is a part of examples/run.

Go's producer writes the topic `go`. Two Go members and the two pipelines on stubs read it. The examples of the packages
write the same events to topics of their own, and read them when their input ends.
"""

import contextlib
import json
import pathlib
import re
import select
import subprocess
import sys
import tempfile
import time
from typing import IO, Any

from cluster import ALMADIA, TOP, Failed, demand, use_quick_compiler, wait_until
from incidents import CHAOS_PROBLEM
from json_api import JsonApi
from languages import node_environment, package_environment, python_environment, run
from workers import demand_each_once

EXAMPLES = TOP / "examples"
# Each fault with the command that ends it. Go's producer begins at broker 1, which forwards parts of its batches to broker 2.
FAULTS = (("kill 2", "start 2"), ("isolate 1", "heal"), ("lose-answers 2", "heal"), ("split 3 1,2", "heal"), ("kill 1", "start 1"))
PRODUCERS = "go", "python", "node"
PIPELINES = "filed-python", "filed-node"
MEMBERS = "member-1", "member-2"
KEYS = 20
WAIT_SECONDS_MAX = 300


def build_go() -> pathlib.Path:
    """Types the README's commands for Debian. They name /usr/bin/go, because a newer Go may come first on the PATH."""
    commands = re.findall(r"(?m)^    ((?:mkdir|protoc|GO111MODULE)\b.*)", (EXAMPLES / "go/README.md").read_text(encoding="utf-8"))
    run("env", "-u", "GOROOT", "sh", "-ec", "\n".join(commands), cwd=EXAMPLES / "go")
    return EXAMPLES / "go/target/orders"


class Example:
    """A running program. Its output goes to files."""

    def __init__(self, path: pathlib.Path, command: list[object], environment: dict[str, str] | None) -> None:
        self.output, self.log = path.with_suffix(".out"), path.with_suffix(".log")
        with self.output.open("wb") as output, self.log.open("wb") as log:
            self.process = subprocess.Popen(list(map(str, command)), stdin=subprocess.PIPE, stdout=output, stderr=log, env=environment)
        assert self.process.stdin
        self.input: IO[bytes] = self.process.stdin

    def lines(self) -> list[str]:
        """The complete lines so far."""
        return self.output.read_text(encoding="utf-8").split("\n")[:-1]

    def demand_exit_code(self, code: int | None) -> None:
        """None stands for a program that still runs."""
        found = self.process.poll() if code is None else self.process.wait(WAIT_SECONDS_MAX)
        demand(found == code, f"{self.log.stem} has ended with {found}:\n{self.log.read_text()[-2000:]}")


class Check:
    """One cluster with all examples. Leaving `cleanup` ends them."""

    def __init__(self, work: pathlib.Path, cleanup: contextlib.ExitStack) -> None:
        self.work, self.cleanup, self.go = work, cleanup, build_go()
        self.examples: dict[str, Example] = {}
        self.events: list[tuple[str, str]] = []
        command = [ALMADIA, "chaos", "cluster"]
        log = cleanup.enter_context((work / "cluster.log").open("wb"))
        cleanup.callback(self.check_brokers)
        self.cluster = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, bufsize=0)
        cleanup.enter_context(self.cluster)
        addresses = self.answer()
        self.servers, self.api = addresses["server"], JsonApi(addresses["httpUrl"])

    def check_brokers(self) -> None:
        said = (self.work / "cluster.log").read_text(errors="replace")
        print(said, end="", file=sys.stderr)
        demand(not CHAOS_PROBLEM.search(said), "a broker had an incident, or ended by itself")

    def answer(self) -> Any:
        """The cluster's next line. Events flow for the first second, so that a fault meets calls in flight."""
        assert self.cluster.stdout
        start = time.monotonic()
        while not select.select([self.cluster.stdout], [], [], 0.2)[0]:
            demand(time.monotonic() < start + WAIT_SECONDS_MAX, "the cluster does not answer")
            if self.events and time.monotonic() < start + 1:
                self.feed()
        line = self.cluster.stdout.readline()
        demand(line, "the cluster has ended")
        return json.loads(line)

    def tell(self, command: str) -> None:
        assert self.cluster.stdin
        self.cluster.stdin.write(f"{command}\n".encode())
        self.feed()
        answer = self.answer()
        demand(answer["ok"], f"the cluster has answered {answer}")

    def start(self, name: str, command: list[object], environment: dict[str, str] | None = None) -> Example:
        example = self.examples[name] = Example(self.work / name, command, environment)
        self.cleanup.callback(example.process.wait)
        self.cleanup.callback(example.process.kill)
        return example

    def start_all(self) -> None:
        for topic in *PRODUCERS, *PIPELINES:
            self.api.call("TopicService/CreateTopic", topic={"topic": topic, "partitions": 6, "replicationFactor": 3})
        server, node = {"ALMADIA_SERVER": self.servers}, node_environment()
        python, package = package_environment()
        self.start("python", [python, EXAMPLES / "python/orders.py", "python"], package | server)
        self.start("node", ["node", EXAMPLES / "node/orders.js", "node"], node | server)
        self.start("go", [self.go, "produce", self.servers, "go"])
        python, stubs = python_environment(self.work)
        self.start("filed-python", [python, EXAMPLES / "python/pipeline.py", self.servers, "go", "filed-python", "worker"], stubs)
        self.start("filed-node", ["node", EXAMPLES / "node/pipeline.js", self.servers, "go", "filed-node", "worker"], node)
        self.start_member(MEMBERS[0])

    def start_member(self, name: str) -> Example:
        return self.start(name, [self.go, "consume", self.servers, "go", "go-members", name])

    def feed(self) -> None:
        """Gives each producer one more event for each key."""
        events = [(f"customer-{key}", f"order-{len(self.events) + key}") for key in range(KEYS)]
        self.events += events
        text = "".join(json.dumps({"key": key, "value": {"order": order}}) + "\n" for key, order in events)
        for name, example in self.examples.items():
            example.demand_exit_code(None)
            if name in PRODUCERS:
                example.input.write(text.encode())
                example.input.flush()

    def read_by_members(self) -> set[str]:
        return {line for name in MEMBERS if name in self.examples for line in self.examples[name].lines()}

    def await_progress(self, when: str) -> None:
        """Feeds events until each key has a new one that Go has written and read."""
        first = len(self.events)

        def has_progressed() -> bool:
            self.feed()
            events = re.findall(r'(customer-\d+) .*"order-(\d+)"', "\n".join(self.read_by_members()))
            return len({key for key, number in events if int(number) >= first}) == KEYS

        wait_until(has_progressed, f"Go writes and reads {when}")

    def stored(self, topic: str) -> list[tuple[str, str]]:
        return [(record["key"], json.loads(record["value"])["order"]) for record in self.api.read(topic)]

    def check_producer(self, name: str) -> None:
        self.examples[name].input.close()
        self.examples[name].demand_exit_code(0)
        stored = self.stored(name)
        demand_each_once(((name, event) for event in self.events), ((name, event) for event in stored))
        by_key = [sorted(events, key=lambda event: event[0]) for events in (stored, self.events)]
        demand(by_key[0] == by_key[1], f"{name} has changed the order of a key's events")
        if name != "go":
            demand_each_once((order for _, order in self.events), (line.split()[2] for line in self.examples[name].lines()))

    def check_pipeline(self, name: str) -> None:
        expected = [(key, order) for customer, order in self.events for key in (customer, order)]
        try:
            wait_until(lambda: len(self.stored(name)) >= len(expected), f"{name} has all {len(expected)} results")
        except Failed as failed:
            raise Failed(f"{failed}; it has {len(self.stored(name))}:\n{self.examples[name].log.read_text()[-2000:]}") from None
        self.examples[name].demand_exit_code(None)
        self.examples[name].process.kill()
        demand_each_once(expected, self.stored(name))

    def check_members(self) -> None:
        """They may read a record twice. A signal makes them leave."""
        expected = {"{partition} {offset} {key} {value}".format(**record) for record in self.api.read("go")}
        wait_until(lambda: len(self.read_by_members()) >= len(expected), "the Go members have read all records")
        demand_each_once(expected, self.read_by_members())
        for name in MEMBERS:
            self.examples[name].process.terminate()
            self.examples[name].demand_exit_code(0)
        demand(not self.api.call("GroupService/GetGroup", group="go-members")["group"].get("members"), "a Go member has not left")

    def check_lost_records_are_reported(self) -> None:
        unread = json.loads(self.api.send("/v1/topics/go/records?partition=0", b"{}"))["offset"]
        self.api.call("TopicService/TrimPartition", topic="go", partition=0, beforeOffset=unread + 1)
        member = self.start_member("late-member")
        member.demand_exit_code(1)
        demand("OFFSET_OUT_OF_RANGE" in member.log.read_text(), "the Go member does not report trimmed records")


def check_under_faults() -> None:
    with tempfile.TemporaryDirectory(prefix="almadia-example-faults-") as folder, contextlib.ExitStack() as cleanup:
        check = Check(pathlib.Path(folder), cleanup)
        check.start_all()
        check.await_progress("before the faults")
        wait_until(lambda: all(map(check.stored, PRODUCERS + PIPELINES)), "all examples write")
        check.start_member(MEMBERS[1])
        for fault, end in FAULTS:
            check.tell(fault)
            check.await_progress(f"after {fault}")
            check.tell(end)
            check.tell("wait")
            print(f"{fault}: {len(check.events)} events so far", flush=True)
        for name in PRODUCERS:
            check.check_producer(name)
        for name in PIPELINES:
            check.check_pipeline(name)
        check.check_members()
        check.check_lost_records_are_reported()
        resends = check.examples["go"].log.read_text().count("retrying after")
        demand(resends, "no fault has reached Go's producer")
        print(f"go, python, node: {len(check.events)} events were each stored once and read; Go retried {resends} calls", flush=True)


if __name__ == "__main__":
    use_quick_compiler()
    try:
        check_under_faults()
    except Failed as failed:
        sys.exit(f"examples: {failed}")
