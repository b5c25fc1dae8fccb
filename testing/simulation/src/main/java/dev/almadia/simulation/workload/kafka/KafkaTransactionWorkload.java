// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.kafka;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.topics.TopicCompaction;
import dev.almadia.broker.server.RunningBroker;
import dev.almadia.internal.v1.CoordinatorServiceGrpc;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.ReadGroupsRequest;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.Pace;
import dev.almadia.simulation.workload.Workload;
import dev.almadia.simulation.workload.WorkloadTopic;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.GetLatestRequest;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Kafka's transactional producers write one topic, which may be compacted or trimmed. Two instances
 * fight for one id.
 */
public final class KafkaTransactionWorkload implements Workload {
  private static final long WAIT_MILLIS_MAX = 90_000;
  private static final long RETRY_MILLIS = 100;
  private static final long WATCH_MILLIS = 2;
  private static final List<String> NAMES = List.of("contested", "second", "third");

  private final ClientWorld world;
  private final SimCluster cluster;
  private final Caller caller;
  private final TransactionLedger ledger;
  private final List<String> names;
  private final List<TransactionalClient> producers = new ArrayList<>();
  private final List<CommittedReader> readers = new ArrayList<>();

  private KafkaTransactionWorkload(Caller caller, WorkloadTopic topic) {
    this.world = caller.world();
    this.cluster = topic.cluster();
    this.caller = caller;
    this.ledger = new TransactionLedger(topic);
    this.names =
        NAMES.stream()
            .limit(topic.isShared() ? 2 : NAMES.size())
            .map(topic.prefix()::concat)
            .toList();
    int instances = names.size() + caller.random().below(2);
    for (int i = 0; i < instances; i++) {
      producers.add(
          new TransactionalClient(
              topic.newCaller(), ledger, names.get(i % names.size()), topic.image().topicId()));
    }
  }

  /** Takes up the partitions that are new, and returns their readers. */
  private List<CommittedReader> addPartitions() {
    WorkloadTopic topic = ledger.topic;
    List<CommittedReader> added = new ArrayList<>();
    for (PartitionImage image :
        Iterables.skip(topic.image().partitions(), ledger.groupIds.size())) {
      int partition = image.partition();
      ledger.groupIds.add(image.raftGroupId());
      added.add(new CommittedReader(topic.newCaller(), ledger, partition, false));
      added.add(new CommittedReader(topic.newCaller(), ledger, partition, true));
      // A shared topic has tombstones, so the clients of compaction look up its keys.
      if (!topic.isShared() && TopicCompaction.isOn(topic.image().config())) {
        ledger.logOf(partition).mayBeCompacted();
        lookUp(world.newCaller(), partition);
      }
    }
    readers.addAll(added);
    return added;
  }

  private Workload begin() {
    List<CommittedReader> first = addPartitions();
    producers.forEach(TransactionalClient::restart);
    first.forEach(CommittedReader::next);
    watchReplicas();
    return this;
  }

  /** Starts the clients on a shared topic. */
  public static Workload join(WorkloadTopic topic) {
    var workload = new KafkaTransactionWorkload(topic.newCaller(), topic);
    new Pace(workload.caller, 500, () -> workload.addPartitions().forEach(CommittedReader::next))
        .start();
    return workload.begin();
  }

  /** See {@link Workload.Kind#start}. It needs simulated brokers. */
  public static @Nullable Workload start(ClientWorld world, @Nullable SimCluster simulated) {
    SimCluster cluster = Objects.requireNonNull(simulated);
    Caller caller = world.newCaller();
    Topic.Builder topic =
        Topic.newBuilder()
            .setTopic(TransactionLedger.TOPIC)
            .setPartitions(2)
            .setReplicationFactor(cluster.deployed().size() == 4 ? 3 : cluster.deployed().size());
    topic
        .getConfigBuilder()
        .setMaxBatchBytes(TransactionLedger.BATCH_BYTES_MAX)
        .setRetentionRecords(caller.random().pick(List.of(-1L, -1L, -1L, 40L)));
    if (caller.random().chance(0.5)) {
      topic
          .getConfigBuilder()
          .setCompaction(Compaction.COMPACTION_ON)
          .setCompactionMinAgeMs(0)
          .setCompactionMaxAgeMs(caller.random().pick(List.of(1_000L, 60_000L)))
          .setCompactionDeletesMs(caller.random().pick(List.of(0L, 2_000L)));
    }
    create(caller, cluster, CreateTopicRequest.newBuilder().setTopic(topic).build());
    if (!await(
        world,
        cluster,
        "a new cluster creates a topic",
        () -> cluster.image().topic(TransactionLedger.TOPIC) != null)) {
      return null;
    }
    return new KafkaTransactionWorkload(
            caller, WorkloadTopic.own(world, cluster, TransactionLedger.TOPIC))
        .begin();
  }

  /**
   * Readers rarely ask in the moment between a commit and its application, so this looks at all
   * replicas often.
   */
  private void watchReplicas() {
    for (int id : cluster.deployed()) {
      RunningBroker broker = cluster.broker(id).running();
      for (GroupView view : cluster.broker(id).views()) {
        int partition = ledger.groupIds.indexOf(view.groupId());
        if (broker != null && partition >= 0 && view.appliedIndex() < view.commitIndex()) {
          ledger.stable(
              partition,
              broker.partitions().get(view.groupId()).stableEnd(view),
              view.highWatermark());
        }
      }
    }
    caller
        .process()
        .afterMillis(
            ledger.topic.isShared() ? 10 * WATCH_MILLIS : WATCH_MILLIS, this::watchReplicas);
  }

  /** Looks up keys, often behind another producer's open transaction. */
  private void lookUp(Caller reader, int partition) {
    if (world.isStopping()) {
      return;
    }
    ByteString key = TransactionLedger.anyKey(reader.random());
    long known =
        Objects.requireNonNullElse(
            ledger.recordsOf(partition).offsetsOf(key).floor(Long.MAX_VALUE), -1L);
    Runnable again =
        () ->
            reader
                .process()
                .afterMillis(reader.random().between(1, 80), () -> lookUp(reader, partition));
    reader.call(
        ConsumerServiceGrpc.getGetLatestMethod(),
        GetLatestRequest.newBuilder()
            .setTopic(TransactionLedger.TOPIC)
            .setPartition(partition)
            .setKey(key)
            .build(),
        TransactionLedger.ask(reader, "GetLatest"),
        response -> {
          ledger.lookedUp(partition, key, known, response);
          again.run();
        },
        problem -> again.run());
  }

  private static void create(Caller caller, SimCluster cluster, CreateTopicRequest request) {
    if (cluster.image().topic(TransactionLedger.TOPIC) == null) {
      caller.call(
          TopicServiceGrpc.getCreateTopicMethod(),
          request,
          TransactionLedger.ask(caller, "CreateTopic"),
          made -> {},
          problem ->
              caller.process().afterMillis(RETRY_MILLIS, () -> create(caller, cluster, request)));
    }
  }

  @Override
  public boolean settle(List<Integer> healthy) {
    Set<String> unstable = new TreeSet<>(names);
    boolean holds =
        await(
            world,
            cluster,
            "every Kafka transaction ends",
            () -> producers.stream().allMatch(TransactionalClient::isDone) && isStable());
    names.forEach(name -> fetchOffset(name, healthy, unstable));
    holds =
        holds
            && await(world, cluster, "no offset is held for ever", unstable::isEmpty)
            && await(
                world,
                cluster,
                "readers pass all markers",
                () -> isStable() && readers.stream().allMatch(CommittedReader::isAtEnd));
    readers.forEach(CommittedReader::stop);
    return holds && ledger.judge();
  }

  private boolean isStable() {
    return IntStream.range(0, ledger.groupIds.size())
        .mapToObj(ledger::recordsOf)
        .allMatch(log -> log.stableEnd() == log.endOffset());
  }

  private void fetchOffset(String name, List<Integer> healthy, Set<String> unstable) {
    Runnable again =
        () ->
            caller
                .process()
                .afterMillis(5 * RETRY_MILLIS, () -> fetchOffset(name, healthy, unstable));
    caller.call(
        CoordinatorServiceGrpc.getReadGroupsMethod(),
        ReadGroupsRequest.newBuilder().addGroups(name).build(),
        new Caller.Ask("OffsetFetch", caller.random().pick(healthy), WAIT_MILLIS_MAX / 9, false),
        response -> {
          GroupRecord group = response.getGroups(0);
          if (group.getHeldCount() > 0) {
            again.run();
          } else {
            ledger.fetched(
                name,
                group.getPartitionsCount() == 0 ? -1 : group.getPartitions(0).getCommittedOffset(),
                ledger.attemptCount());
            unstable.remove(name);
          }
        },
        problem -> again.run());
  }

  private static boolean await(
      ClientWorld world, SimCluster cluster, String rule, BooleanSupplier holds) {
    if (cluster.runUntil(WAIT_MILLIS_MAX, holds)) {
      return true;
    }
    world.responseChecks().broken("G11", rule, "not within " + WAIT_MILLIS_MAX + " ms");
    return false;
  }
}
