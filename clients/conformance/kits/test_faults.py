# SPDX-License-Identifier: Apache-2.0
"""The pytest kit on real brokers. Each test gets what the earlier ones have left."""

import pytest

import almadia
from almadia.testing import DevCluster


def test_an_isolated_broker_stores_nothing_and_every_fault_is_taken(almadia_cluster: DevCluster) -> None:
    with almadia.Client(almadia_cluster.server) as client:
        client.send("left", "").result()
    almadia_cluster.isolate(2)
    with almadia.Client(almadia_cluster.server.split(",")[1], timeout=3) as cut_off, pytest.raises(almadia.UnavailableError):
        cut_off.send("left", "").result()
    with pytest.raises(RuntimeError, match="`kill 9` failed"):
        almadia_cluster.kill(9)
    almadia_cluster.split([1], [2, 3])
    almadia_cluster.delay(2, 0.2)
    almadia_cluster.lose_answers(2)
    almadia_cluster.kill(1)
    almadia_cluster.pause(3)


def test_each_broker_serves_and_no_topic_is_left(almadia_cluster: DevCluster) -> None:
    for server in almadia_cluster.server.split(","):
        with almadia.Client(server) as client:
            assert client.list_topics() == []


def test_no_broker_had_an_incident_or_ended_by_itself(almadia_cluster: DevCluster) -> None:
    assert "chaos: broker" not in almadia_cluster.log.read_text(errors="replace")
