#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Logs in with an API key or a JWT over TLS, and writes a record.

usage: secure.py HOST:PORT TOPIC CA_FILE TOKEN_FILE     (examples/run makes the stubs)
"""
import pathlib
import sys
import grpc
from almadia.v1 import producer_service_pb2 as producer, producer_service_pb2_grpc, record_pb2 as record

server, topic, ca_file, token_file = sys.argv[1:]
ca, token = pathlib.Path(ca_file).read_bytes(), pathlib.Path(token_file).read_text().strip()

# This line logs in. Every call and stream of the channel then carries the token.
login = grpc.composite_channel_credentials(grpc.ssl_channel_credentials(ca), grpc.access_token_call_credentials(token))

with grpc.secure_channel(server, login) as channel:
    batch = record.RecordBatch(records=record.RecordSet(records=[record.Record(value=b"python")]))
    request = producer.ProduceRequest(topic=topic, partition=0, batch=batch)
    answer = producer_service_pb2_grpc.ProducerServiceStub(channel).Produce(request, timeout=30)
    print(f"python: logged in with a token and wrote offset {answer.results[0].first_offset}")
