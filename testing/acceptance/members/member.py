#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A member of a consumer group on plain stubs. Writes a line for each record, `time partition offset`, before it commits it.

usage: member.py HOST:PORT[,HOST:PORT...] GROUP TOPIC MEMBER_ID     (SIGTERM leaves the group)
"""
import itertools
import queue
import signal
import sys
import time
import grpc
from almadia.v1 import consume_pb2 as consume, consumer_service_pb2_grpc

leaving = False


def leave(*_):
    global leaving
    leaving = True


def session(server, group, topic, member_id):
    """One stream, until it breaks or has left."""
    requests, sources = queue.Queue(), {}

    def say(**message):
        requests.put(consume.ConsumeRequest(**message))

    say(open=consume.ConsumeOpen(group=group, topics=[topic], member_id=member_id, progress_interval_ms=500))
    say(credit=consume.ConsumeCredit(records=10_000, bytes=4 << 20))
    try:
        with grpc.insecure_channel(server, [("grpc.keepalive_time_ms", 10_000), ("grpc.keepalive_timeout_ms", 3_000)]) as channel:
            for answer in consumer_service_pb2_grpc.ConsumerServiceStub(channel).Consume(iter(requests.get, None)):
                if leaving:
                    say(leave=consume.ConsumeLeave())
                if answer.HasField("assigned"):
                    sources[answer.assigned.partition_session_id] = answer.assigned.source.partition
                elif answer.HasField("records"):
                    part = answer.records
                    now, partition = time.time_ns() // 1_000_000, sources[part.partition_session_id]
                    for batch in part.batches:
                        for i in range(batch.record_count):
                            sys.stdout.write(f"{now} {partition} {batch.first_offset + i}\n")
                    sys.stdout.flush()
                    offset = consume.SessionOffset(partition_session_id=part.partition_session_id, next_offset=part.next_offset)
                    say(commit=consume.ConsumeCommit(offsets=[offset]))
                    say(credit=consume.ConsumeCredit(records=part.charged_records, bytes=part.charged_bytes))
                elif answer.HasField("revoking"):
                    say(revoke_done=consume.ConsumeRevokeDone(partition_session_ids=[answer.revoking.partition_session_id]))
    finally:
        requests.put(None)


def main(servers, group, topic, member_id):
    signal.signal(signal.SIGTERM, leave)
    for server in itertools.cycle(servers.split(",")):
        if leaving:
            return
        try:
            session(server, group, topic, member_id)
        except grpc.RpcError as error:
            print(f"{member_id} at {server}: {error.code().name} {error.details()}", file=sys.stderr, flush=True)
            time.sleep(0.1)


main(*sys.argv[1:])
