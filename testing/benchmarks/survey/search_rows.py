# SPDX-License-Identifier: Apache-2.0
"""Searches through the CLI and HTTP, beside `kcat | grep`. The heaps are small, so a search that keeps what it has read fails."""

import functools
import json
import os
import pathlib
import random
import shlex
from typing import Iterator, Sequence

import programs
import web
from cluster import wait_until
from row import Figures, Row, installed
from stage import Stage

BROKER_HEAP = "-Xms256m -Xmx256m"
CLI_HEAP = "-Xmx64m"
CUSTOMERS = 100_000
WANTED = "customer-04711"
# By a row's name: the CLI's option, and HTTP's parameter.
CONDITIONS = {"key": (("--key", WANTED), f"key={WANTED}"), "text": (("--search", WANTED), f"search={WANTED}"),
              "field": (("--where", f"customer = {WANTED}"), f"where=customer%3D{WANTED}")}


def write_orders(path: pathlib.Path, count: int) -> int:
    """Returns how many of the orders are the wanted customer's."""
    chance, wanted = random.Random(1), 0
    with path.open("w") as file:
        for number in range(count):
            customer = WANTED if number == count // 2 else f"customer-{chance.randrange(CUSTOMERS):05}"
            wanted += customer == WANTED
            items = [{"sku": f"SKU-{chance.randrange(9999)}", "quantity": chance.randrange(1, 9)} for _ in range(2)]
            order = {"id": number, "customer": customer, "status": chance.choice(["Paid", "Shipped"]),
                     "total": chance.randrange(10**5) / 100, "city": chance.choice(["Madrid", "Köln", "Lyon", "Porto"]), "items": items}
            print(json.dumps(order, ensure_ascii=False), file=file)
    return wanted


class Haystack:
    """A topic of orders, which is written when a row first searches it."""

    def __init__(self, stage: Stage, count: int) -> None:
        self.stage = stage
        self.count = stage.scaled(count)
        self.matches = 0

    @functools.cached_property
    def topic(self) -> str:
        topic = self.stage.topic()
        path = self.stage.directory / f"{topic}.jsonl"
        self.matches = write_orders(path, self.count)
        self.stage.meter.command(1, self.stage.almadia("produce", topic, "--file", path, "--key-field", "customer"))
        return topic

    @functools.cached_property
    def dead_letters(self) -> tuple[str, str]:
        """A queue group that has rejected all the orders, and its dead-letter topic."""
        stage, letters = self.stage, self.stage.topic()
        group = stage.enter_context(stage.queue_group(self.topic, deadLetterTopic=letters))
        programs.launch(stage, stage.meter, "Python", "reject", self.count, input=self.topic, group=group, threads=64)
        wait_until(lambda: stage.records(letters) == self.count, "all jobs are dead letters", 600)
        return group, letters

    def search(self, words: Sequence[object], other_lines: int = 0) -> Figures:
        return self.stage.meter.command(1, words, lines=self.matches + other_lines,
                                        environment={**os.environ, "ALMADIA_HEAP_OPTS": CLI_HEAP})

    def grep(self, topic: str) -> Figures:
        kcat = shlex.join(map(str, self.stage.kcat("-C", "-e", "-t", topic)))
        return self.search(["bash", "-o", "pipefail", "-c", f"{kcat} | grep -a {WANTED}"])

    def by_cli(self, option: Sequence[str]) -> Figures:
        return self.search(self.stage.almadia("consume", self.topic, "--until-end", *option))

    def by_http(self, parameter: str) -> Figures:
        """The last line has the report."""
        return self.search([installed("curl"), "-sSf", self.stage.url(web.records_path(self.topic, f"from=start&to=end&{parameter}"))], 1)

    def among_dead_letters(self, option: Sequence[str]) -> Figures:
        return self.search(self.stage.almadia("queues", "dead-letters", self.dead_letters[0], "-o", "jsonl", *option))


def rows(stage: Stage) -> Iterator[Row]:
    orders, jobs = Haystack(stage, 1_000_000), Haystack(stage, 50_000)
    for name, (option, parameter) in CONDITIONS.items():
        for interface, ours, peer in (
                ("cli", functools.partial(orders.by_cli, option), lambda: orders.grep(orders.topic)),
                ("http", functools.partial(orders.by_http, parameter), lambda: orders.grep(orders.topic)),
                ("dead-letters", functools.partial(jobs.among_dead_letters, option), lambda: jobs.grep(jobs.dead_letters[1]))):
            yield Row(f"search-{interface}-{name}", "search", {"almadia": ours, "kcat | grep": peer}, "wall")
