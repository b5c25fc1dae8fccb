# SPDX-License-Identifier: Apache-2.0
"""A rolling restart under a fixed share of a cluster's own peak rate."""

import concurrent.futures
import time

import measure
from kafka import Kafka
from turns import FIRST, Figures, Turns

PEAK_SHARE = 1 / 3
STEADY_SECONDS = 20
# It includes the return of Almadia's leaderships, a minute after a start. Kafka's return up to five minutes later.
ROLL_SECONDS = 160
# Between a broker that has caught up, and the stop of the next.
PAUSE_SECONDS = 5


def roll(turns: Turns, who: str, peak: float) -> dict[str, Figures]:
    """Returns the figures without and with the restarts. The brokers are cold afterwards."""
    rate = int(peak * PEAK_SHARE)
    load = {**FIRST, "kind": "latency", "rate": rate}
    system = turns.switch_to(who)
    turns.create(who, load)
    topic = turns.topics[who]
    turns.page_cache.fill()
    system.produce(topic, load, rate * STEADY_SECONDS // 2)
    steady = system.produce(topic, load, rate * STEADY_SECONDS, rate * measure.WARM)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        begun = time.monotonic()
        writes = pool.submit(system.produce, topic, load, rate * ROLL_SECONDS, rate * measure.WARM)
        for broker in (1, 2, 3):
            time.sleep(PAUSE_SECONDS)
            system.restart(broker, topic)
        seconds = time.monotonic() - begun
        rolled = {**writes.result(), "rollSeconds": seconds}
    print(f"  {who}: p99 {steady['p99']:.0f} ms, and {rolled['p99']:.0f} ms with restarts in {seconds:.0f} s", flush=True)
    turns.delete(who)
    return {"steady": steady, "restart": rolled}


def roll_kafka(directory: str, peak: float, warm_seconds: int) -> dict[str, Figures]:
    """Starts a cluster of its own. The timeouts that let Kafka pause can keep a restarted broker from registering."""
    kafka = Kafka(directory, tuned=True, pauses=False)
    turns = Turns({"kafka-tuned": kafka}, 1, 8, quick=True)
    try:
        kafka.start()
        turns.warm("kafka-tuned", warm_seconds)
        return roll(turns, "kafka-tuned", peak)
    finally:
        kafka.stop()


def section(results: dict[str, dict[str, Figures]]) -> list[str]:
    rows = [[who, f"{runs['steady']['rate']:,.0f}", f"{runs['steady']['p99']:,.0f}",
             *(f"{runs['restart'][field]:,.0f}" for field in ("p50", "p99", "max", "rollSeconds"))] for who, runs in results.items()]
    return ["## Rolling restart",
            f"One run of {ROLL_SECONDS} s, at a third of the system's sustained rate. Each broker gets SIGTERM {PAUSE_SECONDS} s after the "
            "previous one has caught up. A starting JVM shares the processors with all other brokers.",
            measure.table(["system", "records/s", "steady p99 ms", "p50 ms", "p99 ms", "max ms", "all restarted after, s"], rows)]
