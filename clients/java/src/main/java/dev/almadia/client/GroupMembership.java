// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.internal.v1.OpaqueConsumeRecords;
import dev.almadia.internal.v1.OpaqueConsumeResponse;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.GoingAway;
import dev.almadia.v1.TopicPartition;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a consumer in its group: owns the Consume stream and fails over when it breaks. Its lock
 * also guards {@link AssignedPartitions}. Thread-safe.
 *
 * <p>A broken stream is reopened with the same member id, indefinitely. Within the resume window
 * the member gets its partitions back and continues at the same positions. After the window it
 * loses them. The membership fails only on an error that is not retryable, so it also waits for
 * brokers that are not up yet.
 */
final class GroupMembership implements ConsumeConnection.Listener {
  private static final long TICK_MS = 50;

  /** A stream is abandoned after this many progress intervals of silence. */
  private static final int SILENT_INTERVALS = 3;

  /** This many failed streams in a row are more than a failover. */
  private static final int FAILURES_LOGGED = 10;

  /** Grace period after the resume window. Partitions not reassigned by then are lost. */
  private static final long RETURN_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final long LEAVE_MS = 2_000;

  /** Cause of MEMBER_FENCED when no broker renewed the membership. The consumer may rejoin. */
  private static final String EXPIRED = "expired";

  /** Cause of MEMBER_FENCED when a later opening has the same member id. */
  private static final String REPLACED = "replaced";

  private final BrokerConnections brokers;
  private final LeaderLocator leaders;
  private final ConsumerOptions options;
  private final ScheduledExecutorService timer;
  private final Duration timeout;
  private final ConsumeOpen opening;
  private final boolean hasRandomId;
  private final boolean isPolled;
  private final OutputLedger output;
  private final long silenceNanos;
  private final ConsumerListener listener;
  private final CallbackQueue callbacks = new CallbackQueue();
  private final ConsumerLog log;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private final Future<?> ticker;

  /** Whether an onAssign or an onRevoke waits for a thread. Handlers read it between records. */
  private volatile boolean isCallDue;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();

  // All below: under the lock.
  private final AssignedPartitions assignment;
  private final Heartbeats heartbeats;
  private final UnreadWatch unread = new UnreadWatch();
  private @Nullable ConsumeConnection connection;

  /** The reads from leaders that belong to the current stream; null until it is accepted. */
  private @Nullable DirectReads direct;

  /** The broker of the last stream; null before the first. */
  private BrokerConnections.@Nullable Target target;

  /** Whether the broker has accepted the current stream. */
  private boolean isJoined;

  /** Whether any stream was ever accepted. */
  private boolean wasJoined;

  /** Whether closing has started. No more records are delivered. */
  private boolean isClosing;

  /** One poll ends empty at the close. Later ones throw, or a loop around them would spin. */
  private boolean hasToldOfClose;

  private boolean isLeaving;
  private @Nullable AlmadiaException failure;
  private int failuresInRow;
  private long resumeWindowNanos;

  /** When the last stream broke, while partitions of it may come back; System.nanoTime. */
  private @Nullable Long awaySinceNanos;

  /** The options replace those of the context, which it does not keep. */
  GroupMembership(ConsumerContext context, ConsumerOptions options) {
    this.brokers = context.brokers();
    this.leaders = context.leaders();
    this.options = options;
    this.timer = context.timer();
    this.timeout = context.timeout();
    this.opening = context.opening();
    this.hasRandomId = !options.hasStableId();
    this.isPolled = context.isPolled();
    this.output = context.output();
    this.silenceNanos =
        TimeUnit.MILLISECONDS.toNanos((long) SILENT_INTERVALS * opening.getProgressIntervalMs());
    this.listener = options.listener();
    this.log = new ConsumerLog(opening.getGroup(), brokers.clock());
    this.assignment =
        new AssignedPartitions(
            context,
            options,
            callbacks,
            log,
            step -> timer.execute(() -> locked(held -> step.run())));
    this.heartbeats =
        new Heartbeats(assignment::failed, failed -> callbacks.add(() -> log.stillStopped(failed)));
    this.ticker = Timers.repeat(timer, this::tick, TICK_MS);
  }

  /** Opens the first stream. */
  void begin(GroupConsumer consumer) {
    locked(held -> {
      callbacks.add(() -> listener.opened(consumer));
      connect();
    });
  }

  /** The group. */
  String group() {
    return opening.getGroup();
  }

  /** Its identity in the group. */
  String memberId() {
    return opening.getMemberId();
  }

  /** Completes when the consumer was closed, or with why it ended. */
  CompletableFuture<Void> ended() {
    return ended;
  }

  ConsumerLog log() {
    return log;
  }

  /** Whether a handler should end its turn, so that an onAssign or an onRevoke can run. */
  boolean isCallDue() {
    return isCallDue;
  }

  /** Notes that the records below an offset have queued all their output. It needs no lock. */
  void markOutput(OwnedPartition partition, long offset) {
    partition.marked = new OwnedPartition.Marked(offset, output.mark());
  }

  /** Runs a step under the lock, then wakes waiting threads. */
  void locked(Consumer<AssignedPartitions> step) {
    boolean unused =
        changed(held -> {
          step.accept(held);
          return true;
        });
  }

  /** Like {@link #locked}, for a step with a result. */
  <T> T changed(Function<AssignedPartitions, T> step) {
    T result;
    lock.lock();
    try {
      result = step.apply(assignment);
      if (direct != null && !isClosing) {
        direct.pump();
      }
      isCallDue = assignment.isCallDue();
      changed.signalAll();
    } finally {
      lock.unlock();
    }
    callbacks.run();
    return result;
  }

  /** Runs a query under the lock. */
  <T> T asked(Function<AssignedPartitions, T> question) {
    lock.lock();
    try {
      return question.apply(assignment);
    } finally {
      lock.unlock();
    }
  }

  /**
   * Takes records of a partition that nobody works on; {@link AssignedPartitions#finish} follows.
   * Blocks until there are some, and runs the application's onAssign and onRevoke meanwhile.
   *
   * @return null if the time is over, or the consumer is closed
   * @throws AlmadiaException if the consumer has failed. If it is polled, also after a partition
   *     has stopped or an output has failed, and at its second call after a close
   * @throws InterruptedException if the thread was interrupted
   */
  OwnedPartition.@Nullable Chunk take(int recordsMax, Duration atMost) throws InterruptedException {
    OutputLedger.setCurrentJob(null);
    long leftNanos = atMost.toNanos();
    while (true) {
      PartitionCallbacks.Call call;
      Reading reading = null;
      lock.lock();
      try {
        while (true) {
          unread.read();
          if (isClosing) {
            if (isPolled && hasToldOfClose) {
              throw closed();
            }
            hasToldOfClose = true;
            return null;
          }
          checkNotEnded();
          assignment.failures().raiseFailure();
          call = assignment.nextCall();
          if (call != null) {
            isCallDue = assignment.isCallDue();
            break;
          }
          OwnedPartition ready = assignment.nextReady();
          if (ready != null) {
            reading =
                new Reading(
                    ready, ready.begin(), ready.givenOffset(), ready.assignment(), ready.round());
            break;
          }
          if (leftNanos <= 0) {
            return null;
          }
          leftNanos = changed.awaitNanos(leftNanos);
        }
      } finally {
        lock.unlock();
      }
      if (call != null) {
        run(call);
      }
      OwnedPartition.Chunk chunk = reading == null ? null : open(reading, recordsMax);
      if (chunk != null) {
        return chunk;
      }
    }
  }

  /** A poll throws the callback's exception. A handler's thread has no caller, and logs it. */
  private void run(PartitionCallbacks.Call call) {
    TopicPartition source = call.partition().source;
    try {
      Objects.requireNonNull(call.isRevocation() ? options.onRevoke() : options.onAssign())
          .accept(source);
    } catch (RuntimeException | Error e) {
      locked(held -> held.callEnded(call, e));
      if (isPolled) {
        throw e;
      }
      log.callbackFailed(call.isRevocation() ? "onRevoke" : "onAssign", source, e);
      return;
    }
    locked(held -> held.callEnded(call, null));
  }

  /** Throws the reason if the consumer has ended. */
  void checkAlive() {
    locked(held -> checkNotEnded());
  }

  private void checkNotEnded() {
    if (failure != null) {
      // The copy has the caller's own stack trace.
      throw failure.withOutcome(failure.outcome());
    }
  }

  /** How a partition was when its message was taken out. */
  private record Reading(
      OwnedPartition partition,
      @Nullable OpaqueConsumeRecords message,
      long fromOffset,
      long assignment,
      int round) {}

  /** Null if there is nothing in it, or the partition is not wanted any more. */
  private OwnedPartition.@Nullable Chunk open(Reading reading, int recordsMax) {
    OwnedPartition partition = reading.partition();
    OpaqueConsumeRecords message = reading.message();
    long fromOffset = reading.fromOffset();
    List<ConsumedRecord> records = List.of();
    AlmadiaException damage = null;
    if (message != null) {
      try {
        records = partition.read(message, fromOffset, reading.assignment());
      } catch (AlmadiaException e) {
        damage = e;
      }
    }
    List<OwnedPartition.Chunk> given = new ArrayList<>(1);
    List<ConsumedRecord> read = records;
    AlmadiaException found = damage;
    locked(held -> {
      if (message != null) {
        partition.opened(reading.round(), read);
      }
      if (found != null) {
        held.finish(partition, fromOffset);
        held.failures().stop(partition, fromOffset, found);
        return;
      }
      OwnedPartition.Chunk chunk = partition.take(recordsMax);
      if (!partition.isWanted() || isClosing) {
        held.finish(partition, fromOffset);
      } else if (chunk.records().isEmpty()) {
        held.finish(partition, chunk.nextOffset());
      } else {
        held.beginTurn(partition);
        given.add(chunk);
      }
    });
    return given.isEmpty() ? null : given.get(0);
  }

  /**
   * Waits until something is so, which {@link #locked} steps bring about.
   *
   * @throws AlmadiaException if the consumer has ended, or DEADLINE_EXCEEDED if it took too long
   */
  void await(Predicate<AssignedPartitions> isSo, String operation) {
    await(isSo, operation, timeout);
  }

  /** Like {@link #await(Predicate, String)}, with another timeout than the client's. */
  void await(Predicate<AssignedPartitions> isSo, String operation, Duration atMost) {
    long leftNanos = atMost.toNanos();
    lock.lock();
    try {
      while (!isSo.test(assignment)) {
        checkNotEnded();
        if (leftNanos <= 0) {
          throw AlmadiaException.local(
              Status.Code.DEADLINE_EXCEEDED,
              "no answer within " + atMost.toMillis() + " ms",
              Outcome.UNKNOWN,
              operation,
              "");
        }
        leftNanos = changed.awaitNanos(leftNanos);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw AlmadiaException.local(
          Status.Code.CANCELLED, "interrupted", Outcome.UNKNOWN, operation, "");
    } finally {
      lock.unlock();
    }
  }

  /** Gives no more records out. */
  void closing() {
    locked(held -> isClosing = true);
  }

  /**
   * Runs onRevoke for each partition, commits what is processed, and ends. Only a member with a
   * random id leaves the group: one with a stable id is expected back within its resume window.
   *
   * @throws AlmadiaException if an output has failed, and the application has not been told
   */
  void close() {
    try {
      List<TopicPartition> revoked = asked(AssignedPartitions::takeRevocations);
      Consumer<TopicPartition> onRevoke = options.onRevoke();
      if (onRevoke != null) {
        revoked.forEach(onRevoke);
      }
    } finally {
      leave();
    }
    locked(held -> held.failures().raiseOutputFailure());
  }

  private void leave() {
    lock.lock();
    try {
      isLeaving = true;
      assignment.giveBack(assignment.all());
      changed.signalAll();
      long leftNanos = timeout.toNanos();
      while (isJoined && assignment.flush() && leftNanos > 0) {
        leftNanos = changed.awaitNanos(leftNanos);
      }
      if (assignment.isBehind()) {
        callbacks.add(log::closedUncommitted);
      }
      if (connection != null && hasRandomId) {
        connection.leave();
        leftNanos = TimeUnit.MILLISECONDS.toNanos(LEAVE_MS);
        while (connection != null && leftNanos > 0) {
          leftNanos = changed.awaitNanos(leftNanos);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      end(null);
      lock.unlock();
    }
    callbacks.run();
  }

  private void end(@Nullable AlmadiaException why) {
    ticker.cancel(false);
    ConsumeConnection last = connection;
    connection = null;
    direct = null;
    isJoined = false;
    if (last != null) {
      last.cancel("closed by the consumer");
    }
    if (failure == null) {
      failure = why != null ? why : closed();
    }
    if (why != null) {
      callbacks.add(() -> log.ended(why));
    }
    assignment.loseAll(isLeaving);
    changed.signalAll();
    callbacks.add(() -> {
      boolean unused = why == null ? ended.complete(null) : ended.completeExceptionally(why);
    });
  }

  private static AlmadiaException closed() {
    return AlmadiaException.local(
        Status.Code.CANCELLED, "the consumer is closed", Outcome.NOT_APPLIED, "Consume", "");
  }

  private void connect() {
    if (failure == null && connection == null && !isLeaving) {
      target = target == null ? brokers.any() : brokers.after(target);
      connection = ConsumeConnection.open(target, opening, this);
    }
  }

  private void tick() {
    locked(held -> {
      TimeoutClock clock = brokers.clock();
      ConsumeConnection present = connection;
      if (present != null && clock.nanosSince(present.heardNanos()) > silenceNanos) {
        present.cancel("no message from the broker");
        broke(
            present,
            AlmadiaException.local(
                Status.Code.UNAVAILABLE,
                "no message from the broker for "
                    + TimeUnit.NANOSECONDS.toMillis(silenceNanos)
                    + " ms",
                Outcome.NOT_APPLIED,
                "Consume",
                present.target().address()));
      }
      if (awaySinceNanos != null
          && clock.nanosSince(awaySinceNanos) > resumeWindowNanos + RETURN_NANOS) {
        awaySinceNanos = null;
        held.loseStale();
      }
      if (direct != null) {
        direct.tick();
      }
      held.tick(System.nanoTime());
      heartbeats.tick(System.nanoTime(), isJoined ? connection : null);
      if (isPolled && unread.isSuspect(System.nanoTime(), held.hasRecords())) {
        callbacks.add(System::gc);
      }
    });
  }

  @Override
  public void ended(ConsumeConnection from, AlmadiaException why) {
    locked(held -> {
      if (from == connection) {
        broke(from, why);
      }
    });
  }

  private void broke(ConsumeConnection from, AlmadiaException why) {
    connection = null;
    direct = null;
    if (isLeaving || failure != null) {
      return;
    }
    callbacks.add(() -> listener.streamFailed(opening.getGroup(), why));
    boolean isRefusedCommit = assignment.isRefused() && !why.reason().equals("MEMBER_FENCED");
    disconnected();
    failuresInRow++;
    boolean isExpired = EXPIRED.equals(why.metadata().get("cause"));
    // Nobody else knows a random id. A stream that this consumer gave up has opened late.
    boolean isReplacedByItself = hasRandomId && REPLACED.equals(why.metadata().get("cause"));
    boolean mayRejoin = isExpired || isReplacedByItself;
    boolean mayAskNext = why.isStranger() && failuresInRow < brokers.count();
    if (!(why.isTransient() || mayRejoin || mayAskNext || isRefusedCommit)) {
      end(why);
      return;
    }
    if (failuresInRow >= (wasJoined ? FAILURES_LOGGED : brokers.count())) {
      callbacks.add(() -> log.disconnected(why));
    }
    brokers.failed(from.target());
    if (!later(() -> locked(held -> connect()), UnaryCalls.pauseMs(failuresInRow, why))) {
      end(why);
    }
  }

  private void disconnected() {
    isJoined = false;
    if (wasJoined) {
      awaySinceNanos = System.nanoTime();
    }
    assignment.disconnected();
  }

  /** False if the client is closed, and nothing happens any more. */
  private boolean later(Runnable step, long pauseMs) {
    try {
      var unused = timer.schedule(step, pauseMs, TimeUnit.MILLISECONDS);
      return true;
    } catch (RejectedExecutionException e) {
      return false;
    }
  }

  @Override
  public void received(ConsumeConnection from, OpaqueConsumeResponse message) {
    locked(held -> {
      if (from == connection && (direct == null || direct.admits(message))) {
        handle(from, message);
      }
    });
  }

  private void handle(ConsumeConnection from, OpaqueConsumeResponse message) {
    switch (message.getMessageCase()) {
      case OPENED -> {
        isJoined = true;
        wasJoined = true;
        failuresInRow = 0;
        resumeWindowNanos = TimeUnit.MILLISECONDS.toNanos(message.getOpened().getResumeWindowMs());
        heartbeats.opened(message.getOpened());
        assignment.connected(from, message.getOpened());
        direct = readsOf(from);
        callbacks.add(log::connected);
        callbacks.add(() -> listener.joined(opening.getGroup()));
        callbacks.add(() -> message.getOpened().getMissingTopicsList().forEach(log::waitsFor));
      }
      case ASSIGNED -> assignment.assigned(message.getAssigned());
      case RECORDS -> assignment.records(message.getRecords());
      case COMMITTED -> assignment.committed(message.getCommitted());
      case REVOKING -> assignment.revoking(message.getRevoking().getPartitionSessionId());
      case REVOKED ->
          assignment.revoked(
              message.getRevoked().getPartitionSessionId(), message.getRevoked().getLost());
      case PROGRESS -> assignment.progress(message.getProgress());
      case PARTITION_ERROR -> assignment.partitionError(message.getPartitionError());
      case DATA_LOSS -> assignment.dataLoss(message.getDataLoss());
      case SEEKED -> assignment.seeked(message.getSeeked());
      case LEASE -> Objects.requireNonNull(direct).leased(message.getLease());
      case GOING_AWAY -> move(from, message.getGoingAway());
      case MESSAGE_NOT_SET -> {
        // A message of a newer server.
      }
    }
  }

  private DirectReads readsOf(ConsumeConnection stream) {
    LeaderFetches fetches =
        new LeaderFetches(
            leaders,
            stream.target(),
            callbacks,
            step ->
                locked(held -> {
                  if (stream == connection) {
                    step.run();
                  }
                }));
    return new DirectReads(assignment, fetches, stream.reports(), brokers.clock(), options);
  }

  /** Carries on elsewhere at once, if there is another broker; else until this one ends it. */
  private void move(ConsumeConnection from, GoingAway asked) {
    if (isLeaving || brokers.leave(from.target(), asked) == null) {
      return;
    }
    reopen(from, "going elsewhere");
  }

  /**
   * Returns to the committed offsets after a failed transaction with these inputs, by reopening the
   * stream. Does nothing if they belong to an earlier stream.
   */
  void rewind(Set<OwnedPartition> inputs) {
    locked(held -> {
      if (connection != null && (held.isCommitting() || inputs.stream().anyMatch(held::owns))) {
        reopen(connection, "a transaction failed");
      }
    });
  }

  private void reopen(ConsumeConnection from, String why) {
    connection = null;
    direct = null;
    from.cancel(why);
    disconnected();
    connect();
  }
}
