// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.SharedBarrier;
import dev.almadia.broker.schema.core.CatchUp;
import dev.almadia.broker.schema.core.LogState;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.internal.v1.AwaitSchemaLogRequest;
import dev.almadia.internal.v1.ReadSchemaLogRequest;
import dev.almadia.internal.v1.ReadSchemaLogResponse;
import dev.almadia.internal.v1.SchemaLogPosition;
import dev.almadia.v1.ErrorReason;
import io.grpc.Context;
import io.grpc.Deadline;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows {@code .schemas} into memory. Any thread; nothing blocks.
 *
 * <p>A round reads from the known state to the end. Callers share the rounds through a {@link
 * SharedBarrier}. Between rounds, a long poll at the leader tells when the log has moved.
 */
final class SchemaFollower {
  private static final Logger LOG = LoggerFactory.getLogger(SchemaFollower.class);

  /** A little longer than the search for a leader, whose error says more. */
  private static final long WAIT_MS = 6_000;

  /** Subtracted from the call's deadline, so that the refusal still arrives in time. */
  private static final long MARGIN_MS = 100;

  /** Each waiting call holds its request in memory. */
  private static final int WAITERS_MAX = 10_000;

  private static final long PAUSE_MS = 250;

  private final BrokerContext broker;
  private final SchemaPartition partition;
  private final SharedBarrier<Decision<LogState>> rounds;
  private final AtomicBoolean isWatching = new AtomicBoolean();

  // Written under this object's lock, and read without it for each checked record.
  private volatile @Nullable LogState state;
  private volatile boolean isClosed;

  // Both under this object's lock.
  private int seenMaxId;
  private @Nullable Unreadable unreadable;

  /** A log that this version cannot read. */
  private record Unreadable(long raftGroupId, BrokerError error) {}

  SchemaFollower(BrokerContext broker, SchemaPartition partition) {
    this.broker = broker;
    this.partition = partition;
    this.rounds =
        new SharedBarrier<>(
            this::startRound,
            WAITERS_MAX,
            Decision.refuse(Errors.throttled("queue of the schema registry", WAITERS_MAX)),
            Decision.refuse(behind()));
  }

  /** Null while the log is read from its start, and if it cannot be read. */
  @Nullable LogState known() {
    LogState known = state;
    return known == null && SchemaPartition.raftGroupOf(broker.image()) == 0
        ? LogState.NO_TOPIC
        : known;
  }

  /** The highest id of all states since the broker's start, also of lost ones. */
  synchronized int seenMaxId() {
    return seenMaxId;
  }

  /** Takes a state unless a later one is known, and returns the later of both. */
  synchronized LogState advance(LogState reached) {
    LogState known = state;
    if (known != null && LogState.BY_AGE.compare(known.position(), reached.position()) >= 0) {
      return known;
    }
    setState(reached);
    seenMaxId = Math.max(seenMaxId, reached.registry().totals().maxId());
    return reached;
  }

  /** Counts a state whole, also above the bound. */
  private synchronized void setState(@Nullable LogState next) {
    Map<String, Long> growth = new HashMap<>(bytesByOwner(next));
    bytesByOwner(state).forEach((owner, bytes) -> growth.merge(owner, -bytes, Long::sum));
    growth.forEach(broker.memory().of(Bound.SCHEMAS)::add);
    state = next;
  }

  private static Map<String, Long> bytesByOwner(@Nullable LogState state) {
    return state == null ? Map.of() : state.registry().bytesByOwner();
  }

  /** As {@link SchemaLog#current}. */
  CompletableFuture<LogState> current(@Nullable Deadline deadline) {
    long leftMs = deadline == null ? 2 * WAIT_MS : deadline.timeRemaining(TimeUnit.MILLISECONDS);
    long waitMs = Math.min(WAIT_MS, Math.max(leftMs - MARGIN_MS, leftMs / 2));
    return Async.within(broker, rounds.await(), waitMs, Decision.refuse(behind()))
        .thenApply(Decision::value);
  }

  private BrokerError behind() {
    return BrokerError.of(
            ErrorReason.ERROR_REASON_NO_LEADER,
            "Broker "
                + broker.brokerId()
                + " has not caught up with the leader of topic '.schemas'; retry, or use another"
                + " broker. 'almadia cluster health' shows whether it has a leader",
            "topic",
            TopicNames.SCHEMAS,
            "partition",
            0)
        .retryAfter(Errors.RETRY_AFTER_MS);
  }

  /** The round belongs to no call. It may end on a shard's thread, where callers must not go on. */
  private CompletableFuture<Decision<LogState>> startRound() {
    Executor timer = Async.timer(broker);
    return Async.decided(Async.startOn(timer, this::round))
        .thenApplyAsync(outcome -> outcome, timer);
  }

  private CompletableFuture<LogState> round() {
    return broker
        .imageWith(image -> SchemaPartition.raftGroupOf(image) != 0, null)
        .thenCompose(image -> {
          long raftGroupId = SchemaPartition.raftGroupOf(image);
          if (raftGroupId == 0) {
            return CompletableFuture.completedFuture(advance(LogState.NO_TOPIC));
          }
          Round round = new Round(raftGroupId);
          round.read();
          return round.done;
        });
  }

  /** Two whole states would not fit into a small heap, so the old one goes first. */
  private synchronized LogState startOver(long raftGroupId) {
    LogState known = state;
    if (known != null && known.hasTopic()) {
      LOG.info("the schema registry is read again from its start");
    }
    // The state without a topic is only stale.
    setState(known != null && !known.hasTopic() ? known : null);
    return LogState.start(raftGroupId);
  }

  private synchronized LogState startOf(long raftGroupId) {
    if (unreadable != null && unreadable.raftGroupId() == raftGroupId) {
      throw new BrokerException(unreadable.error());
    }
    LogState known = state;
    return known != null && known.position().getGroupId() == raftGroupId
        ? known
        : startOver(raftGroupId);
  }

  private synchronized BrokerException giveUp(long raftGroupId, IllegalArgumentException cause) {
    BrokerError error =
        BrokerError.of(
            ErrorReason.ERROR_REASON_DATA_CORRUPTION,
            "Broker "
                + broker.brokerId()
                + " cannot serve the schema registry: "
                + cause.getMessage()
                + ". If a newer version wrote it, install the version that the other brokers run",
            "topic",
            TopicNames.SCHEMAS,
            "partition",
            0,
            "broker_id",
            broker.brokerId());
    LOG.error("{}", error.message());
    unreadable = new Unreadable(raftGroupId, error);
    setState(null);
    return new BrokerException(error);
  }

  /** One read to the end. Its steps follow each other. */
  private final class Round {
    private final CompletableFuture<LogState> done = new CompletableFuture<>();
    private final long raftGroupId;
    private CatchUp catchUp;

    Round(long raftGroupId) {
      this.raftGroupId = raftGroupId;
      this.catchUp = new CatchUp(startOf(raftGroupId));
    }

    void read() {
      SchemaLogPosition from = catchUp.state().position();
      Async.whenDone(
          partition
              .read(ReadSchemaLogRequest.newBuilder().setFrom(from).build(), Hop.PROXY)
              .thenCompose(page -> broker.readPool().supply(() -> take(page))),
          step -> {
            if (step == CatchUp.Step.DONE) {
              done.complete(advance(catchUp.state()));
              return;
            }
            if (step == CatchUp.Step.START_OVER) {
              catchUp = new CatchUp(startOver(raftGroupId));
            }
            Async.schedule(broker, this::read, 0);
          },
          error -> done.completeExceptionally(new BrokerException(error)));
    }

    private CatchUp.Step take(ReadSchemaLogResponse page) {
      try {
        return catchUp.take(page);
      } catch (IllegalArgumentException e) {
        throw giveUp(raftGroupId, e);
      }
    }
  }

  /** Follows the topic from now on, until the broker ends. Later calls do nothing. */
  void startWatching() {
    if (isWatching.compareAndSet(false, true)) {
      Async.schedule(broker, () -> watch(true), 0);
    }
  }

  private void watch(boolean hasMoved) {
    if (isClosed || broker.isStopping()) {
      return;
    }
    LogState known = state;
    boolean isBehind =
        hasMoved
            || known == null
            || known.position().getGroupId() != SchemaPartition.raftGroupOf(broker.image());
    CompletableFuture<Boolean> moved =
        isBehind || known == null
            ? current(null).thenApply(reached -> false)
            : awaitMove(known.position());
    Async.whenDone(
        moved,
        (again, thrown) -> {
          // A leader that shuts down ends each wait at once.
          boolean pauses = again == null || (!isBehind && !again);
          Async.schedule(broker, () -> watch(again != null && again), pauses ? PAUSE_MS : 0);
        });
  }

  private CompletableFuture<Boolean> awaitMove(SchemaLogPosition known) {
    return partition
        .await(AwaitSchemaLogRequest.newBuilder().setKnown(known).build(), Hop.PROXY, Context.ROOT)
        .thenApply(answer -> answer.getMoved());
  }

  void close() {
    isClosed = true;
  }
}
