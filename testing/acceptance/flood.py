# SPDX-License-Identifier: Apache-2.0
"""Many connections that write a little, and one that floods."""

import json
import subprocess
import threading

from cluster import demand

TOPIC = "shared"
# How much longer the slowest percent of the others' writes may take while one connection floods.
RATIO_MAX = 3


class Watch(threading.Thread):
    """Looks at the memory of all brokers until stop()."""

    def __init__(self, cluster):
        super().__init__(daemon=True)
        self.cluster = cluster
        self.ended = threading.Event()
        self.resident = {b: 0 for b in cluster.ids}
        self.held = {b: 0 for b in cluster.ids}

    def run(self):
        while not self.ended.wait(0.5):
            for b in self.cluster.ids:
                self.resident[b] = max(self.resident[b], self.cluster.rss_bytes(b))
                try:
                    held = self.cluster.metric(b, "almadia_produce_held_bytes") or 0
                except OSError:
                    continue
                self.held[b] = max(self.held[b], int(held))

    def stop(self):
        self.ended.set()
        self.join()


def late_ticks(cluster):
    return sum(cluster.metric(b, "almadia_shard_late_ticks_total") or 0 for b in cluster.ids)


def terms(cluster):
    return {int(p.get("partition", 0)): int(p["term"]) for p in cluster.partitions(TOPIC)}


def flood(cluster, args):
    rounds = args.rounds or 5
    cluster.start()
    cluster.wait_ready()
    cluster.cli("topics", "create", TOPIC, "--partitions", "12", "--replication-factor", "3")
    cluster.wait_healthy()
    before, late = terms(cluster), late_ticks(cluster)
    watch = Watch(cluster)
    watch.start()
    load = cluster.popen("bench", "flood", "--topic", TOPIC, "--connections", "199", "--warm", "60s",
                         "--rounds", str(rounds), "-o", "json",
                         stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    cluster.helpers.append(load)
    out, err = load.communicate(timeout=180 + 30 * rounds)
    watch.stop()
    demand(load.returncode in (0, 7), f"bench flood: exit {load.returncode}: {err}")
    answer = json.loads(out)
    for window in answer["windows"]:
        print(f"  {window['flood']:7} p50 {window['p50Ms']:7.1f} ms, p99 {window['p99Ms']:7.1f} ms, max {window['maxMs']:7.1f} ms, "
              f"{window['failed']} failed", flush=True)
    off, on = answer["without"], answer["with"]
    ratio = on["p99Ms"] / off["p99Ms"]
    changed = sum(1 for partition, term in terms(cluster).items() if term != before[partition])
    told = (f"199 connections, p99 {off['p99Ms']:.1f} ms without and {on['p99Ms']:.1f} ms with one more that floods at "
            f"{answer['floodMegabytesPerSecond']:.0f} MB/s: {ratio:.1f} times; p50 {off['p50Ms']:.1f} and {on['p50Ms']:.1f} ms; "
            f"{off['failed'] + on['failed']} writes failed; {changed} partitions changed leaders; "
            f"{late_ticks(cluster) - late:.0f} late ticks; brokers at most {max(watch.resident.values()) >> 20} MiB resident, "
            f"{max(watch.held.values()) >> 20} MiB held for writes")
    demand(max(watch.held.values()) > 1 << 20, "the flood did not arrive: " + told)
    demand(off["failed"] + on["failed"] == 0 and changed == 0 and ratio <= RATIO_MAX, told)
    return told
