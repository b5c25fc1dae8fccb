// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.coordinator.core.Capacity.Growth;
import dev.almadia.broker.coordinator.core.Capacity.Resource;
import dev.almadia.broker.core.Caller;
import java.util.HashMap;
import java.util.Map;

/** Tells a {@link Capacity} what each group holds. Shard thread only. */
final class GroupUsage {
  /**
   * The allowance of a group for its members: about 100 ordinary ones, and one more for each
   * partition.
   */
  private static final long ALLOWANCE_BYTES = 256 << 10;

  private static final long ALLOWANCE_BYTES_PER_PARTITION = 3 << 10;

  /**
   * What is counted for a group.
   *
   * @param storedBytes the group with its offsets; 0 if there is no such group
   * @param memberBytes all that comes and goes with members and transactions
   * @param leaderBytes the classic members that the leader holds beside the stored ones
   */
  private record Counted(
      String owner, long storedBytes, long memberBytes, int partitions, long leaderBytes) {
    long withinAllowance() {
      return Math.min(memberBytes, ALLOWANCE_BYTES + ALLOWANCE_BYTES_PER_PARTITION * partitions);
    }

    long rest() {
      return storedBytes + memberBytes - withinAllowance();
    }
  }

  private static final Counted NOTHING = new Counted(Caller.NOBODY, 0, 0, 0, 0);

  private final Map<String, Counted> counted = new HashMap<>();
  private final Map<String, ConsumerGroup> groups;
  private final Capacity capacity;

  GroupUsage(Map<String, ConsumerGroup> groups, Capacity capacity) {
    this.groups = groups;
    this.capacity = capacity;
  }

  /** The principal, or without one the group's owner. */
  String ownerOf(String name, String principal) {
    return principal.isEmpty() ? counted.getOrDefault(name, NOTHING).owner : principal;
  }

  /** Follows a change of the replicated group. */
  void update(String name, String principal) {
    update(name, principal, counted.getOrDefault(name, NOTHING).leaderBytes);
  }

  /**
   * Follows the leader's classic members. The group counts for their principal even before they are
   * stored.
   */
  void update(String name, String principal, long leaderBytes) {
    ConsumerGroup group = groups.get(name);
    Counted before = counted.getOrDefault(name, NOTHING);
    Counted after = NOTHING;
    // Storing a generation is never refused, so its copy counts from the joins on.
    if (group != null) {
      after =
          new Counted(
              leaderBytes > 0 ? ownerOf(name, principal) : group.owner(),
              HeapBytes.ofGroup(name) + group.offsets().heapBytes(),
              group.memberHeapBytes()
                  + leaderBytes
                  + Math.max(leaderBytes, group.classic().heapBytes()),
              group.offsets().size(),
              leaderBytes);
    } else if (leaderBytes > 0) {
      after =
          new Counted(
              ownerOf(name, principal), HeapBytes.ofGroup(name), 2 * leaderBytes, 0, leaderBytes);
    }
    if (after.equals(before)) {
      return;
    }
    count(before, -1);
    count(after, 1);
    if (after.equals(NOTHING)) {
      counted.remove(name);
    } else {
      counted.put(name, after);
    }
  }

  private void count(Counted group, long sign) {
    capacity.add(Resource.GROUPS, group.owner, sign * Long.signum(group.storedBytes));
    capacity.add(Resource.GROUP_BYTES, group.owner, sign * group.rest());
    capacity.add(Resource.MEMBER_BYTES, group.owner, sign * group.withinAllowance());
  }

  /** The growth by these additions, which create the group if it does not exist. */
  Growth growthOf(
      String name, String principal, long offsetBytes, long memberBytes, int partitions) {
    Counted before = counted.getOrDefault(name, NOTHING);
    boolean isNew = before.equals(NOTHING) && (offsetBytes > 0 || memberBytes > 0);
    Counted after =
        new Counted(
            ownerOf(name, principal),
            before.storedBytes + offsetBytes + (isNew ? HeapBytes.ofGroup(name) : 0),
            before.memberBytes + memberBytes,
            before.partitions + partitions,
            0);
    return Growth.of(after.owner, isNew ? "" : name)
        .and(Resource.GROUPS, isNew ? 1 : 0)
        .and(Resource.GROUP_BYTES, after.rest() - before.rest())
        .and(Resource.MEMBER_BYTES, after.withinAllowance() - before.withinAllowance());
  }
}
