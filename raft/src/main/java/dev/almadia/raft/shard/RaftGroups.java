// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.PeerStatus;
import dev.almadia.raft.core.config.MemberTarget;
import dev.almadia.raft.core.log.StateName;
import dev.almadia.raft.store.Damage;
import dev.almadia.raft.store.Repair;
import dev.almadia.raft.store.RestoredGroup;
import dev.almadia.raft.store.StoreException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The broker's interface to its Raft groups on all shards. Any thread may call it, and no call
 * blocks. Calls that need a shard go through its bounded mailbox.
 */
public interface RaftGroups {
  /**
   * Starts a new or restored replica. A new one is created durably before it sends a message.
   * Opening a running group has no effect.
   *
   * <p>A damaged replica does not run. Opening it as a new replica of a later life discards its
   * data; any other call leaves it unchanged.
   *
   * @param restored what the store found; null for a new group
   */
  void open(GroupSpec spec, @Nullable RestoredGroup restored);

  /**
   * Stops a replica; its proposals and reads fail.
   *
   * @param destroy also remove its data, leaving a tombstone; also of a group that was found
   *     damaged. If its life cannot be read, it is taken to be that of the spec that it was opened
   *     with
   */
  void close(long groupId, boolean destroy);

  /**
   * Removes the data of a replica that was not opened, leaving a tombstone. It never has a view or
   * a {@link #problem}, which others would take for those of its successor.
   *
   * @param selfId its replica id, in case that cannot be read
   */
  void discard(RestoredGroup restored, int selfId);

  /** Submits a proposal. It always gets an outcome, even if the mailbox is full. */
  void propose(long groupId, Proposal proposal);

  /** Asks for a linearizable read. */
  void read(long groupId, ReadCallback callback);

  /** Hands leadership to the voter on that broker, if this replica leads and there is one. */
  void transferLeadership(long groupId, int toBroker);

  /**
   * Sets the target membership. The leader moves the group there in safe steps. Any replica may be
   * given the target, and keeps it until it gets another or stops.
   */
  void setTarget(long groupId, MemberTarget target);

  /**
   * Trims the log up to a committed entry on all replicas. Has no effect if this replica does not
   * lead, the entry is already trimmed, or the state machine needs the whole log. Repeat the call
   * until {@link GroupView#firstIndex} shows the result.
   *
   * @param index last index to remove
   */
  void advanceLogStart(long groupId, long index);

  /**
   * Makes the local replica the leader of these voters without an election, after a permanent loss
   * of quorum. This is unsafe, and the caller must log it as such; see {@link
   * dev.almadia.raft.core.RaftCore#forceConfig}. Committed entries that this log lacks are lost, so
   * choose the survivor with the greatest last entry. All other members are barred permanently. The
   * next target must be newer and must not name them.
   *
   * @param voters replica ids, this replica among them
   * @return completed on the shard's thread, in every case
   */
  CompletableFuture<ForceResult> forceConfig(long groupId, List<Integer> voters);

  /** Whether acknowledgements of the group wait for fsync, from now on. */
  void setSynced(long groupId, boolean synced);

  /**
   * Limits store reads for lagging followers across all groups. Entries still in memory do not
   * count, nor do as many bytes as a group appends meanwhile. The default is unlimited.
   *
   * @param bytesPerSecond at least 1; {@link Long#MAX_VALUE} for no limit
   */
  void setCatchUpRate(long bytesPerSecond);

  /** The replica's state, null if the group is not on this broker. */
  @Nullable GroupView view(long groupId);

  /**
   * Describes the local replica's problem, null if none is known. The replica does not run, or its
   * whole state is unusable. Unreadable entries alone are {@link #damage}.
   */
  default @Nullable String problem(long groupId) {
    return null;
  }

  /**
   * Whether the {@link #problem} is data from a newer version rather than damage. The replica is
   * suspended, keeps its data, and resumes when that version is installed. It must not be replaced.
   */
  default boolean isNewer(long groupId) {
    return false;
  }

  /**
   * Whether the {@link #problem} is a {@link dev.almadia.raft.core.HardState#forgotten forgotten}
   * vote. The replica has a view and applies what it knows to be committed, but it neither sends
   * nor takes messages. That ends with {@link #forceConfig}, or when it is destroyed.
   */
  default boolean isHeld(long groupId) {
    return false;
  }

  /**
   * Records a failed read. Wrong bytes and device errors in an entry become {@link #damage}. If a
   * newer version wrote the entry, the replica stops. NOT_FOUND is ignored, because the read may
   * have raced with a write, trim or truncation.
   */
  void report(long groupId, StoreException failure);

  /**
   * The entries of the local replica that are known to be unreadable, ascending. There are at most
   * 100 ranges, and they may include intact entries.
   */
  List<Damage> damage(long groupId);

  /** Replaces the known {@link #damage} among these entries (inclusive) by what was found. */
  void setDamage(long groupId, long fromIndex, long toIndex, List<Damage> found);

  /**
   * The replica's state, and the terms of these entries.
   *
   * @return completed on the shard's thread; empty if the replica does not run
   */
  CompletableFuture<Optional<ReplicaMemory>> memory(long groupId, List<Long> indexes);

  /**
   * Whether the replica runs, and has {@link #damage} in a committed entry that it has yet to
   * apply.
   */
  boolean isBlocked(long groupId);

  /** The id of the local replica, also of one that was restored as damaged; 0 if it is unknown. */
  int replicaId(long groupId);

  /**
   * Restores a replica again that was opened as damaged, and starts it if it is intact now.
   *
   * @return whether it was intact; completed on the shard's thread
   */
  CompletableFuture<Boolean> resume(long groupId);

  /** The ids of the groups that have {@link #damage}, ascending. */
  List<Long> withDamage();

  /**
   * Stores copies of unreadable entries, whether or not the replica runs. The caller bounds the
   * repairs that it has under way.
   *
   * @return completed when the round is synced; only a read proves that the store took them
   */
  CompletableFuture<Void> repair(Repair repair);

  /**
   * The piece of a large state that starts at this byte, for a follower that was told its name.
   *
   * @return completed on the shard's thread; empty if this replica no longer offers that state
   */
  CompletableFuture<ByteBuffer> readState(long groupId, StateName name, int position);

  /** See {@link LogWriter#slowRoundNanos}. */
  long slowRoundNanos();

  /** All groups that run here. */
  List<GroupView> views();

  /** The ids of the groups that run here and do not sleep. */
  List<Long> awake();

  /** The ids of the groups that have a {@link #problem}, ascending. */
  List<Long> withProblem();

  /** A leader's view of its followers; answered on the shard thread, empty if it does not lead. */
  void peers(long groupId, Consumer<List<PeerStatus>> answer);

  /**
   * Committed entries that are still in memory, consecutive from {@code fromIndex}, at most {@code
   * maxBytes} (at least one entry); empty if the first is not in memory or not committed.
   */
  List<Entry> cached(long groupId, long fromIndex, long maxBytes);
}
