# SPDX-License-Identifier: Apache-2.0
"""Bad records, deadlines, ids and delays."""

import concurrent.futures
import datetime
import queue
import socket
import time

import grpc
import pytest

import almadia
import almadia.aio
from almadia import _connection, _producer
from almadia.v1 import producer_service_pb2 as pb, producer_service_pb2_grpc as stubs, record_pb2 as records
from scripted import HANG_SECONDS, abort, serving


def values(client, topic="t"):
    return [record.value.decode() for record in client.reader(topic, until_end=True)]


def outcome(delivery):
    try:
        return delivery.result()
    except almadia.AlmadiaError as error:
        return error.reason, error.outcome


@pytest.mark.parametrize("address", [lambda n: {"partition": 0}, lambda n: {"record_id": f"routed-{n}"}], ids=["named", "routed"])
def test_records_without_a_key_fail_alone_and_the_others_keep_their_order(client, address):
    client.create_topic("t", compacted=True)
    with client.producer() as producer:
        sent = [producer.send("t", str(n).ljust(5000), key=str(n) if n % 40 else None, **address(n)) for n in range(200)]
        results = list(map(outcome, sent))
    assert results[::40] == [("KEY_REQUIRED", "NOT_APPLIED")] * 5
    assert [result for n, result in enumerate(results) if n % 40] == [(0, offset) for offset in range(195)]
    assert list(map(int, values(client))) == [n for n in range(200) if n % 40]


def test_records_that_miss_their_schema_fail_alone(client):
    client.create_topic("t", config={"schema_key": "SCHEMA_CHECK_ID"})
    with client.producer() as producer:
        sent = [producer.send("t", str(n).ljust(5000), key=None if n % 40 else "no id", partition=0) for n in range(200)]
        results = list(map(outcome, sent))
    assert results[::40] == [("SCHEMA_MISMATCH", "NOT_APPLIED")] * 5
    assert list(map(int, values(client))) == [n for n in range(200) if n % 40]


def test_what_the_client_can_see_is_refused_in_send_and_a_wrong_partition_fails_alone(client):
    client.create_topic("t", 2)
    with client.producer() as producer:
        for options, error in [({"record_id": "x" * 129}, "RECORD_ID_TOO_LONG"), ({"partition": -1}, "PARTITION_NOT_FOUND"),
                               ({"partition": "1"}, "integer")]:
            with pytest.raises((almadia.AlmadiaError, TypeError), match=error):
                producer.send("t", "", **options)
        sent = [producer.send("t", "", partition=partition) for partition in (0, 7, 1, 0, 7, 1)]
        wrong = ("PARTITION_NOT_FOUND", "NOT_APPLIED")
        assert list(map(outcome, sent)) == [(0, 0), wrong, (1, 0), (0, 1), wrong, (1, 1)]


def test_a_lowered_limit_fails_only_the_records_above_it(client):
    client.create_topic("t")
    client.send("t", "first").result()
    client.update_topic("t", config={"max_batch_bytes": 2048})
    sent = [client.send("t", str(n).ljust(3000 if n == 5 else 500)) for n in range(12)]
    assert outcome(sent[5]) == ("RECORD_TOO_LARGE", "NOT_APPLIED")
    assert [each.result().offset for each in sent[:5] + sent[6:]] == list(range(1, 12))


def test_an_unseen_bad_record_is_raised_by_flush_and_not_by_send(client, caplog):
    client.create_topic("t", compacted=True)
    producer = client.producer()
    producer.send("t", "bad", partition=0)
    for _ in range(2):
        producer.send("t", "good", key="k", partition=0).result()
    with pytest.raises(almadia.InvalidRequestError, match="KEY_REQUIRED"):
        producer.flush()
    assert "A record for 't' failed" in caplog.text


@pytest.mark.parametrize("key", [None, "k"])
def test_a_producer_follows_a_topic_that_is_created_again(client, key):
    for partitions in 5, 1, 2:
        client.create_topic("t", partitions)
        assert client.send("t", str(partitions), key=key).result().offset == 0
        assert values(client) == [str(partitions)]
        client.delete_topic("t")


def test_closing_flushes_all_producers_although_one_fails(client, almadia_broker):
    client.create_topic("keyed", compacted=True)
    with pytest.raises(almadia.InvalidRequestError), almadia.Client(almadia_broker.server) as other:
        other.producer().send("keyed", "")
        with concurrent.futures.ThreadPoolExecutor(4) as threads:
            list(threads.map(lambda number: other.send("t", str(number)), range(100)))
    assert sorted(map(int, values(client))) == list(range(100))


def test_each_waiting_send_fails_at_its_own_deadline_and_the_wait_is_logged(monkeypatch, caplog):
    monkeypatch.setattr("almadia._lane.SLOW_SECONDS", 0)
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        with almadia.Client(f"127.0.0.1:{unused.getsockname()[1]}", timeout=0.3) as client:
            with concurrent.futures.ThreadPoolExecutor(10) as threads:
                errors = [each.exception() for each in [threads.submit(client.send, "t", "") for _ in range(10)]]
    assert {(type(error), error.outcome) for error in errors} == {(almadia.UnavailableError, "NOT_APPLIED")}
    assert "The producer of 't' waits for a broker" in caplog.text


class Broker(stubs.ProducerServiceServicer):
    """It acknowledges no batch of the topic `stuck`."""

    def __init__(self):
        self.rules, self.rule_calls, self.records, self.results = {}, 0, queue.SimpleQueue(), None

    def GetRecordRules(self, request, context):
        self.rule_calls += 1
        return pb.GetRecordRulesResponse(**self.rules)

    def ProduceStream(self, requests, context):
        topic = next(requests).open.topic
        yield pb.ProduceStreamResponse(opened={"partitions": 1, "producer_epoch": 1, "max_batch_bytes": 1 << 20})
        for request in requests:
            for record in request.batch.batch.records.records:
                self.records.put(record)
            if topic != "stuck":
                yield pb.ProduceStreamResponse(ack={"results": self.results or [{"record_count": request.batch.batch.record_count}]})


@pytest.fixture
def broker():
    with serving(stubs.add_ProducerServiceServicer_to_server, servicer := Broker()) as servicer.address:
        with almadia.Client(servicer.address) as servicer.client:
            yield servicer


def test_a_full_topic_holds_up_no_other(broker, monkeypatch):
    monkeypatch.setattr(_producer, "BUFFER_BYTES", 1)
    with pytest.raises(almadia.UnavailableError) as failed, almadia.Client(broker.address, timeout=0.5) as client:
        stuck = [client.send("stuck", bytes(200_000)) for _ in range(_producer.OWN_BATCHES)]
        client.send("t", "").result()
        assert not stuck[0]._batch.done.done()
    assert failed.value.outcome == "UNKNOWN"


def test_a_batch_that_a_refusal_leaves_in_doubt_is_not_numbered_anew():
    class Racing(Broker):
        """Another leader has stored the second batch, whose sequences follow those of the refused one."""

        def ProduceStream(self, requests, context):
            next(requests)
            self.rule_calls += 1
            positions = [{"partition": 0}, {"partition": 1, "last_sequence": 2 * (self.rule_calls > 1)}]
            yield pb.ProduceStreamResponse(opened={"partitions": 2, "producer_epoch": self.rule_calls, "positions": positions,
                                                   "max_batch_bytes": 1 << 20})
            first, _ = next(requests), next(requests)
            abort(context, grpc.StatusCode.INVALID_ARGUMENT, "RECORD_TOO_LARGE", batch_id=str(first.batch.batch_id))

    with serving(stubs.add_ProducerServiceServicer_to_server, Racing()) as address, almadia.Client(address) as client:
        sent = [client.send("t", bytes(200_000), key="k") for _ in range(3)]
        assert [outcome(each)[1] for each in sent] == ["NOT_APPLIED", "UNKNOWN", "NOT_APPLIED"]


def test_each_record_gets_its_own_place_from_mixed_results():
    batch = almadia._batch.Batch(None, 0)
    batch.results = [pb.PartitionResult(partition=1, first_offset=5, record_indexes=[0, 3], outcome=records.WRITE_OUTCOME_APPLIED),
                     pb.PartitionResult(partition=1, record_indexes=[1, 2], record_offsets=[2, -1],
                                        outcome=records.WRITE_OUTCOME_DUPLICATE)]
    batch.numbers = list(range(4))
    batch.done.set_result(None)
    places = [almadia.Delivery(batch, index).result() for index in range(4)]
    assert [(*place, place.is_duplicate) for place in places] == [(1, 5, False), (1, 2, True), (1, -1, True), (1, 6, False)]


def test_an_id_without_a_window_gets_one_warning_and_plain_records_ask_nothing(broker, caplog):
    broker.rules = {"scheduled": True}
    broker.client.send("plain", "").result()
    for _ in range(3):
        broker.client.send("t", "", record_id="a").result()
    assert (broker.rule_calls, caplog.text.count("dedup.window")) == (1, 1)


def test_a_delay_is_refused_only_after_a_fresh_answer(broker):
    broker.rules = {"retention_time_ms": 60_000}
    with pytest.raises(almadia.InvalidRequestError, match="'scheduled': True") as refused:
        broker.client.send("t", "", delay=1)
    assert (refused.value.reason, refused.value.outcome) == ("INVALID_ARGUMENT", "NOT_APPLIED")
    broker.rules["scheduled"], start = True, time.time()
    for delay in 30, datetime.timedelta(seconds=30):
        broker.client.send("t", "", delay=delay)
        [header] = broker.records.get(timeout=HANG_SECONDS).headers
        assert header.key == "almadia-deliver-at" and start <= int(header.value) / 1000 - 30 <= time.time() + 0.001
    assert broker.rule_calls == 2
    with pytest.raises(almadia.InvalidRequestError, match="retention.group"):
        broker.client.send("t", "", delay=61)


def test_an_id_and_a_time_that_the_topic_honours_get_no_warning(broker, caplog):
    broker.rules = {"dedup_window_ms": 1, "scheduled": True, "retention_time_ms": -1}
    broker.client.send("t", "", record_id="a", deliver_at=datetime.datetime(2100, 1, 1, tzinfo=datetime.timezone.utc)).result()
    assert (broker.records.get().headers[0].value, caplog.text) == (b"4102444800000", "")


@pytest.mark.parametrize("header, warning", [("1700000000", "in seconds"), ("1700000000000.5", "decimal digits"), ("1700000000000", None)])
def test_a_wrong_time_in_a_header_gets_a_warning(broker, caplog, header, warning):
    broker.client.send("t", "", headers={"almadia-deliver-at": header}).result()
    assert warning in caplog.text if warning else not caplog.text


def test_wrong_options_are_refused_with_the_nearest_one():
    client, naive = almadia.Client("127.0.0.1:1"), datetime.datetime(2100, 1, 1)
    attempts = {"mean 'timeout'": lambda: almadia.aio.Client(timout=1), "mean 'delay'": lambda: client.send("t", "", dealy=1),
                "mean 'record_id'": lambda: client.producer().send("t", "", recordId="a"),
                "mean 'job_timeout'": lambda: client.worker("g", "t", print, jobtimeout=1),
                "mean 'partitions'": lambda: client.create_topic("t", num_partitions=6),
                "mean 'retention_time_ms'": lambda: client.create_topic("t", config={"retention_ms": 1}),
                "mean 'max_wait'": lambda: client.consumer("g", "t").batches(wait=1),
                "not 'zstd'": lambda: client.producer(compression="zstd"), "not 'lz4'": lambda: client.transaction(compression="lz4"),
                "job_timeout must": lambda: client.worker("g", "t", print, job_timeout=0),
                "needs auto_commit": lambda: client.consumer("g", "t", exactly_once=True, auto_commit=False),
                "delay takes seconds": lambda: client.send("t", "", deliver_at=1_700_000_000),
                "needs a time zone": lambda: client.send("t", "", deliver_at=naive), "delay must": lambda: client.send("t", "", delay=-1),
                "either": lambda: client.send("t", "", delay=1, headers={"almadia-deliver-at": "1"})}
    with client:
        for text, attempt in attempts.items():
            with pytest.raises((TypeError, ValueError), match=text):
                attempt()


def test_exist_ok_warns_of_the_settings_that_differ(client, caplog):
    for _ in range(2):
        client.create_topic("t", 2, exist_ok=True, config={"retention_time_ms": 60_000})
        client.create_queue_group("g", "t", exist_ok=True, config={"lease_ms": 5000})
    assert not caplog.text
    client.create_topic("t", 3, compacted=True, exist_ok=True)
    client.create_queue_group("g", "t", exist_ok=True, config={"lease_ms": 5000, "dead_letter_topic": "dead"})
    assert "partitions is 2, not 3; compaction is " in caplog.text and ": dead_letter_topic is '', not 'dead'. " in caplog.text


def test_only_loopback_addresses_bypass_a_proxy():
    assert all(map(_connection.is_loopback, ["localhost:1", "a.localhost:1", "127.0.0.2:1", "[::1]:1", "dns:///localhost:1"]))
    assert not any(map(_connection.is_loopback, ["localhost.example.com:1", "broker:1", "192.0.2.1:1"]))
