// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.transaction;

import com.google.common.collect.Lists;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderDuties;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.DecideRequest;
import dev.almadia.internal.v1.Inquiry;
import dev.almadia.internal.v1.TransactionStatus;
import dev.almadia.raft.shard.GroupView;
import io.grpc.Context;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the transactions that stay open in the participants led here, and asks their deciding logs
 * about them. Its {@link Kind} acts on the answers. Turns run on the timer thread.
 *
 * <p>Most transactions end within a turn, so a sweep asks only about those that the last one saw
 * too. Each participant has one sweep at a time, so a log without a leader delays no other
 * participant. The next turn repeats a sweep that fails.
 *
 * @param <T> a transaction, as a participant knows it
 */
final class TransactionSweeper<T> implements LeaderDuties.Owner<LeaderDuties.Duty>, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TransactionSweeper.class);

  /**
   * The rules for one kind of transactions. Any thread; nothing blocks.
   *
   * @param <T> a transaction, as a participant knows it
   */
  interface Kind<T> {
    long intervalMs();

    /** The most transactions in one question. */
    int askedMax();

    /** Whether a transaction may be open. Each turn asks, so this must be cheap. */
    boolean hasOpen(long participant);

    /** The open transactions; linearizable. */
    CompletableFuture<List<T>> readOpen(long participant);

    String idOf(T transaction);

    /** Whether the deciding log shall abort a transaction that has been seen for so long. */
    default boolean isOverdue(T transaction, long ageMs) {
      return false;
    }

    /** Ends those that are over. The statuses are in the order of the transactions. */
    CompletableFuture<?> endIfOver(
        long participant, List<T> asked, List<TransactionStatus> statuses);

    /** Starts what is due in a participant without open transactions; null if nothing is. */
    default @Nullable CompletableFuture<?> cleanUp(long participant) {
      return null;
    }
  }

  private final BrokerContext broker;
  private final DecisionCalls calls;
  private final Kind<T> kind;
  private final LeaderDuties<LeaderDuties.Duty> duties;

  /** The participants in which their last turn found open transactions. Scrapes read it. */
  private final Map<Long, Participant> withOpen = new ConcurrentHashMap<>();

  TransactionSweeper(BrokerContext broker, DecisionCalls calls, Kind<T> kind) {
    this.broker = broker;
    this.calls = calls;
    this.kind = kind;
    this.duties = new LeaderDuties<>(broker, broker.timers(), this);
  }

  void start() {
    duties.start();
  }

  @Override
  public void close() {
    duties.close();
  }

  @Override
  public long intervalMs() {
    return kind.intervalMs();
  }

  @Override
  public LeaderDuties.Duty open(GroupView view) {
    return new Participant(view.groupId());
  }

  /** For how long the sweeps have seen the oldest open transaction. Any thread. */
  double oldestSeconds() {
    long nowNanos = broker.nanoTime();
    return (double)
        withOpen.values().stream()
            .flatMap(participant -> participant.seenNanos.values().stream())
            .mapToLong(nanos -> TimeUnit.NANOSECONDS.toSeconds(nowNanos - nanos))
            .max()
            .orElse(0);
  }

  /** Sweeps one participant in one term. */
  private final class Participant implements LeaderDuties.Duty {
    private final long raftGroupId;
    private @Nullable CompletableFuture<?> running;

    /** When a sweep first saw each open transaction, by the monotonic clock. */
    // Replaced on the thread that ends a sweep's read; read by scrapes.
    private volatile Map<String, Long> seenNanos = Map.of();

    Participant(long raftGroupId) {
      this.raftGroupId = raftGroupId;
    }

    @Override
    public void turn(GroupView view) {
      boolean hasOpen = kind.hasOpen(raftGroupId);
      if (hasOpen) {
        withOpen.put(raftGroupId, this);
      } else {
        forget();
      }
      if (running != null && !running.isDone()) {
        return;
      }
      running =
          hasOpen ? kind.readOpen(raftGroupId).thenCompose(this::sweep) : kind.cleanUp(raftGroupId);
      if (running != null) {
        Async.whenDone(
            running,
            done -> {},
            error -> LOG.debug("The sweep of Raft group {} failed: {}", raftGroupId, error));
      }
    }

    @Override
    public boolean hasWork() {
      return withOpen.containsKey(raftGroupId);
    }

    @Override
    public void close() {
      forget();
    }

    private void forget() {
      withOpen.remove(raftGroupId);
      seenNanos = Map.of();
    }

    private CompletableFuture<List<Ok>> sweep(List<T> open) {
      long nowNanos = broker.nanoTime();
      Map<String, Long> before = seenNanos;
      Map<String, Long> seen = new HashMap<>();
      Map<Long, List<T>> byLog = new TreeMap<>();
      for (T transaction : open) {
        String id = kind.idOf(transaction);
        seen.put(id, before.getOrDefault(id, nowNanos));
        if (before.containsKey(id)) {
          byLog
              .computeIfAbsent(TransactionId.of(id).log(), _ -> new ArrayList<>())
              .add(transaction);
        }
      }
      seenNanos = seen;
      List<CompletableFuture<Ok>> questions = new ArrayList<>();
      byLog.forEach((log, its) -> {
        for (List<T> asked : Lists.partition(its, kind.askedMax())) {
          questions.add(ask(log, asked, inquiryOf(asked, seen, nowNanos)));
        }
      });
      return Async.all(questions);
    }

    private Inquiry inquiryOf(List<T> asked, Map<String, Long> seen, long nowNanos) {
      Inquiry.Builder inquiry = Inquiry.newBuilder();
      for (T transaction : asked) {
        String id = kind.idOf(transaction);
        inquiry.addIds(id);
        long ageMs = TimeUnit.NANOSECONDS.toMillis(nowNanos - seen.getOrDefault(id, nowNanos));
        if (kind.isOverdue(transaction, ageMs)) {
          inquiry.addOverdueIds(id);
        }
      }
      return inquiry.build();
    }

    private CompletableFuture<Ok> ask(long log, List<T> asked, Inquiry inquiry) {
      return calls
          .decide(
              DecideRequest.newBuilder().setLog(log).setInquiry(inquiry).build(),
              CallContext.detached(Caller.SYSTEM, Context.ROOT))
          .thenCompose(answer ->
              kind.endIfOver(raftGroupId, asked, answer.getStatusesList())
                  .thenApply(ended -> Ok.OK));
    }
  }
}
