// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import dev.almadia.broker.loopback.LoopbackNetwork;

/**
 * A site's network, with fault injection. Host 0 is this process; all other numbers are brokers. A
 * new setting for a direction replaces the previous one. Any thread.
 */
public interface Network {
  /** The host number of this process's clients. */
  int CLIENTS = LoopbackNetwork.CLIENTS;

  /** Whether in-order delay without loss is supported. */
  boolean canDelay();

  /** Whether both delay and packet loss are supported. */
  boolean canDegrade();

  /** Silently blocks one direction. The reverse direction is unaffected. */
  void cut(int from, int to);

  /**
   * Impairs one direction. Loss requires {@link #canDegrade}; delay alone requires {@link
   * #canDelay}.
   *
   * @param loss share of packets that are lost, 0 to 1
   * @param delayMillis added to every packet
   * @param jitterMillis maximum random extra delay, which reorders packets
   */
  void degrade(int from, int to, double loss, int delayMillis, int jitterMillis);

  void heal();
}
