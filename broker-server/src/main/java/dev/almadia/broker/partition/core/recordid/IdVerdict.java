// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.recordid;

/** The result of validating a batch's record ids at the leader. */
public sealed interface IdVerdict {
  /** No record is known: all are to be appended. */
  record Append() implements IdVerdict {}

  /** The batch's ids are needed but were not read. */
  record Unread() implements IdVerdict {}

  /**
   * Some or all records are there already, or are the same as others of the batch.
   *
   * @param originals which they are, and where the originals are
   */
  record Known(Originals originals) implements IdVerdict {}

  /**
   * The partition has no room for more ids.
   *
   * @param windowMs how long ids are kept
   * @param oldestMs append time of the oldest id, in milliseconds since 1970; -1 if there is none
   */
  record Full(long windowMs, long oldestMs) implements IdVerdict {}
}
