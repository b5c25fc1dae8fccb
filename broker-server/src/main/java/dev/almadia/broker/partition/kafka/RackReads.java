// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.kafka;

import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.partition.read.LeaderEndOffsets;
import dev.almadia.broker.partition.read.PartitionReads;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.FetchKafkaRequest;
import dev.almadia.internal.v1.KafkaRead;
import dev.almadia.raft.core.PeerStatus;
import dev.almadia.raft.core.Role;
import dev.almadia.raft.shard.GroupView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Lets a Kafka consumer read from a follower in its rack (KIP-392). The leader names that follower,
 * and the follower serves while it is at most five seconds behind. Any thread; nothing blocks.
 */
record RackReads(PartitionReads reads) {
  private static final long STALE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** A follower gets this long to reach the end that its leader has reported. */
  private static final long CATCH_UP_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * What a fetch knows before its first pass, by Raft group.
   *
   * @param preferred on the leader: the broker to send the client to
   * @param leaderEnds on a follower: the end of the leader's log
   */
  record Plan(Map<Long, Integer> preferred, Map<Long, LeaderEndOffsets.End> leaderEnds) {
    static final Plan NONE = new Plan(Map.of(), Map.of());
  }

  CompletableFuture<Plan> plan(FetchKafkaRequest request) {
    BrokerContext broker = reads.leaders().broker();
    Plan plan = new Plan(new ConcurrentHashMap<>(), new ConcurrentHashMap<>());
    boolean isNear = isIn(request.getRack(), broker.brokerId());
    List<CompletableFuture<Void>> asked = new ArrayList<>();
    for (KafkaRead read : request.getReadsList()) {
      long id = read.getGroupId();
      GroupView view = broker.raft().view(id);
      MetadataImage.PartitionOfTopic known = broker.image().partitionOf(id);
      if (view == null || known == null) {
        continue;
      }
      if (isNear && view.role() != Role.LEADER) {
        var source =
            new LeaderEndOffsets.Source(
                known.topic().name(), known.topic().topicId(), known.partition().partition(), id);
        asked.add(
            Async.orElse(
                reads
                    .leaderEnds()
                    .endOf(source, STALE_NANOS - CATCH_UP_NANOS)
                    .thenAccept(end -> plan.leaderEnds().put(id, end)),
                null));
      } else if (!isNear
          && view.role() == Role.LEADER
          && PartitionImage.brokersOf(known.partition().present()).stream()
              .anyMatch(one -> isIn(request.getRack(), one))) {
        CompletableFuture<List<PeerStatus>> peers = new CompletableFuture<>();
        broker.raft().peers(id, peers::complete);
        asked.add(
            peers.thenAccept(all ->
                all.stream()
                    .filter(peer ->
                        mayServe(peer, view, read) && isIn(request.getRack(), peer.brokerId()))
                    .findFirst()
                    .ifPresent(peer -> plan.preferred().put(id, peer.brokerId()))));
      }
    }
    return Async.all(asked).thenApply(all -> plan);
  }

  /** The leader itself refuses an offset that is out of range. */
  private static boolean mayServe(PeerStatus peer, GroupView view, KafkaRead read) {
    boolean isCaughtUp =
        peer.active()
            && (peer.matchIndex() >= view.commitIndex()
                || (peer.lagBytes() >= 0 && peer.state().equals("REPLICATE")));
    return isCaughtUp
        && view.config().voters().contains(peer.replicaId())
        && read.getOffset() >= view.logStartOffset()
        && read.getOffset() <= view.highWatermark();
  }

  private boolean isIn(String rack, int brokerId) {
    BrokerImage broker = reads.leaders().broker().image().brokers().get(brokerId);
    return broker != null && broker.zone().equals(rack) && !broker.kafkaEndpoint().isEmpty();
  }

  /** Whether a follower is too far behind to answer. */
  static boolean isBehind(LeaderEndOffsets.End end, long appliedEnd, long nowNanos) {
    return appliedEnd < end.endOffset() && nowNanos - end.askedNanos() > CATCH_UP_NANOS;
  }

  /** Whether a follower may send records. */
  static boolean isFresh(LeaderEndOffsets.End end, long appliedEnd, long nowNanos) {
    return appliedEnd >= end.endOffset() && !isOutdated(end, nowNanos);
  }

  static boolean isOutdated(LeaderEndOffsets.End end, long nowNanos) {
    return nowNanos - end.askedNanos() > STALE_NANOS;
  }
}
