# SPDX-License-Identifier: Apache-2.0
"""The web console in a real Chromium. This file starts the brokers; the scripts in browser/ drive the page.

Needs Node 26 or newer, npm, and `chromium-headless-shell` or `chromium` on the PATH (or CHROMIUM=/path/to/it).
"""

import argparse
import json
import os
import re
import shutil
import subprocess
import urllib.request
from typing import Any

from alert_traffic import start_source
from cluster import ALMADIA, TOP, Cluster, demand, free_ports, wait_until
from languages import install_js_tools
from secured_broker import SecuredBroker

DEMO_EVENTS = 500


def browser_settings(cluster: Cluster, args: argparse.Namespace) -> dict[str, Any]:
    # Playwright's own headless mode is the shell, which has no window to resize.
    names = [os.environ["CHROMIUM"]] if "CHROMIUM" in os.environ else ["chromium-headless-shell", "chromium"]
    chromium = next(filter(None, map(shutil.which, names)), None)
    demand(chromium, f"{' or '.join(names)} must be on the PATH")
    install_js_tools("playwright-core")
    return {"chromium": chromium, "almadia": ALMADIA, "directory": str(cluster.directory), "keep": args.keep, "manual": args.screenshots}


def drive(script: str, settings: dict[str, Any]) -> bool:
    """Returns whether all steps of the script passed."""
    inherited = [settings["demoInput"]] if "demoInput" in settings else []
    done = subprocess.run(["node", str(TOP / "testing/acceptance/browser" / script), json.dumps(settings)],
                          stdin=subprocess.DEVNULL, pass_fds=inherited, timeout=900, check=False)
    return done.returncode == 0


def start_demo(cluster: Cluster) -> dict[str, Any]:
    """Returns the address that the demo prints after its scripted part, and the descriptor of its standard input."""
    log = cluster.directory / "demo.log"
    with log.open("wb") as output:
        demo = subprocess.Popen([ALMADIA, "demo", "--events", str(DEMO_EVENTS), "--dir", str(cluster.directory / "demo")],
                                stdin=subprocess.PIPE, stdout=output, stderr=output)
    cluster.helpers.append(demo)

    def repeated_address() -> list[str]:
        demand(demo.poll() is None, f"the demo ended with {demo.returncode}")
        return re.findall(r"console: (http://\S+)\n", log.read_text())[1:]

    assert demo.stdin is not None
    return {"url": wait_until(repeated_address, "the demo prints the console's address")[0], "demoInput": demo.stdin.fileno()}


def join_read_only_broker(cluster: Cluster, url: str) -> str:
    """Starts a fourth broker beside those of the demo, and returns the address of its console."""
    request = urllib.request.Request(f"{url}/almadia.v1.ClusterService/ListBrokers", b"{}", {"content-type": "application/json"})
    with urllib.request.urlopen(request, timeout=30) as response:
        for broker in json.load(response)["brokers"]:
            cluster.internal[broker["brokerId"]] = int(broker["internalEndpoint"].rsplit(":", 1)[1])
    cluster.flags = ["--set", "http-api=read"]
    cluster.add(4)
    cluster.start(4)
    cluster.wait_ready(4)
    return f"http://127.0.0.1:{cluster.http[4]}"


def console(cluster: Cluster, args: argparse.Namespace) -> str:
    settings = browser_settings(cluster, args) | start_demo(cluster)
    passed = drive("newcomer.js", settings)
    passed &= drive("tour.js", settings | {"readOnlyUrl": join_read_only_broker(cluster, settings["url"])})
    demand(passed, "see the steps above")
    return "the newcomer's path, every screen and every action work; axe-core finds nothing in light and dark"


def console_load(cluster: Cluster, args: argparse.Namespace) -> str:
    settings = browser_settings(cluster, args)
    cluster.start()
    cluster.wait_ready()
    demand(drive("load.js", settings | {"url": f"http://127.0.0.1:{cluster.http[1]}"}), "see the steps above")
    return "memory and the number of elements stay bounded under all six loads"


def console_schemas(cluster: Cluster, args: argparse.Namespace) -> str:
    settings = browser_settings(cluster, args)
    cluster.start()
    cluster.wait_ready()
    demand(drive("schemas.js", settings | {"url": f"http://127.0.0.1:{cluster.http[1]}"}), "see the steps above")
    return "subjects, decoded records and the shown commands work"


def console_mirrors(cluster: Cluster, args: argparse.Namespace) -> str:
    settings = browser_settings(cluster, args)
    cluster.start()
    source, kafka = start_source(cluster)
    cluster.wait_ready()
    settings["source"] = {"url": f"http://127.0.0.1:{source.http[1]}", "kafka": kafka}
    demand(drive("mirrors.js", settings | {"url": f"http://127.0.0.1:{cluster.http[1]}"}), "see the steps above")
    return "the mirror's table and its command work; a topic offers writes only after its promotion"


def console_login(cluster: Cluster, args: argparse.Namespace) -> str:
    settings = browser_settings(cluster, args)
    # To the browser, localhost is another site than 127.0.0.1.
    issuer = f"http://localhost:{free_ports(1)[0]}"
    script = TOP / "testing/acceptance/browser/issuer.js"
    mock = subprocess.Popen(["node", str(script), issuer], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)
    cluster.helpers.append(mock)
    demand(mock.stdout and mock.stdout.readline(), "the mock issuer did not start")
    broker = SecuredBroker(cluster, f"jwt-issuer={issuer}", "jwt-audience=almadia", "jwt-console-client=console")
    for topic in ("billing.invoices", "salaries"):
        broker.call("TopicService/CreateTopic", topic={"topic": topic, "partitions": 1})
    tokens = {name: broker.create_key(name) for name in ("reader", "writer", "worker", "viewer", "nobody")}
    broker.grant("key:reader", "READER", "billing.*")
    broker.grant("key:writer", "WRITER", "billing.*")
    subjects = {"principal": "key:writer", "role": "ACCESS_ROLE_WRITER", "subjectPatterns": ["common/*"]}
    broker.call("AccessService/GrantRole", binding=subjects)
    broker.grant("group:ops", "OPERATOR")
    broker.call("QueueService/CreateQueueGroup", group="mailer", topics=["billing.invoices"], config={"deadLetterTopic": "salaries"})
    for name, role in (("worker", "READER"), ("viewer", "VIEWER")):
        binding = {"principal": f"key:{name}", "role": f"ACCESS_ROLE_{role}", "topicPatterns": ["billing.*"], "groupPatterns": ["mailer"]}
        broker.call("AccessService/GrantRole", binding=binding)
    acl = {"principal": "User:intern", "resourceType": "TOPIC", "resourceName": "*", "operation": "READ", "host": "*"}
    deny = acl | {"resourceName": "sal", "prefixed": True, "host": "10.0.0.0/8", "deny": True}
    broker.call("AccessService/ChangeAcls", added=[acl, deny])
    demand(drive("login.js", settings | {"url": broker.url, "issuer": issuer, "tokens": tokens}), "see the steps above")

    denied = [call for call in broker.call("AccessService/GetSecurityReport")["calls"] if call["reason"] == "ACCESS_DENIED"]
    demand(not denied, f"the console made calls that the roles do not allow: {denied}")
    log = (cluster.directory / "broker-1.log").read_text()
    demand('"principal":"jwt:ann"' in log, "the audit log lacks the login")
    demand(not any(secret in log for secret in ("canary", "eyJ", *(token[-64:] for token in tokens.values()))), "a secret is in the log")
    return "three kinds of login work, forged requests fail, and no secret is in the log"
