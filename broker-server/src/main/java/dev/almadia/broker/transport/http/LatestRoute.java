// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.codec.text.RecordJson;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.GetLatestRequest;
import dev.almadia.v1.GetLatestResponse;
import io.netty.handler.codec.http.HttpResponseStatus;

/** Serves /v1/topics/TOPIC/latest?key=KEY: the newest record of a key. Steps of the exchange. */
final class LatestRoute {
  private LatestRoute() {}

  static void serve(Exchange exchange, Rpcs rpcs, String topic) {
    Request request = exchange.request();
    GetLatestRequest.Builder wanted =
        GetLatestRequest.newBuilder()
            .setTopic(topic)
            .setKey(
                request
                    .bytes("key")
                    .orElseThrow(
                        () ->
                            HttpFailure.invalid(
                                "parameter", "key", "is required, as in ?key=apple")));
    request.text("partition").map(RecordRoutes::partition).ifPresent(wanted::setPartition);
    HttpCall.unary(
        exchange,
        rpcs.get(ConsumerServiceGrpc.getGetLatestMethod().getFullMethodName()),
        wanted.build().toByteString(),
        response ->
            respond(exchange, topic, JsonMessages.parse(GetLatestResponse.parser(), response)),
        exchange::fail);
  }

  private static void respond(Exchange exchange, String topic, GetLatestResponse found) {
    if (!found.hasRecord()) {
      exchange.fail(
          HttpFailure.of(
              BrokerError.of(
                  ErrorReason.ERROR_REASON_VALUE_NOT_FOUND,
                  "The key has no value in partition "
                      + found.getPartition()
                      + " of topic '"
                      + topic
                      + "'",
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
    exchange.respondJson(
        HttpResponseStatus.OK, RecordJson.of(source, found.getRecord()).toString());
  }
}
