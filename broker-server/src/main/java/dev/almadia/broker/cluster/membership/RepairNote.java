// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.membership;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.routing.BrokerIdentity;
import dev.almadia.internal.v1.LostReplica;
import dev.almadia.internal.v1.RepairState;
import dev.almadia.raft.store.StoreException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * What a broker must remember after a repair of its disk, or after its replica of the metadata was
 * given up. Any thread may use it, but only one at a time may {@link #save}.
 *
 * <p>The store marks the replicas that it still has. This note covers those whose creation it has
 * lost, and that must not begin again under the same id.
 */
public final class RepairNote {
  private static final String NAME = "repair";
  private static final RepairState DAMAGED = RepairState.newBuilder().setMetadataLife(-1).build();
  private static final int REBUILDS_MAX = 3;
  private static final long REBUILDS_MS = TimeUnit.HOURS.toMillis(1);

  private final BrokerIdentity identity;
  private final boolean exists;
  private RepairState state;
  private Map<Long, Integer> forgotten = Map.of();
  private boolean isChanged;

  /**
   * Reads the note.
   *
   * @throws StoreException CORRUPT if it is damaged
   */
  public RepairNote(BrokerIdentity identity) {
    this.identity = identity;
    byte[] stored = identity.note(NAME);
    if (stored != null && stored.length <= 1) {
      String what = "almadia-repair.note is damaged: it is empty, or the device cannot read it";
      throw new StoreException(StoreException.Reason.CORRUPT, what, new IOException(what));
    }
    this.exists = stored != null;
    this.state =
        exists
            ? PeerDiskPositions.read(identity, NAME, RepairState.parser(), DAMAGED)
            : RepairState.getDefaultInstance();
    if (state.equals(DAMAGED)) {
      throw new StoreException(StoreException.Reason.CORRUPT, "almadia-repair.note is damaged");
    }
    indexForgotten();
  }

  /** Notes a repair, durably. A life that was promised before it may have run, so that goes. */
  public static void repaired(BrokerIdentity identity) {
    identity.keepNote(
        NAME, PeerDiskPositions.sealed(RepairState.newBuilder().setUnchecked(true).build()));
  }

  /**
   * Whether the disk has met a broker that this image has not removed. A repaired replica of the
   * metadata may have forgotten that the cluster has grown.
   */
  public static boolean knowsOthers(BrokerIdentity identity, MetadataImage image) {
    return PeerDiskPositions.storedOn(identity).stream()
        .anyMatch(peer ->
            image.brokers().containsKey(peer.getBrokerId())
                || !image.givenUp().containsKey(peer.getBrokerId()));
  }

  private void indexForgotten() {
    Map<Long, Integer> all = new TreeMap<>();
    state.getForgottenList().forEach(one -> all.put(one.getGroupId(), one.getReplicaId()));
    forgotten = all;
  }

  /** Whether a replica of the metadata that the store lacks may have run before. */
  public boolean hadMetadata() {
    return exists && identity.hasEntered();
  }

  /** The life that the replica of the metadata must have at least. */
  public synchronized int metadataLife() {
    return state.getMetadataLife();
  }

  /** Whether that life has never been opened. */
  synchronized boolean isMetadataPending() {
    return state.getMetadataPending();
  }

  /** Notes durably that the life may run from now on. */
  void openMetadata() {
    synchronized (this) {
      state = state.toBuilder().setMetadataPending(false).build();
      isChanged = true;
    }
    save();
  }

  /** Whether this image is older than the other replicas on the disk. */
  public synchronized boolean isOutdated(MetadataImage image) {
    return image.revision() < state.getRevisionMin();
  }

  /**
   * Finds the forgotten replicas, once after a repair.
   *
   * @param image metadata that is newer than the repair
   * @param stored the replicas in the store, by Raft group
   */
  public synchronized void check(MetadataImage image, int brokerId, Map<Long, Integer> stored) {
    if (!state.getUnchecked()) {
      return;
    }
    RepairState.Builder checked = state.toBuilder().setUnchecked(false);
    image
        .partitionsByRaftGroup()
        .forEach((raftGroupId, placed) -> {
          int wanted = placed.partition().replicaOn(brokerId);
          if (wanted != 0 && wanted != stored.getOrDefault(raftGroupId, 0)) {
            checked.addForgotten(
                LostReplica.newBuilder().setGroupId(raftGroupId).setReplicaId(wanted));
          }
        });
    state = checked.build();
    indexForgotten();
    // If this is never saved, the next start checks again, which is safe.
    isChanged = true;
  }

  /** Whether this replica may have run on the disk, although the store does not have it. */
  public synchronized boolean hasForgotten(long raftGroupId, int replicaId) {
    return forgotten.getOrDefault(raftGroupId, 0) == replicaId;
  }

  /** Whether the metadata was rebuilt so often lately that another time would not help. */
  synchronized boolean isRebuiltTooOften(long nowMs) {
    return state.getRebuiltMsCount() >= REBUILDS_MAX
        && Math.abs(nowMs - state.getRebuiltMs(0)) < REBUILDS_MS;
  }

  synchronized void rebuildMetadata(int life, long revisionMin, long nowMs) {
    List<Long> times = new ArrayList<>(state.getRebuiltMsList());
    times.add(nowMs);
    state =
        state.toBuilder()
            .setMetadataLife(life)
            .setMetadataPending(true)
            .setRevisionMin(revisionMin)
            .clearRebuiltMs()
            .addAllRebuiltMs(times.subList(Math.max(0, times.size() - REBUILDS_MAX), times.size()))
            .build();
    isChanged = true;
  }

  /** Stores the note durably if it has changed. */
  void save() {
    RepairState saving;
    synchronized (this) {
      if (!isChanged) {
        return;
      }
      saving = state;
    }
    identity.keepNote(NAME, PeerDiskPositions.sealed(saving));
    synchronized (this) {
      isChanged = !state.equals(saving);
    }
  }
}
