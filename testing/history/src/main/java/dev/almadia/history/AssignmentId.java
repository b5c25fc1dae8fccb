// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history;

import java.util.Comparator;

/**
 * Identifies the assignment of a partition to one member's stream. Assignments of a partition are
 * ordered by partition session, then by member epoch.
 *
 * @param group name of the group
 * @param partitionSession as the broker numbered it; 0 where nobody had the partition
 * @param memberEpoch of the membership; 0 where nobody had the partition
 */
public record AssignmentId(String group, long partitionSession, long memberEpoch)
    implements Comparable<AssignmentId> {
  private static final Comparator<AssignmentId> ORDER =
      Comparator.comparing(AssignmentId::group)
          .thenComparingLong(AssignmentId::partitionSession)
          .thenComparingLong(AssignmentId::memberEpoch);

  /** Stands for a partition without an owner. */
  public static AssignmentId nobody(String group) {
    return new AssignmentId(group, 0, 0);
  }

  /** Whether a member had it. */
  public boolean isOwned() {
    return partitionSession != 0;
  }

  @Override
  public int compareTo(AssignmentId other) {
    return ORDER.compare(this, other);
  }

  /** "session 4, epoch 17 of group orders", for people. */
  @Override
  public String toString() {
    String who = isOwned() ? "session " + partitionSession + ", epoch " + memberEpoch : "nobody";
    return who + " of group " + group;
  }
}
