# SPDX-License-Identifier: Apache-2.0
"""A private Kubernetes control plane on loopback: etcd, the API server and the controllers.

Its tools get an environment of their own, so they never see the user's kubeconfig or cluster.
"""

import contextlib
import http.client
import json
import os
import pathlib
import secrets
import shutil
import ssl
import subprocess
from typing import Any

from cluster import Failed, demand, free_ports, wait_until

Json = dict[str, Any]

HOST = "127.0.0.1"
NAMESPACE = "streams"
CORE = f"/api/v1/namespaces/{NAMESPACE}"
TOOLS = ("etcd", "kube-apiserver", "kube-controller-manager", "kubectl", "helm", "openssl")
CONTROLLERS = "statefulset,job,disruption,serviceaccount,garbagecollector,pvc-protection"


class ApiError(Failed):
    def __init__(self, status: int, message: str) -> None:
        super().__init__(message)
        self.status = status


class ControlPlane:
    def __init__(self, directory: pathlib.Path) -> None:
        missing = [tool for tool in TOOLS if not shutil.which(tool)]
        demand(not missing, f"not on the PATH: {', '.join(missing)}; see testing/acceptance/README.md")
        self.directory = directory
        directory.mkdir()
        self.port, self.etcd_port, self.etcd_peer_port = free_ports(3)
        self.token = secrets.token_hex()
        self.kubeconfig = directory / "kubeconfig"
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(directory), "KUBECONFIG": str(self.kubeconfig)}
        self.servers: dict[str, subprocess.Popen[bytes]] = {}
        self.write_credentials()
        self.tls = ssl.create_default_context(cafile=directory / "cert.pem")

    def write_credentials(self) -> None:
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", "key.pem", "-out", "cert.pem", "-days", "1",
                        "-subj", "/CN=acceptance", "-addext", f"subjectAltName=IP:{HOST}"],
                       cwd=self.directory, capture_output=True, check=True)
        (self.directory / "tokens.csv").write_text(f"{self.token},admin,admin,system:masters\n")
        self.kubeconfig.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "own",
            "clusters": [{"name": "own", "cluster": {"server": f"https://{HOST}:{self.port}", "certificate-authority": "cert.pem"}}],
            "users": [{"name": "own", "user": {"token": self.token}}],
            "contexts": [{"name": "own", "context": {"cluster": "own", "user": "own", "namespace": NAMESPACE}}]}))

    def start(self) -> None:
        """Starts the servers, and creates a namespace that admits only pods of the security standard "restricted"."""
        etcd, peer = f"http://{HOST}:{self.etcd_port}", f"http://{HOST}:{self.etcd_peer_port}"
        self.serve("etcd", "--data-dir=etcd", "--unsafe-no-fsync", f"--listen-client-urls={etcd}", f"--advertise-client-urls={etcd}",
                   f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}", f"--initial-cluster=default={peer}")
        self.serve("kube-apiserver", f"--etcd-servers={etcd}", f"--bind-address={HOST}", f"--advertise-address={HOST}",
                   f"--secure-port={self.port}", "--endpoint-reconciler-type=none", "--service-cluster-ip-range=192.0.2.0/24",
                   "--tls-cert-file=cert.pem", "--tls-private-key-file=key.pem", "--token-auth-file=tokens.csv",
                   "--authorization-mode=RBAC", f"--service-account-issuer=https://{HOST}:{self.port}",
                   "--service-account-key-file=key.pem", "--service-account-signing-key-file=key.pem")
        wait_until(lambda: self.has("/api/v1/namespaces/default"), "the API server responds")
        self.serve("kube-controller-manager", f"--kubeconfig={self.kubeconfig}", f"--controllers={CONTROLLERS}",
                   "--leader-elect=false", "--secure-port=0")
        labels = {"pod-security.kubernetes.io/enforce": "restricted"}
        self.call("POST", "/api/v1/namespaces", {"metadata": {"name": NAMESPACE, "labels": labels}})
        wait_until(lambda: self.has(f"{CORE}/serviceaccounts/default"), "the controllers run")

    def serve(self, program: str, *flags: str) -> None:
        with open(self.directory / f"{program}.log", "wb") as log:
            self.servers[program] = subprocess.Popen([program, *flags], cwd=self.directory, env=self.environment,
                                                     stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def has(self, path: str) -> bool:
        for program, process in self.servers.items():
            demand(process.poll() is None, f"{program} has ended; see its log")
        try:
            return bool(self.call("GET", path))
        except (OSError, ApiError):
            return False

    def call(self, method: str, path: str, body: Json | None = None) -> Json:
        headers = {"Authorization": f"Bearer {self.token}",
                   "Content-Type": "application/merge-patch+json" if method == "PATCH" else "application/json"}
        with contextlib.closing(http.client.HTTPSConnection(HOST, self.port, context=self.tls, timeout=30)) as connection:
            connection.request(method, path, None if body is None else json.dumps(body), headers)
            response = connection.getresponse()
            text = response.read().decode()
        if response.status >= 300:
            raise ApiError(response.status, f"{method} {path}: {text}")
        return json.loads(text)

    def objects(self, kind: str) -> dict[str, Json]:
        """The namespace's objects of a core kind, by name."""
        return {item["metadata"]["name"]: item for item in self.call("GET", f"{CORE}/{kind}")["items"]}

    def run(self, tool: str, *args: str, check: bool = True) -> subprocess.CompletedProcess[str]:
        """Runs helm or kubectl."""
        done = subprocess.run([tool, f"--kubeconfig={self.kubeconfig}", *args], env=self.environment, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=180, check=False)
        demand(not check or done.returncode == 0, f"{tool} {' '.join(args)}: exit {done.returncode}\n{done.stdout}{done.stderr}")
        return done

    def close(self) -> None:
        for process in reversed(self.servers.values()):
            process.kill()
            process.wait()
