# SPDX-License-Identifier: Apache-2.0
"""Refuses brokers that are older than this package. They would ignore the fields that they do not know, and give wrong results."""

import re
import time
from typing import Any, Callable

import grpc

from . import _process, errors
from .errors import AlmadiaError
from .v1.cluster_service_pb2 import GetServerInfoResponse

GET_SERVER_INFO = "/almadia.v1.ClusterService/GetServerInfo"
# The major and minor version of this package.
BROKER_VERSION_MIN = (0, 7)
# With these codes, a broker or a proxy never tells this client the version. That is no reason to refuse.
WITHHELD = ("PERMISSION_DENIED", "UNIMPLEMENTED")


class VersionCheck:
    """Any thread. It is due until a broker has passed it, so a client that was refused works once its brokers are upgraded."""

    def __init__(self, error_of: Callable[[grpc.Call, str], AlmadiaError]) -> None:
        self._error_of = error_of
        self.is_due = True
        self.pending: dict[str, tuple[Any, float]] = {}
        """By address: the call whose result nobody has looked at, and its deadline."""

    def ask(self, server: str, channel: grpc.Channel, headers: list[tuple[str, str]], seconds: float) -> Any:
        """Returns a call that ends within so many seconds. Concurrent callers share it, so none may cancel it."""
        with _process.lock:
            deadline = time.monotonic() + seconds
            if server not in self.pending or self.pending[server][1] > deadline:
                self.pending[server] = channel.unary_unary(GET_SERVER_INFO).future(b"", seconds, headers), deadline
            return self.pending[server][0]

    def obstacle(self, server: str, call: Any) -> AlmadiaError | None:
        """Takes a call of `ask` that has ended. Returns why the caller's request must not be sent now."""
        if call.code() == grpc.StatusCode.OK:
            error = _refusal(server, GetServerInfoResponse.FromString(call.result()).version)
        elif (error := self._error_of(call, server).with_outcome(False)).code in WITHHELD:
            error = None
        with _process.lock:
            self.is_due &= error is not None
            if server in self.pending and self.pending[server][0] is call:
                del self.pending[server]
        return error


def _refusal(server: str, version: str) -> AlmadiaError | None:
    numbers = re.match(r"(\d+)\.(\d+)", version)
    if numbers is None or (int(numbers[1]), int(numbers[2])) >= BROKER_VERSION_MIN:
        return None
    major, minor = BROKER_VERSION_MIN
    message = f"Broker {server} runs version {version}, and this client needs {major}.{minor}.0 or later; upgrade the brokers first"
    return errors.make(message, "FAILED_PRECONDITION", "VERSION_TOO_OLD", outcome="NOT_APPLIED")
