// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.core;

import dev.almadia.raft.core.config.MemberTarget;
import java.util.List;

/** An input of a {@link RaftCore} other than a tick, a proposal or a read request. */
public sealed interface RaftInput {
  /** Which input it is, for exhaustive switches. */
  enum Kind {
    PEER_MESSAGE,
    LOG_PERSISTED,
    ENTRIES_LOADED,
    LOAD_FAILED,
    PEER_UNREACHABLE,
    PEER_REACHABLE,
    TRANSFER_TO,
    CAMPAIGN,
    SET_TARGET,
    ADVANCE_LOG_START
  }

  Kind kind();

  /** A message from another replica, or one to itself that had to wait for the disk. */
  record PeerMessage(Message message) implements RaftInput {
    @Override
    public Kind kind() {
      return Kind.PEER_MESSAGE;
    }
  }

  /** The round that carried {@link Effects#appendMark()} is as durable as the group demands. */
  record LogPersisted(LogMark mark) implements RaftInput {
    @Override
    public Kind kind() {
      return Kind.LOG_PERSISTED;
    }
  }

  /**
   * Answer to an {@link Effects.LoadRequest}.
   *
   * @param term term of the request; stale answers are dropped
   * @param peer replica that needs them
   * @param prev the entry before the first
   * @param prevNextOffset record offset after {@code prev}
   * @param entries at least one, consecutive from prev.index + 1
   */
  record EntriesLoaded(long term, int peer, EntryId prev, long prevNextOffset, List<Entry> entries)
      implements RaftInput {
    @Override
    public Kind kind() {
      return Kind.ENTRIES_LOADED;
    }
  }

  /** A load could not be done now; the core asks again later. */
  record LoadFailed(long term, int peer) implements RaftInput {
    @Override
    public Kind kind() {
      return Kind.LOAD_FAILED;
    }
  }

  /**
   * This broker fell silent or its connection closed, so its replicas are unreachable. If it hosts
   * the leader, a follower drops leader stickiness and starts a pre-vote after a short random
   * pause. A leader stops its pipeline to that peer.
   */
  record PeerUnreachable(int brokerId) implements RaftInput {
    @Override
    public Kind kind() {
      return Kind.PEER_UNREACHABLE;
    }
  }

  /** The broker connected or is heard again: a leader probes it at once. */
  record PeerReachable(int brokerId) implements RaftInput {
    @Override
    public Kind kind() {
      return Kind.PEER_REACHABLE;
    }
  }

  /** Hand leadership to this voter, a replica id; ignored unless leader. */
  record TransferTo(int replicaId) implements RaftInput {
    @Override
    public Kind kind() {
      return Kind.TRANSFER_TO;
    }
  }

  /** Start a pre-vote now; used once for the replica that is meant to lead a new group. */
  record Campaign() implements RaftInput {
    @Override
    public Kind kind() {
      return Kind.CAMPAIGN;
    }
  }

  /**
   * Trims the log up to this entry on all replicas. Ignored unless this replica leads and the entry
   * is committed. {@link Effects#logStart()} follows when the trim's own entry is committed.
   *
   * @param index last index to remove
   * @param nextOffset record offset after it
   * @param maxTimestampMs highest timestamp up to it
   */
  record AdvanceLogStart(long index, long nextOffset, long maxTimestampMs) implements RaftInput {
    @Override
    public Kind kind() {
      return Kind.ADVANCE_LOG_START;
    }
  }

  /**
   * Sets the target membership. Every replica keeps it until the next one; the leader acts on it.
   */
  record SetTarget(MemberTarget target) implements RaftInput {
    @Override
    public Kind kind() {
      return Kind.SET_TARGET;
    }
  }
}
