// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.kafka;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.record.KafkaChecks;
import dev.almadia.broker.partition.core.transaction.TransactionErrors;
import dev.almadia.broker.partition.produce.ByteBudget;
import dev.almadia.broker.partition.produce.CheckedTopics;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.internal.v1.KafkaTransactionSender;
import dev.almadia.v1.PartitionResult;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The writes of one Kafka connection. Runs on the connection's executor only. The port bounds the
 * requests and bytes in flight.
 *
 * <p>Batches are checked one at a time in arrival order. Those that are compressed, or that their
 * topic compresses, are checked on the read pool. Each then enters its partition's {@link
 * KafkaLane}.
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
  private final CheckedTopics checkedTopics;
  private final Executor executor;
  private final KafkaRestarts restarts;
  private final LowestSequences lowest;

  /** The first one is on the read pool or waits for the registry, if there is any. */
  private final Deque<Request> unchecked = new ArrayDeque<>();

  /** By Raft group; only lanes with work. */
  private final Map<Long, KafkaLane> lanes = new HashMap<>();

  KafkaProduceSession(
      BrokerContext broker,
      KafkaAppends appends,
      CheckedTopics checkedTopics,
      LowestSequences lowest,
      Executor executor) {
    this.lowest = lowest;
    this.restarts = new KafkaRestarts(lowest);
    this.broker = broker;
    this.appends = appends;
    this.checkedTopics = checkedTopics;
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
    lowest.arrived(request);
    unchecked.add(request);
    if (unchecked.size() == 1) {
      checkNext();
    }
    return request
        .answer()
        .thenApply(answer -> {
          if (!answer.isRefused()) {
            broker.measurements().latencies().produce().record(broker.nanoTime() - startNanos);
          }
          return answer;
        });
  }

  private void checkNext() {
    while (!unchecked.isEmpty()) {
      Request next = unchecked.element();
      if (KafkaChecks.isSlow(next.batch(), next.topic())) {
        checkOnReadPool(next, false);
        return;
      }
      if (!maybeFinishCheck(check(next))) {
        return;
      }
    }
  }

  private void checkOnReadPool(Request request, boolean hasRoom) {
    Runnable task =
        () -> {
          Decision<KafkaChecks.Accepted> result = check(request);
          if (!hasRoom && !result.isRefused() && !maybeTakeRoom(request, result.value().batch())) {
            return;
          }
          execute(() -> {
            if (maybeFinishCheck(result)) {
              checkNext();
            }
          });
        };
    if (!broker.readPool().of(request.call().caller()).maybeRun(task)) {
      Async.schedule(broker, () -> checkOnReadPool(request, hasRoom), POOL_PAUSE_MS);
    }
  }

  /**
   * The port counts a batch as it was sent. If the topic's codec has made it larger, the difference
   * is held in the budget of writes until the answer. Without room there, the caller drops the
   * larger batch, and the check is repeated when the room is taken. Any thread may call it.
   */
  private boolean maybeTakeRoom(Request request, KafkaBatch stored) {
    int bytes = stored.sizeBytes() - request.batch().sizeBytes();
    if (bytes <= 0) {
      return true;
    }
    ByteBudget budget = appends.budget();
    Object account = ByteBudget.accountKey(request.call());
    Async.whenDone(request.answer(), (answer, thrown) -> budget.giveBack(account, bytes));
    if (budget.tryTake(account, bytes)) {
      return true;
    }
    budget.take(account, bytes, () -> execute(() -> checkOnReadPool(request, true)));
    return false;
  }

  /** Any thread may call it. */
  private Decision<KafkaChecks.Accepted> check(Request request) {
    try {
      return KafkaChecks.check(request.batch(), request.topic(), broker.wallMillis())
          .then(valid ->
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

  /** Goes on with the topic's schemas. If that check must wait, it continues the queue later. */
  private boolean maybeFinishCheck(Decision<KafkaChecks.Accepted> result) {
    Request request = unchecked.element();
    if (result.isRefused() || !CheckedTopics.applies(request.topic(), request.call())) {
      checked(result);
      return true;
    }
    CompletableFuture<Decision<Ok>> verdict =
        Async.decided(
            checkedTopics.check(
                request.topic(),
                request.partition(),
                request.batch(),
                result.value().facts().inflatedBytes(),
                request.call()));
    Runnable finish = () -> schemasChecked(verdict.join().then(ok -> result));
    if (verdict.isDone()) {
      finish.run();
      return true;
    }
    Async.whenDone(
        verdict,
        (decision, thrown) ->
            execute(() -> {
              finish.run();
              checkNext();
            }));
    return false;
  }

  /**
   * If the client will resend the batch, the later ones of its partition fail too, so that they
   * stay behind it.
   */
  private void schemasChecked(Decision<KafkaChecks.Accepted> result) {
    if (result.isRefused() && Retryable.isForRepeatable(result.error())) {
      Request first = unchecked.remove();
      Predicate<Request> isBehind = other -> other.raftGroupId() == first.raftGroupId();
      List<Request> behind = unchecked.stream().filter(isBehind).toList();
      unchecked.removeIf(isBehind);
      unchecked.addFirst(first);
      restarts.seen(first);
      behind.forEach(restarts::seen);
      behind.forEach(other -> other.answer().complete(Decision.refuse(result.error())));
    }
    checked(result);
  }

  /**
   * The request leaves the queue last, because its answer may make the port append the next one.
   */
  private void checked(Decision<KafkaChecks.Accepted> result) {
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
