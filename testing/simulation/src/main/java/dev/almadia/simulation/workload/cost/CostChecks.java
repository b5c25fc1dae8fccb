// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.cost;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.raft.core.Entry;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.disk.SimSegments;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Watches the bucket, and the partitions that are created after it, and compares their costs with
 * the bounds. A violation names all costs that are too high.
 */
public final class CostChecks {
  /** A healed cluster has this long to join its files. */
  private static final long JOIN_MILLIS = 30_000;

  /** The clocks of brokers run at most this much too fast. */
  private static final double FASTEST_CLOCK = 1.02;

  private final SimCluster cluster;
  private final long beganNanos;
  private final long faultsBefore;
  private final Set<Long> olderGroups;
  private final BucketCosts bucket;
  private final Map<Long, PartitionCosts> partitions = new TreeMap<>();
  private final Map<String, Cost> tooHigh = new TreeMap<>();
  private long faults;
  private long requests;
  private long finishedFiles;

  public CostChecks(SimCluster cluster) {
    this.cluster = cluster;
    this.beganNanos = cluster.world().loop().nowNanos();
    this.faultsBefore = cluster.faults();
    this.olderGroups = Set.copyOf(cluster.image().partitionsByRaftGroup().keySet());
    this.bucket = newBucketCosts();
    cluster.world().invariants().onCommit(this::commit);
    cluster.brokers().forEach(broker -> broker.disk().segments().watch(new Files(broker.id())));
  }

  private BucketCosts newBucketCosts() {
    return new BucketCosts(cluster.world().bucket(), cluster.broker(1).scrub().intervalMs());
  }

  private void commit(long groupId, Entry entry) {
    PartitionOfTopic placed = cluster.image().partitionOf(groupId);
    boolean hasRecords = groupId >= MetadataImage.FIRST_PARTITION_RAFT_GROUP;
    if (placed != null && hasRecords && !olderGroups.contains(groupId)) {
      partitions
          .computeIfAbsent(
              groupId,
              id ->
                  new PartitionCosts(
                      placed.topic(),
                      cluster.world().invariants().segments().of(id),
                      cluster.world().options().segments()))
          .commit(entry, placed.topic());
    }
  }

  /** A workload has harmed the cluster itself. */
  public void noteFault() {
    faults++;
  }

  /** A client has asked for a pass, or switched compaction. */
  public void noteRequest() {
    requests++;
  }

  /** Checks a healed cluster whose clients have stopped. Returns false after a violation. */
  public boolean settle(List<Integer> healthy) {
    boolean _ =
        cluster.runUntil(JOIN_MILLIS, () -> files(healthy).stream().noneMatch(Cost::isTooHigh));
    note(files(healthy));
    noteUse(cluster.brokers().size());
    return judge();
  }

  /** Checks the files of a cluster in use, which may lack the jobs for so many recent rolls. */
  void noteFiles(int recentRolls) {
    note(
        files(cluster.deployed()).stream()
            .map(cost -> new Cost(cost.what(), cost.used(), cost.allowed() + recentRolls))
            .toList());
  }

  private List<Cost> files(List<Integer> healthy) {
    List<Cost> costs = new ArrayList<>();
    partitions.forEach((groupId, partition) -> {
      PartitionOfTopic placed = cluster.image().partitionOf(groupId);
      if (placed != null) {
        long most =
            placed.partition().replicas().stream()
                .filter(healthy::contains)
                .map(id -> filesOn(cluster.broker(id), groupId))
                .reduce(0L, Math::max);
        costs.add(partition.ofFiles(most));
      }
    });
    return costs;
  }

  private static long filesOn(SimBroker broker, long groupId) {
    return broker.disk().segments().names().stream()
        .filter(file -> file.groupId() == groupId)
        .count();
  }

  /**
   * Checks all that was used so far.
   *
   * @param readers the brokers that may have loaded objects
   */
  void noteUse(int readers) {
    long millis = brokerMillis(cluster.world().loop().nowNanos() - beganNanos);
    long allFaults =
        faults
            + (cluster.faults() - faultsBefore)
            + cluster.world().bucket().harms()
            + bucket.failures()
            + partitions.values().stream().mapToLong(PartitionCosts::leaderChanges).sum();
    partitions.values().forEach(one -> note(one.ofDisks(millis, allFaults + requests)));
    int replicas = cluster.world().options().brokers();
    note(
        bucket.inUse(
            tiered(), new BucketCosts.Circumstances(millis, allFaults, replicas, readers)));
  }

  /** Lets a cluster that has nothing left to do run, and checks what it uses meanwhile. */
  void idle(long millis) {
    BucketCosts idle = newBucketCosts();
    long filesBefore = finishedFiles;
    cluster.runFor(millis);
    note(List.of(new Cost("idle writes of files", finishedFiles - filesBefore, 0)));
    note(idle.whileIdle(tiered(), brokerMillis(TimeUnit.MILLISECONDS.toNanos(millis))));
  }

  private static long brokerMillis(long nanos) {
    return (long) (FASTEST_CLOCK * TimeUnit.NANOSECONDS.toMillis(nanos));
  }

  private List<PartitionCosts> tiered() {
    return partitions.values().stream().filter(PartitionCosts::isTiered).toList();
  }

  private void note(List<Cost> costs) {
    costs.stream()
        .filter(Cost::isTooHigh)
        .forEach(cost ->
            tooHigh.merge(
                cost.what(), cost, (one, other) -> one.used() < other.used() ? other : one));
  }

  /** Reports the costs that were too high. Returns false after any violation. */
  boolean judge() {
    if (!tooHigh.isEmpty()) {
      String text = tooHigh.values().stream().map(Cost::toString).collect(Collectors.joining("; "));
      cluster.world().violations().add("G12", "costs follow what producers wrote", text);
    }
    return cluster.world().violations().first() == null;
  }

  private final class Files implements SimSegments.Watcher {
    private final int brokerId;

    Files(int brokerId) {
      this.brokerId = brokerId;
    }

    @Override
    public void finished(long groupId, String name, byte[] bytes) {
      PartitionCosts partition = partitions.get(groupId);
      if (partition != null) {
        finishedFiles++;
        partition.finished(brokerId, name, bytes.length);
      }
    }

    @Override
    public void deleted(long groupId, String name, byte[] bytes) {}
  }
}
