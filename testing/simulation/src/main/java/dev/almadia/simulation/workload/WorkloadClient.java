// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload;

/** A client of the workload. It ends by itself when {@link ClientWorld#stop} was called. */
public interface WorkloadClient {
  void start();

  /** Called once after {@link ClientWorld#stop}: what has no end of its own is ended. */
  void stop();

  boolean isIdle();
}
