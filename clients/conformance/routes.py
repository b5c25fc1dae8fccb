# SPDX-License-Identifier: Apache-2.0
"""The ways from a client to the brokers: directly, or through a load balancer on loopback."""

import os
import shutil
import socket

from jobs import Cluster, Failed, Program, wait_for
from cluster import free_ports

ROUTES = ["direct", "nginx", "haproxy"]


def nginx_settings(cluster: Cluster, front: str) -> str:
    """nginx's defaults, but for the limit on a request's body, which would end long streams."""
    folders = "".join(f"{kind}_temp_path {cluster.directory}/{kind}; " for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    brokers = "".join(f"server {cluster.endpoint(broker)}; " for broker in cluster.ids)
    return f"""daemon off; master_process off; pid {cluster.directory}/nginx.pid; events {{ worker_connections 4096; }}
http {{
  access_log off; client_max_body_size 0; {folders}
  upstream brokers {{ {brokers} }}
  server {{ listen {front} http2; location / {{ grpc_pass grpc://brokers; }} }}
}}
"""


def haproxy_settings(cluster: Cluster, front: str) -> str:
    brokers = "".join(f"  server broker-{broker} {cluster.endpoint(broker)} proto h2 check\n" for broker in cluster.ids)
    return f"""global
  maxconn 400
listen brokers
  mode http
  timeout connect 5s
  timeout client 60s
  timeout server 60s
  bind {front} proto h2
{brokers}"""


def open_route(cluster: Cluster, route: str) -> str:
    """Returns the addresses for clients. A load balancer ends with the cluster."""
    if route == "direct":
        return str(cluster.servers())
    if not (command := shutil.which(route, path=f"{os.environ['PATH']}:/usr/sbin")):
        raise Failed(f"{route} is missing: run tools/install")
    [port], settings = free_ports(1), cluster.directory / f"{route}.conf"
    settings.write_text((nginx_settings if route == "nginx" else haproxy_settings)(cluster, f"127.0.0.1:{port}"))
    flags = ["-e", "stderr", "-c"] if route == "nginx" else ["-db", "-f"]
    balancer = Program(cluster.directory, route, [command, *flags, settings])
    cluster.helpers.append(balancer.process)

    def is_listening() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    wait_for(is_listening, f"{route} listens", balancer)
    return f"127.0.0.1:{port}"
