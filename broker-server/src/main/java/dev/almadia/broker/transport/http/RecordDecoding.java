// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import dev.almadia.v1.DecodeRequest;
import dev.almadia.v1.DecodeResponse;
import dev.almadia.v1.DecodedRecord;
import dev.almadia.v1.Record;
import dev.almadia.v1.SchemaServiceGrpc;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;

/** Decodes the records of a read by their schemas, if it has ?decode. Steps of the exchange. */
final class RecordDecoding {
  static final String PARAMETER = "decode";

  private final Exchange exchange;
  private final Rpcs rpcs;
  private final DecodeRequest.Builder call;
  private final boolean isWanted;
  private int heldBytes;

  RecordDecoding(Exchange exchange, Rpcs rpcs, String topic) {
    this(exchange, rpcs, topic, false);
  }

  /** A search takes the parameter message even without ?decode. */
  RecordDecoding(Exchange exchange, Rpcs rpcs, String topic, boolean isSearch) {
    this.exchange = exchange;
    this.rpcs = rpcs;
    isWanted = exchange.request().flag(PARAMETER, false);
    call = DecodeRequest.newBuilder().setTopic(topic);
    exchange.request().text("message").ifPresent(call::setMessageName);
    if (call.hasMessageName()
        && !isWanted
        && !isSearch
        && exchange.request().text("encode").isEmpty()) {
      throw HttpFailure.invalid("parameter", "message", "needs the parameter decode");
    }
  }

  boolean isWanted() {
    return isWanted;
  }

  /** Counts results that wait for a slow reader, until {@link #release}; or throws THROTTLED. */
  void hold(List<DecodedRecord> results) {
    int bytes = results.stream().mapToInt(DecodedRecord::getSerializedSize).sum();
    exchange.responseHeap().keep(bytes);
    heldBytes += bytes;
  }

  void release() {
    exchange.responseHeap().release(heldBytes);
    heldBytes = 0;
  }

  /**
   * Passes on a result for each of the first records: for at least one, and for about 3 MiB of JSON
   * at most. Without ?decode, it passes on empty results for all, at once.
   */
  void decode(
      List<Record> records, Consumer<List<DecodedRecord>> next, Consumer<HttpFailure> onFailure) {
    if (!isWanted || records.isEmpty()) {
      next.accept(Collections.nCopies(records.size(), DecodedRecord.getDefaultInstance()));
      return;
    }
    HttpCall.unary(
        exchange,
        rpcs.get(SchemaServiceGrpc.getDecodeMethod().getFullMethodName()),
        call.clone().addAllRecords(records).build().toByteString(),
        response ->
            next.accept(JsonMessages.parse(DecodeResponse.parser(), response).getRecordsList()),
        onFailure);
  }
}
