# SPDX-License-Identifier: Apache-2.0
"""The clients of the scenarios `transactions` and `upgrade`. They run as a process of their own, in a Python with gRPC.

usage: transaction_clients.py HOST:PORT[,HOST:PORT...] create | load | hold | abandon | attempt TOPIC
"""

import itertools
import json
import os
import random
import subprocess
import sys
import threading
import time
import traceback
from typing import Any, Callable

from almadia.v1.transaction_service_pb2 import TRANSACTION_STATE_EXPIRED, TRANSACTION_STATE_OPEN

from cluster import demand, wait_until
from transaction_calls import Brokers, Refused, parts_of
from transaction_history import ABANDONED, BANK, COMMITTED, PARTITIONS, SOURCE, TARGET, Outcome, Read, Record, Stored, encode

TELLERS = 3
# Each teller, the feeder and the reader rest this long on average between two steps.
REST_SECONDS = 0.3
TIMEOUT_MS = 10_000
GONE_SECONDS_MAX = 30
STYLES = ("staged", "aborted", "atomic", "resent", "fenced", "staged", "repeated", "atomic", "late", "staged")
REFUSALS = {"aborted": "TRANSACTION_OVER", "fenced": "TRANSACTION_FENCED"}


def create(brokers: Brokers) -> None:
    for topic, partitions in PARTITIONS.items():
        try:
            brokers.call("CreateTopic", topic={"topic": topic, "partitions": partitions, "replication_factor": 3})
        except Refused as refused:
            if refused.reason != "TOPIC_EXISTS":  # the answer to an earlier attempt came too late
                raise


def transact(brokers: Brokers, style: str, records: list[Record], **settings: object) -> Outcome:
    """Runs one transaction to its final answer, in one of STYLES."""
    if style == "fenced":
        settings["producer_id"] = f"teller-{threading.get_native_id()}"
    begun = brokers.call("BeginTransaction", timeout_ms=1000 if style == "late" else TIMEOUT_MS, **settings)
    handle, records = begun.transaction, [r._replace(transaction_id=begun.transaction_id) for r in records]
    receipts = [] if style == "atomic" else brokers.stage(handle, records)
    if style == "resent":
        receipts = brokers.stage(handle, records)
    elif style == "aborted":
        brokers.call("AbortTransaction", transaction=handle)
    elif style == "fenced":
        brokers.call("BeginTransaction", **settings)
    elif style == "late":
        time.sleep(random.uniform(0.5, 2.5))  # the commit races with the deadline
    try:
        answer = (brokers.call("ProduceAtomic", transaction=handle, parts=parts_of(records)) if style == "atomic" else
                  brokers.call("CommitTransaction", transaction=handle, receipts=receipts, record_count=len(records)))
    except Refused as refused:
        # A repeated commit gets TRANSACTION_OVER if the refusal of the first one was lost.
        if refused.reason not in ("TRANSACTION_EXPIRED", "TRANSACTION_OVER", REFUSALS.get(style)):
            raise
        return Outcome(records, time.monotonic(), refused.reason, [])
    outcome = Outcome(records, time.monotonic(), COMMITTED, [each.partition for each in answer.pending])
    demand(style not in REFUSALS, f"transaction {begun.transaction_id} was {style}, and then committed")
    if style == "repeated":
        brokers.call("CommitTransaction", transaction=handle, receipts=receipts, record_count=len(records))
    return outcome


def transfer(brokers: Brokers, number: int) -> Outcome:
    amount = random.randint(1, 1000)
    halves = zip(random.sample(range(PARTITIONS[BANK]), 2), (-amount, amount))
    return transact(brokers, STYLES[number % len(STYLES)], [Record(BANK, p, f"account-{p}", str(change)) for p, change in halves])


def feed(brokers: Brokers, number: int) -> Outcome:
    """Writes events for the pipeline, in a transaction that their partition decides."""
    partition = number % PARTITIONS[SOURCE]
    events = [Record(SOURCE, partition, f"customer-{partition}-{n % 3}", json.dumps({"order": f"{number}-{n}"})) for n in range(10)]
    style = random.choice([style for style in STYLES if style != "fenced"])
    return transact(brokers, style, events, only={"topic": SOURCE, "partition": partition})


def has_caught_up(brokers: Brokers) -> bool:
    offsets = brokers.call("GetCommittedOffsets", group=f"{TARGET}-workers").offsets
    return {each.source.partition: each.offset for each in offsets} == brokers.ends(SOURCE)


def is_nothing_staged(brokers: Brokers) -> bool:
    listed = brokers.call("ListTransactions")
    return not (listed.transactions or listed.next_page_token or listed.unreachable_broker_ids)


def load(brokers: Brokers) -> None:
    """Writes and reads until standard input ends, then waits for the pipeline and reads everything again. Prints the history."""
    stopping, printing = threading.Event(), threading.Lock()
    positions: dict[int, int] = {}

    def read() -> Read:
        began_seconds = time.monotonic()
        return Read(brokers.read(BANK, positions), began_seconds)

    def repeat(step: Callable[[Brokers, int], Outcome | Read]) -> None:
        numbers = itertools.count()
        while not stopping.wait(random.uniform(0, 2 * REST_SECONDS)):
            line = encode(step(brokers, next(numbers)))
            with printing:
                print(line, flush=True)

    threads = [threading.Thread(target=repeat, args=(step,)) for step in (*[transfer] * TELLERS, feed, lambda *_: read())]
    for thread in threads:
        thread.start()
    sys.stdin.read()
    stopping.set()
    for thread in threads:
        thread.join()
    wait_until(lambda: has_caught_up(brokers), "the workers have committed all events")
    wait_until(lambda: is_nothing_staged(brokers), "nothing is staged or waits for its release", seconds=60)
    print(encode(read()))
    for topic in (BANK, SOURCE, TARGET):
        print(encode(Stored(brokers.read(topic, {}))))


def in_each_partition(value: str) -> list[Record]:
    return [Record(ABANDONED, partition, "", value) for partition in range(PARTITIONS[ABANDONED])]


def hold(brokers: Brokers) -> None:
    """Stages records, prints the transaction's id, and waits to be killed."""
    begun = brokers.call("BeginTransaction", timeout_ms=TIMEOUT_MS)
    brokers.stage(begun.transaction, in_each_partition("abandoned"))
    print(begun.transaction_id, flush=True)
    sys.stdin.read()


def abandon(brokers: Brokers) -> None:
    """Kills a client in a transaction. Later records must be read while it is still open, and its own must be dropped in time."""
    with subprocess.Popen([sys.executable, __file__, brokers.servers, "hold"], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as client:
        assert client.stdout
        transaction_id = client.stdout.readline().decode().strip()
        client.kill()

    def describe(state: int, partitions: int) -> Any:
        """Returns the transaction if it has this state and is staged in so many partitions."""
        brokers.ends(ABANDONED)  # a partition without a leader would not show what it has staged
        got = brokers.call("GetTransaction", transaction_id=transaction_id)
        fits = not got.unreachable_broker_ids and (got.transaction.state, len(got.transaction.staged)) == (state, partitions)
        return got.transaction if fits else None

    began = time.monotonic()
    plain = in_each_partition("plain")
    for part in parts_of(plain):
        brokers.call("Produce", producer_id="plain", first_sequence=1, **part)
    later = sorted(plain + transact(brokers, "atomic", in_each_partition("committed")).records)
    wait_until(lambda: sorted(brokers.read(ABANDONED, {})) == later, "a reader has exactly the later records")
    read_ms = (time.monotonic() - began) * 1000
    held = wait_until(lambda: describe(TRANSACTION_STATE_OPEN, len(plain)), "the transaction is still open after that read", seconds=10)
    wait_until(lambda: describe(TRANSACTION_STATE_EXPIRED, 0), "the killed client's records are dropped")
    gone_seconds = time.time() - held.deadline_ms / 1000
    demand(gone_seconds <= GONE_SECONDS_MAX, f"the killed client's records were dropped {gone_seconds:.1f} s after the deadline")
    demand(sorted(brokers.read(ABANDONED, {})) == later, "the readable records changed when the transaction expired")
    print(f"later records were written and read in {read_ms:.0f} ms while its transaction was open; "
          f"its staged records were gone {gone_seconds:.1f} s after the deadline")


def attempt(brokers: Brokers, topic: str) -> None:
    """Tries three transactions on partitions 0 and 1 through each broker. Prints their outcomes."""
    for server in brokers.servers.split(","):
        for style in ("staged", "aborted", "atomic"):
            records = [Record(topic, partition, server, style) for partition in range(2)]
            try:
                print(encode(transact(Brokers(server), style, records)))
            except Refused as refused:
                print(encode(Outcome(records, time.monotonic(), refused.reason, [])))


def end_process(failure: threading.ExceptHookArgs) -> None:
    traceback.print_exception(failure.exc_value)
    os._exit(1)


if __name__ == "__main__":
    threading.excepthook = end_process
    commands: dict[str, Callable[..., None]] = {"create": create, "load": load, "hold": hold, "abandon": abandon, "attempt": attempt}
    commands[sys.argv[2]](Brokers(sys.argv[1]), *sys.argv[3:])
