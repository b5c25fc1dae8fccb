// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import static java.util.stream.Collectors.joining;

import com.google.common.collect.Iterators;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicSchemas;
import dev.almadia.broker.partition.core.producer.KafkaProducers;
import dev.almadia.broker.partition.core.producer.ProducerClaim;
import dev.almadia.broker.partition.core.record.KafkaChecks;
import dev.almadia.broker.partition.log.ProduceMeters;
import dev.almadia.broker.partition.produce.SchemaChecks.BadRecord;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.ProducerPosition;
import dev.almadia.v1.Record;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.PrimitiveIterator;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Refuses batches that do not match their topic's schemas. Any thread; nothing blocks.
 *
 * <p>A batch may be the resend of one that was stored before its version was deleted, or before the
 * check began. So a batch with sequences is refused only after its partitions have told theirs.
 * Records with used sequences go on to the leader, which never appends them again.
 */
public final class CheckedTopics {
  /** Largest batch that an event loop may read, before compression. */
  private static final int SMALL_BYTES = 32 << 10;

  /** Only so many of Kafka's record errors have their own text, which keeps a response small. */
  private static final int EXPLAINED_MAX = 10;

  private static final CompletableFuture<Ok> PASSED = CompletableFuture.completedFuture(Ok.OK);

  private final ProducerQueries producers;
  private final ProduceMeters meters;
  private final MismatchLog log;
  private final SchemaChecks schemas;

  public CheckedTopics(BrokerContext broker, ProducerQueries producers, SchemaChecks schemas) {
    this.producers = producers;
    this.schemas = schemas;
    this.meters = new ProduceMeters(broker.meters());
    this.log = new MismatchLog(broker::wallMillis);
  }

  /**
   * Only the broker that takes a client's call checks. Dead letters are a broker's own writes,
   * which nothing in a request can claim.
   */
  public static boolean applies(TopicImage topic, CallContext call) {
    return TopicSchemas.isChecked(topic.config())
        && call.hop() != Hop.FORWARDED
        && call.caller().kind() != Caller.Kind.SYSTEM;
  }

  /** Checks a sound batch that was divided into these parts. */
  CompletableFuture<Ok> check(
      BatchRouter.Request request, List<BatchParts.Part> parts, CallContext call) {
    TopicImage topic = request.topic();
    ProducerClaim claim = request.claim();
    int count = parts.stream().mapToInt(part -> part.batch().count()).sum();
    Iterable<Record> records = () -> RecordIterators.of(request.batch());
    boolean isSmall = RecordIterators.plainBytesOf(request.batch()) <= SMALL_BYTES;
    return schemas
        .find(topic, records, isSmall, call)
        .thenCompose(bad -> {
          if (bad.isEmpty()) {
            return PASSED;
          }
          if (!claim.isNamed() || claim.check(count).isRefused()) {
            return refuse(topic, bad);
          }
          return producers
              .positions(topic, claim.producerId(), BatchParts.partitionsOf(parts), call)
              .thenApply(positions -> resent(claim, parts, positions))
              .thenCompose(resent -> {
                if (resent.isEmpty()) {
                  return refuse(topic, bad);
                }
                return resent.cardinality() == count
                    ? PASSED
                    : checkRest(topic, without(records, resent), call);
              });
        });
  }

  /** The records of the parts whose sequences are used up. */
  private static BitSet resent(
      ProducerClaim claim, List<BatchParts.Part> parts, List<ProducerPosition> positions) {
    BitSet resent = new BitSet();
    for (int i = 0; i < parts.size(); i++) {
      BatchParts.Part part = parts.get(i);
      int count = part.batch().count();
      if (claim.firstSequence() + part.indexOf(count - 1) <= positions.get(i).getLastSequence()) {
        IntStream.range(0, count).map(part::indexOf).forEach(resent::set);
      }
    }
    return resent;
  }

  /** Tombstones take the places of the records that are left out. */
  private static Iterable<Record> without(Iterable<Record> records, BitSet leftOut) {
    return () -> {
      PrimitiveIterator.OfInt index = IntStream.range(0, Integer.MAX_VALUE).iterator();
      return Iterators.transform(
          records.iterator(),
          record -> leftOut.get(index.nextInt()) ? Record.getDefaultInstance() : record);
    };
  }

  /** Some partitions have their part, so a refusal must not say that nothing was applied. */
  private CompletableFuture<Ok> checkRest(
      TopicImage topic, Iterable<Record> rest, CallContext call) {
    return schemas
        .find(topic, rest, false, call)
        .thenCompose(bad ->
            bad.isEmpty()
                ? PASSED
                : reported(
                    topic,
                    new BrokerError(
                            ErrorReason.ERROR_REASON_SCHEMA_MISMATCH,
                            "The batch was applied in part; the rest failed. "
                                + bad.get(0).error().message(),
                            errorOf(topic, bad).metadata(),
                            0,
                            null)
                        .with("outcome", "UNKNOWN")));
  }

  /** Checks a valid batch of a Kafka producer. */
  public CompletableFuture<Ok> check(
      TopicImage topic, int partition, KafkaBatch batch, int inflatedBytes, CallContext call) {
    return schemas
        .find(topic, () -> RecordIterators.of(batch), inflatedBytes <= SMALL_BYTES, call)
        .thenCompose(bad ->
            bad.isEmpty()
                ? PASSED
                : isResent(topic, partition, batch, call)
                    .thenCompose(
                        isResent -> isResent ? PASSED : reported(topic, kafkaErrorOf(bad))));
  }

  private CompletableFuture<Boolean> isResent(
      TopicImage topic, int partition, KafkaBatch batch, CallContext call) {
    return batch.producerId() < 0
        ? CompletableFuture.completedFuture(false)
        : producers
            .positions(topic, KafkaProducers.nameOf(batch.producerId()), List.of(partition), call)
            .thenApply(all ->
                KafkaProducers.hasUsedSequences(
                    batch, all.get(0).getProducerEpoch(), all.get(0).getLastSequence()));
  }

  private CompletableFuture<Ok> refuse(TopicImage topic, List<BadRecord> bad) {
    return reported(topic, errorOf(topic, bad));
  }

  private CompletableFuture<Ok> reported(TopicImage topic, BrokerError refusal) {
    log.maybeLog(topic.name(), refusal);
    meters.refused(refusal);
    return Async.refused(refusal);
  }

  private static BrokerError errorOf(TopicImage topic, List<BadRecord> bad) {
    return bad.get(0).error().with("topic", topic.name()).with(KafkaChecks.RECORDS, indexesOf(bad));
  }

  private static BrokerError kafkaErrorOf(List<BadRecord> bad) {
    String texts =
        IntStream.range(0, bad.size())
            .mapToObj(i ->
                i < EXPLAINED_MAX ? bad.get(i).error().message() : "It does not match its schema")
            .collect(joining("\n"));
    return new BrokerError(
        ErrorReason.ERROR_REASON_SCHEMA_MISMATCH,
        "One or more records have been rejected. " + bad.get(0).error().message(),
        Map.of(KafkaChecks.RECORDS, indexesOf(bad), KafkaChecks.RECORD_TEXTS, texts),
        0,
        null);
  }

  private static String indexesOf(List<BadRecord> bad) {
    return bad.stream().map(record -> String.valueOf(record.index())).collect(joining(","));
  }
}
