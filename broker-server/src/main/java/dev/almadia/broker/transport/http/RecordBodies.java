// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import static dev.almadia.broker.transport.http.DocumentEncoding.KEY;
import static dev.almadia.broker.transport.http.DocumentEncoding.VALUE;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.transport.grpc.DataMethods;
import dev.almadia.codec.text.BadInputException;
import dev.almadia.codec.text.Documents;
import dev.almadia.codec.text.JsonRecords;
import dev.almadia.codec.text.RecordInput;
import dev.almadia.codec.text.TextReader;
import dev.almadia.v1.DocumentOrigin;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Header;
import dev.almadia.v1.Record;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Makes records of the body and parameters of a POST, and writes them. Steps of the exchange. */
final class RecordBodies {
  /** Archives and UTF-16 have a NUL within so many bytes. */
  private static final int HEAD_BYTES = 16;

  static final List<String> PARAMETERS =
      Stream.concat(
              Stream.of("key", "partition", "header", "format", KeptHeaders.PARAMETER),
              DocumentEncoding.PARAMETERS.stream())
          .toList();

  /** Each record becomes an object and an item of the response, however small it is. */
  private static final int RECORDS_MAX = 50_000;

  /** The objects of one header, whose JSON may have only six bytes. */
  private static final long HEADER_BYTES = 150;

  private static final int HEADERS_COUNTED = 100;

  /**
   * A record of the body.
   *
   * @param line 0 if it is the whole body
   * @param documents which of key and value are JSON to encode, with their origins
   */
  private record Item(
      Record.Builder record,
      @Nullable Integer partition,
      long line,
      Map<String, DocumentOrigin> documents) {}

  private RecordBodies() {}

  static void write(Exchange exchange, Rpcs rpcs, String topic) {
    Rpc produce = rpcs.get(DataMethods.PRODUCE.getFullMethodName());
    Request request = exchange.request();
    String encoding = request.token("content-encoding");
    if (!ContentEncodings.isKnown(encoding)) {
      exchange.headers().set("accept-encoding", "gzip, deflate");
      throw ContentEncodings.unknown(encoding)
          .withStatus(HttpResponseStatus.UNSUPPORTED_MEDIA_TYPE);
    }
    boolean isLines = request.contentType().matches("application/(x-)?(ndjson|jsonl|jsonlines)");
    String format = request.text("format").orElse(isLines ? "records" : "value");
    boolean isMany = !format.equals("value");
    Set<String> encoded = DocumentEncoding.partsOf(request);
    Map<String, DocumentOrigin> ofValues =
        encoded.contains(VALUE) ? Map.of(VALUE, Documents.NEW) : Map.of();
    List<Item> items =
        switch (format) {
          case "value" ->
              List.of(
                  item(
                      ofValues.isEmpty() ? exchange.body() : asUtf8(exchange.body()), 0, ofValues));
          case "values" -> lines(asUtf8(exchange.body()), ofValues);
          case "records" -> parse(exchange.body(), encoded, exchange.requestHeap());
          default ->
              throw HttpFailure.invalid("format", format, "must be value, values or records");
        };
    Integer partition = request.text("partition").map(RecordRoutes::partition).orElse(null);
    DocumentEncoding keys = new DocumentEncoding(exchange, rpcs, topic, KEY);
    DocumentEncoding values = new DocumentEncoding(exchange, rpcs, topic, VALUE);
    boolean encodesKeyParameter = encoded.contains(KEY) && request.bytes("key").isPresent();
    for (Item item : items) {
      if (item.documents().containsKey(KEY) || (encodesKeyParameter && !item.record().hasKey())) {
        keys.add(
            item.record(),
            item.record().hasKey() ? item.line() : 0,
            item.documents().getOrDefault(KEY, Documents.NEW));
      }
      if (item.documents().containsKey(VALUE)) {
        values.add(item.record(), item.line(), item.documents().get(VALUE));
      }
    }
    addParameters(exchange, items, isMany, encodesKeyParameter);
    Runnable store =
        () -> {
          RecordWrite write = new RecordWrite(exchange, produce, topic, isMany);
          for (Item item : items) {
            write.add(
                item.record().build(), item.partition() == null ? partition : item.partition());
          }
          write.sendNext();
        };
    keys.encode(() -> values.encode(store));
  }

  /** The parameters are copied into every record, so the batch may be far larger than the body. */
  private static void addParameters(
      Exchange exchange, List<Item> items, boolean isMany, boolean encodesKey) {
    Request request = exchange.request();
    Optional<ByteString> key =
        request.bytes("key").map(bytes -> encodesKey ? DocumentEncoding.asDocument(bytes) : bytes);
    List<Header> headers = RecordRoutes.headers(request);
    headers.addAll(KeptHeaders.of(request));
    String id = request.header("idempotency-key");
    long bytes = 0;
    for (int i = 0; i < items.size(); i++) {
      Record.Builder record = items.get(i).record().addAllHeaders(headers);
      if (!record.hasKey()) {
        key.ifPresent(record::setKey);
      }
      if (record.getRecordId().isEmpty() && !id.isEmpty()) {
        record.setRecordId(
            ByteString.copyFrom(isMany ? id + "/" + i : id, StandardCharsets.ISO_8859_1));
      }
      bytes += record.build().getSerializedSize();
      exchange.checkBodySize(bytes);
    }
    // The records, and the call that carries them.
    exchange.requestHeap().keep(2 * bytes + (long) items.size() * RecordWrite.RESULT_BYTES);
  }

  private static Item item(ByteString value, long line, Map<String, DocumentOrigin> documents) {
    return new Item(Record.newBuilder().setValue(value), null, line, documents);
  }

  /**
   * Text becomes UTF-8. Other bytes stay, so one odd log line does not cost a shipper its batch. A
   * body that begins as a binary file does, such as gzip without its header, is refused.
   */
  private static ByteString asUtf8(ByteString body) {
    try {
      return ByteString.readFrom(new TextReader(body).asUtf8());
    } catch (BadInputException e) {
      if (body.substring(0, Math.min(body.size(), HEAD_BYTES)).toStringUtf8().contains("\0")) {
        throw malformed(0, e.problem());
      }
      return body;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Makes a value of each line that is not empty. */
  private static List<Item> lines(ByteString body, Map<String, DocumentOrigin> documents) {
    List<Item> items = new ArrayList<>();
    ByteString.ByteIterator bytes = body.iterator();
    for (int at = 0, start = 0, line = 1; at <= body.size(); at++) {
      if (at == body.size() || bytes.nextByte() == '\n') {
        int end = at > start && body.byteAt(at - 1) == '\r' ? at - 1 : at;
        if (end > start) {
          add(items, item(body.substring(start, end), line, documents));
        }
        start = at + 1;
        line++;
      }
    }
    return items;
  }

  private static void add(List<Item> items, Item item) {
    if (items.size() == RECORDS_MAX) {
      throw malformed(0, "it has more than " + RECORDS_MAX + " records; send less at once");
    }
    items.add(item);
  }

  private static HttpFailure malformed(long line, String problem) {
    String subject = line == 0 ? "The body" : "Line " + line + " of the body";
    return HttpFailure.of(
        BrokerError.of(
            ErrorReason.ERROR_REASON_MALFORMED_RECORDS,
            subject
                + " is invalid, so nothing was stored: "
                + problem
                + (line == 0 ? "" : " (with ?format=values, each line is stored as it is)"),
            "detail",
            Failures.oneLine(problem),
            "line",
            line));
  }

  /** Parses the whole body first, so that a bad line stores nothing. */
  private static List<Item> parse(ByteString body, Set<String> documents, HeapUse heap) {
    heap.expectPeak((long) HeapUse.JSON_COPIES * body.size());
    List<Item> items = new ArrayList<>();
    JsonRecords input =
        new JsonRecords(new TextReader(body), "put the event into the field 'value'")
            .withDocuments(documents)
            .onHeaders(HEADERS_COUNTED, () -> heap.keep(HEADERS_COUNTED * HEADER_BYTES));
    try {
      for (RecordInput.Item item = input.next(); item != null; item = input.next()) {
        add(
            items,
            new Item(
                item.record().toBuilder(), item.partition(), item.number(), input.documentsRead()));
      }
      return items;
    } catch (BadInputException e) {
      throw malformed(e.lineNumber(), e.problem());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
