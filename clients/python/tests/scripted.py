# SPDX-License-Identifier: Apache-2.0
"""A broker whose answers the test gives."""

import asyncio
import concurrent.futures
import contextlib
import queue
import threading

import grpc

import almadia
import almadia.aio
from almadia.rpc.status_pb2 import ErrorInfo, Status
from almadia.v1 import queue_service_pb2 as pb, queue_service_pb2_grpc as stubs

HANG_SECONDS = 60


def abort(context, code, reason, **metadata):
    status = Status()
    status.details.add(type_url="type.googleapis.com/google.rpc.ErrorInfo",
                       value=ErrorInfo(reason=reason, metadata={"outcome": "NOT_APPLIED", **metadata}).SerializeToString())
    context.set_trailing_metadata([("grpc-status-details-bin", status.SerializeToString())])
    context.abort(code, reason)


@contextlib.contextmanager
def serving(add, servicer, options=()):
    with concurrent.futures.ThreadPoolExecutor(16) as threads:
        server = grpc.server(threads, options=options)
        add(servicer, server)
        address = f"127.0.0.1:{server.add_insecure_port('127.0.0.1:0')}"
        server.start()
        try:
            yield address
        finally:
            server.stop(None).wait()


class Script(stubs.QueueServiceServicer):
    """Each call waits until the test answers it: with a message, with a function that aborts it, or with None, which breaks it."""

    def __init__(self):
        self.calls = {"Receive": queue.SimpleQueue(), "Settle": queue.SimpleQueue()}
        self.Receive = self.Settle = self.serve

    def serve(self, request, context):
        answer = queue.SimpleQueue()
        context.add_callback(lambda: answer.put(None))
        self.calls[type(request).__name__.removesuffix("Request")].put((request, answer.put))
        given = answer.get(timeout=HANG_SECONDS)
        return given(context) if callable(given) else given or context.abort(grpc.StatusCode.UNAVAILABLE, "gone")

    def take(self, method):
        return self.calls[method].get(timeout=HANG_SECONDS)

    def receive(self, response):
        """Answers the next Receive, and returns it."""
        request, answer = self.take("Receive")
        answer(response)
        return request

    def settle(self, *results):
        """Answers the next call, or breaks it if there are no results. Returns what it asked for."""
        request, answer = self.take("Settle")
        answer(pb.SettleResponse(results=results) if results else None)
        self.settlements = request.settlements
        return [f"{pb.SettleAction.Name(each.action).removeprefix('SETTLE_ACTION_')} {each.lease}" for each in request.settlements]


def leases(names, lease_ms=600_000, **fields):
    return pb.ReceiveResponse(records=[{"lease": name, **fields} for name in names], lease_ms=lease_ms)


@contextlib.contextmanager
def working(handler, kind=almadia.aio, timeout=60, **options):
    """Runs a worker against a script. The block's end waits for the worker's end."""
    def run():
        try:
            ended.set_result(asyncio.run(worker.run()) if kind is almadia.aio else worker.run())
        except BaseException as error:
            ended.set_exception(error)

    with serving(stubs.add_QueueServiceServicer_to_server, script := Script()) as address:
        client, ended = kind.Client(address, timeout=timeout), concurrent.futures.Future()
        worker = client.worker("g", "t", handler, **options)
        threading.Thread(target=run, daemon=True).start()
        try:
            yield script, worker
            ended.result(HANG_SECONDS)
        finally:
            asyncio.run(client.close()) if kind is almadia.aio else client.close()
