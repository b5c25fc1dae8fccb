#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Reads, processes and writes exactly once. Start any number of workers, each with its own MEMBER_ID, and kill them at any time.

usage: pipeline.py HOST:PORT[,HOST:PORT...] SOURCE_TOPIC TARGET_TOPIC MEMBER_ID     (examples/run makes the stubs)
"""
import itertools
import json
import queue
import sys
import time
import grpc
from almadia.v1 import consume_pb2 as consume, consumer_service_pb2_grpc, producer_service_pb2_grpc, transaction_service_pb2_grpc
from almadia.v1.producer_service_pb2 import ProduceRequest
from almadia.v1.record_pb2 import Record
from almadia.v1.transaction_service_pb2 import BeginTransactionRequest

SERVERS, SOURCE, TARGET, MEMBER_ID = sys.argv[1:]
GROUP = f"{TARGET}-workers"
KEEPALIVE = [("grpc.keepalive_time_ms", 10_000), ("grpc.keepalive_timeout_ms", 5_000), ("grpc.http2.max_pings_without_data", 0)]
FATAL = (grpc.StatusCode.INVALID_ARGUMENT, grpc.StatusCode.NOT_FOUND, grpc.StatusCode.UNIMPLEMENTED,
         grpc.StatusCode.UNAUTHENTICATED, grpc.StatusCode.PERMISSION_DENIED)


def process(event: Record) -> list[Record]:
    """Files an event under its customer and under its order. This may run twice for an event, but only one result is committed."""
    return [Record(key=key, value=event.value) for key in (event.key, json.loads(event.value)["order"].encode())]


def stage(channel: grpc.Channel, part: consume.ConsumeRecords) -> consume.ConsumeCommit:
    """Stages the results. The returned commit makes them readable and moves the group's offset, or does neither."""
    results = [result for batch in part.batches for event in batch.records.records for result in process(event)]
    begin = BeginTransactionRequest(group=GROUP, timeout_ms=15_000)
    handle = transaction_service_pb2_grpc.TransactionServiceStub(channel).BeginTransaction(begin, timeout=10).transaction
    write = ProduceRequest(topic=TARGET, batch={"records": {"records": results}}, transaction=handle)
    staged = producer_service_pb2_grpc.ProducerServiceStub(channel).Produce(write, timeout=10).results if results else []
    offset = consume.SessionOffset(partition_session_id=part.partition_session_id, next_offset=part.next_offset)
    return consume.ConsumeCommit(transaction=handle, offsets=[offset], receipts=[s.receipt for s in staged], record_count=len(results))


def work(channel: grpc.Channel) -> None:
    """Serves one stream. It need not wait for commits: a refused commit ends the stream, and no later one counts."""
    requests: queue.Queue[dict | None] = queue.Queue()
    requests.put({"open": {"group": GROUP, "member_id": MEMBER_ID, "topics": [SOURCE], "delivery": consume.DELIVERY_MODE_EXACTLY_ONCE}})
    requests.put({"credit": {"bytes": 1 << 17}})
    messages = (consume.ConsumeRequest(**request) for request in iter(requests.get, None))
    try:
        for answer in consumer_service_pb2_grpc.ConsumerServiceStub(channel).Consume(messages):
            if answer.HasField("records"):
                requests.put({"commit": stage(channel, answer.records)})
                requests.put({"credit": {"bytes": answer.records.charged_bytes}})
            elif answer.HasField("revoking"):  # the partition's last commit precedes this message in the stream
                requests.put({"revoke_done": {"partition_session_ids": [answer.revoking.partition_session_id]}})
            elif answer.opened.missing_topics:
                print(f"{MEMBER_ID} waits for the topic {SOURCE}, which does not exist", file=sys.stderr)
            elif answer.HasField("partition_error"):
                sys.exit(answer.partition_error.failure.message)
            elif answer.HasField("going_away"):
                return
    finally:
        requests.put(None)


# After any failure, drop the work in progress and resend nothing. The next stream starts at the committed offsets.
for server in itertools.cycle(SERVERS.split(",")):
    try:
        with grpc.insecure_channel(server, options=KEEPALIVE) as connection:
            work(connection)
    except grpc.RpcError as error:
        if error.code() in FATAL:
            sys.exit(error.details())
        print(f"{MEMBER_ID} reconnects after {error.code().name}: {error.details()}", file=sys.stderr)
    time.sleep(0.2)
