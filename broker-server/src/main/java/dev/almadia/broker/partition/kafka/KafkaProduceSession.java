// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.kafka;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.record.KafkaChecks;
import dev.almadia.broker.partition.core.transaction.TransactionErrors;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.codec.kafka.KafkaBatchCheck;
import dev.almadia.codec.kafka.KafkaCompression;
import dev.almadia.internal.v1.KafkaTransactionSender;
import dev.almadia.v1.PartitionResult;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The writes of one Kafka connection. Runs on the connection's executor only. The port bounds the
 * requests and bytes in flight.
 *
 * <p>Batches are checked one at a time in arrival order, compressed ones on the read pool. Each
 * then enters its partition's {@link KafkaLane}.
 */
public final class KafkaProduceSession {
  private static final Logger LOG = LoggerFactory.getLogger(KafkaProduceSession.class);
  private static final long POOL_PAUSE_MS = 10;

  /**
   * The transactional id of a request.
   *
   * @param adds whether a batch adds its partition to the transaction (KIP-890)
   */
  public record Transactional(String name, boolean adds) {
    /** A request without one. */
    public static final Transactional NONE = new Transactional("", false);
  }

  /** A batch and its future answer. */
  record Request(
      TopicImage topic,
      int partition,
      KafkaBatch batch,
      Transactional transactional,
      CallContext call,
      CompletableFuture<Decision<PartitionResult>> answer) {
    long raftGroupId() {
      return topic.partitions().get(partition).raftGroupId();
    }

    /** Null unless the batch is transactional. */
    @Nullable KafkaTransactionSender sender() {
      return batch.isTransactional()
          ? KafkaTransactionSender.newBuilder()
              .setName(transactional.name())
              .setProducerId(batch.producerId())
              .setEpoch(batch.producerEpoch())
              .setAdds(transactional.adds())
              .build()
          : null;
    }
  }

  private final BrokerContext broker;
  private final KafkaAppends appends;
  private final Executor executor;
  private final KafkaRestarts restarts = new KafkaRestarts();

  /** The first one is on the read pool, if there is any. */
  private final Deque<Request> unchecked = new ArrayDeque<>();

  /** By Raft group; only lanes with work. */
  private final Map<Long, KafkaLane> lanes = new HashMap<>();

  KafkaProduceSession(BrokerContext broker, KafkaAppends appends, Executor executor) {
    this.broker = broker;
    this.appends = appends;
    this.executor = executor;
  }

  /**
   * Appends a batch after the connection's earlier ones for this partition.
   *
   * @param batch unchecked bytes, which the session may change
   * @return completes on the executor, when the batch is as durable as the topic demands or was
   *     refused
   */
  public CompletableFuture<Decision<PartitionResult>> append(
      TopicImage topic,
      int partition,
      KafkaBatch batch,
      Transactional transactional,
      CallContext call) {
    // A producer with acks=0 may disconnect at once, which must not cancel its writes.
    Request request =
        new Request(
            topic,
            partition,
            batch,
            transactional,
            call.in(call.context().fork()),
            new CompletableFuture<>());
    long startNanos = broker.nanoTime();
    unchecked.add(request);
    if (unchecked.size() == 1) {
      checkNext();
    }
    return request
        .answer()
        .thenApply(
            answer -> {
              if (!answer.isRefused()) {
                broker.measurements().latencies().produce().record(broker.nanoTime() - startNanos);
              }
              return answer;
            });
  }

  private void checkNext() {
    while (!unchecked.isEmpty()) {
      Request next = unchecked.element();
      if (next.batch().compression() != KafkaCompression.NONE) {
        checkOnReadPool(next);
        return;
      }
      checked(check(next));
    }
  }

  private void checkOnReadPool(Request request) {
    Runnable task =
        () -> {
          Decision<KafkaBatchCheck.Valid> result = check(request);
          execute(
              () -> {
                checked(result);
                checkNext();
              });
        };
    if (!broker.readPool().maybeRun(task)) {
      Async.schedule(broker, () -> checkOnReadPool(request), POOL_PAUSE_MS);
    }
  }

  /** Any thread may call it. */
  private Decision<KafkaBatchCheck.Valid> check(Request request) {
    try {
      return KafkaChecks.check(request.batch(), request.topic(), broker.wallMillis())
          .then(
              valid ->
                  request.batch().isTransactional() && request.transactional().name().isEmpty()
                      ? Decision.refuse(
                          TransactionErrors.kafka(
                              "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
                              "A transactional batch needs a transactional id that the caller may use"))
                      : Decision.accept(valid));
    } catch (RuntimeException e) {
      return Decision.refuse(Async.errorOf(e));
    }
  }

  /**
   * The request leaves the queue last, because its answer may make the port append the next one.
   */
  private void checked(Decision<KafkaBatchCheck.Valid> result) {
    Request request = unchecked.element();
    if (result.isRefused()) {
      request.answer().complete(Decision.refuse(result.error()));
    } else {
      lanes
          .computeIfAbsent(
              request.raftGroupId(),
              raftGroupId ->
                  new KafkaLane(
                      appends::write, this::execute, restarts, () -> lanes.remove(raftGroupId)))
          .add(request, result.value());
    }
    unchecked.remove();
  }

  /** Any thread may call it. */
  private void execute(Runnable step) {
    try {
      executor.execute(step);
    } catch (RejectedExecutionException e) {
      LOG.debug("the Kafka port has closed", e);
    }
  }
}
