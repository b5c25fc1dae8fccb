// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history;

/**
 * A topic change, with the details that the checkers need.
 *
 * @param call client and times
 * @param action the kind of change
 * @param partition the topic; the partition number matters to {@link Action#TRIM} only
 * @param beforeOffset for TRIM, the offset below which records may be removed; else -1
 * @param windowMillis for REMEMBER, the deduplication window; else -1
 * @param outcome how it ended
 */
public record Admin(
    Call call,
    Action action,
    PartitionId partition,
    long beforeOffset,
    long windowMillis,
    Outcome outcome)
    implements Operation {

  /** Kinds of change. */
  public enum Action {
    /** The topic was made. */
    CREATE,
    /** The topic was deleted: nobody expects its records any more. */
    DELETE,
    /** Records of a partition below an offset may go. */
    TRIM,
    /** From now on the topic's records may go by age or size. */
    RETAIN,
    /** From now on the topic knows the ids of records for so long; 0 for not at all. */
    REMEMBER,
    /** Anything else; counted, not judged. */
    OTHER
  }

  /** A change of a whole topic that has begun. */
  public static Admin begun(Call call, Action action, String topic, long topicId) {
    PartitionId all = new PartitionId(topic, topicId, PartitionId.UNKNOWN);
    return new Admin(call, action, all, -1, -1, Outcome.UNKNOWN);
  }

  public static Admin trim(Call call, PartitionId partition, long beforeOffset) {
    return new Admin(call, Action.TRIM, partition, beforeOffset, -1, Outcome.UNKNOWN);
  }

  /** A change of a topic's window for record ids that has begun. */
  public static Admin remember(Call call, String topic, long topicId, long windowMillis) {
    PartitionId all = new PartitionId(topic, topicId, PartitionId.UNKNOWN);
    return new Admin(call, Action.REMEMBER, all, -1, windowMillis, Outcome.UNKNOWN);
  }

  public Admin ended(Outcome how) {
    return new Admin(call, action, partition, beforeOffset, windowMillis, how);
  }

  /** Made: the answer tells the id of the new incarnation. */
  public Admin created(long topicId) {
    PartitionId made = new PartitionId(partition.topic(), topicId, partition.partition());
    return new Admin(call, action, made, beforeOffset, windowMillis, Outcome.APPLIED);
  }

  /** Whether it certainly had no effect. */
  public boolean refused() {
    return call.completed() && outcome == Outcome.NOT_APPLIED;
  }

  @Override
  public boolean succeeded() {
    return call.completed() && outcome == Outcome.APPLIED;
  }

  @Override
  public Admin with(Call other) {
    return new Admin(other, action, partition, beforeOffset, windowMillis, outcome);
  }
}
