// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.codec.text.Documents;
import dev.almadia.codec.text.RecordJson;
import dev.almadia.v1.DocumentOrigin;
import dev.almadia.v1.EncodeRequest;
import dev.almadia.v1.EncodeResponse;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Record;
import dev.almadia.v1.SchemaServiceGrpc;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * Encodes the JSON keys or values of a request by their schema, for ?encode. Steps of the exchange.
 * All are encoded before any is stored, and a version that is registered meanwhile is not used.
 */
final class DocumentEncoding {
  static final String KEY = "key";
  static final String VALUE = "value";
  static final List<String> PARAMETERS =
      List.of("encode", "subject", "version", "key-version", "message");

  // The bounds of one Encode call. It answers with about 3 MiB, and the rest is sent again.
  private static final int CALL_DOCUMENTS = 10_000;
  private static final int CALL_BYTES = 1 << 20;

  /** The line is 0 if the document is not from a line of the body. */
  private record Document(Record.Builder record, long line, DocumentOrigin origin) {}

  private final Exchange exchange;
  private final Rpcs rpcs;
  private final boolean isKey;
  private final boolean isVersionNamed;
  private final EncodeRequest.Builder schema;
  private final List<Document> documents = new ArrayList<>();
  private int encodedCount;
  private long encodedBytes;

  /** The parameters name the schema of the values, or of the keys if only those are encoded. */
  DocumentEncoding(Exchange exchange, Rpcs rpcs, String topic, String part) {
    this.exchange = exchange;
    this.rpcs = rpcs;
    isKey = part.equals(KEY);
    schema = EncodeRequest.newBuilder().setTopic(topic).setIsKey(isKey);
    Request request = exchange.request();
    boolean isMain = !isKey || !partsOf(request).contains(VALUE);
    if (isMain) {
      request.text("subject").ifPresent(schema::setSubject);
      request.text("message").ifPresent(schema::setMessageName);
    }
    String name =
        !isMain || (isKey && request.text("key-version").isPresent()) ? "key-version" : "version";
    isVersionNamed = request.text(name).isPresent();
    request
        .text(name)
        .filter(text -> !text.equals("latest"))
        .map(text -> (int) Request.number(name, text, 1, Integer.MAX_VALUE))
        .ifPresent(schema::setVersion);
  }

  /** What a request wants encoded: {@link #KEY}, {@link #VALUE}, both or nothing. */
  static Set<String> partsOf(Request request) {
    String text = request.text("encode").orElse("false");
    Set<String> parts =
        switch (text.toLowerCase(Locale.ROOT)) {
          case "false", "0" -> Set.of();
          case "", "true", "1", VALUE -> Set.of(VALUE);
          case KEY -> Set.of(KEY);
          case "key,value", "value,key" -> Set.of(KEY, VALUE);
          default -> throw HttpFailure.invalid("encode", text, "must be value, key or key,value");
        };
    for (String name : PARAMETERS.subList(1, PARAMETERS.size())) {
      boolean isForDecode = name.equals("message") && request.flag(RecordDecoding.PARAMETER, false);
      if (parts.isEmpty() && !isForDecode && request.text(name).isPresent()) {
        throw HttpFailure.invalid("parameter", name, "needs the parameter encode");
      }
    }
    return parts;
  }

  /** A key in a URL is mostly a bare word. What is no JSON counts as a string. */
  static ByteString asDocument(ByteString key) {
    return RecordJson.utf8(key)
        .filter(text -> text.isBlank() || RecordJson.strict(text) == null)
        .map(text -> ByteString.copyFromUtf8(new JsonPrimitive(text).toString()))
        .orElse(key);
  }

  /** The record's key or value will be replaced by its encoding. */
  void add(Record.Builder record, long line, DocumentOrigin origin) {
    documents.add(new Document(record, line, origin));
  }

  /** Encodes all that was added. Then it runs the next step, unless it has failed the request. */
  void encode(Runnable next) {
    if (encodedCount == documents.size()) {
      next.run();
      return;
    }
    EncodeRequest.Builder call = schema.clone();
    long bytes = 0;
    for (Document document : documents.subList(encodedCount, documents.size())) {
      ByteString json = isKey ? document.record().getKey() : document.record().getValue();
      bytes += json.size() + document.origin().getSerializedSize();
      if (call.getJsonCount() == CALL_DOCUMENTS
          || (call.getJsonCount() > 0 && bytes > CALL_BYTES)) {
        break;
      }
      if (!json.isValidUtf8()) {
        throw HttpFailure.invalid(
            isKey ? KEY : VALUE,
            document.line() == 0 ? json.size() + " bytes" : "in line " + document.line(),
            "must be JSON in UTF-8, because of the parameter encode");
      }
      Documents.add(call, json, document.origin(), isVersionNamed);
    }
    HttpCall.unary(
        exchange,
        rpcs.get(SchemaServiceGrpc.getEncodeMethod().getFullMethodName()),
        call.build().toByteString(),
        response -> {
          store(JsonMessages.parse(EncodeResponse.parser(), response));
          encode(next);
        },
        failure -> exchange.fail(located(failure)));
  }

  private void store(EncodeResponse response) {
    schema.setVersion(response.getVersion());
    encodedBytes += response.getSerializedSize();
    exchange.checkBodySize(encodedBytes);
    exchange.requestHeap().keep(response.getSerializedSize());
    for (ByteString data : response.getDataList()) {
      Document document = documents.get(encodedCount++);
      Documents.store(document.record(), isKey, data, document.origin());
    }
  }

  /** Encode counts the documents of its call, and the sender knows only its lines. */
  private HttpFailure located(HttpFailure failure) {
    BrokerError error = failure.error();
    if (error == null || error.reason() != ErrorReason.ERROR_REASON_SCHEMA_MISMATCH) {
      return failure;
    }
    int index = encodedCount + Integer.parseInt(error.metadata().getOrDefault("record", "0"));
    long line = documents.get(index).line();
    if (line == 0) {
      return failure;
    }
    BrokerError located =
        BrokerError.of(
            error.reason(),
            "Line " + line + " of the body is invalid, so nothing was stored: " + error.message(),
            "line",
            line);
    for (String name : List.of("part", "path", "subject", "version", "schema_id")) {
      String value = error.metadata().get(name);
      located = value == null ? located : located.with(name, value);
    }
    return HttpFailure.of(located);
  }
}
