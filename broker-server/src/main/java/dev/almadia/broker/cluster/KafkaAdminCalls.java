// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.monitor.MissingTopics;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.log.LogSizes;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.internal.v1.FollowerReport;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.GroupConfigCodec;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.store.StoreSpace;
import dev.almadia.v1.ReplicaRole;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * What Kafka's admin APIs need besides the public services. The caller checks permissions. Any
 * thread.
 */
public final class KafkaAdminCalls {
  private final BrokerContext context;
  private final Router router;
  private final DiskGuard disk;
  private final LogSizes sizes;
  private final MetadataChanges changes;
  private final ReplicaReports reports;
  private final MissingTopics missingTopics;

  /**
   * The metadata group as its leader sees it.
   *
   * @param voters the last known index of each, by broker; likewise the learners
   */
  public record Quorum(
      int leaderId,
      long term,
      long commitIndex,
      Map<Integer, Long> voters,
      Map<Integer, Long> learners,
      long timeMs) {}

  /** Creates the gate of one broker. */
  public KafkaAdminCalls(ControlParts parts) {
    context = parts.context();
    router = parts.router();
    disk = parts.disk();
    missingTopics = parts.load().missingTopics();
    changes = new MetadataChanges(parts);
    sizes = new LogSizes(parts.partitions());
    reports = new ReplicaReports(parts);
  }

  /** Kafka's clients send their next request to any broker, so a change waits for all. */
  public CompletableFuture<?> awaitPropagation() {
    return changes.awaitPropagation();
  }

  /** Notes that a client expects these topics to be created, and that they are not. */
  public void reportMissing(List<String> topics, String clientId) {
    missingTopics.add(topics, clientId, context.nanoTime());
  }

  /** The ids of a Raft group's in-sync replicas; empty until this broker has heard of a leader. */
  public List<Integer> inSyncOf(long raftGroupId) {
    return router.inSyncOf(raftGroupId);
  }

  /** The sizes of the local partition replicas, by Raft group. */
  public CompletableFuture<Map<Long, Long>> logBytes() {
    return sizes.current(
        context.image().partitionsByRaftGroup().keySet().stream()
            .filter(group -> context.raft().view(group) != null)
            .toList());
  }

  /** Asks the metadata leader. Empty if that broker does not answer or no longer leads. */
  public CompletableFuture<Optional<Quorum>> quorum(int leaderId) {
    long raftGroupId = MetadataImage.METADATA_GROUP;
    return reports
        .ask(List.of(leaderId), List.of(raftGroupId))
        .thenApply(answers ->
            Optional.ofNullable(answers.of(leaderId, raftGroupId))
                .filter(report -> report.getRole() == ReplicaRole.REPLICA_ROLE_LEADER)
                .map(report -> quorumOf(leaderId, report)));
  }

  private Quorum quorumOf(int leaderId, ReplicaReport leader) {
    GroupConfig config = GroupConfigCodec.decode(leader.getConfig().toByteArray());
    Map<Integer, Long> voters = new TreeMap<>(Map.of(leaderId, leader.getLastIndex()));
    Map<Integer, Long> learners = new TreeMap<>();
    for (FollowerReport follower : leader.getFollowersList()) {
      (config.learners().contains(follower.getReplicaId()) ? learners : voters)
          .put(ReplicaId.broker(follower.getReplicaId()), follower.getMatchIndex());
    }
    return new Quorum(
        leaderId,
        leader.getTerm(),
        leader.getCommitIndex(),
        voters,
        learners,
        context.wallMillis());
  }

  /** The size and free space of the disk. */
  public StoreSpace space() {
    return disk.space();
  }
}
