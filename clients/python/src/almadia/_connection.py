# SPDX-License-Identifier: Apache-2.0
"""Calls and streams to any broker that answers."""

import collections
import ipaddress
import logging
import math
import queue
import random
import re
import threading
import time
from typing import Any, Callable, Iterable, TypeVar

import grpc
from google.protobuf.message import Message

from . import _process, errors
from ._addresses import CHECK_SECONDS, Addresses
from ._ledger import Ledger
from ._rules import Rules
from ._steps import Signal, Steps, Wait, run
from ._version import GET_SERVER_INFO, VersionCheck
from .errors import AlmadiaError
from .v1.cluster_service_pb2 import GetServerInfoResponse

M = TypeVar("M", bound=Message)

LOG = logging.getLogger("almadia")
MESSAGE_BYTES_MAX = 16 << 20
# The limit of brokers. gRPC's own error for long headers does not name the token.
TOKEN_CHARS_MAX = 64 << 10
# Brokers wait up to 5 s for a leader, and a commit up to 5 s more for its partitions.
ATTEMPT_SECONDS = 15.0
# A longer wait for a broker is logged.
SLOW_SECONDS = 5.0
REMINDER_SECONDS = 60.0
# The lowest max-calls-per-connection that a broker takes.
CALL_LIMIT_MIN = 10
SETTINGS_ADVICE = "check that a broker runs, that its gRPC port (9400 by default) is at this address, and that both sides agree on TLS"
OPTIONS = [("grpc.keepalive_time_ms", 10_000), ("grpc.keepalive_timeout_ms", 5_000), ("grpc.http2.ping_timeout_ms", 5_000),
           ("grpc.http2.max_pings_without_data", 0), ("grpc.max_receive_message_length", MESSAGE_BYTES_MAX),
           ("grpc.min_reconnect_backoff_ms", 5_000), ("grpc.max_reconnect_backoff_ms", 1_000), ("grpc.enable_retries", 0),
           ("grpc.use_local_subchannel_pool", 1), ("grpc.primary_user_agent", "almadia-python")]


def pause_after(failures: int, error: AlmadiaError) -> float:
    return max(error.retry_after, min(1.0, 0.02 * 2.0 ** min(failures, 6)) * random.uniform(0.5, 1))


def is_loopback(server: str) -> bool:
    host = server.rpartition(":")[0].rpartition("/")[2].strip("[]").lower()
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host.rstrip(".").rpartition(".")[2] == "localhost"


class Outage:
    """Logs that something waits for a broker: once it has for `quiet_seconds`, then each minute, and at the end."""

    def __init__(self, subject: str, quiet_seconds: float = 0) -> None:
        self._subject, self._quiet_seconds = subject, quiet_seconds
        self.start_time: float | None = None
        self._log_time = -math.inf

    def note(self, cause: object, since: float | None = None) -> None:
        now = time.monotonic()
        if self.start_time is None:
            self.start_time = since or now
        if now >= max(self.start_time + self._quiet_seconds, self._log_time + REMINDER_SECONDS):
            self._log_time, seconds = now, now - self.start_time
            LOG.warning("%s %s, and keeps trying: %s", self._subject,
                        f"has waited {seconds:.0f} s for a broker" if seconds >= 1 else "waits for a broker", cause)

    def end(self) -> None:
        if self.start_time is not None:
            if self._log_time > -math.inf:
                LOG.warning("%s goes on after %.0f s", self._subject, time.monotonic() - self.start_time)
            self.start_time, self._log_time = None, -math.inf


class Connection:
    """Any thread. The lock of `_process` guards it."""

    def __init__(self, servers: Iterable[str], tls: grpc.ChannelCredentials | None, token: Callable[[], str] | None,
                 timeout: float) -> None:
        self.timeout = timeout
        self.children: set[Any] = set()
        """The producers, readers, consumers and workers that are not closed."""
        self.epochs: dict[str, int] = {}
        """The transactional producers that this client has taken over."""
        self.addresses, self.rules, self.ledger = Addresses(servers, self._probe), Rules(self), Ledger()
        self.version_check = VersionCheck(self.error_of)
        self._tls, self._token = tls, token
        self._channels: dict[str, grpc.Channel] = {}
        self.calls: dict[object, Any] = {}
        """The open calls and streams, by their owners."""
        self._probes: set[object] = set()
        """gRPC cancels a call that nobody holds."""
        self._last_headers: list[tuple[str, str]] = []
        """A probe begins under the lock, where the program's token function must not run."""
        self.is_closed = False
        self._has_connected = False
        """Whether any connection has worked, which shows that the addresses and the TLS settings fit."""
        self._slow_log_time = -math.inf

    def begin(self, owner: object) -> tuple[str, grpc.Channel]:
        """Chooses the broker of a call. The owner removes itself from `calls` when the call has ended."""
        with _process.lock:
            if self.is_closed:
                raise ValueError("the client is closed")
            _process.prepare_call()
            server = self.addresses.choose()
            channel, self.calls[owner] = self._channel_to(server), None
        return server, channel

    @property
    def server(self) -> str:
        return self.addresses.present

    @property
    def check_seconds(self) -> float:
        """How long a broker may take to tell its version."""
        return min(ATTEMPT_SECONDS, self.timeout)

    def _channel_to(self, server: str) -> grpc.Channel:
        if server not in self._channels:
            options = OPTIONS + [("grpc.enable_http_proxy", 0)] * is_loopback(server)
            self._channels[server] = (grpc.secure_channel(server, self._tls, options) if self._tls
                                      else grpc.insecure_channel(server, options))
            _process.add_connection(self)
        return self._channels[server]

    def _probe(self, server: str, answered: Callable[[str], None]) -> None:
        """It is not among `calls`, so a fork may cancel it."""
        def end(call: Any) -> None:
            self._probes.discard(call)
            if call.code() == grpc.StatusCode.OK:
                answered(GetServerInfoResponse.FromString(call.result()).cluster_id)

        if not self.is_closed:
            ask = self._channel_to(server).unary_unary(GET_SERVER_INFO)
            self._probes.add(call := ask.future(b"", CHECK_SECONDS, self._last_headers))
            call.add_done_callback(end)

    def is_listening(self) -> bool:
        """Whether a reader, consumer or worker runs."""
        return any(child._is_listening() for child in list(self.children) if child not in _process.producers)

    def maybe_disconnect(self) -> bool:
        """Before a fork: closes the channels unless a call is open. The next call connects again."""
        if self.calls:
            return False
        while self._channels:
            self._channels.popitem()[1].close()
        return True

    def _leave_parent(self) -> object:
        """In a forked child: forgets what is the parent's. Returns what must not be freed."""
        inherited = self._channels, self.calls, self._probes, self.version_check.pending
        self._channels, self.calls, self._probes, self.version_check.pending = {}, {}, set(), {}
        for child in self.children - _process.producers:
            child._leave_parent()
        return inherited

    def headers(self) -> list[tuple[str, str]]:
        if self._token is None:
            return []
        token = self._token().strip().removeprefix("\ufeff").removeprefix("Bearer ")
        if not re.fullmatch("[!-~]+", token):  # gRPC's own error would show the secret.
            raise ValueError("the token is empty, or has spaces or characters outside ASCII")
        if len(token) > TOKEN_CHARS_MAX:
            raise ValueError(f"the token has more than {TOKEN_CHARS_MAX} characters; let the issuer put fewer claims or groups into it")
        self._last_headers = headers = [("authorization", f"Bearer {token}")]
        return headers

    def learn(self, teller: str, servers: Iterable[str]) -> None:
        """Notes the addresses that a broker has named."""
        with _process.lock:
            self.addresses.learn(teller, servers)

    def answered(self, server: str) -> None:
        self._has_connected = True
        self.addresses.answered(server)

    def error_of(self, call: grpc.Call, server: str) -> AlmadiaError:
        """The error of a failed call. It doubts the settings only if the client cannot connect, and never could."""
        error = errors.of_call(call, server)
        # A call that times out or is cancelled may still have waited for its connection.
        if error.reason or (error.code, error.outcome) == ("UNAVAILABLE", "UNKNOWN"):
            self._has_connected = True
        if self._has_connected or error.outcome == "UNKNOWN":
            return error
        return errors.make(error.message, error.code, advice=SETTINGS_ADVICE).with_outcome(False)

    def leave(self, server: str) -> None:
        """Later calls go to the next broker, unless they have left this one already."""
        with _process.lock:
            self.addresses.leave(server)

    def call(self, method: str, request: Message, answer: type[M], timeout: float | None = None, *, wait: float = 0, is_quiet: bool = False,
             may_retry: Callable[[AlmadiaError, int], bool] = lambda error, failures: error.is_temporary) -> Steps[M]:
        """Repeats the request until it is answered. The error's outcome covers all attempts.

        A long poll gets `wait` more seconds. A quiet call does not log that it is slow, and can be one of `Operations`.
        """
        start, failures, is_in_doubt = time.monotonic(), 0, False
        deadline, slow_time = start + (timeout or self.timeout) + wait, math.inf if is_quiet else start + SLOW_SECONDS + wait
        data, owner, error = request.SerializeToString(), object(), None
        while True:
            seconds, headers = min(ATTEMPT_SECONDS + wait, max(0.1, deadline - time.monotonic())), self.headers()
            # The version check takes the place of an attempt. ClusterService is exempt, because operators need it during an upgrade.
            is_check, call = self.version_check.is_due and not method.startswith("ClusterService/"), None
            server, channel = self.begin(owner)
            try:
                call = self.calls[owner] = (self.version_check.ask(server, channel, headers, min(seconds, self.check_seconds)) if is_check
                                            else channel.unary_unary(f"/almadia.v1.{method}").future(data, seconds, headers))
                if slow_time < math.inf:
                    yield Wait(call, slow_time - time.monotonic())
                    if time.monotonic() >= slow_time and (error or not call.done()):
                        slow_time = math.inf
                        self._log_slow(method, time.monotonic() - start, error or self.silence_of(server))
                if not call.done():
                    yield Wait(call)
            finally:
                if call is not None and not is_check:
                    call.cancel()
                self.calls.pop(owner, None)
            if call.code() == grpc.StatusCode.OK:
                self.answered(server)
                if not is_check:
                    return answer.FromString(call.result())
            if (error := self.version_check.obstacle(server, call) if is_check else self.error_of(call, server)) is None:
                continue
            if error.code == "DEADLINE_EXCEEDED" and not error.reason:
                error = self.unanswered(server, error.message).with_outcome(error.outcome == "UNKNOWN")
            is_in_doubt |= error.outcome == "UNKNOWN"
            pause = pause_after(failures, error)
            if not may_retry(error, failures) or time.monotonic() + pause + 0.1 >= deadline:
                raise error.with_outcome(is_in_doubt)
            self.leave(server)
            failures += 1
            yield Wait(None, pause)

    def limit_advice(self, server: str) -> str:
        """Empty unless the connection may be full. gRPC tells neither the broker's limit, nor that it queues a call."""
        count = sum(isinstance(owner, Stream) and owner.is_served and owner.server == server for owner in self.calls.copy())
        if count < CALL_LIMIT_MIN:
            return ""
        return (f"this client has {count} streams open to {server}. If that is the broker's max-calls-per-connection, further calls wait: "
                "use client.send or one producer for all records, and close the producers, readers and consumers that you no longer need")

    def silence_of(self, server: str) -> str:
        return "; ".join(filter(None, [f"{server} has not answered", self.limit_advice(server)]))

    def unanswered(self, server: str, message: str = "") -> AlmadiaError:
        """The error of a call or stream whose time is over."""
        advice = self.limit_advice(server)
        return errors.make(message or f"{server} did not answer within {self.timeout:g} s", "DEADLINE_EXCEEDED",
                           **({"advice": advice} if advice else {}))

    def _log_slow(self, method: str, seconds: float, cause: object) -> None:
        """Many threads may wait at once, and one line is enough."""
        if time.monotonic() >= self._slow_log_time:
            self._slow_log_time = time.monotonic() + SLOW_SECONDS
            LOG.warning("%s has waited %.0f s for a broker, and keeps trying: %s", method.partition("/")[2], seconds, cause)

    def close(self) -> None:
        with _process.lock:
            self.is_closed = True
            _process.connections.discard(self)
            channels, self._channels = self._channels, {}
        for channel in channels.values():
            channel.close()


class Stream:
    """A streaming call. A thread puts its messages into `inbox`, and last an error, or None if the call succeeded."""

    def __init__(self, connection: Connection, method: str, first: Message, answer: type[Message], backlog: int | None = None) -> None:
        """Without a backlog, the caller must bound the inbox by the protocol's flow control."""
        self._connection, headers = connection, connection.headers()
        self.inbox: collections.deque[Any] = collections.deque()
        self._outbox: queue.SimpleQueue[bytes | None] = queue.SimpleQueue()
        self._room = threading.Semaphore(backlog) if backlog else None
        # Reentrant, because a signal handler may call wake().
        self._lock = threading.RLock()
        self._arrival: Signal | None = None
        self._is_woken = False
        self.is_served = False
        """Whether the broker has answered, and the call has not ended."""
        self._call: Any = None
        """The thread starts it, after the version check."""
        self._is_closed = False
        self.send(first)
        self.server, channel = connection.begin(self)
        threading.Thread(target=self._receive, args=(channel, method, answer, headers), name="almadia-stream", daemon=True).start()

    def send(self, message: Message) -> None:
        self.send_serialized(message.SerializeToString())

    def send_serialized(self, message: bytes) -> None:
        self._outbox.put(message)

    def finish(self) -> None:
        self._outbox.put(None)

    def take(self) -> Any:
        if self._room:
            self._room.release()
        return self.inbox.popleft()

    def arrival(self, seconds: float | None) -> Wait:
        """Ends at a message, at wake(), or after that time."""
        arrival = Signal()
        with self._lock:
            self._arrival = arrival
            if self.inbox or self._is_woken:
                self.wake()
        return Wait(arrival, seconds)

    def wake(self) -> None:
        with self._lock:
            arrival, self._arrival = self._arrival, None
            self._is_woken = arrival is None
        if arrival:
            arrival.set()

    def close(self) -> None:
        with self._lock:
            self._is_closed = True
        if self._call is not None:
            self._call.cancel()
        self._connection.calls.pop(self, None)
        self.finish()
        if self._room:
            self._room.release()

    def _start(self, channel: grpc.Channel, method: str, answer: type[Message], headers: list[tuple[str, str]]) -> Steps[None]:
        if (check := self._connection.version_check).is_due:
            yield Wait(call := check.ask(self.server, channel, headers, self._connection.check_seconds))
            if error := check.obstacle(self.server, call):
                raise error
        with self._lock:
            if self._is_closed:
                raise ValueError("the stream is closed")
            start = channel.stream_stream(f"/almadia.v1.{method}", response_deserializer=answer.FromString)
            self._call = start(iter(self._outbox.get, None), metadata=headers)

    def _receive(self, channel: grpc.Channel, method: str, answer: type[Message], headers: list[tuple[str, str]]) -> None:
        end = None
        try:
            run(self._start(channel, method, answer, headers))
            for message in self._call:
                if not self.is_served:
                    self.is_served = True
                    self._connection.answered(self.server)
                self.inbox.append(message)
                self.wake()
                if self._room:
                    self._room.acquire()
        except grpc.RpcError:
            end = self._connection.error_of(self._call, self.server)
        except AlmadiaError as obstacle:
            end = obstacle
        except ValueError as closed:
            end = AlmadiaError(str(closed), "CANCELLED")
        self.is_served = False
        self.inbox.append(end)
        self.wake()
