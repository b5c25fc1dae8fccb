// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.fault;

import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.disk.SimDisk;

/**
 * A copy of a broker's disk that a fault may restore.
 *
 * @param peerStarts how often the other brokers had started when it was made
 */
public record DiskCopy(int broker, SimDisk.Backup content, int peerStarts) {
  public static DiskCopy of(SimCluster cluster, int broker) {
    return new DiskCopy(
        broker, cluster.broker(broker).disk().backup(), startsOfPeers(cluster, broker));
  }

  /**
   * Whether no peer has restarted since. A peer that crashes forgets the disk positions of its last
   * second, so the guarantee does not cover a restore on top of that.
   */
  boolean peersRanThrough(SimCluster cluster) {
    return startsOfPeers(cluster, broker) == peerStarts;
  }

  private static int startsOfPeers(SimCluster cluster, int broker) {
    return cluster.deployed().stream()
        .filter(id -> id != broker)
        .mapToInt(id -> cluster.broker(id).starts())
        .sum();
  }
}
