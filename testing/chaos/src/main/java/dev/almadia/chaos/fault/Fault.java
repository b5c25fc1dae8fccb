// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.fault;

import java.util.Set;

/** One occurrence of a fault. It begins once and is healed once. One thread. */
public interface Fault {
  /**
   * A one-line description. It is complete only after the fault began, when the leader is known.
   */
  String text();

  /** Injects the fault. {@link #heal} also reverts a partial injection. */
  void begin();

  /**
   * Restores the network and starts all brokers, on an empty disk if necessary. Returns before they
   * have caught up. May be retried if it throws.
   *
   * @param ended brokers that were down before any fault was healed, since the first heal restarts
   *     them all
   */
  void heal(Set<Integer> ended);
}
