# SPDX-License-Identifier: Apache-2.0
"""Runs docs/standby.md word for word on two clusters of three brokers, and counts the records and jobs."""

import argparse
import itertools
import json
import re
import urllib.request
from collections.abc import Sequence

from cluster import demand
from kafka_cluster import KafkaCluster, call_json, demand_same, read_topic, run_kcat
from mirrors import Section, catch_up, second_cluster, write
from schema_clients import FORMATS, PROGRAMS, install_packages

EVENTS = [f"events-{each}" for each in FORMATS]
# This topic loses a record and its schema in the failover.
CUT_EVENTS = "cut-avro"
SKIP = 1_000_000
# Compressed, these records fit the topic's limit. Uncompressed, they are four times as large.
LOGS, LOG_BYTES, LIMIT_BYTES = 20_000, 200, 1 << 20


def url(site: KafkaCluster) -> str:
    return f"http://127.0.0.1:{site.http[1]}"


class Serializers:
    """Confluent's serializers, which register their schemas by themselves."""

    def __init__(self) -> None:
        self.command = [install_packages()[1], "-X", "utf8", PROGRAMS / "with_python.py"]
        self.runs = itertools.count()
        self.schemas: dict[int, tuple[str, int]] = {}

    def run(self, site: KafkaCluster, arguments: Sequence[object], text: str = "") -> list[str]:
        (site.directory / "input").write_text(text)
        with (site.directory / "input").open() as lines:
            command = [*self.command, url(site), site.bootstrap(), *arguments]
            return site.spawn(f"serializers-{next(self.runs)}", command, stdin=lines).finish()

    def write(self, site: KafkaCluster, topics: list[str], *versions: int) -> None:
        for line in self.run(site, ["write", *topics], "".join(f"{n}\n" for n in versions)):
            _, topic, version, given = line.split()
            schema = topic, int(version)
            demand(self.schemas.setdefault(int(given), schema) == schema, f"the id {given} names two schemas")
        demand(len(set(self.schemas.values())) == len(self.schemas), f"a schema has two ids: {self.schemas}")

    def check(self, site: KafkaCluster, topics: list[str], *versions: int) -> None:
        expected = [f"read {topic} {n} año" for topic in topics for n in versions]
        demand_same(self.run(site, [len(expected), *topics]), expected, "the decoded records")


def write_logs(site: KafkaCluster, numbers: range) -> None:
    (site.directory / "input").write_text("".join(f"{n:0{LOG_BYTES}}\n" for n in numbers))
    with (site.directory / "input").open() as lines:
        site.cli("produce", "logs", "--compression", "zstd", stdin=lines)


def work(site: KafkaCluster, expected: range) -> None:
    """Finishes all jobs of the queue, and reads all new records as a consumer group."""
    def post(path: str) -> list[bytes]:
        with urllib.request.urlopen(f"{url(site)}/v1/topics/jobs/queues/mail/{path}", b"", 60) as reply:
            return [line for line in reply if b'"lease"' in line]

    done: list[int] = []
    while jobs := post(f"receive?count=20&wait={30 if len(done) < len(expected) else 2}s"):
        for job in map(json.loads, jobs):
            post(f"leases/{job['lease']}/accept")
            done.append(int(job["value"]))
    demand_same(done, expected, "the queue's jobs")
    read = run_kcat(site.bootstrap(), "-G", "billing", "-X", "auto.offset.reset=earliest", "-e", "jobs").stdout
    demand_same(map(int, read.split()), expected, "the consumer group's records")


def set_up(a: KafkaCluster, b: KafkaCluster, page: Section, serializers: Serializers) -> None:
    for topic in "whole", "cut", "idle", "jobs", CUT_EVENTS, *EVENTS:
        a.create_topic(topic, 1)
    for topic in "whole", "cut", "idle":
        write(a.bootstrap(), topic, range(100))
    a.call("TopicService/CreateTopic", {"topic": {"topic": "logs", "partitions": 1, "config": {"retentionBytes": LIMIT_BYTES}}})
    a.call("QueueService/CreateQueueGroup", {"group": "mail", "topics": ["jobs"]})
    write_logs(a, range(LOGS))
    page.run("Set up")
    serializers.write(a, [CUT_EVENTS, *EVENTS], 1)
    write(a.bootstrap(), "jobs", range(20))
    work(a, range(20))
    write(a.bootstrap(), "jobs", range(20, 30))
    catch_up(b, "site-a")


def fail_over(a: KafkaCluster, b: KafkaCluster, page: Section, serializers: Serializers) -> None:
    b.kill(*b.ids)
    write(a.bootstrap(), "cut", range(100, 130))
    serializers.write(a, [CUT_EVENTS], 2)
    a.kill(*a.ids)
    b.launch()
    page.run("Fail over")
    serializers.write(b, [CUT_EVENTS, *EVENTS], 1, 3)
    for topic in "whole", "cut":
        write(b.bootstrap(), topic, range(SKIP + 100, SKIP + 200))
    write_logs(b, range(LOGS, LOGS + 100))
    write(b.bootstrap(), "jobs", range(30, 50))
    work(b, range(20, 50))
    write(b.bootstrap(), "jobs", range(50, 60))


def fail_back(a: KafkaCluster, page: Section, serializers: Serializers) -> None:
    a.launch()
    adopted = page.run("Fail back")
    demand(re.search(r"whole +following", adopted) and re.search(r"cut: NOT_ADOPTED.* 100:130", adopted), adopted)
    for topic, records in ("cut", 130), (CUT_EVENTS, 2):
        page.terminal.environment["TOPIC"] = topic
        page.run("Fail back", 1)
        demand(len((page.terminal.directory / f"{topic}.jsonl").read_text().splitlines()) == records, f"{topic} is not saved")
    page.run("Fail back", 2)
    serializers.write(a, [CUT_EVENTS, *EVENTS], 3, 4)
    for topic in "whole", "cut":
        write(a.bootstrap(), topic, range(SKIP + 200, SKIP + 300))
    write(a.bootstrap(), "jobs", range(60, 70))
    work(a, range(50, 70))
    adopted = page.run("Fail back", 3)
    demand("skipped" not in adopted, f"the standby has not adopted its topics: {adopted}")


def count(site: KafkaCluster, serializers: Serializers) -> None:
    expected = [f"{n} {n}" for n in [*range(100), *range(SKIP + 100, SKIP + 300)]]
    for topic in "whole", "cut":
        demand_same(read_topic(site.bootstrap(), topic, "%o %s"), expected, f"{topic} at {site.bootstrap()}")
    for topic, records in ("idle", 100), ("jobs", 70), ("logs", LOGS + 100):
        demand_same(map(int, read_topic(site.bootstrap(), topic, "%s")), range(records), f"{topic} at {site.bootstrap()}")
    serializers.check(site, [CUT_EVENTS, *EVENTS], 1, 1, 3, 3, 4)
    for given, (topic, version) in serializers.schemas.items():
        text = call_json(f"{url(site)}/schemas/ids/{given}")["schema"]
        demand(topic.replace("-", "_") in text and f"f{version}" in text, f"the id {given} names another schema: {text}")


def standby(b: KafkaCluster, _: argparse.Namespace) -> str:
    serializers = Serializers()
    with second_cluster(b, 3) as a:
        page = Section(b, "standby.md", A=a.servers(), B=b.servers(), A_KAFKA=a.bootstrap(), B_KAFKA=b.bootstrap())
        set_up(a, b, page, serializers)
        fail_over(a, b, page, serializers)
        fail_back(a, page, serializers)
        demand(re.findall(r'"value":"(\w+)"', page.run("Drill")) == ["before", "after"], "the drill does not print both records")
        catch_up(b, "site-a")
        for site in a, b:
            count(site, serializers)
    return f"there and back with the page's commands: 70 jobs ran once, and both sites have all {len(serializers.schemas)} schemas"
