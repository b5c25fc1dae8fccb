// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import java.time.Duration;

/**
 * A set of clients. One thread starts and finishes it, once.
 */
public interface Workload extends AutoCloseable {
  /**
   * Makes its topics and begins; returns when the clients are at work. For a cluster in which
   * nothing is broken.
   *
   * @throws IllegalStateException if the topics cannot be made
   */
  void start();

  /**
   * Ends it on a healed cluster, and notes what is there in the end: without that no loss can be
   * seen. What cannot be read in time is a broken promise.
   */
  Account finish(Duration atMost);

  /** Deletes its topics if it can, and gives up its connections. Never throws. */
  @Override
  void close();
}
