// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.tiering;

import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.TieringRules;
import dev.almadia.simulation.cluster.Convergence;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimBucket;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.disk.SimDisk;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.DeleteTopicRequest;
import dev.almadia.v1.DiscardOtherHistoriesRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.RestoreSource;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TrimPartitionRequest;
import io.grpc.MethodDescriptor;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Copies the data directories of all brokers under the faults, and puts them back after the run.
 * The objects of the first history must then stay until an operator discards them. {@link
 * LastCopies} goes on for the second history; the checks of Raft and of the records end.
 */
final class SecondHistory {
  private static final String LATER = "later";
  private static final int STEPS = 40;
  private static final long STEP_MILLIS = 200;

  /** The copied logs may hold so many changes that no replica was seen to apply. */
  private static final int CHANGES_UNSEEN = 2;

  private final Backup backup;
  private final SimCluster cluster;
  private final SimBucket bucket;
  private final Caller caller;
  private final SimRandom random;
  private final Map<Integer, SimDisk.Backup> disks = new TreeMap<>();
  private final Map<Long, Long> versions = new HashMap<>();
  private boolean hasBegun;
  private boolean isCopiedLate;

  SecondHistory(Backup backup, Caller caller) {
    this.backup = backup;
    this.cluster = backup.cluster;
    this.bucket = backup.bucket;
    this.caller = caller;
    this.random = caller.random();
  }

  /** Where brokers come and go, a copy would not fit the machines. */
  void start() {
    if (cluster.world().options().spares() == 0 && random.chance(0.6)) {
      caller.process().afterMillis(random.between(1, 10_000), this::copy);
    }
  }

  private void copy() {
    cluster.deployed().forEach(id -> disks.put(id, cluster.broker(id).disk().backup()));
    backup.groups().forEach(groupId -> versions.put(groupId, backup.list(groupId).version()));
  }

  /**
   * Sometimes copies the disks again while a restore is copying. They then know all catalogs, so
   * only the manifests show the other history.
   */
  void copyIfRestoring() {
    if (!disks.isEmpty()
        && backup.uploaded().stream().anyMatch(one -> !one.segment().getSource().isEmpty())
        && random.chance(0.5)) {
      isCopiedLate = true;
      copy();
    }
  }

  /** The manifests show the end of the restore, and grow old while no broker can sweep. */
  private void stopAfterRestore(Operator operator) {
    if (operator.await(
        "a manifest shows the end of a restore",
        () ->
            backup.groups().stream()
                .filter(groupId -> TieringRules.copyBytes(backup.manifest(groupId)) > 0)
                .map(groupId -> "group " + groupId)
                .findFirst())) {
      cluster.deployed().forEach(id -> cluster.broker(id).keepDown());
      cluster.runFor(bucket.config().keepMs());
    }
  }

  boolean hasBegun() {
    return hasBegun;
  }

  void run(String topic) {
    if (disks.isEmpty()) {
      return;
    }
    List<Integer> all = cluster.deployed();
    Operator operator = new Operator(backup, caller, all);
    if (isCopiedLate) {
      stopAfterRestore(operator);
    }
    List<String> stored = bucket.keys(backup.keys.top()).stream().filter(bucket::isIntact).toList();
    Map<Long, SegmentList> manifests = new TreeMap<>();
    backup.groups().forEach(groupId -> manifests.put(groupId, backup.manifest(groupId)));
    putBack();
    if (!operator.await(
        "a cluster that was put back serves",
        () -> Optional.ofNullable(Convergence.whileUsed(cluster, all).missing()))) {
      return;
    }
    manifests.entrySet().removeIf(one -> !isForeign(one.getKey(), one.getValue()));
    List<String> foreign = foreignKeys(stored, manifests);
    use(operator, topic);
    bucket.holdCopies(false);
    for (String key : foreign) {
      if (!bucket.isIntact(key)) {
        backup.broken("G1", "the objects of another history stay", key + " is gone");
      }
    }
    if (!manifests.isEmpty()
        && operator.awaitFindings(
            "health names another history", codes -> codes.contains("OTHER_HISTORY"))
        && random.chance(0.5)
        && deleteStuckRestores(operator, stored)
        && discard(operator)) {
      caller.world().counts().add("other history", "discarded");
    }
    operator.await("the second history is saved", this::unsaved);
  }

  private void putBack() {
    hasBegun = true;
    cluster.world().trace().note(0, "all disks are put back", "");
    caller.world().counts().add("all disks", "put back");
    cluster.putBack(disks);
    // A restore then lags behind the manifests of the first history.
    bucket.holdCopies(true);
    backup.beginHistory();
  }

  /** Whether the second history cannot have come through a manifest of the first. */
  private boolean isForeign(long groupId, SegmentList manifest) {
    return cluster.image().partitionOf(groupId) == null
        ? manifest.version() > 0 && !cluster.image().isDeleted(groupId)
        : manifest.version() > versions.getOrDefault(groupId, 0L) + CHANGES_UNSEEN;
  }

  /** The folders of such manifests, what they read elsewhere, and the catalogs that prove it. */
  private List<String> foreignKeys(List<String> stored, Map<Long, SegmentList> manifests) {
    Set<String> prefixes = new TreeSet<>();
    manifests.forEach((groupId, manifest) -> {
      prefixes.add(backup.keys.folder(groupId));
      manifest.segments().forEach(one -> prefixes.add(backup.keys.objectOf(groupId, one)));
      if (cluster.image().partitionOf(groupId) == null) {
        prefixes.add(backup.keys.catalogs());
      }
    });
    return stored.stream().filter(key -> prefixes.stream().anyMatch(key::startsWith)).toList();
  }

  /**
   * The second history overtakes the first one's versions, trims, changes leaders, and takes a Raft
   * group's id again. In some seeds the store is down at first.
   */
  private void use(Operator operator, String topic) {
    TopicImage table = Objects.requireNonNull(cluster.image().topic(topic));
    Topic.Builder later = Topic.newBuilder().setTopic(LATER).setPartitions(1);
    later.getConfigBuilder().setTiering(Tiering.TIERING_ON).setTieringLagMs(1_000);
    send(
        operator,
        TopicServiceGrpc.getCreateTopicMethod(),
        CreateTopicRequest.newBuilder().setTopic(later).build());
    int downSteps = random.pick(List.of(0, 0, STEPS / 3));
    for (int step = 0; step < STEPS; step++) {
      bucket.behave(step < downSteps ? 1 : 0, 5, 0);
      int partition = random.below(table.partitions().size());
      String key = "second-" + random.below(4);
      send(operator, ProducerServiceGrpc.getProduceMethod(), Operator.write(topic, partition, key));
      send(operator, ProducerServiceGrpc.getProduceMethod(), Operator.write(LATER, 0, key));
      if (random.chance(0.04)) {
        long groupId = table.partitions().get(partition).raftGroupId();
        send(
            operator,
            TopicServiceGrpc.getTrimPartitionMethod(),
            TrimPartitionRequest.newBuilder()
                .setTopic(topic)
                .setPartition(partition)
                .setBeforeOffset(backup.list(groupId).endOffset())
                .build());
      } else if (random.chance(0.02)) {
        SimBroker broker = cluster.broker(random.pick(cluster.deployed()));
        broker.kill(false);
        broker.start();
      }
      cluster.runFor(STEP_MILLIS);
    }
  }

  private static <Q, R> void send(Operator operator, MethodDescriptor<Q, R> method, Q request) {
    operator.send(method, request, response -> {}, problem -> {});
  }

  /**
   * A restore waits for ever if the first history has swept its source. Its error says to delete
   * it.
   */
  private boolean deleteStuckRestores(Operator operator, List<String> stored) {
    return operator.await(
        "a restore without a source can be deleted",
        () -> {
          Optional<String> stuck =
              cluster.image().partitionsByRaftGroup().values().stream()
                  .filter(placed -> lacksSource(placed, stored))
                  .map(placed -> placed.topic().name())
                  .findFirst();
          stuck.ifPresent(topic ->
              send(
                  operator,
                  TopicServiceGrpc.getDeleteTopicMethod(),
                  DeleteTopicRequest.newBuilder().setTopic(topic).build()));
          return stuck;
        });
  }

  /** Whether the manifest that a partition must adopt was gone before the put-back. */
  private boolean lacksSource(PartitionOfTopic placed, List<String> stored) {
    long groupId = placed.partition().raftGroupId();
    int partition = placed.partition().partition();
    RestoreSource from = placed.topic().config().getRestoredFrom();
    String begun = backup.list(groupId).state().getRestore().getManifest();
    String manifest =
        begun.isEmpty() && partition < from.getManifestsCount()
            ? from.getManifests(partition)
            : begun;
    return !manifest.isEmpty()
        && !backup.isAdopted(groupId)
        && stored.stream().noneMatch(key -> key.contains(manifest));
  }

  private boolean discard(Operator operator) {
    return operator.ask(
            "another history can be discarded",
            TopicServiceGrpc.getDiscardOtherHistoriesMethod(),
            DiscardOtherHistoriesRequest.newBuilder().setClusterId(backup.keys.clusterId()).build(),
            response -> response.getKept() == 0)
        && operator.awaitFindings(
            "a discarded history has no finding", codes -> !codes.contains("OTHER_HISTORY"));
  }

  /** A partition with a segment that no manifest of the second history has. */
  private Optional<String> unsaved() {
    return backup.groups().stream()
        .filter(groupId -> !backup.list(groupId).isEmpty())
        .filter(groupId -> {
          SegmentList list = backup.list(groupId);
          return list.uploadedCount() < list.segments().size()
              || (list.version() > versions.getOrDefault(groupId, 0L) + CHANGES_UNSEEN
                  && backup.savedEnd(groupId) < list.endOffset());
        })
        .map(groupId -> "group " + groupId)
        .findFirst();
  }
}
