# SPDX-License-Identifier: Apache-2.0
"""Forks, gevent, proxies, zip files and the end of a process. Each test is a program of its own."""

import pathlib
import shutil
import socket
import subprocess
import sys
import textwrap

import pytest

import almadia
from scripted import HANG_SECONDS


@pytest.fixture
def run(environment, tmp_path):
    def run(program, exit_code=0, **variables):
        ended = subprocess.run([sys.executable, "-c", textwrap.dedent(program)], env={**environment, **variables}, cwd=tmp_path, text=True,
                               capture_output=True, timeout=HANG_SECONDS)
        assert ended.returncode == exit_code, ended.stderr
        return ended
    return run


def values(client):
    return sorted(record.value.decode() for record in client.reader("t", until_end=True))


def test_parent_and_child_go_on_with_a_used_producer_and_the_end_of_the_child_flushes(client, run):
    run("""
        import multiprocessing, almadia
        producer = almadia.Client().producer()
        producer.send("t", "before")
        child = multiprocessing.get_context("fork").Process(target=lambda: [producer.send("t", "child") for _ in range(2000)])
        child.start()
        child.join()
        producer.send("t", "parent")
    """)
    assert values(client) == ["before", *["child"] * 2000, "parent"]


def test_grpc_looks_for_a_returning_broker_often_unless_the_program_says_otherwise(run, environment):
    name = "GRPC_CLIENT_CHANNEL_BACKUP_POLL_INTERVAL_MS"
    program = f"import os, almadia; almadia.Client().list_topics(); print(os.environ['{name}'])"
    environment.pop(name, None)
    assert [run(program).stdout, run(program, **{name: "900"}).stdout] == ["200\n", "900\n"]


def test_children_share_no_poller(run):
    ended = run("""
        import os, almadia
        almadia.Client().list_topics()
        if os.fork() == 0:
            print([path for path in map(os.path.realpath, os.scandir("/proc/self/fd")) if "eventpoll" in path])
    """)
    assert ended.stdout == "[]\n"


def test_a_child_of_a_consuming_parent_gets_advice_and_disturbs_nothing(client, run):
    ended = run("""
        import os, sys, almadia
        with almadia.Client() as client, client.consumer("g", "t") as consumer:
            client.send("t", "before").result()
            next(consumer)
            if os.fork() == 0:
                for attempt in lambda: client.send("t", ""), almadia.Client().list_topics, lambda: next(consumer):
                    try:
                        attempt()
                    except almadia.AlmadiaError as error:
                        print(error.outcome, "fork" in error.message, bool(error.advice))
                sys.exit()
            assert os.wait()[1] == 0
            client.send("t", "after")
            print(next(consumer).value)
    """)
    assert ended.stdout.splitlines() == ["NOT_APPLIED True True"] * 3 + ["b'after'"] and "keeps trying" not in ended.stderr


def test_producers_consumers_and_workers_share_a_thread_under_gevent(client, run):
    ended = run("""
        import almadia
        from gevent import monkey; monkey.patch_all()
        import gevent
        client = almadia.Client()
        client.create_topic("t")
        client.create_queue_group("g", "t")
        first = gevent.spawn(lambda: next(client.consumer("g", "t")))
        gevent.joinall([gevent.spawn(lambda: client.send("t", "job").result()) for _ in range(20)], raise_error=True)
        client.worker("g", "t", lambda job: client.send("out", "done"), concurrency=4, until_empty=True).run()
        print(first.get().value)
    """)
    assert (ended.stdout, len(list(client.reader("out", until_end=True)))) == ("b'job'\n", 20)


def test_a_zipped_package_passes_a_proxy_and_reports_a_record_that_fails_at_the_exit(client, run, tmp_path):
    client.create_topic("t", compacted=True)
    archive = shutil.make_archive(tmp_path / "app", "zip", pathlib.Path(almadia.__file__).parents[1], "almadia")
    with socket.socket() as proxy:
        proxy.bind(("127.0.0.1", 0))
        ended = run("""
            import atexit, almadia
            client = almadia.Client()
            atexit.register(client.send, "t", "last", key="k")
            client.send("t", "first", key="j")
            client.send("t", "no key")
            print(almadia.__file__)
        """, exit_code=1, PYTHONPATH=archive, http_proxy=f"http://127.0.0.1:{proxy.getsockname()[1]}", no_proxy="", no_grpc_proxy="")
    assert ended.stdout.startswith(archive) and "KEY_REQUIRED" in ended.stderr and values(client) == ["first", "last"]


@pytest.mark.parametrize("waits, exit_code", [(False, 1), (True, 0)])
def test_only_an_unseen_failure_changes_the_exit_code_and_open_files_are_still_written(client, run, tmp_path, waits, exit_code):
    client.create_topic("t", compacted=True)
    run(f"""
        import contextlib, almadia
        report = open("report.txt", "w")
        report.write("done")
        delivery = almadia.Client().send("t", "no key")
        with contextlib.suppress(almadia.AlmadiaError):
            {waits} and delivery.result()
    """, exit_code)
    assert (tmp_path / "report.txt").read_text() == "done"


def test_a_forked_child_whose_records_have_failed_unseen_exits_with_1(client, run):
    client.create_topic("t", compacted=True)
    assert run("""
        import multiprocessing, almadia
        child = multiprocessing.get_context("fork").Process(target=lambda: almadia.Client().send("t", "no key"))
        child.start()
        child.join()
        print(child.exitcode)
    """).stdout == "1\n"
