// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

/**
 * A task that one thread runs in a loop. The thread calls {@link #doWork}. If there was no work, it
 * pauses for at most {@link #idleNanos} or until the agent's {@link Waker} is called.
 */
public interface RaftAgent {
  /** Name for the thread and for logs. */
  String name();

  /**
   * One turn; never blocks, except the log writer on its disk.
   *
   * @return how much was done, 0 if the thread may pause
   */
  int doWork();

  /** How long it may pause if nobody wakes it. */
  long idleNanos();
}
