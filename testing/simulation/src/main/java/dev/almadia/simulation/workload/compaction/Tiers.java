// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.compaction;

import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.TieringRules;
import dev.almadia.simulation.cluster.SimBucket;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.Pace;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.Earliest;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.Position;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicServiceGrpc;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * The object store's part of the workload: the store stalls and fails, and the table is restored
 * under another name.
 */
final class Tiers {
  private static final String RESTORED = "restored";
  private static final int CALM_MILLIS = 5;

  private final ClientWorld world;
  private final SimCluster cluster;
  private final SimBucket bucket;
  private final Caller caller;
  private final SimRandom random;
  private final List<Table> tables;

  /** The ends of the manifests before the first request for the restore. */
  private final Map<Integer, Long> savedEnds = new HashMap<>();

  Tiers(ClientWorld world, SimCluster cluster, List<Table> tables) {
    this.world = world;
    this.cluster = cluster;
    this.bucket = cluster.world().bucket();
    this.caller = world.newCaller();
    this.random = caller.random();
    this.tables = tables;
  }

  TopicConfig config() {
    return TopicConfig.newBuilder()
        .setTiering(Tiering.TIERING_ON)
        .setTieringLagMs(random.pick(List.of(1_000L, 4_000L)))
        .setLocalRetentionTimeMs(random.pick(List.of(1L, 1L, 3_000L, -1L)))
        .setLocalRetentionBytes(random.pick(List.of(-1L, 4_000L)))
        .build();
  }

  void start() {
    new Pace(
            caller,
            2_000,
            () ->
                bucket.behave(
                    random.pick(List.of(0.0, 0.0, 0.0, 0.2, 1.0)),
                    random.pick(List.of(CALM_MILLIS, CALM_MILLIS, 100, 2_000))))
        .start();
    if (random.chance(0.5)) {
      new Pace(caller, 5_000, this::restore).start();
    }
    heal();
  }

  private void heal() {
    if (world.isStopping()) {
      bucket.behave(0, CALM_MILLIS);
    }
    caller.process().afterMillis(500, this::heal);
  }

  private SegmentList manifest(Table table) {
    return bucket.manifest(cluster.image().clusterId(), table.groupId).list();
  }

  private void restore() {
    tables.forEach(
        table -> savedEnds.putIfAbsent(table.partition, TieringRules.restoredEnd(manifest(table))));
    Topic.Builder topic = Topic.newBuilder().setTopic(RESTORED);
    topic
        .getConfigBuilder()
        .setCompaction(Compaction.COMPACTION_OFF)
        .setRetentionRecords(-1)
        .setRetentionTimeMs(-1);
    if (cluster.image().topic(RESTORED) == null) {
      caller.call(
          TopicServiceGrpc.getCreateTopicMethod(),
          CreateTopicRequest.newBuilder().setTopic(topic).setRestoreFrom(Table.TOPIC).build(),
          Table.ask(caller, "CreateTopic"),
          made -> {},
          problem -> {});
    }
  }

  /** Returns false after a violation. */
  boolean settle() {
    return tables.stream()
        .allMatch(
            table ->
                await("all segments reach the object store and a manifest", () -> isSaved(table))
                    && (cluster.image().topic(RESTORED) == null || compare(table)));
  }

  private boolean isSaved(Table table) {
    long savedEnd = TieringRules.restoredEnd(manifest(table));
    return table.ledger.segments().stream()
        .allMatch(segment -> segment.getUploaded() && segment.getEndOffset() <= savedEnd);
  }

  /**
   * The restored partition has the source's records up to the manifest's end, apart from those that
   * were removed by then.
   */
  private boolean compare(Table table) {
    boolean[] isDone = {false};
    read(
        table,
        Position.newBuilder().setEarliest(Earliest.getDefaultInstance()).build(),
        () -> isDone[0] = true);
    return await("a restored partition can be read", () -> isDone[0]) && table.judge();
  }

  private void read(Table table, Position position, Runnable done) {
    caller.call(
        ConsumerServiceGrpc.getFetchMethod(),
        FetchRequest.newBuilder()
            .setTopic(RESTORED)
            .setPartition(table.partition)
            .setPosition(position)
            .build(),
        Table.ask(caller, "Fetch"),
        response -> {
          table.checkRead(
              position.hasOffset() ? position.getOffset() : response.getLogStartOffset(),
              response.getNextOffset(),
              TableReader.recordsOf(response));
          table.check(
              "a restore brings back its manifest",
              () ->
                  response.getHighWatermark() >= savedEnds.getOrDefault(table.partition, 0L)
                          && response.getLogStartOffset() <= table.ledger.startOffset()
                      ? null
                      : "from "
                          + response.getLogStartOffset()
                          + " to "
                          + response.getHighWatermark());
          if (response.getNextOffset() < response.getHighWatermark()) {
            read(table, Position.newBuilder().setOffset(response.getNextOffset()).build(), done);
          } else {
            world.counts().add("restored partition", "compared");
            done.run();
          }
        },
        problem -> {
          cluster
              .world()
              .trace()
              .note(0, "cannot read the restored partition:", problem.toString());
          caller.process().afterMillis(500, () -> read(table, position, done));
        });
  }

  private boolean await(String rule, BooleanSupplier holds) {
    return Table.await(world, cluster, rule, holds);
  }
}
