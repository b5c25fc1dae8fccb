// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.codec.text.Documents;
import dev.almadia.codec.text.RecordJson;
import dev.almadia.codec.text.RecordWriter;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.GetLatestRequest;
import dev.almadia.v1.GetLatestResponse;
import dev.almadia.v1.Record;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Serves /v1/topics/TOPIC/latest?key=KEY: the newest record of a key. Steps of the exchange. */
final class LatestRoute {
  static final List<String> PARAMETERS =
      Stream.concat(
              Stream.of("key", "partition", RecordDecoding.PARAMETER),
              DocumentEncoding.PARAMETERS.stream())
          .toList();

  /** The value of the parameter partition that stands for the one of the key's hash. */
  private static final String HASHED = "hashed";

  private LatestRoute() {}

  static void serve(Exchange exchange, Rpcs rpcs, String topic) {
    Request request = exchange.request();
    ByteString key =
        request
            .bytes("key")
            .orElseThrow(
                () -> HttpFailure.invalid("parameter", "key", "is required, as in ?key=apple"));
    Set<String> encoded = DocumentEncoding.partsOf(request);
    if (encoded.contains(DocumentEncoding.VALUE)) {
      throw HttpFailure.invalid(
          "encode", request.text("encode").orElse(""), "must be key here, as in ?encode=key");
    }
    GetLatestRequest.Builder wanted = GetLatestRequest.newBuilder().setTopic(topic);
    if (request.text("partition").filter(HASHED::equals).isPresent()) {
      wanted.setHashedOnly(true);
    } else {
      request.text("partition").map(RecordRoutes::partition).ifPresent(wanted::setPartition);
    }
    RecordDecoding decoding = new RecordDecoding(exchange, rpcs, topic);
    Record.Builder record = Record.newBuilder().setKey(key);
    DocumentEncoding keys = new DocumentEncoding(exchange, rpcs, topic, DocumentEncoding.KEY);
    if (!encoded.isEmpty()) {
      keys.add(record.setKey(DocumentEncoding.asDocument(key)), 0, Documents.NEW);
    }
    keys.encode(() -> find(exchange, rpcs, wanted.setKey(record.getKey()).build(), decoding));
  }

  private static void find(
      Exchange exchange, Rpcs rpcs, GetLatestRequest wanted, RecordDecoding decoding) {
    HttpCall.unary(
        exchange,
        rpcs.get(ConsumerServiceGrpc.getGetLatestMethod().getFullMethodName()),
        wanted.toByteString(),
        response ->
            respond(
                exchange,
                wanted,
                JsonMessages.parse(GetLatestResponse.parser(), response),
                decoding),
        exchange::fail);
  }

  private static void respond(
      Exchange exchange,
      GetLatestRequest wanted,
      GetLatestResponse found,
      RecordDecoding decoding) {
    String topic = wanted.getTopic();
    if (found.getLostRecords() > 0) {
      exchange.headers().set("almadia-lost-records", found.getLostRecords());
    }
    if (!found.hasRecord()) {
      boolean isInOne = wanted.hasPartition() || wanted.getHashedOnly();
      String where = isInOne ? "partition " + found.getPartition() + " of " : "";
      exchange.fail(
          HttpFailure.of(
              BrokerError.of(
                  ErrorReason.ERROR_REASON_VALUE_NOT_FOUND,
                  "The key has no value in " + where + "topic '" + topic + "'",
                  "topic",
                  topic,
                  "partition",
                  found.getPartition())));
      return;
    }
    var source =
        new RecordJson.Source(
            topic,
            found.getPartition(),
            found.getOffset(),
            found.getAppendTimeMs(),
            found.getTransactionId());
    Record record = found.getRecord();
    decoding.decode(
        List.of(record),
        decoded ->
            exchange.respondJson(
                HttpResponseStatus.OK,
                RecordWriter.plain().begin(source, record, 0, decoded.get(0)).endAsText()),
        exchange::fail);
  }
}
