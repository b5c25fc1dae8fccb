// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.core;

import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.core.log.LogStart;
import dev.almadia.raft.core.log.StateName;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A message between replicas of one Raft group. Sender and receiver are replica ids. {@code term}
 * is the sender's term, with two exceptions: a pre-vote request carries the term that the sender
 * would campaign in, and a granted pre-vote response repeats that term.
 */
public sealed interface Message {
  /** Which message it is, for exhaustive switches. */
  enum Kind {
    PRE_VOTE_REQUEST,
    PRE_VOTE_RESPONSE,
    VOTE_REQUEST,
    VOTE_RESPONSE,
    APPEND_REQUEST,
    APPEND_RESPONSE,
    HEARTBEAT,
    HEARTBEAT_RESPONSE,
    TIMEOUT_NOW,
    RESET_LOG,
    RESET_RESPONSE
  }

  Kind kind();

  int from();

  int to();

  /** Term, see the type's description. */
  long term();

  /**
   * Asks whether the receiver would vote for the sender. It changes nothing at the receiver.
   *
   * @param last the sender's last entry
   * @param transfer the leader asked for the election: stickiness does not apply
   */
  record PreVoteRequest(int from, int to, long term, EntryId last, boolean transfer)
      implements Message {
    @Override
    public Kind kind() {
      return Kind.PRE_VOTE_REQUEST;
    }
  }

  /** Answer to {@link PreVoteRequest}. */
  record PreVoteResponse(int from, int to, long term, boolean granted) implements Message {
    @Override
    public Kind kind() {
      return Kind.PRE_VOTE_RESPONSE;
    }
  }

  /**
   * Asks for a vote. The sender's own vote must be durable first, or it could vote again in this
   * term after a crash.
   */
  record VoteRequest(int from, int to, long term, EntryId last, boolean transfer)
      implements Message {
    @Override
    public Kind kind() {
      return Kind.VOTE_REQUEST;
    }
  }

  /**
   * Answers a {@link VoteRequest}. A grant must be durable first, or the voter could vote again in
   * this term after a crash.
   */
  record VoteResponse(int from, int to, long term, boolean granted) implements Message {
    @Override
    public Kind kind() {
      return Kind.VOTE_RESPONSE;
    }
  }

  /**
   * Appends entries after {@code prev}. A request without entries is a probe.
   *
   * @param prevNextOffset record offset after {@code prev}
   * @param commitIndex the leader's commit index; may be beyond the entries
   * @param entries consecutive, not to be changed
   */
  record AppendRequest(
      int from,
      int to,
      long term,
      EntryId prev,
      long prevNextOffset,
      long commitIndex,
      List<Entry> entries)
      implements Message {
    AppendRequest withEntries(List<Entry> fewer) {
      return new AppendRequest(from, to, term, prev, prevNextOffset, commitIndex, fewer);
    }

    @Override
    public Kind kind() {
      return Kind.APPEND_REQUEST;
    }
  }

  /**
   * Answer to {@link AppendRequest}.
   *
   * @param success the entries fit
   * @param matchIndex if success: the entries up to here match the leader's and are durable. Later
   *     entries are not verified, so they must not count for a commit
   * @param rejectedIndex if not: index of the request's {@code prev}
   * @param hint if not: where the follower's log may agree; the next probe goes at or below it
   * @param isFull the follower's disk has no room for records: it took what comes before the first
   *     new one, and takes none until it says otherwise
   */
  record AppendResponse(
      int from,
      int to,
      long term,
      boolean success,
      long matchIndex,
      long rejectedIndex,
      EntryId hint,
      boolean isFull)
      implements Message {
    @Override
    public Kind kind() {
      return Kind.APPEND_RESPONSE;
    }
  }

  /**
   * Tells a follower that the leader is alive. Batched with the heartbeats of other groups.
   *
   * @param commitIndex min(match index of this follower, commit index)
   * @param readRound newest read barrier round of the group, to be echoed
   */
  record Heartbeat(int from, int to, long term, long commitIndex, long readRound)
      implements Message {
    @Override
    public Kind kind() {
      return Kind.HEARTBEAT;
    }
  }

  /**
   * Answer to {@link Heartbeat}.
   *
   * @param verifiedIndex durable index that the follower has verified with this leader; 0 if none:
   *     the leader then probes (so that an idle follower that lost its tail is noticed)
   * @param readRound as in the heartbeat
   */
  record HeartbeatResponse(int from, int to, long term, long verifiedIndex, long readRound)
      implements Message {
    @Override
    public Kind kind() {
      return Kind.HEARTBEAT_RESPONSE;
    }
  }

  /**
   * Tells a follower that its log ends before the start of the leader's log.
   *
   * @param start where the leader's log starts
   * @param config configuration in force there; {@link GroupConfig#UNKNOWN} if the leader does not
   *     know it any more: then a later one is in the entries that follow
   * @param configIndex index of its entry
   * @param checkpoint the leader's state at the log start or later; the core leaves it null and the
   *     owner adds it
   * @param stateName instead of a large checkpoint; the receiver's owner fetches that first
   */
  record ResetLog(
      int from,
      int to,
      long term,
      LogStart start,
      GroupConfig config,
      long configIndex,
      @Nullable Checkpoint checkpoint,
      @Nullable StateName stateName)
      implements Message {
    /** A reset that names no state. */
    public ResetLog(
        int from,
        int to,
        long term,
        LogStart start,
        GroupConfig config,
        long configIndex,
        @Nullable Checkpoint checkpoint) {
      this(from, to, term, start, config, configIndex, checkpoint, null);
    }

    /** Returns a copy that has only the name of the state. */
    public ResetLog naming(StateName name) {
      return new ResetLog(from, to, term, start, config, configIndex, null, name);
    }

    /** Returns a copy that has the state of the sender's state machine. */
    public ResetLog with(Checkpoint added) {
      return new ResetLog(from, to, term, start, config, configIndex, added);
    }

    @Override
    public Kind kind() {
      return Kind.RESET_LOG;
    }
  }

  /**
   * Answer to {@link ResetLog}.
   *
   * @param startIndex the follower's log is durable up to this index and matches what the leader
   *     has or has trimmed
   */
  record ResetResponse(int from, int to, long term, long startIndex) implements Message {
    @Override
    public Kind kind() {
      return Kind.RESET_RESPONSE;
    }
  }

  /** Campaign at once, without pre-vote: the leader hands over. */
  record TimeoutNow(int from, int to, long term) implements Message {
    @Override
    public Kind kind() {
      return Kind.TIMEOUT_NOW;
    }
  }
}
