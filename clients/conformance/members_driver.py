#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The commands of members.py with almadia.Client. members_driver_aio.py shares what does not block."""

import sys
import threading
import time
from typing import Any

import almadia

SECONDS = {"resume_window": "resume_window", "revoke_timeout": "revoke_timeout", "session_timeout": "session_timeout",
           "idle": "idle_timeout"}


class Failure(Exception):
    """The program catches it, and goes on."""


class Quit(Exception):
    """The program closes its consumer."""


def say(*words: object) -> None:
    """One write, so that the lines of threads do not mix."""
    sys.stdout.write(" ".join(map(str, words)) + "\n")


class Script:
    """A member's options, and what it has seen."""

    consumer: Any

    def __init__(self, name: str, servers: str, group: str, topics: str, *settings: str) -> None:
        self.name, self.servers, self.group, self.topics = name, servers, group, topics.split(",")
        given = dict(each.split("=") for each in settings)
        self.concurrency, self.output, self.is_manual = int(given.get("handler", 0)), given.get("output"), "manual" in given
        self.options: dict[str, Any] = {option: float(given[word]) for word, option in SECONDS.items() if word in given}
        self.options |= {"start": "latest" if "latest" in given else "earliest", "member_id": given.get("member_id", ""),
                         "exactly_once": bool(self.output), "auto_commit": not (self.is_manual or "never_commits" in given)}
        self.seen: set[tuple[str, int, int]] = set()
        self.released, self.is_stopped = threading.Event(), False

    def begin(self, record: almadia.Record) -> tuple[str, int]:
        """What to do for the record."""
        say(self.name, "begin", *(place := (record.topic, record.partition, record.offset)))
        kind, _, number = (record.value or b"").decode().partition("-")
        is_over = kind in ("fail", "back") and place in self.seen
        self.seen.add(place)
        return "ok" if is_over else kind, int(number or 0)

    def finish(self, record: almadia.Record, kind: str) -> None:
        if kind == "quit":
            self.consumer.stop()
            raise Quit()
        if kind == "fail" or (kind == "broken" and not self.released.is_set()):
            raise Failure()
        say(self.name, "done", record.topic, record.partition, record.offset)


class Member(Script):
    consumer: almadia.Consumer

    def run(self) -> None:
        with almadia.Client(self.servers) as client:
            with client.consumer(self.group, self.topics, on_revoke=self.revoke, **self.options) as self.consumer:
                if self.concurrency and not self.is_stopped:
                    return self.consumer.run(self.handle, self.concurrency)
                while not self.is_stopped:
                    try:
                        for record in self.consumer:
                            self.handle(record)
                        return
                    except Failure:
                        continue

    def revoke(self, partition: almadia.TopicPartition) -> None:
        say(self.name, "revoke", *partition)
        if self.is_manual:
            self.consumer.commit()

    def handle(self, record: almadia.Record) -> None:
        kind, number = self.begin(record)
        if kind in ("back", "rewind"):
            self.consumer.seek(record, record.offset - number)
            if kind == "rewind":
                self.consumer.commit()
                self.consumer.stop()
            return
        if self.output:
            self.consumer.send(self.output, f"debit {record.offset}")
        if kind == "hold":
            self.released.wait()
        time.sleep(number / 1000)
        self.finish(record, kind)
        if self.output:
            self.consumer.send(self.output, f"credit {record.offset}")


def send(servers: str, topic: str, partition: str, count: str, pause_ms: str) -> None:
    with almadia.Client(servers) as client, client.producer() as producer:
        for number in range(int(count)):
            producer.send(topic, str(number), partition=int(partition))
            time.sleep(int(pause_ms) / 1000)
        producer.flush()


def report(name: str, work: Any, *arguments: str) -> None:
    try:
        work(*arguments)
    except Quit:
        pass
    except Exception as error:
        return say(name, "ended", *repr(error).split())
    say(name, "ended")


def steer(member: Script, verb: str) -> None:
    member.is_stopped |= verb == "stop"
    if verb == "list":
        for partition in member.consumer.stopped_partitions():
            say(member.name, "stopped", *partition)
    elif verb != "release" and (consumer := getattr(member, "consumer", None)):
        getattr(consumer, verb)()
    if verb in ("release", "stop"):
        member.released.set()
    if verb == "pause":
        say(member.name, "paused")


def main() -> None:
    members = {}
    for verb, name, *arguments in map(str.split, sys.stdin):
        if verb == "start":
            members[name] = Member(name, *arguments)
            threading.Thread(target=report, args=(name, members[name].run), daemon=True).start()
        elif verb == "send":
            threading.Thread(target=report, args=(name, send, *arguments), daemon=True).start()
        else:
            steer(members[name], verb)


if __name__ == "__main__":
    main()
