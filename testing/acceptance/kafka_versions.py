# SPDX-License-Identifier: Apache-2.0
"""The table in docs/kafka.md names the versions that the parts run."""

import json

from cluster import TOP, demand
from kafka_connect import CONNECT_VERSION
from kafka_connectors import DEBEZIUM_VERSION, ICEBERG_VERSION
from kafka_copies import FLINK, SPRING
from kafka_failover import GO_LIBRARIES, PLATFORMATIC_VERSION
from kafka_jars import VERSION
from kafka_java import OLDER_VERSION
from kafka_librdkafka import VERSION as LIBRDKAFKA_VERSION
from kafka_mirror import MIRROR_VERSION
from kafka_page import PAGE, listed_versions
from kafka_spark import SPARK_VERSION


def demand_true_versions() -> None:
    tested = {
        "Kafka's Java client": f"{OLDER_VERSION}, {VERSION}",
        "Kafka's tools": VERSION,
        "Kafka Streams": f"{OLDER_VERSION}, {CONNECT_VERSION}, {VERSION}",
        "Kafka Connect": CONNECT_VERSION,
        "MirrorMaker": MIRROR_VERSION,
        "Debezium for PostgreSQL": DEBEZIUM_VERSION,
        "Iceberg's sink": ICEBERG_VERSION,
        "Spark": SPARK_VERSION,
        "Flink": FLINK[-1].rpartition(":")[2],
        "Spring for Kafka": SPRING.rpartition(":")[2],
        "librdkafka": LIBRDKAFKA_VERSION,
        "kafkajs": json.loads((TOP / "tools/js/package.json").read_text())["devDependencies"]["kafkajs"],
        "@platformatic/kafka": PLATFORMATIC_VERSION,
        **{name: version for name, (_, version) in GO_LIBRARIES.items()},
    }
    listed = listed_versions()
    demand(listed == tested,
           f"correct {PAGE.name}: it lists {listed.items() - tested.items()}, the parts run {tested.items() - listed.items()}")
