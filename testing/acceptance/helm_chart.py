# SPDX-License-Identifier: Apache-2.0
"""The Helm chart on a real Kubernetes control plane, with real brokers, under load."""

import argparse
import contextlib
import json
import socket
import struct
import subprocess
import time
from typing import Callable

from cluster import TOP, Cluster, demand, wait_until
from kube_control_plane import CORE, ApiError, ControlPlane, Json
from kube_network import DOMAIN, Address, is_ready
from kube_node import Node, request
from membership import TOPIC, demand_no_failure
from steady import Steady, show

CHART = str(TOP / "deploy" / "helm")
NAME = "almadia"
SERVICE = f"{NAME}.{DOMAIN}"
HTTP_PORT = 9402
UPGRADE = ("upgrade", NAME, CHART, "--reset-then-reuse-values")
PARTITIONS = 12
RATE = 60
BACKLOG = "backlog"
VALUES = {
    "listenAddress": "$(POD_IP)",
    "stopDelaySeconds": 3,
    "console": {"access": "on"},
    # A broker needs about 10 s to copy the backlog.
    "settings": {"insecure": True, "tail-cache-bytes": 1 << 20, "catch-up-rate": "1MiB"},
    "env": [{"name": "ALMADIA_HEAP_OPTS", "value": "-Xms128m -Xmx384m"}],
    # The API server validates these two; they have no effect here.
    "networkPolicy": {"enabled": True},
    "externalService": {"enabled": True, "type": "NodePort"},
    "kafka": {"enabled": True, "brokerAddress": "kafka-{id}.example.org:9094"},
    "annotations": {"all": {"team": "streams"}},
    "storage": {"annotations": {"backup": "daily"}},
    "initContainers": [{"name": "prepare", "command": ["mkdir", "-p", "/var/lib/almadia/prepared"],
                        "volumeMounts": [{"name": "data", "mountPath": "/var/lib/almadia"}]}],
}


def pod_name(broker: int) -> str:
    return f"{NAME}-{broker}"


class Release:
    """The commands and observations of an operator."""

    def __init__(self, plane: ControlPlane, node: Node) -> None:
        self.plane, self.node = plane, node

    def wait(self, probe: Callable[[], object], condition: str) -> None:
        wait_until(lambda: self.node.problems or probe(), condition)
        demand(not self.node.problems, "; ".join(self.node.problems))

    def ready_brokers(self) -> list[int]:
        return sorted(int(name.rpartition("-")[2]) for name, pod in self.plane.objects("pods").items() if is_ready(pod))

    def wait_ready(self, *brokers: int) -> None:
        self.wait(lambda: self.ready_brokers() == list(brokers), f"exactly the brokers {brokers} are ready")
        self.wait(lambda: len(self.backends(NAME, HTTP_PORT)) == len(self.backends(NAME, 9400)) == len(brokers), "the Service follows")

    def backends(self, service: str, port: int) -> list[Address]:
        return self.node.network.balancers[self.node.network.service_ips[service], port].backends

    def almadia(self, *args: str) -> str:
        """Runs the command with the variables of the first pod, as `kubectl exec` does."""
        done = subprocess.run(["almadia", *args, "--timeout", "60s"], env=self.node.newest(pod_name(1)).environment,
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120, check=False)
        demand(done.returncode == 0, f"almadia {' '.join(args)}: exit {done.returncode}\n{done.stdout}{done.stderr}")
        return done.stdout

    def request(self, path: str, body: Json | None) -> tuple[int, str]:
        """Calls the Service's HTTP port under its name, which costs no JVM start."""
        return request((self.node.network.service_ips[NAME], HTTP_PORT), path, body, host=SERVICE, seconds=40)

    def http(self, path: str, body: Json | None = None) -> str:
        status, text = self.request(path, body)
        demand(status == 200, f"{path}: {status} {text}")
        return text

    def create_topic(self, topic: str, partitions: int) -> None:
        self.http("/almadia.v1.TopicService/CreateTopic", {"topic": {"topic": topic, "partitions": partitions}})

    def health(self, broker: int, check: str) -> tuple[int, str]:
        return request((self.node.newest(pod_name(broker)).ip, HTTP_PORT), f"/health/{check}")

    def partitions(self, topic: str) -> list[Json]:
        return json.loads(self.http("/almadia.v1.TopicService/ListPartitions", {"topic": topic}))["partitions"]

    def kafka_addresses(self, service: str, port: int) -> list[str]:
        """The brokers' addresses in the answer to Kafka's Metadata request, version 1."""
        with socket.create_connection((self.node.network.service_ips[service], port), timeout=40) as link, link.makefile("rb") as answer:
            link.sendall(struct.pack(">ihhihi", 14, 3, 1, 0, -1, 0))
            addresses = []
            for _ in range(struct.unpack(">8xi", answer.read(12))[0]):
                host = answer.read(struct.unpack(">4xh", answer.read(6))[0]).decode()
                broker_port, rack_bytes = struct.unpack(">ih", answer.read(6))
                answer.read(max(rack_bytes, 0))
                addresses.append(f"{host}:{broker_port}")
        return sorted(addresses)

    def demand_refused(self, reason: str, *helm_args: str, job: str = "") -> None:
        """The check gives the reason, Helm fails, and the StatefulSet stays unchanged."""
        generation = ("kubectl", "get", "statefulset", NAME, "-o", "jsonpath={.metadata.generation}")
        before = self.plane.run(*generation).stdout
        done = self.plane.run("helm", *helm_args, check=False)
        log = self.node.newest(job or f"{NAME}-pre-{helm_args[0]}").log.read_text()
        demand(done.returncode != 0 and reason in log, f"helm {' '.join(helm_args)} was not refused with '{reason}':\n{done.stderr}{log}")
        demand(self.plane.run(*generation).stdout == before, "a refused change reached the StatefulSet")

    def may_evict(self, broker: int) -> bool:
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod_name(broker)}}
        try:
            return bool(self.plane.call("POST", f"{CORE}/pods/{pod_name(broker)}/eviction?dryRun=All", eviction))
        except ApiError as problem:
            demand(problem.status == 429, str(problem))
            return False


def install(release: Release) -> None:
    values = release.plane.directory / "values.json"
    values.write_text(json.dumps(VALUES))
    notes = release.plane.run("helm", "install", NAME, CHART, "--values", str(values)).stdout
    demand(f"port-forward service/{NAME} {HTTP_PORT}" in notes and SERVICE in notes, f"the notes do not lead to the cluster:\n{notes}")
    release.wait_ready(1, 2, 3)
    demand(json.loads(release.http("/console/access.json"))["access"] == "on", "the console does not follow console.access")
    release.wait(lambda: release.may_evict(1), "the disruption budget allows one eviction")
    brokers = release.http("/almadia.v1.ClusterService/ListBrokers", {})
    for broker in 1, 2, 3:
        pod = release.node.newest(pod_name(broker))
        demand((pod.data / "prepared").is_dir(), f"the init container of {pod.name} has not run")
        demand(f"kafka-{broker}.example.org:9094" in brokers, f"broker {broker} does not advertise its outside address: {brokers}")
        demand(release.backends(f"{NAME}-kafka-{broker}", 9094) == [(pod.ip, 9092)], f"the Kafka Service of {pod.name} leads elsewhere")
    outside = [f"kafka-{broker}.example.org:9094" for broker in (1, 2, 3)]
    inside = [f"{pod_name(broker)}.{NAME}-brokers.{DOMAIN}:9093" for broker in (1, 2, 3)]
    release.wait(lambda: release.kafka_addresses(f"{NAME}-kafka-1", 9094) == outside, "outside clients get the outside addresses")
    release.wait(lambda: release.kafka_addresses(NAME, 9092) == outside, "port 9092 gives the outside addresses")
    release.wait(lambda: release.kafka_addresses(NAME, 9093) == inside, "inside clients get the names of the pods")
    release.demand_refused("election-timeout-ms", *UPGRADE, "--set", "settings.election-timeout-ms=10", job=f"{NAME}-settings")


def start_load(cluster: Cluster, release: Release, topic: str) -> Steady:
    """The clients know only the Service, which spreads their seven connections over all ready brokers."""
    release.create_topic(topic, PARTITIONS)
    load = Steady(cluster, topic, "--rate", str(RATE), "--probe-rate", "10", servers=f"{SERVICE}:9400", command=str(release.node.almadia))
    listing = ("/almadia.v1.TopicService/ListPartitions", {"topic": topic})
    release.wait(lambda: "highWatermark" in release.request(*listing)[1], "the load runs")
    return load


def finish_load(load: Steady) -> int:
    """No request may have failed, not even a unary call without retries. Returns the number of writes."""
    report = load.finish()
    show(report)
    demand_no_failure(report)
    return report["acknowledged"]


def roll(release: Release) -> float:
    """Changes the image. The first new pod starts late and has a backlog. Returns the seconds that it served but held the rollout."""
    node = release.node
    old = {broker: node.newest(pod_name(broker)) for broker in (1, 2, 3)}
    release.create_topic(BACKLOG, 1)
    node.held.add(pod_name(3))
    release.plane.run("helm", *UPGRADE, "--set", "image.tag=next")
    release.wait(lambda: release.health(3, "live")[0] == 0, "broker 3 stops")
    for _ in range(40):
        release.http(f"/v1/topics/{BACKLOG}/records", {"padding": "x" * 250_000})
    node.held.clear()
    release.wait(lambda: release.health(3, "ready")[0] == 200, "broker 3 serves")
    serving = time.monotonic()
    demand(release.health(3, "caught-up")[0] == 503, "broker 3 claims to have caught up as soon as it serves")
    demand(not release.may_evict(1), "broker 1 may be evicted while broker 3 is behind")
    release.wait(old[2].deleted.is_set, "the rollout reaches broker 2")
    held_seconds = time.monotonic() - serving
    (backlog,) = release.partitions(BACKLOG)
    ends = {replica["brokerId"]: replica.get("highWatermark") for replica in backlog["replicas"]}
    demand(ends[3] == backlog["highWatermark"], f"the rollout stops broker 2 while broker 3 is behind: {backlog}")

    def is_done() -> bool:
        ready = release.ready_brokers()
        demand(len(ready) >= 2, f"only the brokers {ready} are ready")
        return all(node.newest(pod.name).container["image"].endswith(":next") for pod in old.values()) and len(ready) == 3
    release.wait(is_done, "all brokers run the new image")
    release.http("/almadia.v1.TopicService/DeleteTopic", {"topic": BACKLOG})
    return held_seconds


def grow(release: Release) -> None:
    release.plane.run("helm", *UPGRADE, "--set", "replicas=4", "--wait")
    release.wait_ready(1, 2, 3, 4)
    release.almadia("cluster", "balance", "run", "--wait")
    demand(any(replica["brokerId"] == 4 for each in release.partitions(TOPIC) for replica in each["replicas"]), "broker 4 got no replica")


def shrink(release: Release) -> None:
    release.demand_refused("almadia brokers decommission 4", *UPGRADE, "--set", "replicas=3")
    release.demand_refused("almadia brokers decommission 4", "rollback", NAME, "3")
    # Helm leaves a refused rollback pending, and accepts no upgrade until another rollback succeeds.
    release.plane.run("helm", "rollback", NAME, "4")
    release.almadia("brokers", "drain", "4", "--wait")
    release.plane.run("kubectl", "delete", "pod", pod_name(4))
    release.wait(lambda: '"caught_up":true' in release.health(4, "caught-up")[1], "broker 4 is back")
    demand(release.health(4, "caught-up")[0] == 503, "a drained broker would get new clients")
    release.almadia("brokers", "decommission", "4", "--yes", "--wait")
    release.plane.run("helm", *UPGRADE, "--set", "replicas=3", "--wait")
    release.wait(lambda: pod_name(4) not in release.plane.objects("pods"), "pod 4 is removed")


def restart_all(release: Release) -> None:
    """All pods get new addresses at once. Two must get ready without the third, and no upgrade may start until it is back."""
    ends = [each["highWatermark"] for each in release.partitions(TOPIC)]
    release.node.held.add(pod_name(1))
    release.plane.run("kubectl", "delete", "pods", "--selector", "app.kubernetes.io/component=broker", "--wait=false")
    release.wait_ready(2, 3)
    release.demand_refused("is not healthy", *UPGRADE, "--set", "image.tag=third,upgradeCheck.timeoutSeconds=5")
    release.node.held.clear()
    release.wait_ready(1, 2, 3)
    demand([each["highWatermark"] for each in release.partitions(TOPIC)] == ends, "the restart changed the end offsets")
    release.almadia("partitions", "verify", TOPIC)


def hold_back(release: Release) -> None:
    held = [release.node.newest(pod_name(broker)) for broker in (1, 2)]
    release.plane.run("helm", *UPGRADE, "--set", "image.tag=trial,updateStrategy.rollingUpdate.partition=2", "--wait")
    release.wait(lambda: release.node.newest(pod_name(3)).container["image"].endswith(":trial"), "broker 3 gets the new image")
    release.wait_ready(1, 2, 3)
    release.plane.run("helm", *UPGRADE, "--set", "updateStrategy.type=OnDelete")
    demand(not any(pod.deleted.is_set() for pod in held), "the rollout has not held back brokers 1 and 2")


def kubernetes(cluster: Cluster, args: argparse.Namespace) -> str:
    with contextlib.ExitStack() as stack:
        plane = stack.enter_context(contextlib.closing(ControlPlane(cluster.directory / "control-plane")))
        plane.start()
        node = stack.enter_context(contextlib.closing(Node(plane, cluster.directory / "node")))
        release = Release(plane, node)
        install(release)
        load = start_load(cluster, release, TOPIC)
        load.phase("upgrade")
        held_seconds = roll(release)
        founders = [node.newest(pod_name(broker)) for broker in (1, 2, 3)]
        load.phase("add 4")
        grow(release)
        writes = finish_load(load)
        # New clients, so that some are connected to the broker that leaves.
        load = start_load(cluster, release, "payments")
        load.phase("remove 4")
        shrink(release)
        writes += finish_load(load)
        demand(not any(pod.deleted.is_set() for pod in founders), "scaling restarted a broker")
        restart_all(release)
        hold_back(release)
    return (f"install, upgrade and 3 -> 4 -> 3 brokers; {writes} writes through the Service, none failed; the rollout waited "
            f"{held_seconds:.0f} s for a broker to catch up; 4 unsafe changes were refused; all pods restarted at once; logs equal; "
            "two brokers were held back")
