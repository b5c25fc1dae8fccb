# SPDX-License-Identifier: Apache-2.0
"""Kafka clients in two network namespaces write and read through two listeners, while a broker is killed. Linux only.

The brokers run in a third namespace, with one link to each of the others. A client's namespace has no route beyond its link,
so one wrong address in a response stops that client. All three lie in a user namespace, and need no privileges.
"""

import argparse
import os
import pathlib
import signal
import subprocess
import sys

from cluster import Cluster, Failed, demand
from kafka_cluster import KafkaCluster, Program, demand_same, wait_for
from kafka_libraries import PROGRAMS, confluent_python
from languages import tool

TOPIC = "orders"
PARTITIONS = 6
# The networks of the listeners, from the ranges that RFC 5737 reserves for examples. The brokers have .1, and the client has .2.
NETWORKS = {"inside": "192.0.2", "outside": "198.51.100"}
RECORDS_PER_STEP = 20


def run(*command: object) -> None:
    subprocess.run([str(word) for word in command], check=True, timeout=60)


class Side:
    """A namespace that reaches one listener, and its client."""

    def __init__(self, cluster: KafkaCluster, name: str) -> None:
        self.name = name
        self.bootstrap = ",".join(f"{NETWORKS[name]}.1:{port}" for port in cluster.kafka.values())
        holder = cluster.spawn(f"{name}-namespace", ["unshare", "--net", "sleep", "infinity"])
        namespace = f"/proc/{holder.process.pid}/ns/net"
        wait_for(lambda: os.readlink(namespace) != os.readlink("/proc/self/ns/net"), f"the namespace {name} exists", holder)
        self.enter = ["nsenter", f"--net={namespace}"]
        run("ip", "link", "add", name, "type", "veth", "peer", "name", "client", "netns", holder.process.pid)
        run("ip", "address", "add", f"{NETWORKS[name]}.1/24", "dev", name)
        run("ip", "link", "set", name, "up")
        run(*self.enter, "ip", "address", "add", f"{NETWORKS[name]}.2/24", "dev", "client")
        run(*self.enter, "ip", "link", "set", "client", "up")

    def reaches(self, listener: str, port: int) -> bool:
        connect = f"import socket; socket.create_connection(('{NETWORKS[listener]}.1', {port}), 10)"
        return subprocess.run([*self.enter, sys.executable, "-c", connect], capture_output=True, check=False, timeout=60).returncode == 0

    def start_client(self, cluster: KafkaCluster) -> Program:
        return cluster.spawn(self.name, [*self.enter, confluent_python(), PROGRAMS / "write_and_read.py", self.bootstrap, TOPIC, self.name])


def printed(kind: str, client: Program) -> list[tuple[str, ...]]:
    return [tuple(line.split()[1:]) for line in client.lines() if line.startswith(kind + " ")]


def await_progress(clients: list[Program], when: str) -> None:
    """Waits until each client has read, in every partition, records that each client has written since this call."""
    before = {record for client in clients for record in printed("acked", client)}

    def has_progressed() -> bool:
        read = set.intersection(*(set(printed("read", client)) for client in clients))
        fresh = [(set(printed("acked", client)) - before) & read for client in clients]
        return all(len(records) >= RECORDS_PER_STEP and len({record[0] for record in records}) == PARTITIONS for records in fresh)

    wait_for(has_progressed, f"both sides write and read all partitions {when}", *clients)


def count_records(clients: list[Program]) -> str:
    """Ends the writes. Each record must have been acknowledged, stored once, and read on both sides."""
    for client in clients:
        client.process.send_signal(signal.SIGUSR1)
    wait_for(lambda: all(printed("sent", client) for client in clients), "the last writes are acknowledged", *clients)
    sent = {client.name: int(printed("sent", client)[0][0]) for client in clients}
    acked = [record for client in clients for record in printed("acked", client)]
    values = [f"{name}-{number}" for name, count in sent.items() for number in range(count)]
    demand_same((value for _, _, value in acked), values, "the acknowledged records")
    wait_for(lambda: all(set(acked) <= set(printed("read", client)) for client in clients), "both sides read all records", *clients)
    for client in clients:
        # A group may read an offset again after its coordinator has moved. A record that was stored twice has two offsets.
        demand_same(set(printed("read", client)), acked, f"the records that {client.name} read")
    return " and ".join(f"{name} wrote {count}" for name, count in sent.items()) + f" records, and each side read all {len(values)}"


def serve_both_sides(cluster: KafkaCluster) -> str:
    sides = [Side(cluster, name) for name in NETWORKS]
    for broker, port in cluster.kafka.items():
        cluster.environments[broker]["ALMADIA_KAFKA_LISTEN"] = ",".join(f"{name}={net}.1:{port}" for name, net in NETWORKS.items())
        cluster.environments[broker]["ALMADIA_INSECURE"] = "true"
    cluster.launch()
    for side in sides:
        reached = [listener for listener in NETWORKS if side.reaches(listener, cluster.kafka[1])]
        demand(reached == [side.name], f"the namespace {side.name} reaches the listeners {reached}")
    cluster.call("TopicService/CreateTopic", {"topic": {"topic": TOPIC, "partitions": PARTITIONS, "replicationFactor": 3}})
    clients = [side.start_client(cluster) for side in sides]
    await_progress(clients, "at the start")
    leaders = cluster.leader_counts(TOPIC)
    victim = max(leaders, key=lambda broker: leaders[broker])
    cluster.kill(victim)
    await_progress(clients, f"while broker {victim} is down")
    cluster.start(victim)
    cluster.wait_ready(victim, seconds=180)
    await_progress(clients, f"after broker {victim} is back")
    return f"{count_records(clients)}; broker {victim} was killed as the leader of {leaders[victim]} partitions"


def kafka_listeners(cluster: Cluster, _: argparse.Namespace) -> str:
    """Runs this file in new namespaces. The end of its first process ends all others."""
    tool("ip", "Debian: apt install iproute2")
    isolated = [tool("unshare", "Debian: apt install util-linux"), "--map-root-user", "--net", "--pid", "--mount-proc", "--kill-child"]
    inner = Program(cluster.directory, "namespaces", [*isolated, sys.executable, __file__, cluster.directory])
    cluster.helpers.append(inner.process)
    return inner.finish(900)[-1]


if __name__ == "__main__":
    run("ip", "link", "set", "lo", "up")
    brokers = KafkaCluster(pathlib.Path(sys.argv[1]))
    try:
        print(serve_both_sides(brokers))
    except Failed as problem:
        sys.exit(str(problem))
    finally:
        brokers.stop()
