// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.DataLoss;
import dev.almadia.v1.QueueEmptyReason;
import dev.almadia.v1.SettleAction;

/**
 * Hears what happens in a {@link Worker}. Methods run concurrently, outside all locks, and must not
 * block: to end the worker they call {@link Worker#stop}. The worker also logs each kind of
 * trouble.
 */
public interface WorkerListener {
  /** This listener ignores everything. */
  WorkerListener NONE = new WorkerListener() {};

  /** A handler is about to run. {@link #handled} follows on the same thread. */
  default void began(Job job) {}

  /** A handler has returned or thrown; {@code nanos} is its time. */
  default void handled(Job job, long nanos) {}

  /** A broker has confirmed that the job is accepted, released, rejected, returned or postponed. */
  default void settled(Job job, SettleAction action) {}

  /**
   * The handler threw, a record that it sent has failed, or its transaction did not commit. If the
   * job exceeded its time limit, the failure is a {@link java.util.concurrent.TimeoutException}.
   */
  default void failed(Job job, Throwable failure) {}

  /**
   * The job could not be renewed or settled, so its work may happen twice. Called once for a job.
   * Its handler goes on, and a late accept may still count.
   */
  default void leaseLost(Job job, AlmadiaException why) {}

  /** A job's first delivery has come over a minute before its time. Called once for a worker. */
  default void early(Job job, String advice) {}

  /** Records were trimmed before they were finished. At most one worker hears of each loss. */
  default void dataLost(DataLoss loss) {}

  /**
   * The queue has no record for an idle thread. Called when the reason changes.
   *
   * @param advice with OPEN_LIMIT, the cause and the remedy; otherwise empty
   */
  default void idle(QueueEmptyReason reason, String advice) {}

  /** The worker cannot lease or settle, and keeps trying. Called once for a series of failures. */
  default void retrying(AlmadiaException why) {}

  /** Such a series goes on. Called once a minute. */
  default void stillRetrying(AlmadiaException why) {}

  /** Such a series has ended. */
  default void recovered() {}
}
