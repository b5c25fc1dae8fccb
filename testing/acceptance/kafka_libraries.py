# SPDX-License-Identifier: Apache-2.0
"""kafkajs, kafka-python and confluent-kafka each write a topic, and read it in a group that loses a member.

The programs in kafka-programs take `BOOTSTRAP TOPIC write FIRST END` or `BOOTSTRAP TOPIC read END`.
A reader's group has the topic's name. A reader hangs without a commit once it has read a value of END or more.
It prints `assigned PARTITION...`, `read PARTITION OFFSET VALUE` and `committed PARTITION OFFSET`.
"""

import argparse
import concurrent.futures

from cluster import TOP, demand
from kafka_cluster import KafkaCluster, Program, demand_same, read_topic, wait_for
from languages import find_python, install_js_tools, tool

PROGRAMS = TOP / "testing/acceptance/kafka-programs"
PARTITIONS = 6


def confluent_python() -> str:
    return find_python("confluent_kafka", "python3-confluent-kafka")


def printed(kind: str, *members: Program) -> list[tuple[int, ...]]:
    return [tuple(map(int, line.split()[1:])) for member in members for line in member.lines() if line.startswith(kind)]


def committed(*members: Program) -> dict[int, int]:
    return {partition: offset for partition, offset in sorted(printed("committed", *members))}


def is_balanced(*members: Program) -> bool:
    shares = [(printed("assigned", member) or [()])[-1] for member in members]
    return all(shares) and sorted(partition for share in shares for partition in share) == list(range(PARTITIONS))


def lose_member(cluster: KafkaCluster, name: str, program: list[object], count: int) -> str:
    """Writes `count` records before the kill, around it, and after it."""
    command = [*program, cluster.bootstrap(), name]

    def write(step: int) -> Program:
        return cluster.spawn(f"{name}-writer-{step}", [*command, "write", step * count, (step + 1) * count])

    cluster.create_topic(name, PARTITIONS)
    victim, survivor = members = [cluster.spawn(f"{name}-{role}", [*command, "read", end])
                                  for role, end in (("victim", count), ("survivor", 3 * count))]
    wait_for(lambda: is_balanced(*members), f"the members of {name} share the partitions", *members)
    write(0).finish()
    wait_for(lambda: sum(committed(*members).values()) >= count, f"{name} commits the first records", *members)
    writer = write(1)
    wait_for(lambda: any(value >= count for _, _, value in printed("read", victim)), f"the victim of {name} hangs", *members)
    victim.kill()
    writer.finish()
    write(2).finish()
    wait_for(lambda: sum(committed(survivor).values()) >= 3 * count, f"the survivor of {name} commits all records", survivor)

    stored = [tuple(map(int, line.split())) for line in read_topic(cluster.bootstrap(), name, "%p %o %s")]
    demand_same((value for _, _, value in stored), range(3 * count), f"the log of {name}")
    # Exactly the records that the victim read after its last commit are read again.
    again = [record for record in printed("read", victim) if record[2] >= count]
    demand_same(printed("read", *members), stored + again, f"the members of {name}")
    demand(is_balanced(survivor), f"the survivor of {name} does not own all partitions")
    return f"{name} {len(again)}"


def libraries(cluster: KafkaCluster, args: argparse.Namespace) -> str:
    install_js_tools("kafkajs")
    programs: dict[str, list[object]] = {
        "kafkajs": [tool("node", "Node 26 or newer"), PROGRAMS / "with-kafkajs.js"],
        "kafka-python": [find_python("kafka.consumer", "python3-kafka"), "-u", PROGRAMS / "with_kafka_python.py"],
        "confluent-kafka": [confluent_python(), "-u", PROGRAMS / "with_confluent_kafka.py"],
    }
    count = 1_000 if args.quick else 10_000
    cluster.launch()
    # Most of the time is the killed member's session timeout, so the groups run at once.
    with concurrent.futures.ThreadPoolExecutor(len(programs)) as pool:
        results = list(pool.map(lambda name: lose_member(cluster, name, programs[name], count), programs))
    return f"each group read all {3 * count} records; uncommitted records read again after the kill: {', '.join(results)}"
