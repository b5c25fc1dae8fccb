// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import com.google.protobuf.ByteString;
import dev.almadia.broker.coordinator.transaction.TransactionServices;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicConfigs;
import dev.almadia.broker.partition.core.queue.JobNotes;
import dev.almadia.broker.partition.core.queue.QueueFacts;
import dev.almadia.broker.partition.core.queue.QueueLeader;
import dev.almadia.broker.partition.core.queue.QueueRow;
import dev.almadia.broker.partition.core.transaction.Handles;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.security.CallRights;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.OpaqueProduceAtomicRequest;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.v1.AtomicPart;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Header;
import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.ProduceAtomicResponse;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordSet;
import io.grpc.Context;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the dead letters of one lane. One transaction copies some dead records and finishes their
 * rows, so each is written exactly once. Any thread; nothing blocks.
 */
final class DeadLetters {
  private static final Logger LOG = LoggerFactory.getLogger(DeadLetters.class);
  private static final CallContext CALL = CallContext.detached(Caller.SYSTEM, Context.ROOT);

  static final String LOST_REASON = "A failover lost the reason";

  /** After a crash, the rows of an open transaction wait this long. */
  private static final int TIMEOUT_MS = 10_000;

  // The most of one transaction.
  private static final int RECORDS_MAX = 100;
  private static final int BYTES_MAX = 1 << 20;

  /** A failover causes fewer failures in a row than this. */
  private static final int FAILURES_SHOWN = 3;

  /** The frames around a record that is alone in its batch. */
  private static final int FRAME_BYTES = 16;

  /** The length of a reason if its dead letter lacks room. */
  private static final int SHORT_REASON_CHARS = 200;

  /** A row, and its copy as a serialized AtomicPart. */
  private record Letter(QueueRow row, ByteString part) {}

  private final BrokerContext broker;
  private final TransactionServices transactions;
  private final QueueRights rights;

  /** Also set from a failure until the next turn. */
  private final AtomicBoolean isBusy = new AtomicBoolean();

  private final AtomicBoolean hasFailed = new AtomicBoolean();
  private final AtomicInteger failures = new AtomicInteger();

  // Written when a transaction fails, read by reports.
  private volatile String lastError = "";
  private volatile boolean wasDenied;

  // Written when a transaction begins and ends, read by redrives.
  private volatile List<Long> committing = List.of();

  DeadLetters(BrokerContext broker, TransactionServices transactions) {
    this.broker = broker;
    this.rights = new QueueRights(broker);
    this.transactions = transactions;
  }

  /** Why the queue's dead records wait, and what helps; empty if nothing is wrong. */
  String advice(QueueImage queue) {
    String name = queue.config().getDeadLetterTopic();
    if (!name.isEmpty() && targetOf(queue) == null) {
      return "The dead-letter topic '"
          + name
          + "' was deleted. Create one, and set it with 'almadia queues alter --dead-letter', even if it has the same name";
    }
    return failures.get() < FAILURES_SHOWN
        ? ""
        : "Dead letters cannot be written to '"
            + name
            + (wasDenied
                ? "' with the permissions of the principal that configured the group. Grant the permission again, or let a principal that has it run 'almadia queues alter --dead-letter': "
                : "'. Fix the cause, or set another dead-letter topic: ")
            + lastError;
  }

  private @Nullable TopicImage targetOf(QueueImage queue) {
    TopicImage topic = broker.image().topic(queue.group().getConfig().getDeadLetterTopic());
    return topic != null && topic.topicId() == queue.group().getDeadLetterTopicId() ? topic : null;
  }

  /** The jobs of the running transaction. It can finish a row before its letter is readable. */
  List<Long> committing() {
    return committing;
  }

  void retry(QueueLane lane) {
    if (hasFailed.getAndSet(false)) {
      isBusy.set(false);
    }
    maybeWrite(lane);
  }

  void maybeWrite(QueueLane lane) {
    QueueFacts facts = isBusy.get() ? null : lane.facts(lane.partition.view());
    TopicImage target = facts == null ? null : targetOf(facts.queue());
    if (facts == null || target == null) {
      return;
    }
    // A leader with little room may refuse one of several copies each time, but takes a single one.
    int most = failures.get() == 0 ? RECORDS_MAX : 1;
    List<QueueLeader.Dead> dead = lane.peek((queue, now) -> queue.dead(most)).orElse(List.of());
    if (dead.isEmpty() || isBusy.getAndSet(true)) {
      return;
    }
    committing = dead.stream().map(one -> one.row().offset()).toList();
    Async.whenDone(
        Async.ifAccepted(
                rights.checkDeadLetter(facts.queue()),
                ok ->
                    lane.partition.read(
                        broker.readPool(), () -> lettersOf(lane, facts, target, dead)))
            .thenCompose(letters ->
                transactions
                    .begin(TIMEOUT_MS, CALL)
                    .thenCompose(handle -> commit(lane, facts.queue(), letters, handle))),
        committed -> {
          committing = List.of();
          failures.set(0);
          isBusy.set(false);
          maybeWrite(lane);
        },
        error -> {
          committing = List.of();
          lastError = error.message();
          wasDenied = error.reason() == ErrorReason.ERROR_REASON_ACCESS_DENIED;
          if (failures.incrementAndGet() == FAILURES_SHOWN) {
            LOG.warn("Queue group '{}': {}", lane.group, advice(facts.queue()));
          }
          hasFailed.set(true);
        });
  }

  private CompletableFuture<ProduceAtomicResponse> commit(
      QueueLane lane, QueueImage queue, List<Letter> letters, TransactionHandle handle) {
    return lane.inStep(
            step -> {
              var request =
                  OpaqueProduceAtomicRequest.newBuilder().setTransaction(Handles.encode(handle));
              List<Decision<ByteString>> receipts =
                  letters.stream().map(letter -> step.holdDead(letter.row, handle)).toList();
              for (int i = 0; i < letters.size(); i++) {
                if (!receipts.get(i).isRefused()) {
                  request.addParts(letters.get(i).part).addQueueReceipts(receipts.get(i).value());
                }
              }
              return request.getPartsCount() > 0
                  ? Decision.accept(request.build())
                  : Decision.<OpaqueProduceAtomicRequest>refuse(receipts.get(0).error());
            })
        // The batches are checked off the shard's thread.
        .thenComposeAsync(
            request -> {
              CallRights eachTry =
                  broker.access().follow(Caller.SYSTEM, () -> rights.checkDeadLetter(queue));
              // Checks again, because the writer's permission may have been revoked meanwhile.
              rights.checkDeadLetter(queue).require();
              return transactions.produceAtomic(
                  request.value(), CALL.in(Context.ROOT.withValue(CallRights.KEY, eachTry)));
            },
            broker.timers())
        .exceptionallyCompose(thrown ->
            Async.decided(transactions.abort(handle, CALL))
                .thenCompose(aborted -> CompletableFuture.failedFuture(thrown)));
  }

  private static List<Letter> lettersOf(
      QueueLane lane, QueueFacts facts, TopicImage target, List<QueueLeader.Dead> all) {
    LongFunction<Optional<LeasedRecord>> finder = lane.reader.finder(lane.view());
    long bytesMax =
        Math.min(
                TopicConfigs.recordBytesMax(target.config()),
                TopicConfigs.withDefaults(target.config()).getMaxBatchBytes())
            - FRAME_BYTES;
    List<Letter> letters = new ArrayList<>();
    long bytes = 0;
    for (int i = 0; i < all.size() && bytes < BYTES_MAX; i++) {
      QueueLeader.Dead dead = all.get(i);
      Optional<LeasedRecord> found = finder.apply(dead.row().offset());
      List<Header> headers =
          fitting(
              dead,
              facts,
              bytesMax - found.map(one -> one.getRecord().getSerializedSize()).orElse(0));
      // With its id, the second death of a redriven record would count as a duplicate.
      Record copy =
          found
              .map(
                  one -> one.getRecord().toBuilder().clearRecordId().addAllHeaders(headers).build())
              .filter(whole -> whole.getSerializedSize() <= bytesMax)
              .orElseGet(() ->
                  Record.newBuilder()
                      .addHeaders(
                          header(
                              "almadia-record-omitted", found.isEmpty() ? "removed" : "too large"))
                      .addAllHeaders(headers)
                      .build());
      bytes += copy.getSerializedSize();
      letters.add(
          new Letter(
              dead.row(),
              AtomicPart.newBuilder()
                  .setTopic(target.name())
                  .setPartition(facts.partition() % target.partitions().size())
                  .setBatch(
                      TopicBatches.of(
                          target.config(), RecordSet.newBuilder().addRecords(copy).build()))
                  .build()
                  .toByteString()));
    }
    return letters;
  }

  /** A long reason must not push the record out of its dead letter. */
  private static List<Header> fitting(QueueLeader.Dead dead, QueueFacts facts, long roomBytes) {
    List<Header> whole = headersOf(dead, facts);
    return Record.newBuilder().addAllHeaders(whole).build().getSerializedSize() <= roomBytes
        ? whole
        : headersOf(
            new QueueLeader.Dead(dead.row(), JobNotes.cut(dead.reason(), SHORT_REASON_CHARS)),
            facts);
  }

  /** The names are those of Kafka's KIP-1191. */
  private static List<Header> headersOf(QueueLeader.Dead dead, QueueFacts facts) {
    return List.of(
        header("__dlq.errors.topic", facts.queue().topic().name()),
        header("__dlq.errors.partition", facts.partition()),
        header("__dlq.errors.offset", dead.row().offset()),
        header("__dlq.errors.group", facts.queue().name()),
        header("__dlq.errors.delivery.count", dead.row().deliveries()),
        header("__dlq.errors.message", dead.reason().isEmpty() ? LOST_REASON : dead.reason()));
  }

  private static Header header(String key, Object value) {
    return Header.newBuilder()
        .setKey(key)
        .setValue(ByteString.copyFromUtf8(String.valueOf(value)))
        .build();
  }
}
