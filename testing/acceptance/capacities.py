# SPDX-License-Identifier: Apache-2.0
"""Reaches each capacity that a release's manual states, on a new broker with that release's default heap.

docs/contributing/checks.md has the table.
"""

import argparse
import collections
import contextlib
import dataclasses
import itertools
import math
import resource
import struct
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Callable, Iterator, Sequence

from bulk_clients import (VALUE, Calls, Kafka, PatientTeam, error_at, fields_of, produce_request, session_request, sized_fields,
                          start_brokers)
from cluster import Cluster, Failed, demand, wait_until
from json_api import batch_of
from kafka_bounds import ask, connect
from kafka_cluster import KafkaCluster
from memory_use import describe_bounds, live_heap_mib
from team_clients import field
from team_loads import FETCH, PRODUCE, SUBSCRIBE, encoded

COORDINATORS = 16
# The manual states what a whole limit holds, and that one principal gets this part of it.
SHARE = 7 / 8
THREADS = 16
PROGRESS_SECONDS = 15
TOPIC = "orders"
BEGIN = "TransactionService/BeginTransaction"


def murmur2(data: bytes) -> int:
    """Kafka's hash, which chooses a key's partition and a name's coordinator."""
    factor, mask, whole = 0x5BD1E995, 0xFFFFFFFF, len(data) & ~3
    result = 0x9747B28C ^ len(data)
    for word, in struct.iter_unpack("<I", data[:whole]):
        word = word * factor & mask
        result = result * factor & mask ^ (word ^ word >> 24) * factor & mask
    if whole < len(data):
        result = (result ^ int.from_bytes(data[whole:], "little")) * factor & mask
    result = (result ^ result >> 13) * factor & mask
    return (result ^ result >> 15) & 0x7FFFFFFF


def even_names(each: int, places: int = COORDINATORS) -> list[str]:
    """Names of which the same number hash to each place."""
    names, counts = list[str](), collections.Counter[int]()
    candidates = (f"application-{number:08}" for number in itertools.count())
    while len(names) < each * places:
        if counts[place := murmur2((name := next(candidates)).encode()) % places] < each:
            counts[place] += 1
            names.append(name)
    return names


def batch(records: Sequence[bytes]) -> bytes:
    return field(3, field(1, b"".join(field(1, record) for record in records)))


def write_all(calls: Calls, requests: Sequence[bytes]) -> None:
    for answer in calls.call_all(PRODUCE, requests):
        for _, result in sized_fields(answer):
            if failure := fields_of(result).get(5):
                raise Failed(fields_of(failure)[3].decode())


class Broker:
    """One broker and its clients."""

    def __init__(self, cluster: KafkaCluster, stack: contextlib.ExitStack) -> None:
        self.cluster, self.stack = cluster, stack
        self.team = PatientTeam(cluster, "users", "", 1)
        self.call, self.kafka = self.team.call, Kafka(self.team)
        self.reported = time.monotonic()

    def calls(self) -> Calls:
        """A gRPC connection that stays open until the heap has been measured."""
        calls = Calls(self.team)
        self.stack.enter_context(calls.link)
        return calls

    def topic(self, partitions: int, name: str = TOPIC, **config: object) -> None:
        self.call("TopicService/CreateTopic", topic={"topic": name, "partitions": partitions, "replicationFactor": 1, "config": config})

    def ready_topic(self, partitions: int, **config: object) -> None:
        self.topic(partitions, TOPIC, **config)
        self.wait_healthy()

    def wait_healthy(self) -> None:
        wait_until(lambda: self.call("ClusterService/GetClusterHealth").get("healthy"), "all partitions have leaders", 180)

    def steps(self, count: int, size: int, what: str) -> Iterator[slice]:
        """Divides the work, and prints how far it has come."""
        for first in range(0, count, size):
            if time.monotonic() > self.reported + PROGRESS_SECONDS:
                self.reported = time.monotonic()
                print(f"    {first:,} of {count:,} {what}", flush=True)
            yield slice(first, min(count, first + size))

    def each(self, count: int, what: str, make: Callable[[int], object]) -> None:
        with ThreadPoolExecutor(THREADS) as pool:
            for step in self.steps(count, 500, what):
                list(pool.map(make, range(count)[step]))


def groups(broker: Broker, each: int) -> None:
    broker.ready_topic(16)
    names = even_names(each)
    for action, what in (broker.kafka.commit, "groups"), (broker.kafka.demand_offsets, "groups read"):
        for step in broker.steps(len(names), 2_000, what):
            action(TOPIC, {name: range(1000 * number, 1000 * number + 16) for number, name in enumerate(names[step], step.start)})


def members(broker: Broker, count: int) -> None:
    broker.ready_topic(32)
    for step in broker.steps(count, 100, "members"):
        calls = broker.calls()
        for _ in range(count)[step]:
            calls.join("crowd", TOPIC)
    found = len(broker.call("GroupService/GetGroup", group="crowd", pageSize=5_000)["group"].get("members", ()))
    demand(found == count, f"the group has {found} members")


def wide_group(broker: Broker, count: int) -> None:
    broker.ready_topic(count)
    broker.kafka.commit(TOPIC, {"wide": count * [0]})
    broker.kafka.demand_offsets(TOPIC, {"wide": count * [0]})
    calls = broker.calls()
    calls.await_partitions(calls.join("wide", TOPIC), count)


def partitions(broker: Broker, count: int) -> None:
    """One Kafka transaction writes to all."""
    broker.ready_topic(count)
    producer, = broker.kafka.new_producers(["wide"])
    broker.kafka.begin(TOPIC, count, {"wide": producer})
    for step in broker.steps(count, 500, "partitions"):
        broker.kafka.produce(TOPIC, [produce_request(TOPIC, range(count)[step], producer, "wide")])
    broker.kafka.end({"wide": producer})


def topics(broker: Broker, count: int) -> None:
    broker.each(count, "topics", lambda number: broker.topic(1, f"topic-{number}"))
    broker.wait_healthy()


def queues(broker: Broker, count: int) -> None:
    broker.each(math.ceil(count / 64), "topics", lambda number: broker.topic(1, f"topic-{number}"))
    broker.each(count, "queues", lambda number: broker.call("QueueService/CreateQueueGroup", group=f"queue-{number}",
                                                            topics=[f"topic-{number // 64}"], config={"maxOpen": 1_000}))


def producer_names(broker: Broker, count: int) -> None:
    broker.ready_topic(32)
    calls, requests = broker.calls(), [field(1, TOPIC) + field(2, f"import-{number:06}.csv") for number in range(count)]
    for step in broker.steps(count, 20, "names"):
        calls.call_all("ProducerService/OpenProducer", requests[step])
    positions = broker.call("ProducerService/GetProducer", topic=TOPIC, producerId="import-000000.csv")["positions"]
    demand(sum("producerEpoch" in each for each in positions) == 32, f"the first name is forgotten: {positions}")


def kafka_producers(broker: Broker, pairs: int) -> None:
    """1,000 producers write to all partitions. The first one's resend must get the same offsets."""
    width = math.ceil(pairs / 1_000)
    broker.ready_topic(width)
    first, *others = (produce_request(TOPIC, range(width), ids) for ids in broker.kafka.new_producers(1_000 * [""]))
    offsets = broker.kafka.produce(TOPIC, [first])
    for step in broker.steps(len(others), 12, "producers"):
        broker.kafka.produce(TOPIC, others[step])
    demand(broker.kafka.produce(TOPIC, [first]) == offsets, "the first producer is forgotten, and its resend was stored")


def record_ids(broker: Broker, count: int) -> None:
    broker.ready_topic(math.ceil(count / 200_000), dedupWindowMs=86_400_000)
    calls = broker.calls()
    for step in broker.steps(count, 5_000, "record ids"):
        records = batch([field(5, b"%016d" % number) for number in range(count)[step]])
        write_all(calls, [field(1, TOPIC) + field(2, step.start // 200_000) + records])
    result, = broker.call(PRODUCE, topic=TOPIC, partition=0, batch={"records": {"records": [{"recordId": encoded(16 * b"0")}]}})["results"]
    demand(result["outcome"] == "WRITE_OUTCOME_DUPLICATE", f"the first record id is forgotten: {result}")


def stage(broker: Broker, count: int, batches_of: Callable[[int], list[bytes]]) -> None:
    """Leaves transactions open. Their first batches go first, because a partition counts each batch in flight as a transaction."""
    calls = broker.calls()
    for step in broker.steps(count, 100, "transactions"):
        handles = [fields_of(answer)[1] for answer in calls.call_all(BEGIN, [field(5, 900_000) for _ in range(count)[step]])]
        requests = [[field(1, TOPIC) + records + field(8, handle) for records in batches_of(number)]
                    for number, handle in enumerate(handles, step.start)]
        write_all(calls, [first for first, *_ in requests])
        write_all(calls, [request for _, *others in requests for request in others])


def staged(broker: Broker, count: int) -> None:
    """Each transaction has five batches of two record ids."""
    broker.ready_topic(1, dedupWindowMs=86_400_000)
    stage(broker, count, lambda number: [batch([field(5, b"%d.%d.%d" % (number, part, each)) for each in range(2)]) for part in range(5)])


def open_transactions(broker: Broker, count: int) -> None:
    """The limit counts a transaction once for each partition, and a partition takes 10,000."""
    broker.ready_topic(14)
    everywhere = batch([field(1, key) for key in even_names(1, 14)])
    stage(broker, math.ceil(count / 14), lambda _: [everywhere])


def kafka_transactions(broker: Broker, count: int) -> None:
    broker.ready_topic(1)
    names = [f"job-{number}" for number in range(count)]
    for step in broker.steps(count, 500, "transactions"):
        producers = dict(zip(names[step], broker.kafka.new_producers(names[step])))
        broker.kafka.begin(TOPIC, 1, producers)
        broker.kafka.produce(TOPIC, [produce_request(TOPIC, [0], ids, name) for name, ids in producers.items()])


def transactional_ids(broker: Broker, each: int) -> None:
    """The oldest ids must keep their producer ids."""
    names = even_names(each)
    known = [ids for step in broker.steps(len(names), 2_000, "ids") for ids in broker.kafka.new_producers(names[step])]
    forgotten = sum(before[0] != after[0] for before, after in zip(known, broker.kafka.new_producers(names[:1_000])))
    demand(not forgotten, f"{forgotten} of the oldest ids are forgotten")


def transactional_producers(broker: Broker, each: int) -> None:
    calls, requests = broker.calls(), [field(2, name) for name in even_names(each)]
    for step in broker.steps(len(requests), 1_000, "producer ids"):
        calls.call_all(BEGIN, requests[step])


def outcomes(broker: Broker, count: int) -> None:
    """Transactions of one group end on one coordinator, long before their deadlines."""
    calls = broker.calls()
    for step in broker.steps(count, 1_000, "transactions"):
        begun = calls.call_all(BEGIN, [field(1, "billing") + field(5, 900_000) for _ in range(count)[step]])
        calls.call_all("TransactionService/AbortTransaction", [field(1, fields_of(answer)[1]) for answer in begun])


def jobs(broker: Broker, count: int) -> None:
    """All are leased at once, up to 100,000 in a partition."""
    broker.ready_topic(math.ceil(count / 100_000))
    broker.call("QueueService/CreateQueueGroup", group="work", topics=[TOPIC], start={"earliest": {}},
                config={"maxOpen": 100_000, "leaseMs": 3_600_000})
    for step in broker.steps(count, 1_000, "jobs"):
        partition, missing = step.start // 100_000, step.stop - step.start
        broker.call(PRODUCE, topic=TOPIC, partition=partition, batch=batch_of(missing * "x"))
        while missing:
            answer = broker.call("QueueService/Receive", group="work", topic=TOPIC, partitions=[partition], maxRecords=1_000,
                                 maxWaitMs=30_000)
            demand("records" in answer, f"only {step.stop - missing:,} jobs were delivered: {answer.get('advice', answer)}")
            missing -= len(answer["records"])


def register(broker: Broker, subject: str, number: int) -> None:
    text = f'{{"type":"record","name":"Order","fields":[{{"name":"id","type":"long","default":{number}}}]}}'
    broker.call("SchemaService/RegisterSchema", subject=subject, schema={"text": text})


def schemas(broker: Broker, count: int) -> None:
    broker.each(count, "schemas", lambda number: register(broker, f"orders-{number}-value", number))


def schema_versions(broker: Broker, count: int) -> None:
    broker.each(count, "versions", lambda number: register(broker, "orders-value", number))


def waiting_calls(broker: Broker, count: int) -> None:
    """Each 500 wait for one partition's record, because `read-queue-max` limits the reads that wake at once.

    A call behind them shows that the broker has read a connection's fetches.
    """
    broker.ready_topic(math.ceil(count / 500))
    waiting = []
    for partition, step in enumerate(broker.steps(count, 500, "calls")):
        calls, request = broker.calls(), field(1, TOPIC) + field(2, partition) + field(3, field(1, 0)) + field(6, 30_000)
        waiting.append((calls, [calls.start(FETCH, request) for _ in range(count)[step]]))
        calls.call_all("TopicService/GetTopic", [field(1, TOPIC)])
    print(f"    while they wait: {describe_bounds(broker.cluster)}")
    served = 0
    for partition, (calls, streams) in enumerate(waiting):
        broker.call(PRODUCE, topic=TOPIC, partition=partition, batch=batch_of([VALUE.decode()]))
        served += sum(VALUE in calls.finish(stream) for stream in streams)
    demand(served == count, f"only {served:,} calls got the record; the others' 30 s may have passed before it")


def subscriptions(broker: Broker, count: int) -> None:
    """Each subscriber reads a record from each of 256 partitions, and stays."""
    broker.ready_topic(256)
    for partition in range(256):
        broker.call(PRODUCE, topic=TOPIC, partition=partition, batch=batch_of([VALUE.decode()]))
    for _ in broker.steps(count, 256, "subscribed partitions"):
        calls, missing = broker.calls(), 256
        stream = calls.start(SUBSCRIBE, field(1, TOPIC) + field(3, field(2, b"")))
        while missing:
            missing -= VALUE in calls.next_message(stream)


def fetch_sessions(broker: Broker, count: int) -> None:
    broker.ready_topic(500)
    for step in broker.steps(count, 500, "partitions in sessions"):
        response = ask(broker.stack.enter_context(connect(broker.cluster.kafka[1])), session_request(TOPIC, 500))
        demand(response and not error_at(8)(response) and any(response[10:14]), f"no session beyond {step.start:,} partitions")


@dataclasses.dataclass(frozen=True)
class Capacity:
    name: str
    heap: str
    figure: int
    unit: str
    reach: Callable[[Broker, int], None]
    # A limit that the figure exceeds by default.
    setting: str = ""


CAPACITIES = (
    Capacity("groups", "1g", 10_000, "groups of 16 offsets on each coordinator", groups),
    Capacity("members", "1g", 1_000, "members of a group", members),
    Capacity("wide-group", "1g", 20_000, "partitions of a group", wide_group, "max-partitions=21000"),
    Capacity("partitions", "1g", 10_000, "partitions, all in one Kafka transaction", partitions),
    Capacity("topics", "3g", 45_000, "topics", topics, "max-partitions=46000"),
    Capacity("queues", "1g", 10_000, "queue groups", queues),
    Capacity("producer-names", "1g", 10_000, "names in each of 32 partitions", producer_names),
    Capacity("kafka-producers", "3g", 250_000, "pairs of Kafka producer and partition", kafka_producers),
    Capacity("partition-record-ids", "1g", 200_000, "record ids of a partition", record_ids),
    Capacity("record-ids", "3g", 3_000_000, "record ids", record_ids),
    Capacity("staged", "1g", 10_000, "open transactions of 5 batches and 10 record ids in a partition", staged),
    Capacity("open-transactions", "3g", 140_000, "pairs of open transaction and partition", open_transactions),
    Capacity("kafka-transactions", "1g", 10_000, "open Kafka transactions of a partition", kafka_transactions),
    Capacity("transactional-ids", "1g", 20_000, "transactional ids on each coordinator", transactional_ids),
    Capacity("transactional-producers", "1g", 2_000, "producer ids on each coordinator", transactional_producers),
    Capacity("outcomes", "1g", 200_000, "ended transactions of a coordinator", outcomes),
    Capacity("partition-jobs", "1g", 100_000, "open jobs of a partition", jobs),
    Capacity("jobs", "3g", 500_000, "open jobs", jobs),
    Capacity("schemas", "3g", int(85_000 * SHARE), "small schemas", schemas),
    Capacity("schema-versions", "1g", 10_000, "versions of a subject", schema_versions),
    Capacity("waiting-calls", "3g", int(25_000 * SHARE), "waiting calls", waiting_calls),
    Capacity("subscriptions", "3g", int(55_000 * SHARE), "subscribed partitions", subscriptions),
    Capacity("fetch-sessions", "1g", 100_000, "partitions in fetch sessions", fetch_sessions),
)


def is_reached(outer: Cluster, capacity: Capacity, args: argparse.Namespace) -> bool:
    count, heap, began = math.ceil(capacity.figure * args.scale), args.heap or capacity.heap, time.monotonic()
    print(f"  {capacity.name}: {count:,} {capacity.unit}, with a heap of {heap}", flush=True)
    with contextlib.ExitStack() as stack:
        cluster = KafkaCluster(outer.directory / capacity.name, count=1)
        stack.callback(cluster.stop)
        cluster.flags = [f"--set={capacity.setting}"] if capacity.setting else []
        try:
            start_brokers(cluster, heap)
            capacity.reach(Broker(cluster, stack), count)
            seconds = time.monotonic() - began
            print(f"    {describe_bounds(cluster)}; live heap {live_heap_mib(cluster, 1)} MiB; {seconds:.0f} s", flush=True)
            return True
        except (Failed, OSError) as problem:
            print(f"    {capacity.name} FAILED: {problem}", flush=True)
            with contextlib.suppress(Failed, OSError):
                print(f"    {describe_bounds(cluster)}", flush=True)
    return False


def capacities(outer: Cluster, args: argparse.Namespace) -> str:
    known = {capacity.name: capacity for capacity in CAPACITIES}
    names = args.only.split(",") if args.only else list(known)
    demand(set(names) <= set(known), f"--only takes {', '.join(known)}")
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    failed = [name for name in names if not is_reached(outer, known[name], args)]
    demand(not failed, f"not reached: {', '.join(failed)}")
    return f"{len(names)} capacities reached" + ("" if args.scale == 1 else f", each to {args.scale:.0%} only")
