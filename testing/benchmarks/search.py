#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Times searches of one topic through the CLI and HTTP, in turns with `kcat | grep` on the same broker. Needs kcat and curl.

The broker has a heap of 256 MiB and the CLI one of 64 MiB, so a search that keeps what it has read fails.
"""

import argparse
import json
import os
import pathlib
import random
import signal
import statistics
import subprocess
import sys
import tempfile
import time

import measure
from cluster import ALMADIA, Cluster, Failed, demand, free_ports

CUSTOMERS = 100_000
WANTED = "customer-04711"
WARM_ROUNDS = 2


def write_orders(path: pathlib.Path, count: int) -> int:
    """Returns how many of the orders are the wanted customer's."""
    chance, wanted = random.Random(1), 0
    with path.open("w") as file:
        for number in range(count):
            customer = WANTED if number == count // 2 else f"customer-{chance.randrange(CUSTOMERS):05}"
            wanted += customer == WANTED
            items = [{"sku": f"SKU-{chance.randrange(9999)}", "quantity": chance.randrange(1, 9)} for _ in range(2)]
            order = {"id": number, "customer": customer, "status": chance.choice(["Paid", "Shipped"]),
                     "total": chance.randrange(10**5) / 100, "city": chance.choice(["Madrid", "Köln", "Lyon", "Porto"]), "items": items}
            print(json.dumps(order, ensure_ascii=False), file=file)
    return wanted


def timed(command: str, matches: int) -> float:
    began = time.monotonic()
    lines = subprocess.run(command, shell=True, check=True, capture_output=True, text=True, timeout=600).stdout.splitlines()
    seconds = time.monotonic() - began
    demand(sum(WANTED in line for line in lines) == matches, f"{command} prints {len(lines)} lines for {matches} matches")
    return seconds


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--records", type=int, default=1_000_000)
    parser.add_argument("--rounds", type=int, default=5)
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    kafka = f"127.0.0.1:{free_ports(1)[0]}"
    with tempfile.TemporaryDirectory(prefix="almadia-search-") as place, Cluster(
            place, 1, ["--set", f"kafka-listen={kafka}"], os.environ | {"ALMADIA_HEAP_OPTS": "-Xms256m -Xmx256m"}) as cluster:
        cluster.start()
        cluster.wait_ready()
        orders = pathlib.Path(place, "orders.jsonl")
        matches = write_orders(orders, args.records)
        cluster.cli("topics", "create", "orders", "--partitions", "6")
        cluster.cli("produce", "orders", "--file", str(orders), "--key-field", "customer", timeout=1800)
        consume = f"ALMADIA_HEAP_OPTS=-Xmx64m {ALMADIA} consume orders --until-end --server {cluster.servers()}"
        curl = f"curl -sSf 'http://127.0.0.1:{cluster.http[1]}/v1/topics/orders/records?from=start&to=end&%s'"
        commands = {
            "`kcat \\| grep`": f"kcat -C -q -e -b {kafka} -t orders | grep {WANTED}",
            "`consume --key`": f"{consume} --key {WANTED}",
            "`consume --search`": f"{consume} --search {WANTED}",
            "`consume --where`": f"{consume} --where 'customer = {WANTED}'",
            "HTTP, `search=`": curl % f"search={WANTED}",
            "HTTP, `where=`": curl % f"where=customer%3D{WANTED}",
        }
        rounds = [{name: timed(command, matches) for name, command in commands.items()} for _ in range(WARM_ROUNDS + args.rounds)]
        print(measure.facts(measure.machine(place)), end="\n\n")
        print(f"{args.records:,} records, {orders.stat().st_size / 1e6:,.0f} MB", end="\n\n")
        times = {name: [each[name] for each in rounds[WARM_ROUNDS:]] for name in commands}
        rows = [[name, f"{statistics.median(each):.2f} ({min(each):.2f} to {max(each):.2f})"] for name, each in times.items()]
        print(measure.table(["search", "seconds, median and range"], rows))


if __name__ == "__main__":
    try:
        main()
    except Failed as failed:
        sys.exit(f"search: {failed}")
