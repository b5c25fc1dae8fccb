# SPDX-License-Identifier: Apache-2.0
"""Calls of the HTTP port over one connection."""

import contextlib
import http.client
import time

from cluster import demand
from stage import Stage


def records_path(topic: str, query: str = "") -> str:
    return f"/v1/topics/{topic}/records?{query}"


def repeat(stage: Stage, times: int, path: str, body: bytes | None = None, kind: str = "text/plain", pause: float = 0) -> None:
    """Posts the body, or else gets the path."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", stage.cluster.http[1], timeout=120)) as connection:
        for _ in range(times):
            connection.request("POST" if body else "GET", path, body, {"content-type": kind})
            response = connection.getresponse()
            answer = response.read()
            demand(response.status < 300, f"{path} answered {response.status}: {answer[:300]!r}")
            time.sleep(pause)
