# SPDX-License-Identifier: Apache-2.0
"""Reads {"type": …, "hex": …} and prints the values of the records in that message, null if it cannot be parsed."""

import json
import sys

from almadia.v1 import consumer_service_pb2, record_pb2
from google.protobuf.message import DecodeError

line = json.loads(sys.stdin.readline())
message = getattr(consumer_service_pb2 if line["type"] == "FetchResponse" else record_pb2, line["type"])()
try:
    message.ParseFromString(bytes.fromhex(line["hex"]))
    sets = [batch.records for batch in message.batches] if line["type"] == "FetchResponse" else [message]
    print(json.dumps([record.value.decode() for one in sets for record in one.records]))
except (DecodeError, UnicodeDecodeError):
    print("null")
