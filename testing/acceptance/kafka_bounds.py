# SPDX-License-Identifier: Apache-2.0
"""The Kafka port with its real limits: bad frames, huge and unfinished requests, and 10,000 silent connections."""

import argparse
import contextlib
import os
import resource
import socket
import struct
import time
from concurrent.futures import ThreadPoolExecutor

from cluster import Cluster, demand, free_ports, wait_until
from http_port import GROWTH_BYTES_MAX, HEAP, repeating, rpc

CONNECTIONS_MAX = 10_000
REQUEST_BYTES_MAX = 8 << 20
UNFINISHED = 150
METADATA, API_VERSIONS = 3, 18
UNSUPPORTED_VERSION = 35


def frame(api: int, version: int, body: bytes = b"") -> bytes:
    return struct.pack(">ihhih", 10 + len(body), api, version, 7, -1) + body


def all_topics(padding_bytes: int = 0) -> bytes:
    """A Metadata request. Kafka's protocol ignores bytes behind a request."""
    return frame(METADATA, 1, struct.pack(">i", -1) + bytes(padding_bytes))


def connect(port: int) -> socket.socket:
    return socket.create_connection(("127.0.0.1", port), timeout=90)


def ask(client: socket.socket, request: bytes) -> bytes:
    """The response; empty if the broker closes the connection."""
    with contextlib.suppress(ConnectionError), client.makefile("rb") as reader:
        client.sendall(request)
        return reader.read(int.from_bytes(reader.read(4), "big"))
    return b""


def ask_once(port: int, request: bytes) -> bytes:
    with connect(port) as client:
        return ask(client, request)


def bad_requests(port: int) -> None:
    for name, request in {
            "a request of 2 GiB": struct.pack(">i", 2**31 - 1) + bytes(16 << 20),
            "a negative length": struct.pack(">i", -1),
            "an empty frame": bytes(4),
            "HTTP": b"GET / HTTP/1.1\r\n\r\n",
            "an unknown API": frame(9_999, 0),
            "an unknown version": frame(METADATA, 99),
            "a missing body": frame(METADATA, 1),
            "an array of 2^31 topics": frame(METADATA, 1, struct.pack(">i", 2**31 - 1))}.items():
        for _ in range(10):
            demand(not ask_once(port, request), f"{name} was answered")
    # A client would send it again after a disconnect, so a well-formed request gets a short response.
    for _ in range(10):
        response = ask_once(port, frame(METADATA, 1, struct.pack(">i", 1_000_000) + bytes(2_000_000)))
        demand(0 < len(response) < 100, f"a million empty names got {len(response)} bytes")
    response = ask_once(port, frame(API_VERSIONS, 99))
    demand(response.startswith(struct.pack(">ihih", 7, UNSUPPORTED_VERSION, 1, API_VERSIONS)), f"ApiVersions v99 got {response.hex()}")


def share_of(files: int) -> int:
    """The port's connections at this limit of open files, as in FileBudget: 10,000 at the documented 65,536."""
    return min(CONNECTIONS_MAX, (files - 2 * min(2_048, files // 6) - 2 * (files // 32) - min(2_000, files // 6)) // 2)


def silent_connections(cluster: Cluster, port: int, limit: int) -> None:
    with contextlib.ExitStack() as clients:
        for number in range(CONNECTIONS_MAX + 200):
            client = clients.enter_context(connect(port))
            if number % 2:
                client.sendall(struct.pack(">i", REQUEST_BYTES_MAX))
        wait_until(lambda: cluster.metric(1, "almadia_kafka_connections") == limit, "the port is at its limit")
        demand(ask_once(port, all_topics(1 << 20)), "silent connections locked a new client out")


def large_requests(cluster: Cluster, port: int) -> None:
    """Together they are more than twice the heap."""
    request = all_topics(REQUEST_BYTES_MAX - 100)
    unfinished = request[:-1]

    def stall(client: socket.socket) -> None:
        with contextlib.suppress(ConnectionError):
            client.sendall(unfinished)

    with contextlib.ExitStack() as stack, ThreadPoolExecutor(UNFINISHED) as pool:
        answered = sum(map(bool, pool.map(lambda _: ask_once(port, request), range(UNFINISHED))))
        demand(answered == UNFINISHED, f"only {answered} of {UNFINISHED} large requests were answered")
        list(pool.map(stall, [stack.enter_context(connect(port)) for _ in range(UNFINISHED)]))
        wait_until(lambda: ask_once(port, request), "a large request is served beside unfinished ones", 30)
    wait_until(lambda: cluster.metric(1, "almadia_kafka_held_bytes") == 0, "all memory is returned", 30)


def kafka_bounds(cluster: Cluster, _: argparse.Namespace) -> str:
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    demand(files_max >= 2 * CONNECTIONS_MAX, f"this scenario needs `ulimit -Hn` of {2 * CONNECTIONS_MAX}")
    resource.setrlimit(resource.RLIMIT_NOFILE, (2 * CONNECTIONS_MAX, files_max))
    port = free_ports(1)[0]
    cluster.environments[1] = {**os.environ, "ALMADIA_HEAP_OPTS": HEAP, "ALMADIA_KAFKA_LISTEN": f"127.0.0.1:{port}"}
    cluster.start()
    cluster.wait_ready()
    rpc(cluster.http[1], "TopicService/CreateTopic", {"topic": {"topic": "orders", "partitions": 3}})
    waits: list[float] = []
    memory = [cluster.rss_bytes(1)]

    with connect(port) as bystander:
        def probe() -> None:
            began = time.monotonic()
            demand(b"orders" in ask(bystander, all_topics()), "the well-behaved client lost its connection")
            waits.append(time.monotonic() - began)
            memory.append(cluster.rss_bytes(1))

        probe()
        with repeating(probe, 0.05):
            bad_requests(port)
            silent_connections(cluster, port, share_of(files_max))
            large_requests(cluster, port)
        cluster.terminate(1)
    growth = max(memory) - memory[0]
    demand(growth < GROWTH_BYTES_MAX, f"the broker grew by {growth >> 20} MiB")
    demand(" ERROR " not in (cluster.directory / "broker-1.log").read_text(), "the broker logged an error")
    return (f"beside bad frames, {CONNECTIONS_MAX:,} silent connections and {UNFINISHED} unfinished requests of 8 MiB, all {len(waits)} "
            f"requests of another client were answered, the slowest in {max(waits) * 1000:.0f} ms; "
            f"the broker grew by {growth >> 20} MiB beside a heap of 512 MiB")
