# SPDX-License-Identifier: Apache-2.0
"""Brokers under the system call filter of the packaged systemd unit. Needs systemd-analyze, libseccomp and kcat."""

import argparse
import ctypes
import errno
import pathlib
import subprocess
import time
from typing import Callable

from cluster import TOP, Cluster, demand
from kafka_cluster import KafkaCluster

UNIT = TOP / "deploy/systemd/almadia.service"
TOPIC = "orders"
RECORDS = 600
# Batches of this size are sent from their files, once they have been read before.
RECORD_BYTES = 100_000
# The actions of seccomp.h.
ALLOW, FAIL_WITH = 0x7FFF0000, 0x00050000
SIGNS_OF_A_REFUSAL = ("Operation not permitted", "is not used, because")


def expand(name: str) -> set[str]:
    """The calls of one of systemd's groups, or the one call of that name."""
    if not name.startswith("@"):
        return {name}
    listing = subprocess.check_output(["systemd-analyze", "syscall-filter", name], text=True).splitlines()[1:]
    return {call for line in map(str.strip, listing) if line and not line.startswith("#") for call in expand(line)}


def allowed_calls() -> set[str]:
    """The unit's first filter line is an allow list. Later ones add to it, or take from it if they begin with ~."""
    allowed = expand("@default")
    for line in UNIT.read_text(encoding="utf-8").splitlines():
        key, _, value = line.partition("=")
        if key == "SystemCallFilter":
            calls = set().union(*map(expand, value.lstrip("~").split()))
            allowed = allowed - calls if value.startswith("~") else allowed | calls
    return allowed


def unit_filter() -> Callable[[], None]:
    """A function that puts its process under the filter."""
    seccomp = ctypes.CDLL("libseccomp.so.2")
    seccomp.seccomp_init.restype = ctypes.c_void_p
    context = ctypes.c_void_p(seccomp.seccomp_init(FAIL_WITH | errno.EPERM))
    for number in (seccomp.seccomp_syscall_resolve_name(call.encode()) for call in allowed_calls()):
        # A negative number is a call of another architecture.
        demand(number < 0 or seccomp.seccomp_rule_add(context, ALLOW, number, 0) == 0, f"libseccomp refuses the call {number}")
    return lambda: demand(seccomp.seccomp_load(context) == 0, "the filter cannot be loaded")


def read_all(cluster: KafkaCluster) -> float:
    """Reads the topic through the Kafka port, and returns the seconds."""
    began = time.monotonic()
    command = ["kcat", "-b", cluster.bootstrap(), "-C", "-t", TOPIC, "-e", "-q", "-f", "%k\\n"]
    keys = subprocess.run(command, capture_output=True, text=True, timeout=120, check=True).stdout.split()
    demand(keys == [str(number) for number in range(RECORDS)], f"{len(keys)} of {RECORDS} records were read")
    return time.monotonic() - began


def confined(place: Cluster, _: argparse.Namespace) -> str:
    cluster = KafkaCluster(place.directory / "confined")
    with cluster:
        cluster.before_exec = unit_filter()
        cluster.launch()
        status = pathlib.Path(f"/proc/{cluster.processes[1].pid}/status").read_text(encoding="utf-8")
        demand("Seccomp:\t2" in status, "the broker runs without a filter")
        cluster.call("TopicService/CreateTopic", {"topic": {"topic": TOPIC, "partitions": 1}})
        lines = "".join(f"{number}:{'x' * RECORD_BYTES}\n" for number in range(RECORDS))
        subprocess.run(["kcat", "-b", cluster.bootstrap(), "-P", "-t", TOPIC, "-K", ":", "-X", "enable.idempotence=true"],
                       input=lines, text=True, timeout=120, check=True)
        seconds = [read_all(cluster), read_all(cluster)]
        cluster.bounce(int(cluster.partitions(TOPIC)[0]["leaderBrokerId"]) - 1)
        seconds.append(read_all(cluster))
        cluster.terminate(1)
        refusals = [line for log in cluster.directory.glob("broker-*.log") for line in log.read_text(encoding="utf-8").splitlines()
                    if any(sign in line for sign in SIGNS_OF_A_REFUSAL)]
        demand(not refusals, f"the filter refuses what a broker needs: {refusals[:3]}")
    return f"three reads, the last after the leader was killed, took {', '.join(f'{each:.1f}' for each in seconds)} s"
