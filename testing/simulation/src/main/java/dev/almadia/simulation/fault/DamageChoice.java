// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.fault;

import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.server.RunningBroker;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.config.ConfigHistory;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.disk.Flaw;
import dev.almadia.simulation.disk.StoredGroup;
import dev.almadia.simulation.kernel.SimRandom;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Damages what one Raft group has stored, but only as far as the cluster must heal by itself. A
 * <i>keeper</i> is a voter that will be reachable at the end, and keeps an intact copy.
 *
 * <p>A committed entry needs one keeper, so all replicas may have damage at once. Damage that may
 * take a rebuild needs a majority of keepers without any damage.
 */
public final class DamageChoice {
  private static final int BLOCK_ENTRIES_MAX = 3;

  private final SimCluster cluster;
  private final SimRandom random;
  private final List<Integer> victims;
  private final long groupId;
  private final List<Integer> voters;
  private final boolean isSettled;

  public DamageChoice(ActiveFault active, long groupId) {
    this.cluster = active.cluster();
    this.random = active.random();
    this.victims = active.shape().victims();
    this.groupId = groupId;
    ConfigHistory.Placed committed = cluster.world().invariants().committedConfig(groupId);
    this.voters = committed == null ? List.of() : committed.config().voters();
    PartitionOfTopic placed = cluster.image().partitionOf(groupId);
    this.isSettled =
        placed == null
            ? cluster.image().metadataGroup().isSettled()
            : placed.partition().isSettled();
  }

  /** Damages a few neighbouring entries on a broker: their payloads, their headers, or both. */
  public void damageEntries(SimBroker broker, Flaw flaw) {
    StoredGroup own = broker.disk().find(groupId);
    if (own == null || own.syncedIndex() < own.firstIndex()) {
      return;
    }
    // A start and a lagging follower need the newest entries.
    long first =
        random.chance(0.25)
            ? own.syncedIndex()
            : random.between(own.firstIndex(), own.syncedIndex());
    long last = Math.min(own.syncedIndex(), first + random.below(BLOCK_ENTRIES_MAX));
    boolean hitsHeader = random.chance(0.3);
    boolean hitsPayload = !hitsHeader || random.chance(0.5);
    for (long index = first; index <= last; index++) {
      // Nothing may be left that tells the term of a log's last entry.
      boolean losesId =
          index >= own.commitIndex()
              && (hitsHeader || own.isHeaderBad(index))
              && (hitsPayload || own.isEntryBad(index));
      if (flaw == Flaw.PASSING_ERROR || mayDamage(broker, own.entry(index).id(), losesId)) {
        if (hitsHeader) {
          broker.disk().damageHeader(groupId, index, flaw);
          trace(broker, "header " + index, flaw);
        }
        if (hitsPayload) {
          broker.disk().damagePayload(groupId, index, flaw);
          trace(broker, "payload " + index, flaw);
        }
      }
    }
  }

  /** Damages any byte of one of a broker's segments. */
  public void damageSegment(SimBroker broker, Flaw flaw) {
    List<Segment> intact =
        cluster.world().invariants().segments().of(groupId).segments().stream()
            .filter(one -> broker.disk().segments().hasIntact(groupId, one))
            .toList();
    if (intact.isEmpty()) {
      return;
    }
    Segment segment = random.pick(intact);
    long copies =
        keepersBeside(broker)
            .filter(other -> other.disk().segments().hasIntact(groupId, segment))
            .count();
    if (flaw == Flaw.PASSING_ERROR || (isSettled && copies > 0)) {
      broker
          .disk()
          .segments()
          .damage(groupId, segment.getName(), random.below(segment.getFileBytes()), flaw);
      trace(broker, "segment " + segment.getName(), flaw);
    }
  }

  private void trace(SimBroker broker, String place, Flaw flaw) {
    cluster
        .world()
        .trace()
        .note(broker.id(), "is damaged:", "group " + groupId + ", " + place + ", " + flaw);
  }

  private boolean mayDamage(SimBroker broker, EntryId id, boolean losesId) {
    List<StoredGroup> kept =
        keepersBeside(broker)
            .map(other -> Objects.requireNonNull(other.disk().find(groupId)))
            .toList();
    long copies =
        kept.stream().filter(log -> log.hasIntact(id) && id.index() <= log.syncedIndex()).count();
    boolean hasWholeMajority =
        kept.stream().filter(log -> log.badIndexes().isEmpty()).count() > voters.size() / 2;
    boolean isCommitted = id.index() <= cluster.world().invariants().committed(groupId);
    if (!isCommitted || losesId) {
      return isSettled && hasWholeMajority && (copies > 0 || !isCommitted);
    }
    // A move may remove any voter before the damage is noticed.
    return isSettled
        ? copies > 0
        : copies > 0
            && copies
                == voters.stream().filter(voter -> ReplicaId.broker(voter) != broker.id()).count();
  }

  private Stream<SimBroker> keepersBeside(SimBroker broker) {
    return voters.stream()
        .filter(this::isKeeper)
        .map(voter -> cluster.broker(ReplicaId.broker(voter)))
        .filter(other -> other.id() != broker.id());
  }

  /** The rebuild of a replica with a problem may already be decided. */
  private boolean isKeeper(int replicaId) {
    SimBroker broker = cluster.broker(ReplicaId.broker(replicaId));
    RunningBroker running = broker.running();
    return !victims.contains(broker.id())
        && QuorumGuard.hasReplica(broker.disk(), groupId, replicaId)
        && (running == null || running.raft().problem(groupId) == null);
  }
}
