# SPDX-License-Identifier: Apache-2.0
"""The history that the clients of the scenario `transactions` record, and its checks. README.md defines a read."""

import collections
import json
import math
from typing import Iterable, NamedTuple

from cluster import Failed, demand

BANK, SOURCE, TARGET, ABANDONED = "bank", "events", "filed", "abandoned"
PARTITIONS = {BANK: 12, SOURCE: 6, TARGET: 4, ABANDONED: 3}
COMMITTED = "committed"
# A release waits while its coordinator is down or cut off. The limit is about 30 s. It counts reads, because a slow restart of all
# brokers stops reads and releases alike.
ALONE_READS_MAX = 100


class Record(NamedTuple):
    """In the bank, the key is an account and the value is an amount."""
    topic: str
    partition: int
    key: str
    value: str
    transaction_id: str = ""


class Outcome(NamedTuple):
    """The final answer to a commit. The verdict is COMMITTED, or the reason of the refusal."""
    records: list[Record]
    answered_seconds: float
    verdict: str
    pending: list[int]


class Read(NamedTuple):
    """A read of the bank. It lists only the records that the previous read did not have."""
    records: list[Record]
    began_seconds: float


class Stored(NamedTuple):
    """A topic, read from its beginning after the run."""
    records: list[Record]


class History(NamedTuple):
    outcomes: list[Outcome]
    reads: list[Read]
    stored: list[Record]


def encode(event: Outcome | Read | Stored) -> str:
    return json.dumps([type(event).__name__, *event])


def decode(lines: Iterable[str]) -> History:
    history = History([], [], [])
    for kind, fields, *rest in map(json.loads, lines):
        records = [Record(*each) for each in fields]
        if kind == "Outcome":
            history.outcomes.append(Outcome(records, *rest))
        elif kind == "Read":
            history.reads.append(Read(records, *rest))
        else:
            history.stored.extend(records)
    return history


def grouped(records: Iterable[Record], field: str) -> dict[object, list[Record]]:
    groups = collections.defaultdict(list)
    for record in records:
        groups[getattr(record, field)].append(record)
    return groups


def demand_each_once(expected: Iterable[object], found: Iterable[object]) -> None:
    surplus = collections.Counter(found)
    surplus.subtract(expected)
    for item, count in surplus.items():
        demand(count == 0, f"{'LOST' if count < 0 else 'DOUBLED OR NEVER WRITTEN'}: {item}")


def check_verdicts(history: History) -> None:
    """The clients' topics hold exactly the records of the committed transactions."""
    visible = grouped(history.stored, "transaction_id")
    for outcome in history.outcomes:
        demand(outcome.verdict == COMMITTED or outcome.records[0].transaction_id not in visible, f"REFUSED BUT VISIBLE: {outcome}")
    demand_each_once((r for o in history.outcomes if o.verdict == COMMITTED for r in o.records),
                     (r for r in history.stored if r.topic != TARGET))


def check_sums(history: History) -> int:
    """Checks the sum at every read. Returns the number of reads that had money in transit."""
    alone: dict[str, tuple[Record, int]] = {}
    total = reads_in_transit = 0
    for number, read in enumerate(history.reads):
        for record in read.records:
            total += int(record.value)
            if alone.pop(record.transaction_id, None) is None:
                alone[record.transaction_id] = record, number
        in_transit = sum(int(half.value) for half, _ in alone.values())
        demand(total == in_transit, f"WRONG SUM: {total - in_transit} at read {number}")
        for half, since in alone.values():
            demand(number - since < ALONE_READS_MAX, f"HALF: {half} is still alone at read {number}")
        reads_in_transit += bool(alone)
    demand(not alone, f"HALF: alone at the last read: {list(alone.values())[:3]}")
    return reads_in_transit


def check_freshness(history: History) -> None:
    """A read has every transfer that was answered before it began, except in partitions that the answer called pending."""
    last_missed = {record: before.began_seconds for before, read in zip(history.reads, history.reads[1:]) for record in read.records}
    for outcome in history.outcomes:
        for record in outcome.records:
            demand(record.partition in outcome.pending or last_missed.get(record, -math.inf) < outcome.answered_seconds,
                   f"ANSWERED BUT NOT READ: {record}")


def check_stability(history: History) -> None:
    """The reads during the faults saw the same records at the same offsets as the read afterwards."""
    during = grouped((record for read in history.reads for record in read.records), "partition")
    after = grouped((record for record in history.stored if record.topic == BANK), "partition")
    for partition in range(PARTITIONS[BANK]):
        demand(during[partition] == after[partition], f"CHANGED: partition {partition} of the bank")


def check_pipeline(history: History) -> None:
    """Each event has its two results once, from one transaction. A customer's results have the order of the events."""
    topics = grouped(history.stored, "topic")
    demand_each_once(((key, event.value) for event in topics[SOURCE] for key in (event.key, json.loads(event.value)["order"])),
                     ((result.key, result.value) for result in topics[TARGET]))
    for one, other in grouped(topics[TARGET], "value").values():
        demand(one.transaction_id == other.transaction_id != "", f"SPLIT: {one} and {other}")
    results = grouped(topics[TARGET], "key")
    for customer, events in grouped(topics[SOURCE], "key").items():
        demand([r.value for r in results[customer]] == [e.value for e in events], f"REORDERED: the results of {customer}")


def check(history: History) -> None:
    check_verdicts(history)
    check_sums(history)
    check_freshness(history)
    check_stability(history)
    check_pipeline(history)


def falsified(history: History) -> list[tuple[str, History]]:
    """Copies of a correct history with one defect each, and the beginning of the message that must report it."""
    outcomes, reads, stored = history
    refused = next(o for o in outcomes if o.verdict != COMMITTED)
    half = next(o.records[0] for o in outcomes if o.verdict == COMMITTED and o.records[0].topic == BANK and not o.pending)
    result = next(r for r in stored if r.topic == TARGET)

    def replace(records: list[Record], old: Record, *new: Record) -> list[Record]:
        return [each for record in records for each in (new if record == old else (record,))]

    def storing(old: Record, *new: Record) -> History:
        return history._replace(stored=replace(stored, old, *new))

    def reading(*new: Record) -> History:
        return history._replace(reads=[read._replace(records=replace(read.records, half, *new)) for read in reads])

    return [
        ("REFUSED BUT VISIBLE", history._replace(stored=stored + refused.records)),
        ("LOST", storing(half)),
        ("DOUBLED", storing(half, half, half)),
        ("WRONG SUM", reading(half._replace(value="0"))),
        ("HALF", reading()),
        ("HALF", history._replace(reads=reading().reads + [Read([], math.inf)] * ALONE_READS_MAX + [Read([half], math.inf)])),
        ("ANSWERED BUT NOT READ", history._replace(outcomes=[o._replace(answered_seconds=0) for o in outcomes])),
        ("CHANGED", reading(half._replace(key="another"))),
        ("LOST", storing(result)),
        ("DOUBLED", storing(result, result, result)),
        ("SPLIT", storing(result, result._replace(transaction_id="another"))),
        ("REORDERED", history._replace(stored=[r for r in stored if r.topic != TARGET] + grouped(stored, "topic")[TARGET][::-1])),
    ]


def demand_checks_can_fail(history: History) -> int:
    """Returns the number of planted defects, all of which the checks reported."""
    defects = falsified(history)
    for expected, wrong in defects:
        try:
            check(wrong)
        except Failed as found:
            demand(str(found).startswith(expected), f"the planted defect {expected} was reported as {found}")
        else:
            raise Failed(f"the checks missed the planted defect {expected}")
    return len(defects)
