// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

/** A task that runs on the shard thread and is never dropped. */
@FunctionalInterface
interface ShardTask {
  /** Runs on the shard's thread. */
  void run(RaftShard shard);
}
