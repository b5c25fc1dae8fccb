// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.queue;

import dev.almadia.broker.server.RunningBroker;
import dev.almadia.history.QueueCall.Settings;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.ClientEnvironment;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.simulation.workload.Workload;
import dev.almadia.simulation.workload.WorkloadTopic;
import dev.almadia.simulation.workload.admin.TopicCreation;
import dev.almadia.simulation.workload.admin.TopicSlot;
import dev.almadia.simulation.workload.read.FinalReads;
import dev.almadia.simulation.workload.transaction.TransactionLeftovers;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.CreateQueueGroupRequest;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.Latest;
import dev.almadia.v1.ListTransactionsRequest;
import dev.almadia.v1.Position;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.ResolveOffsetsRequest;
import dev.almadia.v1.StoredBatch;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TransactionServiceGrpc;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Creates queue groups and their clients, and drains them on the healed cluster. */
public final class QueueWorkload implements Workload {
  private static final long WAIT_MILLIS_MAX = 60_000;
  private static final long LATE_MILLIS_MAX = 180_000;
  private static final long POLL_MILLIS = 500;
  private static final long CLOCKS_MILLIS = 10;
  private static final long MILLION = 1_000_000;

  private final QueueWorld world;
  private final ClientEnvironment environment;
  private final Caller caller;
  private final QueueOperator operator;
  private final QueueResults results;

  /** How far the simulated brokers' times were ahead of the clients'. */
  private final LongSummaryStatistics aheadMillis = new LongSummaryStatistics();

  private long resultsEndOffset;
  private long resultsOffset;

  private QueueWorkload(QueueWorld world) {
    this.world = world;
    this.environment = world.clients.environment();
    this.caller = world.newCaller();
    this.operator = new QueueOperator(world, caller);
    this.results = new QueueResults(world, caller);
    aheadMillis.accept(0);
  }

  /** Returns null after a violation. */
  static @Nullable Workload start(QueueWorld world) {
    QueueWorkload workload = new QueueWorkload(world);
    return workload.setUp() ? workload : null;
  }

  /**
   * Prepares queues on a shared topic, which need not exist yet. Returns null after a violation.
   */
  public static @Nullable QueueWorkload prepare(WorkloadTopic topic, QueueOptions options) {
    var world = new QueueWorld(topic.world(), topic.cluster(), options, new SharedJobs(topic));
    var workload = new QueueWorkload(world);
    if (workload.createTopic(world.results, 1) == null) {
      workload.environment.broken("G11", "a new cluster creates topics", world.results);
      return null;
    }
    return workload;
  }

  /** Creates the prepared groups, also under faults, and starts their clients. */
  public Workload join() {
    world.jobs = Objects.requireNonNull(world.shared).known();
    watchClocks();
    addGroup();
    return this;
  }

  private void addGroup() {
    if (hasAllGroups()) {
      operator.start();
      return;
    }
    QueueWorld.Group group = drawGroup(world.groups.size() + 1);
    repeat(
        ended -> create(group, ended),
        () -> {
          world.groups.add(group);
          startWorkers(group);
          addGroup();
        });
  }

  private boolean hasAllGroups() {
    return world.groups.size() == world.options.groups();
  }

  private void startWorkers(QueueWorld.Group group) {
    for (int i = 0; i < world.options.workers(); i++) {
      new QueueWorker(world, group, () -> world.isOver).receive();
    }
  }

  private boolean setUp() {
    KnownTopic jobs =
        createTopic(environment.prefix() + "queue-jobs", caller.random().between(1, 2));
    if (jobs == null
        || createTopic(world.results, 1) == null
        || (world.cluster != null && !world.cluster.createCoordinators(1, WAIT_MILLIS_MAX))) {
      environment.broken(
          "G11", "a new cluster creates topics", "not within " + WAIT_MILLIS_MAX + " ms");
      return false;
    }
    world.jobs = jobs;
    for (int number = 1; number <= world.options.groups(); number++) {
      QueueWorld.Group group = drawGroup(number);
      world.groups.add(group);
      if (!repeat("G11", "a new cluster creates queue groups", ended -> create(group, ended))) {
        return false;
      }
      startWorkers(group);
    }
    world.clients.counts().expect("queue accept", "applied");
    operator.start();
    watchClocks();
    return true;
  }

  /** The plain clients do not get the topic. */
  private @Nullable KnownTopic createTopic(String name, int partitions) {
    TopicSlot slot = new TopicSlot(name);
    Topic wanted =
        Topic.newBuilder()
            .setTopic(name)
            .setPartitions(partitions)
            .setReplicationFactor(Math.min(3, world.clients.activeBrokers()))
            .setConfig(TopicConfig.newBuilder().setRetentionTimeMs(-1))
            .build();
    new TopicCreation(
            caller,
            slot,
            wanted,
            world.clients.newSession(),
            () -> Optional.ofNullable(slot.topic()).ifPresent(world.clients.topics()::remove))
        .begin();
    return environment.runUntil(WAIT_MILLIS_MAX, () -> !slot.isBusy()) ? slot.topic() : null;
  }

  private QueueWorld.Group drawGroup(int number) {
    SimRandom random = caller.random();
    int backoffMillis = world.options.delays() ? random.pick(List.of(0, 100, 400)) : 0;
    QueueConfig config =
        QueueConfig.newBuilder()
            .setLeaseMs(random.pick(List.of(1_000, 1_000, 3_000)))
            .setMaxDeliveries(random.pick(List.of(0, 0, 1, 2, 3, 5)))
            .setBackoffMinMs(backoffMillis)
            .setBackoffMaxMs(3 * backoffMillis)
            .setDeadLetterTopic(number == 1 ? world.results : "")
            .setKeyOrder(random.chance(0.5))
            .setScheduled(world.options.delays() && random.chance(0.5))
            .setMaxOpen(random.pick(List.of(3, 3, 10, 1_000)))
            .build();
    if (number == 1 && world.cluster == null) {
      // Runs on real brokers are few, so each must cover key order, dead letters and parking.
      config =
          config.toBuilder()
              .setKeyOrder(true)
              .setMaxOpen(30)
              .setScheduled(world.options.delays())
              .setLeaseMs(1_000)
              .setMaxDeliveries(3)
              .build();
    }
    String name = world.prefix() + "workers-" + number;
    if (number == 1 || world.cluster == null) {
      return new QueueWorld.Group(name, config, false);
    }
    // With so few attempts many jobs die, and a share group keeps them.
    return config.getMaxDeliveries() == 1 || config.getMaxDeliveries() == 2
        ? new QueueWorld.Group(
            name, config.toBuilder().setFollowsSubscriptions(true).build(), false)
        : new QueueWorld.Group(name, config, true);
  }

  private void create(QueueWorld.Group group, Consumer<Boolean> ended) {
    world.call(
        caller,
        QueueServiceGrpc.getCreateQueueGroupMethod(),
        CreateQueueGroupRequest.newBuilder()
            .setGroup(group.name())
            .addTopics(world.jobs.name())
            .setConfig(group.config())
            .build(),
        made -> ended.accept(true),
        problem -> ended.accept(problem.is("QUEUE_EXISTS")));
  }

  private void watchClocks() {
    if (world.cluster == null || world.isOver) {
      return;
    }
    for (SimBroker broker : world.cluster.brokers()) {
      RunningBroker running = broker.running();
      if (running != null) {
        aheadMillis.accept(running.wallMillis() - caller.process().wallMillis());
      }
    }
    caller.process().afterMillis(CLOCKS_MILLIS, this::watchClocks);
  }

  @Override
  public boolean settle(List<Integer> healthy) {
    world.healthy = healthy;
    boolean isDrained =
        await("G11", "a healed cluster creates queue groups", WAIT_MILLIS_MAX, this::hasAllGroups)
            && areCallsOver()
            && drains()
            && redrivesOnce();
    world.isOver = true;
    boolean isSettled =
        isDrained
            && repeat("G9", "all transactions end", this::findNoTransaction)
            && repeat("G11", "results can be read", this::findEndOfResults)
            && repeat("G11", "results can be read", this::readResults)
            && world.groups.stream().allMatch(this::drainsLateJobs);
    world.lanes.forEach(this::noteSettings);
    if (world.shared != null) {
      return isSettled && world.shared.judge(caller);
    }
    FinalReads reads = new FinalReads(caller, healthy);
    reads.start(List.of(world.jobs));
    return isSettled && await("G11", "jobs can be read", WAIT_MILLIS_MAX, reads::isDone);
  }

  @Override
  public void checkLeftovers(SimCluster cluster) {
    var leftovers = new QueueLeftovers(cluster, world.jobs.name(), world.groups.size());
    if (!cluster.runUntil(WAIT_MILLIS_MAX, () -> leftovers.first(world.healthy) == null)) {
      environment.broken(
          "G12", "drained queues free their space", String.valueOf(leftovers.first(world.healthy)));
    }
  }

  private boolean redrivesOnce() {
    return world.cluster == null
        || (repeat(
                "G16",
                "a healed queue redrives",
                ended -> operator.redriveFirstLetter(world.groups.getFirst(), ended))
            && drains());
  }

  private boolean drains() {
    return world.groups.stream()
        .allMatch(group ->
            repeat("G16", "a healed queue drains", ended -> operator.inspect(group, ended)));
  }

  /**
   * A write with an unknown outcome may land after the workers have stopped. Its jobs get a new
   * worker.
   */
  private boolean drainsLateJobs(QueueWorld.Group group) {
    boolean[] hasWorker = {false};
    return repeat(
        "G16",
        "a healed queue drains",
        ended ->
            operator.inspect(
                group,
                isDrained -> {
                  if (!isDrained && !hasWorker[0]) {
                    new QueueWorker(world, group, () -> !hasWorker[0]).receive();
                  }
                  hasWorker[0] = !isDrained;
                  ended.accept(isDrained);
                }));
  }

  private boolean areCallsOver() {
    SimCluster cluster = world.cluster;
    return await(
        "G12",
        "every call ends",
        LATE_MILLIS_MAX,
        () ->
            world.isIdle(caller)
                && (cluster == null || cluster.world().network().lateCalls().isIdle()));
  }

  /** Looks into simulated brokers, and asks real ones. */
  private void findNoTransaction(Consumer<Boolean> ended) {
    if (world.cluster != null) {
      String left = new TransactionLeftovers(world.cluster).unfinished(world.healthy);
      world.lastProblem = String.valueOf(left);
      ended.accept(left == null);
      return;
    }
    world.call(
        caller,
        TransactionServiceGrpc.getListTransactionsMethod(),
        ListTransactionsRequest.newBuilder().setTopic(world.results).build(),
        answer ->
            ended.accept(
                answer.getTransactionsCount() + answer.getUnreachableBrokerIdsCount() == 0),
        problem -> ended.accept(false));
  }

  private void findEndOfResults(Consumer<Boolean> ended) {
    world.call(
        caller,
        ConsumerServiceGrpc.getResolveOffsetsMethod(),
        ResolveOffsetsRequest.newBuilder()
            .setTopic(world.results)
            .addPartitions(0)
            .setPosition(Position.newBuilder().setLatest(Latest.getDefaultInstance()))
            .build(),
        answer -> {
          resultsEndOffset = answer.getOffsets(0).getOffset();
          ended.accept(!answer.getOffsets(0).hasFailure());
        },
        problem -> ended.accept(false));
  }

  private void readResults(Consumer<Boolean> ended) {
    world.call(
        caller,
        ConsumerServiceGrpc.getFetchMethod(),
        FetchRequest.newBuilder()
            .setTopic(world.results)
            .setPosition(Position.newBuilder().setOffset(resultsOffset))
            .build(),
        answer -> {
          for (StoredBatch batch : answer.getBatchesList()) {
            batch.getRecords().getRecordsList().stream()
                .skip(Math.max(0, resultsOffset - batch.getFirstOffset()))
                .forEach(results::take);
          }
          resultsOffset = answer.getNextOffset();
          ended.accept(resultsOffset >= resultsEndOffset);
        },
        problem -> ended.accept(false));
  }

  private void noteSettings(QueueWorld.Lane lane, long startOffset) {
    QueueConfig config = lane.group().config();
    int driftPpm = world.cluster == null ? 0 : world.cluster.world().options().clockDriftPpmMax();
    long errorMillis =
        world.cluster == null
            ? environment.lateMillisMax()
            : aheadMillis.getMax() - aheadMillis.getMin() + CLOCKS_MILLIS;
    results.note(
        lane.queue(),
        lane.partition(),
        new Settings(
            startOffset,
            config.getLeaseMs() * (MILLION - driftPpm) / MILLION,
            config.getMaxDeliveries(),
            errorMillis));
  }

  /** Repeats an attempt until it reports success. Returns false after a violation. */
  private boolean repeat(String guarantee, String rule, Consumer<Consumer<Boolean>> attempt) {
    boolean[] isDone = {false};
    repeat(attempt, () -> isDone[0] = true);
    return await(
        guarantee,
        rule,
        WAIT_MILLIS_MAX + (world.shared == null ? 0 : world.shared.drainMillis()),
        () -> isDone[0]);
  }

  private void repeat(Consumer<Consumer<Boolean>> attempt, Runnable done) {
    attempt.accept(isDone ->
        caller
            .process()
            .afterMillis(isDone ? 0 : POLL_MILLIS, isDone ? done : () -> repeat(attempt, done)));
  }

  private boolean await(String guarantee, String rule, long millisMax, BooleanSupplier holds) {
    boolean isMet = environment.runUntil(millisMax, holds);
    if (!isMet) {
      environment.broken(guarantee, rule, "not within " + millisMax + " ms: " + world.lastProblem);
    }
    return isMet;
  }
}
