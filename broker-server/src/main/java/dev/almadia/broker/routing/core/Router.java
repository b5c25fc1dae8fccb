// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing.core;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.TopicErrors;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.raft.core.Role;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.PartitionLeader;
import dev.almadia.v1.RoutingHint;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides which broker serves a call. Immutable, and thread-safe if its sources are.
 *
 * <p>It has two sources: the local replica's view, if any, and the table of announced leaders. The
 * higher term wins, and a term has one leader. A leader that has not yet committed in its own term
 * must not serve, and counts as no leader.
 */
public final class Router {
  /** Stands for the metadata where an error names a topic. */
  public static final String METADATA = "(metadata)";

  /** This keeps a list of leaders at about 20 KB. */
  private static final int LISTED_PARTITIONS_MAX = 10_000;

  private final int self;
  private final Supplier<MetadataImage> images;
  private final LeaderTable leaders;
  private final LongFunction<@Nullable GroupView> views;
  private final LongPredicate isRestoring;

  /**
   * A router of this broker.
   *
   * @param self this broker's id
   * @param views the local replica's view of a Raft group, null if there is none
   */
  public Router(
      int self,
      Supplier<MetadataImage> images,
      LeaderTable leaders,
      LongFunction<@Nullable GroupView> views) {
    this(self, images, leaders, views, raftGroupId -> false);
  }

  /** A router that keeps calls away from local partitions until their restore has ended. */
  public Router(
      int self,
      Supplier<MetadataImage> images,
      LeaderTable leaders,
      LongFunction<@Nullable GroupView> views,
      LongPredicate isRestoring) {
    this.isRestoring = isRestoring;
    this.self = self;
    this.images = images;
    this.leaders = leaders;
    this.views = views;
  }

  /** Where a call about a partition is done. */
  public Route route(String topic, int partition, Hop hop) {
    MetadataImage image = images.get();
    TopicImage found = image.topic(topic);
    if (found == null) {
      return new Route.Refused(unknownTopic(image, topic));
    }
    if (partition < 0 || partition >= found.partitions().size()) {
      return new Route.Refused(
          Errors.partitionNotFound(topic, partition, found.partitions().size()));
    }
    Route route =
        routeRaftGroup(topic, partition, found.partitions().get(partition).raftGroupId(), hop);
    return found.config().hasRestoredFrom()
            && route instanceof Route.Local local
            && isRestoring.test(local.raftGroupId())
        ? new Route.NoLeader(TopicErrors.restoring(topic, partition))
        : route;
  }

  /** Where a call that changes metadata is done. */
  public Route routeMetadata(Hop hop) {
    return routeRaftGroup(METADATA, 0, MetadataImage.METADATA_GROUP, hop);
  }

  /** The leader of a Raft group as far as known here; {@link LeaderTable#NONE} if none is. */
  public LeaderTable.Leader leaderOf(long raftGroupId) {
    LeaderTable.Leader told = leaders.leaderOf(raftGroupId);
    GroupView view = views.apply(raftGroupId);
    if (view == null || view.term() < told.term()) {
      return told;
    }
    if (view.leaderId() == 0) {
      return view.term() == told.term() ? told : LeaderTable.NONE;
    }
    return new LeaderTable.Leader(view.leaderId(), view.term());
  }

  /**
   * The ids of a Raft group's in-sync replicas, as its newest known leader sees them; empty until
   * this broker has heard of one.
   */
  public List<Integer> inSyncOf(long raftGroupId) {
    LeaderTable.InSync told = leaders.inSyncOf(raftGroupId);
    GroupView view = views.apply(raftGroupId);
    if (view != null && !view.inSync().isEmpty() && (told == null || told.term() < view.term())) {
      return view.inSync();
    }
    return told == null ? List.of() : told.replicaIds();
  }

  /** The leader as a hint for clients; the default instance if none is known. */
  public RoutingHint hint(long raftGroupId) {
    LeaderTable.Leader leader = leaderOf(raftGroupId);
    if (leader.brokerId() == 0) {
      return RoutingHint.getDefaultInstance();
    }
    return RoutingHint.newBuilder()
        .setLeaderBrokerId(leader.brokerId())
        .setEndpoint(endpointOf(leader.brokerId()))
        .setTerm(leader.term())
        .build();
  }

  /** The known leaders of a topic's first partitions, sorted by broker id. */
  public List<PartitionLeader> leadersOf(TopicImage topic) {
    Map<Integer, PartitionLeader.Builder> byBroker = new TreeMap<>();
    int count = Math.min(topic.partitions().size(), LISTED_PARTITIONS_MAX);
    for (int partition = 0; partition < count; partition++) {
      int brokerId = leaderOf(topic.partitions().get(partition).raftGroupId()).brokerId();
      if (brokerId != 0) {
        byBroker
            .computeIfAbsent(
                brokerId,
                id -> PartitionLeader.newBuilder().setBrokerId(id).setEndpoint(endpointOf(id)))
            .addPartitions(partition);
      }
    }
    return byBroker.values().stream().map(PartitionLeader.Builder::build).toList();
  }

  private Route routeRaftGroup(String topic, int partition, long raftGroupId, Hop hop) {
    GroupView view = views.apply(raftGroupId);
    if (view != null && view.role() == Role.LEADER) {
      return view.leads()
          ? new Route.Local(raftGroupId, view.term())
          : new Route.NoLeader(Errors.noLeader(topic, partition));
    }
    LeaderTable.Leader leader = leaderOf(raftGroupId);
    if (leader.brokerId() == 0 || leader.brokerId() == self) {
      return new Route.NoLeader(Errors.noLeader(topic, partition));
    }
    return switch (hop) {
      case PROXY -> new Route.Forward(leader.brokerId(), raftGroupId);
      case DIRECT -> new Route.Refused(notLeader(topic, partition, leader));
      case FORWARDED -> new Route.NoLeader(notLeader(topic, partition, leader));
    };
  }

  private BrokerError notLeader(String topic, int partition, LeaderTable.Leader leader) {
    String endpoint = endpointOf(leader.brokerId());
    return BrokerError.of(
        ErrorReason.ERROR_REASON_NOT_LEADER,
        "Partition "
            + partition
            + " of topic '"
            + topic
            + "' is led by broker "
            + leader.brokerId()
            + " at "
            + endpoint,
        "topic",
        topic,
        "partition",
        partition,
        "leader_broker_id",
        leader.brokerId(),
        "leader_endpoint",
        endpoint,
        "term",
        leader.term());
  }

  private String endpointOf(int brokerId) {
    BrokerImage broker = images.get().brokers().get(brokerId);
    return broker == null ? "" : broker.endpoint();
  }

  private static BrokerError unknownTopic(MetadataImage image, String topic) {
    Decision<Ok> nameCheck = TopicNames.check("topic", topic);
    return nameCheck.isRefused() ? nameCheck.error() : TopicNames.notFound(image, topic);
  }
}
