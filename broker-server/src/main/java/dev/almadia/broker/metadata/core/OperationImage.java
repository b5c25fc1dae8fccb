// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.v1.OperationState;
import java.util.List;

/**
 * A long-running operation in the metadata. Progress is not stored; it is derived from the state of
 * the Raft groups.
 *
 * @param id metadata index at which it began
 * @param kind what it does
 * @param brokerId the broker concerned; 0 if none
 * @param topic the topic concerned; empty if none
 * @param moves its moves, ordered by Raft group; empty after its end
 * @param total partitions concerned (for a drain: none), counted at its start
 * @param done partitions completed at its end; 0 while it runs
 * @param replicationFactorBefore the topic's previous factor if the operation changes it; otherwise
 *     0
 * @param state running, or how it ended
 * @param startTimeMs milliseconds since 1970
 * @param endTimeMs milliseconds since 1970; 0 while it runs
 * @param message one line for operators
 * @param requestedBy the caller, for display
 * @param throttleBytesPerSecond copy rate per broker; 0 for the broker's setting
 */
public record OperationImage(
    long id,
    OperationKind kind,
    int brokerId,
    String topic,
    List<Move> moves,
    int total,
    int done,
    int replicationFactorBefore,
    OperationState state,
    long startTimeMs,
    long endTimeMs,
    String message,
    String requestedBy,
    long throttleBytesPerSecond) {
  public OperationImage {
    moves = List.copyOf(moves);
  }

  /**
   * A Raft group that moves.
   *
   * @param raftGroupId the Raft group
   * @param before broker ids when the operation began
   * @param after broker ids that it is to have
   */
  public record Move(long raftGroupId, List<Integer> before, List<Integer> after) {
    public Move {
      before = List.copyOf(before);
      after = List.copyOf(after);
    }
  }

  public boolean isRunning() {
    return state == OperationState.OPERATION_STATE_RUNNING;
  }

  public String name() {
    return "operations/" + id;
  }

  /** Names the operation's subject, such as brokers/2 or topics/orders, or else cluster. */
  public String resource() {
    return resourceOf(brokerId, topic);
  }

  /** Names the subject of an operation that has not started. */
  public static String resourceOf(int brokerId, String topic) {
    if (brokerId != 0) {
      return "brokers/" + brokerId;
    }
    return topic.isEmpty() ? "cluster" : "topics/" + topic;
  }

  OperationImage ended(OperationState end, int doneThen, String text, long timeMs) {
    return new OperationImage(
        id,
        kind,
        brokerId,
        topic,
        List.of(),
        total,
        doneThen,
        replicationFactorBefore,
        end,
        startTimeMs,
        timeMs,
        text,
        requestedBy,
        throttleBytesPerSecond);
  }
}
