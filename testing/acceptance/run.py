#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Acceptance scenarios with real processes, real disks and kill -9.

  testing/acceptance/run.py catch-up [--entries 100000]     a follower far behind, while produce goes on
  testing/acceptance/run.py partitions [--count 500]        many partitions: time to lead, idle cost
  testing/acceptance/run.py failover [--trials 10]          longest gap between acknowledged writes
  testing/acceptance/run.py grow-shrink [--rate 2000]       3 to 5 to 3 brokers under load
  testing/acceptance/run.py rolling-drain [--rate 2000]     all brokers restarted by drain under load
  testing/acceptance/run.py upgrade                         brokers of the previous release become today's under load
  testing/acceptance/run.py secure-upgrade                  that release is secured and upgraded under load, then its CA is replaced
  testing/acceptance/run.py feature-upgrade                 that release with its features in use is upgraded, rolled back, and upgraded again
  testing/acceptance/run.py refused-upgrade                 a new broker refuses its settings or its old peers, goes back, and is upgraded later
  testing/acceptance/run.py secure-start                    the README's secure demo and secure start, word for word
  testing/acceptance/run.py manual [--only a,b] [--write]   the transcripts of the tutorial and the guides, with their output
  testing/acceptance/run.py kubernetes                      the Helm chart: install, upgrade and scale under load
  testing/acceptance/run.py runbook [--only a,b]            the recipes of operations.md, word for word
  testing/acceptance/run.py restart-recipe                  the restart recipe of operations.md with a backlog; the ISR under full load
  testing/acceptance/run.py kubernetes-runbook [--only a,b]   the recipes of kubernetes.md, word for word
  testing/acceptance/run.py kubernetes-sync                 the chart with kubectl apply, and with the steps of Argo CD
  testing/acceptance/run.py wiped-disk [--gib 1]            a broker comes back with an empty disk
  testing/acceptance/run.py alerts [--quick]                each alert fires in a real Prometheus when its fault is caused
  testing/acceptance/run.py wrong-orders                    each is refused in one line
  testing/acceptance/run.py idempotent [--records 1000000]  each record once, while leaders are killed and paused
  testing/acceptance/run.py retention [--minutes 10] [--limit 1GiB]   space comes back while a topic is written at full speed
  testing/acceptance/run.py payload-files                  large records of two topics share files while brokers are killed
  testing/acceptance/run.py compaction                      ten million records become a table while its leaders are killed
  testing/acceptance/run.py tiering                         records go to an S3 server, are read there, and outlive all disks
  testing/acceptance/run.py object-stores                   the contract on two S3 servers; wrong settings and lost objects
  testing/acceptance/run.py tiering-sweep                   the bucket loses what is trimmed or deleted, and nothing else
  testing/acceptance/run.py tiering-speed [--gib 1]         reads from the store, a move and a restore
  testing/acceptance/run.py live-restore                    a cluster is restored while gRPC and Kafka applications keep running
  testing/acceptance/run.py new-voter                       a large coordinator and a partition written at full speed move
  testing/acceptance/run.py groups [--minutes 10]           a consumer group in three languages while members and brokers die
  testing/acceptance/run.py slow-consumer                   a record that takes a minute
  testing/acceptance/run.py many-groups                     1,000 groups commit once a second
  testing/acceptance/run.py flood [--rounds 5]              what one connection that floods costs 199 others
  testing/acceptance/run.py http                            stuck HTTP clients; streams and writes while brokers stop
  testing/acceptance/run.py kafka-bounds                    bad frames, huge requests and silent connections on the Kafka port
  testing/acceptance/run.py kafka-listeners                 Kafka clients in two network namespaces use two listeners, while a broker is killed
  testing/acceptance/run.py confined                        brokers under the system call filter of the systemd unit
  testing/acceptance/run.py encodings                       what is stored can be read by parsers of all languages
  testing/acceptance/run.py locales                         the system speaks Arabic, Turkish, or nothing
  testing/acceptance/run.py console [--screenshots]         every screen and action of the web console, in Chromium
  testing/acceptance/run.py console-login                   the console's login by token, certificate and OpenID Connect
  testing/acceptance/run.py quotas                          rates hold, and other principals stay fast
  testing/acceptance/run.py teams [--only a,b]              one team fills each memory bound, and no request of another fails
  testing/acceptance/run.py aging [--days 1825]             five years of new groups, producers, topics and queues, without a refusal
  testing/acceptance/run.py capacities [--only a,b]         each capacity that the manual states is reached with its heap
  testing/acceptance/run.py console-load                    response times and memory of the console under six loads
  testing/acceptance/run.py console-schemas                 the console's subjects and decoded records, with their odd cases
  testing/acceptance/run.py console-mirrors                 the console's table of a mirror, and its read-only topics
  testing/acceptance/run.py kafka [--quick] [--only a,b]    Kafka's clients, tools and test suites against the Kafka port
  testing/acceptance/run.py schemas [--rounds 6]            outside clients use the schema registry through kills, an import and a restore
  testing/acceptance/run.py serializers [--rounds 1]        each serializer writes generated records, and each other one reads them
  testing/acceptance/run.py packages                        what tools/release builds, installed outside the checkout
  testing/acceptance/run.py spring-deploy                   two copies of examples/spring are replaced under load while a broker is killed
  testing/acceptance/run.py all

Each scenario ends with one line, `NAME: ok …` with its figures, or `NAME: FAILED …` and exit code 1.
"""

import argparse
import json
import signal
import statistics
import subprocess
import sys
import tempfile
import time
import traceback

from aging import aging
from alerts import alerts
from capacities import capacities
from cluster import Cluster, Failed, demand, use_quick_compiler
from compaction import compaction, new_voter
from confined import confined
from console import console, console_load, console_login, console_mirrors, console_schemas
from feature_upgrade import feature_upgrade
from flood import flood
from groups import groups, many_groups, slow_consumer
from helm_chart import kubernetes
from http_port import http_port
from kafka_bounds import kafka_bounds
from idempotent import idempotent
from kafka_listeners import kafka_listeners
from kafka_suites import kafka
from kube_runbook import kubernetes_runbook
from kube_sync import kubernetes_sync
from live_restore import live_restore
from locales import locales
from manual import manual
from membership import grow_shrink, rolling_drain, wiped_disk, wrong_orders
from packages import packages
from payload_files import payload_files
from quotas import quotas
from refused_upgrade import refused_upgrade
from restart_recipe import restart_recipe
from retention import retention
from runbook import runbook
from schemas import schemas
from secure_start import secure_start
from secure_upgrade import secure_upgrade
from serializers.matrix import serializers
from spring_deploy import spring_deploy
from teams import teams
from tiering import object_stores, tiering, tiering_speed, tiering_sweep
from upgrade import upgrade
from wire_encodings import encodings

TOPIC = "orders"


def verify_equal(cluster, topic, seconds=120):
    """Waits until all replicas answer and hold the same."""
    end = time.monotonic() + seconds
    while True:
        done = cluster.cli("partitions", "verify", topic, check=False, timeout=300)
        if done.returncode == 0:
            return
        demand(time.monotonic() < end, f"replicas differ or do not answer:\n{done.stdout}{done.stderr}")
        time.sleep(1)


def make_topic(cluster, partitions):
    cluster.cli("topics", "create", TOPIC, "--partitions", str(partitions), "--replication-factor", "3")
    cluster.wait_healthy()


def catch_up(cluster, args):
    cluster.start()
    cluster.wait_ready()
    make_topic(cluster, partitions=1)
    leader = int(cluster.partitions(TOPIC)[0]["leaderBrokerId"])
    behind = next(b for b in cluster.ids if b != leader)
    cluster.kill(behind)
    alive = ",".join(cluster.endpoint(b) for b in cluster.ids if b != behind)
    # Streams put small batches together into one entry; unary calls make one entry each.
    gap = ("bench", "gap", "--topic", TOPIC, "--attempt", "5s")
    missing = 0
    while missing < args.entries:
        cluster.cli(*gap, "--rate", "5000", "--duration", "20s", server=alive, check=False, timeout=120)
        missing = int(cluster.partitions(TOPIC)[0]["commitIndex"])
        print(f"  {missing} entries", flush=True)
    before = cluster.rss_bytes(leader)
    background = cluster.popen(*gap, "--rate", "500", "--duration", "20s", "-o", "json", server=alive,
                               stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    started = time.monotonic()
    cluster.start(behind)
    cluster.wait_ready(behind)
    peak, caught = before, None
    while background.poll() is None:
        peak = max(peak, cluster.rss_bytes(leader))
        if caught is None and time.monotonic() - started > 2:
            replicas = {int(r["brokerId"]): r for r in cluster.partitions(TOPIC)[0]["replicas"]}
            if int(replicas[behind].get("lastIndex", 0)) > missing and \
                    int(replicas[behind].get("lagEntries", 0)) < 1000:
                caught = time.monotonic() - started
        time.sleep(0.2)
    demand(background.returncode in (0, 7), background.stderr.read())
    verify_equal(cluster, TOPIC)
    demand(caught is not None, "the follower did not catch up while produce went on")
    return (f"{missing} entries behind, caught up {caught:.1f} s after its start while 500/s were produced; leader's "
            f"memory {before >> 20} MiB before, at most {peak >> 20} MiB during")


def partitions(cluster, args):
    cluster.start()
    cluster.wait_ready()
    cluster.wait_healthy()
    rss = {b: cluster.rss_bytes(b) for b in cluster.ids}
    started = time.monotonic()
    cluster.cli("topics", "create", "wide", "--partitions", str(args.count), "--replication-factor", "3")
    while True:
        found = cluster.partitions("wide")
        led = sum(1 for p in found if int(p.get("leaderBrokerId", 0)))
        if led == args.count:
            break
        demand(time.monotonic() - started < 60, f"{led} of {args.count} partitions have leaders after 60 s")
    seconds = time.monotonic() - started
    counts = cluster.leader_counts("wide")
    time.sleep(10)
    cpu = {b: cluster.cpu_seconds(b) for b in cluster.ids}
    time.sleep(30)
    used = sum(cluster.cpu_seconds(b) - cpu[b] for b in cluster.ids) / 30 * 100
    grown = sum(cluster.rss_bytes(b) - rss[b] for b in cluster.ids) / (3 * args.count)
    demand(seconds < 12, f"{seconds:.1f} s until all partitions have leaders")
    return (f"{args.count} partitions x 3 have leaders {seconds:.1f} s after the order (two CLI starts included), spread "
            f"{counts}; idle cluster {used:.1f} % of one core; {grown / 1024:.0f} KiB resident growth per replica")


def failover(cluster, args):
    cluster.start()
    cluster.wait_ready()
    make_topic(cluster, partitions=1)
    # A cold JVM is slow for reasons of its own.
    cluster.cli("bench", "gap", "--topic", TOPIC, "--rate", "1000", "--duration", "15s", check=False)
    gaps = {"kill": [], "pause": []}
    for trial in range(2 * args.trials):
        kind = "kill" if trial % 2 == 0 else "pause"
        cluster.wait_healthy()
        gap = cluster.popen("bench", "gap", "--topic", TOPIC, "--rate", "1000", "--duration", "12s", "-o", "json",
                            stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        time.sleep(5)
        leader = int(cluster.partitions(TOPIC)[0]["leaderBrokerId"])
        if kind == "kill":
            cluster.kill(leader)
        else:
            cluster.pause(leader)
        out, err = gap.communicate(timeout=120)
        demand(gap.returncode in (0, 7, 8), f"bench gap: exit {gap.returncode}: {err}")
        gaps[kind].append(float(json.loads(out)["longestGapMs"]))
        if kind == "kill":
            cluster.start(leader)
            cluster.wait_ready(leader)
        else:
            cluster.resume(leader)
        print(f"  trial {trial + 1}: {kind} of broker {leader}: longest gap {gaps[kind][-1]:.0f} ms", flush=True)
    return "; ".join(f"longest gap after {kind}: median {statistics.median(v):.0f} ms, worst {max(v):.0f} ms of {len(v)}"
                     for kind, v in gaps.items())


SCENARIOS = {"kubernetes": kubernetes, "catch-up": catch_up, "partitions": partitions,
             "secure-upgrade": secure_upgrade, "feature-upgrade": feature_upgrade, "refused-upgrade": refused_upgrade,
             "runbook": runbook, "kubernetes-runbook": kubernetes_runbook, "kubernetes-sync": kubernetes_sync,
             "failover": failover, "grow-shrink": grow_shrink, "rolling-drain": rolling_drain,
             "upgrade": upgrade, "wiped-disk": wiped_disk, "wrong-orders": wrong_orders, "alerts": alerts,
             "secure-start": secure_start, "console": console, "console-load": console_load, "console-login": console_login,
             "console-schemas": console_schemas, "console-mirrors": console_mirrors, "quotas": quotas, "teams": teams,
             "idempotent": idempotent, "retention": retention,
             "tiering": tiering, "object-stores": object_stores, "tiering-sweep": tiering_sweep,
             "tiering-speed": tiering_speed, "live-restore": live_restore,
             "compaction": compaction, "new-voter": new_voter,
             "payload-files": payload_files, "groups": groups, "slow-consumer": slow_consumer,
             "many-groups": many_groups, "flood": flood, "encodings": encodings, "locales": locales,
             "kafka-bounds": kafka_bounds, "http": http_port, "kafka": kafka, "packages": packages, "schemas": schemas,
             "serializers": serializers, "manual": manual, "aging": aging, "capacities": capacities, "kafka-listeners": kafka_listeners,
             "restart-recipe": restart_recipe, "confined": confined, "spring-deploy": spring_deploy}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("scenario", choices=[*SCENARIOS, "all"])
    parser.add_argument("--entries", type=int, default=100_000)
    parser.add_argument("--count", type=int, default=500)
    parser.add_argument("--trials", type=int, default=10)
    parser.add_argument("--partitions", type=int, default=200)
    parser.add_argument("--rate", type=int, default=2_000)
    parser.add_argument("--warm", type=int, default=15, help="seconds of load before the first change")
    parser.add_argument("--quick", action="store_true", help="alerts without faults; the parts of kafka and manual that CI runs")
    parser.add_argument("--only", help="parts of kafka, rows of teams or capacities, pages of manual or recipes of a runbook, separated by commas")
    parser.add_argument("--bounds", help="size of every memory bound in teams, such as 80MiB; default: the broker's")
    parser.add_argument("--heap", help="of the brokers in teams, aging and capacities, such as 820m")
    parser.add_argument("--days", type=int, default=5 * 365, help="that aging compresses")
    parser.add_argument("--scale", type=float, default=1, help="the part of each figure that capacities reaches, such as 0.01")
    parser.add_argument("--gib", type=float, default=1)
    parser.add_argument("--records", type=int, default=1_000_000, help="of the idempotent producers together")
    parser.add_argument("--write-rate", type=int, default=5_000, help="records/s of the idempotent producers together")
    parser.add_argument("--seed", type=int, help="of the scenarios that draw faults or requests; default: a fresh one")
    parser.add_argument("--rounds", type=int, help="of flood, schemas and serializers, and of the Kafka part java")
    parser.add_argument("--minutes", type=float, default=10, help="of full speed in retention, of load in groups")
    parser.add_argument("--limit", default="1GiB", help="retention.bytes of the topic in retention")
    parser.add_argument("--screenshots", action="store_true", help="console also writes the pictures in docs/console")
    parser.add_argument("--write", action="store_true", help="manual writes the output of its run into the pages")
    parser.add_argument("--keep", action="store_true", help="keep the data directories and logs")
    args = parser.parse_args()
    use_quick_compiler()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    failed = False
    for name in SCENARIOS if args.scenario == "all" else [args.scenario]:
        directory = tempfile.mkdtemp(prefix=f"almadia-{name}-")
        try:
            with Cluster(directory) as cluster:
                result = SCENARIOS[name](cluster, args)
            print(f"{name}: ok: {result}", flush=True)
        except (Failed, subprocess.SubprocessError, OSError, KeyError, ValueError) as problem:
            failed = True
            args.keep = True
            if not isinstance(problem, Failed):
                traceback.print_exc()
            print(f"{name}: FAILED: {problem}\n  logs: {directory}", flush=True)
        finally:
            if not args.keep:
                subprocess.run(["rm", "-rf", directory], check=False)
    sys.exit(1 if failed else 0)


if __name__ == "__main__":
    main()
