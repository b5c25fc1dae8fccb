# SPDX-License-Identifier: Apache-2.0
"""A greedy principal under each rate quota, beside a light writer without one."""

import argparse
import http.client
import json
import ssl
import statistics
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from cluster import Cluster, demand, wait_until
from secured_broker import SecuredBroker

MB_PER_SECOND = 5
REQUESTS_PER_SECOND = 100
WARMUP_SECONDS = 3
SECONDS = 6
TOLERANCE = 0.15


class Run:
    """The broker and its two principals."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.broker = SecuredBroker(cluster)
        self.tokens = {name: self.broker.create_key(name) for name in ("greedy", "light")}
        for name in self.tokens:
            self.broker.call("TopicService/CreateTopic", topic={"topic": name, "partitions": 4})
            self.broker.call("AccessService/GrantRole", binding={
                "principal": f"key:{name}", "role": "ACCESS_ROLE_OWNER", "topicPatterns": [name], "groupPatterns": [name]})
        token_file = cluster.directory / "greedy.token"
        token_file.write_text(self.tokens["greedy"])
        self.login = ("--ca", str(self.broker.ca), "--token-file", str(token_file))

    def limit(self, **limits: int) -> None:
        self.broker.call("AccessService/SetQuota", quota={"principal": "key:greedy", **limits})

    def write(self, name: str, pause: float) -> list[float]:
        """Writes single records over HTTPS. Returns the latencies in ms of those that end after the warm-up."""
        trust = ssl.create_default_context(cafile=self.broker.ca)
        connection = http.client.HTTPSConnection("127.0.0.1", self.cluster.http[1], context=trust)
        start = time.monotonic() + WARMUP_SECONDS
        latencies = []
        while (sent := time.monotonic()) < start + SECONDS:
            connection.request("POST", f"/v1/topics/{name}/records", b"x", {"authorization": f"Bearer {self.tokens[name]}"})
            response = connection.getresponse()
            demand(response.status == 200, f"a write of {name} failed: {response.read()!r}")
            if start <= time.monotonic() < start + SECONDS:
                latencies.append(1000 * (time.monotonic() - sent))
            time.sleep(pause)
        connection.close()
        return latencies

    def light(self) -> str:
        latencies = self.write("light", 0.01)
        return f"light writer: median {statistics.median(latencies):.1f} ms, p99 {statistics.quantiles(latencies, n=100)[-1]:.1f} ms"

    def bench(self, *args: str) -> tuple[float, str]:
        """Returns the greedy principal's MB/s, and the light writer's latency meanwhile."""
        load = self.cluster.popen("bench", *args, "--topic", "greedy", "--warmup", f"{WARMUP_SECONDS}s", "--duration", f"{SECONDS}s",
                                  "-o", "json", *self.login, stdout=subprocess.PIPE)
        self.cluster.helpers.append(load)
        light = self.light()
        result: dict[str, Any] = json.loads(load.communicate(timeout=120)[0] or "{}")
        demand(load.returncode == 0 and not result.get("failedRecords"), f"bench {args[0]} failed: {result}")
        return float(result["megabytesPerSecond"]), light

    def consume_in_group(self) -> float:
        """Returns MB/s."""
        output = self.cluster.directory / "consumed"
        with output.open("wb") as file:
            member = self.cluster.popen("consume", "greedy", "-g", "greedy", "-f", "%v", *self.login, stdout=file)
        self.cluster.helpers.append(member)
        wait_until(lambda: output.stat().st_size > WARMUP_SECONDS * MB_PER_SECOND * 1e6, "the member reads", 60)
        before = output.stat().st_size
        time.sleep(SECONDS)
        rate = (output.stat().st_size - before) / 1e6 / SECONDS
        member.kill()
        return rate


def quotas(cluster: Cluster, _args: argparse.Namespace) -> str:
    run = Run(cluster)
    missed = []

    def report(load: str, quota: int, rate: float, light: str = "") -> None:
        print(f"  {load}: {rate:.2f} of {quota or 'no quota'}  {light}", flush=True)
        if quota and abs(rate / quota - 1) > TOLERANCE:
            missed.append(load)

    report("2 producers, MB/s", 0, *run.bench("produce", "--producers", "2"))
    run.limit(inBytesPerSecond=MB_PER_SECOND * 10**6, outBytesPerSecond=MB_PER_SECOND * 10**6)
    report("2 producers, MB/s", MB_PER_SECOND, *run.bench("produce", "--producers", "2"))
    report("2 subscribers, MB/s", MB_PER_SECOND, *run.bench("consume", "--from", "start", "--consumers", "2"))
    report("group member, MB/s", MB_PER_SECOND, run.consume_in_group())
    # This fits into the connection's buffers, and takes longer than the client's acknowledgement timeout of 10 s.
    run.limit(inBytesPerSecond=50_000)
    slow = cluster.json("bench", "produce", "--topic", "greedy", "--records", "750", "--batch-bytes", "16KiB", *run.login)
    demand(not slow["failedRecords"], f"records failed under a low quota: {slow}")
    report("1 producer, kB/s", 50, 1.024 * float(slow["recordsPerSecond"]))
    run.limit(requestsPerSecond=REQUESTS_PER_SECOND)
    with ThreadPoolExecutor(20) as pool:
        writers = [pool.submit(run.write, "greedy", 0) for _ in range(20)]
        light = run.light()
        report("20 HTTP connections, requests/s", REQUESTS_PER_SECOND, sum(len(each.result()) for each in writers) / SECONDS, light)
    print(f"  no load: {run.light()}")
    demand(not missed, f"off their quota by more than {TOLERANCE:.0%}: {missed}")
    return "every rate holds, and no write failed"
