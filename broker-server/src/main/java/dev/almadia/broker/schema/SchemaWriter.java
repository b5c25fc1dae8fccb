// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema;

import com.google.common.collect.ListMultimap;
import com.google.common.collect.MultimapBuilder;
import com.google.protobuf.ByteString;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.schema.core.Change;
import dev.almadia.broker.schema.core.LogState;
import dev.almadia.broker.schema.core.Registry;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.AppendSchemaLogRequest;
import dev.almadia.internal.v1.StoredMark;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordSet;
import io.grpc.Context;
import io.grpc.Deadline;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Appends this broker's changes to {@code .schemas}, one at a time. Any thread; nothing blocks.
 *
 * <p>A batch is appended only directly after the state on which it was decided. If its outcome is
 * unknown, the next state settles it:
 *
 * <ul>
 *   <li>The state has the batch's mark: it was applied.
 *   <li>The log has not moved: the batch may still arrive, so the same one is sent again.
 *   <li>Otherwise it can never be applied, and the change is decided again.
 * </ul>
 */
final class SchemaWriter {
  /** Each waiting change holds its request in memory. */
  private static final int WAITING_MAX = 1000;

  /** A change tries so long from its first append, unless its call has a deadline. */
  private static final long TRIES_MS = 30_000;

  /** Subtracted from the call's deadline, so that the answer still arrives in time. */
  private static final long MARGIN_MS = 100;

  /** A change that has lost so many races asks the leader for a turn. */
  private static final int LOSSES_BEFORE_TURN = 2;

  private static final long TURN_MS_MIN = 300;
  private static final long TURN_MS_MAX = 3_000;
  private static final long PAUSE_MS = 50;
  private static final int RANDOM_BYTES = 16;

  private final BrokerContext broker;
  private final SchemaPartition partition;
  private final SchemaFollower follower;

  // Both under this object's lock. The principal whose turn is next comes first.
  private final ListMultimap<String, Attempts<?>> waiting =
      MultimapBuilder.linkedHashKeys().arrayListValues().build();
  private boolean isRunning;

  SchemaWriter(BrokerContext broker, SchemaPartition partition, SchemaFollower follower) {
    this.broker = broker;
    this.partition = partition;
    this.follower = follower;
  }

  /** As {@link SchemaLog#change}. */
  <T> CompletableFuture<T> change(
      String principal,
      Context call,
      Function<Registry, CompletableFuture<Change<T>>> decide,
      @Nullable Deadline deadline) {
    Attempts<T> change = new Attempts<>(call, decide, deadline);
    synchronized (this) {
      int held = principal.isEmpty() ? 0 : waiting.get(principal).size();
      if (!FairShares.admits(WAITING_MAX, waiting.size(), held, 1)) {
        return Async.refused(Errors.throttled("queue of schema changes", WAITING_MAX));
      }
      waiting.put(principal, change);
    }
    startIfIdle();
    return change.result;
  }

  private void startIfIdle() {
    Attempts<?> next;
    synchronized (this) {
      if (isRunning || waiting.isEmpty()) {
        return;
      }
      isRunning = true;
      String principal = waiting.keySet().iterator().next();
      next = waiting.get(principal).remove(0);
      waiting.putAll(principal, waiting.removeAll(principal));
    }
    Async.whenDone(
        next.result,
        (answer, thrown) -> {
          synchronized (this) {
            isRunning = false;
          }
          startIfIdle();
        });
    Async.schedule(broker, next::catchUp, 0);
  }

  /** Otherwise each waiting change would search for the leader in turn, for seconds. */
  private void refuseWaiting(BrokerError error) {
    List<Attempts<?>> refused;
    synchronized (this) {
      refused = List.copyOf(waiting.values());
      waiting.clear();
    }
    refused.forEach(change -> change.fail(error));
  }

  /** A decided change, with the state that follows from it. */
  private record Batch<T>(
      LogState before, ByteString records, StoredMark mark, LogState after, T result) {}

  /** The tries of one change. Its steps follow each other. */
  private final class Attempts<T> {
    private final CompletableFuture<T> result = new CompletableFuture<>();
    private final Function<Registry, CompletableFuture<Change<T>>> decide;
    private final Context call;
    private @Nullable Deadline deadline;

    /** The batch that may have been applied, or may still be. */
    private @Nullable Batch<T> inDoubt;

    private int losses;
    private long decidingMs;

    Attempts(
        Context call,
        Function<Registry, CompletableFuture<Change<T>>> decide,
        @Nullable Deadline deadline) {
      this.call = call;
      this.decide = decide;
      this.deadline = deadline;
    }

    /** Goes on after a step. A step that throws must end the change, or no other would start. */
    private <R> void after(CompletableFuture<R> step, Consumer<R> next) {
      Async.whenDone(
          step.thenAccept(next),
          (done, thrown) -> {
            if (thrown != null) {
              fail(Async.errorOf(thrown));
            }
          });
    }

    private boolean isLate() {
      return deadline != null && deadline.timeRemaining(TimeUnit.MILLISECONDS) < MARGIN_MS;
    }

    void catchUp() {
      if (isLate()) {
        fail(Errors.throttled("changes of schemas at a time", 1));
        return;
      }
      after(
          Async.decided(follower.current(deadline)),
          state -> {
            if (!state.isRefused()) {
              goOn(state.value());
              return;
            }
            if (!isLate()) {
              refuseWaiting(state.error());
            }
            fail(state.error());
          });
    }

    private void goOn(LogState state) {
      Batch<T> sent = inDoubt;
      if (sent != null && state.hasMark(broker.brokerId(), sent.mark())) {
        result.complete(sent.result());
      } else if (sent != null && state.hasSameEnd(sent.before())) {
        append(sent, state);
      } else {
        inDoubt = null;
        decideOn(state);
      }
    }

    private void decideOn(LogState state) {
      long startNanos = broker.nanoTime();
      boolean isForced = broker.image().skips().barred() > 0;
      List<Record> skip = state.skippedIds(follower.seenMaxId(), isForced);
      after(
          decide.apply(skip.isEmpty() ? state.registry() : state.registry().with(skip)),
          change -> {
            if (change.records().isEmpty()) {
              result.complete(change.result());
            } else if (!state.hasTopic()) {
              createTopic();
            } else {
              after(
                  broker.readPool().supply(() -> batchOf(state, skip, change)),
                  batch -> {
                    decidingMs = TimeUnit.NANOSECONDS.toMillis(broker.nanoTime() - startNanos);
                    append(batch, state);
                  });
            }
          });
    }

    /** The rows are applied before they are sent, so none can reach the log that stops readers. */
    private Batch<T> batchOf(LogState state, List<Record> skip, Change<T> change) {
      long term = state.position().getTerm();
      StoredMark mark =
          StoredMark.newBuilder()
              .setRandom(ByteString.copyFrom(broker.secureRandom(RANDOM_BYTES)))
              .setTerm(term)
              .build();
      List<Record> records = new ArrayList<>(skip);
      records.addAll(change.records());
      records.add(LogState.mark(broker.brokerId(), mark));
      return new Batch<>(
          state,
          RecordSet.newBuilder().addAllRecords(records).build().toByteString(),
          mark,
          state.with(records, term, state.position().getOffset() + records.size()),
          change.result());
    }

    /** Another broker may create the topic at the same time. */
    private void createTopic() {
      limitTries();
      after(
          Async.decided(partition.create()),
          created -> {
            if (!created.isRefused()
                || created.error().reason() == ErrorReason.ERROR_REASON_TOPIC_EXISTS
                || !Statuses.isNotApplied(created.error())) {
              Async.schedule(broker, this::catchUp, created.isRefused() ? PAUSE_MS : 0);
            } else {
              refuseWaiting(created.error());
              fail(created.error());
            }
          });
    }

    private void limitTries() {
      deadline = deadline == null ? broker.deadlineAfter(TRIES_MS) : deadline;
    }

    private void append(Batch<T> batch, LogState state) {
      if (isLate()) {
        catchUp();
        return;
      }
      limitTries();
      long turnMs = Math.min(TURN_MS_MAX, TURN_MS_MIN + 2 * decidingMs);
      AppendSchemaLogRequest request =
          AppendSchemaLogRequest.newBuilder()
              .setExpected(state.position())
              .setRecords(batch.records())
              .setBrokerId(broker.brokerId())
              .setReserveMs(losses < LOSSES_BEFORE_TURN ? 0 : (int) turnMs)
              .build();
      after(
          // The answer may come on a shard's thread, where the caller must not go on.
          Async.decided(partition.append(request, Hop.PROXY, call, deadline))
              .thenApplyAsync(answer -> answer, Async.timer(broker)),
          answer -> {
            if (answer.isRefused()) {
              refused(batch, answer.error());
            } else {
              applied(batch, state.position().getTerm());
            }
          });
    }

    /** A batch that was sent again may have a later term than its decision. */
    private void applied(Batch<T> batch, long term) {
      LogState after = batch.after();
      LogState _ = follower.advance(after.with(List.of(), term, after.position().getOffset()));
      result.complete(batch.result());
    }

    private void refused(Batch<T> batch, BrokerError error) {
      if (!Statuses.isNotApplied(error)) {
        inDoubt = batch;
        Async.schedule(broker, this::catchUp, PAUSE_MS);
      } else if (SchemaPartition.isMismatch(error)) {
        losses++;
        catchUp();
      } else if (Retryable.isOverload(error)) {
        Async.schedule(broker, this::catchUp, PAUSE_MS);
      } else {
        fail(error);
      }
    }

    /** Only a batch in doubt makes the outcome unknown, whatever has failed last. */
    void fail(BrokerError error) {
      BrokerError told =
          inDoubt == null
              ? error
              : BrokerError.of(
                  ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN,
                  "The change of the schema registry may or may not have been applied; look it up,"
                      + " or repeat it. Its confirmation failed: "
                      + error.message(),
                  "topic",
                  TopicNames.SCHEMAS,
                  "partition",
                  0);
      result.completeExceptionally(new BrokerException(told));
    }
  }
}
