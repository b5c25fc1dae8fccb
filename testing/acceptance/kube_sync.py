# SPDX-License-Identifier: Apache-2.0
"""The Helm chart without Helm's lifecycle: `helm template | kubectl apply`, and the steps of a sync of Argo CD.

Argo CD itself does not run. Its user guide gives the steps under "Helm Hooks": each sync runs the pre-upgrade hooks by their weight,
ignores the pre-rollback hooks, and applies the other objects if all hooks have succeeded.
"""

import argparse
import contextlib
import json
import re

from cluster import Cluster, demand, wait_until
from helm_chart import CHART, NAME, Release, pod_name
from kube_control_plane import NAMESPACE, ControlPlane
from kube_node import Node

VALUES = {
    "listenAddress": "$(POD_IP)",
    "stopDelaySeconds": 1,
    "settings": {"stop-ms": 5000, "insecure": True},
    "env": [{"name": "ALMADIA_HEAP_OPTS", "value": "-Xms64m -Xmx300m"}],
    "kafka": {"enabled": True, "proxyAddress": "streams.example.org:9092"},
    "networkPolicy": {"enabled": True},
}
BROKERS = (1, 2, 3)
CHECKS = "--selector=app.kubernetes.io/component=upgrade-check"
SHORT_WAIT = "upgradeCheck.timeoutSeconds=3"


def render(release: Release, *values: str) -> list[str]:
    """The chart's objects, as YAML."""
    file = release.plane.directory / "values.json"
    file.write_text(json.dumps(VALUES))
    options = [f"--namespace={NAMESPACE}", f"--values={file}", *(f"--set={value}" for value in values)]
    return release.plane.run("helm", "template", NAME, CHART, *options).stdout.split("---\n")[1:]


def kubectl(release: Release, verb: str, objects: list[str], *options: str) -> list[str]:
    """Returns the objects as KIND/NAME."""
    file = release.plane.directory / "objects.yaml"
    file.write_text("---\n".join(objects))
    return release.plane.run("kubectl", verb, f"--filename={file}", "--output=name", *options).stdout.split()


def failure_of(release: Release, job: str) -> str:
    """Waits for the end of a Job. Returns its log if it has failed."""
    name = job.partition("/")[2]

    def ends() -> set[str]:
        status = release.plane.call("GET", f"/apis/batch/v1/namespaces/{NAMESPACE}/jobs/{name}")["status"]
        return {condition["type"] for condition in status.get("conditions", [])} & {"Complete", "Failed"}
    return f"{name}: {release.node.newest(name).log.read_text()}" if "Failed" in wait_until(ends, f"{job} ends") else ""


def sync(release: Release, *values: str) -> str:
    """Does what Argo CD does. Returns the log of the hook that has stopped the sync, if one has."""
    objects = render(release, *values)
    hooks = [each for each in objects if "helm.sh/hook: pre-upgrade" in each]
    for hook in sorted(hooks, key=lambda each: int(re.findall(r'helm.sh/hook-weight: "(.*)"', each)[0])):
        (job,) = kubectl(release, "apply", [hook])
        failure = failure_of(release, job)
        kubectl(release, "delete", [hook])
        if failure:
            return failure
    kubectl(release, "apply", [each for each in objects if "helm.sh/hook:" not in each])
    return ""


def demand_synced(release: Release, *values: str) -> None:
    failure = sync(release, *values)
    demand(not failure, f"the sync with {values} was refused: {failure}")


def demand_refused(release: Release, reason: str, *values: str) -> None:
    failure = sync(release, *values)
    demand(reason in failure, f"the sync with {values} was not refused with '{reason}': {failure}")


def wait_image(release: Release, tag: str) -> None:
    pods = [pod_name(broker) for broker in BROKERS]
    release.wait(lambda: all(release.node.newest(pod).container["image"].endswith(f":{tag}") for pod in pods), f"all brokers run {tag}")
    release.wait_ready(*BROKERS)


def apply_all(release: Release, *values: str) -> None:
    """Applies the hooks as plain Jobs, which must all succeed."""
    jobs = [name for name in kubectl(release, "apply", render(release, *values)) if name.startswith("job")]
    failures = [failure_of(release, job) for job in jobs]
    demand(jobs and not any(failures), f"Jobs have failed after kubectl apply: {failures}")


def with_kubectl(release: Release) -> None:
    """No Job fails while the first pods are pending, and the Jobs that are left do not stop the next change."""
    release.node.held.update(map(pod_name, BROKERS))
    apply_all(release, SHORT_WAIT)
    release.node.held.clear()
    release.wait_ready(*BROKERS)
    apply_all(release)
    objects = render(release, "image.tag=next")
    # The manual's way to check a change first.
    release.plane.run("kubectl", "delete", "jobs", CHECKS)
    kubectl(release, "apply", objects, CHECKS)
    release.plane.run("kubectl", "wait", "jobs", CHECKS, "--for=condition=complete", "--timeout=170s")
    kubectl(release, "apply", objects)
    wait_image(release, "next")
    kubectl(release, "delete", objects)
    release.wait(lambda: not release.plane.objects("pods").keys() & set(map(pod_name, BROKERS)), "the brokers are gone")


def with_argo(release: Release) -> None:
    demand_synced(release)
    release.wait_ready(*BROKERS)
    demand_refused(release, "election-timeout-ms", "settings.election-timeout-ms=10")
    demand_refused(release, "almadia brokers decommission 3", "replicas=2")
    # The brokers run, but the check cannot reach them. The sync without checks repairs the Service.
    release.plane.run("kubectl", "set", "selector", f"service/{NAME}", "app.kubernetes.io/component=nothing")
    demand_refused(release, "no broker lists", "image.tag=third", SHORT_WAIT)
    demand_synced(release, "upgradeCheck.enabled=false")
    release.wait_ready(*BROKERS)
    demand_synced(release, "image.tag=third")
    wait_image(release, "third")


def kubernetes_sync(cluster: Cluster, args: argparse.Namespace) -> str:
    with contextlib.ExitStack() as stack:
        plane = stack.enter_context(contextlib.closing(ControlPlane(cluster.directory / "control-plane")))
        plane.start()
        release = Release(plane, stack.enter_context(contextlib.closing(Node(plane, cluster.directory / "node"))))
        with_kubectl(release)
        with_argo(release)
    return "kubectl apply and the steps of Argo CD installed and upgraded the chart; 3 unsafe syncs were refused"
