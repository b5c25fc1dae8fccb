// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.TopicPartition;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Orders the calls of the application's onAssign and onRevoke. The calls for one partition never
 * overlap, and onRevoke runs only if onAssign has returned. Under the membership's lock.
 */
final class PartitionCallbacks {
  /** One call of onAssign or of onRevoke. */
  record Call(OwnedPartition partition, boolean isRevocation) {}

  private final boolean hasOnAssign;
  private final boolean hasOnRevoke;

  // The calls that have not begun.
  private final Map<TopicPartition, OwnedPartition> assignments = new LinkedHashMap<>();
  private final Map<TopicPartition, OwnedPartition> revocations = new LinkedHashMap<>();

  private final Map<TopicPartition, Call> running = new HashMap<>();

  PartitionCallbacks(ConsumerOptions options) {
    this.hasOnAssign = options.onAssign() != null;
    this.hasOnRevoke = options.onRevoke() != null;
  }

  void assigned(OwnedPartition partition) {
    if (hasOnAssign) {
      assignments.put(partition.source, partition);
    }
  }

  /** The partition is about to leave the member, or is lost. It may be called more than once. */
  void leaves(OwnedPartition partition) {
    Call call = running.get(partition.source);
    boolean isUnknownToProgram = assignments.get(partition.source) == partition;
    boolean isInOnRevoke = call != null && call.isRevocation();
    if (hasOnRevoke && !isUnknownToProgram && !isInOnRevoke && !partition.hasOnRevoke) {
      partition.hasOnRevoke = true;
      revocations.putIfAbsent(partition.source, partition);
    }
  }

  /** The member no longer owns the partition. */
  void removed(OwnedPartition partition) {
    assignments.remove(partition.source, partition);
  }

  /** Whether a partition must wait for a call before it delivers records. */
  boolean holdsRecords(TopicPartition source) {
    return assignments.containsKey(source) || holdsRelease(source);
  }

  /** Whether a partition must wait for a call before it is handed over. */
  boolean holdsRelease(TopicPartition source) {
    return revocations.containsKey(source) || running.containsKey(source);
  }

  /**
   * Returns a call that may begin; null if there is none.
   *
   * @param isInWork whether a handler still works on an earlier assignment of a partition
   */
  @Nullable Call due(Predicate<TopicPartition> isInWork) {
    for (OwnedPartition partition : revocations.values()) {
      if (!partition.isBusy() && !running.containsKey(partition.source)) {
        return new Call(partition, true);
      }
    }
    for (OwnedPartition partition : assignments.values()) {
      boolean awaitsRetry = partition.isHeld() && partition.handlerFailures.tries() > 0;
      if (!awaitsRetry
          && !partition.isRevoking()
          && !holdsRelease(partition.source)
          && !isInWork.test(partition.source)) {
        return new Call(partition, false);
      }
    }
    return null;
  }

  void begin(Call call) {
    (call.isRevocation() ? revocations : assignments).remove(call.partition().source);
    running.put(call.partition().source, call);
  }

  void ended(Call call) {
    running.remove(call.partition().source);
  }

  /** An onAssign has thrown, so the program does not know of the partition. */
  void assignFailed(OwnedPartition partition, boolean isOwned) {
    revocations.remove(partition.source, partition);
    partition.hasOnRevoke = false;
    if (isOwned) {
      assigned(partition);
    }
  }

  /** Takes the partitions whose onRevoke has not begun, for a close to run it. */
  List<TopicPartition> takeRevocations() {
    List<TopicPartition> all = List.copyOf(revocations.keySet());
    List.copyOf(revocations.values()).forEach(partition -> begin(new Call(partition, true)));
    return all;
  }
}
