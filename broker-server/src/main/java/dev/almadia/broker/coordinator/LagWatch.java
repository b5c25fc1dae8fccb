// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.broker.cluster.monitor.LoadSampler;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.topics.RedriveGroups;
import dev.almadia.broker.metrics.GroupLagMeters;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Loop;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.ReadGroupsRequest;
import dev.almadia.internal.v1.ReadGroupsResponse;
import dev.almadia.v1.GroupLag;
import dev.almadia.v1.LagSummary;
import io.grpc.Context;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures the lag of the groups coordinated here every 15 s, with or without members. Listings,
 * metrics and history use the last round, so they wait for no partition. Where idle groups have
 * piled up, a coordinator names only its recent ones, so a round does not grow with the years.
 *
 * <p>A round reads committed offsets first and log ends second, so lag is never negative. It works
 * on one batch of groups at a time, and leaves the read pool to the consumers. Any thread; nothing
 * blocks.
 */
final class LagWatch {
  private static final Logger LOG = LoggerFactory.getLogger(LagWatch.class);

  private static final long TURN_MS = 1_000;
  private static final int ROUND_TURNS = 15;

  /** A batch ends with the group that reaches this number. */
  private static final int BATCH_PARTITIONS = 500;

  /** A group without a lag that has been idle for this long is not about to get one. */
  private static final long DORMANT_MS = 86_400_000;

  private final BrokerContext broker;
  private final LocalCoordinators coordinators;
  private final GroupLags lags;
  private final LoadSampler load;
  private long turns;

  // Replaced at the end of a round, read by listings.
  private volatile Map<String, LagSummary> latest = Map.of();

  // Set by a listing that found a group without a lag, so that it need not wait for the next round.
  private volatile boolean hasNewGroups;

  LagWatch(BrokerContext broker, LocalCoordinators coordinators, GroupLags lags, LoadSampler load) {
    this.broker = broker;
    this.coordinators = coordinators;
    this.lags = lags;
    this.load = load;
  }

  /** Measures until the broker's timers stop. */
  void start() {
    Loop.awaiting("the measurement of lag", broker.timers(), TURN_MS, this::turn).start();
  }

  /** Describes groups; a listing of all groups includes their lags. */
  CompletableFuture<ReadGroupsResponse> read(ReadGroupsRequest request) {
    CompletableFuture<ReadGroupsResponse> read = coordinators.read(request);
    return request.getGroupsCount() == 0 ? read.thenApply(this::withLags) : read;
  }

  private ReadGroupsResponse withLags(ReadGroupsResponse listing) {
    ReadGroupsResponse.Builder complete = listing.toBuilder();
    for (int place = 0; place < listing.getGroupsCount(); place++) {
      GroupRecord group = listing.getGroups(place);
      LagSummary lag = latest.get(group.getGroup());
      if (lag == null) {
        hasNewGroups = true;
        lag = ofDormant(group);
      }
      if (lag != null) {
        complete.putLagsByPlace(place, lag);
      }
    }
    return complete.build();
  }

  /** Tells for how long a group has been idle, and that its lag is unknown. */
  private @Nullable LagSummary ofDormant(GroupRecord group) {
    long idleMs = broker.wallMillis() - group.getActiveTimeMs();
    return group.getMemberCount() > 0 || group.getActiveTimeMs() == 0 || idleMs < DORMANT_MS
        ? null
        : LagSummary.newBuilder()
            .setUnknownPartitions(group.getPartitionCount())
            .setIdleMs(idleMs)
            .build();
  }

  private CompletableFuture<?> turn() {
    boolean isFull = ++turns % ROUND_TURNS == 0;
    if (!isFull && !hasNewGroups) {
      return Loop.DONE;
    }
    hasNewGroups = false;
    Round round = new Round(isFull ? Map.of() : latest);
    // The timer thread publishes, because a round may end on a shard's thread.
    return round.run().thenRunAsync(() -> publish(round, isFull), Async.timer(broker));
  }

  private void publish(Round round, boolean isFull) {
    if (isFull) {
      latest = load.recordLags(round.byGroup);
      broker.measurements().groupLag().replace(round.byTopic, round.unmeasuredGroups);
    } else {
      latest = round.byGroup;
    }
  }

  /** Runs the step for each item, one after the other. A failed step skips only its item. */
  private static <T> CompletableFuture<Void> inTurn(
      List<T> items, Function<T, CompletableFuture<Void>> step) {
    CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
    for (T item : items) {
      done =
          done.thenCompose(before -> step.apply(item))
              .exceptionally(thrown -> {
                LOG.debug("some groups were not measured: {}", Async.errorOf(thrown).message());
                return null;
              });
    }
    return done;
  }

  /** Measures the groups that it does not know yet. One step at a time. */
  private final class Round {
    private final Map<String, LagSummary> byGroup;
    private final List<GroupLagMeters.Lag> byTopic = new ArrayList<>();
    private int unmeasuredGroups;

    Round(Map<String, LagSummary> known) {
      byGroup = new HashMap<>(known);
    }

    CompletableFuture<Void> run() {
      return inTurn(coordinators.led(), this::measureCoordinator);
    }

    private CompletableFuture<Void> measureCoordinator(int number) {
      ReadGroupsRequest all = ReadGroupsRequest.newBuilder().setCoordinator(number).build();
      return coordinators
          .read(all.toBuilder().setRecentAtMs(broker.wallMillis()).build())
          .thenCompose(listing -> {
            unmeasuredGroups += Math.max(0, listing.getGroupCount() - listing.getGroupsCount());
            return inTurn(
                batches(listing),
                names ->
                    coordinators
                        .read(all.toBuilder().addAllGroups(names).build())
                        .thenComposeAsync(this::measureBatch, broker.timers()));
          });
    }

    private List<List<String>> batches(ReadGroupsResponse listing) {
      List<List<String>> batches = new ArrayList<>();
      int partitions = BATCH_PARTITIONS;
      for (GroupRecord group : listing.getGroupsList()) {
        if (RedriveGroups.ownerOf(group.getGroup(), broker.image()).isPresent()) {
          // No consumer reads for it, and its queue group reports the pending letters.
          byGroup.put(group.getGroup(), LagSummary.getDefaultInstance());
        }
        if (byGroup.containsKey(group.getGroup())) {
          continue;
        }
        if (partitions >= BATCH_PARTITIONS) {
          batches.add(new ArrayList<>());
          partitions = 0;
        }
        batches.get(batches.size() - 1).add(group.getGroup());
        partitions += Math.max(1, group.getPartitionCount());
      }
      return batches;
    }

    private CompletableFuture<Void> measureBatch(ReadGroupsResponse read) {
      MetadataImage image = broker.image();
      List<GroupSums> groups =
          read.getGroupsList().stream().map(one -> new GroupSums(one, image)).toList();
      return lags.of(
              groups.stream().flatMap(one -> one.reads().stream()).toList(), image, Context.ROOT)
          .thenAccept(found -> {
            Iterator<GroupLag> next = found.iterator();
            long nowMs = broker.wallMillis();
            groups.forEach(one -> byGroup.put(one.name(), one.sum(next, nowMs, byTopic::add)));
          });
    }
  }
}
