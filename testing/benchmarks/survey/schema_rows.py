# SPDX-License-Identifier: Apache-2.0
"""Records with a schema, beside the same work without the check, the encoding or the decoding."""

import functools
from typing import Iterator

from inputs import SCHEMAS
from row import Figures, Row
from stage import Stage


def rows_of(stage: Stage, kind: str, count: int) -> Iterator[Row]:
    def produce(topic: str, is_encoded: bool) -> Figures:
        encoding = ["--encode", "--subject", stage.subject(kind)] if is_encoded else []
        return stage.meter.command(count, stage.almadia("produce", topic, *encoding), stage.file("values", count))

    def write(check: str, is_encoded: bool = True) -> Figures:
        with stage.sink(count, schemaValue=f"SCHEMA_CHECK_{check}", schemaValueSubject=stage.subject(kind)) as topic:
            return produce(topic, is_encoded)

    @functools.cache
    def encoded() -> str:
        produce(topic := stage.topic(), True)
        return topic

    def read(topic: str, *words: str) -> Figures:
        return stage.meter.command(count, stage.almadia("consume", topic, "--until-end", *words), lines=count)

    yield Row(f"schema-check-{kind}", "record", {"content": lambda: write("CONTENT"), "off": lambda: write("OFF")}, "broker")
    yield Row(f"schema-encode-{kind}", "record", {"--encode": lambda: write("OFF"), "lines": lambda: write("OFF", False)}, "wall")
    yield Row(f"schema-decode-{kind}", "record",
              {"--decode": lambda: read(encoded(), "--decode"), "plain": lambda: read(stage.backlog(count))}, "wall")


def rows(stage: Stage) -> Iterator[Row]:
    for kind in SCHEMAS:
        yield from rows_of(stage, kind, stage.scaled(100_000))
