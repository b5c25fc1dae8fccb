// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.membership;

import dev.almadia.broker.cluster.core.Fitness;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.placement.LeaderSpread;
import dev.almadia.broker.metadata.core.placement.ReplicaPlacement;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.raft.core.PeerStatus;
import dev.almadia.raft.core.Role;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.shard.GroupView;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;

/**
 * Transfers this broker's leaderships to other reachable voters: before a stop, during a drain, and
 * while the disk is full. The successor is the first replica in the partition's order that is
 * active and has all committed entries. The controller chooses the same one; different choices
 * would cause two candidates. If there is no such replica, the one with the longest log is chosen.
 *
 * <p>A Raft group accepts no writes during a transfer, so only a few transfers run at a time. Each
 * then takes milliseconds, whereas hundreds at once would all wait for the last. A transfer may
 * fail and is then repeated. The metadata group goes last, so that it stays available. One thread
 * at a time.
 */
public final class LeaderHandover {
  /** A transfer that takes longer has probably failed. */
  private static final long ROUND_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** Maximum number of concurrent transfers. */
  private static final int TRANSFERS_MAX = 16;

  private final BrokerContext context;
  private final int self;
  private final IntPredicate mayLead;

  /** Takes a Raft group and its possible successors, the best one first. */
  private final BiConsumer<Long, List<Integer>> offer;

  /** The start time of each transfer in progress, by Raft group. */
  private final NavigableMap<Long, Long> askedNanos = new TreeMap<>();

  /** Whether a broker with a full disk may get a Raft group, too. */
  private final boolean mayBeFull;

  /** The choice that spreads this broker's leaderships, by Raft group. */
  private Map<Long, Integer> successors = Map.of();

  private long successorsRevision = -1;

  private LeaderHandover(
      BrokerContext context,
      IntPredicate mayLead,
      boolean mayBeFull,
      BiConsumer<Long, List<Integer>> offer) {
    this.context = context;
    this.mayBeFull = mayBeFull;
    this.self = context.brokerId();
    this.mayLead = mayLead;
    this.offer = offer;
  }

  /** For a broker that keeps running, and can wait for a successor that is active and fit. */
  public static LeaderHandover toActive(
      BrokerContext context, Forwarder forwarder, boolean mayBeFull) {
    Successors fit = new Successors(context, forwarder);
    return new LeaderHandover(
        context,
        brokerId -> context.image().isActive(brokerId),
        mayBeFull,
        (raftGroupId, brokerIds) -> fit.offer(raftGroupId, brokerIds, Fitness.Motive.LEAVING));
  }

  /** A stop waits for no report. A damaged successor hands on, as it would after an election. */
  public static LeaderHandover beforeStop(BrokerContext context) {
    return new LeaderHandover(
        context,
        brokerId -> true,
        true,
        (raftGroupId, brokerIds) ->
            context.raft().transferLeadership(raftGroupId, brokerIds.get(0)));
  }

  /**
   * Checks the progress and requests the remaining transfers. Call it every few milliseconds.
   *
   * @return whether this broker leads nothing that another one could lead
   */
  public boolean turn() {
    List<GroupView> led = led();
    boolean partitionsLeft = led.stream().anyMatch(view -> view.groupId() != 0);
    long now = context.nanoTime();
    Set<Long> left = led.stream().map(GroupView::groupId).collect(Collectors.toSet());
    askedNanos
        .entrySet()
        .removeIf(asked -> !left.contains(asked.getKey()) || now - asked.getValue() >= ROUND_NANOS);
    for (GroupView view : led) {
      if (askedNanos.size() >= TRANSFERS_MAX) {
        break;
      }
      boolean isTurn = view.groupId() != 0 || !partitionsLeft;
      if (isTurn && askedNanos.putIfAbsent(view.groupId(), now) == null) {
        int successor = successorOf(view.groupId());
        context.raft().peers(view.groupId(), peers -> transfer(view, peers, successor));
      }
    }
    return led.isEmpty();
  }

  /** Raft groups that this broker leads and that another broker could lead. */
  private List<GroupView> led() {
    return context.raft().views().stream()
        .filter(view -> view.role() == Role.LEADER)
        .filter(view -> view.config().voters().stream().anyMatch(this::couldLead))
        .toList();
  }

  private boolean couldLead(int replicaId) {
    int brokerId = ReplicaId.broker(replicaId);
    return brokerId != self
        && context.isReachable(brokerId)
        && context.diskStateOf(brokerId).mayLead()
        && mayLead.test(brokerId);
  }

  /** Runs on the shard's thread. */
  private void transfer(GroupView view, List<PeerStatus> peers, int successor) {
    MetadataImage image = context.image();
    PartitionOfTopic placed = image.partitionOf(view.groupId());
    List<Integer> order = placed == null ? List.of() : placed.partition().replicas();
    List<Integer> bestFirst =
        peers.stream()
            .filter(peer -> peer.active() && view.config().voters().contains(peer.replicaId()))
            .filter(peer -> couldLead(peer.replicaId()) && (mayBeFull || !peer.full()))
            .sorted(
                Comparator.comparing((PeerStatus peer) -> image.isActive(peer.brokerId()))
                    .thenComparing(peer -> !peer.full())
                    .thenComparing(peer -> peer.matchIndex() >= view.commitIndex())
                    .thenComparing(peer -> peer.brokerId() == successor)
                    .thenComparingInt(peer -> -rank(order, peer.brokerId()))
                    .thenComparingLong(PeerStatus::matchIndex)
                    .reversed())
            .map(PeerStatus::brokerId)
            .toList();
    if (!bestFirst.isEmpty()) {
      offer.accept(view.groupId(), bestFirst);
    }
  }

  /** A broker's rank as a successor; a leaving replica ranks last. */
  private static int rank(List<Integer> order, int brokerId) {
    int rank = order.indexOf(brokerId);
    return rank < 0 ? order.size() : rank;
  }

  private int successorOf(long raftGroupId) {
    MetadataImage image = context.image();
    if (image.revision() != successorsRevision) {
      Set<Integer> others = new TreeSet<>(ReplicaPlacement.activeBrokers(image));
      others.remove(self);
      successors = LeaderSpread.successors(image, others);
      successorsRevision = image.revision();
    }
    return successors.getOrDefault(raftGroupId, 0);
  }
}
