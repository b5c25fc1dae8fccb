# SPDX-License-Identifier: Apache-2.0
"""The errors of calls. The class follows from the gRPC code, and `reason` says more."""

from typing import Literal, Mapping

import grpc

from ._advice import ADVICE
from .rpc.status_pb2 import ErrorInfo, RetryInfo, Status
from .v1.record_pb2 import Failure

Outcome = Literal["NOT_APPLIED", "UNKNOWN"]

# With these codes and no reason, the connection failed and no broker has answered.
_LOST = ("UNAVAILABLE", "CANCELLED", "DEADLINE_EXCEEDED", "UNKNOWN", "INTERNAL")
_NO_ANSWER = "check the brokers and the network"


class AlmadiaError(Exception):
    """A call failed."""

    code: str
    """The name of the gRPC code."""
    reason: str
    """A stable name such as TOPIC_NOT_FOUND. It is empty if no broker has answered."""
    outcome: Outcome
    """Whether a write certainly did not happen."""
    advice: str
    """What to do next."""
    metadata: dict[str, str]
    """The values in the message, by name."""

    def __init__(self, message: str, code: str = "UNKNOWN", reason: str = "", metadata: Mapping[str, str] | None = None) -> None:
        super().__init__(message)
        self.message, self.code, self.reason, self.metadata = message, code, reason, dict(metadata or {})
        self.outcome = "NOT_APPLIED" if self.metadata.get("outcome") == "NOT_APPLIED" else "UNKNOWN"
        self.advice = self.metadata.get("advice", "") or (
            ADVICE.get(reason, f"see `almadia explain {reason}`") if reason else _NO_ANSWER if code in _LOST else "")
        self.retry_after = 0.0

    def __str__(self) -> str:
        return f"{self.message} ({self.reason or self.code})" + (f". What to do: {self.advice}" if self.advice else "")

    @property
    def is_temporary(self) -> bool:
        """Whether the same call may succeed later. The client has already retried until its timeout."""
        return self.metadata.get("retry_class") in ("BACKOFF", "REDIRECT", "IF_IDEMPOTENT") if self.reason else self.code in _LOST

    def with_outcome(self, is_in_doubt: bool) -> "AlmadiaError":
        """The same error about a write whose outcome the caller knows better."""
        return copy_of(self, outcome="UNKNOWN" if is_in_doubt else "NOT_APPLIED")


class InvalidRequestError(AlmadiaError):
    """The request is wrong, or the topic or cluster does not allow it."""


class NotFoundError(AlmadiaError):
    """A topic, partition or group does not exist."""


class AlreadyExistsError(AlmadiaError):
    """A topic or queue group of this name exists."""


class AccessError(AlmadiaError):
    """The credentials are missing or wrong, or they lack a role."""


class ConflictError(AlmadiaError):
    """Another instance has taken over, a commit came too late, or a lease is lost."""


class DataLossError(AlmadiaError):
    """The offset is not in the log, or its records are damaged."""


class UnavailableError(AlmadiaError):
    """The cluster was not reachable, had no leader, or had no room."""


_CLASSES: dict[str, type[AlmadiaError]] = {
    **dict.fromkeys((*_LOST, "RESOURCE_EXHAUSTED"), UnavailableError),
    **dict.fromkeys(("INVALID_ARGUMENT", "FAILED_PRECONDITION", "UNIMPLEMENTED"), InvalidRequestError),
    **dict.fromkeys(("UNAUTHENTICATED", "PERMISSION_DENIED"), AccessError),
    **dict.fromkeys(("OUT_OF_RANGE", "DATA_LOSS"), DataLossError),
    "NOT_FOUND": NotFoundError, "ALREADY_EXISTS": AlreadyExistsError, "ABORTED": ConflictError}


def make(message: str, code: str, reason: str = "", /, **metadata: str) -> AlmadiaError:
    return _CLASSES.get(code, AlmadiaError)(message, code, reason, metadata)


def copy_of(error: AlmadiaError, message: str = "", /, **metadata: str) -> AlmadiaError:
    """An error that the client keeps is raised as a copy, because its traceback would keep the program's objects alive."""
    copy = type(error)(message or error.message, error.code, error.reason, {**error.metadata, **metadata})
    copy.retry_after = error.retry_after
    if error.__cause__:
        copy.__cause__ = error.__cause__
    return copy


def of_failure(failure: Failure) -> AlmadiaError:
    code = next((each.name for each in grpc.StatusCode if each.value[0] == failure.code), "UNKNOWN")
    return make(failure.message, code, failure.reason, **failure.metadata)


def of_call(call: grpc.Call, server: str) -> AlmadiaError:
    status = Status.FromString(dict(call.trailing_metadata() or ()).get("grpc-status-details-bin", b""))
    details = {detail.type_url.rpartition(".")[2]: detail.value for detail in status.details}
    info, text = ErrorInfo.FromString(details.get("ErrorInfo", b"")), call.details() or ""
    if not info.reason:
        was_sent = not text.startswith(("failed to connect", "DNS resolution failed", "errors resolving"))
        return make(f"{server}: {text}", call.code().name).with_outcome(was_sent)
    error = make(text, call.code().name, info.reason, **info.metadata)
    delay = RetryInfo.FromString(details.get("RetryInfo", b"")).retry_delay
    error.retry_after = delay.seconds + delay.nanos / 1e9
    return error
