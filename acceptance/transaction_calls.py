# SPDX-License-Identifier: Apache-2.0
"""Calls through the generated stubs, repeated at other brokers until they have a final answer. Needs a Python with gRPC."""

import collections
import random
import time
from typing import Any, Iterable, NamedTuple

import grpc
from almadia.v1 import consumer_service_pb2, errors_pb2, group_service_pb2, producer_service_pb2, topic_service_pb2, transaction_service_pb2

from cluster import Failed, wait_until

METHODS = {method.name: (module, f"/{service.full_name}/{method.name}")
           for module in (consumer_service_pb2, group_service_pb2, producer_service_pb2, topic_service_pb2, transaction_service_pb2)
           for service in module.DESCRIPTOR.services_by_name.values() for method in service.methods}
# OUT_OF_RANGE: a deposed leader does not reach the min_offset of a fetch.
TRANSIENT = ("UNAVAILABLE", "DEADLINE_EXCEEDED", "UNKNOWN", "CANCELLED", "RESOURCE_EXHAUSTED", "OUT_OF_RANGE")
# Shorter than many faults, so that a repeated call overtakes the first one. Later attempts get longer, for a busy machine.
FIRST_ATTEMPT_SECONDS = 2
CALL_SECONDS_MAX = 120


class Record(NamedTuple):
    topic: str
    partition: int
    key: str
    value: str
    transaction_id: str = ""


def grouped(records: Iterable[Record], field: str) -> dict[object, list[Record]]:
    groups = collections.defaultdict(list)
    for record in records:
        groups[getattr(record, field)].append(record)
    return groups


class Refused(Failed):
    """A call has failed for good."""

    def __init__(self, method: str, error: grpc.RpcError) -> None:
        self.reason = reason_of(error)
        super().__init__(f"{method}: {error.code().name} {self.reason}: {error.details()}")


def reason_of(error: grpc.RpcError) -> str:
    """Finds ErrorInfo.reason by its encoding as field 1, which needs no stubs of google.rpc. Empty for errors of the transport."""
    details = dict(error.trailing_metadata() or ()).get("grpc-status-details-bin", b"")
    names = (name.removeprefix("ERROR_REASON_") for name in errors_pb2.ErrorReason.keys())
    return next((name for name in names if bytes((0x0A, len(name))) + name.encode() in details), "")


def parts_of(records: list[Record]) -> list[dict[str, object]]:
    """Makes a batch for each partition. The records are of one topic."""
    return [{"topic": some[0].topic, "partition": partition,
             "batch": {"records": {"records": [{"key": r.key.encode(), "value": r.value.encode()} for r in some]}}}
            for partition, some in grouped(records, "partition").items()]


class Brokers:
    """Any thread may call it."""

    def __init__(self, servers: str) -> None:
        self.servers = servers
        self.channels = [grpc.insecure_channel(each, options=[("grpc.max_reconnect_backoff_ms", 1000)]) for each in servers.split(",")]

    def call(self, method: str, **fields: object) -> Any:
        module, path = METHODS[method]
        request = getattr(module, f"{method}Request")(**fields).SerializeToString()
        began, turn = time.monotonic(), random.randrange(len(self.channels))
        while True:
            turn = (turn + 1) % len(self.channels)
            spent_seconds = time.monotonic() - began
            try:
                answer = self.channels[turn].unary_unary(path)(request, timeout=FIRST_ATTEMPT_SECONDS + spent_seconds / 4)
                return getattr(module, f"{method}Response").FromString(answer)
            except grpc.RpcError as error:
                is_reset = error.code() == grpc.StatusCode.INTERNAL and not reason_of(error)
                if spent_seconds > CALL_SECONDS_MAX or not (is_reset or error.code().name in TRANSIENT):
                    raise Refused(method, error) from None
            time.sleep(0.1)

    def stage(self, handle: bytes, records: list[Record]) -> list[bytes]:
        """Returns the receipts."""
        return [self.call("Produce", transaction=handle, **part).results[0].receipt for part in parts_of(records)]

    def ends(self, topic: str) -> dict[int, int]:
        """The latest offsets of all partitions, from one call."""
        def resolve() -> dict[int, int]:
            offsets = self.call("ResolveOffsets", topic=topic, position={"latest": {}}).offsets
            return {} if any(each.HasField("failure") for each in offsets) else {each.partition: each.offset for each in offsets}

        return wait_until(resolve, f"all partitions of {topic} have a leader")

    def read(self, topic: str, positions: dict[int, int]) -> list[Record]:
        """Reads all partitions from the positions, 0 by default, to their latest offsets. Advances the positions."""
        records: list[Record] = []
        for partition, end in self.ends(topic).items():
            while (offset := positions.get(partition, 0)) < end:
                page = self.call("Fetch", topic=topic, partition=partition, position={"offset": offset}, min_offset=end, end_offset=end,
                                 max_wait_ms=1000)
                for batch in page.batches:
                    if batch.first_offset != offset:
                        raise Failed(f"GAP: {topic}/{partition} has offset {batch.first_offset} in place of {offset}")
                    offset += len(batch.records.records)
                    records.extend(Record(topic, partition, r.key.decode(), r.value.decode(), batch.transaction_id)
                                   for r in batch.records.records)
                positions[partition] = offset
        return records
