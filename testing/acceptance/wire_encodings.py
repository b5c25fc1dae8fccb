# SPDX-License-Identifier: Apache-2.0
"""Requests as encoders may write them: what the broker takes, protobuf's parsers for C++, Python and Node read as they should; what it
refuses, one of them cannot read."""

import argparse
import json
import pathlib
import subprocess
from typing import Any, NamedTuple

from cluster import TOP, Cluster, demand
from languages import PROTOS, node_environment, python_environment, tool

PARSERS = TOP / "testing/acceptance/parsers"

# Python has two parsers: the one that is built in C, and one for where that cannot be had.
PYTHONS = ("", "python")


def varint(number: int, width: int = 0) -> bytes:
    """As few bytes as it needs, or so many."""
    out = b""
    while True:
        number, low = number >> 7, number & 127
        more = number or len(out) + 1 < width
        out += bytes([low | (128 if more else 0)])
        if not more:
            return out


def field(number: int, content: bytes, tag: int = 0, length: int = 0) -> bytes:
    return varint(number << 3 | 2, tag) + varint(len(content), length) + content


def value(text: str, **widths: int) -> bytes:
    return field(2, text.encode(), **widths)


def records(*contents: bytes, **widths: int) -> bytes:
    return b"".join(field(1, content, **widths) for content in contents)


def batch(content: bytes) -> bytes:
    return field(3, content)


ONE, TWO = records(value("one")), records(value("two"))
GROUP = varint(20 << 3 | 3) + varint(20 << 3 | 4)


class Case(NamedTuple):
    """Bytes of a request, the values that readers are to get, and the set of records alone."""

    name: str
    request: bytes
    wanted: list[str]
    set: bytes = b""


def of_set(name: str, record_set: bytes, *wanted: str) -> Case:
    return Case(name, batch(field(1, record_set)), list(wanted), record_set)


# Without wanted values the request is to be refused.
CASES = [
    Case("two batches", batch(field(1, ONE)) + batch(field(1, TWO)), ["one", "two"]),
    Case("two record sets", batch(field(1, ONE) + field(1, TWO)), ["one", "two"]),
    Case("a count between two record sets", batch(field(1, ONE) + b"\x20\x02" + field(1, TWO)), ["one", "two"]),
    Case("records, then compressed, then records", batch(field(1, ONE) + field(2, b"\x08\x01") + field(1, TWO)), ["two"]),
    of_set("a value twice", records(value("old") + value("new")), "new"),
    of_set("a record's tag of 5 bytes", records(value("x"), tag=5), "x"),
    of_set("a value's tag of 5 bytes", records(value("x", tag=5)), "x"),
    of_set("lengths of 5 bytes", records(value("x", length=5), length=5), "x"),
    of_set("a time of 10 bytes", records(value("x") + b"\x20" + varint(7, 10)), "x"),
    of_set("a field of a later version", records(value("x") + field(1000, b"y")), "x"),
    of_set("the highest field number", records(value("x") + field((1 << 29) - 1, b"y")), "x"),
    of_set("a tag of 6 bytes", records(value("x", tag=6))),
    of_set("a length of 6 bytes", records(value("x", length=6))),
    of_set("a record's tag of 6 bytes", records(value("x"), tag=6)),
    of_set("a field number of 30 bits", records(value("x") + field(1 << 29, b"y"))),
    of_set("field number 0", records(value("x") + b"\x02\x00")),
    of_set("a time of 65 bits", records(b"\x20" + b"\xff" * 9 + b"\x03")),
    of_set("a group that does not end", records(value("x") + GROUP[:2])),
    of_set("a group", records(value("x") + GROUP)),
    of_set("a header's name that is not UTF-8", records(field(3, field(1, b"\xff")))),
    of_set("a length beyond the end", records(b"\x12\x05x")),
]

# Only parsers that this machine need not have refuse these: Go's a number of 65 bits, PHP's a group.
OTHERS_REFUSE = {"a time of 65 bits", "a group"}


class Parsers:
    """Each reads a line of {type: name, hex: bytes} and answers with the values of its records, or null."""

    def __init__(self, cluster: Cluster) -> None:
        self.python, environment = python_environment(cluster.directory)
        self.environments = {f"Python {kind or 'C'}": {**environment, **({"PROTOCOL_BUFFERS_PYTHON_IMPLEMENTATION": kind} if kind else {})}
                             for kind in PYTHONS}
        self.node = node_environment()
        tool("protoc", "Debian: apt install protobuf-compiler")

    def read(self, kind: str, message: bytes) -> dict[str, list[str] | None]:
        line = json.dumps({"type": kind, "hex": message.hex()})
        answers = {"C++": self.cpp(kind, message)}
        for name, environment in self.environments.items():
            answers[name] = ask([self.python, PARSERS / "values.py"], environment, line)
        answers["Node"] = ask(["node", PARSERS / "values.js", PROTOS], self.node, line)
        return answers

    @staticmethod
    def cpp(kind: str, message: bytes) -> list[str] | None:
        """protoc is C++; it prints fields as text."""
        done = subprocess.run(["protoc", "-I", PROTOS, f"--decode=almadia.v1.{kind}", "almadia/v1/consumer_service.proto"],
                              input=message, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, check=False)
        if done.returncode != 0:
            return None
        values: list[str] = []
        for line in done.stdout.decode("utf-8", "replace").splitlines():
            text = line.strip()
            if text == "records {" and line.startswith("    " if kind == "FetchResponse" else "records"):
                values.append("")
            elif text.startswith("value: ") and values:
                values[-1] = json.loads(text[len("value: "):])
        return values


def ask(command: list[str | pathlib.Path], environment: dict[str, str], line: str) -> Any:
    done = subprocess.run([str(part) for part in command], env=environment, input=line.encode(), stdout=subprocess.PIPE,
                          stderr=subprocess.DEVNULL, timeout=60, check=True)
    return json.loads(done.stdout)


def encodings(cluster: Cluster, _: argparse.Namespace) -> str:
    cluster.start()
    cluster.wait_ready()
    parsers = Parsers(cluster)
    client = [parsers.python, PARSERS / "call.py", cluster.endpoint(1)]
    taken = 0
    for number, case in enumerate(CASES):
        topic = f"encodings-{number}"
        cluster.cli("topics", "create", topic, "--partitions", "1")
        answer = ask(client, parsers.environments["Python C"], json.dumps({"topic": topic, "hex": case.request.hex()}))
        demand(answer["acknowledged"] == len(case.wanted),
               f"{case.name}: {answer['acknowledged']} records acknowledged, not {len(case.wanted)}: {answer['error']}")
        if case.wanted:
            taken += 1
            for parser, values in parsers.read("FetchResponse", bytes.fromhex(answer["fetched"])).items():
                demand(values == case.wanted, f"{case.name}: {parser} reads {values}, not {case.wanted}")
        elif case.name not in OTHERS_REFUSE:
            demand(None in parsers.read("RecordSet", case.set).values(), f"{case.name}: refused, though all can read it")
    return f"{taken} encodings taken and read by {2 + len(PYTHONS)} parsers, {len(CASES) - taken} refused"
