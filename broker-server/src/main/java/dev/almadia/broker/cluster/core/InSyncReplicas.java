// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.raft.core.config.ReplicaId;
import org.jspecify.annotations.Nullable;

/**
 * Reads from the replicas' reports which of them are in sync. The leader decides that, in {@link
 * dev.almadia.raft.core.InSyncSet}. Pure.
 */
public final class InSyncReplicas {
  private InSyncReplicas() {}

  /** Whether a replica is in sync, or why it is not. */
  public enum State {
    IN_SYNC,
    /** Its broker does not answer. */
    STOPPED,
    /** Its broker runs, but the replica is damaged or needs a newer version. */
    OUT_OF_SERVICE,
    /** It is being created, does not vote yet, or lacks entries or segments. */
    CATCHING_UP
  }

  /**
   * The state of the replica on one broker. A replica that cannot read some records still takes
   * writes, so that alone changes nothing.
   *
   * @param report null if the broker has answered without this replica
   * @param leader null if there is none; nobody can tell then that a running replica is behind
   */
  public static State stateOf(
      int brokerId, @Nullable ReplicaReport report, @Nullable ReplicaReport leader) {
    if (report != null && !report.getProblem().isEmpty()) {
      return State.OUT_OF_SERVICE;
    }
    return report != null
            && hasSegments(report)
            && (leader == null || keepsUp(brokerId, report, leader))
        ? State.IN_SYNC
        : State.CATCHING_UP;
  }

  /** Waiting would not bring a segment that no replica has. */
  static boolean hasSegments(ReplicaReport report) {
    return report.getSegments().getMissing() <= report.getSegments().getLost();
  }

  private static boolean keepsUp(int brokerId, ReplicaReport report, ReplicaReport leader) {
    return leader.getInSyncReplicaIdsList().contains(ReplicaId.of(brokerId, report.getLife()));
  }
}
