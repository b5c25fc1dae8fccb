#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Produces events, and reads them in a group. usage: orders.py TOPIC < examples/data/orders.jsonl"""
import json
import sys
import almadia

with almadia.Client() as client:
    topic = client.create_topic(sys.argv[1], partitions=6, exist_ok=True).topic
    with client.producer() as producer:
        for event in map(json.loads, sys.stdin.buffer):
            producer.send(topic, json.dumps(event["value"]), key=event["key"])
    with client.consumer("billing", topic, idle_timeout=3) as consumer:
        for record in consumer:
            print(record.partition, record.offset, json.loads(record.value or "null")["order"])
