// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.disk;

import dev.almadia.raft.core.Entry;
import org.jspecify.annotations.Nullable;

/**
 * An entry that a repair has written again, with the previous state for checks and undo.
 *
 * @param entryFlaw what was wrong with the row of the whole entry; null if nothing
 * @param headerFlaw the same for the row of its header
 */
public record Rewrite(
    long groupId, Entry before, Entry after, @Nullable Flaw entryFlaw, @Nullable Flaw headerFlaw) {}
