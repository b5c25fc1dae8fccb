// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.compaction;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import com.google.protobuf.FieldMask;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.metadata.core.topics.TopicCompaction;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.internal.v1.Segment;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.Pace;
import dev.almadia.simulation.workload.Trait;
import dev.almadia.simulation.workload.Workload;
import dev.almadia.simulation.workload.WorkloadTopic;
import dev.almadia.simulation.workload.cost.CostChecks;
import dev.almadia.v1.CompactPartitionRequest;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.GetLatestRequest;
import dev.almadia.v1.Position;
import dev.almadia.v1.ResolveOffsetsRequest;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TrimPartitionRequest;
import dev.almadia.v1.UpdateTopicRequest;
import dev.almadia.v1.VerifyPartitionRequest;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A compacted topic with few keys and short times. Besides its writers and readers, one client
 * looks up keys and times, and an operator compacts, trims, and switches compaction off and on.
 * Bits flip in segments of which all replicas have a copy.
 */
public final class CompactionWorkload implements Workload {

  /** One look-up in so many names no partition. */
  private static final int SEARCH_ONE_IN = 4;

  private static final long RETRY_MILLIS = 100;

  private final WorkloadTopic topic;
  private final SimCluster cluster;
  private final ClientWorld world;
  private final Caller caller;
  private final SimRandom random;
  private final List<Table> tables = new ArrayList<>();
  private final List<TableReader> readers = new ArrayList<>();
  private final Set<String> flipped = new HashSet<>();
  private final TopicConfig config;
  private final boolean isTiered;
  private @Nullable Tiers tiers;
  private boolean hasMember;
  private long lookUps;

  /** Null on a shared topic, whose other clients earn allowances that nobody counts. */
  private @Nullable CostChecks costs;

  private CompactionWorkload(WorkloadTopic topic, boolean isTiered) {
    this.topic = topic;
    this.cluster = topic.cluster();
    this.world = topic.world();
    this.caller = topic.newCaller();
    this.random = caller.random();
    this.config = drawConfig(random);
    this.isTiered = isTiered;
  }

  /** The settings of a compacted topic with short times. */
  public static TopicConfig drawConfig(SimRandom random) {
    return TopicConfig.newBuilder()
        .setCompaction(Compaction.COMPACTION_ON)
        .setCompactionMinAgeMs(random.pick(List.of(0L, 0L, 500L)))
        .setCompactionMaxAgeMs(random.pick(List.of(1_000L, 3_000L, 60_000L)))
        .setCompactionDeletesMs(random.pick(List.of(0L, 0L, 2_000L)))
        .setRetentionRecords(random.pick(List.of(-1L, -1L, -1L, 100L)))
        .build();
  }

  /** Starts the clients on a shared topic, which need not be compacted. */
  public static Workload join(WorkloadTopic topic, boolean flipsBits) {
    CompactionWorkload workload = new CompactionWorkload(topic, false);
    workload.startClients(flipsBits);
    new Pace(workload.caller, 500, workload::addTables).start();
    return workload;
  }

  /**
   * See {@link Workload.Kind#start}. It needs simulated brokers.
   *
   * @param flipsBits false if disks get lost, which could take the only intact copy
   */
  public static @Nullable Workload start(
      ClientWorld world, @Nullable SimCluster cluster, boolean flipsBits, boolean isTiered) {
    CompactionWorkload workload =
        new CompactionWorkload(
            WorkloadTopic.own(world, Objects.requireNonNull(cluster), Table.TOPIC), isTiered);
    workload.costs = new CostChecks(cluster);
    workload.create();
    if (!workload.await(
        "a new cluster creates a topic", () -> cluster.image().topic(Table.TOPIC) != null)) {
      return null;
    }
    workload.startClients(flipsBits);
    return workload;
  }

  private void create() {
    Topic.Builder wanted =
        Topic.newBuilder()
            .setTopic(topic.name())
            .setPartitions(random.pick(List.of(1, 1, 2)))
            .setConfig(config);
    wanted.setReplicationFactor(cluster.deployed().size() == 4 ? 3 : cluster.deployed().size());
    if (random.chance(0.2)) {
      // The operator switches it on later, for segments without a key index.
      wanted.getConfigBuilder().clearCompaction();
    }
    if (isTiered) {
      wanted.getConfigBuilder().mergeFrom(Tiers.config(random));
    }
    if (cluster.image().topic(topic.name()) == null) {
      caller.call(
          TopicServiceGrpc.getCreateTopicMethod(),
          CreateTopicRequest.newBuilder().setTopic(wanted).build(),
          Table.ask(caller, "CreateTopic"),
          made -> {},
          problem -> caller.process().afterMillis(RETRY_MILLIS, this::create));
    }
  }

  private void addTables() {
    int begun = readers.size();
    for (PartitionImage partition : Iterables.skip(topic.image().partitions(), tables.size())) {
      Table table = new Table(topic, partition, random.pick(List.of(1, 4, 12, 60)));
      tables.add(table);
      new TableWriter(topic.newCaller(), table).start();
      readers.add(
          new TableReader(topic.newCaller(), table, false, random.pick(List.of(100L, 1_500L))));
      readers.add(new TableReader(topic.newCaller(), table, random.chance(0.6), 200));
    }
    readers.stream().skip(begun).forEach(reader -> reader.begin(0));
  }

  private void startClients(boolean flipsBits) {
    addTables();
    new Pace(caller, 150, () -> lookUp(random.pick(tables))).start();
    new Pace(caller, 1_500, () -> operate(random.pick(tables))).start();
    new Pace(caller, 3_000, () -> refuseFiles(random.pick(tables))).start();
    if (random.chance(topic.isShared() ? 0.05 : 0.3)) {
      // A pass may then overtake a read that has its view already.
      new Pace(caller, 300, () -> random.pick(cluster.brokers()).speed().delayNextRead(2_500))
          .start();
    }
    if (isTiered) {
      tiers = new Tiers(world, cluster, tables);
      tiers.start();
    }
    if (flipsBits) {
      new Pace(caller, 2_000, () -> flipBit(random.pick(tables))).start();
    }
  }

  private <Q, R> void call(MethodDescriptor<Q, R> method, Q request, Consumer<R> got) {
    String name = String.valueOf(method.getBareMethodName());
    noteIfRequest(method);
    caller.call(
        method,
        request,
        Table.ask(caller, name),
        response -> {
          world.counts().addRead("table " + name, true);
          got.accept(response);
        },
        problem -> world.counts().addRead("table " + name, false));
  }

  private void noteIfRequest(MethodDescriptor<?, ?> method) {
    boolean mayCausePass =
        method.equals(TopicServiceGrpc.getCompactPartitionMethod())
            || method.equals(TopicServiceGrpc.getUpdateTopicMethod());
    if (costs != null && mayCausePass) {
      costs.noteRequest();
    }
  }

  private void noteFault() {
    if (costs != null) {
      costs.noteFault();
    }
  }

  private void lookUp(Table table) {
    long end = table.records().endOffset();
    if (random.chance(0.2)) {
      long timeMs = random.between(1, end + 20);
      call(
          ConsumerServiceGrpc.getResolveOffsetsMethod(),
          ResolveOffsetsRequest.newBuilder()
              .setTopic(topic.name())
              .addPartitions(table.partition)
              .setPosition(Position.newBuilder().setTimestampMs(timeMs))
              .build(),
          response ->
              response.getOffsetsList().stream()
                  .filter(one -> !one.hasFailure())
                  .forEach(one -> table.checkTime(timeMs, one)));
    } else if (TopicCompaction.isOn(topic.image().config())) {
      ByteString key = random.pick(table.keys);
      if (++lookUps % SEARCH_ONE_IN == 0 && maySearch()) {
        search(key);
        return;
      }
      Long known = table.records().offsetsOf(key).lower(end);
      call(
          ConsumerServiceGrpc.getGetLatestMethod(),
          GetLatestRequest.newBuilder()
              .setTopic(topic.name())
              .setPartition(table.partition)
              .setKey(key)
              .build(),
          response -> table.checkLatest(key, known, response));
    }
  }

  /** The ledgers have no times of a mirror's source, by which its records are compared. */
  private boolean maySearch() {
    return Features.isUsed(Feature.KEY_SEARCH, cluster.image())
        && !topic.image().config().hasMirroredFrom();
  }

  /** All tables have the same keys, so most keys are in several partitions. */
  private void search(ByteString key) {
    Map<Table, Long> known = new LinkedHashMap<>();
    for (Table table : tables) {
      Long offset = table.records().offsetsOf(key).lower(table.records().endOffset());
      if (offset != null) {
        known.put(table, offset);
      }
    }
    call(
        ConsumerServiceGrpc.getGetLatestMethod(),
        GetLatestRequest.newBuilder().setTopic(topic.name()).setKey(key).build(),
        response -> {
          boolean isFound = response.hasRecord() || response.getDeleted();
          for (Table table : tables) {
            Long offset = known.get(table);
            if (isFound && table.partition == response.getPartition()) {
              table.checkLatest(key, offset, response);
            } else if (offset != null) {
              table.checkNotOverlooked(key, offset, response, topic.image().createTimeMs());
            }
          }
        });
  }

  /** Only runs that have other groups get this one, so the rest need no coordinators. */
  private void maybeStartMember() {
    if (!hasMember
        && !topic.isShared()
        && cluster.image().topic(TopicNames.GROUPS) != null
        && Features.isUsed(Feature.MISSED_DELETES, cluster.image())) {
      hasMember = true;
      new TableMember(topic.newCaller(), tables).start();
    }
  }

  private void operate(Table table) {
    maybeStartMember();
    boolean isOn = TopicCompaction.isOn(topic.image().config());
    if (topic.allows(Trait.COMPACTION) && random.chance(isOn ? 0.08 : 0.4)) {
      Topic.Builder wanted = Topic.newBuilder().setTopic(topic.name());
      wanted
          .getConfigBuilder()
          .setCompaction(isOn ? Compaction.COMPACTION_OFF : Compaction.COMPACTION_ON);
      call(
          TopicServiceGrpc.getUpdateTopicMethod(),
          UpdateTopicRequest.newBuilder()
              .setTopic(wanted)
              .setUpdateMask(FieldMask.newBuilder().addPaths("config.compaction"))
              .build(),
          response -> {});
    } else if (random.chance(0.1)) {
      // The ledger is ahead of a leader that was just deposed, which then refuses to answer.
      long before = random.between(0, table.records().endOffset() / 2);
      call(
          TopicServiceGrpc.getTrimPartitionMethod(),
          TrimPartitionRequest.newBuilder()
              .setTopic(topic.name())
              .setPartition(table.partition)
              .setBeforeOffset(before)
              .build(),
          response ->
              table.check(
                  "a trim stops at its offset",
                  () ->
                      response.getRemovedRecords() == 0 || response.getLogStartOffset() <= before
                          ? null
                          : "at " + response.getLogStartOffset()));
    } else if (isOn && random.chance(0.5)) {
      call(
          TopicServiceGrpc.getCompactPartitionMethod(),
          CompactPartitionRequest.newBuilder()
              .setTopic(topic.name())
              .setPartition(table.partition)
              .build(),
          response -> {});
    }
  }

  /** Some replicas cannot store their next segments, while their logs work. */
  private void refuseFiles(Table table) {
    for (int id : topic.image().partitions().get(table.partition).replicas()) {
      int files = random.pick(List.of(0, 0, 2));
      cluster.broker(id).disk().segments().refuseFiles(files);
      if (files > 0) {
        noteFault();
      }
    }
  }

  private void flipBit(Table table) {
    List<Integer> replicas = topic.image().partitions().get(table.partition).replicas();
    List<Segment> listed = List.copyOf(table.ledger.segments());
    if (listed.isEmpty() || replicas.size() < 3) {
      return;
    }
    Segment segment = random.pick(listed);
    if (replicas.stream()
            .allMatch(id -> cluster.broker(id).disk().segments().hasIntact(table.groupId, segment))
        && flipped.add(segment.getName())) {
      cluster
          .broker(random.pick(replicas))
          .disk()
          .segments()
          .flipBit(table.groupId, segment.getName());
      world.counts().add("segment bit", "flipped");
      noteFault();
    }
  }

  @Override
  public boolean settle(List<Integer> healthy) {
    return (tiers == null || tiers.heal(healthy))
        && await(
            "a compacted topic can be read to its end",
            () -> readers.stream().allMatch(TableReader::isDone))
        && tables.stream()
            .allMatch(table -> compacts(table, healthy) && repairs(table, healthy) && table.judge())
        && (tiers == null || tiers.settle(healthy))
        && (costs == null || costs.settle(healthy));
  }

  @Override
  public void afterVerdict() {
    if (tiers != null) {
      tiers.branch();
    }
  }

  /** Repeats a call at healthy brokers until its answer is right. */
  private <Q, R> boolean awaitAnswer(
      String rule,
      List<Integer> healthy,
      MethodDescriptor<Q, R> method,
      Q request,
      Predicate<R> isRight) {
    noteIfRequest(method);
    boolean[] isAnswered = {false};
    Runnable[] ask = {() -> {}};
    Runnable again = () -> caller.process().afterMillis(5 * RETRY_MILLIS, ask[0]);
    ask[0] =
        () ->
            caller.call(
                method,
                request,
                new Caller.Ask(rule, random.pick(healthy), Table.WAIT_MILLIS_MAX / 3, false),
                response -> {
                  isAnswered[0] = isRight.test(response);
                  if (!isAnswered[0]) {
                    again.run();
                  }
                },
                problem -> {
                  isAnswered[0] = problem.is("NOT_COMPACTED");
                  if (!isAnswered[0]) {
                    again.run();
                  }
                });
    ask[0].run();
    return await(rule, () -> isAnswered[0]);
  }

  /** After a thorough pass, no key has two records before its end. */
  private boolean compacts(Table table, List<Integer> healthy) {
    return awaitAnswer(
        "a healed partition is compacted",
        healthy,
        TopicServiceGrpc.getCompactPartitionMethod(),
        CompactPartitionRequest.newBuilder()
            .setTopic(topic.name())
            .setPartition(table.partition)
            .build(),
        response -> {
          // After a jump of the clocks, records may look young for a long time.
          boolean isWhole = response.getCompactedBefore() >= response.getHighWatermark();
          if (isWhole && topic.image().config().getCompactionMinAgeMs() == 0) {
            table.check(
                "a thorough pass leaves one record of each key",
                () -> doubled(table, response.getHighWatermark()));
          }
          world
              .counts()
              .add(
                  "compaction",
                  table.records().removedCount() > 0 ? "removed records" : "removed nothing");
          return isWhole || topic.image().config().getCompactionMinAgeMs() > 0;
        });
  }

  private static @Nullable String doubled(Table table, long endOffset) {
    for (ByteString key : table.keys) {
      List<Long> kept =
          table.records().offsetsOf(key).stream()
              .filter(offset ->
                  offset >= table.ledger.startOffset()
                      && offset < endOffset
                      && !table.records().isRemoved(offset))
              .toList();
      if (kept.size() > 1) {
        return "'" + key.toStringUtf8() + "' is at " + kept;
      }
    }
    return null;
  }

  /** A check of the replicas finds the flipped bits, and their files are copied again. */
  private boolean repairs(Table table, List<Integer> healthy) {
    List<Integer> replicas = topic.image().partitions().get(table.partition).replicas();
    return !healthy.containsAll(replicas)
        || awaitAnswer(
            "damaged segments are repaired",
            healthy,
            TopicServiceGrpc.getVerifyPartitionMethod(),
            VerifyPartitionRequest.newBuilder()
                .setTopic(topic.name())
                .setPartition(table.partition)
                .build(),
            response ->
                response.getEqual()
                    && table.ledger.segments().stream()
                        .allMatch(segment ->
                            segment.getUploaded()
                                || replicas.stream()
                                    .allMatch(id ->
                                        cluster
                                            .broker(id)
                                            .disk()
                                            .segments()
                                            .hasIntact(table.groupId, segment))));
  }

  private boolean await(String rule, BooleanSupplier holds) {
    return Table.await(world, cluster, rule, holds);
  }
}
