// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import java.time.Duration;
import java.util.List;

/** A set of clients. One thread starts and finishes it, once. */
public interface Workload extends AutoCloseable {
  /**
   * Creates the topics and returns once the clients run. Requires a cluster without faults.
   *
   * @throws IllegalStateException if the topics cannot be created
   */
  void start();

  /**
   * Writes the data that must exist before the first fault. That may fill the machine, so it is
   * called when all workloads have started.
   */
  default void prepare() {}

  /** Lists what the running clients must still do before the run proves anything. */
  List<String> tooLittle();

  /**
   * Stops the clients on a healed cluster and makes the final reads, which expose losses. A read
   * that times out is a violation.
   */
  Account finish(Duration atMost);

  /** Deletes its topics if it can, and gives up its connections. Never throws. */
  @Override
  void close();
}
