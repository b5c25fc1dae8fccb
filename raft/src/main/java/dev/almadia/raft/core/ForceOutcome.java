// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.core;

/** The result of {@link RaftCore#forceConfig}. */
public enum ForceOutcome {
  /** The replica leads as soon as its own vote is durable. */
  ACCEPTED,
  /** The replica already leads, so there was a quorum a moment ago. */
  LEADS,
  /** The replica heard from a leader within an election timeout, so there may be a quorum. */
  HAS_LEADER,
  /** The replica never heard from a leader, so it has no log to continue. */
  KNOWS_NO_MEMBERS,
  /** The voters do not include this replica, or are not all members of its configuration. */
  NOT_MEMBERS
}
