// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import com.google.common.collect.Lists;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.DataMethods;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.OpaqueFetchPartitionsResponse;
import dev.almadia.internal.v1.OpaqueFetchResponse;
import dev.almadia.v1.FetchPartitionsRequest;
import dev.almadia.v1.FetchRequest;
import io.grpc.Context;
import io.grpc.Deadline;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;

/**
 * Sends the long polls that one stream forwards to the same leader in one FetchPartitions. The
 * leader checks the client's rights again, as it does for a forwarded Fetch. Any thread.
 *
 * <p>A shared poll only ever returns records. A partition that is idle, or whose read fails, gets a
 * Fetch of its own, which knows the errors and costs nothing while it waits.
 */
public final class SharedPolls {
  /** The longest wait of a call. */
  private static final int WAIT_MS = 250;

  private static final int POLLS_MAX = 256;

  /** One slow read holds back the other partitions of its call for at most so long. */
  private static final int DEADLINE_MS = 2_000;

  /** After a failed call, polls go alone for so long. */
  private static final int PAUSE_MS = 10_000;

  private static final OpaqueFetchResponse NO_RECORDS = OpaqueFetchResponse.getDefaultInstance();

  /**
   * The thresholds of sharing.
   *
   * @param partitionsMin a smaller stream has few polls at once, so gathering would only delay them
   * @param pollsMin fewer polls for one leader each get a Fetch of their own
   * @param gatherMs time for the stream to send what a call has returned, and to poll again
   * @param idleMs a partition that has no records for so long is idle
   * @param responseBytes no further partition is read once a response has this size
   */
  public record Limits(
      int partitionsMin, int pollsMin, int gatherMs, int idleMs, int responseBytes) {
    public static final Limits DEFAULT = new Limits(32, 2, 1, WAIT_MS, 1 << 20);
  }

  private record Poll(
      FetchRequest fetch,
      long topicId,
      Deadline idleAt,
      CompletableFuture<OpaqueFetchResponse> read) {}

  private final BrokerContext broker;
  private final Forwarder forwarder;
  private final Limits limits;
  private final Caller caller;
  private final IntSupplier partitionCount;

  // By broker id. Guarded by this.
  private final Map<Integer, List<Poll>> gathered = new HashMap<>();
  private final Map<Integer, Deadline> pausedUntil = new HashMap<>();

  public SharedPolls(PartitionReads reads, Caller caller, IntSupplier partitionCount) {
    this.broker = reads.leaders().broker();
    this.forwarder = reads.leaders().forwarder();
    this.limits = reads.sharedPollLimits();
    this.caller = caller;
    this.partitionCount = partitionCount;
  }

  /** Whether a poll with this wait gains from sharing. Stream executor only. */
  boolean isWorthwhile(int waitMs) {
    return waitMs >= limits.idleMs() && partitionCount.getAsInt() >= limits.partitionsMin();
  }

  /**
   * Never fails. After a response without batches, the caller fetches alone.
   *
   * @param fetch from an offset, without a filter or an end. The response may exceed its limit of
   *     records
   */
  CompletableFuture<OpaqueFetchResponse> poll(
      int brokerId, FetchRequest fetch, long topicId, Context context) {
    Poll poll =
        new Poll(fetch, topicId, broker.deadlineAfter(limits.idleMs()), new CompletableFuture<>());
    context.addListener(ended -> poll.read().complete(NO_RECORDS), Runnable::run);
    gather(brokerId, poll);
    return poll.read();
  }

  private void gather(int brokerId, Poll poll) {
    if (poll.read().isDone() || poll.idleAt().isExpired() || !maybeAdd(brokerId, poll)) {
      poll.read().complete(NO_RECORDS);
    }
  }

  private synchronized boolean maybeAdd(int brokerId, Poll poll) {
    Deadline paused = pausedUntil.get(brokerId);
    if (paused != null && !paused.isExpired()) {
      return false;
    }
    List<Poll> polls = gathered.computeIfAbsent(brokerId, id -> new ArrayList<>());
    if (polls.isEmpty()) {
      Async.schedule(
          broker,
          () -> Lists.partition(take(brokerId), POLLS_MAX).forEach(some -> send(brokerId, some)),
          limits.gatherMs());
    }
    return polls.add(poll);
  }

  private synchronized List<Poll> take(int brokerId) {
    return Objects.requireNonNull(gathered.remove(brokerId));
  }

  private synchronized void pause(int brokerId) {
    pausedUntil.put(brokerId, broker.deadlineAfter(PAUSE_MS));
  }

  private void send(int brokerId, List<Poll> polls) {
    if (polls.size() < limits.pollsMin()) {
      polls.forEach(poll -> poll.read().complete(NO_RECORDS));
      return;
    }
    Async.whenDone(
        forwarder.unary(
            Forwarder.Destination.of(brokerId).onBehalfOf(caller),
            DataMethods.FETCH_PARTITIONS,
            requestOf(polls),
            Forwarder.Effect.READ,
            broker.deadlineAfter(DEADLINE_MS)),
        response -> onResponse(brokerId, polls, response),
        error -> {
          pause(brokerId);
          polls.forEach(poll -> poll.read().complete(NO_RECORDS));
        });
  }

  /** All polls of a stream accept the same codecs. */
  private FetchPartitionsRequest requestOf(List<Poll> polls) {
    var request =
        FetchPartitionsRequest.newBuilder()
            .setMaxBytes(limits.responseBytes())
            .setMaxWaitMs(WAIT_MS)
            .addAllAcceptCodecsValue(polls.getFirst().fetch().getAcceptCodecsValueList());
    for (Poll poll : polls) {
      request
          .addPartitionsBuilder()
          .setTopic(poll.fetch().getTopic())
          .setTopicId(poll.topicId())
          .setPartition(poll.fetch().getPartition())
          .setOffset(poll.fetch().getPosition().getOffset())
          .setMaxBytes(poll.fetch().getMaxBytes());
    }
    return request.build();
  }

  /** The unread polls come first in the next call, so a full response starves none. */
  private void onResponse(int brokerId, List<Poll> polls, OpaqueFetchPartitionsResponse answer) {
    // The response of a read that has failed is empty.
    Map<Integer, OpaqueFetchResponse> reads = new TreeMap<>();
    answer.getPartitionsList().forEach(read -> reads.put(read.getIndex(), read.getResponse()));
    for (int index = 0; index < polls.size(); index++) {
      if (!reads.containsKey(index)) {
        gather(brokerId, polls.get(index));
      }
    }
    reads.forEach((index, response) -> polls.get(index).read().complete(response));
  }
}
