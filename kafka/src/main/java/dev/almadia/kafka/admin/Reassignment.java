// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import com.google.common.collect.Lists;
import dev.almadia.broker.metadata.core.OperationImage;
import dev.almadia.broker.metadata.core.OperationImage.Move;
import dev.almadia.broker.metadata.core.PartitionImage;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The move of a partition's replicas in Kafka's terms. All ids are broker ids.
 *
 * @param adding empty once the partition has moved, and if no operation recorded the origin
 * @param operation the running operation that planned the move; null for a decommission or a
 *     reverted move
 */
record Reassignment(
    List<Integer> target,
    List<Integer> adding,
    List<Integer> removing,
    @Nullable OperationImage operation) {
  /**
   * Null if the partition is not being moved. A move lasts until its whole operation ends, because
   * the partition takes no other before that.
   */
  static @Nullable Reassignment of(List<OperationImage> running, PartitionImage partition) {
    List<Integer> replicas = partition.replicas();
    List<Integer> leaving = without(PartitionImage.brokersOf(partition.leaving()), replicas);
    for (OperationImage operation : running) {
      int place =
          Collections.binarySearch(
              Lists.transform(operation.moves(), Move::raftGroupId), partition.raftGroupId());
      if (place >= 0) {
        Move move = operation.moves().get(place);
        boolean isUnfinished =
            replicas.equals(move.before())
                || (replicas.equals(move.after()) && !partition.isSettled());
        return isUnfinished
            ? new Reassignment(
                move.after(),
                without(move.after(), move.before()),
                without(move.before(), move.after()),
                operation)
            : new Reassignment(replicas, List.of(), leaving, operation);
      }
    }
    return leaving.isEmpty() ? null : new Reassignment(replicas, List.of(), leaving, null);
  }

  private static List<Integer> without(List<Integer> ids, List<Integer> removed) {
    return ids.stream().filter(id -> !removed.contains(id)).distinct().toList();
  }

  /** The target, then the brokers that are being removed. */
  List<Integer> replicas() {
    return Stream.concat(target.stream(), removing.stream()).toList();
  }

  boolean isUnfinished() {
    return !adding.isEmpty() || !removing.isEmpty();
  }
}
