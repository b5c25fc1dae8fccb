// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.produce;

import com.google.protobuf.FieldMask;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.Workload;
import dev.almadia.simulation.workload.WorkloadTopic;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.StoredBatch;
import dev.almadia.v1.SubscribeRequest;
import dev.almadia.v1.SubscribeResponse;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.UpdateTopicRequest;
import io.grpc.stub.StreamObserver;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A topic that grows again and again under {@link GrowthWriter}s. One subscriber follows the whole
 * topic from broker to broker, and must get each record exactly once.
 */
public final class GrowthWorkload implements Workload {
  static final String TOPIC = "growing";

  private static final int PARTITIONS_MAX = 10;

  /** Longer than any jump of a clock. */
  public static final long WINDOW_MILLIS = TimeUnit.DAYS.toMillis(7);

  private static final long STEP_MILLIS = 3_000;
  private static final long RETRY_MILLIS = 100;
  private static final long WAIT_MILLIS_MAX = 120_000;

  private final SimCluster cluster;
  private final Caller caller;
  private final List<GrowthWriter> writers;
  private final @Nullable RepeatedIds repeats;
  private final SortedMap<Integer, Long> positions = new TreeMap<>();

  /** The partition in which each key was read. */
  private final SortedMap<String, Integer> read = new TreeMap<>();

  /** The partitions that a stream has read to their end after the last write. */
  private final Set<Integer> finished = new TreeSet<>();

  /** The highest count that was requested. A request that timed out may still take effect. */
  private int requested;

  private boolean isOver;

  GrowthWorkload(SimCluster cluster, ClientWorld world, boolean repeatsIds) {
    this.cluster = cluster;
    caller = world.newCaller();
    repeats =
        repeatsIds
            ? new RepeatedIds(
                caller.random(),
                caller.world().responseChecks(),
                () -> Math.max(requested, partitions()))
            : null;
    writers =
        Arrays.stream(GrowthWriter.Kind.values())
            .map(kind -> new GrowthWriter(WorkloadTopic.own(world, cluster, TOPIC), kind, repeats))
            .toList();
  }

  /** See {@link Workload.Kind#start}. It needs simulated brokers. */
  public static @Nullable Workload start(ClientWorld world, @Nullable SimCluster cluster) {
    GrowthWorkload workload = new GrowthWorkload(Objects.requireNonNull(cluster), world, false);
    return workload.setUp() ? workload : null;
  }

  /**
   * Like {@link #start}, but all writers have record ids, and repeat them ({@link RepeatedIds}).
   */
  public static @Nullable Workload startWithRepeats(
      ClientWorld world, @Nullable SimCluster cluster) {
    GrowthWorkload workload = new GrowthWorkload(Objects.requireNonNull(cluster), world, true);
    return workload.setUp() ? workload : null;
  }

  private boolean setUp() {
    create();
    if (!await("a new cluster creates a topic", () -> partitions() > 0)) {
      return false;
    }
    positions.put(0, 0L);
    subscribe();
    writers.forEach(GrowthWriter::next);
    if (repeats == null || repeats.grows()) {
      growLater();
    }
    return true;
  }

  private int partitions() {
    TopicImage topic = cluster.image().topic(TOPIC);
    return topic == null ? 0 : topic.partitions().size();
  }

  private void create() {
    if (partitions() > 0) {
      return;
    }
    Topic.Builder topic =
        Topic.newBuilder()
            .setTopic(TOPIC)
            .setPartitions(caller.random().between(1, 2))
            .setReplicationFactor(cluster.deployed().size())
            .setConfig(
                TopicConfig.newBuilder().setDedupWindowMs(WINDOW_MILLIS).setRetentionTimeMs(-1));
    caller.call(
        TopicServiceGrpc.getCreateTopicMethod(),
        CreateTopicRequest.newBuilder().setTopic(topic).build(),
        ask("CreateTopic"),
        made -> {},
        problem -> caller.process().afterMillis(RETRY_MILLIS, this::create));
  }

  private void growLater() {
    caller.process().afterMillis(caller.random().between(1, STEP_MILLIS), this::grow);
  }

  private void grow() {
    if (caller.world().isStopping() || partitions() >= PARTITIONS_MAX) {
      return;
    }
    requested = Math.max(requested, partitions() + caller.random().between(1, 2));
    caller.call(
        TopicServiceGrpc.getUpdateTopicMethod(),
        UpdateTopicRequest.newBuilder()
            .setTopic(Topic.newBuilder().setTopic(TOPIC).setPartitions(requested))
            .setUpdateMask(FieldMask.newBuilder().addPaths("partitions"))
            .build(),
        ask("UpdateTopic"),
        grown -> {
          caller.world().counts().add("growth", "ok");
          growLater();
        },
        problem -> growLater());
  }

  private Caller.Ask ask(String method) {
    return new Caller.Ask(method, caller.anyBroker(), STEP_MILLIS, false);
  }

  private void subscribe() {
    if (isOver) {
      return;
    }
    SubscribeRequest.Builder request =
        SubscribeRequest.newBuilder().setTopic(TOPIC).setFollowGrowth(true);
    for (int partition = 0; partition <= positions.lastKey(); partition++) {
      request.addPartitions(partition).addStartOffsets(positions.getOrDefault(partition, 0L));
    }
    ConsumerServiceGrpc.newStub(caller.channel(caller.anyBroker()))
        .withDeadline(caller.deadlineAfter(STEP_MILLIS))
        .subscribe(request.build(), new Reading());
  }

  private boolean areWritersDone() {
    return writers.stream().allMatch(GrowthWriter::isDone);
  }

  /**
   * Checks on a healed cluster that all records get stored and read. Returns false after a
   * violation.
   */
  @Override
  public boolean settle(List<Integer> healthy) {
    boolean isRead =
        await("a grown topic takes writes", this::areWritersDone)
            && await(
                "a subscription reads added partitions", () -> finished.size() == partitions());
    isOver = true;
    List<String> lost =
        writers.stream().flatMap(GrowthWriter::keys).filter(key -> !read.containsKey(key)).toList();
    if (isRead && !lost.isEmpty()) {
      caller
          .world()
          .responseChecks()
          .broken("G1", "a growth loses no record", "never read: " + lost);
    }
    return isRead && lost.isEmpty();
  }

  private boolean await(String rule, BooleanSupplier holds) {
    if (cluster.runUntil(WAIT_MILLIS_MAX, holds)) {
      return true;
    }
    caller
        .world()
        .responseChecks()
        .broken("G11", rule, partitions() + " partitions, read up to " + positions);
    return false;
  }

  /** One Subscribe stream. It lasts until its deadline. */
  private final class Reading implements StreamObserver<SubscribeResponse> {
    private final boolean isFinal = areWritersDone();

    @Override
    public void onNext(SubscribeResponse message) {
      if (isFinal && message.getProgress().getCaughtUp()) {
        finished.add(message.getProgress().getPartition());
      }
      if (!message.hasRecords()) {
        return;
      }
      int partition = message.getRecords().getPartition();
      for (StoredBatch batch : message.getRecords().getBatchesList()) {
        for (int i = 0; i < batch.getRecords().getRecordsCount(); i++) {
          take(
              batch.getRecords().getRecords(i).getKey().toStringUtf8(),
              partition,
              batch.getFirstOffset() + i);
        }
      }
      positions.put(partition, message.getRecords().getNextOffset());
    }

    private void take(String key, int partition, long offset) {
      if (repeats != null) {
        repeats.found(key, partition, offset);
      }
      Integer first = read.put(key, partition);
      if (first != null) {
        caller
            .world()
            .responseChecks()
            .broken(
                "G6",
                "a growth doubles no record",
                key + " is in partitions " + first + " and " + partition);
      }
    }

    @Override
    public void onError(Throwable error) {
      caller.process().afterMillis(RETRY_MILLIS, GrowthWorkload.this::subscribe);
    }

    @Override
    public void onCompleted() {
      caller
          .world()
          .responseChecks()
          .wrong("a subscription without a stop does not complete", TOPIC);
    }
  }
}
