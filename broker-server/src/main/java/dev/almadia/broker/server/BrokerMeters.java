// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import com.sun.management.OperatingSystemMXBean;
import dev.almadia.broker.cluster.DiskGuard;
import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.routing.ViewHub;
import dev.almadia.raft.shard.RaftNode;
import dev.almadia.raft.shard.RaftShard;
import dev.almadia.raft.shard.ShardStats;
import dev.almadia.storage.StoreCounters;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import java.lang.management.ManagementFactory;
import java.util.function.ToDoubleFunction;

/**
 * Registers the meters of Raft, its queues, the store and the disk. A scrape reads their values.
 */
final class BrokerMeters {
  private static final double NANOS_PER_SECOND = 1e9;

  private BrokerMeters() {}

  /** Registers the meters of the JVM and its process. */
  static void registerProcess(MeterRegistry meters) {
    new JvmMemoryMetrics().bindTo(meters);
    new JvmThreadMetrics().bindTo(meters);
    new ProcessorMetrics().bindTo(meters);
    Metric.PROCESSORS.read(meters, Runtime.getRuntime(), Runtime::availableProcessors);
    if (ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system) {
      Metric.PROCESS_CPU_TIME.read(meters, system, s -> s.getProcessCpuTime() / NANOS_PER_SECOND);
    }
  }

  static void register(MeterRegistry meters, RaftNode node, ViewHub hub, DiskGuard disk) {
    for (RaftShard shard : node.shards()) {
      register(meters, shard);
    }
    Metric.LOG_WRITES.read(meters, node, n -> n.writer().stats().rounds());
    Metric.LOG_SYNCS.read(meters, node, n -> n.writer().stats().syncedRounds());
    Metric.LOG_WRITE_TIME.read(
        meters, node, n -> n.writer().stats().writeNanosSum() / NANOS_PER_SECOND);
    Metric.LOG_WRITE_MAX.read(
        meters, node, n -> n.writer().stats().writeNanosMax() / NANOS_PER_SECOND);
    Metric.CACHE_BYTES.read(meters, node, RaftNode::cachedBytes);
    Metric.RAFT_LOADING_BYTES.read(meters, node, RaftNode::loadingBytes);
    Metric.RAFT_LOADS.read(meters, node, RaftNode::loads);
    Metric.RAFT_REFUSED_LOADS.read(meters, node, RaftNode::refusedLoads);
    Metric.VIEW_LISTENED_GROUPS.read(meters, hub, ViewHub::size);
    Metric.DISK_FREE_BYTES.read(meters, disk, DiskGuard::freeBytes);
    Metric.DISK_RESERVE_BYTES.read(meters, disk, DiskGuard::reserveBytes);
    Metric.DISK_SIZE_BYTES.read(meters, disk, d -> d.space().deviceBytes());
  }

  private static void register(MeterRegistry meters, RaftShard shard) {
    ofShard(Metric.SHARD_GROUPS, meters, shard, ShardStats::groups);
    ofShard(Metric.SHARD_LED_GROUPS, meters, shard, ShardStats::ledGroups);
    ofShard(Metric.SHARD_SLEEPING_GROUPS, meters, shard, ShardStats::sleepingGroups);
    ofShard(Metric.SHARD_MAILBOX_DEPTH, meters, shard, ShardStats::mailboxDepth);
    ofShard(Metric.SHARD_TURN_MAX, meters, shard, s -> s.turnNanosMax() / NANOS_PER_SECOND);
    ofShard(Metric.SHARD_COMMIT_MAX, meters, shard, s -> s.commitNanosMax() / NANOS_PER_SECOND);
    ofShard(Metric.SHARD_TURNS, meters, shard, ShardStats::turns);
    ofShard(Metric.SHARD_DROPPED_MESSAGES, meters, shard, ShardStats::droppedMessages);
    ofShard(Metric.SHARD_REFUSED_REQUESTS, meters, shard, ShardStats::refusedRequests);
    ofShard(Metric.SHARD_UNSENT_MESSAGES, meters, shard, ShardStats::unsentMessages);
    ofShard(Metric.SHARD_SENT_FRAMES, meters, shard, ShardStats::sentFrames);
    ofShard(Metric.SHARD_ROUNDS, meters, shard, ShardStats::rounds);
    ofShard(Metric.SHARD_ROUND_ENTRIES, meters, shard, ShardStats::roundEntries);
    ofShard(Metric.SHARD_ROUND_BYTES, meters, shard, ShardStats::roundBytes);
    ofShard(Metric.SHARD_LATE_TICKS, meters, shard, ShardStats::lateTicks);
    ofShard(Metric.SHARD_STALLS, meters, shard, ShardStats::stalls);
    ofShard(Metric.SHARD_COMMITS, meters, shard, ShardStats::commits);
    ofShard(Metric.SHARD_COMMIT_TIME, meters, shard, s -> s.commitNanosSum() / NANOS_PER_SECOND);
  }

  private static void ofShard(
      Metric metric, MeterRegistry meters, RaftShard shard, ToDoubleFunction<ShardStats> value) {
    metric.read(meters, shard, s -> value.applyAsDouble(s.stats()), shard.name());
  }

  static void register(MeterRegistry meters, StoreCounters counters) {
    Metric.STORE_WRITTEN_BYTES.read(meters, counters, StoreCounters::writtenBytes);
    Metric.STORE_MOVED_BYTES.read(meters, counters, StoreCounters::movedBytes);
    Metric.STORE_SYNC_TIME.read(meters, counters, c -> c.syncNanos() / NANOS_PER_SECOND);
    Metric.STORE_READ_ENTRIES.read(meters, counters, StoreCounters::readEntries);
    Metric.STORE_READ_BYTES.read(meters, counters, StoreCounters::readBytes);
    Metric.STORE_CORRUPT_READS.read(meters, counters, StoreCounters::corruptReads);
  }

  static void register(MeterRegistry meters, MemoryBounds memory) {
    for (Bound bound : Bound.values()) {
      String name = bound.setting().key();
      Metric.MEMORY_USED_BYTES.read(meters, memory, all -> all.usedBytes(bound), name);
      Metric.MEMORY_LIMIT_BYTES.read(meters, memory.of(bound), FairShares::limit, name);
    }
  }
}
