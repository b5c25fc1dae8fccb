# SPDX-License-Identifier: Apache-2.0
"""Runs each code block of the README as it is written, and checks what its comments promise."""

import ast
import asyncio
import contextlib
import http.client
import pathlib
import re
import socket
import subprocess
import sys
import time
import types

import pytest

import almadia
import almadia.aio
from almadia._queue import QueueCore
from almadia.v1 import queue_service_pb2 as queues, schema_service_pb2 as schemas
from scripted import HANG_SECONDS

README = pathlib.Path(__file__).parents[1] / "README.md"
TEXT = README.read_text(encoding="utf-8") if README.exists() else ""
BLOCKS = re.findall(r"^```python\n(.*?)^```", TEXT, re.M | re.S)
MARKS = []


def block(mark):
    """Gives the test the one block that has this text."""
    MARKS.append(mark)
    return pytest.mark.parametrize("code", [code for code in BLOCKS if mark in code], ids=lambda _: "")


class Done(Exception):
    """Ends a loop that would run for ever."""


class Signals:
    """Keeps the block's handler from the process of the tests."""

    SIGTERM = 15

    def signal(self, number, handler):
        self.terminate = handler


def run(code, **names):
    with contextlib.suppress(Done):
        exec(compile(code, str(README), "exec"), names)
    return names


def values(client, topic):
    return [record.value for record in client.reader(topic, until_end=True)]


def stats(client):
    return client.get_queue_group("mail").queues[0].stats


def prepare(client, *jobs):
    client.create_topic("jobs")
    client.create_queue_group("mail", "jobs")
    for job in jobs:
        client.send("jobs", job).result()


@block('client.consumer("billing", "orders")')
def test_the_first_program_reads_its_record(code, client, almadia_broker):
    def show(*words):
        shown.append(words)
        raise Done

    shown = []
    run(code.replace("127.0.0.1:9400", almadia_broker.server), print=show)
    assert [words[1:] for words in shown] == [(0, b"paid")]


@block("producer.flush()")
def test_a_delivery_names_the_place_of_its_record(code, client):
    names = run(code, producer=client.producer())
    [record] = client.reader("orders", until_end=True)
    assert (record.partition, record.offset, record.headers) == (names["partition"], names["offset"], [("trace", b"1")])


@block("send_buffered")
def test_awaited_and_buffered_records_are_stored(code, client, almadia_broker):
    async def send():
        async with almadia.aio.Client(almadia_broker.server) as names["client"]:
            await eval(compile(code, str(README), "exec", ast.PyCF_ALLOW_TOP_LEVEL_AWAIT), names)
            assert (names["stored"].offset, values(client, "orders")) == (0, [b"paid", b"a", b"b"])

    client.create_topic("orders")
    names = {"lines": "ab"}
    asyncio.run(send())


@block("record_id=")
def test_an_id_is_stored_once(code, client, capsys):
    run(code, client=client)
    assert (capsys.readouterr().out, values(client, "payments")) == ("True\n", [b"10"])


@block("on_revoke=save_state")
def test_a_terminated_consumer_saves_and_commits(code, client):
    client.create_topic("orders")
    for value in "ab":
        client.send("orders", value).result()
    signal, saved = Signals(), []
    run(code, client=client, signal=signal, save_state=saved.append, bill=lambda *_: signal.terminate())
    assert (saved, next(client.consumer("billing", "orders")).value) == ([("orders", 0)], b"b")


@block("insert_all")
def test_a_failed_batch_comes_again(code, client):
    def insert_all(batch):
        batches.append([record.offset for record in batch])
        if len(batches) > 1:
            raise Done

    client.create_topic("orders")
    with client.producer() as producer:
        for _ in range(1000):
            producer.send("orders", "")
    batches = []
    for _ in range(2):
        run(code, client=client, insert_all=insert_all)
    assert batches[0][0] == 0 and batches[1][0] == batches[2][0] == len(batches[0]) <= 500


@block('"debits"')
def test_transactions_commit_their_records_and_offsets(code, client):
    client.create_topic("orders")
    client.send("orders", "a").result()
    consumer = client.consumer
    client.consumer = lambda *names, **options: consumer(*names, **options, idle_timeout=0.5)
    run(code, client=client)
    assert [values(client, topic) for topic in ("debits", "credits", "audited")] == [[b"10"], [b"10"], [b"a"]]
    client.send("orders", "b")
    assert next(consumer("audit", "orders")).value == b"b"


@block("job.postpone")
def test_a_worker_rejects_postpones_accepts_and_releases(code, client, monkeypatch):
    def settle(queue, settlements, *more):
        # The stopping worker may get the released job once more, and gives it back.
        sent.extend((queues.SettleAction.Name(each.action), each.delay_ms) for each in settlements
                    if each.action != queues.SETTLE_ACTION_RETURN)
        results = yield from original(queue, settlements, *more)
        if len(set(sent)) >= 4:
            signal.terminate()
        return results

    def send_mail(address):
        mailed.append(address)
        if address == b"broken":
            raise OSError("no route")

    original, sent, mailed, signal = QueueCore._settle_once, [], [], Signals()
    monkeypatch.setattr(QueueCore, "_settle_once", settle)
    client.create_topic("jobs")
    for value in "", "busy", "broken":
        client.send("jobs", value).result()
    start = time.time()
    run(code.replace("is_busy()", "job.value == b'busy'"), client=client, signal=signal, send_mail=send_mail)
    assert {(action.removeprefix("SETTLE_ACTION_"), delay) for action, delay in sent} == {
        ("ACCEPT", 0), ("POSTPONE", 60_000), ("REJECT", 0), ("RELEASE", 0)}
    assert set(mailed) == {b"ada@example.com", b"broken"} and stats(client).deliveries == len(sent) - 1
    assert dict(next(client.reader("jobs.dead")).headers)["__dlq.errors.message"] == b"no address"
    delayed = list(client.reader("jobs", until_end=True))[-1]
    assert start <= int(dict(delayed.headers)["almadia-deliver-at"]) / 1000 - 3600 <= time.time()


@block("transaction.accept(job)")
def test_a_transaction_accepts_a_job_with_its_result(code, client):
    prepare(client, "a")
    client.worker("mail", "jobs", run(code, client=client)["handle"], until_empty=True).run()
    assert (values(client, "receipts"), stats(client).accepted) == ([b"a"], 1)


@block("queue.receive")
def test_the_plain_calls_accept(code, client):
    prepare(client, "a", "b")
    run(code, client=client)
    assert stats(client).accepted == 2


@block("start_response")
@pytest.mark.parametrize("command", re.findall(r"^    (gunicorn .*)$", TEXT, re.M))
def test_gunicorn_confirms_only_stored_jobs(code, command, client, environment, tmp_path):
    def status(query):
        with contextlib.closing(http.client.HTTPConnection(*listener.getsockname(), timeout=HANG_SECONDS)) as connection:
            connection.request("GET", f"/?{query}")
            return connection.getresponse().status

    client.create_topic("jobs", config={"max_batch_bytes": 2048})
    (tmp_path / "app.py").write_text(code)
    with socket.create_server(("127.0.0.1", 0)) as listener:
        server = subprocess.Popen([sys.executable, "-m", *command.split(), "--bind", f"fd://{listener.fileno()}"], cwd=tmp_path,
                                  env=environment, pass_fds=[listener.fileno()], stderr=subprocess.PIPE, text=True)
        try:
            assert [status(query) for query in ("a", "x" * 3000, "b")] == [202, 503, 202]
        finally:
            server.terminate()
            log = server.communicate(timeout=HANG_SECONDS)[1]
    assert (values(client, "jobs"), server.returncode) == ([b"a", b"b"], 0) and "Traceback" not in log, log


@block("lifespan")
def test_the_end_of_an_application_finishes_its_job_and_flushes(code, client, almadia_broker, monkeypatch):
    async def handle(job):
        begun.set()
        await asyncio.sleep(0)
        await names["client"].send("out", job.value)

    async def serve():
        async with names["lifespan"](types.SimpleNamespace(state=types.SimpleNamespace())):
            await begun.wait()

    prepare(client, "a")
    monkeypatch.setenv("ALMADIA_SERVER", almadia_broker.server)
    begun, names = asyncio.Event(), run(code, almadia=almadia, asyncio=asyncio, contextlib=contextlib, handle=handle)
    asyncio.run(asyncio.wait_for(serve(), HANG_SECONDS))
    assert (values(client, "out"), stats(client).accepted) == ([b"a"], 1)


@block("multiprocessing.Pool")
def test_a_pool_stores_all_records(code, client, environment, tmp_path):
    (program := tmp_path / "pool.py").write_text(code)
    subprocess.run([sys.executable, program], env=environment, check=True, timeout=HANG_SECONDS)
    assert sorted(map(int, values(client, "jobs"))) == list(range(10))


@block("client.encode(")
def test_json_is_stored_with_a_schema_and_read_again(code, client, capsys):
    schema = {"text": '{"type": "record", "name": "Invoice", "fields": [{"name": "id", "type": "long"}]}'}
    request = schemas.RegisterSchemaRequest(subject="invoices-value", schema=schema)
    number = client.call("SchemaService/RegisterSchema", request, schemas.RegisterSchemaResponse).version.schema.id
    run(code, client=client)
    assert (capsys.readouterr().out, values(client, "invoices")) == ('{"id":7}\n', [number.to_bytes(5, "big") + b"\x0e"])


def test_each_block_has_one_test():
    assert BLOCKS and [sum(mark in code for mark in MARKS) for code in BLOCKS] == [1] * len(BLOCKS) == [1] * len(MARKS)
