# SPDX-License-Identifier: Apache-2.0
"""The recipes of docs/kubernetes.md, on a real control plane. `kubectl exec` and `kubectl logs` need a kubelet, so they are imitated."""

import argparse
import contextlib
import json
import os
import shutil
import signal
from typing import Callable

from bad_disks import BadDisk, damage_journal
from cluster import Cluster, demand
from helm_chart import CHART, HTTP_PORT, NAME, UPGRADE, Release, pod_name
from kube_control_plane import ControlPlane
from kube_node import Node, Pod
from observer import Observer
from recipes import Done, Recipe, chosen, follow, run_program, succeeded

VALUES = {
    "listenAddress": "$(POD_IP)",
    "stopDelaySeconds": 1,
    "console": {"access": "on"},
    "settings": {"stop-ms": 5000, "insecure": True},
    "env": [{"name": "ALMADIA_HEAP_OPTS", "value": "-Xms64m -Xmx300m"}],
}


class Site(Observer):
    def __init__(self, release: Release) -> None:
        super().__init__(lambda broker: (self.pod(broker).ip, HTTP_PORT))
        self.release, self.node = release, release.node
        self.replicas = 3

    def pod(self, broker: int) -> Pod:
        return self.node.newest(pod_name(broker))

    def kubectl(self, *args: str) -> None:
        self.release.plane.run("kubectl", *args)

    def kill(self, *brokers: int) -> None:
        """The brokers stay down until their pods are deleted."""
        for broker in brokers:
            self.node.may_end.add(pod_name(broker))
            process = self.pod(broker).process
            assert process is not None
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()

    def restart(self, *brokers: int) -> None:
        old = [self.pod(broker) for broker in brokers]
        self.kubectl("delete", "pod", *map(pod_name, brokers))
        self.release.wait(lambda: all(self.pod(broker) not in old for broker in brokers), "the pods are replaced")

    def lose_claims(self, *brokers: int) -> None:
        self.kill(*brokers)
        self.kubectl("delete", "pvc", *(f"data-{pod_name(broker)}" for broker in brokers), "--wait=false")
        self.restart(*brokers)

    def settle(self) -> None:
        self.release.wait_ready(*range(1, self.replicas + 1))
        self.node.may_end.clear()
        self.wait_healthy()

    def type(self, words: list[str], comment: str) -> Done:
        demand(words[0] == "kubectl", f"the scenario cannot run {words[0]}")
        if words[1] == "logs":
            return succeeded(self.node.newest(words[2]).log.read_text())
        if words[1] != "exec":
            return self.release.plane.run("kubectl", *words[1:], check=False)
        pod, end = self.node.newest(words[2]), words.index("--")
        container = pod.running
        demand(words[3:end] == ([] if container is pod.container else ["-c", container["name"]]), f"{container['name']} runs in {pod.name}")
        command = [pod.mount(container, word) for word in words[end + 1:]]
        is_own_file = command[0] == "rm" and all(word.startswith(f"{pod.data}/") and ".." not in word for word in command[1:])
        demand(command[0] == "almadia" or is_own_file, f"the scenario cannot run {command} in a pod")
        return run_program(command, self.node.environment | pod.variables(container))


def hung_disk_or_dead_node(site: Site, recipe: Recipe) -> None:
    disk = BadDisk(site.node.directory, site.pod(3).data)
    site.node.faults[pod_name(3)] = disk.variables
    site.restart(3)
    site.settle()
    site.create("hung", 3, 1, 2)
    del site.node.faults[pod_name(3)]
    disk.set(hangs=True)
    recipe.begins_with("DISK_STALLED", site.findings)
    site.kill(3)
    recipe.begins_with("BROKER_UNREACHABLE", site.findings)
    recipe.type_block()
    site.settle()
    site.demand_kept("hung")


def wrong_volume(site: Site, recipe: Recipe) -> None:
    site.create("only-copy", 3)
    volume = recipe.values["VOLUME"] = site.pod(3).data.name
    site.lose_claims(3)
    recipe.begins_with("DISK_MISSING", site.findings)
    demand(volume in recipe.type_block(), "the recipe does not show the old volume")
    site.settle()
    site.demand_kept("only-copy")


def replace_a_disk(site: Site, recipe: Recipe) -> None:
    site.create("three", 3, 1, 2)
    old = site.pod(3).data
    recipe.type_block()
    site.settle()
    demand(site.pod(3).data != old, "broker 3 has its old volume")
    site.demand_kept("three")

    site.create("two", 3, 1)
    site.lose_claims(3)
    recipe.begins_with("DISK_MISSING", site.findings)
    recipe.type_block()
    site.settle()
    site.demand_kept("two")


def damaged_journal(site: Site, recipe: Recipe) -> None:
    site.create("damaged", 3)
    site.kill(3)
    damage_journal(site.pod(3).data / "data", "damaged-3")
    site.restart(3)
    recipe.begins_with("almadia repair", lambda: site.pod(3).log.read_text())
    others = site.pod(1), site.pod(2)
    recipe.type_block()
    site.settle()
    demand(not any(pod.deleted.is_set() for pod in others), "the repair restarted another broker")
    site.demand_kept("damaged", records=3)


def directory_that_was_put_back(site: Site, recipe: Recipe) -> None:
    site.create("old", 3)
    data, backup = site.pod(3).data, site.node.directory / "backup"
    site.kill(3)
    shutil.copytree(data, backup)
    site.restart(3)
    site.settle()
    site.create("newer", 1, 2, 3)
    site.kill(3)
    shutil.rmtree(data)
    backup.rename(data)
    site.restart(3)
    recipe.begins_with("DATA_PUT_BACK", site.findings)
    recipe.type_block()
    site.settle()
    site.demand_kept("old", "newer")


def lost_majority(site: Site, recipe: Recipe) -> None:
    site.replicas = 4
    site.release.plane.run("helm", *UPGRADE, "--set", "replicas=4", "--wait")
    site.settle()
    site.create("outlives", 4, 1, 2)
    site.lose_claims(1, 2, 3)
    site.broker = 4
    recipe.begins_with("METADATA_NO_LEADER", site.findings)
    site.release.wait(lambda: all("unsafe-recover" in site.pod(broker).log.read_text() for broker in (1, 2, 3)), "the founders wait")
    recipe.type_block()
    site.settle()
    site.demand_kept("outlives")


SCRIPTS: dict[str, Callable[[Site, Recipe], None]] = {
    "hung-disk-or-dead-node": hung_disk_or_dead_node,
    "wrong-volume": wrong_volume,
    "replace-a-disk": replace_a_disk,
    "damaged-journal": damaged_journal,
    "volume-restored-from-a-snapshot": directory_that_was_put_back,
    "lost-majority": lost_majority,
}


def kubernetes_runbook(cluster: Cluster, args: argparse.Namespace) -> str:
    names = chosen(args.only, SCRIPTS)
    with contextlib.ExitStack() as stack:
        plane = stack.enter_context(contextlib.closing(ControlPlane(cluster.directory / "control-plane")))
        plane.start()
        site = Site(Release(plane, stack.enter_context(contextlib.closing(Node(plane, cluster.directory / "node")))))
        values = plane.directory / "values.json"
        values.write_text(json.dumps(VALUES))
        plane.run("helm", "install", NAME, CHART, "--values", str(values))
        site.release.wait_ready(1, 2, 3)
        result = follow("kubernetes.md", SCRIPTS, site, site.type, names)
    return result
