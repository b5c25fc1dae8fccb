# SPDX-License-Identifier: Apache-2.0
"""One broker that enforces security, administered over HTTPS, which costs no JVM start."""

import json
import ssl
import subprocess
import urllib.request
from typing import Any

from cluster import ALMADIA, Cluster


class SecuredBroker:
    """Starts broker 1 of the cluster alone, with new certificates."""

    def __init__(self, cluster: Cluster, *settings: str) -> None:
        certs = cluster.directory / "certs"
        subprocess.run([ALMADIA, "certs", "init", "--brokers", "1=127.0.0.1", "--dir", str(certs)], capture_output=True, check=True)
        cluster.ids = cluster.initial = [1]
        for setting in (f"certs={certs / 'broker-1'}", *settings):
            cluster.flags += ["--set", setting]
        cluster.start()
        cluster.wait_ready()
        self.url = f"https://127.0.0.1:{cluster.http[1]}"
        self.ca = certs / "admin/ca.crt"
        self.admin = ssl.create_default_context(cafile=self.ca)
        self.admin.load_cert_chain(certs / "admin/tls.crt", certs / "admin/tls.key")

    def call(self, method: str, **fields: Any) -> Any:
        body = json.dumps(fields).encode()
        request = urllib.request.Request(f"{self.url}/almadia.v1.{method}", body, {"content-type": "application/json"})
        with urllib.request.urlopen(request, timeout=30, context=self.admin) as response:
            return json.load(response)

    def create_key(self, name: str) -> str:
        return str(self.call("AccessService/CreateApiKey", name=name)["token"])

    def grant(self, principal: str, role: str, *topics: str) -> None:
        self.call("AccessService/GrantRole", binding={"principal": principal, "role": f"ACCESS_ROLE_{role}", "topicPatterns": topics})
