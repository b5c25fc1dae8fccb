# SPDX-License-Identifier: Apache-2.0
"""Calls to a broker's HTTP port. They need no stubs and cost no JVM start."""

import base64
import json
import pathlib
import ssl
import time
import urllib.error
import urllib.request
from typing import Any, Iterable

from cluster import Cluster, Failed

# These statuses say that the request had no effect.
NOT_APPLIED = (429, 503)
CALL_SECONDS_MAX = 120


class Refused(Failed):
    """The broker has answered with an error."""

    def __init__(self, path: str, body: str) -> None:
        super().__init__(f"{path}: {body}")
        self.reason = next((detail["debug"].get("reason", "") for detail in json.loads(body).get("details", ())), "")


def batch_of(values: Iterable[str]) -> dict[str, object]:
    return {"records": {"records": [{"value": base64.b64encode(value.encode()).decode()} for value in values]}}


class JsonApi:
    """With `certs` it uses HTTPS, and logs in with the token or else with the certificate of that directory."""

    def __init__(self, cluster: Cluster | str, broker: int = 1, certs: pathlib.Path | None = None, token: str = "") -> None:
        """A string in place of the cluster is the URL of a broker."""
        self.url = cluster if isinstance(cluster, str) else f"{'https' if certs else 'http'}://127.0.0.1:{cluster.http[broker]}"
        self.headers = {"content-type": "application/json"} | ({"authorization": f"Bearer {token}"} if token else {})
        # How long a request that had no effect is repeated.
        self.retry_seconds = CALL_SECONDS_MAX
        self.tls = ssl.create_default_context(cafile=certs / "ca.crt") if certs else None
        if certs and self.tls and not token:
            self.tls.load_cert_chain(certs / "tls.crt", certs / "tls.key")

    def send(self, path: str, body: bytes | None = None) -> bytes:
        end = time.monotonic() + self.retry_seconds
        while True:
            try:
                request = urllib.request.Request(self.url + path, body, self.headers)
                with urllib.request.urlopen(request, timeout=CALL_SECONDS_MAX, context=self.tls) as answer:
                    return answer.read()
            except urllib.error.HTTPError as error:
                if error.code not in NOT_APPLIED or time.monotonic() > end:
                    raise Refused(path, error.read().decode()) from None
            time.sleep(0.2)

    def call(self, method: str, **fields: object) -> Any:
        """The method is SERVICE/METHOD."""
        return json.loads(self.send(f"/almadia.v1.{method}", json.dumps(fields).encode()))

    def refusal(self, method: str, **fields: object) -> str:
        """The reason why the call fails; empty if it succeeds."""
        try:
            self.call(method, **fields)
            return ""
        except Refused as refused:
            return refused.reason

    def read(self, topic: str) -> list[Any]:
        """All records, by partition and offset."""
        # An empty line is a keepalive.
        *records, last = map(json.loads, filter(None, self.send(f"/v1/topics/{topic}/records").splitlines()))
        if "end" not in last:
            raise Failed(f"the read of {topic} ended with {last}")
        return sorted(records, key=lambda record: (record["partition"], record["offset"]))

    def stage(self, topic: str, partitions: Iterable[int], value: str, **settings: object) -> dict[str, object]:
        """Begins a transaction and stages the value in each partition. Returns the request that commits it."""
        handle = self.call("TransactionService/BeginTransaction", **settings)["transaction"]
        answers = [self.call("ProducerService/Produce", topic=topic, partition=partition, batch=batch_of([value]), transaction=handle)
                   for partition in partitions]
        return {"transaction": handle, "receipts": [answer["results"][0]["receipt"] for answer in answers]}

    def commit(self, staged: dict[str, object], **fields: object) -> Any:
        return self.call("TransactionService/CommitTransaction", **staged, **fields)

    def abort(self, staged: dict[str, object]) -> None:
        self.call("TransactionService/AbortTransaction", transaction=staged["transaction"])
