// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history;

/**
 * A group member was assigned a partition.
 *
 * @param call client and times; reads under this assignment use the same session
 * @param partition the assigned partition
 * @param tenure the assignment, as identified by the broker
 * @param joinedNanos when the member began to join; the assignment is no older
 * @param startOffset the committed offset, where delivery starts
 * @param terms the group's settings
 */
public record Ownership(
    Call call,
    PartitionId partition,
    AssignmentId tenure,
    long joinedNanos,
    long startOffset,
    Terms terms)
    implements Operation {

  /**
   * All members of a group have these options.
   *
   * @param atMostOnce the broker commits before it sends; else the member does, behind its work
   * @param fromStart a new group begins with the first record that is kept
   */
  public record Terms(boolean atMostOnce, boolean fromStart) {}

  @Override
  public boolean succeeded() {
    return call.completed();
  }

  @Override
  public Ownership with(Call other) {
    return new Ownership(other, partition, tenure, joinedNanos, startOffset, terms);
  }
}
