# SPDX-License-Identifier: Apache-2.0
"""Checks that a topic honours the id and the delivery time of a record."""

import datetime
import logging
import math
import time
from typing import Callable, Protocol

from . import errors
from ._options import seconds_of
from ._records import DELIVER_AT, Data, Headers, serialize
from ._steps import Steps
from .errors import AlmadiaError
from .v1.producer_service_pb2 import GetRecordRulesRequest, GetRecordRulesResponse

LOG = logging.getLogger("almadia")
CACHE_SECONDS = 60
# The check of an id leads only to a warning, so it must not hold a send up for long.
ID_CHECK_SECONDS = 2.0
TOPICS_MAX = 10_000
RETENTION_ADVICE = "name the queue group in the topic's retention.group, or raise its retention.time"

Delay = float | datetime.timedelta | None


def due_ms_of(delay: Delay, deliver_at: datetime.datetime | None) -> int | None:
    if deliver_at is None:
        if delay is None:
            return None
        seconds = seconds_of("delay", delay.total_seconds() if isinstance(delay, datetime.timedelta) else delay)
        if seconds == math.inf:
            raise ValueError("delay must be finite")
        return math.ceil((time.time() + seconds) * 1000)
    if delay is not None:
        raise ValueError("give either delay or deliver_at")
    if not isinstance(deliver_at, datetime.datetime):
        raise TypeError(f"deliver_at is a datetime with a time zone, not {type(deliver_at).__name__}; delay takes seconds")
    if deliver_at.utcoffset() is None:
        raise ValueError("deliver_at needs a time zone, such as datetime.timezone.utc")
    return max(0, math.ceil(deliver_at.timestamp() * 1000))


class Caller(Protocol):
    """What the rules need of a connection."""
    timeout: float

    def call(self, method: str, request: GetRecordRulesRequest, answer: type[GetRecordRulesResponse], timeout: float, *,
             may_retry: Callable[[AlmadiaError, int], bool]) -> Steps[GetRecordRulesResponse]: ...


class Rules:
    """What a client knows of its topics. Any thread: a race only repeats a call."""

    def __init__(self, connection: Caller) -> None:
        self._connection = connection
        self._known: dict[str, tuple[float, GetRecordRulesResponse]] = {}
        self._id_check_times: dict[str, float] = {}

    def forget(self, topic: str) -> None:
        self._known.pop(topic, None)
        self._id_check_times.pop(topic, None)

    def is_id_check_due(self, topic: str) -> bool:
        return time.monotonic() >= self._id_check_times.get(topic, 0.0)

    def check(self, topic: str, has_id: bool, due_ms: int | None, deadline: float) -> Steps[None]:
        if len(self._known) + len(self._id_check_times) > 2 * TOPICS_MAX:
            self._known, self._id_check_times = {}, {}
        if due_ms is not None:
            cached = self._cached(topic)
            # The group may have been created a moment ago, so only a fresh answer refuses.
            if (cached is None or _refusal(topic, cached, due_ms)) and (
                    error := _refusal(topic, (yield from self._fetch(topic, deadline, may_retry=True)), due_ms)):
                raise error
        if has_id and self.is_id_check_due(topic):
            yield from self._check_id(topic, min(deadline, time.monotonic() + ID_CHECK_SECONDS))

    def checked_record(self, topic: str, value: Data, key: Data, headers: Headers, timestamp_ms: int, record_id: Data,
                       due_ms: int | None) -> Steps[bytes]:
        record = serialize(value, key, headers, timestamp_ms, record_id, topic, due_ms)
        yield from self.check(topic, bool(record_id), due_ms, time.monotonic() + self._connection.timeout)
        return record

    def _check_id(self, topic: str, deadline: float) -> Steps[None]:
        self._id_check_times[topic] = time.monotonic() + CACHE_SECONDS
        try:
            rules = self._cached(topic) or (yield from self._fetch(topic, deadline, may_retry=False))
        except AlmadiaError as error:  # The send itself reports what matters.
            LOG.debug("Could not ask whether topic %r has a dedup.window: %s", topic, error)
            return
        if not rules.dedup_window_ms:
            self._id_check_times[topic] = math.inf
            LOG.warning("Record ids remove no duplicates in topic %r, because it has no dedup.window. Set one with `almadia topics alter`, "
                        "or as dedup_window_ms in its config", topic)

    def _cached(self, topic: str) -> GetRecordRulesResponse | None:
        end, rules = self._known.get(topic, (0.0, None))
        return rules if time.monotonic() < end else None

    def _fetch(self, topic: str, deadline: float, may_retry: bool) -> Steps[GetRecordRulesResponse]:
        try:
            rules = yield from self._connection.call(
                "ProducerService/GetRecordRules", GetRecordRulesRequest(topic=topic), GetRecordRulesResponse,
                max(0.1, deadline - time.monotonic()), may_retry=lambda error, _: may_retry and error.is_temporary)
        except AlmadiaError as error:
            raise error.with_outcome(False) from error.__cause__
        self._known[topic] = time.monotonic() + CACHE_SECONDS, rules
        return rules


def _refusal(topic: str, rules: GetRecordRulesResponse, due_ms: int) -> AlmadiaError | None:
    if not rules.scheduled:
        message = f"No queue group of topic {topic!r} is scheduled, so the record would not wait for its time"
        advice = "create or update its queue group with config={'scheduled': True}, or use `almadia queues alter`"
    elif 0 <= rules.retention_time_ms < due_ms - time.time() * 1000:
        message = f"The retention of topic {topic!r} removes the record after {rules.retention_time_ms / 1000:g} s, before its time"
        advice = RETENTION_ADVICE
    else:
        return None
    return errors.make(message, "INVALID_ARGUMENT", "INVALID_ARGUMENT", outcome="NOT_APPLIED", field=DELIVER_AT, topic=topic, advice=advice)
