// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.check;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.GroupConfigCodec;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.core.log.StandIn;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The full history of one Raft group: each payload by (term, index), the replicas that store it,
 * committed entries, leaders and votes. Maps are only read by key, so their order cannot affect a
 * run.
 */
final class GroupLedger {
  /** An entry that some broker made, and its fate. */
  static final class Known {
    final int crc32c;
    final long prevTerm;
    final long nextOffset;

    /** Replicas that have it on disk, one bit each; and those that have synced it. */
    long written;

    long synced;

    Known(int crc32c, long prevTerm, long nextOffset) {
      this.crc32c = crc32c;
      this.prevTerm = prevTerm;
      this.nextOffset = nextOffset;
    }

    /** Whether an entry with its term and index is this one, or the stand-in for it. */
    boolean matches(Entry entry) {
      if (entry.kind() != EntryKind.LOST) {
        return nextOffset == entry.nextOffset() && crc32c == entry.header().crc32c();
      }
      // Nobody knows the borders between lost headers, so the first stand-in has all their offsets.
      return StandIn.of(entry).kind() == EntryKind.LOST
          ? nextOffset <= entry.nextOffset()
          : nextOffset == entry.nextOffset();
    }
  }

  private static final int TERM_SHIFT = 40;

  final long groupId;
  final Map<Long, Integer> leaders = new HashMap<>();
  final Map<Ballot, Integer> votes = new HashMap<>();

  /** The last entry of each candidate. */
  final Map<Ballot, EntryId> candidates = new HashMap<>();

  /** The incarnation of each replica's disk. */
  final Map<Integer, String> disks = new HashMap<>();

  record Ballot(long term, int replicaId) {}

  private static final int REPLICAS_MAX = 63;

  /** Each replica's bit. */
  private final Map<Integer, Long> bits = new HashMap<>();

  /** The newest configuration that is known to be committed, and its index; none before. */
  GroupConfig committedConfig = GroupConfig.UNKNOWN;

  long committedConfigIndex = -1;

  /** The configuration that some leader appended last: the one of the highest term and index. */
  GroupConfig newestConfig = GroupConfig.UNKNOWN;

  private EntryId newestConfigId = EntryId.ZERO;
  private final Map<Long, Known> known = new HashMap<>();

  /** Term of the entry that the leader of a term has at an index, as far as it has sent it. */
  private final Map<LeaderIndex, Long> sent = new HashMap<>();

  private record LeaderIndex(long leaderTerm, long index) {}

  private long[] committedTerms = new long[64];
  private long[] committedNextOffsets = new long[64];

  /** The term in which each entry was committed; later than its own if another leader did it. */
  private long[] committingTerms = new long[64];

  private int committed;

  GroupLedger(long groupId) {
    this.groupId = groupId;
  }

  private static long key(long term, long index) {
    return (term << TERM_SHIFT) | index;
  }

  long bit(int replicaId) {
    Long bit = bits.get(replicaId);
    if (bit == null) {
      if (bits.size() == REPLICAS_MAX) {
        throw new IllegalStateException("group " + groupId + " has had too many replicas");
      }
      bit = 1L << bits.size();
      bits.put(replicaId, bit);
    }
    return bit;
  }

  /** Names the replicas of a mask, for messages. */
  List<String> replicasIn(long mask) {
    TreeSet<Integer> in = new TreeSet<>();
    bits.forEach((replica, bit) -> {
      if ((mask & bit) != 0) {
        in.add(replica);
      }
    });
    return in.stream().map(ReplicaId::show).toList();
  }

  /** Some replica shows this as committed. */
  void configCommitted(long index, GroupConfig config) {
    if (index > committedConfigIndex && !config.voters().isEmpty()) {
      committedConfigIndex = index;
      committedConfig = config;
    }
  }

  private void noteConfig(Entry entry) {
    boolean isNewer =
        entry.term() > newestConfigId.term()
            || (entry.term() == newestConfigId.term() && entry.index() > newestConfigId.index());
    if (entry.kind() == EntryKind.CONFIG && isNewer) {
      newestConfigId = entry.id();
      newestConfig = GroupConfigCodec.decode(entry.payload());
    }
  }

  @Nullable Known known(long term, long index) {
    return known.get(key(term, index));
  }

  /** The entry as first seen; this one, if it is the first. */
  Known meet(Entry entry, long prevTerm) {
    Known met = known.get(key(entry.term(), entry.index()));
    if (met == null) {
      met = new Known(entry.header().crc32c(), prevTerm, entry.nextOffset());
      known.put(key(entry.term(), entry.index()), met);
      noteConfig(entry);
    }
    return met;
  }

  void sent(long leaderTerm, long index, long entryTerm) {
    sent.put(new LeaderIndex(leaderTerm, index), entryTerm);
  }

  /** Returns what a leader sent at this index; null if it sent nothing. */
  @Nullable Long sentBy(long leaderTerm, long index) {
    return sent.get(new LeaderIndex(leaderTerm, index));
  }

  long committed() {
    return committed;
  }

  long committedTerm(long index) {
    return index == 0 ? 0 : committedTerms[(int) index - 1];
  }

  long committedNextOffset(long index) {
    return index == 0 ? 0 : committedNextOffsets[(int) index - 1];
  }

  /**
   * The last index that was committed in this term or an earlier one. A leader of the term must
   * have it (Raft, figure 3, leader completeness). The entries' own terms do not tell: a candidate
   * of term 3 may count its votes after the leader of term 4 has committed entries of term 2.
   */
  long committedBy(long term) {
    int index = committed;
    while (index > 0 && committingTerms[index - 1] > term) {
      index--;
    }
    return index;
  }

  /** The next index is committed with this entry, as a replica in this term shows. */
  void commit(Entry entry, long term) {
    if (committed == committedTerms.length) {
      committedTerms = Arrays.copyOf(committedTerms, committed * 2);
      committingTerms = Arrays.copyOf(committingTerms, committed * 2);
      committedNextOffsets = Arrays.copyOf(committedNextOffsets, committed * 2);
    }
    committedTerms[committed] = entry.term();
    committingTerms[committed] = term;
    committedNextOffsets[committed] = entry.nextOffset();
    committed++;
  }

  /** Index of the committed entry that holds the record, 0 if it is not committed. */
  long indexOfOffset(long offset) {
    int low = 0;
    int high = committed;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (committedNextOffsets[middle] > offset) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low == committed ? 0 : low + 1;
  }
}
