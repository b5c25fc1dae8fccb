// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.partition.core.queue.Leasing;
import dev.almadia.broker.partition.core.queue.QueueFacts;
import dev.almadia.broker.partition.core.queue.QueueLeader;
import dev.almadia.broker.partition.core.queue.QueueTable;
import dev.almadia.broker.partition.core.queue.StepDraft;
import dev.almadia.broker.partition.log.Conversions;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.internal.v1.CallLaneResponse;
import dev.almadia.internal.v1.QueueChange;
import dev.almadia.internal.v1.RowRun;
import dev.almadia.internal.v1.RowState;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.ReceiveRequest;
import dev.almadia.v1.ReceiveResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs one queue group in one partition, for one term of this broker's leadership. Any thread;
 * nothing blocks.
 *
 * <p>The lane takes one step at a time. A step serves all calls that have arrived since the last
 * one, and appends one entry, whose commit answers them. Records outside the tail cache are read
 * between steps, so a slow read delays no settlement. Futures are completed outside the lock.
 */
final class QueueLane {
  private static final int CALLS_MAX = 10_000;

  // The most that is read for one step.
  private static final int READ_RECORDS_MAX = 4_000;
  private static final long READ_BYTES_MAX = 4 << 20;

  /** The size of one read at the cursor. A record that comes again is read with its batch alone. */
  private static final long SCAN_BYTES = 256 << 10;

  /**
   * The state of the lane's step.
   *
   * <pre>
   *   IDLE      -> PROPOSED   a call has arrived, or work is due
   *   PROPOSED  -> DRAFTED    the shard has drafted the entry
   *   PROPOSED  -> FAILED     the step has ended without a draft
   *   DRAFTED   -> IDLE       the entry is committed, or none was needed
   *   DRAFTED   -> FAILED     the entry has failed
   *   FAILED    -> PROPOSED   a call has arrived
   *   FAILED    -> IDLE       the next turn has come
   *   any       -> CLOSED     the term is over, or the queue is gone
   * </pre>
   */
  private enum StepState {
    IDLE,
    PROPOSED,
    DRAFTED,

    /** Work that is due starts no step, because the lane would repeat a failure without pause. */
    FAILED,

    /** No step starts any more. One that was drafted before still answers its calls. */
    CLOSED;

    boolean isRunning() {
      return this == PROPOSED || this == DRAFTED;
    }
  }

  /**
   * The state of the lane's read from the log. One read runs at a time.
   *
   * <pre>
   *   IDLE     -> AHEAD     a step has served all calls, and the next ones would lack records
   *   IDLE     -> AWAITED   a step lacks the records for a call
   *   AHEAD    -> AWAITED   the same, while the read still runs
   *   AHEAD    -> IDLE      the read has ended
   *   AWAITED  -> READY     the read has succeeded
   *   AWAITED  -> IDLE      the read has failed, and so have the calls
   *   READY    -> IDLE      a step leases the records
   * </pre>
   */
  private enum ReadState {
    IDLE,

    /** A read runs, and no call waits for it. */
    AHEAD,

    /** A read runs, and the calls of Receive wait for it. */
    AWAITED,

    /** The next step leases what was read, even if that is less than the calls ask for. */
    READY
  }

  /** A call that a step has served. */
  private record Served(CompletableFuture<?> future, Runnable answer) {
    static <R> Served with(CompletableFuture<R> future, R result) {
      return new Served(future, () -> future.complete(result));
    }
  }

  private record Task<R>(Function<StepDraft, R> work, CompletableFuture<R> future) {
    Served run(StepDraft step) {
      return Served.with(future, work.apply(step));
    }
  }

  private record Receive(ReceiveRequest request, CompletableFuture<ReceiveResponse> future) {}

  final String group;
  final Partition partition;
  final long term;
  final QueueReader reader;
  final DeadLetters deadLetters;
  final LaneActivity activity;
  final DueAge dueAge = new DueAge();

  private final QueueLanes lanes;
  private final BrokerContext broker;
  private final int number;
  private final ReadAhead.Window window;
  private final JobMemory memory;

  private final List<Task<?>> tasks = new ArrayList<>();
  private final Deque<Receive> receives = new ArrayDeque<>();
  private final List<Served> served = new ArrayList<>();

  @SuppressWarnings("UndefinedEquals") // A future equals only itself.
  private final Set<CompletableFuture<Ok>> watchers = new LinkedHashSet<>();

  /** Watchers that know of waiting isolated jobs. They would spin if these woke them. */
  @SuppressWarnings("UndefinedEquals") // A future equals only itself.
  private final Set<CompletableFuture<Ok>> watchersPastLast = new LinkedHashSet<>();

  /** Null before the first step, and after one whose entry failed. */
  private @Nullable QueueLeader leader;

  private StepState stepState = StepState.IDLE;
  private ReadState readState = ReadState.IDLE;

  /** The last read has failed at a damaged batch, and no call was answered since. */
  private boolean hasMetDamage;

  /** When the earliest timer fires, by the monotonic clock. */
  private long timerMs = Long.MIN_VALUE;

  QueueLane(QueueLanes lanes, String group, Partition partition, int number, long term) {
    this.lanes = lanes;
    this.broker = lanes.broker;
    this.group = group;
    this.partition = partition;
    this.number = number;
    this.term = term;
    this.window = lanes.readAhead.new Window();
    this.memory = new JobMemory(broker.memory());
    this.reader = new QueueReader(partition, new Conversions(broker.meters()), lanes.cursor);
    this.deadLetters = new DeadLetters(broker, lanes.transactions);
    this.activity = new LaneActivity(broker, partition);
  }

  /** Runs work in the next step, and answers when that step is committed. */
  <R> CompletableFuture<R> inStep(Function<StepDraft, R> work) {
    Task<R> task = new Task<>(work, new CompletableFuture<>());
    return submit(tasks, task, task.future);
  }

  /** Leases what there is. */
  CompletableFuture<ReceiveResponse> receive(ReceiveRequest request) {
    Receive call = new Receive(request, new CompletableFuture<>());
    return submit(receives, call, call.future);
  }

  /** Completes when there may be work, or the time is up. */
  CompletableFuture<Ok> watch(long waitMs, boolean knowsLast) {
    CompletableFuture<Ok> watcher = new CompletableFuture<>();
    return Async.within(
            broker,
            submit(knowsLast ? watchersPastLast : watchers, watcher, watcher),
            waitMs,
            Ok.OK)
        .whenComplete((ok, thrown) -> forget(watcher));
  }

  @SuppressWarnings("CollectionUndefinedEquality") // identity is meant
  private synchronized void forget(CompletableFuture<Ok> watcher) {
    watchers.remove(watcher);
    watchersPastLast.remove(watcher);
  }

  private <C, R> CompletableFuture<R> submit(
      Collection<C> calls, C call, CompletableFuture<R> future) {
    synchronized (this) {
      boolean isClosed = stepState == StepState.CLOSED;
      if (isClosed || calls.size() >= CALLS_MAX) {
        return Async.refused(
            isClosed ? noLeader() : Errors.throttled("calls of a queue's partition", CALLS_MAX));
      }
      calls.add(call);
    }
    advance(partition.view());
    return future;
  }

  /** Null if the lane's term is over, or its queue is gone. */
  @Nullable QueueFacts facts(@Nullable GroupView view) {
    QueueImage queue = QueueImage.find(broker.image(), group, partition.raftGroupId());
    if (queue == null || view == null || !view.leadsIn(term)) {
      return null;
    }
    QueueConfig config = queue.config();
    return new QueueFacts(
        queue,
        number,
        config,
        memory.openMax(config),
        Features.isUsed(Feature.PARKED_JOBS, broker.image()) ? memory.parkedMax(config) : 0,
        Features.isUsed(Feature.ISOLATED_JOBS, broker.image()),
        Features.isUsed(Feature.KEPT_JOBS, broker.image()),
        view.logStartOffset(),
        partition.stableEnd(view),
        broker.wallMillis(),
        TimeUnit.NANOSECONDS.toMillis(broker.nanoTime()));
  }

  /** Looks at the queue, including a step that is not committed yet. */
  synchronized <R> Optional<R> peek(BiFunction<QueueLeader, QueueFacts, R> look) {
    QueueFacts facts = facts(partition.view());
    return leader == null || facts == null
        ? Optional.empty()
        : Optional.of(look.apply(leader, facts));
  }

  /** As {@link LaneActivity#trim}. */
  long trimNotes(long bytesMax) {
    return peek((queue, facts) -> activity.trim(queue, bytesMax)).orElse(0L);
  }

  /** Estimates the records that can be leased. A step that is due may free some. */
  CallLaneResponse withEstimate(CallLaneResponse.Builder answer) {
    return peek(
            (queue, facts) -> {
              Optional.ofNullable(queue.drainingWorker(facts)).ifPresent(answer::setDrainingWorker);
              int last = queue.lastDeliveries(facts);
              return answer
                  .setLastDeliveries(last)
                  .setAvailable(
                      last + Math.max(queue.availableToBusy(facts), quietMs(facts) <= 0 ? 1 : 0));
            })
        .orElseGet(() -> answer.setAvailable(1))
        .build();
  }

  private long quietMs(QueueFacts facts) {
    return leader == null
        ? 0
        : leader.quietMs(facts, partition.queues().applied().get(facts.queueId()));
  }

  /** To be called every {@link QueueLanes#TURN_MS}. */
  void turn() {
    synchronized (this) {
      if (stepState == StepState.FAILED) {
        stepState = StepState.IDLE;
      }
      countMemory();
    }
    Optional.ofNullable(facts(partition.view())).ifPresent(activity::sample);
    advance(partition.view());
    deadLetters.retry(this);
  }

  private void countMemory() {
    QueueImage queue = QueueImage.find(broker.image(), group, partition.raftGroupId());
    if (queue != null) {
      long queueId = queue.start(number).getId();
      memory.count(
          queue.group().getOwner(),
          queue.config(),
          leader == null ? partition.queues().rowCount(queueId) : leader.rowCount(),
          partition.queues().parkedBytes(queueId) + (leader == null ? 0 : leader.parkedBytes()));
    }
  }

  /** Does what is due: a step, a timer, answers to watchers, or the lane's end. */
  void advance(@Nullable GroupView view) {
    QueueFacts facts = facts(view);
    if (facts == null) {
      close();
      return;
    }
    boolean starts;
    List<CompletableFuture<Ok>> woken = new ArrayList<>();
    synchronized (this) {
      long quietMs = quietMs(facts);
      boolean hasCalls = !tasks.isEmpty() || canServeReceives();
      starts =
          switch (stepState) {
            case IDLE -> hasCalls || quietMs <= 0;
            case FAILED -> hasCalls;
            case PROPOSED, DRAFTED, CLOSED -> false;
          };
      if (starts) {
        stepState = StepState.PROPOSED;
      }
      long nowMs = facts.monotonicMs();
      if (quietMs > 0
          && quietMs <= QueueLanes.TURN_MS
          && (timerMs <= nowMs || timerMs > nowMs + quietMs)) {
        timerMs = nowMs + quietMs;
        Async.schedule(broker, () -> advance(partition.view()), quietMs);
      }
      if (!watchers.isEmpty() && leader != null && leader.available(facts) > 0) {
        woken.addAll(watchers);
        watchers.clear();
      }
      if (!watchersPastLast.isEmpty()
          && leader != null
          && (leader.availableToBusy(facts) > 0 || leader.lastDeliveries(facts) == 0)) {
        woken.addAll(watchersPastLast);
        watchersPastLast.clear();
      }
    }
    if (starts) {
      Async.whenDone(
          partition.queues().change(group, this::draft), (ok, thrown) -> stepped(thrown));
    }
    woken.forEach(watcher -> watcher.complete(Ok.OK));
  }

  private boolean canServeReceives() {
    return !receives.isEmpty() && readState != ReadState.AWAITED;
  }

  private synchronized @Nullable QueueChange draft(
      long draftTerm, QueueTable table, Function<String, Decision<Ok>> staging) {
    countMemory();
    // Checked first, so that the facts are at least as new.
    boolean isBehind = broker.image().revision() < table.revision();
    QueueFacts facts = facts(partition.view());
    if (facts == null || isBehind || stepState == StepState.CLOSED || draftTerm != term) {
      return null;
    }
    QueueLeader queue =
        leader != null && leader.follows(table, facts) ? leader : new QueueLeader(table, facts);
    if (leader != queue) {
      activity.sample(facts);
    }
    leader = queue;
    stepState = StepState.DRAFTED;
    StepDraft step = new StepDraft(queue, table, facts, staging);
    tasks.forEach(task -> served.add(task.run(step)));
    tasks.clear();
    step.expire();
    activity.failed(step.failures());
    if (canServeReceives()) {
      lease(new Leasing(step, window), queue);
    }
    countMemory();
    QueueChange change = step.end();
    for (RowRun run : change == null ? List.<RowRun>of() : change.getSteps(0).getRunsList()) {
      if (run.getState() == RowState.ROW_STATE_UNSPECIFIED
          || run.getState() == RowState.ROW_STATE_PARKED
          || run.getState() == RowState.ROW_STATE_KEPT) {
        window.drop(
            run.getOffset(),
            run.getOffset() + run.getCount(),
            read -> queue.hasPassed(read.fromOffset(), read.toOffset()));
      }
    }
    return change;
  }

  private void lease(Leasing leasing, QueueLeader queue) {
    int records =
        Math.min(
            READ_RECORDS_MAX,
            receives.stream().mapToInt(call -> call.request.getMaxRecords()).sum());
    long bytes =
        Math.min(
            READ_BYTES_MAX, receives.stream().mapToLong(call -> call.request.getMaxBytes()).sum());
    int idle = (int) receives.stream().filter(call -> !call.request.getBusy()).count();
    List<Long> missing = List.of();
    if (readState == ReadState.READY) {
      readState = ReadState.IDLE;
    } else {
      missing = leasing.missing(records, bytes, idle);
    }
    boolean isReading = readState != ReadState.IDLE;
    if (!missing.isEmpty() && !isReading && readCached(missing.get(0))) {
      missing = leasing.missing(records, bytes, idle);
    }
    if (missing.isEmpty()) {
      for (Receive call; (call = receives.peek()) != null; receives.remove()) {
        ReceiveResponse answer = leasing.lease(call.request);
        if (answer == null) {
          break;
        }
        served.add(Served.with(call.future, answer));
        hasMetDamage = false;
      }
      // The next calls probably want as much again.
      missing = leasing.missing(records, bytes, idle);
    }
    if (!missing.isEmpty()) {
      readState = receives.isEmpty() ? ReadState.AHEAD : ReadState.AWAITED;
      if (!isReading) {
        read(missing, queue.nextOffset(), bytes);
      }
    }
  }

  /** Spares new records the wait for another step. Returns whether it has found some. */
  private boolean readCached(long offset) {
    GroupView view = partition.view();
    QueueReader.Stretch stretch = view == null ? null : reader.readCached(view, offset);
    if (stretch != null) {
      window.add(stretch);
    }
    return stretch != null;
  }

  private void read(List<Long> offsets, long nextOffset, long bytesMax) {
    CompletableFuture<Ok> read =
        partition.read(
            broker.readPool(),
            () -> {
              long bytes = 0;
              // A read must not evict its own first records.
              long roomBytes = lanes.readAhead.bytesMax() / 2;
              for (long offset : offsets) {
                QueueReader.Stretch stretch =
                    bytes >= bytesMax || roomBytes <= 0 || window.at(offset) != null
                        ? null
                        : reader.read(view(), offset, offset < nextOffset ? 1 : SCAN_BYTES);
                if (stretch != null) {
                  window.add(stretch);
                  bytes += stretch.bytes();
                  roomBytes -= stretch.heapBytes();
                }
              }
              return Ok.OK;
            });
    Async.whenDone(read, (ok, thrown) -> readEnded(thrown));
  }

  private void readEnded(@Nullable Throwable thrown) {
    synchronized (this) {
      boolean isAwaited = readState == ReadState.AWAITED;
      // The records before the damage are leased first. Only calls that get none of them fail.
      hasMetDamage =
          isAwaited
              && !hasMetDamage
              && thrown != null
              && Async.errorOf(thrown).reason() == ErrorReason.ERROR_REASON_DATA_CORRUPTION;
      if (thrown != null && isAwaited && !hasMetDamage) {
        List<Receive> failed = List.copyOf(receives);
        receives.clear();
        // A refused read ends inside the draft, which holds the lock.
        Async.schedule(
            broker, () -> failed.forEach(call -> call.future.completeExceptionally(thrown)), 0);
      }
      readState = isAwaited && (thrown == null || hasMetDamage) ? ReadState.READY : ReadState.IDLE;
      if (stepState.isRunning()) {
        return;
      }
    }
    advance(partition.view());
  }

  private void stepped(@Nullable Throwable thrown) {
    List<Served> calls;
    List<CompletableFuture<?>> refused;
    synchronized (this) {
      calls = List.copyOf(served);
      served.clear();
      boolean lacksDraft = stepState == StepState.PROPOSED;
      boolean hasFailed = thrown != null || lacksDraft;
      refused = hasFailed ? takeCalls() : List.of();
      if (thrown != null && !lacksDraft) {
        leader = null;
      }
      if (stepState != StepState.CLOSED) {
        stepState = hasFailed ? StepState.FAILED : StepState.IDLE;
      }
    }
    for (Served call : calls) {
      if (thrown == null) {
        call.answer.run();
      } else {
        call.future.completeExceptionally(thrown);
      }
    }
    refuse(refused);
    advance(partition.view());
    deadLetters.maybeWrite(this);
  }

  private List<CompletableFuture<?>> takeCalls() {
    List<CompletableFuture<?>> all = new ArrayList<>(watchers);
    tasks.forEach(task -> all.add(task.future));
    receives.forEach(call -> all.add(call.future));
    all.addAll(watchersPastLast);
    watchers.clear();
    watchersPastLast.clear();
    tasks.clear();
    receives.clear();
    return all;
  }

  private void refuse(List<CompletableFuture<?>> calls) {
    calls.forEach(call -> call.completeExceptionally(new BrokerException(noLeader())));
  }

  /** Refuses the calls that wait, and all later ones. */
  void close() {
    List<CompletableFuture<?>> refused;
    synchronized (this) {
      stepState = StepState.CLOSED;
      refused = takeCalls();
    }
    lanes.closed(this);
    memory.close();
    window.drop(0, Long.MAX_VALUE, any -> true);
    refuse(refused);
  }

  /** The newest view; throws NO_LEADER if the replica has stopped. */
  GroupView view() {
    GroupView view = partition.view();
    if (view == null) {
      throw new BrokerException(noLeader());
    }
    return view;
  }

  BrokerError noLeader() {
    return LeaderReads.noLeader(broker, partition.raftGroupId());
  }
}
