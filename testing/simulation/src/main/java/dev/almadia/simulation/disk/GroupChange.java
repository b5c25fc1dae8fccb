// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.disk;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.HardState;
import dev.almadia.raft.core.log.Checkpoint;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The changes of one write round to one Raft group, with the previous state for checks and undo. A
 * round truncates first, then appends, then trims.
 *
 * @param groupId the Raft group
 * @param replicaId its replica on this disk
 * @param created the round created the replica, possibly after destroying an earlier one
 * @param destroyed the round destroyed it
 * @param hardStateBefore term and vote before
 * @param hardState term and vote after
 * @param originBefore where its log began before
 * @param origin where it begins after
 * @param removedBelow trimmed entries, ascending
 * @param removed truncated entries, or all entries after a destroy or reset, ascending
 * @param appended appended entries, ascending
 * @param commitIndexBefore known to be committed before
 * @param commitIndex known to be committed after; 0 once destroyed
 * @param checkpointBefore checkpoint before, null if there was none
 */
public record GroupChange(
    long groupId,
    int replicaId,
    boolean created,
    boolean destroyed,
    HardState hardStateBefore,
    HardState hardState,
    LogOrigin originBefore,
    LogOrigin origin,
    List<Entry> removedBelow,
    List<Entry> removed,
    List<Entry> appended,
    long commitIndexBefore,
    long commitIndex,
    @Nullable Checkpoint checkpointBefore) {}
