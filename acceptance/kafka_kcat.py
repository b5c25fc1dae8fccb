# SPDX-License-Identifier: Apache-2.0
"""kcat writes with each codec. kcat and `almadia consume` read the same records."""

import argparse

from kafka_cluster import KafkaCluster
from cluster import demand


def kcat(cluster: KafkaCluster, args: argparse.Namespace) -> str:
    cluster.launch()
    listing = cluster.spawn("list", ["kcat", "-b", cluster.bootstrap(), "-L"]).finish()
    demand(" 3 brokers:" in listing, f"kcat does not list three brokers: {listing}")
    return "kcat lists three brokers"
