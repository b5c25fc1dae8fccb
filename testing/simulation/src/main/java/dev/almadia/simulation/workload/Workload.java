// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload;

import dev.almadia.simulation.cluster.SimCluster;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Clients of one subject, such as transactions, that run beside the plain clients. */
public interface Workload {
  /** Starts a workload. A scenario lists its kinds, mostly as method references. */
  interface Kind {
    /**
     * Sets up the workload before any fault, and starts its clients.
     *
     * @param cluster null if the brokers are real
     * @return null after a violation
     */
    @Nullable Workload start(ClientWorld world, @Nullable SimCluster cluster);

    /** Adapts it to the kinds of fault that the run will have. */
    default Kind under(Collection<String> faults) {
      return this;
    }

    /** How many of its clients the network faults may aim at. */
    default int clientCount() {
      return 0;
    }

    /** Its options, for the report of a run. */
    default String describe() {
      return "";
    }
  }

  /**
   * Checks its promises on a healed cluster, after all clients have stopped. Returns false after a
   * violation.
   */
  boolean settle(List<Integer> healthy);

  /**
   * Checks what it has left in the brokers. The history is complete by then, so it may remove
   * records.
   */
  default void checkLeftovers(SimCluster cluster) {}

  /** Goes on after the run was judged, if all brokers are healed. It may destroy anything. */
  default void afterVerdict() {}
}
