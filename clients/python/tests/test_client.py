# SPDX-License-Identifier: Apache-2.0
"""The edges of the package, against a real broker. clients/conformance has the failovers."""

import asyncio
import datetime
import itertools
import os
import socket
import subprocess
import sys
import uuid

import pytest

import almadia
import almadia.aio
from almadia._records import batch_of, serialize
from almadia.v1 import group_service_pb2 as groups, producer_service_pb2 as producers, record_pb2 as records, topic_service_pb2 as topics


def fill(client, topic, count, **options):
    with client.producer() as producer:
        for number in range(count):
            producer.send(topic, str(number), **options)


def numbers(records):
    return [int(record.value) for record in records]


def test_null_empty_and_binary_come_back_as_they_were_sent(client):
    headers = [("a", None), ("a", b""), ("ü", b"\xff")]
    with client.producer() as producer:
        producer.send("t", None, partition=0)
        producer.send("t", b"", key=b"", partition=0, headers=headers, timestamp_ms=7)
    plain, full = client.reader("t", until_end=True)
    assert (plain.key, plain.value, plain.headers) == (None, None, [])
    assert (full.key, full.value, full.headers, full.timestamp_ms) == (b"", b"", headers, 7)


def test_records_of_any_length_are_serialized_as_protobuf_would():
    for key, value in itertools.product([None, *map(bytes, (0, 1, 120, 127, 128, 16_383, 16_384, 1 << 21))], repeat=2):
        expected = records.RecordSet(records=[records.Record(key=key, value=value, timestamp_ms=5)])
        assert serialize(value, key, (), 5, None) == expected.SerializeToString()


def test_headers_are_serialized_as_protobuf_would_without_a_message_object(monkeypatch):
    monkeypatch.setattr("almadia._records.pb", None)
    for name, data in itertools.product(["", "ü", b"bytes", "n" * 128], [None, *map(bytes, (0, 1, 122, 127, 128, 16_384))]):
        headers = [{"key": name, "value": data, "value_is_null": data is None}, {"key": "text", "value": "ü".encode()}]
        expected = records.RecordSet(records=[{"key": b"k", "value": b"v", "headers": headers}])
        assert serialize(b"v", b"k", {name: data, "text": "ü"}, 0, None) == expected.SerializeToString()
    with pytest.raises(ValueError):
        serialize(b"v", None, {b"\xff": b""}, 0, None)


def test_a_batch_is_serialized_without_parsing_its_records():
    assert b"no record" in batch_of([b"no record"], "none")
    expected = records.RecordBatch(records={"records": [{"value": b"a"}, {"key": b"b"}]}, record_count=2)
    assert batch_of([serialize("a", None, (), 0, None), serialize(None, "b", (), 0, None)], "none") == expected.SerializeToString()


def test_a_record_that_is_too_large_is_refused_alone(client):
    client.create_topic("t", config={"max_batch_bytes": 2048})
    with client.producer() as producer:
        with pytest.raises(almadia.InvalidRequestError) as refused:
            producer.send("t", bytes(3000))
        for number in range(2000):
            producer.send("t", str(number))
    assert (refused.value.reason, refused.value.outcome) == ("RECORD_TOO_LARGE", "NOT_APPLIED")
    assert numbers(client.reader("t", until_end=True)) == list(range(2000))


def test_the_largest_record_is_written_and_read(client):
    client.create_topic("t", config={"max_batch_bytes": 10 << 20})
    value = os.urandom((10 << 20) - 100)
    client.producer().send("t", value).result()
    assert next(client.reader("t")).value == value
    assert next(client.consumer("g", "t")).value == value


def test_a_failure_that_nobody_waits_for_is_raised_at_the_end(client):
    client.create_topic("t", compacted=True)
    with pytest.raises(almadia.InvalidRequestError, match="What to do") as refused, client.producer() as producer:
        producer.send("t", "no key")
    assert refused.value.reason == "KEY_REQUIRED"


def test_a_producer_goes_on_after_a_partition_has_forgotten_it(client):
    client.create_topic("t", 2)
    producer = client.producer()

    def send(first):
        for number in range(first, first + 40):
            producer.send("t", str(number), **({"key": str(number)} if number % 2 else {"partition": number // 2 % 2}))
        producer.flush()

    send(0)
    for _ in range(1001):
        opening = producers.OpenProducerRequest(topic="t", producer_id=f"~{uuid.uuid4().hex}", partitions=[0])
        client.call("ProducerService/OpenProducer", opening, producers.OpenProducerResponse)
    send(40)
    send(80)
    assert sorted(numbers(client.reader("t", until_end=True))) == list(range(120))


def test_producer_and_reader_follow_added_partitions(client):
    client.create_topic("t", 1)
    producer, reader = client.producer(), client.reader("t")
    producer.send("t", "0").result()
    assert next(reader).value == b"0"
    client.update_topic("t", partitions=3)
    assert producer.send("t", "1", partition=2).result() == (2, 0)
    assert next(reader).partition == 2


def test_a_reader_starts_where_it_is_told(client):
    fill(client, "t", 3, timestamp_ms=1000)
    with client.reader("t", start="latest") as later:
        client.producer().send("t", "3", timestamp_ms=5000).result()
        assert next(later).value == b"3"
    assert numbers(client.reader("t", start={0: 2}, until_end=True)) == [2, 3]
    assert numbers(client.reader("t", start=datetime.datetime.fromtimestamp(2), until_end=True)) == [3]
    assert numbers(client.reader("t", start="latest", until_end=True)) == []


def test_removed_records_are_an_error_unless_they_may_be_skipped(client):
    fill(client, "t", 3)
    client.call("TopicService/TrimPartition", topics.TrimPartitionRequest(topic="t", before_offset=3), topics.TrimPartitionResponse)
    fill(client, "t", 1)
    with pytest.raises(almadia.DataLossError):
        next(client.reader("t", start={0: 1}))
    assert next(client.reader("t", start={0: 1}, skip_lost=True)).offset == 3


def test_the_record_whose_processing_failed_comes_again(client):
    fill(client, "t", 10)
    with pytest.raises(ZeroDivisionError), client.consumer("g", "t") as consumer:
        for record in consumer:
            1 / (int(record.value) - 4)
    with client.consumer("g", "t") as consumer:
        assert next(consumer).value == b"4"
        consumer.commit()
    assert next(client.consumer("g", "t")).value == b"5"


def test_a_member_is_told_of_its_partitions_and_leaves_at_its_end(client):
    client.create_topic("t", 2)
    fill(client, "t", 1, partition=0)
    fill(client, "t", 1, partition=1)
    told = []
    with client.consumer("leaves", "t", on_assign=told.append, on_revoke=told.append) as consumer:
        assert {next(consumer).partition, next(consumer).partition} == {0, 1}
    assert sorted(told) == [("t", 0), ("t", 0), ("t", 1), ("t", 1)]
    assert not client.call("GroupService/GetGroup", groups.GetGroupRequest(group="leaves"), groups.GetGroupResponse).group.members


def test_results_of_a_failed_record_are_never_committed(client):
    fill(client, "in", 10)
    with pytest.raises(ZeroDivisionError), client.consumer("g", "in", exactly_once=True) as consumer:
        for record in consumer:
            consumer.send("out", record.value)
            1 / (int(record.value) - 4)
    with client.consumer("g", "in", exactly_once=True) as consumer:
        for record in consumer:
            consumer.send("out", record.value)
            if record.value == b"9":
                consumer.stop()
    assert numbers(client.reader("out", until_end=True)) == list(range(10))


def test_a_transaction_stages_one_batch_for_each_named_partition(client):
    for topic in "a", "b":
        client.create_topic(topic, 3)
    with client.transaction() as transaction:
        for number in range(30):
            transaction.send("a", str(number), partition=number % 3)
            transaction.send("b", str(number), key="k")
    assert len(transaction._staging.receipts) == 4
    stored = sorted(client.reader("a", until_end=True), key=lambda record: record.partition)
    assert numbers(stored) == [*range(0, 30, 3), *range(1, 30, 3), *range(2, 30, 3)]


def test_named_and_routed_records_of_a_transaction_keep_their_order(client):
    client.create_topic("t", 1)
    with client.transaction() as transaction:
        for number, partition in enumerate([0, None, 0, 0, None, None, 0]):
            transaction.send("t", str(number), key="k", partition=partition)
    assert numbers(client.reader("t", until_end=True)) == list(range(7))


def test_a_transaction_is_cut_into_batches_that_the_topic_takes(client):
    client.create_topic("t", config={"max_batch_bytes": 100_000})
    with client.transaction() as transaction:
        for number in range(3000):
            transaction.send("t", str(number).ljust(1000))
    assert numbers(client.reader("t", until_end=True)) == list(range(3000))


def test_a_fenced_instance_stays_fenced(client, almadia_broker):
    with client.transaction(producer_id="import") as transaction:
        transaction.note = "1"
    with almadia.Client(almadia_broker.server) as newer, newer.transaction(producer_id="import") as transaction:
        assert transaction.note == "1"
    for _ in range(2):
        with pytest.raises(almadia.ConflictError) as refused, client.transaction(producer_id="import") as transaction:
            transaction.send("t", "late")
        assert refused.value.outcome == "NOT_APPLIED"


def test_a_cancelled_wait_loses_no_record(client, almadia_broker):
    async def read():
        async with almadia.aio.Client(almadia_broker.server) as other, other.consumer("g", "t") as consumer:
            with pytest.raises(asyncio.TimeoutError):
                await asyncio.wait_for(anext(consumer), 0.05)
            fill(client, "t", 1)
            return await anext(consumer)

    assert asyncio.run(read()).value == b"0"


def test_nothing_was_applied_where_nobody_listens():
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        with almadia.Client(f"127.0.0.1:{unused.getsockname()[1]}", timeout=1) as client:
            for attempt in (lambda: client.producer().send("t", ""), lambda: next(client.consumer("g", "t", idle_timeout=1)),
                            lambda: client.get_topic("t")):
                with pytest.raises(almadia.UnavailableError, match="gRPC port") as failed:
                    attempt()
                assert failed.value.outcome == "NOT_APPLIED"


def test_records_of_a_producer_that_is_never_closed_are_stored(client, almadia_broker):
    program = f"import almadia; p = almadia.Client({almadia_broker.server!r}).producer(); [p.send('t', str(n)) for n in range(50_000)]"
    subprocess.run([sys.executable, "-c", program], check=True)
    assert numbers(client.reader("t", until_end=True)) == list(range(50_000))


def test_a_closed_consumer_does_not_pretend_to_commit(client):
    fill(client, "t", 1)
    with client.consumer("g", "t") as consumer:
        next(consumer)
    with pytest.raises(ValueError, match="closed"):
        consumer.commit()


def test_a_malformed_token_is_not_shown(almadia_broker):
    with pytest.raises(ValueError) as refused, almadia.Client(almadia_broker.server, tls=True, token="top\nsecret") as client:
        client.list_topics()
    assert "secret" not in str(refused.value)


def test_a_token_above_64_kib_is_refused_before_it_is_sent(almadia_broker):
    with pytest.raises(ValueError, match="more than 65536"), almadia.Client(almadia_broker.server, tls=True, token="x" * 65_537) as client:
        client.list_topics()


def test_a_token_is_never_sent_without_tls():
    with pytest.raises(ValueError, match="needs TLS"):
        almadia.Client(token="secret")
