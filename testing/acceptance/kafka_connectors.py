# SPDX-License-Identifier: Apache-2.0
"""Debezium and Iceberg's sink run with the recipes of docs/kafka.md, word for word, while a broker is killed."""

import argparse
import contextlib
import json
import os
import pathlib
import shlex
import shutil
import signal
import subprocess
import tempfile
from typing import Any, Iterator

from cluster import demand, free_ports
from kafka_cluster import KafkaCluster, call_json, demand_same, read_topic, run_kcat, wait_for
from kafka_connect import CONNECT_VERSION
from kafka_jars import LOGGER, artifact, compiled, jars, java
from kafka_page import blocks
from secure_start import Terminal

DEBEZIUM_VERSION = "3.7.1.Final"
ICEBERG_VERSION = "1.12.0"
ICEBERG = [*(f"org.apache.iceberg:iceberg-{name}:{ICEBERG_VERSION}" for name in ("kafka-connect", "core", "data", "parquet", "orc")),
           *(f"org.apache.hadoop:hadoop-client-{name}:3.5.0" for name in ("api", "runtime"))]
CHANGES = "shop.public.items"
ROWS = 1_000


class Worker:
    """The page's worker with one plugin."""

    def __init__(self, cluster: KafkaCluster, plugin: str, connector: str) -> None:
        self.terminal, self.connector = Terminal(cluster.directory), connector
        self.address = f"127.0.0.1:{free_ports(1)[0]}"
        self.terminal.environment.update(BROKERS=cluster.bootstrap(), CONNECT=self.address, ALMADIA_SERVER=cluster.servers())
        folder = cluster.directory / "plugins" / connector
        folder.mkdir(parents=True)
        for jar in map(pathlib.Path, plugin.split(os.pathsep)):
            (folder / jar.name).symlink_to(jar)
        # Kafka's scripts are not in its jars.
        main = java(jars(LOGGER, artifact("connect-runtime", CONNECT_VERSION)), "org.apache.kafka.connect.cli.ConnectDistributed")
        script = cluster.directory / "connect-distributed.sh"
        script.write_text(f'#!/bin/sh\nexec {shlex.join(main)} "$@"\n')
        script.chmod(0o755)
        configure, start = blocks("Start Kafka Connect", 2)
        self.type(configure)
        self.program = cluster.spawn("worker", ["bash", "-c", f"exec {start}"], env=self.terminal.environment)
        wait_for(lambda: self.get("health"), "the worker is healthy", self.program, seconds=240)

    def type(self, commands: str) -> None:
        with self.terminal.run("recipe", commands):
            pass

    def get(self, path: str) -> Any:
        """Returns nothing while the worker starts or rebalances."""
        try:
            return call_json(f"http://{self.address}/{path}")
        except OSError:
            return {}

    def has_no_failure(self) -> bool:
        tasks = self.get(f"connectors/{self.connector}/status").get("tasks", [])
        demand(all(task["state"] != "FAILED" for task in tasks), f"a task of {self.connector} failed: {tasks}")
        return True


class Database:
    def __init__(self, programs: pathlib.Path, port: int) -> None:
        self.psql = programs / "psql"
        self.variables = {"PGHOST": "127.0.0.1", "PGPORT": str(port), "PGDATABASE": "postgres", "PGUSER": "shop",
                          "PGPASSWORD": os.urandom(12).hex()}

    def attempt(self, sql: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([str(self.psql), "-XqAt", "-c", sql], env=self.variables, capture_output=True, text=True, timeout=60)

    def run(self, sql: str) -> list[str]:
        done = self.attempt(sql)
        demand(done.returncode == 0, f"{sql}: {done.stderr}")
        return done.stdout.splitlines()

    def insert(self, first: int) -> None:
        self.run(f"insert into items select n, 'new' from generate_series({first}, {first + ROWS - 1}) n")


@contextlib.contextmanager
def postgresql(cluster: KafkaCluster) -> Iterator[Database]:
    """PostgreSQL refuses to run as root. Its own user cannot enter the run's directory, so the data is in /tmp."""
    installed = sorted(pathlib.Path("/usr/lib/postgresql").glob("*/bin/postgres"))
    demand(installed, "no PostgreSQL found (Debian: apt install postgresql)")
    programs = installed[-1].parent
    database = Database(programs, free_ports(1)[0])
    with tempfile.TemporaryDirectory(prefix="almadia-postgresql-", dir="/tmp") as home:
        options: dict[str, Any] = {"cwd": home}
        pathlib.Path(home, "password").write_text(database.variables["PGPASSWORD"])
        if os.geteuid() == 0:
            options.update(user="postgres", group="postgres", extra_groups=[])
            for path in home, f"{home}/password":
                shutil.chown(path, "postgres")
        cluster.spawn("initdb", [programs / "initdb", "--no-sync", "--no-locale", "-E", "UTF8", "-U", "shop", "-A", "scram-sha-256",
                                 "--pwfile", "password", "data"], **options).finish()
        server = cluster.spawn("postgres", [programs / "postgres", "-D", "data", "-h", "127.0.0.1", "-p", database.variables["PGPORT"],
                                            "-k", home, "-c", "wal_level=logical"], **options)
        try:
            wait_for(lambda: database.attempt("select 1").returncode == 0, "PostgreSQL answers", server)
            yield database
        finally:
            # SIGKILL would leave its children and its shared memory behind.
            server.process.send_signal(signal.SIGQUIT)
            server.process.wait(60)


def debezium(cluster: KafkaCluster, _: argparse.Namespace) -> str:
    def events() -> list[Any]:
        """A tombstone is None."""
        return [json.loads(line or "null") for line in read_topic(cluster.bootstrap(), CHANGES, "%s")]

    def await_events(count: int) -> None:
        wait_for(lambda: worker.has_no_failure() and len(events()) >= count, f"the topic has {count} events", worker.program, seconds=240)

    cluster.launch()
    with postgresql(cluster) as database:
        database.run("create table items(id int primary key, name text)")
        database.insert(0)
        worker = Worker(cluster, jars(f"io.debezium:debezium-connector-postgres:{DEBEZIUM_VERSION}"), "shop")
        worker.terminal.environment.update(database.variables)
        worker.type(*blocks("Database to topic", 1))
        wait_for(lambda: worker.has_no_failure() and cluster.leaders(CHANGES), "Connect creates the topic", worker.program)
        await_events(ROWS)
        leader = cluster.leaders(CHANGES)[0]
        database.insert(ROWS)
        cluster.kill(leader)
        database.run("update items set name = 'changed' where id < 500")
        database.run("delete from items where id < 100")
        expected = [*(("r", n) for n in range(ROWS)), *(("c", n) for n in range(ROWS, 2 * ROWS)),
                    *(("u", n) for n in range(500)), *(("d", n) for n in range(100)), *[None] * 100]
        await_events(len(expected))
        found = events()
        demand_same((each and (each["op"], (each["after"] or each["before"])["id"]) for each in found), expected, "the changes")
        table = {(each["after"] or each["before"])["id"]: each["after"] for each in found if each}
        rows = database.run("select id, name from items")
        demand_same((f"{row['id']}|{row['name']}" for row in table.values() if row), rows, "the table that the changes give")
    return f"{len(found)} events, each once, across the kill of a leader; they give the {len(rows)} rows of the database"


def committed_rows(table: pathlib.Path) -> int:
    try:
        version = (table / "metadata/version-hint.text").read_text().strip()
        snapshots = json.loads((table / f"metadata/v{version}.metadata.json").read_text())["snapshots"]
    except FileNotFoundError:
        return 0
    return max((int(each["summary"]["total-records"]) for each in snapshots), default=0)


def iceberg(cluster: KafkaCluster, _: argparse.Namespace) -> str:
    def send(step: int) -> None:
        run_kcat(cluster.bootstrap(), "-P", "-t", "events", "-K:", "-X", "enable.idempotence=true",
                 text="".join(f'{n}:{{"n": {n}}}\n' for n in range(step * ROWS, (step + 1) * ROWS)))

    def await_rows(count: int) -> None:
        wait_for(lambda: worker.has_no_failure() and committed_rows(table) >= count, f"the table has {count} rows", worker.program,
                 seconds=240)

    cluster.launch()
    table, plugin = cluster.directory / "lake/db/events", jars(*ICEBERG)
    worker = Worker(cluster, plugin, "lake")
    worker.type(*blocks("Topic to Iceberg table", 1))
    send(0)
    await_rows(ROWS)
    leader = cluster.leaders("control-iceberg")[0]
    send(1)
    cluster.kill(leader)
    send(2)
    await_rows(3 * ROWS)
    worker.program.kill()
    reader = java(compiled(cluster.directory, plugin, "kafka-programs/IcebergRows.java"), "IcebergRows", table)
    demand_same(cluster.spawn("reader", reader).finish(), map(str, range(3 * ROWS)), "the table")
    return f"the table has each of {3 * ROWS} records once, across the kill of the control topic's leader"
