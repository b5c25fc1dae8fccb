# SPDX-License-Identifier: Apache-2.0
"""The page that queues.py writes, and the targets that it prints."""

import argparse
import statistics

import measure
from turns import Figures

# The runs, by load and system.
Results = dict[tuple[str, str], list[Figures]]

# Name, whether it syncs, whether it confirms settlements, and how its workers run.
SYSTEMS = {
    "almadia": ("Almadia", "records, leases and settlements", "yes",
                "Generated gRPC stubs. Workers connect to the partitions' leaders, as Kafka's do; any other broker would add a hop."),
    "almadia-kafka-port": ("Almadia's Kafka port", "the same", "yes", "Kafka's client, as below."),
    "kafka": ("Kafka", "nothing", "yes",
              "Share consumers acknowledge in their next fetch. They use `record_limit` for one record a call; otherwise they get whole "
              "batches, which may exceed the count. The system sizes the sockets' buffers, followers fetch up to 8 MiB, and "
              "members send a heartbeat every 15 s once they have joined. `fetch.max.bytes` is 2 KiB a record, and at least 32 KiB."),
    "nats": ("NATS", "nothing; a timer syncs every 2 minutes", "no",
             "JetStream has a file stream and a pull consumer for each partition. Workers connect to the consumers' leaders, and pull "
             "again after half of their records."),
    "rabbitmq": ("RabbitMQ", "records and settlements", "no",
                 "Each partition is a quorum queue. Workers connect to the leaders, with the records of a call as their prefetch count. "
                 "One acknowledgement covers all that has arrived."),
}

# Load, figure, label, decimal places.
ROWS = [
    ("batches", "rate", "16 partitions, 8 workers, 500 records a call: records/s", 0),
    ("single", "rate", "1 partition, 64 workers, one record a call: records/s", 0),
    ("free", "rate", "1 partition, 8 workers, 500 records a call: records/s", 0),
    ("held", "rate", "the same while another worker holds the first record", 0),
    ("latency", "p50", "500 records/s, 4 workers, from produce to worker: median, ms", 2),
    ("latency", "p99", "the same: 99th percentile, ms", 1),
    ("latency", "produce", "a produce without workers: median, ms", 2),
]

# Label, dividend, divisor, limit.
TARGETS = [
    ("16 partitions: gRPC against Kafka", "batches almadia rate", "batches kafka rate", "at least", 1),
    ("16 partitions: the Kafka port against Kafka", "batches almadia-kafka-port rate", "batches kafka rate", "at least", 1),
    ("one record a call: gRPC against Kafka", "single almadia rate", "single kafka rate", "at least", 1),
    ("one record a call: gRPC against RabbitMQ", "single almadia rate", "single rabbitmq rate", "at least", 1),
    ("one record a call: gRPC against NATS", "single almadia rate", "single nats rate", "at least", 0.5),
    ("gRPC: from produce to worker, against a produce", "latency almadia p50", "latency almadia produce", "at most", 3),
    ("gRPC: with a held record, against none", "held almadia rate", "free almadia rate", "at least", 0.95),
]


def figures(results: Results, systems: list[str]) -> str:
    def cell(load: str, who: str, figure: str, places: int) -> str:
        values = [run[figure] for run in results[load, who]]
        return f"**{statistics.median(values):,.{places}f}** ({min(values):,.{places}f} to {max(values):,.{places}f})"

    return measure.table(["load", *(SYSTEMS[who][0] for who in systems)],
                         [[label, *(cell(load, who, figure, places) for who in systems)]
                          for load, figure, label, places in ROWS if (load, systems[0]) in results])


def targets(results: Results) -> str:
    medians = {f"{load} {who} {figure}": measure.median(runs, figure) for (load, who), runs in results.items() for figure in runs[0]}
    rows = []
    for label, dividend, divisor, side, limit in TARGETS:
        if dividend in medians and medians.get(divisor):
            ratio = medians[dividend] / medians[divisor]
            holds = ratio >= limit if side == "at least" else ratio <= limit
            rows.append([label, f"{ratio:.2f}×", f"{side} {limit}×", "yes" if holds else "**no**"])
    return measure.table(["comparison", "measured", "target", "holds"], rows)


def page(results: Results, args: argparse.Namespace, backlogs: dict[str, int], facts: dict[str, str]) -> str:
    systems = measure.table(["system", "synced before they count", "settlements confirmed", "use", "backlog for 500 records a call"],
                            [[*SYSTEMS[who], f"{backlogs[who]:,}"] for who in args.systems])
    compilers = ", ".join(f"{SYSTEMS[who][0]} {measure.median(runs, 'compilerCpu'):.0f} %" for who in args.systems
                          for runs in [[run for key in results if key[1] == who for run in results[key]]])
    return f"""# Queue groups beside other queues

Each cell has the median of {args.rounds} alternating runs, and their range. The systems [promise different things](#method).

{figures(results, args.systems)}

## Method

Each system has three nodes and three replicas. They share one machine with the load, so only the ratios transfer. Records have 1 KiB.
All Java processes run on the same JDK. Almadia and Kafka are paused outside their turns, while NATS and RabbitMQ stay idle.

{systems}

- A worker does no work. It sends its settlement and asks for more at once. If its system confirms settlements, it checks each answer.
- A rate counts while workers drain a backlog that was just written: for {args.seconds} s, or until 90 % are done. Connecting, joining
  and up to 0.3 s more do not count. Both ports of Almadia drain the same topic, which its own producer wrote.
- A partition may have 10,000 unsettled records. Kafka counts them from the oldest one, so a held record stops the partition until its
  lock ends. No lock ends within a run.
- Latency counts from when a record was due. Producers do not linger, and workers take up to 10 records a call.
- Each load first runs until the JIT compilers are quiet, at most {args.warm} times. In the median run they still took this much of
  a core: {compilers}.

{measure.facts(facts)}
"""
