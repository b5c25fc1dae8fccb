// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

/** Why a proposal failed. */
public enum ProposalFailure {
  /** This replica does not lead. Certainly not in the log. */
  NOT_LEADER,
  /**
   * The leader has not committed in its term yet, or is transferring leadership. Not in the log.
   */
  NOT_READY,
  /** Too much is uncommitted or queued. Not in the log. */
  OVERLOADED,
  /** Too few replicas have disk space for the records. Not in the log. */
  FULL,
  /** The group is not on this broker (any more). Not in the log. */
  NO_SUCH_GROUP,
  /** The broker stops. Not in the log. */
  STOPPING,
  /** Appended, and then leadership was lost: it may be committed by another leader, or never. */
  OUTCOME_UNKNOWN
}
