// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.queue;

import com.google.protobuf.ByteString;
import dev.almadia.broker.partition.core.queue.LeaseToken;
import dev.almadia.history.PartitionId;
import dev.almadia.history.QueueCall;
import dev.almadia.history.QueueCall.Action;
import dev.almadia.history.QueueCall.Delivery;
import dev.almadia.history.QueueCall.Output;
import dev.almadia.history.QueueCall.Receive;
import dev.almadia.history.QueueCall.Result;
import dev.almadia.history.QueueCall.Settle;
import dev.almadia.history.Recorder;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.Records;
import dev.almadia.v1.AbortTransactionRequest;
import dev.almadia.v1.BeginTransactionRequest;
import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.ProduceAtomicRequest;
import dev.almadia.v1.QueueEmptyReason;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.ReceiveRequest;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.SettleAction;
import dev.almadia.v1.SettleRequest;
import dev.almadia.v1.SettleResult;
import dev.almadia.v1.Settlement;
import dev.almadia.v1.TransactionServiceGrpc;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * A worker that stalls beyond its leases, forgets them as in a crash, repeats calls, changes its
 * mind, and uses transactions. When the other clients stop, it accepts all that it gets.
 */
final class QueueWorker {
  private static final List<Action> ENDINGS =
      List.of(
          Action.ACCEPT,
          Action.RELEASE,
          Action.RELEASE,
          Action.REJECT,
          Action.RETURN,
          Action.POSTPONE);
  private static final int TRIES = 3;
  private static final int WORK_MILLIS_MAX = 150;
  private static final int PAUSE_MILLIS_MAX = 400;
  private static final int DELAY_MILLIS_MAX = 1_500;

  private record Lease(QueueWorld.Lane lane, long offset, String token) {}

  /** The delay is -1 for the group's back-off. */
  private record Wish(Lease lease, Action action, long delayMillis) {}

  private final QueueWorld world;
  private final QueueWorld.Group group;
  private final Caller caller;
  private final SimRandom random;
  private final int leaseMillis;
  private final BooleanSupplier isOver;

  /** Whether the last answer has asked it to become idle. */
  private boolean isDraining;

  QueueWorker(QueueWorld world, QueueWorld.Group group, BooleanSupplier isOver) {
    this.isOver = isOver;
    this.world = world;
    this.group = group;
    this.caller = world.newCaller();
    this.random = caller.random();
    this.leaseMillis = group.config().getLeaseMs();
  }

  void receive() {
    // In the end it is idle only when asked, so an isolated job that starves stops the drain.
    boolean isBusy = !isDraining && (world.clients.isStopping() || random.chance(0.5));
    isDraining = false;
    var begun = world.begin(caller, group.name(), PartitionId.UNKNOWN, Receive.NOTHING);
    world.call(
        caller,
        QueueServiceGrpc.getReceiveMethod(),
        ReceiveRequest.newBuilder()
            .setGroup(group.name())
            .setTopic(world.jobs.name())
            .setWorker("client-" + caller.client())
            .setBusy(isBusy)
            .setMaxRecords(world.clients.isStopping() ? 50 : random.between(1, 5))
            .setMaxBytes(random.chance(0.1) ? 200 : 0)
            .setMaxWaitMs(random.pick(List.of(0, 500, 1_500, 1_500)))
            .build(),
        answer -> {
          isDraining = answer.getEmptyReason() == QueueEmptyReason.QUEUE_EMPTY_REASON_LAST_DELIVERY;
          checkLastDeliveries(answer.getRecordsList(), isBusy);
          received(begun, answer.getRecordsList());
          receiveWithin(world.clients.isStopping() ? 20 : PAUSE_MILLIS_MAX);
        },
        problem -> {
          begun.complete(call -> call);
          receiveWithin(PAUSE_MILLIS_MAX);
        });
  }

  private void receiveWithin(long millisMax) {
    caller.afterPause(random.between(1, millisMax), unlessOver(this::receive));
  }

  private void checkLastDeliveries(List<LeasedRecord> records, boolean isBusy) {
    BiConsumer<String, String> broken =
        (rule, text) -> world.clients.responseChecks().broken("G16", rule, text);
    if (isDraining) {
      world.clients.counts().add("queue draining", "ok");
      if (!isBusy) {
        broken.accept("only a busy worker is asked to drain", "client " + caller.client());
      }
    }
    for (LeasedRecord one : records) {
      int count = one.getDeliveryCount();
      boolean isLast = count > 1 && count == group.config().getMaxDeliveries();
      String text = "delivery " + count + " of offset " + one.getOffset();
      if (one.getLastDelivery() != isLast) {
        broken.accept("a last delivery says that it is one", text);
      } else if (one.getIsolated()) {
        world.clients.counts().add("queue isolated", "ok");
        if (!isLast || isBusy || records.size() > 1) {
          broken.accept(
              "an isolated job is a last delivery, and comes alone to an idle worker", text);
        }
      } else if (isLast) {
        world.clients.counts().add("queue last delivery among others", "ok");
      }
    }
  }

  private void received(Recorder.Begun<QueueCall> begun, List<LeasedRecord> records) {
    if (records.isEmpty()) {
      begun.complete(call -> call);
      return;
    }
    LeasedRecord first = records.get(0);
    String queue =
        group.isReset()
            ? group.queue(
                LeaseToken.decode(
                        first.getLease(), LeaseToken.scopeOf(group.name(), world.jobs.name()))
                    .value()
                    .queueId())
            : group.name();
    var lane = new QueueWorld.Lane(group, queue, first.getPartition());
    world.lanes.putIfAbsent(lane, 0L);
    Receive got = new Receive(records.stream().map(this::deliveryOf).toList());
    begun.complete(
        call -> new QueueCall(call.call(), queue, world.jobs.partition(lane.partition()), got));
    world.clients.counts().add("queue receive", "ok");
    work(records.stream().map(one -> new Lease(lane, one.getOffset(), one.getLease())).toList());
  }

  private Delivery deliveryOf(LeasedRecord leased) {
    Record record = leased.getRecord();
    if (world.shared != null) {
      world.shared.delivered(leased);
    }
    String due =
        group.config().getScheduled() ? QueueWorld.header(record, QueueWorld.DELIVER_AT) : "";
    return new Delivery(
        Records.seen(record, leased.getOffset(), leased.getAppendTimeMs()),
        leased.getLease(),
        leased.getDeliveryCount(),
        group.config().getKeyOrder() ? record.getKey().toStringUtf8() : "",
        due.isEmpty()
            ? Delivery.AT_ONCE
            : world.clients.nowNanos()
                + TimeUnit.MILLISECONDS.toNanos(
                    Long.parseLong(due) - caller.process().wallMillis()));
  }

  private void work(List<Lease> leases) {
    if (world.clients.isStopping()) {
      settle(all(leases, Action.ACCEPT), TRIES);
      return;
    }
    switch (random.below(16)) {
      case 0 -> world.clients.counts().add("queue crash", "ok");
      case 1 -> within(3L * leaseMillis, () -> work(leases));
      case 2, 3 -> renew(leases, random.between(1, 8));
      case 4, 5, 6 -> begin(leases);
      default ->
          within(WORK_MILLIS_MAX, () -> settle(leases.stream().map(this::ending).toList(), TRIES));
    }
    if (random.chance(0.15)) {
      within(random.pick(List.of(WORK_MILLIS_MAX, 2 * leaseMillis)), () -> work(leases));
    }
  }

  private Wish ending(Lease lease) {
    Action action = random.chance(0.5) ? Action.ACCEPT : random.pick(ENDINGS);
    if (action == Action.POSTPONE) {
      return new Wish(lease, action, world.options.delays() ? random.below(DELAY_MILLIS_MAX) : 0);
    }
    boolean hasDelay = action == Action.RELEASE && world.options.delays() && random.chance(0.3);
    return new Wish(lease, action, hasDelay ? random.below(DELAY_MILLIS_MAX) : -1);
  }

  private static List<Wish> all(List<Lease> leases, Action action) {
    return leases.stream().map(lease -> new Wish(lease, action, -1)).toList();
  }

  private void renew(List<Lease> leases, int times) {
    if (times == 0 || world.clients.isStopping()) {
      work(leases);
    } else {
      settle(all(leases, Action.RENEW), 1);
      caller
          .process()
          .afterMillis(
              leaseMillis / 2, () -> within(leaseMillis / 2, () -> renew(leases, times - 1)));
    }
  }

  private void settle(List<Wish> wishes, int tries) {
    send(
        wishes,
        ByteString.EMPTY,
        results -> {
          boolean isOpen =
              results.isEmpty()
                  || results.stream()
                      .anyMatch(
                          one -> one.hasFailure() && CallError.ofPart(one.getFailure()).mayPass());
          if (tries > 1 && (isOpen || random.chance(0.05))) {
            within(QueueWorld.RETRY_MILLIS, () -> settle(wishes, tries - 1));
          }
        });
  }

  /** Gives no results if the whole call fails. */
  private void send(List<Wish> wishes, ByteString transaction, Consumer<List<SettleResult>> ended) {
    SettleRequest.Builder request =
        SettleRequest.newBuilder()
            .setGroup(group.name())
            .setTopic(world.jobs.name())
            .setTransaction(transaction);
    for (Wish wish : wishes) {
      Action action = wish.action == Action.HOLD ? Action.ACCEPT : wish.action;
      Settlement.Builder one =
          request
              .addSettlementsBuilder()
              .setLease(wish.lease.token)
              .setAction(SettleAction.valueOf("SETTLE_ACTION_" + action));
      if (wish.delayMillis >= 0) {
        one.setDelayMs(wish.delayMillis);
      }
    }
    List<Consumer<Result>> begun = wishes.stream().map(this::record).toList();
    world.call(
        caller,
        QueueServiceGrpc.getSettleMethod(),
        request.build(),
        answer -> {
          for (int i = 0; i < begun.size(); i++) {
            begun.get(i).accept(resultOf(answer.getResults(i)));
          }
          ended.accept(answer.getResultsList());
        },
        problem -> {
          begun.forEach(one -> one.accept(QueueWorld.resultOf(problem)));
          ended.accept(List.of());
        });
  }

  private Result resultOf(SettleResult result) {
    if (result.hasFailure()) {
      world
          .clients
          .responseChecks()
          .check(
              "client " + caller.client() + ", Settle",
              CallError.ofPart(result.getFailure()),
              false);
    }
    return switch (result.getOutcome()) {
      case WRITE_OUTCOME_APPLIED, WRITE_OUTCOME_STAGED -> Result.APPLIED;
      case WRITE_OUTCOME_DUPLICATE -> Result.DUPLICATE;
      case WRITE_OUTCOME_NOT_APPLIED -> Result.NOT_APPLIED;
      default -> Result.UNKNOWN;
    };
  }

  /** Records an attempt, and returns what takes its result. */
  private Consumer<Result> record(Wish wish) {
    Lease lease = wish.lease;
    long delayMillis = wish.delayMillis < 0 ? group.config().getBackoffMinMs() : wish.delayMillis;
    Settle settle = new Settle(lease.offset, lease.token, wish.action, delayMillis, Result.UNKNOWN);
    var begun = world.begin(caller, lease.lane.queue(), lease.lane.partition(), settle);
    Runnable checkEntry = world.expectEntry(lease.lane.partition());
    return result -> {
      if (result == Result.APPLIED && wish.action != Action.COMMIT) {
        checkEntry.run();
      }
      begun.complete(call -> call.answered(settle.answered(result)));
      world.count(
          world.clients.isStopping() ? "drain" : wish.action.name().toLowerCase(Locale.ROOT),
          result);
    };
  }

  private void begin(List<Lease> leases) {
    world.call(
        caller,
        TransactionServiceGrpc.getBeginTransactionMethod(),
        BeginTransactionRequest.newBuilder()
            .setTimeoutMs(random.between(1_000, SimBroker.TRANSACTION_MILLIS_MAX))
            .build(),
        begun ->
            send(
                all(leases, Action.HOLD),
                begun.getTransaction(),
                results ->
                    within(
                        random.chance(0.25) ? 3 * leaseMillis : 1,
                        () -> end(leases, results, begun.getTransaction()))),
        problem -> work(leases));
  }

  /** Commits most of the holds, aborts, or abandons the transaction. */
  private void end(List<Lease> leases, List<SettleResult> results, ByteString transaction) {
    ProduceAtomicRequest.Builder request =
        ProduceAtomicRequest.newBuilder().setTransaction(transaction);
    RecordSet.Builder outputs =
        request
            .addPartsBuilder()
            .setTopic(world.results)
            .setPartition(0)
            .getBatchBuilder()
            .getRecordsBuilder();
    List<Lease> named = new ArrayList<>();
    for (int i = 0; i < results.size(); i++) {
      Lease lease = leases.get(i);
      if (!results.get(i).hasFailure() && random.chance(0.8)) {
        named.add(lease);
        request.addQueueReceipts(results.get(i).getReceipt());
        outputs.addRecords(QueueResults.output(lease.lane, new Output(lease.offset, lease.token)));
      }
    }
    if (!named.isEmpty()) {
      commit(all(named, Action.COMMIT), request.build(), random.between(1, TRIES));
    }
    if (random.chance(named.isEmpty() ? 0.7 : 0.1)) {
      world.call(
          caller,
          TransactionServiceGrpc.getAbortTransactionMethod(),
          AbortTransactionRequest.newBuilder().setTransaction(transaction).build(),
          aborted -> {},
          problem -> {});
    }
  }

  private void commit(List<Wish> wishes, ProduceAtomicRequest request, int tries) {
    List<Consumer<Result>> begun = wishes.stream().map(this::record).toList();
    world.call(
        caller,
        TransactionServiceGrpc.getProduceAtomicMethod(),
        request,
        answer -> begun.forEach(one -> one.accept(Result.APPLIED)),
        problem -> {
          begun.forEach(one -> one.accept(QueueWorld.resultOf(problem)));
          if (tries > 1 && problem.mayPass()) {
            within(QueueWorld.RETRY_MILLIS, () -> commit(wishes, request, tries - 1));
          }
        });
  }

  private void within(long millisMax, Runnable step) {
    caller.process().afterMillis(random.between(1, millisMax), unlessOver(step));
  }

  private Runnable unlessOver(Runnable step) {
    return () -> {
      if (!isOver.getAsBoolean()) {
        step.run();
      }
    };
  }
}
