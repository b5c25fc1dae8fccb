# SPDX-License-Identifier: Apache-2.0
"""A client refuses brokers of an earlier release, before it sends them a request."""

import asyncio
import pathlib
import re
import threading
from typing import Any, Callable, Iterator

import grpc
import pytest

import almadia
import almadia.aio
from almadia import _version
from almadia.v1 import cluster_service_pb2 as pb
from scripted import HANG_SECONDS, serving

NEEDED = "{}.{}.0".format(*_version.BROKER_VERSION_MIN)
USES: dict[str, Callable[[almadia.Client], object]] = {
    "call": lambda client: client.list_topics(),
    "producer": lambda client: client.send("t", "").result(),
    "reader": lambda client: next(client.reader("t")),
    "consumer": lambda client: next(client.consumer("g", "t")),
    "worker": lambda client: client.worker("g", "t", print).run(),
}


class Broker(grpc.GenericRpcHandler):
    """GetServerInfo takes the next of `answers`, and repeats the last. All other methods answer with an empty message."""

    def __init__(self) -> None:
        self.address = ""
        self.answers: list[str | grpc.StatusCode] = ["0.6.0"]
        self.methods: list[str] = []
        self.asked, self.may_answer = threading.Event(), threading.Event()
        self.may_answer.set()

    def service(self, details: Any) -> Any:
        self.methods.append(method := details.method.rpartition("/")[2])
        return grpc.unary_unary_rpc_method_handler(self.tell_version if method == "GetServerInfo" else lambda *_: b"")

    def tell_version(self, _: bytes, context: Any) -> bytes:
        self.asked.set()
        assert self.may_answer.wait(HANG_SECONDS)
        answer = self.answers.pop(0) if len(self.answers) > 1 else self.answers[0]
        return pb.GetServerInfoResponse(version=answer).SerializeToString() if isinstance(answer, str) else context.abort(answer, "no")


@pytest.fixture
def broker() -> Iterator[Broker]:
    with serving(lambda handler, server: server.add_generic_rpc_handlers([handler]), served := Broker()) as served.address:
        yield served


def test_the_needed_version_is_that_of_the_package() -> None:
    project = (pathlib.Path(__file__).parents[1] / "pyproject.toml").read_text()
    assert re.findall(r'^version = "(\d+\.\d+)\.', project, re.MULTILINE) == [NEEDED.removesuffix(".0")]


@pytest.mark.parametrize("use", USES)
def test_an_older_broker_ends_each_use_and_gets_no_request(broker: Broker, use: str) -> None:
    with almadia.Client(broker.address) as client, pytest.raises(almadia.InvalidRequestError) as refused:
        USES[use](client)
    assert refused.value.message == (f"Broker {broker.address} runs version 0.6.0, and this client needs {NEEDED} or later; "
                                     "upgrade the brokers first")
    assert (refused.value.reason, refused.value.outcome, broker.methods) == ("VERSION_TOO_OLD", "NOT_APPLIED", ["GetServerInfo"])


def test_the_cluster_service_of_an_older_broker_can_be_called(broker: Broker) -> None:
    with almadia.Client(broker.address) as client:
        client.call("ClusterService/GetCluster", pb.GetClusterRequest(), pb.GetClusterResponse)
    assert broker.methods == ["GetCluster"]


@pytest.mark.parametrize("answer", [f"{NEEDED}-SNAPSHOT", "0.100.0", "100.0.0", "", "dev", grpc.StatusCode.PERMISSION_DENIED,
                                    grpc.StatusCode.UNIMPLEMENTED])
def test_a_broker_that_is_not_known_to_be_older_is_asked_once(broker: Broker, answer: str | grpc.StatusCode) -> None:
    broker.answers = [answer]
    with almadia.Client(broker.address) as client:
        assert client.list_topics() == client.list_topics() == []
    assert broker.methods == ["GetServerInfo", "ListTopics", "ListTopics"]


@pytest.mark.parametrize("use", USES)
def test_a_broker_that_comes_up_late_is_checked(broker: Broker, use: str) -> None:
    broker.answers.insert(0, grpc.StatusCode.UNAVAILABLE)
    with almadia.Client(broker.address) as client, pytest.raises(almadia.InvalidRequestError, match="VERSION_TOO_OLD"):
        USES[use](client)
    assert broker.methods == ["GetServerInfo"] * 2


def test_a_refused_client_works_after_the_upgrade(broker: Broker) -> None:
    broker.answers.append(NEEDED)
    with almadia.Client(broker.address) as client:
        with pytest.raises(almadia.InvalidRequestError, match="VERSION_TOO_OLD"):
            client.list_topics()
        assert client.list_topics() == []


def test_tasks_share_one_check_that_blocks_no_loop_and_outlasts_its_first_caller(broker: Broker) -> None:
    async def main() -> None:
        async with almadia.aio.Client(broker.address) as client:
            first, *others = [asyncio.create_task(client.list_topics()) for _ in range(4)]
            assert await asyncio.to_thread(broker.asked.wait, HANG_SECONDS)
            first.cancel()
            await asyncio.wait([first])
            broker.may_answer.set()
            await asyncio.gather(*others)

    broker.answers = [NEEDED]
    broker.may_answer.clear()
    asyncio.run(main())
    assert broker.methods == ["GetServerInfo", *["ListTopics"] * 3]
