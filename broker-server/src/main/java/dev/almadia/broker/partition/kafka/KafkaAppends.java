// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.kafka;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.core.producer.KafkaProducers;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.core.record.ProducedBatch;
import dev.almadia.broker.partition.log.AppendConditions;
import dev.almadia.broker.partition.produce.AppendResult;
import dev.almadia.broker.partition.produce.ByteBudget;
import dev.almadia.broker.partition.produce.CheckedTopics;
import dev.almadia.broker.partition.produce.PartitionAppend;
import dev.almadia.broker.partition.produce.PartitionAppender;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.internal.v1.AppendKafkaRequest;
import dev.almadia.internal.v1.AppendKafkaResponse;
import dev.almadia.internal.v1.KafkaTransactionSender;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Appends checked Kafka batches for this broker's connections and for proxies, and issues producer
 * ids. Any thread; nothing blocks.
 */
public final class KafkaAppends {
  /**
   * A producer id is the time in milliseconds, a count of 10 bits, and 11 bits of the broker's id.
   */
  private static final int COUNT_BITS = 10;

  private static final int BROKER_BITS = 11;

  private final BrokerContext broker;
  private final PartitionAppender appender;
  private final ByteBudget budget;
  private final CheckedTopics checkedTopics;
  private final AtomicLong lastIdTick = new AtomicLong();
  private final LowestSequences lowest = new LowestSequences();

  public KafkaAppends(
      BrokerContext broker,
      PartitionAppender appender,
      ByteBudget budget,
      CheckedTopics checkedTopics) {
    this.broker = broker;
    this.appender = appender;
    this.budget = budget;
    this.checkedTopics = checkedTopics;
  }

  /** Opens the writes of one connection. The executor runs one task at a time. */
  public KafkaProduceSession newSession(Executor executor) {
    return new KafkaProduceSession(broker, this, checkedTopics, lowest, executor);
  }

  ByteBudget budget() {
    return budget;
  }

  /**
   * A new producer id. Ids rise with time, which lets a partition tell new producers from evicted
   * ones. The count starts at random, in case a restart meets a clock that was set back.
   */
  public long newProducerId() {
    long now = (broker.wallMillis() << COUNT_BITS) + broker.random(1 << COUNT_BITS);
    long tick = lastIdTick.updateAndGet(last -> Math.max(last + 1, now));
    return ((tick << BROKER_BITS) | (broker.brokerId() & ((1 << BROKER_BITS) - 1)))
        & Long.MAX_VALUE;
  }

  /** When a producer id was issued, in milliseconds since 1970. */
  static long issueTimeMs(long producerId) {
    return producerId >> (COUNT_BITS + BROKER_BITS);
  }

  static AppendConditions conditionsOf(
      List<KafkaBatch> batches,
      KafkaProducers.Order order,
      @Nullable KafkaTransactionSender sender) {
    boolean isRestarted =
        order == KafkaProducers.Order.UNKNOWN && sender != null && sender.getAdds();
    return AppendConditions.ofKafka(
        KafkaProducers.writeOf(batches, isRestarted ? KafkaProducers.Order.RESTARTED : order),
        sender);
  }

  private static KafkaProducers.Order orderOf(AppendKafkaRequest request) {
    if (request.getOldest()) {
      return KafkaProducers.Order.OLDEST;
    }
    return request.getLowest() ? KafkaProducers.Order.LOWEST : KafkaProducers.Order.UNKNOWN;
  }

  void write(PartitionAppend part) {
    appender.write(part);
  }

  /**
   * Serves a proxy's write. The proxy has read the records, so only headers and CRCs are checked.
   */
  public CompletableFuture<AppendKafkaResponse> appendHere(
      AppendKafkaRequest request, CallContext call) {
    MetadataImage.PartitionOfTopic known = broker.image().partitionOf(request.getGroupId());
    if (known == null) {
      return Async.refused(LeaderReads.noLeader(broker, request.getGroupId()));
    }
    List<KafkaBatch> batches = KafkaBatches.split(ByteSlices.of(request.getBatches()));
    for (int i = 0; i < batches.size(); i++) {
      if (!batches.get(i).hasValidCrc()
          || (i > 0 && !KafkaProducers.continues(batches.get(i - 1), batches.get(i)))) {
        return Async.refused(
            Errors.invalid("batches", "batch " + i, "must be intact and continue the one before"));
      }
    }
    ProducedBatch joined = KafkaBatches.join(batches, request.getSomeWithoutTimestamp());
    var conditions =
        conditionsOf(
            batches, orderOf(request), request.hasTransaction() ? request.getTransaction() : null);
    int bytes = request.getBatches().size();
    Object account = ByteBudget.forwardedFor(request.getPrincipal());
    if (!budget.tryTake(account, bytes)) {
      return Async.refused(Errors.throttled("produce buffer", budget.bytesMax()));
    }
    CompletableFuture<AppendResult> written = new CompletableFuture<>();
    write(
        new PartitionAppend(
            known.topic(),
            known.partition().partition(),
            joined,
            conditions,
            call.countedFor(request.getPrincipal()),
            false,
            written::complete));
    return written.thenApply(result -> {
      budget.giveBack(account, bytes);
      if (result instanceof AppendResult.Failed failed) {
        throw new BrokerException(failed.error());
      }
      return AppendKafkaResponse.newBuilder()
          .addAllResults(((AppendResult.Applied) result).forwarded())
          .build();
    });
  }
}
