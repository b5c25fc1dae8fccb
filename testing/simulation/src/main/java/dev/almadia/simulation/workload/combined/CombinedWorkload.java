// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.combined;

import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.features.FeatureLevels;
import dev.almadia.broker.metadata.core.topics.TopicSchemas;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.server.RunningBroker;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.simulation.check.SegmentChecks;
import dev.almadia.simulation.check.SegmentLedger;
import dev.almadia.simulation.cluster.Convergence;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.OperationCounts;
import dev.almadia.simulation.workload.Pace;
import dev.almadia.simulation.workload.Trait;
import dev.almadia.simulation.workload.Workload;
import dev.almadia.simulation.workload.WorkloadTopic;
import dev.almadia.simulation.workload.compaction.CompactionWorkload;
import dev.almadia.simulation.workload.compaction.Tiers;
import dev.almadia.simulation.workload.kafka.KafkaTransactionWorkload;
import dev.almadia.simulation.workload.mirror.MirrorWorkload;
import dev.almadia.simulation.workload.produce.GrowthWorkload;
import dev.almadia.simulation.workload.produce.ResendWorkload;
import dev.almadia.simulation.workload.queue.QueueWorkload;
import dev.almadia.simulation.workload.tiering.BackupRun;
import dev.almadia.simulation.workload.transaction.TransactionLeftovers;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.FinishUpgradeRequest;
import dev.almadia.v1.RegisterSchemaRequest;
import dev.almadia.v1.SchemaCheck;
import dev.almadia.v1.SchemaServiceGrpc;
import dev.almadia.v1.SchemaType;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Gives the clients of several workloads the same topics, and changes the features of these topics
 * under faults. Each workload keeps its checks. The run counts the pairs of features that had an
 * effect on one topic.
 */
final class CombinedWorkload implements Workload, SegmentChecks.Restores {
  private static final String SUBJECT = "combined";
  private static final int PARTITIONS_MAX = 3;
  private static final long STEP_MILLIS = 400;

  /** A leader falls asleep after an election timeout without work. */
  private static final long REST_MILLIS = 5_000;

  /** No seed draws this lag, so the last update always changes the etag. */
  private static final long LAST_LAG_MILLIS = 1_500;

  private final ClientWorld world;
  private final SimCluster cluster;
  private final CombinedOptions options;
  private final Administrator admin;
  private final SimRandom random;
  private final AuditedWriter writer;
  private final List<WorkloadTopic> topics = new ArrayList<>();

  /** They settle first, because the readers must see their last writes. */
  private final List<Workload> writers = new ArrayList<>();

  private final List<Workload> readers = new ArrayList<>();

  private @Nullable MirrorWorkload mirror;
  private @Nullable BackupRun backup;
  private boolean hasSchema;

  CombinedWorkload(ClientWorld world, SimCluster cluster, CombinedOptions options) {
    this.world = world;
    this.cluster = cluster;
    this.options = options;
    this.admin = new Administrator(world.newCaller().asAdmin(), cluster);
    this.random = admin.caller().random();
    this.writer = new AuditedWriter(world.newCaller());
  }

  /** Returns false after a violation. */
  boolean setUp() {
    cluster.world().invariants().segments().follow(this);
    if (!admin.await(
            "a new cluster creates coordinators",
            () -> {},
            () -> cluster.createCoordinators(1, 1_000))
        || (options.has(Trait.UPGRADE) && !beginUpgrade())) {
      return false;
    }
    if (options.has(Trait.MIRROR)) {
      mirror = MirrorWorkload.start(world, cluster);
      if (mirror == null) {
        return false;
      }
      writers.add(mirror);
    }
    if (!options.topics().stream().allMatch(this::addTopic)) {
      return false;
    }
    if (options.has(Trait.TIERING)) {
      backup = new BackupRun(cluster, world.newCaller().asAdmin());
      backup.start();
    }
    if (options.has(Trait.SCHEMAS)) {
      every(STEP_MILLIS, this::registerSchema);
    }
    return true;
  }

  /** All brokers restart with the new version. In most runs, the upgrade is finished later. */
  private boolean beginUpgrade() {
    cluster.brokers().forEach(broker -> broker.limitFeatureLevel(FeatureLevels.NEWEST));
    for (int id : cluster.deployed()) {
      cluster.broker(id).kill(false);
      cluster.broker(id).start();
    }
    Convergence serving = Convergence.whileUsed(cluster, cluster.deployed());
    every(
        random.pick(List.of(5_000L, 10_000L, 60_000L)),
        () ->
            admin.call(
                ClusterServiceGrpc.getFinishUpgradeMethod(),
                FinishUpgradeRequest.getDefaultInstance(),
                finished -> {}));
    return admin.await("upgraded brokers serve", () -> {}, () -> serving.missing() == null);
  }

  private void registerSchema() {
    if (!hasSchema) {
      var request = RegisterSchemaRequest.newBuilder().setSubject(SUBJECT);
      request.getSchemaBuilder().setType(SchemaType.SCHEMA_TYPE_AVRO).setText("\"bytes\"");
      admin.call(
          SchemaServiceGrpc.getRegisterSchemaMethod(),
          request.build(),
          answer -> hasSchema = answer.getVersion().getSchema().getId() == WorkloadTopic.SCHEMA_ID);
    }
  }

  private boolean addTopic(Set<Trait> traits) {
    String name =
        mirror != null && traits.contains(Trait.MIRROR)
            ? mirror.anyTopic()
            : "combined-" + topics.size();
    WorkloadTopic topic = WorkloadTopic.shared(world, cluster, name, traits);
    // The store is marked before the faults, because that needs all brokers.
    boolean isFirstTiered =
        topic.allows(Trait.TIERING) && topics.stream().noneMatch(one -> one.allows(Trait.TIERING));
    topics.add(topic);
    QueueWorkload queues =
        topic.allows(Trait.QUEUES) ? QueueWorkload.prepare(topic, options.queues()) : null;
    if (topic.allows(Trait.RESTORE)) {
      every(2 * STEP_MILLIS, () -> restore(topic));
    } else if (!admin.await(
            "a new cluster creates a topic", () -> create(topic), () -> exists(topic))
        || (isFirstTiered && !tier(topic, Tiers.config(random)))) {
      return false;
    }
    once(STEP_MILLIS / 4, () -> isWhole(topic), () -> startClients(topic, queues));
    return cluster.world().violations().first() == null;
  }

  private boolean exists(WorkloadTopic topic) {
    return cluster.image().topic(topic.name()) != null;
  }

  private boolean isWhole(WorkloadTopic topic) {
    return exists(topic)
        && (!topic.allows(Trait.RESTORE)
            || topic.logs().stream().allMatch(log -> log.adoption().getLast()));
  }

  private Topic.Builder draw(WorkloadTopic topic) {
    Topic.Builder drawn =
        Topic.newBuilder().setTopic(topic.name()).setConfig(CompactionWorkload.drawConfig(random));
    drawn
        .getConfigBuilder()
        .setCompaction(
            topic.allows(Trait.COMPACTION) && random.chance(0.7)
                ? Compaction.COMPACTION_ON
                : Compaction.COMPACTION_OFF)
        .setRetentionTimeMs(-1)
        .setDedupWindowMs(GrowthWorkload.WINDOW_MILLIS);
    return drawn;
  }

  private void create(WorkloadTopic topic) {
    if (!exists(topic)) {
      admin.create(draw(topic).setPartitions(random.pick(List.of(1, 1, 2))), "");
    }
  }

  private boolean tier(WorkloadTopic topic, TopicConfig config) {
    return admin.await(
        "a topic's tiering is switched on",
        () -> admin.configure(topic, config),
        () -> topic.image().config().getTieringLagMs() == config.getTieringLagMs());
  }

  private void restore(WorkloadTopic topic) {
    if (!exists(topic) && topics.get(0).seen().contains(Trait.TIERING)) {
      admin.create(draw(topic), topics.get(0).name());
    }
  }

  @Override
  public SegmentLedger sourceOf(long groupId) {
    return topics
        .get(0)
        .log(Objects.requireNonNull(cluster.image().partitionOf(groupId)).partition().partition());
  }

  @Override
  public byte[] object(String key) {
    return cluster.world().bucket().rightBytes(key);
  }

  /** Unless objects were lost, a restore lacks only what its source has removed. */
  private void checkRestored(WorkloadTopic topic) {
    for (PartitionImage partition : topic.image().partitions()) {
      SegmentLedger copy = topic.log(partition.partition());
      SegmentLedger source = sourceOf(partition.raftGroupId());
      boolean hasRecords = copy.adoption().getEndOffset() > copy.adoption().getStartOffset();
      List.of(topic, topics.get(0)).forEach(one -> one.noteIf(hasRecords, Trait.RESTORE));
      if (!Objects.requireNonNull(backup).hasHarmed()) {
        LongStream.range(source.startOffset(), copy.adoption().getEndOffset())
            .filter(offset ->
                !source.records().isRemoved(offset)
                    && !source.records().at(offset).equals(copy.records().at(offset)))
            .forEach(offset ->
                world
                    .responseChecks()
                    .broken(
                        "G1",
                        "a restore lacks no uploaded record",
                        topic.name() + "/" + partition.partition() + " offset " + offset));
      }
    }
  }

  private void startClients(WorkloadTopic topic, @Nullable QueueWorkload queues) {
    if (topic.allows(Trait.RESTORE)) {
      checkRestored(topic);
    }
    writer.add(topic);
    readers.add(CompactionWorkload.join(topic, options.flipsBits()));
    once(
        STEP_MILLIS,
        () -> !topic.image().isMirrored(),
        () -> writers.add(ResendWorkload.join(topic, random)));
    if (topic.allows(Trait.KAFKA_TRANSACTIONS)) {
      once(soonOrLater(), () -> true, () -> writers.add(KafkaTransactionWorkload.join(topic)));
    }
    if (queues != null) {
      once(soonOrLater(), () -> true, () -> readers.add(0, queues.join()));
    }
    if (topic.allows(Trait.SLEEP)) {
      once(
          REST_MILLIS,
          () -> true,
          () -> {
            topic.rest(true);
            admin.caller().process().afterMillis(REST_MILLIS, () -> topic.rest(false));
          });
    }
    every(STEP_MILLIS, () -> change(topic));
    every(STEP_MILLIS / 2, () -> observe(topic));
  }

  private long soonOrLater() {
    return random.pick(List.of(1L, 1L, 4_000L));
  }

  private void every(long pauseMillis, Runnable step) {
    new Pace(admin.caller(), pauseMillis, step).start();
  }

  private void once(long pauseMillis, BooleanSupplier isReady, Runnable step) {
    admin
        .caller()
        .process()
        .afterMillis(
            random.between(1, 2 * pauseMillis),
            () -> {
              if (world.isStopping()) {
                return;
              }
              if (isReady.getAsBoolean()) {
                step.run();
              } else {
                once(pauseMillis, isReady, step);
              }
            });
  }

  /** The clients of compaction switch that feature, and trim. */
  private void change(WorkloadTopic topic) {
    TopicImage image = topic.image();
    boolean isTiered = TopicTiering.isOn(image.config());
    boolean isChecked = TopicSchemas.isChecked(image.config());
    if (topic.allows(Trait.TIERING) && random.chance(isTiered ? 0.02 : 0.2)) {
      admin.configure(
          topic,
          isTiered
              ? TopicConfig.newBuilder().setTiering(Tiering.TIERING_OFF).build()
              : Tiers.config(random));
    } else if (topic.allows(Trait.SCHEMAS) && hasSchema && random.chance(isChecked ? 0.05 : 0.3)) {
      admin.configure(
          topic,
          TopicConfig.newBuilder()
              .setSchemaValue(
                  isChecked ? SchemaCheck.SCHEMA_CHECK_OFF : SchemaCheck.SCHEMA_CHECK_ID)
              .setSchemaValueSubject(SUBJECT)
              .build());
    } else if (mirror != null && image.isMirrored()) {
      if (random.chance(0.06)) {
        mirror.promote(topic.name());
      }
    } else if (topic.allows(Trait.GROWTH)
        && image.partitions().size() < PARTITIONS_MAX
        && random.chance(0.05)) {
      if (mirror != null) {
        mirror.beforeGrowth(image);
      }
      admin.update(
          topic,
          Topic.newBuilder().setPartitions(image.partitions().size() + 1),
          List.of("partitions"));
    }
  }

  private void observe(WorkloadTopic topic) {
    topic.noteIf(topic.image().growthCount() > 0, Trait.GROWTH);
    for (PartitionImage partition : topic.image().partitions()) {
      SegmentLedger log = topic.log(partition.partition());
      if (log.records().endOffset() > 0) {
        topic.noteIf(log.records().hasReleases(), Trait.TRANSACTIONS);
        topic.noteIf(!log.records().decisions().isEmpty(), Trait.KAFKA_TRANSACTIONS);
        topic.noteIf(log.wasCompacted(), Trait.COMPACTION);
        topic.noteIf(log.segments().stream().anyMatch(Segment::getUploaded), Trait.TIERING);
        topic.noteIf(topic.image().isMirrored(), Trait.MIRROR);
        topic.noteIf(isAsleep(partition), Trait.SLEEP);
        topic.noteIf(world.credentials() != null, Trait.SECURITY);
        topic.noteIf(cluster.image().featureLevel() < FeatureLevels.NEWEST, Trait.UPGRADE);
      }
    }
  }

  private boolean isAsleep(PartitionImage partition) {
    for (int id : partition.replicas()) {
      RunningBroker running = cluster.broker(id).running();
      GroupView view = running == null ? null : running.node().view(partition.raftGroupId());
      if (running != null && view != null && view.leads()) {
        return !running.node().awake().contains(partition.raftGroupId());
      }
    }
    return false;
  }

  @Override
  public boolean settle(List<Integer> healthy) {
    TopicConfig on =
        TopicConfig.newBuilder()
            .setTiering(Tiering.TIERING_ON)
            .setTieringLagMs(LAST_LAG_MILLIS)
            .build();
    boolean holds =
        topics.stream()
                .filter(topic -> exists(topic) && topic.allows(Trait.TIERING))
                .allMatch(topic -> tier(topic, on))
            && (backup == null || backup.heal(healthy))
            && Stream.concat(writers.stream(), readers.stream())
                .allMatch(one -> one.settle(healthy))
            && admin.await(
                "all transactions end",
                () -> {},
                () ->
                    writer.isIdle()
                        && new TransactionLeftovers(cluster).unfinished(healthy) == null)
            && (backup == null || backup.finishCopies(healthy));
    topics.forEach(topic -> countPairs(topic.seen()));
    return holds;
  }

  private void countPairs(List<Trait> seen) {
    for (int i = 0; i < seen.size(); i++) {
      for (Trait other : seen.subList(i + 1, seen.size())) {
        world.counts().add(OperationCounts.PAIR, seen.get(i) + " + " + other);
      }
    }
  }

  @Override
  public void checkLeftovers(SimCluster simulated) {
    writer.judge();
    readers.forEach(one -> one.checkLeftovers(simulated));
  }
}
