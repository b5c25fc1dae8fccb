# SPDX-License-Identifier: Apache-2.0
"""Fixtures that pytest finds once the package is installed."""

import contextlib
import time
import warnings
from typing import Iterator

import pytest

from . import Client, NotFoundError
from .testing import DevBroker, DevCluster

_CLEANING_SECONDS_MAX = 30


@pytest.fixture(scope="session")
def almadia_broker() -> Iterator[DevBroker]:
    """One broker for all tests. It creates topics at their first use."""
    with DevBroker() as broker:
        yield broker


@pytest.fixture
def almadia_client(almadia_broker: DevBroker) -> Iterator[Client]:
    """A client of that broker. All queue groups and topics, with their committed offsets, are deleted after the test."""
    try:
        with Client(almadia_broker.server) as client:
            yield client
    finally:
        _delete_all(almadia_broker.server)


@pytest.fixture(scope="session")
def _almadia_idle_clusters() -> Iterator[list[DevCluster]]:
    """Holds the cluster between two tests."""
    idle: list[DevCluster] = []
    yield idle
    for cluster in idle:
        cluster.stop()


@pytest.fixture
def almadia_cluster(_almadia_idle_clusters: list[DevCluster]) -> Iterator[DevCluster]:
    """Three brokers that the test may cut off and kill. The next test gets them whole and empty, or else new ones."""
    cluster = _almadia_idle_clusters.pop() if _almadia_idle_clusters else DevCluster()
    yield cluster
    try:
        cluster.recover()
        _delete_all(cluster.server)
    except BaseException:
        cluster.stop()
        raise
    _almadia_idle_clusters.append(cluster)


@pytest.fixture
def almadia_cluster_client(almadia_cluster: DevCluster) -> Iterator[Client]:
    """A client of those brokers."""
    with Client(almadia_cluster.server) as client:
        yield client
        almadia_cluster.recover()  # Closing flushes and commits, which needs a majority.


def _delete_all(servers: str) -> None:
    """Asks every broker, because each lists its own copy of the metadata, and hears of a change a moment later."""
    end = time.monotonic() + _CLEANING_SECONDS_MAX
    for server in servers.split(","):
        with Client(server) as cleaner:
            while _delete_listed(cleaner):
                if time.monotonic() > end:
                    warnings.warn(f"{server} still lists topics or queue groups; stop the clients that a test has left running")
                    return


def _delete_listed(cleaner: Client) -> bool:
    """Returns whether the broker has listed anything."""
    groups, topics = cleaner.list_queue_groups(), cleaner.list_topics()
    for group in groups:
        with contextlib.suppress(NotFoundError):
            cleaner.delete_queue_group(group.group)
    for topic in topics:
        with contextlib.suppress(NotFoundError):
            cleaner.delete_topic(topic.topic)
    return bool(groups or topics)
