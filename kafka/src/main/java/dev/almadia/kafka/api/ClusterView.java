// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.api;

import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.config.KafkaConfig;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.core.LeaderTable;
import io.grpc.Deadline;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The cluster as the clients of one listener see it: nodes with their addresses on that listener,
 * leaders with their epochs, and topic ids. Any thread.
 */
public final class ClusterView {
  /** Stands for an unknown leader or leader epoch. */
  public static final int UNKNOWN = -1;

  /** The id of the only node with {@code kafka-route: proxy}. */
  public static final int PROXY_ID = 0;

  private final Source source;
  private final KafkaConfig.Listener listener;
  private final @Nullable Node proxy;
  private final int firstNodeId;

  // Any thread replaces it; each index is complete for its own map of topics.
  private volatile TopicIndex index = new TopicIndex(Map.of(), Map.of());

  // Any thread replaces it; each use checks it against an image.
  private volatile TopicIds ids = TopicIds.of(MetadataImage.EMPTY);

  /** The broker's knowledge of the cluster. */
  public interface Source {
    int brokerId();

    /** The newest metadata. */
    MetadataImage image();

    /** Completes when {@link #image} has all earlier changes, or fails with a retryable error. */
    CompletableFuture<?> metadataBarrier(@Nullable Deadline deadline);

    /** The known leader of a Raft group. */
    LeaderTable.Leader leaderOf(long groupId);

    /** A broker's address on this view's listener; empty if it lacks that listener. */
    String endpointOf(BrokerImage broker);

    /** Whether the links to a broker are up. */
    boolean isReachable(int brokerId);

    /** Whether the other brokers may form a majority without this one. */
    default boolean isCutOff() {
      return false;
    }
  }

  /**
   * A partition's leader.
   *
   * @param node null if clients cannot reach a leader
   * @param error LEADER_NOT_AVAILABLE or LISTENER_NOT_FOUND if there is no node
   */
  public record Leader(@Nullable Node node, int epoch, Errors error) {
    /** The node's id, or {@link #UNKNOWN}. */
    public int id() {
      return node == null ? UNKNOWN : node.id();
    }
  }

  private record TopicIndex(Map<String, TopicImage> byName, Map<Uuid, TopicImage> byId) {}

  /**
   * Creates a view.
   *
   * @param listener with the port that was bound
   * @param firstNodeId the id by which clients know broker 1
   */
  public ClusterView(Source source, KafkaConfig.Listener listener, int firstNodeId) {
    this.firstNodeId = firstNodeId;
    this.source = source;
    this.listener = listener;
    Endpoint told = listener.advertised();
    this.proxy = listener.isProxy() ? new Node(PROXY_ID, told.host(), told.port()) : null;
  }

  /** The listener that the clients came through. */
  public KafkaConfig.Listener listener() {
    return listener;
  }

  /** The newest metadata. */
  public MetadataImage image() {
    return source.image();
  }

  /**
   * Tells whether this broker has caught up with the metadata leader, so that a name that it does
   * not know is unknown. Never fails.
   */
  public CompletableFuture<Boolean> catchUp(@Nullable Deadline deadline) {
    return Async.watched(source.metadataBarrier(deadline))
        .handle((passed, thrown) -> thrown == null);
  }

  /** Whether this broker poses as the whole cluster, and forwards what it does not lead. */
  public boolean isProxy() {
    return proxy != null;
  }

  /** The id by which clients know this broker. */
  public int nodeId() {
    return nodeIdOf(source.brokerId());
  }

  /** The id by which clients know a broker. */
  public int nodeIdOf(int brokerId) {
    return isProxy() ? PROXY_ID : brokerId - 1 + firstNodeId;
  }

  /** The broker that a client means; it may not exist. Not for a proxy. */
  public int brokerIdOf(int nodeId) {
    return nodeId + 1 - firstNodeId;
  }

  /** Applies {@link #nodeIdOf} to each broker. */
  public List<Integer> nodeIdsOf(List<Integer> brokerIds) {
    return brokerIds.stream().map(this::nodeIdOf).toList();
  }

  /** Applies {@link #brokerIdOf} to each node. */
  public List<Integer> brokerIdsOf(List<Integer> nodeIds) {
    return nodeIds.stream().map(this::brokerIdOf).toList();
  }

  /** Whether the links to a broker are up. */
  public boolean isReachable(int brokerId) {
    return source.isReachable(brokerId);
  }

  /**
   * The reachable brokers that have the listener. A cut-off broker lists all, or its clients would
   * forget the others.
   */
  public List<Node> nodes() {
    return registeredNodes().stream()
        .filter(node -> isProxy() || source.isCutOff() || isReachable(brokerIdOf(node.id())))
        .toList();
  }

  /** All brokers that have the listener. */
  public List<Node> registeredNodes() {
    return image().brokers().keySet().stream()
        .map(this::registeredNode)
        .filter(Objects::nonNull)
        .distinct()
        .toList();
  }

  /** The node that serves for a broker; null if the broker is unreachable or lacks the listener. */
  public @Nullable Node node(int brokerId) {
    return isProxy() || isReachable(brokerId) ? registeredNode(brokerId) : null;
  }

  private @Nullable Node registeredNode(int brokerId) {
    BrokerImage broker = image().brokers().get(brokerId);
    if (isProxy() || broker == null || source.endpointOf(broker).isEmpty()) {
      return proxy;
    }
    Endpoint endpoint = Endpoint.parse(source.endpointOf(broker));
    return new Node(
        nodeIdOf(brokerId),
        endpoint.host(),
        endpoint.port(),
        broker.zone().isEmpty() ? null : broker.zone());
  }

  /**
   * Whether the leaders may send a client to the followers in its rack. They do not know its
   * listener, so each broker of that rack with a Kafka port must have it.
   */
  public boolean servesRack(String rack) {
    return !isProxy()
        && !rack.isEmpty()
        && image().brokers().values().stream()
            .filter(broker -> broker.zone().equals(rack) && !broker.kafkaEndpoint().isEmpty())
            .noneMatch(broker -> source.endpointOf(broker).isEmpty());
  }

  /** The broker that leads a Raft group; 0 if no reachable one is known. */
  public int leaderBrokerOf(long groupId) {
    int brokerId = source.leaderOf(groupId).brokerId();
    return brokerId != 0 && isReachable(brokerId) ? brokerId : 0;
  }

  /**
   * The leader of an existing partition. It is never a guess, because clients stay at a wrong one.
   */
  public Leader leader(TopicImage topic, int partition) {
    LeaderTable.Leader known = source.leaderOf(topic.partitions().get(partition).raftGroupId());
    Node node = node(known.brokerId());
    if (node != null) {
      return new Leader(node, epoch(topic, known.term()), Errors.NONE);
    }
    boolean isLed = known.brokerId() != 0 && isReachable(known.brokerId());
    return new Leader(
        null, UNKNOWN, isLed ? Errors.LISTENER_NOT_FOUND : Errors.LEADER_NOT_AVAILABLE);
  }

  /**
   * The leader epoch of a term. Terms restart when a topic is created again, and clients ignore
   * falling epochs, so the rising topic id is added. A proxy has no epochs, because its leader
   * never changes.
   */
  public int epoch(TopicImage topic, long term) {
    return isProxy() ? UNKNOWN : KafkaBatches.leaderEpoch(topic.topicId(), term);
  }

  /** The UUID of a topic, which this broker need not know yet. */
  public Uuid uuidOf(long topicId) {
    return idsOf(image()).uuidOf(topicId);
  }

  /** The topic id in a UUID; 0 if it is none of this cluster's. */
  public long topicIdOf(Uuid id) {
    return idsOf(image()).topicIdOf(id);
  }

  private TopicIds idsOf(MetadataImage image) {
    TopicIds known = ids;
    if (!known.isOf(image)) {
      known = TopicIds.of(image);
      ids = known;
    }
    return known;
  }

  public boolean uses(Feature feature) {
    return Features.isUsed(feature, image());
  }

  /** The topics of clients, by name. Internal topics do not exist on this port. */
  public List<TopicImage> topics() {
    return image().topics().values().stream().filter(ClusterView::isPublic).toList();
  }

  /** A topic by name; null if it is unknown or internal. */
  public @Nullable TopicImage topic(String name) {
    TopicImage topic = image().topic(name);
    return topic != null && isPublic(topic) ? topic : null;
  }

  /** A topic by UUID; null if it is unknown or internal. */
  @SuppressWarnings("ReferenceEquality")
  public @Nullable TopicImage topic(Uuid id) {
    Map<String, TopicImage> topics = image().topics();
    TopicIndex known = index;
    if (known.byName != topics) {
      known =
          new TopicIndex(
              topics,
              topics.values().stream()
                  .filter(ClusterView::isPublic)
                  .collect(Collectors.toMap(topic -> uuidOf(topic.topicId()), topic -> topic)));
      index = known;
    }
    return known.byId.get(id);
  }

  private static boolean isPublic(TopicImage topic) {
    return !TopicNames.isInternal(topic.name());
  }
}
