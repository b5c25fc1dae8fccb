// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.store;

import dev.almadia.raft.core.Entry;
import java.util.List;

/**
 * Intact copies of stored entries, which the store writes in their place. A repair changes neither
 * the bounds of the log nor its terms.
 *
 * <p>It may race with other writes, so the store skips what no longer fits: a repair for another
 * replica, an entry outside of the log, and an entry that {@link Entry#mayReplace} does not allow.
 * If the stored header is unreadable too, the caller must have proven that this is the entry.
 *
 * @param entries ascending, with or without gaps
 */
public record Repair(long groupId, int replicaId, List<Entry> entries) {}
