// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history;

import java.util.Comparator;

/**
 * Identifies the assignment of a partition to one member's stream. Assignments of a partition are ordered by partition session, then by member epoch.
 * @param group name of the group
 * @param partitionSession as the broker numbered it; 0 where nobody had the partition
 * @param memberEpoch of the membership; 0 where nobody had the partition
 */
public record Tenure(String group, long partitionSession, long memberEpoch)
    implements Comparable<Tenure> {
  private static final Comparator<Tenure> ORDER =
      Comparator.comparing(Tenure::group)
          .thenComparingLong(Tenure::partitionSession)
          .thenComparingLong(Tenure::memberEpoch);

  /** That nobody has the partition. */
  public static Tenure nobody(String group) {
    return new Tenure(group, 0, 0);
  }

  /** Whether a member had it. */
  public boolean isOwned() {
    return partitionSession != 0;
  }

  @Override
  public int compareTo(Tenure other) {
    return ORDER.compare(this, other);
  }

  /** "session 4, epoch 17 of group orders", for people. */
  @Override
  public String toString() {
    String who = isOwned() ? "session " + partitionSession + ", epoch " + memberEpoch : "nobody";
    return who + " of group " + group;
  }
}
