# SPDX-License-Identifier: Apache-2.0
"""Topics with tiering on real brokers and a real S3 server."""

import argparse
import os
import random
import shutil
import subprocess
import time
from typing import Any

from alert_traffic import Client
from cluster import ALMADIA, TOP, Cluster, demand, free_ports, wait_until
from incidents import RELEASE_BEGINS, RELEASE_ENDS
from object_stores import KEY, SECRET, Relay, Store

TIERED = ("--config", "tiering=on", "--config", "tiering.lag=2s", "--config", "local.retention.time=1ms")
WHOLE = ("--offset", "start", "--until-end", "-f", "%p %o %v\\n")


def start(cluster: Cluster, settings: dict[str, str], keep_ms: int = 2_000) -> str:
    """Starts a new cluster, and returns the address of a Kafka port."""
    cluster.flags = [f"--set={name}={value}" for name, value in {**settings, "object-keep-ms": str(keep_ms)}.items()]
    addresses = [f"127.0.0.1:{port}" for port in free_ports(len(cluster.ids))]
    cluster.environments = {broker: {**(cluster.environment or os.environ), "ALMADIA_KAFKA_LISTEN": at}
                            for broker, at in zip(cluster.ids, addresses)}
    cluster.start()
    cluster.wait_ready()
    return addresses[0]


def lose_all_disks(cluster: Cluster) -> None:
    cluster.kill(*cluster.ids)
    for broker in cluster.ids:
        shutil.rmtree(cluster.directory / f"data-{broker}")


def lines(cluster: Cluster, count: int, size: int) -> str:
    file = cluster.directory / "records"
    with open(file, "w") as out:
        out.writelines(f"{number}-{random.randbytes(size // 2).hex()}\n" for number in range(count))
    return str(file)


def partitions(cluster: Cluster, topic: str) -> list[dict[str, Any]]:
    found: list[dict[str, Any]] = Client(cluster, 1).call("TopicService/ListPartitions", topic=topic)["partitions"]
    return found


def await_uploaded(cluster: Cluster, topic: str) -> None:
    """Waits until the records are in the store, and only there."""
    def is_done() -> bool:
        return all(int(one.get("uploadedBytes", -1)) >= int(one.get("logBytes", 0)) and not one.get("uploadedLocalBytes")
                   for one in partitions(cluster, topic))

    wait_until(is_done, f"{topic} is uploaded", 180)


def await_backup(cluster: Cluster, topic: str) -> None:
    """Waits until a restore would have all records. The manifest can follow an upload by a minute."""
    await_uploaded(cluster, topic)
    wait_until(lambda: not any(int(one.get("backupAgeMs", 0)) for one in partitions(cluster, topic)), f"{topic} is backed up", 180)


def read(cluster: Cluster, topic: str) -> list[str]:
    return sorted(cluster.cli("consume", topic, *WHOLE).stdout.splitlines())


def from_store(settings: dict[str, str], topic: str) -> subprocess.CompletedProcess[str]:
    options = [f"--{name.replace('object-store', 'from-store').replace('object', 'store')}={value}" for name, value in settings.items()]
    return subprocess.run([ALMADIA, "consume", topic, *options, *WHOLE], capture_output=True, text=True, timeout=120, check=False)


def cluster_id(cluster: Cluster) -> str:
    return str(Client(cluster, 1).call("ClusterService/GetCluster")["clusterId"])


def check_logs(cluster: Cluster, allowed: str = "\0") -> None:
    """As with incidents, the errors of a release do not count."""
    for log in cluster.directory.glob("broker-*.log"):
        text = log.read_text()
        demand(SECRET not in text, f"{log} has the secret")
        own = "".join(part.partition(RELEASE_BEGINS)[0] for part in text.split(RELEASE_ENDS))
        errors = [line for line in own.splitlines() if (" ERROR " in line or line.startswith("\tat ")) and allowed not in line]
        demand(not errors, f"{log}: {errors[:3]}")


def demand_stopped_store_named(cluster: Cluster, store: Store, topic: str) -> None:
    """A reader says why it gets no records. Nobody may have read the topic yet, because brokers cache what they fetch."""
    said = cluster.directory / "stopped-store.err"
    store.stop()
    with open(said, "wb") as err:
        reader = cluster.popen("consume", topic, *WHOLE, stdout=subprocess.PIPE, stderr=err)
    cluster.helpers.append(reader)
    wait_until(lambda: b"object store" in said.read_bytes(), "a reader names the stopped object store")
    reader.kill()
    demand(not (got := reader.communicate()[0]), f"a read from the stopped store has returned {got[:20]}")
    store.start()


def tiering(cluster: Cluster, args: argparse.Namespace) -> str:
    store = Store(cluster)
    kafka = start(cluster, store.settings())
    cluster.cli("topics", "create", "orders", "--partitions", "2", *TIERED)
    cluster.cli("produce", "orders", "--file", lines(cluster, 20_000, 200))
    Client(cluster, 1).commit("billing", "orders", 7)
    await_uploaded(cluster, "orders")
    demand_stopped_store_named(cluster, store, "orders")
    records = read(cluster, "orders")
    written = (cluster.directory / "records").read_text().split()
    demand(sorted(line.split()[2] for line in records) == sorted(written), "the topic differs from its input")
    by_kafka = subprocess.run(["kcat", "-C", "-e", "-q", "-b", kafka, "-t", "orders", "-f", "%p %o %s\\n"],
                              capture_output=True, text=True, timeout=120, check=True)
    demand(sorted(by_kafka.stdout.splitlines()) == records, "the Kafka port gives other records")
    wait_until(lambda: sorted(from_store(store.settings(), "orders").stdout.splitlines()) == records, "the store has all records")
    first = cluster_id(cluster)
    wait_until(lambda: any(b"billing" in (store.request("GET", key) or b"") for key in store.objects() if key.endswith(".catalog")),
               "the catalog has the group")
    lose_all_disks(cluster)
    start(cluster, store.settings())
    cluster.cli("cluster", "restore", "--from", first)
    demand(read(cluster, "orders") == records, "the restored topic differs")
    resumed = cluster.cli("consume", "-g", "billing", "orders", "--from", "end", "--until-end", "-f", "%p %o\\n").stdout
    demand(resumed.startswith("0 7\n"), f"the group resumes at {resumed[:20]!r}")
    check_logs(cluster)
    return f"{len(records)} records are read from the store on both ports and without a broker, and restored after all disks were lost"


def object_stores(cluster: Cluster, args: argparse.Namespace) -> str:
    """The contract on both servers, and the messages for wrong settings and lost objects."""
    classes = cluster.directory / "classes"
    classes.mkdir()
    cluster.environment = {**os.environ, "ALMADIA_JVM_OPTS": f"-Xlog:class+load:file={classes}/%p"}
    start(cluster, {})
    Client(cluster, 1).create("plain")
    lose_all_disks(cluster)
    loaded = "".join(file.read_text() for file in classes.iterdir())
    demand("RunningBroker" in loaded and " software.amazon." not in loaded, "a broker without an object store loads the SDK")
    cluster.environment = None
    for log in cluster.directory.glob("broker-*.log"):
        log.rename(log.with_name(f"without-store-{log.name}"))
    seaweed, minio = Store(cluster), Store(cluster, "minio")
    for store in seaweed, minio:
        subprocess.run(["mvn", "-q", "-Dfast", "-pl", "storage", "-am", "test", "-Dtest=ObjectStoreContractTest",
                        "-Dsurefire.failIfNoSpecifiedTests=false", f"-Dstore={','.join(store.settings().values())}"],
                       cwd=TOP, check=True, timeout=600)
    demand(len(seaweed.objects()) > 1_000, "the listing ends after its first page")
    for name, value, cause in (
            ("object-endpoint", f"http://127.0.0.1:{free_ports(1)[0]}", "cannot be reached"),
            ("object-region", "eu-west-1", "another region"),
            ("object-store", "s3://absent", "bucket does not exist"),
            ("object-credentials", f"file:{minio.write_key('other-key', 'nobody', SECRET)}", "does not know the access key"),
            ("object-credentials", f"file:{minio.write_key('other-secret', KEY, SECRET + '2')}", "secret key is wrong")):
        said = from_store({**minio.settings(), name: value}, "orders").stderr
        demand(cause in said and SECRET not in said and said.count("\n") == 1, f"with {name}={value}: {said}")
    seaweed.forbid_deletes()
    start(cluster, seaweed.settings())
    said = cluster.cli("topics", "create", "orders", *TIERED, check=False).stderr
    demand("s3:DeleteObject" in said, f"without the right to delete: {said}")
    seaweed.request("DELETE", "?policy=")
    for topic, cause in ("deleted", "does not exist"), ("damaged", "checksum"):
        before = seaweed.objects()
        cluster.cli("topics", "create", topic, *TIERED)
        cluster.cli("produce", topic, "--file", lines(cluster, 100, 200))
        await_uploaded(cluster, topic)
        # A follower that still had the file would upload it again.
        wait_until(lambda: not any(cluster.directory.glob("data-*/segments/*/*.segment")), "the files leave all disks")
        key = min(key for key in seaweed.objects() if key not in before and key.endswith(".segment"))
        intact = seaweed.request("GET", key) or b""
        seaweed.request(*(("DELETE", key, b"") if topic == "deleted" else ("PUT", key, intact[:100] + b"wrong" + intact[105:])))
        said = cluster.cli("consume", topic, *WHOLE, "--on-data-loss", "skip", check=False).stderr
        demand(cause in said and "DATA_CORRUPTION" in said, f"with a {topic} object: {said}")
        demand("OBJECT_LOST" in cluster.cli("cluster", "health", check=False).stdout, "health misses the lost object")
        seaweed.request("PUT", key, intact)
        wait_until(lambda: cluster.cli("consume", topic, *WHOLE, check=False).stdout.count("\n") == 100, "the object is read again")
    check_logs(cluster, "object")
    return "the contract holds on SeaweedFS and MinIO; each wrong setting and lost object is named"


def tiering_sweep(cluster: Cluster, args: argparse.Namespace) -> str:
    store = Store(cluster)
    settings = {**store.settings(), "object-keep-deleted-ms": "15000"}
    foreign: dict[str, int] = {}
    for is_second in False, True:
        start(cluster, settings)
        cluster.cli("topics", "create", "orders", *TIERED)
        cluster.cli("produce", "orders", "--file", lines(cluster, 3_000, 200))
        await_uploaded(cluster, "orders")
        wait_until(lambda: from_store(store.settings(), f"{cluster_id(cluster)}/orders").stdout.count("\n") == 3_000, "the manifest")
        if not is_second:
            lose_all_disks(cluster)
            foreign = store.objects()
    records = read(cluster, "orders")
    cluster.cli("topics", "delete", "orders", "--yes")
    cluster.cli("topics", "create", "orders", "--restore-from", "orders")
    demand(read(cluster, "orders") == records, "the deleted topic has not come back")
    cluster.cli("produce", "orders", "--file", lines(cluster, 3_000, 200), "--rate", "500")
    cluster.cli("topics", "trim", "orders/0", "--before-offset", "4500", "--yes")
    await_uploaded(cluster, "orders")

    def is_tidy() -> bool:
        own = [key for key in store.objects() if key not in foreign]
        return [sum(key.endswith(kind) for key in own) for kind in (".segment", ".manifest")] == [
            int(partitions(cluster, "orders")[0]["segments"]), 1]

    wait_until(is_tidy, "the bucket has only listed objects")
    cluster.cli("partitions", "verify", "orders", "--store")
    demand(foreign.items() <= store.objects().items(), "objects of the other cluster were changed")
    check_logs(cluster)
    return "after a deletion, a restore and a trim, the bucket has only listed objects, and all those of another cluster"


def tiering_speed(cluster: Cluster, args: argparse.Namespace) -> str:
    os.environ["ALMADIA_JVM_OPTS"] = ""
    store = Store(cluster)
    relay = Relay(store)
    kafka = start(cluster, store.settings(relay.url), keep_ms=20_000)

    def total(name: str) -> float:
        return float(sum(float(line.split()[-1]) for broker in cluster.ids for line in Client(cluster, broker).metrics().splitlines()
                         if line.startswith(name)))

    def scan(topic: str) -> tuple[float, float]:
        """The rate of one read of a topic in MB/s, and the bytes that it loads for each stored byte."""
        stored = sum(int(one["uploadedBytes"]) for one in partitions(cluster, topic))
        loaded, began = total('almadia_object_bytes_total{call="get"'), time.monotonic()
        subprocess.run(["kcat", "-C", "-e", "-q", "-b", kafka, "-t", topic, "-f", ""], check=True, timeout=600)
        return stored / 1e6 / (time.monotonic() - began), (total('almadia_object_bytes_total{call="get"') - loaded) / stored

    # The records are random bytes. SeaweedFS stores text with gzip, and its processor time then sets the rate.
    records = str(int(args.gib * (1 << 30) / 10_000))
    for topic, count in ("long", 1), ("wide", 200):
        cluster.cli("topics", "create", topic, "--partitions", str(count), "--replication-factor", "2")
        cluster.cli("bench", "produce", "--topic", topic, "--records", records, "--record-bytes", "10000", "--timeout", "300s", timeout=600)
        # With tiering on during the writes, 200 partitions would each roll and merge a segment a second.
        cluster.cli("topics", "alter", topic, *TIERED, "--yes", "--timeout", "60s")
        await_uploaded(cluster, topic)
    relay.delay_seconds = 0.03
    rates = [scan("long")[0] for _ in range(3)]
    loaded = scan("wide")[1]
    long = partitions(cluster, "long")[0]
    has = [replica["brokerId"] for replica in long["replicas"]]
    began = time.monotonic()
    cluster.cli("partitions", "move", "long/0", "--to", f"{has[0]},{min(set(cluster.ids) - set(has))}", "--wait")
    move_seconds = time.monotonic() - began
    await_backup(cluster, "wide")
    first, ends = cluster_id(cluster), [one["highWatermark"] for one in partitions(cluster, "wide")]
    lose_all_disks(cluster)
    start(cluster, store.settings(relay.url))
    began = time.monotonic()
    cluster.cli("cluster", "restore", "--from", first, "--timeout", "300s", timeout=330)
    restore_seconds = time.monotonic() - began
    demand([one["highWatermark"] for one in partitions(cluster, "wide")] == ends, "the restored partitions have other ends")
    return (f"one reader gets {', '.join(f'{rate:.0f}' for rate in rates)} MB/s at 30 ms; "
            f"200 partitions load {loaded:.2f} times their bytes; "
            f"{long['segments']} segments move in {move_seconds:.1f} s; 201 partitions are restored in {restore_seconds:.1f} s")
