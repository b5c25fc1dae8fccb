# SPDX-License-Identifier: Apache-2.0
"""A team's clients for the three ports of broker 1. Unlike libraries, they never retry, and can stop in the middle of a message."""

import contextlib
import http.client
import json
import re
import socket
import ssl
import struct
import threading
import time
import urllib.parse
from typing import Any

from cluster import Failed, demand
from kafka_bounds import ask, frame
from kafka_cluster import KafkaCluster

TIMEOUT_SECONDS = 60
DATA, HEADERS, RST_STREAM, SETTINGS, PING, WINDOW_UPDATE = 0, 1, 3, 4, 6, 8
END_STREAM, ACK, END_HEADERS = 1, 1, 4
INITIAL_WINDOW_SIZE = 4
PRODUCE, FETCH, SASL_HANDSHAKE, SASL_AUTHENTICATE = 0, 1, 17, 36


class Refusal(Failed):
    """A broker has refused a request, or a part of it."""

    # Only calls over HTTP have one.
    reason = ""


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def field(number: int, value: int | str | bytes) -> bytes:
    """One field of a Protobuf message."""
    if isinstance(value, int):
        return varint(number << 3) + varint(value)
    data = value.encode() if isinstance(value, str) else value
    return varint(number << 3 | 2) + varint(len(data)) + data


def kafka_string(text: str) -> bytes:
    return struct.pack(">h", len(text)) + text.encode()


def kafka_fetch(topic: str, bytes_max: int) -> bytes:
    """Version 4, from offset 0. It waits up to 30 s."""
    partitions = struct.pack(">iiqi", 1, 0, 0, bytes_max)
    return frame(FETCH, 4, struct.pack(">iiiibi", -1, 30_000, 1, bytes_max, 0, 1) + kafka_string(topic) + partitions)


def kafka_produce(topic: str, batch: bytes) -> bytes:
    """Version 3, to partition 0, with acks=all."""
    return frame(PRODUCE, 3, struct.pack(">hhii", -1, -1, 30_000, 1) + kafka_string(topic) + struct.pack(">iii", 1, 0, len(batch)) + batch)


class Team:
    """An API key, or no token in a cluster without security. Any thread may call it, and gets an HTTP connection of its own."""

    def __init__(self, cluster: KafkaCluster, name: str, token: str, partitions: int) -> None:
        self.cluster, self.name, self.token, self.partitions = cluster, name, token, partitions
        self.tls, self.http2 = (ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT) for _ in range(2))
        for context in (self.tls, self.http2) if token else ():
            context.load_verify_locations(cluster.directory / "certs/admin/ca.crt")
        self.http2.set_alpn_protocols(["h2"])
        self.login = {"authorization": f"Bearer {token}"} if token else {}
        self.local = threading.local()

    def call(self, method: str, **fields: object) -> Any:
        """Calls SERVICE/METHOD over HTTP."""
        # The broker closes a connection that is idle for two minutes.
        if time.monotonic() > getattr(self.local, "renewal", 0):
            self.local.renewal = time.monotonic() + 60
            address = f"127.0.0.1:{self.cluster.http[1]}"
            self.local.link = (http.client.HTTPSConnection(address, timeout=TIMEOUT_SECONDS, context=self.tls) if self.token
                               else http.client.HTTPConnection(address, timeout=TIMEOUT_SECONDS))
        headers = {**self.login, "content-type": "application/json"}
        try:
            self.local.link.request("POST", f"/almadia.v1.{method}", json.dumps(fields).encode(), headers)
            response = self.local.link.getresponse()
            answer = json.load(response)
        except (OSError, http.client.HTTPException) as problem:
            self.local.link.close()
            raise Failed(f"{method} of {self.name}: {problem!r}") from None
        for failure in [answer] if response.status != 200 else [each["failure"] for each in answer.get("results", ()) if "failure" in each]:
            refusal = Refusal(f"{method} of {self.name}: {failure['message']}")
            refusal.reason = next((detail["debug"] for detail in failure.get("details", ())), failure).get("reason", "")
            raise refusal
        return answer

    def connect(self, port: int, tls: ssl.SSLContext) -> socket.socket:
        link = socket.socket()
        link.settimeout(TIMEOUT_SECONDS)
        # With the large segments of loopback, the kernel would buffer megabytes of an unread response.
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1_400)
        link.connect(("127.0.0.1", port))
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return tls.wrap_socket(link, server_hostname="127.0.0.1") if self.token else link

    def kafka(self) -> socket.socket:
        link, login = self.connect(self.cluster.kafka[1], self.tls), f"\0{self.name}\0{self.token}".encode()
        for request in frame(SASL_HANDSHAKE, 1, kafka_string("PLAIN")), frame(SASL_AUTHENTICATE, 1, struct.pack(">i", len(login)) + login):
            demand(ask(link, request)[4:6] == bytes(2), f"{self.name} cannot log in on the Kafka port")
        return link

    def http_request(self, method: str, body: bytes) -> bytes:
        return (f"POST /almadia.v1.{method} HTTP/1.1\r\nhost: 127.0.0.1\r\nauthorization: Bearer {self.token}\r\n"
                f"content-type: application/proto\r\ncontent-length: {len(body)}\r\n\r\n").encode() + body


class Grpc:
    """One HTTP/2 connection, for one thread. Unless it `reads`, it grants no window, so responses stay in the broker."""

    def __init__(self, team: Team, reads: bool) -> None:
        self.team, self.link = team, team.connect(team.cluster.public[1], team.http2)
        self.unparsed = b""
        self.stream = -1
        self.initial_window = 65_535
        # What may be sent on the connection (0), and on each open stream beyond its initial window.
        self.windows = {0: 65_535}
        self.link.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        self.send(SETTINGS, 0, 0, struct.pack(">HI", INITIAL_WINDOW_SIZE, reads << 30))
        self.send(WINDOW_UPDATE, 0, 0, struct.pack(">I", 1 << 30))

    def send(self, kind: int, flags: int, stream: int, payload: bytes) -> None:
        self.link.sendall(struct.pack(">IBBI", len(payload), kind, flags, stream)[1:] + payload)

    def receive(self) -> bytes:
        """Handles one frame, and returns its data."""
        while len(self.unparsed) < (end := 9 + int.from_bytes(self.unparsed[:3], "big")):
            if not (more := self.link.recv(1 << 16)):
                raise ConnectionError("the broker closed a gRPC connection")
            self.unparsed += more
        kind, flags, stream = struct.unpack_from(">BBI", self.unparsed, 3)
        payload, self.unparsed = self.unparsed[9:end], self.unparsed[end:]
        self.handle(kind, flags, stream, payload)
        return payload if kind == DATA else b""

    def handle(self, kind: int, flags: int, stream: int, payload: bytes) -> None:
        if kind == SETTINGS and not flags:
            settings = {key: value for key, value in struct.iter_unpack(">HI", payload)}
            self.initial_window = settings.get(INITIAL_WINDOW_SIZE, self.initial_window)
            self.send(SETTINGS, ACK, 0, b"")
        elif kind == PING and not flags:
            self.send(PING, ACK, 0, payload)
        elif kind == WINDOW_UPDATE and stream in self.windows:
            self.windows[stream] += int.from_bytes(payload, "big")
        elif kind == RST_STREAM or (kind == HEADERS and flags & END_STREAM):
            self.windows.pop(stream, None)
            # Netty leaves short headers uncompressed, and only an error's message has spaces.
            if message := re.search(rb"[A-Z]?[a-z]+ [ -~]{20,}", payload):
                raise Refusal(urllib.parse.unquote(message[0].decode()).split("@")[0])

    def open(self, method: str) -> int:
        """Returns the stream of a new call."""
        self.stream += 2
        self.windows[self.stream] = 0
        headers = {":method": "POST", ":scheme": "https" if self.team.token else "http", ":path": f"/almadia.v1.{method}",
                   ":authority": "127.0.0.1", "te": "trailers", "content-type": "application/grpc", **self.team.login}
        self.send(HEADERS, END_HEADERS, self.stream, "".join(f"\0{len(k):c}{k}{len(v):c}{v}" for k, v in headers.items()).encode())
        return self.stream

    def write(self, stream: int, message: bytes, ends: bool, missing_bytes: int = 0) -> None:
        rest = memoryview(struct.pack(">BI", 0, len(message) + missing_bytes) + message)
        while rest and stream in self.windows:
            if (size := min(len(rest), 16_384, self.windows[0], self.initial_window + self.windows[stream])) <= 0:
                self.receive()
                continue
            self.send(DATA, END_STREAM if ends and size == len(rest) else 0, stream, bytes(rest[:size]))
            rest = rest[size:]
            self.windows[0] -= size
            self.windows[stream] -= size

    def start(self, method: str, message: bytes, finishes: bool = True) -> int:
        self.write(self.open(method), message, finishes, missing_bytes=not finishes)
        return self.stream

    def call(self, method: str, message: bytes) -> bytes:
        self.start(method, message)
        response = b""
        while self.stream in self.windows:
            response += self.receive()
        demand(response, f"{method} of {self.team.name} failed over gRPC")
        return response

    def poll(self) -> None:
        """Raises a refusal if one has arrived."""
        self.link.setblocking(False)
        with contextlib.suppress(ssl.SSLWantReadError):
            while True:
                self.receive()
