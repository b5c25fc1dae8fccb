// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import java.util.List;

/** The result of validating a {@link ProducerWrite} or an opening at the leader. */
public sealed interface Verdict {
  /** Why something is refused. */
  enum Refusal {
    /** The producer was opened again since. */
    FENCED,
    /** The producer was not opened with this epoch. */
    UNKNOWN_EPOCH,
    /** The producer has used the other numbering in this partition. */
    NUMBERING_MIXED,
    /**
     * The log has later records but lacks some or all of these. The batch differs from the
     * original, or arrived too late.
     */
    REGRESSED,
    /** Records before these are missing. */
    GAP,
    /** There are as many producers as the partition may have. */
    LIMIT
  }

  /**
   * Append all parts except the leading duplicates.
   *
   * @param offsets first offset of each duplicate part; -1 if it is no longer known
   */
  record Append(List<Long> offsets) implements Verdict {}

  /**
   * All parts are duplicates of applied or pending entries.
   *
   * @param offsets first offset of each part; -1 if it is no longer known
   */
  record Duplicate(List<Long> offsets) implements Verdict {}

  /**
   * Nothing is appended.
   *
   * @param refusal why
   * @param state what is known of the producer
   */
  record Refused(Refusal refusal, ProducerState state) implements Verdict {}
}
