# SPDX-License-Identifier: Apache-2.0
"""The scenarios of the client contract in which brokers or clients fail. Each yields before its fault begins, and before it ends."""

import contextlib
import pathlib
import random
import signal
import time
from typing import Callable, Iterator

from jobs import Cluster, JsonApi, same, wait_for
from contract import NEVER_SECONDS, Contract
from members import NUMBERS, Driver, Member

Parts = Iterator[None]
MIXED_VALUES = {"ok": 80, "slow-50": 10, "slow-400": 2, "fail": 3, "back-0": 3, "back-7": 2}


@contextlib.contextmanager
def restarts(cluster: Cluster, _: list[Driver]) -> Parts:
    """A majority of the brokers restarts in turn after a clean stop, and then the last broker after a crash."""
    def restart(broker: int, end: Callable[[int], None]) -> None:
        end(broker)
        cluster.start(broker)
        cluster.wait_ready()

    for broker in cluster.ids[:len(cluster.ids) // 2 + 1]:
        restart(broker, cluster.terminate)
    yield
    for broker in cluster.ids[-1:]:
        restart(broker, cluster.kill)


@contextlib.contextmanager
def frozen_clients(_: Cluster, drivers: list[Driver]) -> Parts:
    """To the brokers, this looks like machines that have died with their connections open."""
    processes = [program.process for driver in drivers for program in driver.programs()]
    for process in processes:
        process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        for process in processes:
            process.send_signal(signal.SIGCONT)


@contextlib.contextmanager
def last_broker_down(cluster: Cluster, _: list[Driver]) -> Parts:
    cluster.kill(cluster.ids[-1])
    yield
    cluster.start(cluster.ids[-1])
    cluster.wait_ready()


FAULTS = {restarts: ["restart", "reconnect", "producer", "mixed"], frozen_clients: ["silence"], last_broker_down: ["leaderless"]}


def send(driver: Driver, servers: str, topic: str, partition: int, count: int, pause_ms: int) -> Member:
    sender = Member(driver, f"{topic}.{next(NUMBERS)}")
    driver.tell("send", sender.name, servers, topic, partition, count, pause_ms)
    return sender


class Outages(Contract):
    def restart(self) -> Parts:
        """A member goes on after its broker has stopped or crashed."""
        self.topic(partitions=2)
        self.join()
        for partition in 0, 1:
            self.put(["ok"] * 10, partition)
            self.wait_committed()
            yield
        self.put(["ok"] * 10)
        self.end()

    def reconnect(self) -> Parts:
        """A member comes back while its program is busy with a record, and repeats nothing."""
        self.topic()
        self.put(["ok", "hold", "ok"])
        member = self.join(resume_window=NEVER_SECONDS)
        self.wait("the record is held", lambda: len(member.places("begin")) == 2)
        yield
        self.wait_settled(1)
        yield
        self.wait_settled(1)
        member.tell("release")
        self.end()
        same(member.offsets("begin"), [0, 1, 2], "delivered")

    def producer(self) -> Parts:
        """Each record is stored once and in order. Each sender is at work for 20 s, from before its fault."""
        topic = self.topic(partitions=2)
        senders = []
        for partition in 0, 1:
            senders.append(send(self.driver, self.servers, topic, partition, 200, 100))
            self.wait("the sender has begun", lambda: partition in [record["partition"] for record in self.api.read(topic)])
            yield
        for sender in senders:
            self.wait("the sender has ended", sender.has_ended)
        same([int(record["value"]) for record in self.api.read(topic)], [*range(200)] * 2, "stored")

    def mixed(self) -> Parts:
        """Seeks, errors, slow records, joins, leaves and restarts. Every wait checks the commits."""
        dice = random.Random(f"{self.seed} {self.style}")
        self.topic(partitions=3)
        running = [self.join()]
        for is_last in False, False, True:
            for _ in range(3):
                goal = len(self.done()) + dice.randrange(1, 60)
                for partition in range(3):
                    self.put(["ok"] * 7 + dice.choices(list(MIXED_VALUES), list(MIXED_VALUES.values()), k=30), partition)
                self.wait("the members get on", lambda: len(self.done()) >= goal)
                if len(running) > dice.randint(1, 2):
                    self.stop(running.pop(dice.randrange(len(running))))
                else:
                    running.append(self.join())
            if not is_last:
                yield
        self.end()

    def silence(self) -> Parts:
        """A silent member loses its partitions after its session timeout, and joins again when it wakes."""
        self.topic()
        self.put(["ok"])
        self.join(session_timeout=4, resume_window=1)
        self.wait_committed()
        yield
        # The transport's pings would take 70 s.
        wait_for(lambda: self.state() and not self.column("memberId"), "the partition is free", seconds=60)
        yield
        self.put(["ok"])
        self.end()

    def leaderless(self) -> Parts:
        """A new producer writes to the partitions that have a leader."""
        topic = self.topic(partitions=3, replicationFactor=1)

        def leaders() -> list[int]:
            return [each.get("leaderBrokerId", 0) for each in self.api.call("TopicService/ListPartitions", topic=topic)["partitions"]]

        self.wait("each broker leads a partition", lambda: sorted(leaders()) == [1, 2, 3])
        partition = leaders().index(1)
        yield
        self.wait("the sender has ended", send(self.driver, self.servers, topic, partition, 3, 0).has_ended)
        yield
        same([record["value"] for record in self.api.read(topic)], ["0", "1", "2"], "stored")


def try_stranger(stranger: Cluster, folder: pathlib.Path, styles: list[str], driver_of: Callable[[Cluster, str], Driver]) -> None:
    """A broker advertises an address at which another cluster listens. While it is down, its producers must not write there."""
    with Cluster(folder, 1, ["--advertise", stranger.endpoint(1)]) as own:
        own.start()
        own.wait_ready()
        apis = JsonApi(own), JsonApi(stranger)
        for api in apis:
            for style in styles:
                api.call("TopicService/CreateTopic", topic={"topic": style, "partitions": 1})
        senders = [send(driver_of(own, style), own.servers(), style, 0, 150, 100) for style in styles]
        wait_for(lambda: all(map(apis[0].read, styles)), "the senders have begun")
        own.kill(1)
        time.sleep(3)  # The outage lasts long enough for each client to try all addresses that it knows.
        own.start()
        own.wait_ready()
        wait_for(lambda: all(sender.has_ended() for sender in senders), "the senders have ended")
        same({style: [len(api.read(style)) for api in apis] for style in styles}, dict.fromkeys(styles, [150, 0]), "stored in each cluster")
        print("stranger: passed", flush=True)
