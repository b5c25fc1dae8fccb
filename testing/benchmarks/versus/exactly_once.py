#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Kafka's transactional producer with a commit every 100 ms, against Kafka and against Almadia's Kafka port, in turns."""

import argparse
import pathlib
import signal
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent))
import measure  # noqa: E402
from almadia import Almadia  # noqa: E402
from kafka import Kafka  # noqa: E402
from kafka_port import KafkaPort  # noqa: E402
from turns import FIRST, Turns  # noqa: E402
from warm_client import use_java  # noqa: E402

LOAD = {**FIRST, "commitMs": 100}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=3, help="runs of each system")
    parser.add_argument("--java", default="", metavar="HOME", help="the JDK for both systems (default: the newest in /usr/lib/jvm)")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    subprocess.run([measure.ALMADIA, "--version"], check=True)  # Builds with the usual JDK.
    use_java(args.java)
    with tempfile.TemporaryDirectory(prefix="almadia-versus-") as directory:
        kafka, almadia = Kafka(f"{directory}/kafka"), Almadia(f"{directory}/almadia", False)
        systems = {"almadia-kafka-port": KafkaPort(almadia, kafka), "kafka": kafka}
        try:
            almadia.start()
            kafka.start()
            results = Turns(systems, args.rounds, 4).run("transactions", LOAD, list(systems))
        finally:
            almadia.stop()
            kafka.stop()
    ours, kafkas = (measure.median(runs, "rate") for runs in results.values())
    print(f"Almadia {ours:,.0f} and Kafka {kafkas:,.0f} records/s: {ours / kafkas:.2f}")


if __name__ == "__main__":
    main()
