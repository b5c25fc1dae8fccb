// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.core;

/** How a broker's disk compares with those of the other brokers, from best to worst. */
public enum DiskState {
  OK,
  /** No report on the disk has arrived from the broker. */
  UNKNOWN,
  /** It was slow or stalled a short while ago. The broker gets no leaderships yet. */
  RECOVERING,
  /** It is much slower than the others. The broker hands its leaderships over. */
  SLOW,
  /** It does not answer, while the others do. The broker gives its leaderships up. */
  STALLED;

  /** Whether the broker may be given leaderships. */
  public boolean mayLead() {
    return this == OK || this == UNKNOWN;
  }

  /** Whether the broker gives its leaderships to others. */
  public boolean sheds() {
    return this == SLOW || this == STALLED;
  }
}
