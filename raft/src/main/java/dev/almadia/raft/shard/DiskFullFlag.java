// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

/** Tells all shards whether the broker's disk is too full for records. Any thread. */
final class DiskFullFlag {
  // Written by whoever measures, read by the shards in each turn.
  private volatile boolean isFull;

  void set(boolean full) {
    isFull = full;
  }

  boolean isFull() {
    return isFull;
  }
}
