# SPDX-License-Identifier: Apache-2.0
"""A real Prometheus on loopback that scrapes a cluster and evaluates the shipped alert rules with short windows."""

import json
import math
import re
import subprocess
import urllib.error
import urllib.parse
import urllib.request
from typing import Any

from cluster import TOP, Cluster, Failed, demand, free_ports, wait_until

RULES = TOP / "deploy" / "prometheus" / "alerts.yaml"

# Only windows and ages shrink. The thresholds for latencies, rates and counts stay as they are shipped.
SHORTER = {
    r"for: 10m": "for: 10s",  # Stays longer than its window.
    r"for: \d+m": "for: 5s",
    r"\[5m\]": "[5s]",
    r"\[10m\]": "[1m]",
    r"offset 10m": "offset 1m",
    r"\[6h\], 3 \* 86400": "[10s], 30",
    r"offset (5m|1h)": "offset 20s",  # Lag is measured every 15 s.
    r"(_seconds\)?) > 300": r"\1 > 15",
    r"_seconds\) > 900": "_seconds) > 3",
    r"_seconds > 3?600?": "_seconds > 3",
}


def promtool(*args: str, page: str = "") -> None:
    done = subprocess.run(["promtool", *args], input=page, capture_output=True, text=True, timeout=120, check=False)
    demand(done.returncode == 0, f"promtool {' '.join(args)}:\n{done.stdout}{done.stderr}")


def shortened(rules: str) -> str:
    for pattern, short in SHORTER.items():
        rules, count = re.subn(pattern, short, rules)
        demand(count, f"no rule has {pattern}")
    return rules


class Prometheus:
    """Ends with its cluster."""

    def __init__(self, cluster: Cluster) -> None:
        self.address = f"127.0.0.1:{free_ports(1)[0]}"
        targets = {"targets": [f"127.0.0.1:{port}" for port in cluster.http.values()], "labels": {"namespace": "acceptance"}}
        config = {"global": {"scrape_interval": "1s", "evaluation_interval": "1s"}, "rule_files": [RULES.name],
                  "scrape_configs": [{"job_name": "almadia", "static_configs": [targets]}]}
        (cluster.directory / RULES.name).write_text(shortened(RULES.read_text()))
        (cluster.directory / "prometheus.yaml").write_text(json.dumps(config))
        with open(cluster.directory / "prometheus.log", "wb") as log:
            cluster.helpers.append(subprocess.Popen(
                ["prometheus", "--config.file=prometheus.yaml", "--storage.tsdb.path=prometheus", f"--web.listen-address={self.address}"],
                cwd=cluster.directory, stdin=subprocess.DEVNULL, stdout=log, stderr=log))
        wait_until(self.is_ready, "Prometheus is ready", 60)
        rules = [rule for group in self.get("rules")["groups"] for rule in group["rules"]]
        self.codes: dict[str, str] = {rule["name"]: rule["annotations"]["explain"] for rule in rules}
        self.expressions: list[str] = [rule["query"] for rule in rules]

    def is_ready(self) -> bool:
        try:
            with urllib.request.urlopen(f"http://{self.address}/-/ready", timeout=5):
                return True
        except OSError:
            return False

    def get(self, path: str, **parameters: str) -> Any:
        try:
            with urllib.request.urlopen(f"http://{self.address}/api/v1/{path}?{urllib.parse.urlencode(parameters)}", timeout=30) as answer:
                return json.load(answer)["data"]
        except urllib.error.HTTPError as error:
            raise Failed(f"Prometheus refuses {path} {parameters}: {error.read().decode()}") from None

    def values(self, query: str) -> list[float]:
        """Leaves out NaN, which is the quantile of an empty histogram."""
        values = (float(series["value"][1]) for series in self.get("query", query=query)["result"])
        return [value for value in values if not math.isnan(value)]

    def firing(self, window: str = "") -> set[str]:
        """The codes of the alerts that fire now, or that fired within a window such as [1h]."""
        found = self.get("query", query='ALERTS{alertstate="firing"}' + window)["result"]
        return {self.codes[series["metric"]["alertname"]] for series in found}
