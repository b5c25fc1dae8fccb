// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.cluster;

import dev.almadia.broker.partition.read.SharedPolls;
import dev.almadia.raft.shard.GroupLimits;
import dev.almadia.raft.shard.RaftNodeConfig;
import dev.almadia.raft.shard.ShardLimits;
import dev.almadia.simulation.kernel.SimRandom;
import java.util.List;

/**
 * A broker's buffer limits. Tiny limits make rare production events common: full windows, cache
 * misses, refused loads and refused proposals.
 *
 * @param inflightMessagesMax see {@link GroupLimits}
 * @param inflightBytesMax see {@link GroupLimits}
 * @param appendBytesMax see {@link GroupLimits}
 * @param tailBytesMax see {@link GroupLimits}
 * @param cacheBytesMax see {@link ShardLimits}
 * @param loadsMax see {@link ShardLimits}
 * @param mailboxMessagesMax see {@link ShardLimits}
 * @param checkpointBytes see {@link GroupLimits}
 * @param budgetBytes memory for batches that are not in a log yet
 * @param uncommittedBytesMax see {@link GroupLimits}
 */
public record BrokerLimits(
    int inflightMessagesMax,
    long inflightBytesMax,
    long appendBytesMax,
    long tailBytesMax,
    long cacheBytesMax,
    int loadsMax,
    int mailboxMessagesMax,
    long checkpointBytes,
    int budgetBytes,
    long uncommittedBytesMax,
    SharedPolls.Limits sharedPolls) {
  private static final long KIB = 1024;

  /** Clients write a quarter of it to all partitions together. */
  private static final long FILL_BYTES_PER_SECOND = 96 * KIB;

  private static final long MILLIS_PER_SECOND = 1_000;

  /** One seed in three gets the production limits, and the others get tiny ones. */
  public static BrokerLimits draw(SimRandom random) {
    return random.below(3) == 0 ? usual() : tiny(random);
  }

  public static BrokerLimits usual() {
    GroupLimits group = GroupLimits.defaults();
    ShardLimits shard = ShardLimits.defaults();
    return new BrokerLimits(
        group.inflightMessagesMax(),
        group.inflightBytesMax(),
        group.appendBytesMax(),
        group.tailBytesMax(),
        shard.cacheBytesMax(),
        shard.loadsMax(),
        shard.mailboxMessagesMax(),
        group.checkpointBytes(),
        1 << 20,
        group.uncommittedBytesMax(),
        SharedPolls.Limits.DEFAULT);
  }

  public static BrokerLimits tiny(SimRandom random) {
    return new BrokerLimits(
        random.between(1, 4),
        random.between(1, 16) * KIB,
        random.between(200L, 4 * KIB),
        random.between(0L, 4 * KIB),
        random.between(0L, 16 * KIB),
        random.between(1, 4),
        random.chance(0.5) ? random.between(60, 200) : shardDefaults().mailboxMessagesMax(),
        random.between(100L, 8 * KIB),
        random.between(32, 256) << 10,
        uncommittedBytesMax(random.split("uncommitted")),
        sharedPolls(random.split("shared polls")));
  }

  /**
   * Returns limits under which a replica gets entries faster than clients write them. A new one
   * would otherwise never catch up.
   *
   * @param linkMillis what the network takes for a message
   */
  public BrokerLimits filling(int linkMillis) {
    long windowBytes = FILL_BYTES_PER_SECOND * 2 * linkMillis / MILLIS_PER_SECOND;
    return new BrokerLimits(
        inflightMessagesMax,
        Math.max(inflightBytesMax, windowBytes),
        Math.max(appendBytesMax, windowBytes / inflightMessagesMax),
        tailBytesMax,
        cacheBytesMax,
        loadsMax,
        mailboxMessagesMax,
        checkpointBytes,
        budgetBytes,
        uncommittedBytesMax,
        sharedPolls);
  }

  /** A small limit makes the leader refuse writes, and later writes overtake their retries. */
  private static long uncommittedBytesMax(SimRandom random) {
    return random.chance(0.3)
        ? random.between(KIB, 8 * KIB)
        : GroupLimits.defaults().uncommittedBytesMax();
  }

  /** Simulated streams are small and slow, so their polls meet only if they wait longer. */
  private static SharedPolls.Limits sharedPolls(SimRandom random) {
    return new SharedPolls.Limits(
        1,
        random.pick(List.of(1, 1, 2)),
        random.pick(List.of(1, 100, 100)),
        random.pick(List.of(250, 3_000, 3_000)),
        random.pick(List.of(1, 1 << 20)));
  }

  private static ShardLimits shardDefaults() {
    return ShardLimits.defaults();
  }

  /** Whether a committed entry may have left the cache before it is on the leader's disk. */
  boolean areTiny() {
    return cacheBytesMax < ShardLimits.defaults().cacheBytesMax();
  }

  /** With tiny limits, the checkpoint of a partition with a few producers has several pieces. */
  int statePieceBytes() {
    return (int) Math.max(16, appendBytesMax / 64);
  }

  RaftNodeConfig applyTo(RaftNodeConfig config) {
    ShardLimits shard = config.shardLimits();
    return new RaftNodeConfig(
        config.selfId(),
        config.shards(),
        config.timings(),
        new GroupLimits(
            inflightMessagesMax,
            inflightBytesMax,
            appendBytesMax,
            uncommittedBytesMax,
            tailBytesMax,
            checkpointBytes),
        new ShardLimits(
            mailboxMessagesMax,
            shard.mailboxBytesMax(),
            shard.roundBytesMax(),
            cacheBytesMax,
            loadsMax,
            shard.loadBytesMax()));
  }
}
