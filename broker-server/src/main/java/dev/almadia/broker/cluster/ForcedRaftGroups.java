// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.metadata.core.MetadataGroupImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.ForceGroupsRequest;
import dev.almadia.internal.v1.ForceGroupsResponse;
import dev.almadia.internal.v1.ForcedGroup;
import dev.almadia.raft.core.config.MemberTarget;
import dev.almadia.raft.shard.ForceResult;
import io.grpc.Deadline;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forces a new configuration on Raft groups without a majority, so that the local replica can lead
 * them. Any thread.
 */
final class ForcedRaftGroups {
  private static final Logger LOG = LoggerFactory.getLogger(ForcedRaftGroups.class);

  /** How long a replica may still believe in a lost leader. */
  private static final long BUDGET_MS = 10_000;

  private static final long PAUSE_MS = 200;

  private final BrokerContext context;

  ForcedRaftGroups(BrokerContext context) {
    this.context = context;
  }

  CompletableFuture<ForceGroupsResponse> force(ForceGroupsRequest request) {
    List<CompletableFuture<String>> forced = new ArrayList<>();
    for (ForcedGroup raftGroup : request.getGroupsList()) {
      forced.add(new Attempt(raftGroup, request.getLostBrokerIdsList()).start());
    }
    return CompletableFuture.allOf(forced.toArray(CompletableFuture<?>[]::new))
        .thenApply(
            done -> {
              ForceGroupsResponse.Builder answer = ForceGroupsResponse.newBuilder();
              forced.forEach(one -> answer.addProblems(one.join()));
              return answer.build();
            });
  }

  /** Forces one Raft group. One thread at a time. */
  private final class Attempt {
    private final CompletableFuture<String> done = new CompletableFuture<>();
    private final ForcedGroup raftGroup;
    private final List<Integer> lost;
    private final Deadline budget = context.deadlineAfter(BUDGET_MS);

    Attempt(ForcedGroup raftGroup, List<Integer> lost) {
      this.raftGroup = raftGroup;
      this.lost = lost;
    }

    CompletableFuture<String> start() {
      run();
      return done;
    }

    private void run() {
      for (int broker : lost) {
        if (context.isReachable(broker)) {
          done.complete("broker " + broker + " is alive");
          return;
        }
      }
      LOG.warn(
          "unsafe: forcing Raft group {} to continue with replicas {} only; brokers {}"
              + " are given up",
          raftGroup.getGroupId(),
          raftGroup.getVotersList(),
          lost);
      var unused =
          context
              .raft()
              .forceConfig(raftGroup.getGroupId(), raftGroup.getVotersList())
              .whenComplete(
                  (result, thrown) -> {
                    if (thrown != null) {
                      done.complete(String.valueOf(thrown.getMessage()));
                    } else {
                      answered(result);
                    }
                  });
    }

    private void answered(ForceResult result) {
      LOG.warn("unsafe: Raft group {}: {}", raftGroup.getGroupId(), result);
      switch (result) {
        case FORCED -> {
          tellTarget(raftGroup.getGroupId());
          done.complete("");
        }
        case LEADS, HAS_LEADER -> again(result);
        case KNOWS_NO_MEMBERS, NOT_MEMBERS, NO_SUCH_GROUP, NOT_COMMITTED ->
            done.complete(result.name());
      }
    }

    private void again(ForceResult result) {
      if (budget.isExpired()) {
        done.complete(result.name());
        return;
      }
      try {
        var unused = context.timers().schedule(this::run, PAUSE_MS, TimeUnit.MILLISECONDS);
      } catch (RejectedExecutionException e) {
        done.complete("the broker stops");
      }
    }
  }

  /**
   * Sets the target again, because forcing clears it. If the local metadata is older, the new
   * target follows later.
   */
  private void tellTarget(long raftGroupId) {
    MetadataImage image = context.image();
    MetadataGroupImage metadata = image.metadataGroup();
    PartitionOfTopic placed = image.partitionOf(raftGroupId);
    if (placed != null) {
      context
          .raft()
          .setTarget(
              raftGroupId,
              new MemberTarget(
                  placed.partition().targetRevision(), placed.partition().target(), List.of()));
    } else if (raftGroupId == MetadataImage.METADATA_GROUP && metadata.isManaged()) {
      context
          .raft()
          .setTarget(
              raftGroupId,
              new MemberTarget(metadata.targetRevision(), metadata.voters(), metadata.learners()));
    }
  }
}
