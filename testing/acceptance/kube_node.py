# SPDX-License-Identifier: Apache-2.0
"""Stands in for the scheduler and the kubelet: runs each pod as a local process.

Command, arguments, variables, probes, the preStop sleep and the grace period come from the pod spec. Every image is the build under
test, and a claim is a directory. Security context, resources and affinity have no effect. A container that the kubelet would restart
or kill fails the scenario.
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
from kube_control_plane import CORE, ApiError, ControlPlane, Json
from kube_network import Address, Network, port_of

TURN_SECONDS = 0.3
ENTRYPOINT = ["almadia"]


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


class Probe:
    """Passes after one success, and fails after failureThreshold failures in a row."""

    def __init__(self, pod: Json, kind: str, ip: str) -> None:
        self.spec = pod["spec"]["containers"][0][kind]
        self.address = (ip, port_of(pod, self.spec["httpGet"]["port"]))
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
    """One pod with one container, from its binding to its removal. It runs on a thread of its own."""

    def __init__(self, node: "Node", pod: Json) -> None:
        self.node, self.pod = node, pod
        self.name, self.uid = pod["metadata"]["name"], pod["metadata"]["uid"]
        self.path = f"{CORE}/pods/{self.name}"
        (self.container,) = pod["spec"]["containers"]
        self.ip = next(node.network.free_ips)
        self.log = node.directory / f"{self.name}-{self.ip}.log"
        self.deleted = threading.Event()
        demand(not pod["spec"]["enableServiceLinks"], f"{self.name} would get service links among its ALMADIA_ variables")
        self.variables: dict[str, str] = {}
        for each in self.container["env"]:
            self.variables[each["name"]] = self.expand(each["value"]) if "value" in each else self.field(each["valueFrom"]["fieldRef"])
        self.environment = node.environment | self.variables
        words = self.container.get("command", ENTRYPOINT) + self.container["args"]
        self.command = [self.mount(self.expand(word)) for word in words]
        for word in self.command:
            demand("listen=" not in word or f"={self.ip}:" in word, f"{word} is not the pod's loopback address")
            demand("=data=" not in word or str(node.directory) in word, f"{word} is not on a claim")

    def field(self, reference: Json) -> str:
        if label := re.fullmatch(r"metadata\.labels\['(.*)'\]", reference["fieldPath"]):
            return self.pod["metadata"]["labels"].get(label[1], "")
        return {"metadata.name": self.name, "status.podIP": self.ip}[reference["fieldPath"]]

    def expand(self, text: str) -> str:
        """Expands $(NAME) and $$ as Kubernetes does. Unknown names stay."""
        return re.sub(r"\$\$|\$\((\w+)\)", lambda found: self.variables.get(found[1], found[0]) if found[1] else "$", text)

    def mount(self, word: str) -> str:
        """Replaces the mount path of a claim by its directory."""
        volumes = {volume["name"]: volume for volume in self.pod["spec"]["volumes"]}
        for mount in self.container["volumeMounts"]:
            if claim := volumes[mount["name"]].get("persistentVolumeClaim"):
                word = word.replace(f"={mount['mountPath']}/", f"={self.node.directory / claim['claimName']}/")
        return word

    def run(self) -> None:
        self.node.plane.call("POST", f"{self.path}/binding", {"metadata": {"name": self.name}, "target": {"name": "stand-in"}})
        with open(self.log, "wb") as log:
            process = subprocess.Popen(self.command, env=self.environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                       start_new_session=True)
        try:
            self.report("Running")
            if self.pod["spec"]["restartPolicy"] == "Never":
                self.await_exit(process)
            else:
                self.probe_until_deleted(process)
            self.deleted.wait()
            if not self.node.closing.is_set():
                self.terminate(process)
        finally:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()

    def await_exit(self, process: subprocess.Popen[bytes]) -> None:
        while not self.deleted.wait(TURN_SECONDS):
            if process.poll() is not None:
                self.report("Failed" if process.returncode else "Succeeded")
                return

    def probe_until_deleted(self, process: subprocess.Popen[bytes]) -> None:
        startup, liveness, readiness = (Probe(self.pod, kind, self.ip) for kind in ("startupProbe", "livenessProbe", "readinessProbe"))
        while not self.deleted.wait(TURN_SECONDS):
            demand(process.poll() is None, f"{self.name} ended with {process.returncode}; see {self.log}")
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
            # The API server removes a finished pod by itself.
            demand(problem.status == 404, str(problem))

    def report(self, phase: str, ready: bool = False) -> None:
        condition = {"type": "Ready", "status": str(ready), "lastTransitionTime": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())}
        self.node.plane.call("PATCH", f"{self.path}/status", {"status": {"phase": phase, "podIP": self.ip, "conditions": [condition]}})


class Node:
    """Runs all pods of the namespace. Pods named in `held` stay pending."""

    def __init__(self, plane: ControlPlane, directory: pathlib.Path) -> None:
        self.plane, self.directory = plane, directory
        self.network = Network(directory)
        self.held: set[str] = set()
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
                if pod["metadata"]["name"] not in self.held:
                    self.started.append(Pod(self, pod))
                    self.spawn(self.started[-1].run)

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
