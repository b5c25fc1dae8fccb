// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.core.log;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.HardState;
import dev.almadia.raft.core.config.GroupConfig;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The stored state that a replica starts from.
 *
 * @param hardState term and vote
 * @param selfId replica id that it was created with
 * @param config newest configuration at or below commitIndex, or the one that the group was created
 *     with; later ones are in the tail
 * @param configIndex index of its entry, 0 if the group was created with it
 * @param prev the entry before the first one kept; {@link EntryId#ZERO} for a log that was never
 *     trimmed
 * @param startOffset record offset before the first entry kept
 * @param startMaxTimestampMs highest timestamp before the first entry kept, 0 if none
 * @param runs terms of all entries kept, ascending; empty if there are none
 * @param commitIndex index known to be committed when the last round was written; at least
 *     prev.index
 * @param commitNextOffset record offset after the entry at commitIndex
 * @param commitMaxTimestampMs highest timestamp up to commitIndex, 0 if none
 * @param tail all entries behind commitIndex, consecutive, checked
 * @param checkpoint the state at prev.index or later, possibly beyond the log's end; may be null if
 *     the log was never trimmed
 */
public record RestoredLog(
    HardState hardState,
    int selfId,
    GroupConfig config,
    long configIndex,
    EntryId prev,
    long startOffset,
    long startMaxTimestampMs,
    List<TermRun> runs,
    long commitIndex,
    long commitNextOffset,
    long commitMaxTimestampMs,
    List<Entry> tail,
    @Nullable Checkpoint checkpoint) {
  public RestoredLog {
    runs = List.copyOf(runs);
    tail = List.copyOf(tail);
  }

  /** State of a replica that was just created. */
  public static RestoredLog empty(int selfId, GroupConfig config) {
    return empty(selfId, config, 0);
  }

  /** State of a replica that was just created in this term. */
  public static RestoredLog empty(int selfId, GroupConfig config, long term) {
    return new RestoredLog(
        new HardState(term, 0),
        selfId,
        config,
        0,
        EntryId.ZERO,
        0,
        0,
        List.of(),
        0,
        0,
        0,
        List.of(),
        null);
  }
}
