// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.mirror;

import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.mirror.MirrorSource;
import dev.almadia.broker.mirror.core.SourcePartition;
import dev.almadia.broker.partition.core.mirror.Fetched;
import dev.almadia.broker.partition.core.mirror.SourceRange;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.transport.core.ByteSlice;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.ListOffsetsResponse;
import org.jspecify.annotations.Nullable;

/**
 * Reads the records and ranges of a source's partitions. Any thread.
 *
 * <p>Beyond a quota, Kafka answers without partitions, and Almadia with the records. Both name a
 * pause (KIP-219), which the connection keeps.
 */
final class SourceReads {
  /** Later versions name topics by their ids. */
  private static final short FETCH_BY_NAME_VERSION = 12;

  /** A partition gets a part of a large answer, so that several commit beside each other. */
  private static final int PARTITION_BYTES_MAX = 2 << 20;

  /** Answers shrink until a quota's pauses are this short, so that the partitions take turns. */
  private static final long PAUSE_MS_MAX = 5_000;

  private static final int QUOTA_BYTES_MIN = 16 << 10;

  /**
   * Kafka drops a whole answer that passes the quota, so large ones leave much of it unused. Still
   * smaller ones would waste a quota of requests.
   */
  private static final int AFTER_EMPTY_BYTES = 256 << 10;

  /** Each answer without a long pause lets the next one grow by this part. */
  private static final int GROWTH_DIVISOR = 32;

  /** An empty answer is asked for again this long. Kafka measures a quota over 11 s. */
  private static final long REPEAT_NANOS = TimeUnit.SECONDS.toNanos(15);

  private final SourceCalls calls;

  // Set by the client's thread with each answer.
  private volatile long quotaBytes = Integer.MAX_VALUE;

  SourceReads(SourceCalls calls) {
    this.calls = calls;
  }

  CompletableFuture<List<Fetched>> fetch(List<MirrorSource.Read> reads, int bytesMax, int waitMs) {
    return fetch(reads, bytesMax, waitMs, System.nanoTime() + REPEAT_NANOS);
  }

  private CompletableFuture<List<Fetched>> fetch(
      List<MirrorSource.Read> reads, int bytesMax, int waitMs, long untilNanos) {
    int bytes = (int) Math.min(bytesMax, quotaBytes);
    return calls
        .fetch(reads.get(0).partition().leader(), waitMs > 0, requestOf(reads, bytes, waitMs))
        .thenCompose(reply -> {
          FetchResponseData answer = ((FetchResponse) reply.response()).data();
          int pauseMs = answer.throttleTimeMs();
          boolean isEmptied =
              pauseMs > 0 && answer.responses().isEmpty() && answer.errorCode() == 0;
          fitToQuota(bytes, pauseMs, isEmptied);
          if (!isEmptied) {
            return resultsOf(reads, answer, reply.connection());
          }
          if (System.nanoTime() - untilNanos < 0) {
            return fetch(reads, bytesMax, waitMs, untilNanos);
          }
          Fetched throttled =
              new Fetched.Failed(
                  MirrorCode.SOURCE_THROTTLED.note(
                      "a quota of the source holds the records back; if that lasts, raise it"));
          return CompletableFuture.completedFuture(Collections.nCopies(reads.size(), throttled));
        });
  }

  private void fitToQuota(long askedBytes, int pauseMs, boolean isEmptied) {
    if (isEmptied && askedBytes > AFTER_EMPTY_BYTES) {
      quotaBytes = AFTER_EMPTY_BYTES;
    } else if (pauseMs > PAUSE_MS_MAX) {
      quotaBytes = Math.max(QUOTA_BYTES_MIN, askedBytes * PAUSE_MS_MAX / pauseMs);
    } else if (!isEmptied && askedBytes == quotaBytes) {
      quotaBytes = askedBytes + askedBytes / GROWTH_DIVISOR;
    }
  }

  private static Uuid idOf(SourcePartition partition) {
    return partition.topicId().isEmpty() ? Uuid.ZERO_UUID : Uuid.fromString(partition.topicId());
  }

  private static FetchRequest.Builder requestOf(
      List<MirrorSource.Read> reads, int bytesMax, int waitMs) {
    Map<TopicPartition, FetchRequest.PartitionData> wanted = new LinkedHashMap<>();
    for (MirrorSource.Read read : reads) {
      SourcePartition partition = read.partition();
      wanted.put(
          keyOf(partition),
          new FetchRequest.PartitionData(
              idOf(partition),
              read.offset(),
              -1,
              Math.min(bytesMax, PARTITION_BYTES_MAX),
              Optional.of(partition.leaderEpoch()).filter(epoch -> epoch >= 0)));
    }
    short version =
        reads.stream().anyMatch(read -> read.partition().topicId().isEmpty())
            ? FETCH_BY_NAME_VERSION
            : ApiKeys.FETCH.latestVersion(false);
    return FetchRequest.Builder.forConsumer(version, waitMs, 1, wanted)
        .isolationLevel(IsolationLevel.READ_COMMITTED)
        .setMaxBytes(bytesMax);
  }

  private CompletableFuture<List<Fetched>> resultsOf(
      List<MirrorSource.Read> reads, FetchResponseData answer, long connection) {
    Map<Uuid, String> names = new HashMap<>();
    reads.forEach(read -> names.put(idOf(read.partition()), read.partition().topic()));
    Map<TopicPartition, FetchResponseData.PartitionData> answers = new HashMap<>();
    for (var topic : answer.responses()) {
      String name =
          topic.topic().isEmpty() ? names.getOrDefault(topic.topicId(), "") : topic.topic();
      topic
          .partitions()
          .forEach(data -> answers.put(new TopicPartition(name, data.partitionIndex()), data));
    }
    Function<SourcePartition, FetchResponseData.PartitionData> dataOf =
        partition ->
            Objects.requireNonNullElseGet(
                answers.get(keyOf(partition)),
                () ->
                    FetchResponse.partitionResponse(
                        partition.number(), Errors.UNKNOWN_SERVER_ERROR));
    List<SourcePartition> partitions = reads.stream().map(MirrorSource.Read::partition).toList();
    // Such a refusal does not say on which side the offset lies.
    return ranges(
            partitions.stream()
                .filter(partition ->
                    dataOf.apply(partition).errorCode() == Errors.OFFSET_OUT_OF_RANGE.code())
                .toList())
        .thenApply(ranges ->
            partitions.stream()
                .map(partition ->
                    fetched(
                        dataOf.apply(partition),
                        ranges.get(partition),
                        connection + "/" + partition.leaderEpoch()))
                .toList());
  }

  private static Fetched fetched(
      FetchResponseData.PartitionData data, @Nullable SourceRange outside, String session) {
    if (outside != null) {
      return new Fetched.OutOfRange(outside);
    }
    Errors error = Errors.forCode(data.errorCode());
    if (error != Errors.NONE) {
      return new Fetched.Failed(
          error == Errors.TOPIC_AUTHORIZATION_FAILED
              ? MirrorCode.SOURCE_REFUSED.note(
                  "the mirror needs the permission Read on the source's topic")
              : MirrorCode.SOURCE_UNREACHABLE.note("the source answers " + error.name()));
    }
    ByteBuffer bytes = ((MemoryRecords) FetchResponse.recordsOrFail(data)).buffer();
    List<Fetched.Aborted> aborted =
        data.abortedTransactions() == null
            ? List.of()
            : data.abortedTransactions().stream()
                .map(one -> new Fetched.Aborted(one.producerId(), one.firstOffset()))
                .toList();
    return new Fetched.Records(
        new SourceRange(data.logStartOffset(), data.lastStableOffset(), data.highWatermark()),
        new ByteSlice(bytes.array(), bytes.arrayOffset() + bytes.position(), bytes.remaining()),
        aborted,
        session);
  }

  CompletableFuture<Map<SourcePartition, SourceRange>> ranges(List<SourcePartition> partitions) {
    Map<SourcePartition, SourceRange> ranges = new ConcurrentHashMap<>();
    List<CompletableFuture<Void>> all = new ArrayList<>();
    for (List<SourcePartition> led :
        partitions.stream().collect(Collectors.groupingBy(SourcePartition::leader)).values()) {
      // In this order, no offset can overtake the next one.
      all.add(
          offsets(led, ListOffsetsRequest.EARLIEST_TIMESTAMP, IsolationLevel.READ_UNCOMMITTED)
              .thenCompose(starts ->
                  offsets(led, ListOffsetsRequest.LATEST_TIMESTAMP, IsolationLevel.READ_COMMITTED)
                      .thenCompose(stableEnds ->
                          offsets(
                                  led,
                                  ListOffsetsRequest.LATEST_TIMESTAMP,
                                  IsolationLevel.READ_UNCOMMITTED)
                              .thenAccept(ends -> {
                                for (SourcePartition partition : led) {
                                  TopicPartition key = keyOf(partition);
                                  if (starts.containsKey(key)
                                      && stableEnds.containsKey(key)
                                      && ends.containsKey(key)) {
                                    ranges.put(
                                        partition,
                                        new SourceRange(
                                            starts.get(key), stableEnds.get(key), ends.get(key)));
                                  }
                                }
                              }))));
    }
    return Async.all(all).handle((done, someLeaderFailed) -> ranges);
  }

  private CompletableFuture<Map<TopicPartition, Long>> offsets(
      List<SourcePartition> led, long time, IsolationLevel level) {
    Map<String, ListOffsetsTopic> topics = new LinkedHashMap<>();
    for (SourcePartition partition : led) {
      topics
          .computeIfAbsent(partition.topic(), name -> new ListOffsetsTopic().setName(name))
          .partitions()
          .add(
              new ListOffsetsPartition()
                  .setPartitionIndex(partition.number())
                  .setCurrentLeaderEpoch(partition.leaderEpoch())
                  .setTimestamp(time));
    }
    var request =
        ListOffsetsRequest.Builder.forConsumer(true, level)
            .setTargetTimes(List.copyOf(topics.values()))
            .setTimeoutMs(SourceNetwork.REQUEST_MS);
    return calls
        .call(led.get(0).leader(), request, ListOffsetsResponse.class)
        .thenApply(response -> {
          Map<TopicPartition, Long> offsets = new HashMap<>();
          for (var topic : response.topics()) {
            topic.partitions().stream()
                .filter(one -> one.errorCode() == 0 && one.offset() >= 0)
                .forEach(one ->
                    offsets.put(
                        new TopicPartition(topic.name(), one.partitionIndex()), one.offset()));
          }
          return offsets;
        });
  }

  private static TopicPartition keyOf(SourcePartition partition) {
    return new TopicPartition(partition.topic(), partition.number());
  }
}
