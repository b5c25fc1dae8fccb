// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.ProposalFailure;
import dev.almadia.raft.shard.ReadCallback;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Linearizable reads of the state of a Raft group that this broker leads. Any thread. */
public final class LeaderReads {
  private LeaderReads() {}

  /** Runs a step on the shard's thread, when everything that was acknowledged before is applied. */
  public static <R> CompletableFuture<R> read(
      BrokerContext broker, long raftGroupId, Function<GroupView, R> step) {
    CompletableFuture<GroupView> ready = new CompletableFuture<>();
    // Chained before the read is asked for, or the step might run on this thread.
    CompletableFuture<R> answer = ready.thenApply(step);
    broker
        .raft()
        .read(
            raftGroupId,
            new ReadCallback() {
              @Override
              public void onReady(GroupView view) {
                ready.complete(view);
              }

              @Override
              public void onFailed(ProposalFailure failure) {
                ready.completeExceptionally(new BrokerException(noLeader(broker, raftGroupId)));
              }
            });
    return answer;
  }

  /** The error for a Raft group that has no leader at the moment. */
  public static BrokerError noLeader(BrokerContext broker, long raftGroupId) {
    return errorOf(broker, raftGroupId, ProposalFailure.NOT_LEADER);
  }

  /** The error for a proposal to a partition or a coordinator that failed. */
  public static BrokerError errorOf(
      BrokerContext broker, long raftGroupId, ProposalFailure failure) {
    MetadataImage.PartitionOfTopic known = broker.image().partitionOf(raftGroupId);
    String unnamed = raftGroupId == MetadataImage.METADATA_GROUP ? Router.METADATA : "(unknown)";
    String topic = known == null ? unnamed : known.topic().name();
    int partition = known == null ? 0 : known.partition().partition();
    return failure == ProposalFailure.FULL
        ? Errors.disksFull(topic, partition)
        : ReplicatedCommands.errorOf(broker.brokerId(), topic, partition, failure);
  }

  /** The Raft groups that this broker leads and may serve. */
  public static List<Long> ledRaftGroups(BrokerContext broker) {
    return broker.raft().views().stream().filter(GroupView::leads).map(GroupView::groupId).toList();
  }
}
