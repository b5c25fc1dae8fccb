# SPDX-License-Identifier: Apache-2.0
"""Stands in for the scheduler, the binder of volumes and the kubelet: runs each pod as a local process.

Init containers, command, arguments, variables, probes, the preStop sleep and the grace period come from the pod spec. Every image is the
build under test, and a volume is a directory. Security context, resources and affinity have no effect. A container that the kubelet would
restart or kill fails the scenario, unless its end is expected.
"""

import contextlib
import http.client
import json
import os
import pathlib
import re
import shlex
import signal
import subprocess
import threading
import time
from typing import Callable

from cluster import ALMADIA, QUICK_COMPILER, demand
from kube_control_plane import CORE, NAMESPACE, ApiError, ControlPlane, Json
from kube_network import Address, Network, ports_of

TURN_SECONDS = 0.3
ENTRYPOINT = ["almadia"]
VOLUMES = "/api/v1/persistentvolumes"


def request(address: Address, path: str, body: Json | None = None, host: str = "", seconds: float = 10) -> tuple[int, str]:
    """Sends a GET, or a POST of the body. The status is 0 if there is no response."""
    headers = {"Host": f"{host or address[0]}:{address[1]}", "Content-Type": "application/json"}
    with contextlib.closing(http.client.HTTPConnection(*address, timeout=seconds)) as connection:
        try:
            connection.request("GET" if body is None else "POST", path, None if body is None else json.dumps(body), headers)
            response = connection.getresponse()
            return response.status, response.read().decode()
        except (OSError, http.client.HTTPException) as problem:
            return 0, str(problem)


def now() -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())


def expand(text: str, variables: dict[str, str]) -> str:
    """Expands $(NAME) and $$ as Kubernetes does. Unknown names stay."""
    return re.sub(r"\$\$|\$\((\w+)\)", lambda found: variables.get(found[1], found[0]) if found[1] else "$", text)


def claim_of(pod: Json) -> str:
    """Empty if the pod has no claim."""
    return "".join(volume.get("persistentVolumeClaim", {}).get("claimName", "") for volume in pod["spec"]["volumes"])


class Probe:
    """Passes after one success, and fails after failureThreshold failures in a row."""

    def __init__(self, pod: Json, kind: str, ip: str) -> None:
        self.spec = pod["spec"]["containers"][0][kind]
        self.address = (ip, ports_of(pod)[self.spec["httpGet"]["port"]])
        self.due = time.monotonic() + self.spec.get("initialDelaySeconds", 0)
        self.failures = 0
        self.passes = False

    def has_failed(self) -> bool:
        return self.failures >= self.spec["failureThreshold"]

    def run_if_due(self) -> None:
        if time.monotonic() >= self.due:
            self.due = time.monotonic() + self.spec["periodSeconds"]
            status, _ = request(self.address, self.spec["httpGet"]["path"], seconds=self.spec["timeoutSeconds"])
            self.failures = 0 if 200 <= status < 400 else self.failures + 1
            self.passes = self.failures == 0 or (self.passes and not self.has_failed())


class Pod:
    """One pod with one container and its init containers, from its binding to its removal. It runs on a thread of its own."""

    def __init__(self, node: "Node", pod: Json) -> None:
        self.node, self.pod = node, pod
        self.name, self.uid = pod["metadata"]["name"], pod["metadata"]["uid"]
        self.path = f"{CORE}/pods/{self.name}"
        (self.container,) = pod["spec"]["containers"]
        self.ip = next(node.network.free_ips)
        self.log = node.directory / f"{self.name}-{self.ip}.log"
        self.log.touch()
        self.deleted = threading.Event()
        demand(not pod["spec"]["enableServiceLinks"], f"{self.name} would get service links among its ALMADIA_ variables")
        # The latest container, and its process.
        self.running: Json = self.container
        self.process: subprocess.Popen[bytes] | None = None
        self.data = node.directory / (node.bind(claim_of(pod)) if claim_of(pod) else self.uid)
        self.environment = node.environment | self.variables(self.container)

    def variables(self, container: Json) -> dict[str, str]:
        variables: dict[str, str] = {}
        for each in container.get("envFrom", []):
            found = self.node.plane.objects("configmaps").get(each["configMapRef"]["name"], {})
            demand(found or each["configMapRef"].get("optional"), f"{self.name} needs a ConfigMap that does not exist")
            variables |= {each.get("prefix", "") + key: value for key, value in found.get("data", {}).items()}
        for each in container.get("env", []):
            if "value" in each:
                variables[each["name"]] = expand(each["value"], variables)
            elif source := each["valueFrom"].get("configMapKeyRef"):
                data = self.node.plane.objects("configmaps").get(source["name"], {}).get("data", {})
                if source["key"] in data or not source.get("optional"):
                    variables[each["name"]] = data[source["key"]]
            else:
                variables[each["name"]] = self.field(each["valueFrom"]["fieldRef"])
        return variables

    def field(self, reference: Json) -> str:
        if label := re.fullmatch(r"metadata\.labels\['(.*)'\]", reference["fieldPath"]):
            return self.pod["metadata"]["labels"].get(label[1], "")
        return {"metadata.name": self.name, "status.podIP": self.ip}[reference["fieldPath"]]

    def mount(self, container: Json, word: str) -> str:
        """Replaces the mount path of the volume `data` by its directory."""
        for mount in container.get("volumeMounts", []):
            if mount["name"] == "data":
                word = re.sub(f"(^|=){mount['mountPath']}/", lambda found: f"{found[1]!s}{self.data}/", word)
        return word

    def start(self, container: Json) -> subprocess.Popen[bytes]:
        variables = {name: self.mount(container, value) for name, value in self.variables(container).items()}
        words = container.get("command", ENTRYPOINT) + container.get("args", [])
        command = [self.mount(container, expand(word, variables)) for word in words]
        for word in command:
            demand("listen=" not in word or word.count(f"={self.ip}:") == word.count(":") > 0, f"{word} is not the pod's loopback address")
            demand("=data=" not in word or str(self.node.directory) in word, f"{word} is not on a volume")
        self.running = container
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(command, env=self.node.environment | variables | self.node.faults.get(self.name, {}),
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
        return self.process

    def run(self) -> None:
        self.node.plane.call("POST", f"{self.path}/binding", {"metadata": {"name": self.name}, "target": {"name": "stand-in"}})
        try:
            if self.initialize():
                process = self.start(self.container)
                self.report("Running")
                if self.pod["spec"]["restartPolicy"] == "Never":
                    self.await_exit(process)
                else:
                    self.probe_until_deleted(process)
            self.deleted.wait()
            if self.process and not self.node.closing.is_set():
                self.terminate(self.process)
        finally:
            if self.process and self.process.poll() is None:
                os.killpg(self.process.pid, signal.SIGKILL)
                self.process.wait()

    def initialize(self) -> bool:
        """Runs the init containers. Returns False if the pod is deleted meanwhile."""
        for container in self.pod["spec"].get("initContainers", []):
            process = self.start(container)
            status = {"name": container["name"], "image": container["image"], "state": {"running": {"startedAt": now()}}}
            self.patch({"initContainerStatuses": [status]})
            while process.poll() is None:
                if self.deleted.wait(TURN_SECONDS):
                    return False
            demand(process.returncode == 0, f"the init container of {self.name} ended with {process.returncode}; see {self.log}")
            self.patch({"initContainerStatuses": [status | {"state": {"terminated": {"exitCode": 0}}}]})
        return True

    def await_exit(self, process: subprocess.Popen[bytes]) -> None:
        while not self.deleted.wait(TURN_SECONDS):
            if process.poll() is not None:
                self.report("Failed" if process.returncode else "Succeeded")
                return

    def probe_until_deleted(self, process: subprocess.Popen[bytes]) -> None:
        startup, liveness, readiness = (Probe(self.pod, kind, self.ip) for kind in ("startupProbe", "livenessProbe", "readinessProbe"))
        while not self.deleted.wait(TURN_SECONDS):
            if process.poll() is not None:
                # It stays down, as during the long pauses of a crash loop.
                demand(self.name in self.node.may_end, f"{self.name} ended with {process.returncode}; see {self.log}")
                self.report("Running")
                return
            was_ready = readiness.passes
            for probe in (liveness, readiness) if startup.passes else (startup,):
                probe.run_if_due()
            demand(not startup.has_failed() and not liveness.has_failed(), f"{self.name} failed its startup or liveness probe")
            if readiness.passes != was_ready:
                self.report("Running", readiness.passes)

    def terminate(self, process: subprocess.Popen[bytes]) -> None:
        delay = self.container["lifecycle"]["preStop"]["sleep"]["seconds"] if "lifecycle" in self.container else 0
        self.node.closing.wait(delay)
        process.terminate()
        process.wait(timeout=self.pod["spec"]["terminationGracePeriodSeconds"] - delay)
        try:
            self.node.plane.call("DELETE", self.path, {"gracePeriodSeconds": 0, "preconditions": {"uid": self.uid}})
        except ApiError as problem:
            # The API server removes a finished pod by itself. After a forced deletion, a new pod may have the name.
            demand(problem.status in (404, 409), str(problem))

    def report(self, phase: str, ready: bool = False) -> None:
        condition = {"type": "Ready", "status": str(ready), "lastTransitionTime": now()}
        self.patch({"phase": phase, "podIP": self.ip, "conditions": [condition]})

    def patch(self, status: Json) -> None:
        self.node.plane.call("PATCH", f"{self.path}/status", {"status": status})


class Node:
    """Runs all pods of the namespace. Pods named in `held` stay pending."""

    def __init__(self, plane: ControlPlane, directory: pathlib.Path) -> None:
        self.plane, self.directory = plane, directory
        self.network = Network(directory)
        self.held: set[str] = set()
        # Pods whose broker is expected to end, and variables that make a pod's disk bad.
        self.may_end: set[str] = set()
        self.faults: dict[str, dict[str, str]] = {}
        self.started: list[Pod] = []
        self.problems: list[str] = []
        self.closing = threading.Event()
        self.threads: list[threading.Thread] = []
        # The `almadia` of the image. It resolves the cluster's names and no others.
        self.almadia = directory / "bin" / "almadia"
        self.almadia.parent.mkdir(parents=True)
        option = shlex.quote(f"{QUICK_COMPILER} -Djdk.net.hosts.file={self.network.hosts}")
        self.almadia.write_text(f'#!/bin/sh\nALMADIA_JVM_OPTS={option} exec {shlex.quote(os.path.abspath(ALMADIA))} "$@"\n')
        self.almadia.chmod(0o755)
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("ALMADIA_")}
        self.environment["PATH"] = f"{self.almadia.parent}:{os.environ['PATH']}"
        self.spawn(self.follow)

    def spawn(self, task: Callable[[], None]) -> None:
        def run() -> None:
            try:
                task()
            except Exception as problem:
                self.problems.append(repr(problem))
                raise
        self.threads.append(threading.Thread(target=run, daemon=True))
        self.threads[-1].start()

    def follow(self) -> None:
        pods: dict[str, Json] = {}
        while not self.closing.wait(TURN_SECONDS):
            # The network hears of changes one turn after the kubelet, as in a real cluster.
            self.network.update(self.plane.objects("services"), pods)
            pods = self.plane.objects("pods")
            wanted = {pod["metadata"]["uid"]: pod for pod in pods.values() if "deletionTimestamp" not in pod["metadata"]}
            for known in self.started:
                if wanted.pop(known.uid, None) is None:
                    known.deleted.set()
            for pod in wanted.values():
                if pod["metadata"]["name"] not in self.held and self.has_claim(pod):
                    self.started.append(Pod(self, pod))
                    self.spawn(self.started[-1].run)

    def has_claim(self, pod: Json) -> bool:
        """The scheduler leaves a pod pending while its claim is missing or being deleted."""
        claim = self.plane.objects("persistentvolumeclaims").get(claim_of(pod))
        return not claim_of(pod) or (claim is not None and "deletionTimestamp" not in claim["metadata"])

    def bind(self, claim: str) -> str:
        """Returns the claim's volume: the one that is bound to it or reserved for it, or else a new one. Volumes are retained."""
        uid = self.plane.objects("persistentvolumeclaims")[claim]["metadata"]["uid"]
        reference = {"namespace": NAMESPACE, "name": claim, "uid": uid}
        volumes = {each["spec"]["claimRef"].get("uid"): each["metadata"]["name"] for each in self.plane.call("GET", VOLUMES)["items"]
                   if each["spec"]["claimRef"]["name"] == claim}
        if name := volumes.get(uid) or volumes.get(None):
            self.plane.call("PATCH", f"{VOLUMES}/{name}", {"spec": {"claimRef": reference}})
        else:
            name = f"{claim}.{uid}"
            spec = {"claimRef": reference, "accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"},
                    "hostPath": {"path": str(self.directory / name)}}
            self.plane.call("POST", VOLUMES, {"metadata": {"name": name}, "spec": spec})
        return name

    def newest(self, name_prefix: str) -> Pod:
        found = [pod for pod in self.started if pod.name.startswith(name_prefix)]
        demand(found, f"no pod {name_prefix} has run")
        return found[-1]

    def close(self) -> None:
        self.closing.set()
        self.threads[0].join()
        for pod in self.started:
            pod.deleted.set()
        for thread in self.threads:
            thread.join()
        self.network.close()
