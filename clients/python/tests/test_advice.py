# SPDX-License-Identifier: Apache-2.0
"""An error doubts the address and the TLS settings only if nothing has shown that they fit."""

import threading

import pytest

import almadia
from almadia._steps import run
from almadia.v1 import queue_service_pb2 as pb, queue_service_pb2_grpc as stubs
from scripted import Script, serving

ADD = stubs.add_QueueServiceServicer_to_server


def advice_of(client):
    """Makes one attempt."""
    with pytest.raises(almadia.UnavailableError) as failed:
        run(client._connection.call("QueueService/Settle", pb.SettleRequest(), pb.SettleResponse, may_retry=lambda *_: False))
    return failed.value.advice


def test_a_client_that_never_connects_gets_advice_on_tls():
    with serving(ADD, Script()) as address, almadia.Client(address, tls=True) as client:
        assert "TLS" in advice_of(client)


@pytest.mark.parametrize("answer", [None, pb.SettleResponse()], ids=["lost", "answered"])
def test_a_client_that_has_connected_gets_no_advice_on_tls(answer):
    with serving(ADD, script := Script()) as address:
        client = almadia.Client(address)
        threading.Thread(target=lambda: script.take("Settle")[1](answer), daemon=True).start()
        if answer is None:
            assert "TLS" not in advice_of(client)
        else:
            run(client._connection.call("QueueService/Settle", pb.SettleRequest(), pb.SettleResponse))
    with client:
        assert "TLS" not in advice_of(client) + advice_of(client)


def test_a_call_that_times_out_gets_no_advice_on_tls():
    with serving(ADD, Script()) as address, almadia.Client(address, timeout=0.2) as client:
        assert "TLS" not in advice_of(client)
