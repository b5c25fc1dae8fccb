# SPDX-License-Identifier: Apache-2.0
"""Ten secured applications follow "Move a cluster" in docs/kafka.md word for word, and a standby gets its source's access."""

import argparse
import collections
import json
import os
import pathlib
import re
import subprocess

from cluster import TOP, demand
from kafka_cluster import KafkaCluster, call_json, demand_same, wait_for
from kafka_jars import LOGGER, artifact, compiled, jars, java
from mirrors import Section, second_cluster
from real_kafka import RealKafka
from secured_broker import SecuredBroker

COMMANDS_MAX = 8
NAMES = [f"app{number}" for number in range(10)]
SECRET = "Sesame=47:11 #"
SCHEMA = {"schema": '"string"'}


class Applications:
    """The process of Applications.java."""

    def __init__(self, cluster: KafkaCluster, ca: pathlib.Path) -> None:
        class_path = compiled(cluster.directory, jars(LOGGER, artifact("kafka-clients")), "kafka-programs/Applications.java")
        self.program = cluster.spawn("applications", java(class_path, "Applications", ca, SECRET), stdin=subprocess.PIPE, bufsize=0)

    def tell(self, *commands: str) -> None:
        wanted = len(self.printed("done")) + len(commands)
        assert self.program.process.stdin
        self.program.process.stdin.write("".join(f"{each}\n" for each in commands).encode())
        wait_for(lambda: len(self.printed("done")) == wanted, f"the applications have done {commands}", self.program, seconds=300)

    def printed(self, kind: str) -> list[str]:
        return [line.partition(" ")[2] for line in self.program.lines() if line.startswith(kind)]

    def await_traffic(self) -> None:
        before = set(self.printed("sent"))

        def fewest() -> int:
            counts = collections.Counter(each.split()[0] for each in set(self.printed("read")) - before)
            return min(counts[name] for name in NAMES)

        wait_for(lambda: fewest() >= 10, "each application reads new records", self.program, seconds=300)


class Operator(Section):
    """Types commands at a terminal, and keeps them."""

    def __init__(self, cluster: KafkaCluster, **variables: str) -> None:
        super().__init__(cluster, "kafka.md", ALMADIA_SERVER=cluster.servers(), ALMADIA_CLIENT_CERTS="certs/admin", **variables)
        self.typed: list[str] = []

    def type(self, command: str, answer: str = "old", code: int = 0) -> str:
        self.typed.append(command)
        keys, terminal = os.openpty()
        with open(keys, "wb", buffering=0) as keyboard, open(terminal, "rb") as stdin:
            keyboard.write(f"{answer}\n".encode())
            done = subprocess.run(["bash", "-c", command], cwd=self.terminal.directory, env=self.terminal.environment, stdin=stdin,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=400, check=False)
        with (self.terminal.directory / "terminal.log").open("a") as log:
            log.write(f"$ {command}\n{done.stdout}")
        demand(done.returncode == code, f"{command} ended with {done.returncode}:\n{done.stdout[-3000:]}")
        demand(SECRET[:6] not in done.stdout, f"{command} prints a password")
        return done.stdout

    def step(self, heading: str, number: int = 0) -> str:
        return "".join(self.type(line) for line in self.block(heading, number).splitlines())


def write_files(home: pathlib.Path, address: str, ca: pathlib.Path) -> None:
    """The source's settings are the example of docs/mirrors.md. The passwords are saved as on Windows."""
    example = (TOP / "docs/mirrors.md").read_text().partition("```properties\n")[2].partition("```")[0]
    (home / "prod.properties").write_text(example.replace("kafka-1:9093,kafka-2:9093", address).replace("secret", f"{SECRET}mirror")
                                          .replace("/etc/almadia/mirror-sources", str(ca.parent)))
    (home / "users.txt").write_text("".join(f"{name}={SECRET}{name}\n" for name in NAMES), encoding="utf-8-sig", newline="\r\n")


def secured_kafka(cluster: KafkaCluster) -> RealKafka:
    home = cluster.directory
    (home / "kafka.pem").write_text("".join((home / "certs/broker-1" / name).read_text() for name in ("tls.key", "tls.crt")))
    return RealKafka(cluster, "ssl.keystore.type=PEM", f"ssl.keystore.location={home}/kafka.pem", "sasl.enabled.mechanisms=SCRAM-SHA-512",
                     "listener.name.outside.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule"
                     " required;", "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                     "super.users=User:ANONYMOUS", outside="SASL_SSL")


def follow_page(operator: Operator, apps: Applications, broker: SecuredBroker, new: str) -> None:
    def all_groups_are(state: str) -> bool:
        groups = broker.call("MirrorService/DescribeMirror", mirror="old").get("groups", [])
        return {each["group"]: each["state"] for each in groups} == dict.fromkeys(NAMES, f"MIRROR_GROUP_STATE_{state}")

    operator.step("1. Check")
    copied = operator.step("2. Copy")
    demand(re.search(r"without a password.*\n  mirror\n", copied), f"the user without a password is not named:\n{copied}")
    wait_for(lambda: all_groups_are("WAITING"), "groups that run on Kafka are waiting")
    apps.tell("stop consumers")
    wait_for(lambda: all_groups_are("READY"), "the stopped groups are ready")
    demand_same(re.findall(r"(?m)^(app\d) .*\bready\b", operator.step("3. Move the consumers")), NAMES, "the groups shown as ready")
    apps.tell(f"consumers {new}")
    apps.await_traffic()
    apps.tell("stop producers")
    operator.step("4. Move the producers")
    apps.tell(f"producers {new}")
    apps.await_traffic()
    wait_for(lambda: all_groups_are("MOVED"), "all groups have moved")
    finished = operator.step("5. Finish")
    demand("warning" not in finished, f"nothing was left behind, but: {finished}")


def applications_move(cluster: KafkaCluster, _: argparse.Namespace) -> str:
    broker = SecuredBroker(cluster, f"mirror-sources={cluster.directory}")
    kafka, new = secured_kafka(cluster), f"127.0.0.1:{cluster.kafka[1]}"
    write_files(cluster.directory, kafka.outside, broker.ca)
    apps = Applications(cluster, broker.ca)
    apps.tell(f"prepare {kafka.address}")
    # Another broker stands in for Confluent's registry.
    with second_cluster(cluster) as other:
        registry = f"http://127.0.0.1:{other.http[1]}"
        schema_id = call_json(f"{registry}/subjects/app0.events-value/versions", SCHEMA)["id"]
        apps.tell(f"rights {kafka.outside}", f"producers {kafka.outside}", f"consumers {kafka.outside}")
        apps.await_traffic()
        operator = Operator(cluster, REGISTRY=registry)
        follow_page(operator, apps, broker, new)
    on_page = re.findall(r"(?m)^    (.*)", operator.text.partition("## Move a cluster\n")[2].partition("\n## ")[0])
    demand(operator.typed == on_page and len(on_page) <= COMMANDS_MAX, f"the page has {on_page}, and the move took {operator.typed}")
    demand(not re.search(r"[;&|]", "".join(on_page)), "a line of the page has several commands")
    apps.tell("stop producers")
    sent = apps.printed("sent")
    wait_for(lambda: set(sent) <= set(apps.printed("read")), "the applications have read all records", apps.program)
    apps.tell("stop consumers", f"rights {new}")
    demand_same(apps.printed("read"), sent, "the records that were read")
    demand_same(apps.printed("sees"), 2 * [f"{name} {name}.events" for name in NAMES], "what the users see on both clusters")
    quotas = [(each["principal"], int(each.get("inBytesPerSecond", 0)), int(each.get("outBytesPerSecond", 0)),
               each.get("inheritsDefault", False)) for each in broker.call("AccessService/ListQuotas")["quotas"]]
    # As in Kafka, a user without a rate for reading has the default user's, also after that changes.
    users = [(f"key:{name}", 100_000 + n, 0, True) for n, name in enumerate(NAMES)]
    demand_same(quotas, [("*", 0, 5_000_000, False), *users], "the quotas")
    demand(call_json(f"{broker.url}/schemas/ids/{schema_id}", context=broker.admin)["schema"] == SCHEMA["schema"], "the schema differs")
    return f"{len(on_page)} commands moved {len(NAMES)} applications, which read each of {len(sent)} records once"


def access_of(broker: SecuredBroker) -> list[object]:
    return [broker.call(f"AccessService/List{kind}") for kind in ("Bindings", "Acls", "Quotas")]


def copy_to_standby(operator: Operator, source: SecuredBroker, standby: SecuredBroker) -> None:
    for name in NAMES:
        source.call("AccessService/SetPassword", name=name, password=SECRET + name)
    source.grant("key:app0", "READER", "orders", "pay-*")
    source.grant("key:app1", "OPERATOR")
    acls = [{"principal": "User:app0", "resourceType": "TOPIC", "resourceName": f"t{n}", "operation": "READ", "host": "*", "deny": n < 5}
            for n in range(1_200)]
    source.call("AccessService/ChangeAcls", added=acls)
    source.call("AccessService/SetQuota", quota={"principal": "key:app0", "inBytesPerSecond": 100_000, "maxConnections": 5})
    standby.call("MirrorService/CreateMirror", mirror={"mirror": "old", "source": "prod"})
    copy, before = "almadia mirrors copy-access old --command-config prod.properties --passwords users.txt", access_of(standby)
    operator.type(f"{copy} --dry-run")
    operator.type(copy, answer="no", code=1)
    demand(access_of(standby) == before, "a plan was applied without consent")
    operator.type(copy)
    demand(access_of(standby) == access_of(source), "the standby's access differs")
    source.call("AccessService/ChangeAcls", removed=acls[1:-1])
    source.call("AccessService/RevokeRole", binding={"principal": "key:app0", "role": "ACCESS_ROLE_READER", "topicPatterns": ["pay-*"]})
    source.call("AccessService/DeleteQuota", principal="key:app0")
    plan = json.loads(operator.type(f"{copy} -o json 2>/dev/null"))
    demand(not plan["changes"] and len(plan["onlyHere"]) == len(acls), "a second run changes something, or misses what was revoked")
    source.call("AccessService/SetPassword", name="app9", removed=["SCRAM_MECHANISM_SHA_256", "SCRAM_MECHANISM_SHA_512"])
    demand("line 10 of --passwords" in operator.type(f"{copy} --prune --yes", answer="", code=7), "the removed user's line is not named")
    demand(access_of(standby) == access_of(source), "the standby keeps what was revoked")
    demand_same(standby.call("AccessService/ListApiKeys")["passwordNames"], NAMES[:-1], "the standby's users")
    source.call("AccessService/RevokeRole", binding={"principal": "key:mirror"})
    operator.type(f"{copy} --prune --yes", code=4)


def standby_access(cluster: KafkaCluster, _: argparse.Namespace) -> str:
    standby = SecuredBroker(cluster, f"mirror-sources={cluster.directory}")
    first = KafkaCluster(cluster.directory / "first", 1)
    try:
        source = SecuredBroker(first)
        source.call("AccessService/SetPassword", name="mirror", password=f"{SECRET}mirror")
        source.grant("key:mirror", "ADMIN")
        write_files(cluster.directory, first.bootstrap(), source.ca)
        copy_to_standby(Operator(cluster), source, standby)
    finally:
        first.stop()
    return "roles, ACLs, quotas and users follow; a second run changes nothing, and --prune removes what was revoked"
