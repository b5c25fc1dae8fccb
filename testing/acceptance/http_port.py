# SPDX-License-Identifier: Apache-2.0
"""The HTTP port with its real limits: stuck clients, then a drain, a stop and a kill under streams and writes."""

import argparse
import contextlib
import http.client
import json
import os
import resource
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Callable, Iterator

from cluster import Cluster, demand, wait_until

JSON = {"content-type": "application/json"}
HALF_SENT = 1_100
STOPPED_STREAMS = 150
UNREAD_FETCHES = 100
LARGE_RECORDS = 200
LARGE_BYTES = 100_000
# The stuck clients ask for more than 3 GiB. The heap is that of the Compose file, and a broker that exhausts it exits.
HEAP = "-Xms512m -Xmx512m"
# The heap is resident from the start, so this bounds the network buffers.
GROWTH_BYTES_MAX = 400 << 20


def connect(port: int) -> contextlib.closing[http.client.HTTPConnection]:
    return contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60))


def call(port: int, path: str, body: str | None = None, headers: dict[str, str] | None = None) -> tuple[int, str]:
    with connect(port) as connection:
        connection.request("GET" if body is None else "POST", path, body, headers or {})
        response = connection.getresponse()
        return response.status, response.read().decode()


def rpc(port: int, method: str, request: dict[str, object]) -> None:
    status, text = call(port, f"/almadia.v1.{method}", json.dumps(request), JSON)
    demand(status == 200, f"{method}: {status} {text}")


@contextlib.contextmanager
def repeating(step: Callable[[], None], pause_seconds: float) -> Iterator[None]:
    """Repeats a step in the background, and raises its failure at the end."""
    done = threading.Event()

    def run() -> None:
        while not done.wait(pause_seconds):
            step()

    with ThreadPoolExecutor(1) as pool:
        running = pool.submit(run)
        try:
            yield
        finally:
            done.set()
            running.result()


def stuck_clients(cluster: Cluster) -> str:
    port = cluster.http[1]
    records = "/v1/topics/large/records"
    rpc(port, "TopicService/CreateTopic", {"topic": {"topic": "large", "partitions": 1}})
    for _ in range(LARGE_RECORDS):
        demand(call(port, records, "x" * LARGE_BYTES)[0] == 200, "a write failed")
    waits: list[float] = []
    memory = [cluster.rss_bytes(1)]

    def probe() -> None:
        began = time.monotonic()
        demand(call(port, "/health/live")[0] == 200, "health failed")
        waits.append(time.monotonic() - began)
        memory.append(cluster.rss_bytes(1))

    fetch = '/almadia.v1.ConsumerService/Fetch?message={"topic":"large","maxBytes":3500000}'
    requests = ([f"GET {records}?follow HTTP/1.1\r\n\r\n"] * STOPPED_STREAMS
                + [f"GET {fetch} HTTP/1.1\r\n\r\n" * 2] * UNREAD_FETCHES
                + ["GET /health/live HTTP/1.1\r\n\r\n" * 1_000] * 5
                + ["GET /health/live HT", f"POST {records} HTTP/1.1\r\ncontent-length: 4000000\r\n\r\nx"] * (HALF_SENT // 2))
    with repeating(probe, 0.05), contextlib.ExitStack() as clients:
        for request in requests:
            client = clients.enter_context(socket.socket())
            client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            client.connect(("127.0.0.1", port))
            client.sendall(request.encode())
        demand(call(port, "/metrics")[0] == 200, "metrics failed")
        demand(call(port, "/almadia.v1.TopicService/GetTopic", "[" * 1_000_000, JSON)[0] == 400, "nested JSON was taken")
        for _ in range(2):
            status, text = call(port, records)
            demand(text.count('"value"') == LARGE_RECORDS, f"a reader beside the stuck ones got {status} {text[-300:]}")
    growth = max(memory) - memory[0]
    demand(growth < GROWTH_BYTES_MAX, f"the broker grew by {growth >> 20} MiB")
    return (f"beside {len(requests)} stuck connections all {len(waits)} health checks answered, the slowest in "
            f"{max(waits) * 1000:.0f} ms, and the broker grew by {growth >> 20} MiB beside a heap of 512 MiB")


class Webhook:
    """Writes numbered records with an Idempotency-Key, and goes to the next broker after a failure."""

    def __init__(self, ports: list[int]) -> None:
        self.ports = list(ports)
        self.stored = 0
        self.failures: list[str] = []

    def write(self) -> None:
        number = str(self.stored)
        try:
            status, text = call(self.ports[0], "/v1/topics/events/records", number, {"idempotency-key": number})
        except (OSError, http.client.HTTPException) as error:
            status, text = 0, repr(error)
        if status == 200:
            self.stored += 1
        else:
            self.failures.append(text)
            self.ports.append(self.ports.pop(0))


class Browser:
    """Follows server-sent events as EventSource does, behind a load balancer."""

    def __init__(self, ports: list[int]) -> None:
        self.ports = list(ports)
        self.last_id = ""
        self.values: list[int] = []
        self.errors: list[str] = []
        self.leaving = False

    def follow(self) -> None:
        with contextlib.suppress(OSError, http.client.HTTPException), connect(self.ports[0]) as connection:
            connection.request("GET", "/v1/topics/events/records?from=end&follow",
                               headers={"accept": "text/event-stream", "last-event-id": self.last_id})
            response = connection.getresponse()
            demand(response.status == 200, f"status {response.status} would end an EventSource")
            event: dict[str, str] = {}
            while not self.leaving and (line := response.readline().decode()):
                if line == "\n":
                    self.dispatch(event)
                    event = {}
                else:
                    name, _, value = line.rstrip("\n").partition(": ")
                    event[name] = value
        self.ports.append(self.ports.pop(0))

    def dispatch(self, event: dict[str, str]) -> None:
        self.last_id = event.get("id", self.last_id)
        if "event" in event:
            self.errors.append(event["data"])
        elif "data" in event:
            self.values.append(int(json.loads(event["data"])["value"]))


def broker_changes(cluster: Cluster) -> str:
    ports = list(cluster.http.values())
    rpc(ports[0], "TopicService/CreateTopic", {"topic": {"topic": "events", "partitions": 6, "config": {"dedupWindowMs": 600_000}}})
    webhook, browser = Webhook(ports), Browser(ports)

    def flow() -> None:
        wanted = set(range(webhook.stored + 30))
        wait_until(lambda: wanted <= set(browser.values), "every stored record has reached the browser", 60)

    with repeating(browser.follow, 0.1), contextlib.ExitStack() as running:
        running.callback(setattr, browser, "leaving", True)
        wait_until(lambda: browser.last_id, "the browser has a position")
        with repeating(webhook.write, 0.005):
            flow()
            rpc(ports[0], "ClusterService/DrainBroker", {"brokerId": 1})
            flow()
            demand(not browser.errors and not webhook.failures, f"the drain failed {browser.errors} {webhook.failures}")
            cluster.terminate(1)
            flow()
            demand(len(browser.errors) == 1 and "BROKER_STOPPING" in browser.errors[0], f"the stop ended the stream with {browser.errors}")
            unknown = [text for text in webhook.failures if "BROKER_STOPPING" not in text and "ConnectionRefused" not in text]
            demand(not unknown, f"the stop left the outcome of a write unknown: {unknown}")
            cluster.start(1)
            cluster.wait_ready(1)
            cluster.kill(2)
            flow()
            browser.leaving = True
        webhook.write()  # wakes the browser
    demand(len(browser.values) == len(set(browser.values)), "a record arrived twice")
    return f"{len(browser.values)} records arrived once each through a drain, a stop and a kill"


def http_port(cluster: Cluster, _: argparse.Namespace) -> str:
    files, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(files, 2 * HALF_SENT), files_max))
    cluster.environment = {**os.environ, "ALMADIA_HEAP_OPTS": HEAP}
    cluster.start()
    cluster.wait_ready()
    return f"{stuck_clients(cluster)}; {broker_changes(cluster)}"
