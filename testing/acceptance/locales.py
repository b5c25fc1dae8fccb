# SPDX-License-Identifier: Apache-2.0
"""Broker and commands where the system speaks another language: its digits and letters are in nothing that a machine reads.

Java's Arabic has digits of its own, and in Turkish the capital of i is not I. Needs Debian's package locales-all: a locale that is not
installed is English for Java, without a word.
"""

import argparse
import json
import os
import pathlib
import re
import tempfile
import threading
import urllib.request
from typing import Any

from cluster import Cluster, Failed, demand

LANGUAGES = {"C": "en", "ar_EG.UTF-8": "ar", "tr_TR.UTF-8": "tr"}
TOPIC = "titles"
RECORDS: list[dict[str, Any]] = [
    {"key": "Müller ı İ", "value": "Grüße, مرحبا", "headers": [{"key": "Straße", "value": "طريق ٣"}]},
    {"key": "مفتاح ١٢", "value": "IĞDIR ığdır", "headers": [{"key": "title", "value": "äöü"}]},
    {"key": "plain", "value": "1234567.5", "headers": [{"key": "n", "value": "1"}]},
]


def demand_language(cluster: Cluster, language: str) -> None:
    """What the JVM of a command goes by, not what it was asked for."""
    environment = {**cluster.environment, "ALMADIA_JVM_OPTS": "-XshowSettings:properties"}
    done = cluster.cli("topics", "list", env=environment)
    found = re.search(r"user\.language = (\w+)", done.stderr + done.stdout)
    spoken = found[1] if found else "nothing that it tells"
    demand(spoken == language, f"the JVM speaks '{spoken}', not '{language}'; install the package locales-all")


def demand_digits(text: str, pattern: str, what: str) -> None:
    demand(re.fullmatch(pattern, text, re.ASCII), f"{what} is {text!r}")


def read(cluster: Cluster) -> list[dict[str, Any]]:
    """The records as commands print them, without what the broker adds."""
    lines = cluster.cli("consume", TOPIC, "--offset", "start", "--until-end").stdout.splitlines()
    records = [json.loads(line) for line in lines]
    demand([record["offset"] for record in records] == list(range(len(records))), f"offsets are not dense: {lines}")
    return [{name: record.get(name) for name in ("key", "value", "headers")} for record in records]


def demand_readable(cluster: Cluster) -> None:
    """What scripts, monitoring and the next start of the broker read."""
    line = cluster.cli("consume", TOPIC, "--offset", "2", "--until-end", "-f", "%p %o %T\\n").stdout
    demand_digits(line, r"0 2 [0-9]{13}\n", "partition, offset and time of a record")
    demand(cluster.partitions(TOPIC)[0]["highWatermark"] in (3, "3"), "the end of the log is not 3")
    cluster.json("cluster", "health")
    with urllib.request.urlopen(f"http://127.0.0.1:{cluster.http[1]}/metrics", timeout=10) as answer:
        for sample in answer.read().decode().splitlines():
            if not sample.startswith("#"):
                demand_digits(sample.rsplit(" ", 1)[1], r"[-+0-9.E]+|NaN|[-+]Inf", f"the metric {sample.split('{')[0]}")
    names = [str(path.relative_to(cluster.directory)) for path in cluster.directory.rglob("*")]
    demand(all(name.isascii() for name in names), f"names of files: {[name for name in names if not name.isascii()]}")


def one(cluster: Cluster, language: str) -> None:
    cluster.start()
    cluster.wait_ready()
    demand_language(cluster, language)
    cluster.cli("topics", "create", TOPIC, "--config", "retention.time=7d")
    with tempfile.TemporaryFile("w+", encoding="utf-8") as source:
        source.writelines(json.dumps(record, ensure_ascii=False) + "\n" for record in RECORDS[:2])
        source.seek(0)
        cluster.cli("produce", TOPIC, "--from-json", "--compression", "gzip", stdin=source)
    last = RECORDS[2]
    with tempfile.TemporaryFile("w+", encoding="utf-8") as source:
        source.write(last["value"] + "\n")
        source.seek(0)
        cluster.cli("produce", TOPIC, "-k", last["key"], "-H", "n=1", stdin=source)
    demand(read(cluster) == RECORDS, f"read {read(cluster)}")
    demand_readable(cluster)
    cluster.terminate(1)
    cluster.start()
    cluster.wait_ready()
    demand(read(cluster) == RECORDS, f"after a restart {read(cluster)}")


def locales(cluster: Cluster, _args: argparse.Namespace) -> str:
    """One broker for each language, all at once."""
    problems: list[str] = []

    def run(name: str, language: str) -> None:
        environment = {**os.environ, "LC_ALL": name}
        mine = Cluster(pathlib.Path(cluster.directory) / name, count=1, environment=environment)
        try:
            one(mine, language)
        except (Failed, OSError, KeyError, ValueError) as problem:
            problems.append(f"{name}: {problem}")
        finally:
            mine.stop()

    threads = [threading.Thread(target=run, args=each) for each in LANGUAGES.items()]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    demand(not problems, "; ".join(problems))
    return f"records and figures are the same in {', '.join(LANGUAGES)}, also after a restart"
