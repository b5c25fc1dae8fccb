// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.transaction;

import com.google.protobuf.ByteString;
import dev.almadia.history.Outcome;
import dev.almadia.history.PartitionId;
import dev.almadia.history.Transaction;
import dev.almadia.history.Transaction.Content;
import dev.almadia.history.Transaction.Identity;
import dev.almadia.history.Transaction.Verdict;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.ClientEnvironment;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.simulation.workload.Pace;
import dev.almadia.simulation.workload.Workload;
import dev.almadia.simulation.workload.admin.TopicCreation;
import dev.almadia.simulation.workload.admin.TopicSlot;
import dev.almadia.v1.BeginTransactionRequest;
import dev.almadia.v1.DeleteGroupRequest;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.ListTransactionsRequest;
import dev.almadia.v1.ListTransactionsResponse;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TransactionServiceGrpc;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The transactional clients of one run, and their checks after healing. */
public final class TransactionWorkload implements Workload {
  private static final long WAIT_MILLIS_MAX = 30_000;
  private static final long LATE_MILLIS_MAX = 180_000;
  private static final long AUDIT_PAUSE_MILLIS = 300;
  private static final long RETRY_MILLIS = 100;
  private static final long DELETE_MILLIS_MAX = 12_000;
  private static final long DEDUP_WINDOW_MILLIS = 86_400_000;

  /** A step that runs one of the two callbacks at its end. */
  private interface Attempt {
    void run(Runnable done, Runnable failed);
  }

  /** Null if the brokers are real. */
  private final @Nullable SimCluster cluster;

  private final TransactionOptions options;
  private final TransactionWorld shared;
  private final TransactionCaller caller;
  private final TransactionAuditor auditor;

  private TransactionWorkload(
      @Nullable SimCluster cluster, TransactionOptions options, Caller own, KnownTopic ledger) {
    this.cluster = cluster;
    this.options = options;
    this.shared =
        new TransactionWorld(ledger, own.world().topics(), own.world().environment().prefix());
    this.caller = new TransactionCaller(own, shared);
    this.auditor = new TransactionAuditor(caller);
  }

  /** Creates the topics and starts the clients. Returns null after a violation. */
  static @Nullable TransactionWorkload start(
      @Nullable SimCluster cluster, TransactionOptions options, Supplier<Caller> callers) {
    Caller own = callers.get();
    ClientEnvironment environment = own.world().environment();
    TopicSlot slot = new TopicSlot(environment.prefix() + "topic-ledger");
    Topic wanted =
        Topic.newBuilder()
            .setTopic(slot.name())
            .setPartitions(2)
            .setReplicationFactor(Math.min(3, own.world().activeBrokers()))
            .setConfig(TopicConfig.newBuilder().setDedupWindowMs(DEDUP_WINDOW_MILLIS))
            .build();
    new TopicCreation(own, slot, wanted, own.world().newSession(), () -> {}).begin();
    boolean isReady =
        environment.runUntil(WAIT_MILLIS_MAX, () -> !slot.isBusy())
            && (options.coordinators() == 0
                || Objects.requireNonNull(cluster)
                    .createCoordinators(options.coordinators(), WAIT_MILLIS_MAX));
    KnownTopic ledger = slot.topic();
    if (!isReady || ledger == null) {
      environment.broken(
          "G11", "a new cluster creates topics", "not within " + WAIT_MILLIS_MAX + " ms");
      return null;
    }
    TransactionWorkload workload = new TransactionWorkload(cluster, options, own, ledger);
    workload.startClients(callers);
    return workload;
  }

  private void startClients(Supplier<Caller> callers) {
    SimRandom random = caller.random();
    caller.world().counts().expect("transaction writer", "applied");
    List<TransactionClient.Role> roles = List.of(TransactionClient.Role.values());
    for (int pair = 0; pair < options.pairs(); pair++) {
      TransactionClient.Role role =
          options.pairs() == roles.size() ? roles.get(pair) : random.pick(roles);
      for (int i = 0; i < 2; i++) {
        new TransactionClient(
                new TransactionCaller(callers.get(), shared), role, options.pauseMillis())
            .next();
      }
    }
    for (int i = 0; i < options.members(); i++) {
      new PipelineClient(new TransactionCaller(callers.get(), shared), options.pauseMillis())
          .next();
    }
    new Pace(caller.caller(), AUDIT_PAUSE_MILLIS, () -> auditor.step(options.trims() ? 0.5 : 0))
        .start();
    if (options.deletesGroup()) {
      groups().forEach(group -> caller.later(random.below(DELETE_MILLIS_MAX), () -> delete(group)));
    }
  }

  private List<String> groups() {
    return List.of(shared.copiers, shared.pipeline);
  }

  private void delete(String group) {
    var _ = caller.record(Transaction.Kind.FORGET, Identity.ofOwner(group, 0), Content.NONE);
    caller.call(
        GroupServiceGrpc.getDeleteGroupMethod(),
        DeleteGroupRequest.newBuilder().setGroup(group).build(),
        answer -> caller.world().counts().add("delete group", Outcome.APPLIED),
        problem -> {});
  }

  /**
   * Settles all transactions of the stopped clients, and reads their results. False after a
   * violation.
   */
  @Override
  public boolean settle(List<Integer> healthy) {
    shared.healthy = healthy;
    boolean isSettled =
        succeed("a plain write does not wait for a transaction", List.of(this::probe))
            && holds(
                "every call ends",
                LATE_MILLIS_MAX,
                () ->
                    shared.underWay == 0
                            && (cluster == null || cluster.world().network().lateCalls().isIdle())
                        ? null
                        : "calls are in flight")
            && isNothingStaged()
            && succeed(
                "an abort tells the outcome", shared.inDoubt.stream().map(this::settling).toList())
            && succeed("results can be read", finalReads());
    if (isSettled) {
      auditor.checkBalance();
    }
    return isSettled;
  }

  /** Looks into simulated brokers, and asks real ones. */
  private boolean isNothingStaged() {
    String rule = "nothing stays staged or undelivered";
    if (cluster == null) {
      return succeed(rule, shared.topics().stream().map(this::listsNothing).toList());
    }
    TransactionLeftovers leftovers = new TransactionLeftovers(cluster);
    return holds(
        rule,
        SimBroker.TRANSACTION_MILLIS_MAX + WAIT_MILLIS_MAX,
        () -> leftovers.unfinished(shared.healthy));
  }

  private Attempt listsNothing(KnownTopic topic) {
    return (done, failed) ->
        caller.call(
            TransactionServiceGrpc.getListTransactionsMethod(),
            ListTransactionsRequest.newBuilder().setTopic(topic.name()).build(),
            answer ->
                (answer.equals(ListTransactionsResponse.getDefaultInstance()) ? done : failed)
                    .run(),
            problem -> failed.run());
  }

  /** Writes and reads a plain record while a transaction is open before it, and then commits. */
  private void probe(Runnable done, Runnable failed) {
    KnownTopic ledger = shared.ledger;
    caller.begin(
        BeginTransactionRequest.newBuilder(),
        begun -> {
          ClientTransaction open = new ClientTransaction(caller, "probe", begun.getTransaction());
          open.write(ledger, 0, 0);
          Runnable commit =
              () -> open.commit(() -> (open.verdict() == Verdict.COMMITTED ? done : failed).run());
          open.stage(
              false,
              () ->
                  caller.writePlain(
                      ledger,
                      0,
                      ByteString.EMPTY,
                      plain ->
                          readUpTo(ledger.partition(0), plain.getFirstOffset() + 1, commit, failed),
                      failed),
              failed);
        },
        failed);
  }

  private void readUpTo(PartitionId partition, long end, Runnable done, Runnable failed) {
    auditor.read(
        partition, () -> (end >= 0 && auditor.position(partition) >= end ? done : failed).run());
  }

  private Attempt settling(ClientTransaction transaction) {
    return (done, failed) ->
        transaction.abort(() -> (shared.inDoubt.contains(transaction) ? failed : done).run());
  }

  private List<Attempt> finalReads() {
    List<Attempt> reads = new ArrayList<>();
    for (PartitionId partition : partitions()) {
      reads.add((done, failed) ->
          caller.latest(partition, end -> readUpTo(partition, end, done, failed)));
    }
    KnownTopic input = shared.input();
    for (String group : groups()) {
      IntStream.range(0, input.partitions())
          .forEach(partition ->
              reads.add((done, failed) ->
                  caller.committedOffset(group, input, partition, offset -> done.run(), failed)));
    }
    return reads;
  }

  private List<PartitionId> partitions() {
    return shared.topics().stream()
        .flatMap(topic -> IntStream.range(0, topic.partitions()).mapToObj(topic::partition))
        .toList();
  }

  /**
   * Trims all records of a partition, and checks that no transaction keeps their entries on a disk.
   */
  @Override
  public void checkLeftovers(SimCluster simulated) {
    TransactionLeftovers leftovers = new TransactionLeftovers(simulated);
    PartitionId partition = caller.random().pick(partitions());
    long end = auditor.position(partition);
    if (options.trims()
        && succeed(
            "a log can be trimmed",
            List.of((done, failed) -> auditor.trim(partition, end, done, failed)))) {
      boolean _ =
          holds(
              "no ended transaction holds a log",
              WAIT_MILLIS_MAX,
              () -> leftovers.keptEntry(partition, end, shared.healthy));
    }
  }

  /** Repeats the attempts in parallel until each has succeeded. */
  private boolean succeed(String rule, List<Attempt> attempts) {
    List<Attempt> left = new ArrayList<>(attempts);
    attempts.forEach(attempt -> repeat(attempt, () -> left.remove(attempt)));
    return holds(
        rule,
        WAIT_MILLIS_MAX,
        () -> left.isEmpty() ? null : "the last error was " + shared.lastProblem);
  }

  private void repeat(Attempt attempt, Runnable done) {
    attempt.run(done, () -> caller.later(RETRY_MILLIS, () -> repeat(attempt, done)));
  }

  private boolean holds(String rule, long millisMax, Supplier<@Nullable String> problem) {
    ClientEnvironment environment = caller.world().environment();
    if (environment.runUntil(millisMax, () -> problem.get() == null)) {
      return true;
    }
    environment.broken("G9", rule, "not within " + millisMax + " ms: " + problem.get());
    return false;
  }
}
