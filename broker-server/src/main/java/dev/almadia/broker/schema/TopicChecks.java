// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.produce.SchemaChecks;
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
import java.util.List;
import java.util.concurrent.CompletableFuture;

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

  /**
   * The result of one pass over a batch.
   *
   * @param isFinal whether it holds in every newer state of the registry
   */
  private record Verdict(List<BadRecord> bad, boolean isFinal) {}

  private final BrokerContext broker;
  private final SchemaLog log;
  private final ParsedSchemas cache;
  private final LiveSubjects liveSubjects = new LiveSubjects();

  TopicChecks(BrokerContext broker, SchemaLog log, ParsedSchemas cache) {
    this.broker = broker;
    this.log = log;
    this.cache = cache;
  }

  @Override
  public CompletableFuture<List<BadRecord>> find(
      TopicImage topic, Iterable<Record> records, boolean isSmall, CallContext call) {
    Registry known = log.known();
    if (known == null) {
      return log.current(call.deadline())
          .thenCompose(current -> onPool(checkerOf(current, topic), records, call))
          .thenApply(Verdict::bad);
    }
    RecordChecker checker = checkerOf(known, topic);
    CompletableFuture<Verdict> first =
        isSmall && checker.isQuick() ? here(checker, records) : onPool(checker, records, call);
    return first
        .thenCompose(
            verdict ->
                verdict.isFinal
                    ? first
                    : log.current(call.deadline())
                        .thenCompose(
                            current ->
                                current.equals(known)
                                    ? first
                                    : onPool(checkerOf(current, topic), records, call)))
        .thenApply(Verdict::bad);
  }

  private RecordChecker checkerOf(Registry registry, TopicImage topic) {
    return new RecordChecker(registry, cache, liveSubjects, topic.name(), topic.config());
  }

  private CompletableFuture<Verdict> onPool(
      RecordChecker checker, Iterable<Record> records, CallContext call) {
    RetryBudget budget = RetryBudget.of(broker, call.deadline(), POOL_WAIT_MS);
    return broker
        .readPool()
        .supply(() -> Async.decided(here(checker, records)).join().value(), budget);
  }

  /** Even an Error only fails the future, so that no record can halt the broker. */
  private CompletableFuture<Verdict> here(RecordChecker checker, Iterable<Record> records) {
    return CompletableFuture.completedFuture(records).thenApply(all -> pass(checker, all));
  }

  private Verdict pass(RecordChecker checker, Iterable<Record> records) {
    Deadline until = checker.isQuick() ? null : broker.deadlineAfter(WORK_MS);
    List<BadRecord> bad = new ArrayList<>();
    boolean isFinal = true;
    int index = 0;
    for (Record record : records) {
      if (until != null && until.isExpired()) {
        throw new BrokerException(tooSlow());
      }
      RecordChecker.Finding finding = checker.check(record);
      if (finding != null) {
        isFinal &= finding.isFinal();
        bad.add(badRecord(index, finding.mismatch()));
        if (bad.size() == BAD_RECORDS_MAX) {
          break;
        }
      }
      index++;
    }
    return new Verdict(bad, isFinal);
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
