# SPDX-License-Identifier: Apache-2.0
"""The recipes of docs/operations.md. Each script causes a state, and leaves a healthy cluster to the next one."""

import argparse
import contextlib
import re
import secrets
import shutil
from typing import Callable

from bad_disks import BadDisk, damage_journal
from cluster import Cluster, demand, wait_until
from machines import Machine
from observer import Observer
from recipes import Done, Recipe, chosen, follow

SETTINGS = {"memtable-bytes": "4MiB", "disk-reserve-bytes": "64MiB"}
# Mounts a small file system at its first argument. Only the command sees it, and it ends with the command.
ON_SMALL_DISK = ["unshare", "--map-root-user", "--mount", "sh", "-c", 'mount -t tmpfs -o size=160m tmpfs "$0" && exec "$@"']


class Site(Observer):
    """The machines of one cluster."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(lambda broker: ("127.0.0.1", cluster.http[broker]))
        self.cluster = cluster
        self.machines = {broker: self.new_machine(broker) for broker in cluster.ids}
        self.bad_disk = BadDisk(cluster.directory, self.machines[cluster.ids[-1]].data)
        self.machines[cluster.ids[-1]].variables = self.bad_disk.variables

    def new_machine(self, broker: int) -> Machine:
        return Machine(self.cluster, broker, self.cluster.directory / f"machine-{broker}", SETTINGS)

    def start(self, *brokers: int) -> None:
        for broker in brokers:
            self.machines[broker].start()
        for broker in brokers:
            self.machines[broker].wait_ready()
        self.wait_healthy()

    def need_fourth(self) -> None:
        if 4 not in self.machines:
            self.cluster.add(4)
            self.machines[4] = self.new_machine(4)
            self.start(4)

    def lose_disks(self, *brokers: int) -> None:
        for broker in brokers:
            self.machines[broker].stop(kill=True)
        for broker in brokers:
            shutil.rmtree(self.machines[broker].data)
            self.machines[broker].marker.unlink()

    def type(self, words: list[str], comment: str) -> Done:
        """A command runs on the machines that its comment names, or else on the first."""
        named = re.match(r"on broker (\d)", comment)
        brokers = list(self.machines) if comment.startswith("on each broker") else [int(named[1]) if named else 1]
        return max((self.machines[broker].type(words) for broker in brokers), key=lambda done: done.returncode != 0)

    def close(self) -> None:
        self.bad_disk.set()
        for machine in self.machines.values():
            machine.close()


def hung_or_slow_disk(site: Site, recipe: Recipe) -> None:
    site.create("hung", 3, 1, 2)
    site.bad_disk.set(delay_ms=400)
    recipe.begins_with("DISK_SLOW", site.findings)
    site.bad_disk.set(hangs=True)
    recipe.begins_with("DISK_STALLED", site.findings)
    demand("broker 3" in recipe.type_block(), "health does not name broker 3")
    site.write("hung")
    site.bad_disk.set()
    recipe.type_block()
    site.demand_kept("hung")


def wrong_directory(site: Site, recipe: Recipe) -> None:
    site.create("only-copy", 3)
    machine = site.machines[3]
    machine.stop()
    machine.settings["data"] = str(machine.root / "wrong")
    machine.demand_refused()
    machine.marker.unlink()
    recipe.begins_with("DISK_MISSING", site.findings)
    wait_until(lambda: "volume is not mounted" in machine.status, "systemctl status says why broker 3 waits")
    demand(not machine.ready.is_set(), "broker 3 reports that it is ready")
    machine.settings["data"] = str(machine.data)
    recipe.type_block()
    site.demand_kept("only-copy")


def replace_a_disk(site: Site, recipe: Recipe) -> None:
    site.create("three", 3, 1, 2)
    site.machines[3].stop(kill=True)
    shutil.rmtree(site.machines[3].data)
    site.machines[3].demand_refused()
    site.machines[3].stop()
    recipe.type_block()
    site.demand_kept("three")


def lost_disk_with_fewer_replicas(site: Site, recipe: Recipe) -> None:
    site.create("two", 3, 1)
    site.create("one", 3)
    site.lose_disks(3)
    site.machines[3].start()
    recipe.begins_with("DISK_MISSING", site.findings)
    recipe.type_block()
    site.demand_kept("two")
    site.demand_kept("one", records=0)


def lost_majority(site: Site, recipe: Recipe) -> None:
    site.create("survivor", 1, 2, 3)
    site.lose_disks(2, 3)
    recipe.begins_with("METADATA_NO_LEADER", site.findings)
    recipe.type_block()
    site.start(2, 3)
    site.demand_kept("survivor")


def damaged_journal(site: Site, recipe: Recipe) -> None:
    site.create("untouched", 3)
    site.create("copied", 3, 1, 2)
    site.create("damaged", 3)
    machine = site.machines[3]
    machine.stop(kill=True)
    damage_journal(machine.data, "damaged-3")
    machine.start()
    recipe.begins_with("almadia repair", lambda: machine.status)
    demand("damaged" in recipe.type_block(), "the plan does not name the damaged partition")
    site.demand_kept("untouched", "copied")
    site.demand_kept("damaged", records=3)


def directory_that_was_put_back(site: Site, recipe: Recipe) -> None:
    site.create("old", 3)
    machine = site.machines[3]
    machine.stop()
    shutil.copytree(machine.data, machine.root / "backup")
    site.start(3)
    site.create("newer", 1, 2, 3)
    site.lose_disks(3)
    (machine.root / "backup").rename(machine.data)
    machine.start()
    recipe.begins_with("DATA_PUT_BACK", site.findings)
    recipe.type_block()
    site.demand_kept("old", "newer")


def directory_of_another_cluster(site: Site, recipe: Recipe) -> None:
    site.create("ours", 3, 1, 2)
    site.lose_disks(3)
    machine = site.machines[3]
    with contextlib.closing(Site(Cluster(site.cluster.directory / "other", count=1))) as other:
        other.machines[1].settings |= {"broker-id": "3", "initial-brokers": f"3={other.cluster.peer_endpoint(1)}"}
        other.start(1)
    other.machines[1].data.rename(machine.data)
    machine.settings["join"] = site.cluster.peer_endpoint(1)
    machine.start()
    recipe.begins_with("belongs to cluster", lambda: machine.status)
    del machine.settings["join"]
    recipe.type_block()
    site.demand_kept("ours")


def full_disk(site: Site, recipe: Recipe) -> None:
    with contextlib.closing(Site(Cluster(site.cluster.directory / "small", count=1))) as small:
        machine = small.machines[1]
        machine.data.mkdir(parents=True)
        machine.wrapper = [*ON_SMALL_DISK, str(machine.data)]
        small.start(1)
        for topic in "logs", "old-logs":
            small.create(topic, 1)
        demand(any("DISK_FULL" in small.try_write("old-logs", secrets.token_urlsafe(600_000)) for _ in range(400)), "the disk is not full")
        recipe.begins_with("DISK_LOW", small.findings)
        recipe.terminal = small.type
        recipe.type_block()
        small.demand_kept("logs")


def founders_that_lost_their_disks(site: Site, recipe: Recipe) -> None:
    site.need_fourth()
    site.create("outlives", 4, 1, 2)
    site.lose_disks(1, 2, 3)
    for broker in 1, 2, 3:
        site.machines[broker].start()
    site.broker = 4
    recipe.begins_with("METADATA_NO_LEADER", site.findings)
    wait_until(lambda: all("unsafe-recover" in site.machines[broker].status for broker in (1, 2, 3)), "the founders say why they wait")
    recipe.type_block()
    site.broker = 1
    site.demand_kept("outlives")


def dead_broker(site: Site, recipe: Recipe) -> None:
    site.need_fourth()
    site.create("moves", 3, 1, 2)
    site.machines[3].stop(kill=True)
    recipe.begins_with("BROKER_UNREACHABLE", site.findings)
    recipe.type_block()
    site.demand_kept("moves")


# The last two change the number of brokers.
SCRIPTS: dict[str, Callable[[Site, Recipe], None]] = {
    "hung-or-slow-disk": hung_or_slow_disk,
    "wrong-directory": wrong_directory,
    "replace-a-disk": replace_a_disk,
    "lost-disk-with-fewer-replicas": lost_disk_with_fewer_replicas,
    "damaged-journal": damaged_journal,
    "directory-restored-from-a-snapshot": directory_that_was_put_back,
    "directory-of-another-cluster": directory_of_another_cluster,
    "full-disk": full_disk,
    "permanent-loss-of-a-majority": lost_majority,
    "all-initial-brokers-lost-their-disks": founders_that_lost_their_disks,
    "dead-broker": dead_broker,
}


def runbook(cluster: Cluster, args: argparse.Namespace) -> str:
    names = chosen(args.only, SCRIPTS)
    with contextlib.closing(Site(cluster)) as site:
        first = site.machines[1]
        first.start()
        wait_until(lambda: "no answer from broker 2, 3" in first.status, "systemctl status says why the first broker waits")
        site.start(1, 2, 3)
        return follow("operations.md", SCRIPTS, site, site.type, names)
