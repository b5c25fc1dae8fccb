# SPDX-License-Identifier: Apache-2.0
"""Builds examples/spring from the unpacked archive, and replaces two copies of it under load while a broker is killed."""

import argparse
import concurrent.futures
import http.client
import itertools
import json
import pathlib
import shutil
import subprocess
import threading
import urllib.request

from cluster import ALMADIA, QUICK_COMPILER, Cluster, demand, free_ports, wait_until
from json_api import JsonApi
from workers import demand_each_once

SECONDS_MAX = 180
ORDERS_PER_STEP = 50
ORDER_INTERVAL_SECONDS = 0.02
ACCEPTED = 202
# The service answers with these if its transaction has failed, or has no known outcome.
NOT_STORED, UNKNOWN = 503, 504


def third_party_repository(directory: pathlib.Path) -> pathlib.Path:
    """Links to all of the user's local Maven repository except Almadia, which must come from the archive."""
    source = pathlib.Path.home() / ".m2/repository"
    (directory / "dev").mkdir(parents=True)
    for entry in *source.glob("*"), *source.glob("dev/*"):
        if (name := entry.relative_to(source).as_posix()) not in ("dev", "dev/almadia"):
            (directory / name).symlink_to(entry)
    return directory


def build(work: pathlib.Path) -> pathlib.Path:
    home = pathlib.Path(ALMADIA).resolve().parents[1]
    demand((home / "maven").is_dir(), "set ALMADIA to bin/almadia of an unpacked archive, such as target/distribution")
    project = shutil.copytree(home / "examples/spring", work / "service", ignore=shutil.ignore_patterns("target"))
    command = ["mvn", "-B", "-ntp", "package", f"-Dalmadia.home={home}", f"-Dmaven.repo.local={work / 'repository'}",
               f"-Dmaven.repo.local.tail={third_party_repository(work / 'third-party')}"]
    done = subprocess.run(command, cwd=project, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=1200, check=False)
    demand(done.returncode == 0 and "Tests run: 1, Failures: 0" in done.stdout, f"the build failed:\n{done.stdout[-4000:]}{done.stderr}")
    return project / "target/orders.jar"


def body_of(order: str) -> bytes:
    return json.dumps({"id": order, "item": "tea", "quantity": 2, "priceCents": 250}).encode()


class Copy:
    """One process of the service."""

    def __init__(self, cluster: Cluster, jar: pathlib.Path) -> None:
        self.port, = free_ports(1)
        self.log = cluster.directory / f"service-{self.port}.log"
        command = ["java", QUICK_COMPILER, "-XX:+UseSerialGC", "-Xmx256m", "-jar", str(jar), f"--almadia.servers={cluster.servers()}",
                   "--server.address=127.0.0.1", f"--server.port={self.port}"]
        with self.log.open("wb") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        cluster.helpers.append(self.process)

    def await_health(self) -> None:
        def is_up() -> bool:
            demand(self.process.poll() is None, f"the service has ended:\n{self.log.read_text()[-3000:]}")
            try:
                with urllib.request.urlopen(f"http://127.0.0.1:{self.port}/actuator/health/almadia", timeout=30) as answer:
                    return len(json.load(answer)["details"]["listeners"]) == 2
            except OSError:
                return False

        wait_until(is_up, f"the service on port {self.port} is healthy", SECONDS_MAX)

    def begin_order(self, order: str, **headers: str) -> http.client.HTTPConnection:
        """Sends a request up to its body."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=SECONDS_MAX)
        connection.putrequest("POST", "/orders")
        for name, value in {"Content-Type": "application/json", "Content-Length": str(len(body_of(order))), **headers}.items():
            connection.putheader(name, value)
        connection.endheaders()
        return connection

    def terminate_during(self, order: str) -> None:
        """The order's request is in flight at the SIGTERM, and its body comes only when the web server is shutting down."""
        connection = self.begin_order(order, Expect="100-continue")
        with connection.sock.makefile("rb") as answer:
            demand(b" 100" in answer.readline() and not answer.readline().strip(), "the service has not begun the request")
        self.process.terminate()
        wait_until(lambda: "Commencing graceful shutdown" in self.log.read_text(), "the web server shuts down", SECONDS_MAX)
        status = finish_order(connection, order)
        demand(status == ACCEPTED, f"a request in flight at the SIGTERM got {status}")
        code = self.process.wait(SECONDS_MAX)
        demand(code == 143, f"the service ended with {code} after SIGTERM")


def finish_order(connection: http.client.HTTPConnection, order: str) -> int:
    try:
        connection.send(body_of(order))
        return connection.getresponse().status
    finally:
        connection.close()


class Load:
    """Sends orders to the copies in turn, as a load balancer does."""

    def __init__(self, copies: list[Copy], executor: concurrent.futures.Executor) -> None:
        self.copies = list(copies)
        self.statuses: dict[str, int] = {}
        self.accepted = 0
        self.stopping = threading.Event()
        # It is held during a request, so a copy that has left the rotation gets none afterwards.
        self.rotation = threading.Lock()
        self.ended = executor.submit(self.run)

    def run(self) -> None:
        for number in itertools.count():
            if self.stopping.wait(ORDER_INTERVAL_SECONDS):
                return
            order = f"order-{number}"
            with self.rotation:
                status = finish_order(self.copies[number % len(self.copies)].begin_order(order), order)
            demand(status in (ACCEPTED, NOT_STORED, UNKNOWN), f"{order} got {status}")
            self.statuses[order] = status
            self.accepted += status == ACCEPTED

    def await_progress(self) -> None:
        goal = self.accepted + ORDERS_PER_STEP
        wait_until(lambda: self.accepted >= goal or self.ended.done(), "the service accepts orders", SECONDS_MAX)
        if self.ended.done():
            self.ended.result()


def deploy(cluster: Cluster, jar: pathlib.Path, load: Load) -> None:
    for number, old in enumerate(list(load.copies)):
        load.await_progress()
        with load.rotation:
            load.copies.remove(old)
        old.terminate_during(f"in-flight-{number}")
        load.statuses[f"in-flight-{number}"] = ACCEPTED
        if number == 0:
            cluster.kill(1)
        new = Copy(cluster, jar)
        new.await_health()
        with load.rotation:
            load.copies.append(new)
    load.await_progress()
    cluster.start(1)
    cluster.wait_healthy()
    load.await_progress()


def check_records(api: JsonApi, load: Load) -> int:
    """Returns the number of stored orders."""
    def orders_in(topic: str) -> list[str]:
        return [json.loads(record["value"])["id" if topic in ("orders", "shipping-jobs") else "order"] for record in api.read(topic)]

    stored = orders_in("orders")
    expected = [order for order, status in load.statuses.items() if status == ACCEPTED or (status == UNKNOWN and order in stored)]
    demand_each_once(expected, stored)
    wait_until(lambda: set(orders_in("shipments")) >= set(stored), "all orders are shipped", SECONDS_MAX)
    # A job that is still open could ship its order again.
    wait_until(lambda: not api.call("QueueService/ListJobs", group="shipping", topic="shipping-jobs").get("jobs"), "no job is open")
    for copy in load.copies:
        copy.process.terminate()
        copy.process.wait(SECONDS_MAX)
    for topic in "reservations", "invoices", "shipping-jobs", "shipments":
        demand_each_once(((topic, order) for order in stored), ((topic, order) for order in orders_in(topic)))
    return len(stored)


def spring_deploy(cluster: Cluster, _: argparse.Namespace) -> str:
    jar = build(cluster.directory)
    cluster.start()
    cluster.wait_healthy()
    # Both start at once, and so compete to create the topics.
    copies = [Copy(cluster, jar), Copy(cluster, jar)]
    for copy in copies:
        copy.await_health()
    with concurrent.futures.ThreadPoolExecutor(1) as executor:
        load = Load(copies, executor)
        try:
            deploy(cluster, jar, load)
        finally:
            load.stopping.set()
        load.ended.result()
    stored = check_records(JsonApi(cluster, 2), load)
    failed = sum(status != ACCEPTED for status in load.statuses.values())
    return f"{stored} orders have one invoice and one shipment each; {failed} requests failed, and none at a SIGTERM"
