# SPDX-License-Identifier: Apache-2.0
"""A cluster of the previous release is secured and enforced under load, as docs/security.md says.

It is upgraded while it enforces security. Then its CA is replaced.
"""

import argparse
import collections
import pathlib
import shutil
import subprocess
import time

from certificates import Certificates
from cluster import ALMADIA, Cluster, demand
from membership import TOPIC, demand_no_failure, make_topic, met_nobody, verify_equal
from releases import PREVIOUS
from steady import Steady, show
from upgrade import demand_read, restart

PLAIN_TOPIC = "plain"
# Brokers read their certificate files every 10 s.
RELOAD_SECONDS = 12
# After that, brokers close the connections of a removed CA within 70 s.
CLOSE_SECONDS = 72


class Load:
    """A steady load. Only calls that were sent to a stopped broker may fail."""

    def __init__(self, cluster: Cluster, topic: str, command: str, *flags: str) -> None:
        self.cluster = cluster
        self.steady = Steady(cluster, topic, "--probe-rate", "20", *flags, command=command)
        self.down: dict[str, list[tuple[float, float]]] = collections.defaultdict(list)

    def restart(self, phase: str, brokers: list[int], command: str = ALMADIA) -> None:
        for broker in brokers:
            self.down[self.cluster.endpoint(broker)].append(restart(self.cluster, self.steady, broker, command, phase))

    def upgrade(self) -> None:
        self.cluster.client = ALMADIA
        self.restart("upgrade", self.cluster.ids)
        self.cluster.cli("cluster", "upgrade", "finish", "--yes")

    def finish(self) -> int:
        report = self.steady.finish()
        show(report)
        demand_no_failure(report, lambda failure: any(met_nobody(failure, *times) for times in self.down[failure["where"]]))
        return int(report["acknowledged"])


def start_secure_clients(cluster: Cluster, certificates: Certificates, token: pathlib.Path, rate: int, command: str) -> Load:
    """Writers and readers log in with a certificate, a consumer group with an API key."""
    certificates.run("issue", "--client", "shop")
    for role in ("writer", "reader"):
        cluster.cli("access", "grant", "shop", role, "--topic", TOPIC)
    token.write_text(cluster.json("keys", "create", "billing")["token"])
    cluster.cli("access", "grant", "key:billing", "reader", "--topic", TOPIC, "--group", "billing")
    with open(cluster.directory / "group.txt", "wb") as out, open(cluster.directory / "group.err", "wb") as err:
        cluster.helpers.append(subprocess.Popen(
            [command, "consume", "-g", "billing", TOPIC, "--server", cluster.servers(), "-f", "%p %o\\n", "--token-file", str(token),
             "--ca", str(certificates.directory / "ca" / "ca.crt")], stdin=subprocess.DEVNULL, stdout=out, stderr=err))
    return Load(cluster, TOPIC, command, "--rate", str(rate), "--certs", str(certificates.directory / "shop"))


def demand_only_plain_clients_reported(cluster: Cluster) -> None:
    calls = cluster.json("security", "report", check=False)["calls"]
    demand({call["reason"] for call in calls} == {"TLS_REQUIRED"}, f"the report is not about the plain clients alone: {calls}")
    refused = cluster.cli("security", "enforce", check=False)
    demand(refused.returncode != 0 and "report" in refused.stderr, f"enforce ignored the report: {refused.stderr}")


def replace_certificates(cluster: Cluster, certificates: Certificates, load: Load) -> None:
    old_admin = shutil.copytree(certificates.directory / "admin", cluster.directory / "old-admin")
    load.steady.phase("renew")
    certificates.run("renew")
    certificates.wait_served()
    for step in ("begin", "switch", "finish"):
        load.steady.phase(f"CA {step}")
        certificates.run("replace-ca", step)
        time.sleep(RELOAD_SECONDS)
        certificates.wait_served()
    time.sleep(CLOSE_SECONDS)
    # The restart makes all others connect again, with the new files.
    load.restart("restart", cluster.ids[:1])
    shutil.copy(certificates.directory / "ca" / "ca.crt", old_admin)
    refused = cluster.cli("topics", "list", "--certs", str(old_admin), check=False)
    demand(refused.returncode == 5, f"a certificate of the old CA: exit {refused.returncode}: {refused.stderr}")


def demand_no_secret_logged(cluster: Cluster, certificates: Certificates, token: pathlib.Path) -> None:
    secrets = [token.read_text()[-24:], *(key.read_text().splitlines()[2] for key in certificates.directory.glob("*/*.key"))]
    for path in [*cluster.directory.glob("*.log"), *cluster.directory.glob("*.err")]:
        text = path.read_text(encoding="utf-8", errors="replace")
        demand(not any(secret in text for secret in secrets), f"{path} holds a secret")


def secure_upgrade(cluster: Cluster, args: argparse.Namespace) -> str:
    released = cluster.client = PREVIOUS.command()
    certificates, token = Certificates(cluster), cluster.directory / "billing.token"
    cluster.commands = dict.fromkeys(cluster.ids, released)
    cluster.start()
    cluster.wait_ready()
    for topic in (PLAIN_TOPIC, TOPIC):
        make_topic(cluster, args.partitions, topic)
    # The two loads overlap, so they share the rate. At twice the rate, two cores are overloaded and leaders step down.
    rate = args.rate // 2
    plain = Load(cluster, PLAIN_TOPIC, released, "--rate", str(rate))
    time.sleep(args.warm)
    certificates.install(insecure=True)
    plain.restart("certs", cluster.ids, released)

    certificates.log_in()
    plain.steady.phase("observe")
    cluster.cli("security", "observe")
    secure = start_secure_clients(cluster, certificates, token, rate, released)
    time.sleep(args.warm)
    demand_only_plain_clients_reported(cluster)
    plain_writes = plain.finish()
    secure.steady.phase("enforce")
    cluster.cli("security", "enforce", "--despite-report")
    certificates.install()
    secure.upgrade()
    refused = cluster.cli("topics", "list", env=None, check=False)
    demand(refused.returncode == 5 and "TLS" in refused.stderr, f"a plain call: exit {refused.returncode}: {refused.stderr}")

    replace_certificates(cluster, certificates, secure)
    secure_writes = secure.finish()
    again = demand_read(cluster, cluster.directory / "group.txt")
    for topic in (PLAIN_TOPIC, TOPIC):
        verify_equal(cluster, topic)
    demand_no_secret_logged(cluster, certificates, token)
    return (f"{plain_writes} writes of released clients through certificates and observe, {secure_writes} over TLS through enforce, "
            "the upgrade, renewal and a new CA; none failed; "
            f"a group with an API key got every record, {again} of them again")
