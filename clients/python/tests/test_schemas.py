# SPDX-License-Identifier: Apache-2.0
"""Encode and Decode of any size, against a server that answers at most 7,000 items."""

import asyncio

import grpc
import pytest

import almadia
import almadia.aio
from almadia.v1 import record_pb2, schema_service_pb2 as pb, schema_service_pb2_grpc as stubs
from scripted import abort, serving

ANSWERED_MAX = 7_000


class Registry(stubs.SchemaServiceServicer):
    def __init__(self):
        self.encodes, self.failures = [], 0
        self.origins = []

    def Encode(self, request, context):
        self.encodes.append((request.topic, request.subject, request.version, len(request.json)))
        if len(self.encodes) <= self.failures:
            abort(context, grpc.StatusCode.UNAVAILABLE, "NO_LEADER", retry_class="BACKOFF")
        if "bad" in request.json:
            abort(context, grpc.StatusCode.INVALID_ARGUMENT, "SCHEMA_MISMATCH", record=str(list(request.json).index("bad")))
        self.origins += [(each.schema_id, each.message_name) for each in request.origins.items]
        return pb.EncodeResponse(data=[each.encode() for each in request.json[:ANSWERED_MAX] if each != "mute"], subject="s", version=3)

    def Decode(self, request, context):
        if request.ByteSize() > 2 << 20:
            abort(context, grpc.StatusCode.INVALID_ARGUMENT, "BATCH_TOO_LARGE")
        return pb.DecodeResponse(records=[{"value": {"schema_id": 1, "json": f"{request.topic} {each.value.decode()}",
                                                     "message_name": request.message_name}}
                                          for each in request.records[:ANSWERED_MAX]])


@pytest.fixture
def registry():
    with serving(stubs.add_SchemaServiceServicer_to_server, script := Registry()) as script.address:
        with almadia.Client(script.address) as script.client:
            yield script


def record(topic, value):
    return almadia.Record(topic, 0, 0, record_pb2.Record(value=value.encode()), 0)


def test_the_rest_is_encoded_with_the_version_of_the_first_answer(registry):
    registry.failures = 1
    assert registry.client.encode("t", map(str, range(12_000))) == [b"%d" % each for each in range(12_000)]
    assert registry.encodes == [("t", "", 0, 10_000), ("t", "", 0, 10_000), ("t", "", 3, 5_000)]


def test_a_mismatch_names_its_position_in_the_whole_list(registry):
    with pytest.raises(almadia.InvalidRequestError) as raised:
        registry.client.encode("t", ["x" * 600_000] * 2 + ["bad"])
    assert (raised.value.metadata["record"], [each[3] for each in registry.encodes]) == ("2", [1, 2])


def test_a_decoded_value_keeps_its_origin(registry):
    [(_, value)] = registry.client.decode([record("t", "1")], message_name="B")
    assert value == almadia.DecodedData(1, "t 1", None, message_name="B")
    registry.client.encode("t", ["x" * 600_000, value._replace(json="x" * 600_000)])
    registry.client.encode("t", [value], version=2)
    assert registry.origins == [(0, ""), (1, "B"), (0, "B")]
    with pytest.raises(TypeError, match="not decoded"):
        registry.client.encode("t", [value._replace(json=None)])


def test_an_answer_without_results_is_an_error(registry):
    with pytest.raises(almadia.AlmadiaError, match="0 results for 1"):
        registry.client.encode("t", ["mute"])


@pytest.mark.parametrize("documents", ['{"id": 7}', {"id": 7}, [{"id": 7}], None])
def test_documents_are_a_list_of_texts(registry, documents):
    with pytest.raises(TypeError, match="json.dumps"):
        registry.client.encode("t", documents)


def test_a_record_that_fits_into_no_request_fails_alone(registry):
    decoded = registry.client.decode([record("t", "x" * (3 << 20))] + [record("t", str(each)) for each in range(12_000)])
    assert decoded[0] == (None, (0, None, "BATCH_TOO_LARGE", None))
    assert [each.value.json for each in decoded[1:]] == [f"t {each}" for each in range(12_000)]


def test_asyncio_decodes_records_of_several_topics_in_their_order(registry):
    async def main():
        async with almadia.aio.Client(registry.address) as client:
            values = await client.encode("t", ["1", "2", "3"])
            return await client.decode([record(topic, value.decode()) for topic, value in zip("aba", values)])

    assert [each.value.json for each in asyncio.run(main())] == ["a 1", "b 2", "a 3"]
