// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import com.google.common.collect.Lists;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.CodedOutputStream;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.metadata.core.topics.TopicConfigs;
import dev.almadia.broker.security.quota.Pace;
import dev.almadia.broker.transport.grpc.GrpcServers;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProduceResponse;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordSet;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpStatusClass;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Stores the records of one request, and reports the result of each. Steps of the exchange only.
 *
 * <p>Records without a partition form one Produce call, and those of each named partition another.
 * A call that is refused as too large is split. The calls run one after the other, and the first
 * failure stops them.
 */
final class RecordWrite {
  /** Approximate memory for one record's objects and result. */
  static final int RESULT_BYTES = 200;

  /** A body that is partly stored waits for room, because its sender cannot safely repeat it. */
  private static final int RETRIES_MAX = 50;

  private static final long RETRY_MS = 100;

  private static final String NOT_APPLIED = "{\"outcome\":\"NOT_APPLIED\"}";
  private static final String UNKNOWN = "{\"outcome\":\"UNKNOWN\"}";

  /** One call, with the place of each of its records in the request. */
  private record Batch(@Nullable Integer partition, List<Integer> indexes) {}

  private final Exchange exchange;
  private final Rpc produce;
  private final String topic;
  private final boolean isMany;
  private final List<Record> records = new ArrayList<>();
  private final Map<@Nullable Integer, Batch> byPartition = new HashMap<>();
  private final Deque<Batch> unsent = new ArrayDeque<>();

  /** The JSON of each record's result. */
  private final List<String> results = new ArrayList<>();

  private int storedCount;
  private int retries;

  /** What the quota had charged before the current call. */
  private long chargedBytes;

  /** Where the broker has put records without key and partition. The rest follow them, in order. */
  private @Nullable Integer chosenPartition;

  RecordWrite(Exchange exchange, Rpc produce, String topic, boolean isMany) {
    this.exchange = exchange;
    this.produce = produce;
    this.topic = topic;
    this.isMany = isMany;
  }

  void add(Record record, @Nullable Integer partition) {
    Batch batch =
        byPartition.computeIfAbsent(partition, named -> new Batch(named, new ArrayList<>()));
    if (batch.indexes().isEmpty()) {
      unsent.add(batch);
    }
    batch.indexes().add(records.size());
    records.add(record);
    results.add(NOT_APPLIED);
  }

  /** Sends the next batch, or the response if none is left. */
  void sendNext() {
    Batch batch = unsent.poll();
    if (batch == null) {
      exchange.respondJson(
          HttpResponseStatus.OK, isMany ? "{\"records\":" + resultList() + "}" : results.get(0));
      return;
    }
    // The response names each record's outcome, so it needs the results of a partial failure.
    ProduceRequest.Builder request =
        ProduceRequest.newBuilder().setTopic(topic).setRequireAllParts(false);
    batch
        .indexes()
        .forEach(
            index -> request.getBatchBuilder().getRecordsBuilder().addRecords(records.get(index)));
    Integer partition = isUnplaced(batch) ? chosenPartition : batch.partition();
    if (partition != null) {
      request.setPartition(partition);
    }
    chargedBytes = exchange.writePace().map(Pace::chargedAmount).orElse(0L);
    HttpCall.unary(
        exchange,
        produce,
        request.build().toByteString(),
        response -> onResponse(batch, JsonMessages.parse(ProduceResponse.parser(), response)),
        failure -> onFailure(batch, failure));
  }

  private boolean isUnplaced(Batch batch) {
    return batch.partition() == null
        && batch.indexes().stream().noneMatch(index -> records.get(index).hasKey());
  }

  private void onFailure(Batch batch, HttpFailure failure) {
    BrokerError error = failure.error();
    if (error == null || !Statuses.isNotApplied(error)) {
      batch.indexes().forEach(index -> results.set(index, UNKNOWN));
    }
    if (error != null
        && error.reason() == ErrorReason.ERROR_REASON_THROTTLED
        && Statuses.isNotApplied(error)
        && storedCount > 0
        && retries++ < RETRIES_MAX) {
      putBack(List.of(batch));
      var _ =
          exchange
              .connection()
              .timers()
              .schedule(() -> exchange.execute(this::sendNext), RETRY_MS, TimeUnit.MILLISECONDS);
      return;
    }
    if (error == null || error.reason() != ErrorReason.ERROR_REASON_BATCH_TOO_LARGE) {
      fail(failure);
      return;
    }
    long limit =
        Math.min(
            TopicConfigs.MAX_BATCH_BYTES_MAX,
            Long.parseLong(error.metadata().getOrDefault("limit", "0")));
    int largest =
        IntStream.range(0, records.size())
            .boxed()
            .max(Comparator.comparingInt(this::bytesOf))
            .orElseThrow();
    List<Batch> parts = split(batch, limit);
    if (bytesOf(largest) <= limit && parts.size() > 1) {
      putBack(parts);
      sendNext();
    } else {
      HttpFailure cause = isMany ? tooLarge(largest, limit, error) : failure;
      fail(
          bytesOf(largest) > GrpcServers.PUBLIC_MESSAGE_BYTES_MAX
              ? cause.withStatus(HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE)
              : cause);
    }
  }

  /** Queues the records of a refused call again. They count once against the quota. */
  private void putBack(List<Batch> parts) {
    exchange.writePace().ifPresent(pace -> pace.refundTo(chargedBytes));
    Lists.reverse(parts).forEach(unsent::addFirst);
  }

  private HttpFailure tooLarge(int index, long limit, BrokerError refusal) {
    return HttpFailure.of(
        BrokerError.of(
            refusal.reason(),
            "Record "
                + (index + 1)
                + " of the body has "
                + bytesOf(index)
                + " bytes, and a batch may have "
                + limit,
            "size",
            bytesOf(index),
            "limit",
            limit,
            "setting",
            refusal.metadata().getOrDefault("setting", "")));
  }

  /** The bytes that a record adds to a batch. */
  private int bytesOf(int index) {
    return CodedOutputStream.computeMessageSize(RecordSet.RECORDS_FIELD_NUMBER, records.get(index));
  }

  private List<Batch> split(Batch whole, long bytesMax) {
    List<Batch> parts = new ArrayList<>();
    long bytes = 0;
    for (int index : whole.indexes()) {
      bytes += bytesOf(index);
      if (parts.isEmpty() || bytes > bytesMax) {
        parts.add(new Batch(whole.partition(), new ArrayList<>()));
        bytes = bytesOf(index);
      }
      parts.get(parts.size() - 1).indexes().add(index);
    }
    return parts;
  }

  private void onResponse(Batch batch, ProduceResponse response) {
    List<Integer> indexes = batch.indexes();
    HttpFailure failure = null;
    for (PartitionResult result : response.getResultsList()) {
      boolean coversAll = result.getRecordIndexesCount() == 0;
      int count = coversAll ? indexes.size() : result.getRecordIndexesCount();
      for (int i = 0; i < count; i++) {
        results.set(indexes.get(coversAll ? i : result.getRecordIndexes(i)), describe(result, i));
      }
      if (!result.hasFailure()) {
        storedCount += count;
      } else if (failure == null) {
        failure = HttpFailure.of(Statuses.errorOf(result.getFailure()));
      }
      if (coversAll && isUnplaced(batch)) {
        chosenPartition = result.getPartition();
      }
    }
    if (failure == null) {
      sendNext();
    } else {
      fail(failure);
    }
  }

  private static String describe(PartitionResult result, int index) {
    JsonObject json = new JsonObject();
    json.addProperty("partition", result.getPartition());
    if (result.getRecordOffsetsCount() > 0) {
      json.addProperty("offset", result.getRecordOffsets(index));
    } else if (!result.hasFailure() && result.getFirstOffset() >= 0) {
      json.addProperty("offset", result.getFirstOffset() + index);
    }
    json.addProperty("outcome", result.getOutcome().name().replace("WRITE_OUTCOME_", ""));
    return json.toString();
  }

  private void fail(HttpFailure cause) {
    if (storedCount == 0) {
      exchange.fail(cause);
      return;
    }
    // The cause may say NOT_APPLIED, and a client would then store the other records twice.
    HttpFailure partial =
        HttpFailure.of(
            BrokerError.of(
                ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN,
                "Only "
                    + storedCount
                    + " of "
                    + results.size()
                    + " records are confirmed: "
                    + cause.getMessage(),
                "topic",
                topic));
    JsonObject json = partial.toJson();
    json.add("records", JsonParser.parseString(resultList()));
    // Senders repeat a request after a 5xx, and would store its first records again and again.
    boolean isFinal =
        cause.status().codeClass() == HttpStatusClass.CLIENT_ERROR && !cause.isTransient();
    exchange.respondJson(isFinal ? cause.status() : partial.status(), json.toString());
  }

  private String resultList() {
    return "[" + String.join(",", results) + "]";
  }
}
