// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.store;

import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.log.LogStart;

/**
 * Discards a log and its checkpoint, and restarts it at a new position with a new checkpoint.
 *
 * @param start the new start; that entry is committed and above the stored commit index
 * @param config configuration in force there
 * @param configIndex index of its entry, 0 if it is not known
 */
public record LogReset(LogStart start, GroupConfig config, long configIndex) {}
