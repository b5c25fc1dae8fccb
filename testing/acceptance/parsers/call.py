# SPDX-License-Identifier: Apache-2.0
"""Reads {"topic": …, "hex": …}, sends these bytes as the rest of a ProduceRequest, and prints what became of it and what is stored.

usage: call.py HOST:PORT
"""

import json
import sys

import grpc
from almadia.v1 import consumer_service_pb2, producer_service_pb2

channel = grpc.insecure_channel(sys.argv[1])


def call(method: str, request: bytes) -> bytes:
    """Bytes go, and bytes come."""
    return channel.unary_unary(f"/almadia.v1.{method}")(request, timeout=30, wait_for_ready=True)


line = json.loads(sys.stdin.readline())
head = producer_service_pb2.ProduceRequest(topic=line["topic"], partition=0).SerializeToString()
acknowledged, error = 0, ""
try:
    answer = producer_service_pb2.ProduceResponse.FromString(call("ProducerService/Produce", head + bytes.fromhex(line["hex"])))
    acknowledged = sum(result.record_count for result in answer.results)
except grpc.RpcError as refused:
    error = f"{refused.code().name} {refused.details()}"
fetched = call("ConsumerService/Fetch", consumer_service_pb2.FetchRequest(topic=line["topic"], partition=0).SerializeToString())
print(json.dumps({"acknowledged": acknowledged, "error": error, "fetched": fetched.hex()}))
