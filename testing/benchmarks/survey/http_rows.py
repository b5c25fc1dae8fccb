# SPDX-License-Identifier: Apache-2.0
"""The broker's time for HTTP, beside its time for the same work over gRPC."""

import functools
from typing import Iterator

import programs
import web
from inputs import SMALL, Form
from row import Figures, Row, Side, installed
from stage import Stage


def post(stage: Stage, calls: int, each: int, form: Form, query: str = "", size: int = SMALL) -> Figures:
    body, kind = stage.file(form, each, size).read_bytes(), "application/x-ndjson" if form == "json" else "text/plain"
    with stage.sink(calls * each) as topic:
        return stage.meter.work(calls * each, lambda: web.repeat(stage, calls, web.records_path(topic, query), body, kind))


def download(stage: Stage, count: int, size: int) -> Figures:
    """The last line tells the end."""
    url = stage.url(web.records_path(stage.backlog(count, size), "from=start&to=end"))
    return stage.meter.command(count, [installed("curl"), "-sSf", url], lines=count + 1)


def pages(stage: Stage, calls: int, stored: int) -> Figures:
    path = web.records_path(stage.backlog(stored), "count=10")
    return stage.meter.work(calls, lambda: web.repeat(stage, calls, path))


def rows(stage: Stage) -> Iterator[Row]:
    def row(name: str, http: Side, task: str, count: int, size: int = SMALL) -> Row:
        return Row(f"http-{name}", "record", {"HTTP": http, "gRPC": lambda: programs.run(stage, "Python", task, count, size)}, "broker")

    def posts(times: int, each: int, form: Form, query: str = "", size: int = SMALL) -> Side:
        return lambda: post(stage, times, each, form, query, size)

    singles, calls = stage.scaled(1000), stage.scaled(100)
    yield row("produce-one", posts(singles, 1, "values", "key=a"), "wait", singles)
    yield row("produce-lines", posts(calls, 1000, "json"), "produce", calls * 1000)
    yield row("produce-lines-10KB", posts(calls, 30, "json", size=10_000), "produce", calls * 30, 10_000)
    yield row("produce-values", posts(calls, 1000, "values", "format=values"), "produce", calls * 1000)
    for name, count, size in (("read", stage.scaled(300_000), SMALL), ("read-10KB", stage.scaled(3000), 10_000)):
        yield row(name, functools.partial(download, stage, count, size), "consume", count, size)
    yield Row("http-growth-body", "record",
              {f"{each:,}": posts(100_000 // each, stage.scaled(each), "json") for each in (25_000, 2500)}, "broker")
    yield Row("http-growth-page-of-10", "call",
              {f"{stored:,}": functools.partial(pages, stage, calls, stage.scaled(stored)) for stored in (300_000, 1000)}, "broker")
