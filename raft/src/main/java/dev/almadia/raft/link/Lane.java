// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.link;

/** One of the two streams to a peer. Data must never delay heartbeats and votes (bug class 27). */
public enum Lane {
  /** Votes, heartbeats, all answers, leaderships. */
  CONTROL,
  /** This lane carries append requests. */
  DATA
}
