// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema;

import com.google.common.collect.Iterators;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.produce.SchemaChecks;
import dev.almadia.broker.partition.produce.SchemaChecks.BadRecord;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.RetryBudget;
import dev.almadia.broker.schema.core.LiveSubjects;
import dev.almadia.broker.schema.core.Mismatch;
import dev.almadia.broker.schema.core.ParsedSchemas;
import dev.almadia.broker.schema.core.RecordChecker;
import dev.almadia.broker.schema.core.Registry;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Record;
import io.grpc.Deadline;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Checks the batches of checked topics. Any thread; nothing blocks.
 *
 * <p>This broker's state of the registry is enough to accept a record. A refusal that a newer state
 * could change waits until the broker has caught up with the leader.
 */
final class TopicChecks implements SchemaChecks {
  /** How long a batch waits for room in the read pool. */
  private static final long POOL_WAIT_MS = 5_000;

  /** How long a batch may hold a thread. Each record is bounded, but a batch can have a million. */
  private static final long WORK_MS = 5_000;

  private final BrokerContext broker;
  private final SchemaLog log;
  private final ParsedSchemas cache;
  private final TopicTurns turns;
  private final LiveSubjects liveSubjects = new LiveSubjects();

  TopicChecks(BrokerContext broker, SchemaLog log, ParsedSchemas cache, TopicTurns turns) {
    this.broker = broker;
    this.log = log;
    this.cache = cache;
    this.turns = turns;
  }

  @Override
  public CompletableFuture<List<BadRecord>> find(
      TopicImage topic, Iterable<Record> records, boolean isSmall, CallContext call) {
    Function<Registry, CompletableFuture<Pass>> onPool =
        registry -> new Pass(registry, topic, records).onPool(TopicTurns.Kind.PARALLEL, call);
    Registry known = log.known();
    if (known == null) {
      return log.current(call.deadline()).thenCompose(onPool).thenApply(pass -> pass.bad);
    }
    Pass quick = new Pass(known, topic, records);
    CompletableFuture<Pass> first =
        isSmall && quick.newChecker().isQuick() ? quick.here() : onPool.apply(known);
    return first
        .thenCompose(pass ->
            pass.isFinal
                ? first
                : log.current(call.deadline())
                    .thenCompose(current -> current.equals(known) ? first : onPool.apply(current)))
        .thenApply(pass -> pass.bad);
  }

  /**
   * One pass over a batch. Between its turns it holds neither inflated records nor a parsed schema,
   * so the number of threads bounds both.
   */
  private final class Pass {
    private final Registry registry;
    private final TopicImage topic;
    private final Iterable<Record> records;
    private final List<BadRecord> bad = new ArrayList<>();

    /** Whether the result holds in every newer state of the registry. */
    private boolean isFinal = true;

    private boolean isDone;
    private int checked;
    private long workNanos;

    Pass(Registry registry, TopicImage topic, Iterable<Record> records) {
      this.registry = registry;
      this.topic = topic;
      this.records = records;
    }

    RecordChecker newChecker() {
      return new RecordChecker(registry, cache, liveSubjects, topic.name(), topic.config());
    }

    CompletableFuture<Pass> onPool(TopicTurns.Kind kind, CallContext call) {
      return turns
          .run(
              new TopicTurns.Line(call.caller().principal(), topic.name()),
              kind,
              0,
              () -> submit(call.deadline()))
          .thenCompose(same ->
              isDone
                  ? CompletableFuture.completedFuture(this)
                  : onPool(TopicTurns.Kind.CONTINUED, call));
    }

    private CompletableFuture<Pass> submit(@Nullable Deadline deadline) {
      if (workNanos > TimeUnit.MILLISECONDS.toNanos(WORK_MS)) {
        return Async.refused(tooSlow());
      }
      return deadline != null && deadline.isExpired()
          ? Async.refused(Errors.throttled("schema checks", 0))
          : broker
              .readPool()
              .supply(
                  () -> Async.decided(here()).join().value(),
                  RetryBudget.of(broker, deadline, POOL_WAIT_MS));
    }

    /** Even an Error only fails the future, so that no record can halt the broker. */
    CompletableFuture<Pass> here() {
      return CompletableFuture.completedFuture(this).thenApply(Pass::turn);
    }

    /** A quick check takes one turn. */
    private Pass turn() {
      RecordChecker checker = newChecker();
      long openedNanos = broker.nanoTime();
      Iterator<Record> rest = records.iterator();
      Iterators.advance(rest, checked);
      long startNanos = broker.nanoTime();
      // A large batch gets longer turns, because each must find its place again.
      long turnNanos = TopicTurns.TURN_NANOS + 4 * (startNanos - openedNanos);
      boolean hasTime = true;
      while (hasTime && rest.hasNext() && bad.size() < BAD_RECORDS_MAX) {
        RecordChecker.Finding finding = checker.check(rest.next());
        if (finding != null) {
          isFinal &= finding.isFinal();
          bad.add(badRecord(checked, finding.mismatch()));
        }
        checked++;
        hasTime = checker.isQuick() || broker.nanoTime() - startNanos < turnNanos;
      }
      isDone = !rest.hasNext() || bad.size() == BAD_RECORDS_MAX;
      workNanos += broker.nanoTime() - startNanos;
      return this;
    }
  }

  private static BadRecord badRecord(int index, Mismatch mismatch) {
    String message =
        "The " + mismatch.part().word() + " of record " + index + " is refused: " + mismatch.text();
    return new BadRecord(index, mismatch.error(index, message));
  }

  private static BrokerError tooSlow() {
    return BrokerError.of(
            ErrorReason.ERROR_REASON_THROTTLED,
            "The schema check of the batch has taken more than "
                + WORK_MS
                + " ms; send smaller batches",
            "resource",
            "milliseconds of a schema check",
            "limit",
            WORK_MS)
        .retryAfter(WORK_MS);
  }
}
