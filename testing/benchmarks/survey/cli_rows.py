# SPDX-License-Identifier: Apache-2.0
"""The CLI beside kcat. Each figure includes the command's start."""

from typing import Iterator, Sequence

from cluster import ALMADIA
from inputs import SMALL, Form
from row import Figures, NotInstalled, Row, Side, installed
from stage import Stage

KEYED = ("--key-separator", "\\t")
VALUES = ("-f", "%v\\n")
LARGE = 10_000


def pipe(stage: Stage, count: int, *words: str, size: int = SMALL) -> Figures:
    with stage.sink(count) as topic:
        return stage.meter.command(count, stage.almadia("produce", topic, *KEYED, *words), stage.file("keyed", count, size))


def load(stage: Stage, count: int, form: Form, *words: str, size: int = SMALL) -> Figures:
    """The CLI checks all of a file before it sends any."""
    with stage.sink(0 if "--dry-run" in words else count) as topic:
        return stage.meter.command(count, stage.almadia("produce", topic, "--file", stage.file(form, count, size), *words))


def read(stage: Stage, count: int, *words: str, size: int = SMALL) -> Figures:
    command = stage.almadia("consume", stage.backlog(count, size), "--until-end", *words)
    return stage.meter.command(count, command, lines=count + ("csv" in words))


def starts(stage: Stage) -> Iterator[Row]:
    def release() -> str:
        if not stage.release:
            raise NotInstalled("an earlier release (--release)")
        return stage.release

    def usage(command: str) -> Figures:
        return stage.meter.command(1, [command, "--help"])

    def topics(command: str) -> Figures:
        stage.backlog(1)
        return stage.meter.command(1, stage.almadia("topics", "list", command=command))

    yield Row("cli-help", "start", {"almadia": lambda: usage(ALMADIA), "kcat": lambda: stage.meter.command(1, [installed("kcat"), "-V"])})
    yield Row("cli-help-release", "start", {"almadia": lambda: usage(ALMADIA), "release": lambda: usage(release())})
    yield Row("cli-topics-list", "start", {"almadia": lambda: topics(ALMADIA), "kcat": lambda: stage.meter.command(1, stage.kcat("-L"))})
    yield Row("cli-topics-list-release", "start", {"almadia": lambda: topics(ALMADIA), "release": lambda: topics(release())})
    yield Row("cli-produce-one", "start", {"almadia": lambda: pipe(stage, 1), "kcat": lambda: stage.kcat_write(1)})
    yield Row("cli-consume-one", "start", {"almadia": lambda: read(stage, 1), "kcat": lambda: stage.kcat_read(1)})


def records(stage: Stage, ending: str, count: int, size: int) -> Iterator[Row]:
    def row(name: str, ours: Side, peer: str, theirs: Side) -> Row:
        return Row(f"cli-{name}{ending}", "record", {"almadia": ours, peer: theirs})

    def writing(*words: str) -> Side:
        return lambda: stage.kcat_write(count, *words, size=size)

    def importing(name: str, form: Form, *words: str) -> Row:
        return row(f"import-{name}", lambda: load(stage, count, form, *words, size=size), "kcat, lines", writing())

    def reading(name: str, ours: Sequence[str], theirs: Sequence[str]) -> Row:
        return row(name, lambda: read(stage, count, *ours, size=size), "kcat", lambda: stage.kcat_read(count, *theirs, size=size))

    yield row("produce-lines", lambda: pipe(stage, count, size=size), "kcat", writing())
    yield row("produce-zstd", lambda: pipe(stage, count, "--compression", "zstd", size=size), "kcat", writing("-z", "zstd"))
    yield importing("lines", "keyed", *KEYED)
    yield importing("dry-run", "keyed", *KEYED, "--dry-run")
    yield importing("key-field", "values", "--key-field", "id")
    yield importing("json", "json", "--from-json")
    yield importing("csv", "csv", "--from-csv", "--key-column", "id")
    yield reading("consume-values", VALUES, [])
    yield reading("consume-jsonl", [], ["-J"])
    yield reading("export-csv", ["-o", "csv"], ["-f", "%p,%o,%T,%k,%s\\n"])


def rows(stage: Stage) -> Iterator[Row]:
    count, jobs = stage.scaled(300_000), stage.scaled(500)

    def kcat_group() -> Figures:
        command = stage.kcat("-G", stage.fresh("group"), "-X", "auto.offset.reset=earliest", "-e", stage.backlog(count, is_kafka=True))
        return stage.meter.command(count, command, lines=count)

    def work() -> Figures:
        topic = stage.backlog(jobs)
        with stage.queue_group(topic) as group:
            return stage.meter.command(jobs, stage.almadia("queues", "work", group, topic, "--until-empty", "--parallel", 8, "--", "true"))

    def xargs() -> Figures:
        return stage.meter.command(jobs, ["xargs", "-d", "\n", "-n1", "-P8", "true"], stage.file("values", jobs))

    yield from starts(stage)
    yield from records(stage, "", count, SMALL)
    yield from records(stage, "-10KB", stage.scaled(3000), LARGE)
    yield Row("cli-jsonl-or-values", "record", {"JSON lines": lambda: read(stage, count), "values": lambda: read(stage, count, *VALUES)},
              aim=1.15)
    yield Row("cli-consume-group", "record",
              {"almadia": lambda: read(stage, count, "-g", stage.fresh("group"), *VALUES), "kcat": kcat_group})
    yield Row("cli-worker-8", "job", {"almadia": work, "xargs": xargs})
