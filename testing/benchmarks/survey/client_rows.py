# SPDX-License-Identifier: Apache-2.0
"""The Java, Python and Node clients, each beside a Kafka client on the Kafka port of the same broker."""

import functools
from typing import Any, Iterator

import programs
from row import Figure, Figures, Row
from stage import Stage

# By the first word of a row's name: the client, its peer, and a factor for the counts. A JVM needs many records to pay for its compilers.
LANGUAGES = {"java": ("Java", "kafka-clients", 10), "py": ("Python", "confluent-kafka", 1), "aio": ("asyncio", "confluent-kafka", 1),
             "node": ("Node", "kafkajs", 1)}
AIMS = {"py-transaction-named-partitions": 3, "node-transaction-named-partitions": 3, "py-commits-live": 1.2, "py-produce-headers": 2.4,
        "py-growth-partitions": 1.3}


def versus(stage: Stage, language: str, name: str, task: str, count: int, by: Figure = "client", has_peer: bool = True,
           **options: Any) -> Row:
    ours, peer, factor = LANGUAGES[language]
    count = max(stage.scaled(count * factor), options.get("each", 1))
    count -= count % options.get("each", 1)
    clients = [ours, peer] if has_peer else [ours]
    return Row(f"{language}-{name}", {"work": "job", "get": "call"}.get(task, "record"),
               {client: functools.partial(programs.run, stage, client, task, count, **options) for client in clients},
               by, AIMS.get(f"{language}-{name}"))


def growth(stage: Stage, language: str, name: str, task: str, count: int, option: str, sizes: tuple[int, int],
           by: Figure = "client") -> Row:
    """The same client with a large and a small value of one option."""
    def side(size: int) -> Figures:
        options: dict[str, Any] = {option: stage.scaled(size)}
        return programs.run(stage, client, task, stage.scaled(count * factor), **options)

    client, _, factor = LANGUAGES[language]
    return Row(f"{language}-growth-{name}", "call" if task == "get" else "record",
               {f"{size:,}": functools.partial(side, size) for size in sizes}, by, AIMS.get(f"{language}-growth-{name}"))


def rows(stage: Stage) -> Iterator[Row]:
    for language in ("java", "py", "node"):
        row = functools.partial(versus, stage, language)
        yield row("produce", "produce", 200_000)
        yield row("produce-1KB", "produce", 50_000, size=1000)
        yield row("produce-100KB", "produce", 500, size=100_000)
        yield row("produce-headers", "produce", 100_000, has_headers=True)
        yield row("produce-gzip", "produce", 100_000, codec="gzip")
        yield row("produce-tls", "produce", 50_000, size=1000, has_tls=True)
        yield row("produce-and-wait", "wait", 500)
        yield row("consume", "consume", 300_000)
        yield row("consume-1KB", "consume", 50_000, size=1000)
        yield row("consume-100KB", "consume", 500, size=100_000)
        yield row("consume-headers", "consume", 100_000, has_headers=True)
        yield row("consume-live", "follow", 300)
        yield row("commits-live", "follow", 300, "writes")
        yield row("transaction-of-10", "transact", 500, each=10)
        yield row("transaction-named-partitions", "transact", 120, "writes", each=120, spread=6)
        yield row("worker-8", "work", 2000, has_peer=language == "java", threads=8)
        yield growth(stage, language, "partitions", "consume", 100_000, "partitions", (300, 30))
        yield growth(stage, language, "transaction", "transact", 100_000, "each", (100_000, 10_000))
        yield growth(stage, language, "get", "get", 200, "keys", (100_000, 10_000), "broker")
    yield versus(stage, "java", "exactly-once", "copy", 50_000)
    yield versus(stage, "py", "exactly-once", "copy", 50_000)
    yield versus(stage, "py", "consume-batches", "batches", 300_000)
    yield versus(stage, "aio", "produce", "produce", 200_000)
    yield versus(stage, "aio", "produce-and-wait", "wait", 500)
    yield versus(stage, "aio", "consume", "consume", 300_000)

    def load(runtime: Any, module: str, *words: str) -> Figures:
        command, environment = runtime(stage.directory.parent, module)
        return stage.meter.command(1, [*command, *words], environment=environment)

    yield Row("py-import", "start", {module: functools.partial(load, programs.python, module, "-c", f"import {module}")
                                     for module in ("almadia", "confluent_kafka")})
    yield Row("node-import", "start", {module: functools.partial(load, programs.node, module, "-e", f"require('{module}')")
                                       for module in ("almadia", "kafkajs")})
