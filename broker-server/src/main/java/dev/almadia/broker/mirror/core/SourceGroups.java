// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror.core;

import dev.almadia.internal.v1.OffsetToCommit;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;

/**
 * A source's consumer groups, by the names that they have here.
 *
 * @param offsets what their coordinators have answered. The topics have names, and no ids
 * @param running those that have members
 * @param unreadable why the source refuses to show a group
 * @param problem why some may be missing for now; empty if all are here
 */
public record SourceGroups(
    SortedMap<String, List<OffsetToCommit>> offsets,
    Set<String> running,
    Map<String, String> unreadable,
    String problem) {
  public SourceGroups(SortedMap<String, List<OffsetToCommit>> offsets, String problem) {
    this(offsets, Set.of(), Map.of(), problem);
  }

  /** Whether the source has answered for a group. Absence from a list proves nothing. */
  public boolean knows(String group) {
    return offsets.containsKey(group) || unreadable.containsKey(group);
  }
}
