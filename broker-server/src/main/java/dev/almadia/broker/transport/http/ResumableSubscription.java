// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import dev.almadia.broker.core.Errors;
import dev.almadia.broker.transport.grpc.DataMethods;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.v1.Position;
import dev.almadia.v1.ResolveOffsetsRequest;
import dev.almadia.v1.ResolveOffsetsResponse;
import dev.almadia.v1.ResolvedOffset;
import dev.almadia.v1.SubscribeRequest;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Starts a subscription whose client can resume on any broker. Steps of the exchange only.
 *
 * <p>It resolves the start of every partition first. Otherwise a client that starts at the end, and
 * reconnects before it hears of some partition, would skip that partition's newest records.
 */
final class ResumableSubscription {
  /** An event's id names every partition, and must fit into the headers of a request. */
  private static final int EVENT_PARTITIONS_MAX = 256;

  private final Exchange exchange;
  private final Rpcs rpcs;
  private final SubscribeRequest request;

  /** The next offset of each partition, in the order of the request; empty until resolved. */
  private final Map<Integer, Long> starts = new LinkedHashMap<>();

  /** The partitions that were added after the topic's creation. */
  private final Set<Integer> added = new HashSet<>();

  private int partitionCount;
  private boolean isHeldBack;

  ResumableSubscription(Exchange exchange, Rpcs rpcs, SubscribeRequest request) {
    this.exchange = exchange;
    this.rpcs = rpcs;
    this.request = request;
  }

  /**
   * Starts the stream.
   *
   * @param offsets a cursor that overrides the request's start; Last-Event-ID overrides both
   */
  void start(String offsets, Function<Cursor, ResponseStream.Encoder> encoder) {
    Map<Integer, Long> resumed = Cursor.parse("offsets", offsets);
    resumed.putAll(
        Cursor.parse(Cursor.LAST_EVENT_ID, exchange.request().header(Cursor.LAST_EVENT_ID)));
    Consumer<Map<Integer, Long>> subscribe = resolved -> subscribe(resolved, resumed, encoder);
    resolveStarts(resolved -> {
      if (request.getPartitionsCount() > 0 || resolved.keySet().containsAll(resumed.keySet())) {
        subscribe.accept(resolved);
      } else {
        catchUp(Collections.max(resumed.keySet()), () -> resolveStarts(subscribe));
      }
    });
  }

  /** The topic's number of partitions when the start was resolved; 0 before. */
  int partitionCount() {
    return partitionCount;
  }

  /** Whether the range ends early, because a Kafka transaction is open. */
  boolean isHeldBack() {
    return isHeldBack;
  }

  /**
   * A cursor from another broker may name a partition that this one has not heard of. A call that
   * names the partition makes it catch up, or fails with a retryable error.
   */
  private void catchUp(int partition, Runnable next) {
    var lookup =
        ResolveOffsetsRequest.newBuilder().setTopic(request.getTopic()).addPartitions(partition);
    HttpCall.unary(
        exchange,
        rpcs.get(DataMethods.RESOLVE.getFullMethodName()),
        lookup.build().toByteString(),
        response -> next.run(),
        exchange::fail);
  }

  private void subscribe(
      Map<Integer, Long> resolved,
      Map<Integer, Long> resumed,
      Function<Cursor, ResponseStream.Encoder> encoder) {
    starts.putAll(resolved);
    check(starts.keySet(), resumed.keySet());
    starts.putAll(resumed);
    boolean isWhole = request.getPartitionsCount() == 0;
    if (isWhole
        && starts.keySet().stream()
            .allMatch(one -> added.contains(one) || resumed.containsKey(one))) {
      // The cursor is older than the partitions that it lacks: the client has seen nothing
      // there.
      added.forEach(partition -> starts.put(partition, resumed.getOrDefault(partition, 0L)));
    }
    SubscribeRequest.Builder exact =
        request.toBuilder()
            .clearStart()
            .clearStop()
            .setFollowGrowth(isWhole || request.getFollowGrowth())
            .clearPartitions()
            .addAllPartitions(starts.keySet())
            .clearStartOffsets()
            .addAllStartOffsets(starts.values());
    Consumer<Map<Integer, Long>> subscribe =
        stops ->
            ResponseStream.start(
                exchange,
                rpcs.get(DataMethods.SUBSCRIBE.getFullMethodName()),
                exact.addAllStopOffsets(stops.values()).build().toByteString(),
                encoder.apply(new Cursor(starts)));
    if (request.hasStop()) {
      resolve(request.getStop(), exact.getPartitionsList(), subscribe);
    } else {
      subscribe.accept(Map.of());
    }
  }

  private void check(Set<Integer> partitions, Set<Integer> resumed) {
    if (!partitions.containsAll(resumed)) {
      throw HttpFailure.invalid(
          "offsets", "for partitions " + resumed, "must name only partitions that are read");
    }
    if (partitions.size() > EVENT_PARTITIONS_MAX
        && StreamFormat.of(exchange.request()) == StreamFormat.EVENTS) {
      throw HttpFailure.invalid(
          "partitions",
          String.valueOf(partitions.size()),
          "an event stream reads at most "
              + EVENT_PARTITIONS_MAX
              + "; name fewer, or use JSON lines");
    }
  }

  private void resolveStarts(Consumer<Map<Integer, Long>> next) {
    int count = request.getStartOffsetsCount();
    if (count == 0) {
      resolve(request.getStart(), request.getPartitionsList(), next);
      return;
    }
    if (count != request.getPartitionsCount() || request.hasStart()) {
      throw HttpFailure.invalid(
          "start_offsets",
          count + " offsets",
          "must be one per listed partition, with start unset");
    }
    Map<Integer, Long> listed = new LinkedHashMap<>();
    for (int i = 0; i < count; i++) {
      listed.put(request.getPartitions(i), request.getStartOffsets(i));
    }
    next.accept(listed);
  }

  /** Passes on the offsets in the order of the partitions; no partitions means all. */
  private void resolve(
      Position position, List<Integer> partitions, Consumer<Map<Integer, Long>> next) {
    // For an offset, only the partitions are needed. Subscribe checks its range.
    var lookup =
        ResolveOffsetsRequest.newBuilder()
            .setTopic(request.getTopic())
            .addAllPartitions(partitions)
            .setPosition(position.hasOffset() ? Position.getDefaultInstance() : position);
    HttpCall.unary(
        exchange,
        rpcs.get(DataMethods.RESOLVE.getFullMethodName()),
        lookup.build().toByteString(),
        response -> {
          Map<Integer, Long> offsets = new LinkedHashMap<>();
          var resolved = JsonMessages.parse(ResolveOffsetsResponse.parser(), response);
          partitionCount = resolved.getPartitions();
          for (ResolvedOffset found : resolved.getOffsetsList()) {
            if (found.hasFailure()) {
              throw HttpFailure.of(Statuses.errorOf(found.getFailure()));
            }
            if (found.getAdded()) {
              added.add(found.getPartition());
            }
            isHeldBack |=
                found.getOffset() == found.getHighWatermark()
                    && found.getLogEndOffset() > found.getHighWatermark();
            long start = starts.getOrDefault(found.getPartition(), 0L);
            if (position.hasLatest() && start > found.getOffset()) {
              // Subscribe would see an empty range, and a client with a wrong offset would never
              // learn it.
              throw HttpFailure.of(
                  Errors.offsetOutOfRange(
                      request.getTopic(),
                      found.getPartition(),
                      start,
                      found.getLogStartOffset(),
                      found.getHighWatermark()));
            }
            offsets.put(
                found.getPartition(),
                position.hasOffset() ? position.getOffset() : found.getOffset());
          }
          next.accept(offsets);
        },
        exchange::fail);
  }
}
