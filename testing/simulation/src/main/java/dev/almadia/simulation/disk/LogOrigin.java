// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.disk;

import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.log.LogStart;

/**
 * The start of a stored log and the configuration at that point.
 *
 * @param start the last trimmed entry
 * @param config newest configuration at or below it
 * @param configIndex index of its entry, 0 if the group was created with it, or it is not known
 */
public record LogOrigin(LogStart start, GroupConfig config, long configIndex) {
  static LogOrigin created(GroupConfig config) {
    return new LogOrigin(new LogStart(EntryId.ZERO, 0, 0), config, 0);
  }
}
