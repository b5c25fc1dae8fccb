# SPDX-License-Identifier: Apache-2.0
"""Real S3 servers on loopback, and a relay in front of one that slows it down."""

import contextlib
import json
import os
import pathlib
import re
import socket
import subprocess
import threading
import time
import urllib.parse

from cluster import Cluster, demand, free_ports, wait_until

BUCKET = "streams"
KEY = "almadia-test"
SECRET = "a-secret-that-no-log-may-have"
PATH = f"{os.environ['PATH']}:{pathlib.Path.home()}/.cache/almadia/programs/bin"


class Store:
    """SeaweedFS or MinIO with one bucket. It ends with the cluster."""

    def __init__(self, cluster: Cluster, kind: str = "seaweedfs") -> None:
        self.cluster = cluster
        self.kind = kind
        self.directory = cluster.directory / kind
        self.directory.mkdir()
        self.ports: list[int] = free_ports(8)
        self.url = f"http://127.0.0.1:{self.ports[0]}"
        self.credentials = self.write_key("credentials", KEY, SECRET)
        self.start()

    def write_key(self, name: str, key: str, secret: str) -> pathlib.Path:
        file: pathlib.Path = self.cluster.directory / name
        file.write_text(f"[default]\naws_access_key_id = {key}\naws_secret_access_key = {secret}\n")
        return file

    def command(self) -> list[str]:
        if self.kind == "minio":
            return ["minio", "server", "--quiet", "--address", f"127.0.0.1:{self.ports[0]}", str(self.directory)]
        identities = self.cluster.directory / "identities.json"
        identities.write_text(json.dumps({"identities": [
            {"name": "all", "credentials": [{"accessKey": KEY, "secretKey": SECRET}], "actions": ["Admin"]}]}))
        names = [f"-{part}.port{kind}" for part in ("s3", "master", "volume", "filer") for kind in ("", ".grpc")]
        # SeaweedFS also listens on these files, and leaves them behind when it is killed.
        self.cluster.stray_files += [pathlib.Path(f"/tmp/seaweedfs{name.replace('.port', '').replace('.', '-')}-{port}.sock")
                                     for name, port in zip(names, self.ports)]
        return ["weed", "-logtostderr", "server", "-s3", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", f"-dir={self.directory}",
                f"-s3.config={identities}", "-s3.port.iceberg=0", "-master.telemetry=false", "-master.volumeSizeLimitMB=1024",
                "-volume.max=100", "-volume.minFreeSpace=0", *(f"{name}={port}" for name, port in zip(names, self.ports))]

    def start(self) -> None:
        environment = {"PATH": PATH, "HOME": str(self.cluster.directory), "MINIO_ROOT_USER": KEY, "MINIO_ROOT_PASSWORD": SECRET,
                       "MINIO_UPDATE": "off", "MINIO_BROWSER": "off", "MINIO_SITE_REGION": "us-east-1"}
        with open(self.cluster.directory / f"{self.kind}.log", "ab") as log:
            self.process = subprocess.Popen(self.command(), stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=environment,
                                            cwd=self.directory)
        self.cluster.helpers.append(self.process)
        wait_until(lambda: self.request("PUT", "") is not None and self.request("PUT", "ready", b"1") == b"", f"{self.kind} takes objects")

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait(timeout=60)

    def request(self, method: str, key: str, body: bytes = b"") -> bytes | None:
        """The body of the answer; None if there is no answer."""
        done = subprocess.run(
            ["curl", "-s", "--noproxy", "*", "-m", "20", "-X", method, "--aws-sigv4", "aws:amz:us-east-1:s3", "--user", f"{KEY}:{SECRET}",
             "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", "-H", "content-type: application/octet-stream",
             *(["--data-binary", "@-"] if body else []), f"{self.url}/{BUCKET}{'' if key[:1] in '?' else '/'}{key}"],
            input=body, capture_output=True, check=False)
        return None if done.returncode else done.stdout

    def forbid_deletes(self) -> None:
        """Sets the bucket's policy."""
        rule = {"Effect": "Deny", "Principal": "*", "Action": ["s3:DeleteObject"], "Resource": [f"arn:aws:s3:::{BUCKET}/*"]}
        self.request("PUT", "?policy=", json.dumps({"Version": "2012-10-17", "Statement": [rule]}).encode())
        wait_until(lambda: b"AccessDenied" in (self.request("DELETE", "ready") or b""), "the policy holds", 20)

    def objects(self) -> dict[str, int]:
        """The sizes of all objects, by key."""
        sizes: dict[str, int] = {}
        query = "?list-type=2"
        while True:
            page = (self.request("GET", query) or b"").decode()
            demand("<ListBucketResult" in page, f"the listing of the bucket failed: {page}")
            sizes |= {key: int(size) for key, size in re.findall(r"<Key>(.*?)</Key>.*?<Size>(\d+)</Size>", page) if key[-1] != "/"}
            token = re.search(r"<NextContinuationToken>(.+?)</", page)
            if not token:
                return sizes
            # curl signs the parameters as they stand, and S3 expects them sorted.
            query = f"?continuation-token={urllib.parse.quote(token[1], safe='')}&list-type=2"

    def settings(self, url: str = "") -> dict[str, str]:
        return {"object-store": f"s3://{BUCKET}/test", "object-endpoint": url or self.url,
                "object-credentials": f"file:{self.credentials}"}


class Relay:
    """It delays each request."""

    def __init__(self, store: Store) -> None:
        self.target = ("127.0.0.1", store.ports[0])
        self.server = socket.create_server(("127.0.0.1", free_ports(1)[0]), backlog=256)
        self.url = f"http://127.0.0.1:{self.server.getsockname()[1]}"
        self.delay_seconds = 0.0
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        while True:
            incoming = self.server.accept()[0]
            threading.Thread(target=self.serve, args=(incoming,), daemon=True).start()

    def serve(self, incoming: socket.socket) -> None:
        with incoming, contextlib.suppress(OSError), socket.create_connection(self.target) as outgoing:
            threading.Thread(target=self.copy, args=(outgoing, incoming, False), daemon=True).start()
            self.copy(incoming, outgoing, True)

    def copy(self, source: socket.socket, target: socket.socket, is_request: bool) -> None:
        buffer = memoryview(bytearray(1 << 20))
        with contextlib.suppress(OSError):
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while count := source.recv_into(buffer):
                if is_request and bytes(buffer[:4]) in (b"GET ", b"PUT ", b"DELE"):
                    time.sleep(self.delay_seconds)
                target.sendall(buffer[:count])
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)
