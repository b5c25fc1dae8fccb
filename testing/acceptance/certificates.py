# SPDX-License-Identifier: Apache-2.0
"""The certificates of a scenario's cluster, from `almadia certs`."""

import os
import ssl
import subprocess

from cluster import ALMADIA, Cluster, wait_until


class Certificates:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.directory = cluster.directory / "certs"
        self.run("init", "--brokers", ",".join(f"{broker}=127.0.0.1" for broker in cluster.ids))

    def run(self, *args: str) -> None:
        subprocess.run([ALMADIA, "certs", *args, "--dir", str(self.directory)], capture_output=True, timeout=120, check=True)

    def install(self, insecure: bool = False) -> None:
        """Each broker uses its certificate from its next start on. It needs `insecure` until its cluster enforces security."""
        for broker in self.cluster.ids:
            self.cluster.environments[broker] = {**os.environ, "ALMADIA_CERTS": str(self.directory / f"broker-{broker}"),
                                                 "ALMADIA_INSECURE": str(insecure).lower()}

    def log_in(self) -> None:
        """Commands run as the administrator from now on."""
        self.cluster.environment = {**os.environ, "ALMADIA_CLIENT_CERTS": str(self.directory / "admin")}

    def wait_served(self) -> None:
        """Waits until each broker presents the certificate that is in its directory."""
        for broker in self.cluster.ids:
            wanted = (self.directory / f"broker-{broker}" / "tls.crt").read_text().split()
            address = ("127.0.0.1", self.cluster.http[broker])
            wait_until(lambda: ssl.get_server_certificate(address).split() == wanted, f"broker {broker} has its new certificate", 30)
