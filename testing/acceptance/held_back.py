# SPDX-License-Identifier: Apache-2.0
"""A broker that runs but serves no clients, because its cluster is older than the previous release."""

import json
import urllib.error
import urllib.request

from cluster import Cluster, Failed, demand, wait_until
from json_api import JsonApi, Refused


def is_ready(api: JsonApi) -> bool:
    try:
        with urllib.request.urlopen(f"{api.url}/health/ready", timeout=30):
            return True
    except urllib.error.HTTPError:
        return False


def demand_held_back(cluster: Cluster, broker: int, *words: str) -> None:
    """The broker keeps running and is not ready. Its refusal, its health findings and its log each contain all the words."""
    api = JsonApi(cluster, broker)
    api.retry_seconds = 0

    def refusal() -> str:
        try:
            raise Failed(f"broker {broker} serves clients: {api.call('TopicService/ListTopics')}")
        except Refused as refused:
            demand(refused.reason == "BROKER_STARTING", f"broker {broker} refuses for another reason: {refused}")
            return str(refused)

    def findings() -> str:
        return json.dumps(api.call("ClusterService/GetClusterHealth").get("findings"))

    def log() -> str:
        return (cluster.directory / f"broker-{broker}.log").read_text(encoding="utf-8", errors="replace")

    for look in log, refusal, findings:
        def says_why() -> bool:
            demand(cluster.processes[broker].poll() is None, f"broker {broker} has stopped")
            try:
                text = look()
            except (Refused, OSError):
                # The broker is still starting.
                return False
            return all(word in text for word in words)

        wait_until(says_why, f"broker {broker} says {words} in its {look.__name__}")
    demand(not is_ready(api), f"broker {broker} is ready")
