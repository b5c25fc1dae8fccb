// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.coordinator.core.Capacity.Growth;
import dev.almadia.broker.coordinator.core.Capacity.Resource;
import dev.almadia.broker.core.Caller;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/** Tells a {@link Capacity} what each group holds. Shard thread only. */
final class GroupUsage {
  /**
   * The allowance of a group for its members: about 100 ordinary ones, and one more for each
   * partition.
   */
  private static final long ALLOWANCE_BYTES = 256 << 10;

  private static final long ALLOWANCE_BYTES_PER_PARTITION = 3 << 10;

  /**
   * So much of a packed group's head counts with its offsets: the history of a few members. More
   * counts with the members, because it was admitted as theirs.
   */
  private static final int STORED_HEAD_BYTES = 256;

  /**
   * A checkpoint is several times larger than the packed offsets, and is built in the heap. So what
   * a principal has in it beyond this size counts too.
   */
  static final long FREE_CHECKPOINT_BYTES = 16 << 20;

  /**
   * What is counted for a group.
   *
   * @param storedBytes the group with its offsets; 0 if there is no such group
   * @param memberBytes all that comes and goes with members and transactions
   * @param checkpointBytes the size of its offsets in a checkpoint
   */
  record Counted(
      String owner, long storedBytes, long memberBytes, int partitions, long checkpointBytes) {
    long withinAllowance() {
      return Math.min(memberBytes, ALLOWANCE_BYTES + ALLOWANCE_BYTES_PER_PARTITION * partitions);
    }

    long rest() {
      return storedBytes + memberBytes - withinAllowance();
    }
  }

  private static final Counted NOTHING = new Counted(Caller.NOBODY, 0, 0, 0, 0);

  /** The classic members that the leader holds beside the stored ones. */
  private record Led(String owner, long bytes) {}

  private final Map<String, Led> led = new HashMap<>();
  private final Map<String, Long> checkpointBytesByOwner = new HashMap<>();
  private final GroupStore groups;
  private final Capacity capacity;

  /** Counts the groups that the store has. */
  GroupUsage(GroupStore groups, Capacity capacity) {
    this.groups = groups;
    this.capacity = capacity;
    groups.all().keySet().forEach(name -> count(of(name), 1));
  }

  /** The principal, or without one the group's owner. */
  String ownerOf(String name, String principal) {
    return principal.isEmpty() ? of(name).owner : principal;
  }

  /** Whether the leader holds classic members of the group, stored or not. */
  boolean hasLedMembers(String name) {
    return led.containsKey(name);
  }

  /** What the group counts now. It is derived, so that an idle group needs no entry here. */
  Counted of(String name) {
    StoredGroup stored = groups.peek(name);
    Led members = led.get(name);
    if (stored == null && members == null) {
      return NOTHING;
    }
    long storedBytes = HeapBytes.ofGroup(name);
    long memberBytes = members == null ? 0 : members.bytes;
    // Storing a generation is never refused, so its copy counts from the joins on.
    if (stored instanceof ConsumerGroup group) {
      memberBytes += Math.max(memberBytes, group.classic().heapBytes());
      memberBytes += group.memberHeapBytes();
      storedBytes += HeapBytes.UNPACKED;
    } else if (members != null) {
      memberBytes += members.bytes;
      storedBytes += HeapBytes.UNPACKED;
    }
    if (stored instanceof PackedGroup packed) {
      storedBytes += Math.min(packed.headBytes(), STORED_HEAD_BYTES);
      memberBytes += Math.max(0, packed.headBytes() - STORED_HEAD_BYTES);
    }
    GroupOffsets offsets = stored == null ? new GroupOffsets() : stored.offsets();
    return new Counted(
        members == null ? Objects.requireNonNull(stored).owner() : members.owner,
        storedBytes + offsets.heapBytes(),
        memberBytes,
        offsets.size(),
        offsets.bytes());
  }

  /** Follows a change of the replicated group, which counted so much before. */
  void update(String name, String principal, Counted before) {
    if (!principal.isEmpty()) {
      led.computeIfPresent(name, (_, members) -> new Led(principal, members.bytes));
    }
    Counted after = of(name);
    if (!after.equals(before)) {
      count(before, -1);
      count(after, 1);
    }
  }

  /**
   * Follows the leader's classic members. The group counts for their principal even before they are
   * stored.
   */
  void update(String name, String principal, long leaderBytes) {
    Counted before = of(name);
    if (leaderBytes > 0) {
      led.put(name, new Led(before.owner, leaderBytes));
    } else {
      led.remove(name);
    }
    update(name, principal, before);
  }

  private void count(Counted group, long sign) {
    long before = checkpointBytesByOwner.getOrDefault(group.owner, 0L);
    long after = before + sign * group.checkpointBytes;
    checkpointBytesByOwner.compute(group.owner, (owner, known) -> after == 0 ? null : after);
    long ofCheckpoint =
        Math.max(after, FREE_CHECKPOINT_BYTES) - Math.max(before, FREE_CHECKPOINT_BYTES);
    capacity.add(Resource.GROUPS, group.owner, sign * Long.signum(group.storedBytes));
    capacity.add(Resource.GROUP_BYTES, group.owner, sign * group.rest() + ofCheckpoint);
    capacity.add(Resource.MEMBER_BYTES, group.owner, sign * group.withinAllowance());
  }

  /** The growth by these additions, which create the group if it does not exist. */
  Growth growthOf(
      String name, String principal, long offsetBytes, long memberBytes, int partitions) {
    Counted before = of(name);
    boolean unpacks =
        memberBytes > 0 && !hasLedMembers(name) && !(groups.peek(name) instanceof ConsumerGroup);
    boolean isNew = before.equals(NOTHING) && (offsetBytes > 0 || memberBytes > 0);
    Counted after =
        new Counted(
            ownerOf(name, principal),
            before.storedBytes
                + offsetBytes
                + (isNew ? HeapBytes.ofGroup(name) : 0)
                + (unpacks ? HeapBytes.UNPACKED : 0),
            before.memberBytes + memberBytes,
            before.partitions + partitions,
            0);
    return Growth.of(after.owner, isNew ? "" : name)
        .and(Resource.GROUPS, isNew ? 1 : 0)
        .and(Resource.GROUP_BYTES, after.rest() - before.rest())
        .and(Resource.MEMBER_BYTES, after.withinAllowance() - before.withinAllowance());
  }
}
