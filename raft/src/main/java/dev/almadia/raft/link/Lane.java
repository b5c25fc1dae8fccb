// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.link;

/** One of the two streams to a peer. Data must never delay heartbeats and votes. */
public enum Lane {
  /** This lane carries votes, heartbeats, all responses and announcements of leaders. */
  CONTROL,
  /** This lane carries append requests. */
  DATA
}
