# SPDX-License-Identifier: Apache-2.0
"""Kafka's clients, tools and test suites run unchanged against the Kafka port."""

import argparse
import subprocess
import time
import traceback
from typing import Callable, NamedTuple

from cluster import Cluster, Failed, demand
from kafka_cluster import KafkaCluster
from kafka_connect import connect
from kafka_connectors import debezium, iceberg
from kafka_copies import copier, flink, spring
from kafka_failover import kafka_go, kafkajs, platformatic, sarama
from kafka_java import java_clients
from kafka_junit import connect_tests, streams_tests
from kafka_kcat import kcat, kcat_scram
from kafka_libraries import libraries
from kafka_librdkafka import librdkafka, librdkafka_consumer
from kafka_mirror import mirror_maker
from kafka_move import applications_move, standby_access
from kafka_share import share_groups, share_kills
from kafka_spark import spark
from kafka_streams import streams, streams_eos, streams_smoke
from kafka_tools_tests import tools_tests
from kafka_transactions import many, resume
from kafka_twin import twin
from kafka_versions import demand_true_versions
from mirrors import flink_moves, from_almadia, from_kafka, secure_source, unclean_election
from standby import standby


class Part(NamedTuple):
    """A part launches the cluster that it gets; a quick part does so without flags. It returns its figures or raises `Failed`."""

    run: Callable[[KafkaCluster, argparse.Namespace], str]
    quick: bool = False


PARTS = {
    "kcat": Part(kcat, quick=True),
    "libraries": Part(libraries, quick=True),
    "java": Part(java_clients, quick=True),
    "copier": Part(copier, quick=True),
    "kcat-scram": Part(kcat_scram),
    "twin": Part(twin),
    "resume": Part(resume),
    "many-transactions": Part(many),
    "share-kills": Part(share_kills),
    "share-groups": Part(share_groups),
    "connect": Part(connect),
    "connect-tests": Part(connect_tests),
    "debezium": Part(debezium),
    "iceberg": Part(iceberg),
    "streams": Part(streams),
    "streams-smoke": Part(streams_smoke),
    "streams-eos": Part(streams_eos),
    "streams-tests": Part(streams_tests),
    "flink": Part(flink),
    "spring": Part(spring),
    "spark": Part(spark),
    "kafkajs": Part(kafkajs),
    "platformatic": Part(platformatic),
    "sarama": Part(sarama),
    "kafka-go": Part(kafka_go),
    "mirror": Part(from_kafka),
    "mirror-almadia": Part(from_almadia),
    "mirror-flink": Part(flink_moves),
    "mirror-secure": Part(secure_source),
    "mirror-unclean": Part(unclean_election),
    "mirror-standby": Part(standby),
    "mirror-applications": Part(applications_move),
    "mirror-access": Part(standby_access),
    "mirror-maker": Part(mirror_maker),
    "librdkafka": Part(librdkafka),
    "librdkafka-consumer": Part(librdkafka_consumer),
    "tools": Part(tools_tests),
}


def run_part(name: str, brokers: KafkaCluster, args: argparse.Namespace) -> bool:
    started = time.monotonic()
    try:
        passed, result = True, PARTS[name].run(brokers, args)
    except (Failed, subprocess.SubprocessError, OSError) as problem:
        passed, result = False, str(problem)
    except Exception:  # A defect of one part must not hide the results of the others.
        passed, result = False, traceback.format_exc()
    print(f"  {name} ({time.monotonic() - started:.0f} s): {'ok' if passed else 'FAILED'}: {result}", flush=True)
    return passed


def kafka(cluster: Cluster, args: argparse.Namespace) -> str:
    names = args.only.split(",") if args.only else [name for name, part in PARTS.items() if part.quick or not args.quick]
    demand(set(names) <= set(PARTS), f"--only takes these parts: {','.join(PARTS)}")
    demand_true_versions()
    # Starting brokers would be most of a quick run, so its parts share a cluster.
    shared = args.quick and all(PARTS[name].quick for name in names)
    failed = []
    for together in [names] if shared else [[name] for name in names]:
        brokers = KafkaCluster(cluster.directory / "-".join(together))
        try:
            failed += [name for name in together if not run_part(name, brokers, args)]
        finally:
            brokers.stop()
    demand(not failed, f"failed: {', '.join(failed)}; passed: {', '.join(name for name in names if name not in failed) or 'none'}")
    return ", ".join(names)
