#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A member of a random program, as trial.py describes it, with almadia.Client. programs_driver_aio.py shares what does not block."""

import contextlib
import gc
import os
import signal
import sys
import threading
import time
import traceback
from typing import Any, Iterable, Iterator

import almadia

TOPIC, READS, COMMITS, SENDS = sys.argv[1:]
CONCURRENCY = 4
ROWS_MAX = 25
WORK_SECONDS = 0.003
STORE_SECONDS = 0.05
SLOW_SECONDS = 2
FILLERS = [bytes(500_000)] * 8
# A handover that waits for its timeout fails the program.
CONSUMER_OPTIONS: dict[str, Any] = {"auto_commit": COMMITS == "auto", "resume_window": 1, "revoke_timeout": 600}
WORKER_OPTIONS: dict[str, Any] = {"concurrency": CONCURRENCY, "stop_timeout": 0.2}

Input = almadia.Record | almadia.Job


class Failure(Exception):
    """What the step `raise` throws."""


@contextlib.contextmanager
def going_on() -> Iterator[None]:
    """Catches the errors that the steps provoke."""
    try:
        yield
    except Failure:
        pass
    except almadia.AlmadiaError as error:
        if error.reason not in ("KEY_REQUIRED", "COMMIT_STALE"):
            raise


def die(*_: object) -> None:
    traceback.print_exc()
    os._exit(1)


def collect_garbage() -> None:
    """A real program allocates enough for that to happen."""
    while True:
        time.sleep(1)
        gc.collect()


class Script:
    """What a member remembers."""

    def __init__(self) -> None:
        self.reader: Any = None
        """The consumer or worker, for a stop."""
        self.paused: list[tuple[Any, list[almadia.TopicPartition]]] = []
        self.refused: set[str] = set()
        self.is_stopped = False

    def step_of(self, record: Input) -> str:
        value, place = (record.value or b"").decode(), f"{record.partition}:{record.offset}"
        if value in ("ok", "skipped", "store"):
            return value
        try:
            with open(place, "x") as file:
                file.write(str(os.getpid()))
        except FileExistsError:
            return "ok"
        if value == "refuse":
            self.refused.add(place)
        elif value == "drop":
            threading.Thread(target=collect_garbage, daemon=True).start()
        elif value == "raise":
            raise Failure()
        return value

    def key_of(self, record: Input) -> str | None:
        if (place := f"{record.partition}:{record.offset}") in self.refused:
            self.refused.discard(place)
            return None
        return place

    def pause(self, consumer: Any) -> None:
        consumer.pause(*(partitions := consumer.assignment))
        self.paused.append((consumer, partitions))

    def resume(self) -> None:
        while self.paused:
            consumer, partitions = self.paused.pop()
            consumer.resume(*partitions)

    def stop(self) -> None:
        self.is_stopped = True
        if reader := self.reader:
            reader.stop()

    def begin(self, reader: Any) -> None:
        self.reader = reader
        if self.is_stopped:
            reader.stop()


class Member(Script):
    def run(self) -> None:
        threading.Thread(target=self.listen, daemon=True).start()
        while not self.is_stopped:
            self.client, self.closer = almadia.Client(), threading.Thread(target=self.close_client)
            self.producer = self.client.producer()
            while not self.is_stopped and not self.closer.ident:
                with going_on():
                    self.work() if READS == "worker" else self.consume()
            self.closer.join() if self.closer.ident else self.close_client()

    def listen(self) -> None:
        for _ in sys.stdin:
            self.resume()
        self.stop()

    def close_client(self) -> None:
        with going_on():
            self.client.close()

    def work(self) -> None:
        self.begin(worker := self.client.worker(TOPIC, TOPIC, self.handle_job, **WORKER_OPTIONS))
        worker.run()

    def handle_job(self, job: almadia.Job) -> None:
        if (step := self.step_of(job)) == "close":
            self.closer.start()
        end = time.monotonic() + (SLOW_SECONDS if step == "slow" else WORK_SECONDS)
        while time.monotonic() < end:
            if job.cancelled:
                return
            time.sleep(WORK_SECONDS)
        self.send(self.key_of(job))

    def consume(self) -> None:
        def revoke(_: almadia.TopicPartition) -> None:
            with going_on():
                self.store(consumer, [])

        def handle(record: almadia.Record) -> None:
            if self.handle(consumer, record) == "close":
                self.closer.start()

        self.rows: list[almadia.Record] = []
        self.storing, self.collecting = threading.Lock(), threading.Lock()
        consumer = self.client.consumer(TOPIC, TOPIC, on_revoke=revoke if COMMITS == "callback" else None, **CONSUMER_OPTIONS)
        self.begin(consumer)
        exit_step = "break"
        if READS == "handler":
            consumer.run(handle, CONCURRENCY)
            exit_step = ""
        while exit_step == "break":
            with going_on():
                exit_step = self.loop(consumer, consumer.batches(100, 0.2) if READS == "batches" else ([record] for record in consumer))
        self.reader = None
        if exit_step == "close":
            self.closer.start()
        elif exit_step != "drop" and not self.closer.ident:
            consumer.close()

    def loop(self, consumer: almadia.Consumer, batches: Iterable[list[almadia.Record]]) -> str:
        """Returns the step that has ended the loop, if any."""
        for batch in batches:
            for record in batch:
                if (step := self.handle(consumer, record)) in ("break", "close", "drop"):
                    return step
                if step in ("seek", "rewind", "skip"):
                    break
        return ""

    def handle(self, consumer: almadia.Consumer, record: almadia.Record) -> str:
        step = self.step_of(record)
        time.sleep(SLOW_SECONDS if step == "slow" else WORK_SECONDS)
        if step in ("seek", "rewind"):
            consumer.seek(record, record.offset - (5 if step == "rewind" else 0))
        elif step == "crash":
            with going_on():
                for filler in FILLERS:
                    self.send("filler", filler)
                self.finish(consumer, record, "commit")
            os.kill(os.getpid(), signal.SIGKILL)
        elif READS == "handler" or step not in ("break", "close", "drop"):
            self.finish(consumer, record, step)
        if step == "skip":
            consumer.seek(record, record.offset + 4)
        elif step == "pause":
            self.pause(consumer)
        return step

    def finish(self, consumer: almadia.Consumer, record: almadia.Record, step: str) -> None:
        if COMMITS == "auto":
            self.send(self.key_of(record))
            if step == "commit":
                consumer.commit(record) if READS == "batches" else consumer.commit()
        elif step in ("commit", "store") or len(self.rows) >= ROWS_MAX:
            self.store(consumer, [record])
        else:
            with self.collecting:
                self.rows.append(record)

    def store(self, consumer: almadia.Consumer, own: list[almadia.Record]) -> None:
        """Other handlers collect further rows meanwhile."""
        with self.storing:
            with self.collecting:
                rows, self.rows = self.rows, []
            time.sleep(STORE_SECONDS)
            try:
                for row in rows + own:
                    self.send(self.key_of(row))
            except almadia.AlmadiaError:
                with self.collecting:
                    self.rows[:0] = rows
                raise
            consumer.commit(rows + own)

    def send(self, key: str | None, value: bytes = b"done") -> None:
        sender: almadia.Producer | almadia.Client = self.producer if SENDS == "buffered" else self.client
        delivery = sender.send(f"{TOPIC}.out", value, key=key)
        if SENDS == "waited":
            delivery.result()


if __name__ == "__main__":
    threading.excepthook = die
    Member().run()
