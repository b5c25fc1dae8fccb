// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.config.CacheSize;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.ReadPool;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.StateMachine;
import dev.almadia.raft.store.LogStore;
import dev.almadia.raft.store.RollingGroups;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The replicas of partitions on this broker, and what they share. Any thread. */
public final class LocalPartitions {
  /** The names of a partition's two limits in health. */
  static final String NAMES = "named producers of a partition";

  static final String RECORD_IDS = "record ids of a partition";

  private static final long UNFINISHED_BYTES_MAX = 16 << 20;

  /**
   * The partitions use these parts of the broker.
   *
   * @param segments the files of segments
   * @param writable refuses writes while the disk is nearly full
   * @param views receives each new view of a partition, on its shard's thread
   * @param steadyTime whether the clock has run without a jump for a long time
   */
  public record Parts(
      LogStore store,
      LocalSegments segments,
      Router router,
      Supplier<Decision<Ok>> writable,
      Consumer<GroupView> views,
      BooleanSupplier steadyTime) {}

  /** How many producers and record ids one partition remembers. */
  public record Limits(int producersMax, int recordIdsMax) {}

  final BrokerContext broker;
  final Parts parts;
  final Limits limits;
  final ProduceMeters meters;
  final MemoryPressure pressure;
  final ProducerEviction eviction;
  final IdWindows idWindows;
  final UnfinishedEntries unfinished = new UnfinishedEntries(UNFINISHED_BYTES_MAX);
  private final ArrayPool arrays;
  private final ReadPool filterLane;
  private final DamagedLogs damage;
  private final PartitionTransactions transactions;
  private final Map<Long, Partition> open = new ConcurrentHashMap<>();

  /** The state of a partition that has no replica here. No entry is ever applied to it. */
  private final PartitionMachine none = new PartitionMachine(view -> {}, () -> false);

  public LocalPartitions(BrokerContext broker, Parts parts, Limits limits) {
    this.broker = broker;
    this.parts = parts;
    this.limits = limits;
    pressure = new MemoryPressure(broker);
    eviction = new ProducerEviction(broker, open.values());
    idWindows = new IdWindows(this, open.values());
    broker
        .memory()
        .watch(
            NAMES,
            "delete idle names with 'almadia producers prune', or raise max-producers-per-partition",
            this::mostNames);
    broker
        .memory()
        .watch(
            RECORD_IDS,
            "shorten the topic's dedup.window, or raise max-record-ids-per-partition",
            this::mostRecordIds);
    arrays = new ArrayPool(CacheSize.READ_ARRAYS.bytes(broker.memory()));
    broker.memory().countCache(arrays::freeBytes);
    meters = new ProduceMeters(broker.meters());
    filterLane =
        new ReadPool(broker.brokerId(), task -> broker.readPool().executor().execute(task))
            .newLane();
    damage = new DamagedLogs(broker, parts.store());
    transactions = new PartitionTransactions(this);
    Metric.READ_ALLOCATED_BYTES.read(broker.meters(), arrays, ArrayPool::allocatedBytes);
    Metric.PRODUCERS.read(broker.meters(), this, all -> all.sum(PartitionMachine::producerCount));
    Metric.RECORD_IDS.read(broker.meters(), this, all -> all.sum(PartitionMachine::recordIdCount));
  }

  /** Adds a replica, and returns the state machine to open its Raft group with. */
  public StateMachine open(long raftGroupId) {
    PartitionMachine machine = new PartitionMachine(parts.views(), parts.steadyTime());
    Partition partition = new Partition(this, raftGroupId, machine);
    partition.memory().open(machine);
    machine.onApplied(partition.applied()::add);
    Partition replaced = open.put(raftGroupId, partition);
    if (replaced != null) {
      replaced.closed();
    }
    return machine;
  }

  public void closed(long raftGroupId) {
    Partition closed = open.remove(raftGroupId);
    if (closed != null) {
      closed.closed();
    }
  }

  /** Whether this broker has a replica, even a damaged one. */
  public boolean isOpen(long raftGroupId) {
    return open.containsKey(raftGroupId);
  }

  /** Pooled memory for the records of one read. */
  public PooledBuffers newBuffers() {
    return new PooledBuffers(arrays);
  }

  /** The damaged entries of all local replicas, those of the metadata and coordinators too. */
  public DamagedLogs damage() {
    return damage;
  }

  public LocalSegments segments() {
    return parts.segments();
  }

  /**
   * The partition of a Raft group. Without a replica here it has no view, and its calls fail with
   * NO_LEADER.
   */
  public Partition get(long raftGroupId) {
    Partition partition = open.get(raftGroupId);
    return partition != null ? partition : new Partition(this, raftGroupId, none);
  }

  /** See {@link LogStore#setRolling}. */
  public void setRolling(RollingGroups groups) {
    parts.store().setRolling(groups);
  }

  /** Refuses writes while the disk is nearly full. */
  public Decision<Ok> checkWritable() {
    return parts.writable().get();
  }

  public PartitionTransactions transactions() {
    return transactions;
  }

  /**
   * Runs all filtered scans, on one thread of the read pool at a time. Flow control slows other
   * readers, but a filter that matches nothing would scan all partitions at full speed.
   */
  public ReadPool filterLane() {
    return filterLane;
  }

  /** The state of the replica that is open now; null if there is none. */
  @Nullable PartitionMachine machineOf(long raftGroupId) {
    Partition partition = open.get(raftGroupId);
    return partition == null ? null : partition.machine;
  }

  private FairShares.Usage mostNames() {
    return fullest(limits.producersMax(), open.values().stream().map(one -> one.memory().names()));
  }

  /** An idle partition keeps expired ids, so only a refusal shows that the limit matters. */
  private FairShares.Usage mostRecordIds() {
    return fullest(
        limits.recordIdsMax(),
        broker.memory().refusals().has(RECORD_IDS)
            ? open.values().stream().map(one -> one.memory().shareOf(one.machine.recordIdCount()))
            : Stream.empty());
  }

  private static FairShares.Usage fullest(long limit, Stream<FairShares.Share> partitions) {
    List<FairShares.Share> most =
        partitions.max(Comparator.comparingLong(FairShares.Share::held)).stream().toList();
    return new FairShares.Usage(limit, most.isEmpty() ? 0 : most.get(0).held(), most);
  }

  private long sum(ToLongFunction<PartitionMachine> count) {
    return open.values().stream().mapToLong(one -> count.applyAsLong(one.machine)).sum();
  }
}
