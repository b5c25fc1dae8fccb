// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import com.google.protobuf.ByteString;
import dev.almadia.v1.AbortTransactionRequest;
import dev.almadia.v1.BeginTransactionRequest;
import dev.almadia.v1.BeginTransactionResponse;
import dev.almadia.v1.CommitTransactionRequest;
import dev.almadia.v1.CommitTransactionResponse;
import dev.almadia.v1.GetTransactionRequest;
import dev.almadia.v1.TransactionServiceGrpc;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Begins, commits and aborts the transactions of one client. Thread-safe. */
final class TransactionCalls {
  /** Commits in progress, each on a thread. Also the number of spare handles. */
  private static final int COMMITS_MAX = 64;

  /** A spare handle is used only in the first tenth of its timeout. */
  private static final int FRESH_PART = 10;

  /** A broker answers within 5 s, even if a partition is pending. */
  private static final Duration ATTEMPT = Duration.ofSeconds(6);

  /** These refusals of a commit also speak for earlier attempts whose answers were lost. */
  private static final Set<String> FINAL_REASONS =
      Set.of(
          "TRANSACTION_EXPIRED",
          "TRANSACTION_FENCED",
          "TRANSACTION_OVER",
          "COMMIT_STALE",
          "EXPECTED_OFFSET_MISMATCH",
          "OFFSET_OUT_OF_RANGE",
          "TOPIC_NOT_FOUND",
          "GROUP_LIMIT");

  /**
   * A begun transaction.
   *
   * @param options its options, with the epoch of its producer
   * @param begun the broker's answer; a spare has neither id nor note
   * @param origin the first handle of those that it descends from; they all have one deciding log
   */
  record Handle(TransactionOptions options, BeginTransactionResponse begun, ByteString origin) {
    ByteString bytes() {
      return begun.getTransaction();
    }
  }

  private record Spare(Handle handle, long staleNanos) {}

  private final UnaryCalls calls;
  private final Duration timeout;
  private final ProducerPool producers;
  private final SafeTracer tracer;
  private final LeaseMarks leaseMarks;
  private final Semaphore commitSlots = new Semaphore(COMMITS_MAX);
  private final ExecutorService threads =
      Executors.newCachedThreadPool(new DefaultThreadFactory("almadia-commit", true));

  /** Handles that commits returned, the oldest first. Under this object's lock. */
  private final Deque<Spare> spares = new ArrayDeque<>();

  TransactionCalls(
      UnaryCalls calls,
      Duration timeout,
      ProducerPool producers,
      SafeTracer tracer,
      LeaseMarks leaseMarks) {
    this.calls = calls;
    this.timeout = timeout;
    this.producers = producers;
    this.tracer = tracer;
    this.leaseMarks = leaseMarks;
  }

  OutputLedger output() {
    return leaseMarks.output();
  }

  long markOf(String lease) {
    return leaseMarks.markOf(lease);
  }

  /** Returns a fresh spare, or asks a broker. A takeover has epoch 0, so it matches no spare. */
  Handle begin(TransactionOptions options) {
    Handle spare = takeSpare(one -> one.options().begin().equals(options.begin()));
    if (spare != null) {
      return new Handle(options, spare.begun(), spare.origin());
    }
    BeginTransactionResponse begun = ask(options.begin());
    return new Handle(options.withEpoch(begun.getProducerEpoch()), begun, begun.getTransaction());
  }

  /** Begins a transaction with the options and the deciding log of another one. */
  Handle beginLike(Handle other) {
    Handle spare = takeSpare(one -> one.origin().equals(other.origin()));
    BeginTransactionResponse begun =
        spare != null
            ? spare.begun()
            : ask(BeginTransactionRequest.newBuilder().setLike(other.bytes()).build());
    return new Handle(other.options(), begun, other.origin());
  }

  private BeginTransactionResponse ask(BeginTransactionRequest request) {
    return calls.writeOnce(
        TransactionServiceGrpc.getBeginTransactionMethod(), request, timeout, ATTEMPT);
  }

  private synchronized @Nullable Handle takeSpare(Predicate<Handle> fits) {
    if (threads.isShutdown()) {
      throw TransactionErrors.clientClosed();
    }
    long nowNanos = System.nanoTime();
    spares.removeIf(spare -> nowNanos - spare.staleNanos() >= 0);
    for (Iterator<Spare> i = spares.iterator(); i.hasNext(); ) {
      Handle spare = i.next().handle();
      if (fits.test(spare)) {
        i.remove();
        return spare;
      }
    }
    return null;
  }

  /** Keeps the handle that a commit returned. Its timeout started after {@code sentNanos}. */
  synchronized void keepSpare(Handle committed, ByteString next, long sentNanos) {
    if (next.isEmpty()) {
      return;
    }
    if (spares.size() == COMMITS_MAX) {
      spares.removeFirst();
    }
    BeginTransactionResponse begun =
        committed.begun().toBuilder().setTransaction(next).clearTransactionId().clearNote().build();
    long freshNanos = TimeUnit.MILLISECONDS.toNanos(begun.getTimeoutMs() / FRESH_PART);
    spares.add(
        new Spare(
            new Handle(committed.options(), begun, committed.origin()), sentNanos + freshNanos));
  }

  StagingWriter writer(Handle handle) {
    return new StagingWriter(producers, handle, tracer.transaction());
  }

  String idOf(Handle handle) {
    GetTransactionRequest request =
        GetTransactionRequest.newBuilder().setTransaction(handle.bytes()).build();
    return calls
        .read(TransactionServiceGrpc.getGetTransactionMethod(), request, timeout, ATTEMPT)
        .getTransaction()
        .getTransactionId();
  }

  /** Runs a commit on another thread. Blocks while too many are in progress. */
  <T> CompletableFuture<T> inBackground(Supplier<T> commit) {
    try {
      commitSlots.acquire();
      return CompletableFuture.supplyAsync(
          () -> {
            try {
              return commit.get();
            } finally {
              commitSlots.release();
            }
          },
          threads);
    } catch (InterruptedException e) {
      return CompletableFuture.failedFuture(TransactionErrors.interrupted(Outcome.NOT_APPLIED));
    } catch (RejectedExecutionException e) {
      commitSlots.release();
      return CompletableFuture.failedFuture(TransactionErrors.clientClosed());
    }
  }

  /** Commits, repeating the request until its outcome is known or the delivery timeout is over. */
  CommitTransactionResponse commit(Handle handle, CommitTransactionRequest request) {
    long sentNanos = System.nanoTime();
    try {
      CommitTransactionResponse answer =
          calls.writeOnce(
              TransactionServiceGrpc.getCommitTransactionMethod(),
              request,
              handle.options().producer().deliveryTimeout(),
              ATTEMPT);
      keepSpare(handle, answer.getNextTransaction(), sentNanos);
      return answer;
    } catch (AlmadiaException e) {
      if (FINAL_REASONS.contains(e.reason())) {
        throw e.withOutcome(Outcome.NOT_APPLIED);
      }
      if (e.outcome() == Outcome.NOT_APPLIED) {
        abandon(handle);
        throw e;
      }
      return settle(handle, e);
    }
  }

  /** An abort either prevents a commit whose answer was lost, or reveals that it succeeded. */
  private CommitTransactionResponse settle(Handle handle, AlmadiaException doubt) {
    try {
      var unused =
          calls.writeOnce(
              TransactionServiceGrpc.getAbortTransactionMethod(),
              abortOf(handle),
              timeout,
              ATTEMPT);
    } catch (AlmadiaException e) {
      if ("committed".equals(e.metadata().get("state"))) {
        return CommitTransactionResponse.getDefaultInstance();
      }
      doubt.addSuppressed(e);
      throw doubt;
    }
    throw doubt.withOutcome(Outcome.NOT_APPLIED);
  }

  /** Tries once to abort, without waiting. If that fails, the deadline frees the staged records. */
  void abandon(Handle handle) {
    var unused = abort(handle);
  }

  /** Tries once to abort. The future tells whether a broker confirmed it, and never fails. */
  CompletableFuture<Boolean> abort(Handle handle) {
    return calls
        .once(TransactionServiceGrpc.getAbortTransactionMethod(), abortOf(handle), timeout)
        .handle((answer, error) -> error == null);
  }

  private static AbortTransactionRequest abortOf(Handle handle) {
    return AbortTransactionRequest.newBuilder().setTransaction(handle.bytes()).build();
  }

  /** Fails the commits in progress, and closes the producers. */
  void close() {
    producers.close();
    threads.shutdownNow();
  }
}
