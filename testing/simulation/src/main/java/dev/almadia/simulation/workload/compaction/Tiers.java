// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.compaction;

import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.Pace;
import dev.almadia.simulation.workload.tiering.Backup;
import dev.almadia.simulation.workload.tiering.BackupRun;
import dev.almadia.simulation.workload.tiering.Operator;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.DeleteTopicRequest;
import dev.almadia.v1.Earliest;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.FetchResponse;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicServiceGrpc;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;

/**
 * The object store's part of the workload. Under the store's faults, the table is restored under
 * another name. That copy may be restored in turn, and then be deleted.
 */
public final class Tiers {
  private static final String FIRST = "restored";
  private static final String SECOND = "restored-again";

  private final ClientWorld world;
  private final SimCluster cluster;
  private final Caller caller;
  private final SimRandom random;
  private final List<Table> tables;
  private final BackupRun run;
  private final Backup backup;
  private final boolean restoresAgain;

  /** The ends of the manifests before the first request for the restore. */
  private final Map<Integer, Long> savedEnds = new HashMap<>();

  /** The table must exist. */
  Tiers(ClientWorld world, SimCluster cluster, List<Table> tables) {
    this.world = world;
    this.cluster = cluster;
    this.caller = world.newCaller();
    this.random = caller.random();
    this.tables = tables;
    this.run = new BackupRun(cluster, caller);
    this.backup = run.backup();
    this.restoresAgain = random.chance(0.6);
  }

  /** The settings of a tiered topic with short times. */
  public static TopicConfig config(SimRandom random) {
    return TopicConfig.newBuilder()
        .setTiering(Tiering.TIERING_ON)
        .setTieringLagMs(random.pick(List.of(1_000L, 1_000L, 4_000L)))
        .setLocalRetentionTimeMs(random.pick(List.of(1L, 1L, 3_000L, 3_000L, -1L)))
        .setLocalRetentionBytes(random.pick(List.of(-1L, 4_000L)))
        .build();
  }

  void start() {
    run.start();
    if (random.chance(0.5)) {
      new Pace(caller, 1_000, this::operate).start();
    }
  }

  private void operate() {
    TopicImage first = cluster.image().topic(FIRST);
    TopicImage second = cluster.image().topic(SECOND);
    if (first == null && second == null) {
      tables.forEach(
          table -> savedEnds.putIfAbsent(table.partition, backup.savedEnd(table.groupId)));
      restore(Table.TOPIC, FIRST);
    } else if (second == null && restoresAgain) {
      restore(FIRST, SECOND);
    } else if (first != null
        && second != null
        && first.partitions().stream().noneMatch(one -> run.lacksManifest(one.raftGroupId()))) {
      caller.call(
          TopicServiceGrpc.getDeleteTopicMethod(),
          DeleteTopicRequest.newBuilder().setTopic(FIRST).build(),
          Table.ask(caller, "DeleteTopic"),
          deleted -> world.counts().add("source of a restore", "deleted"),
          problem -> {});
    }
  }

  private void restore(String from, String name) {
    Topic.Builder topic = Topic.newBuilder().setTopic(name);
    topic
        .getConfigBuilder()
        .setCompaction(Compaction.COMPACTION_OFF)
        .setRetentionRecords(-1)
        .setRetentionTimeMs(-1);
    caller.call(
        TopicServiceGrpc.getCreateTopicMethod(),
        CreateTopicRequest.newBuilder().setTopic(topic).setRestoreFrom(from).build(),
        Table.ask(caller, "CreateTopic"),
        made -> {},
        problem -> {});
  }

  /** Ends the store's faults. Returns false after a violation. */
  boolean heal(List<Integer> healthy) {
    return run.heal(healthy);
  }

  /** Checks the restored topics. Returns false after a violation. */
  boolean settle(List<Integer> healthy) {
    for (String name : List.of(FIRST, SECOND)) {
      TopicImage topic = cluster.image().topic(name);
      if (topic != null
          && !(tables.stream().allMatch(table -> compare(name, table))
              && savesNewRecord(topic, run.operator(healthy)))) {
        return false;
      }
    }
    return run.finishCopies(healthy);
  }

  void branch() {
    run.branch(Table.TOPIC);
  }

  /** In many seeds the copies are still held. */
  private boolean savesNewRecord(TopicImage topic, Operator operator) {
    long groupId = topic.partitions().get(0).raftGroupId();
    long endOffset = cluster.world().invariants().committedOffset(groupId);
    return operator.ask(
            "a restored topic takes records",
            ProducerServiceGrpc.getProduceMethod(),
            Operator.write(topic.name(), 0, "new"),
            response -> true)
        && operator.await(
            "new records wait for no copy",
            () -> Optional.of(topic.name()).filter(name -> backup.savedEnd(groupId) <= endOffset));
  }

  /**
   * The restored partition has the source's records up to the manifest's end, apart from those that
   * were removed by then. If objects were lost, it may lack others.
   */
  private boolean compare(String topic, Table table) {
    boolean[] isDone = {false};
    read(
        topic,
        table,
        Position.newBuilder().setEarliest(Earliest.getDefaultInstance()).build(),
        () -> isDone[0] = true);
    return Table.await(world, cluster, "a restored partition can be read", () -> isDone[0])
        && table.judge();
  }

  private void read(String topic, Table table, Position position, Runnable done) {
    caller.call(
        ConsumerServiceGrpc.getFetchMethod(),
        FetchRequest.newBuilder()
            .setTopic(topic)
            .setPartition(table.partition)
            .setPosition(position)
            .build(),
        Table.ask(caller, "Fetch"),
        response -> {
          check(topic, table, position, response);
          if (response.getNextOffset() < response.getHighWatermark()) {
            Position next = Position.newBuilder().setOffset(response.getNextOffset()).build();
            read(topic, table, next, done);
          } else {
            world.counts().add(topic + " partition", "compared");
            done.run();
          }
        },
        problem -> {
          cluster
              .world()
              .trace()
              .note(0, "cannot read the restored partition:", problem.toString());
          caller.process().afterMillis(500, () -> read(topic, table, position, done));
        });
  }

  private void check(String topic, Table table, Position position, FetchResponse response) {
    SortedMap<Long, Record> read = TableReader.recordsOf(response);
    if (run.hasHarmed()) {
      read.keySet()
          .forEach(offset -> table.checkRead(offset, offset + 1, read.subMap(offset, offset + 1)));
      return;
    }
    table.checkRead(
        position.hasOffset() ? position.getOffset() : response.getLogStartOffset(),
        response.getNextOffset(),
        read);
    // The first copy may have had no manifest yet when the second was made.
    long savedEnd = topic.equals(FIRST) ? savedEnds.getOrDefault(table.partition, 0L) : 0;
    table.check(
        "a restore brings back its manifest",
        () ->
            response.getHighWatermark() >= savedEnd
                    && response.getLogStartOffset() <= table.ledger.startOffset()
                ? null
                : "from " + response.getLogStartOffset() + " to " + response.getHighWatermark());
  }
}
