// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The future of a record or a prepared batch. It tells {@link FailedRecords} whether the program
 * waits for it, or has a callback for its failure. So do the futures that are derived from it, as
 * by {@code thenApply}. Thread-safe.
 */
final class SendFuture<T> extends CompletableFuture<T> {
  /** The future that {@code send} returned. Only that one uses the fields below. */
  private final SendFuture<?> origin;

  /** Null in a transaction. It is set under the producer's lock, before the record can end. */
  OutputLedger.@Nullable Run run;

  // All below: under this object's lock.
  private FailedRecords.@Nullable Group failure;
  private boolean isAwaited;
  private boolean hasCallback;

  SendFuture() {
    this.origin = this;
  }

  private SendFuture(SendFuture<?> origin) {
    this.origin = origin;
  }

  /** Fails the record. The ledger counts that even if the program has cancelled the future. */
  void fail(AlmadiaException error) {
    countFailure(error);
    completeExceptionally(error);
  }

  /** Tells only the ledger of a failure. */
  synchronized void countFailure(AlmadiaException error) {
    if (run != null && failure == null) {
      failure = run.failures().add(run, error, !isAwaited, isUnseen());
    }
  }

  /** Attaches a callback of the client itself, which does not make a failure seen. */
  void observe(BiConsumer<? super T, ? super Throwable> action) {
    var unused = super.whenComplete(action);
  }

  private boolean isUnseen() {
    return !isAwaited && !hasCallback;
  }

  /** A wait counts from its start, because a commit may be judged before the thread wakes. */
  private synchronized void setAwaited(boolean now) {
    boolean wasBlocking = !isAwaited;
    boolean wasUnseen = isUnseen();
    isAwaited = now;
    recount(wasBlocking, wasUnseen);
  }

  /** A wait that ends before the record does has seen nothing. */
  private void endWait() {
    setAwaited(isDone());
  }

  /** The program hears of a failure, but the input of the record must still come again. */
  synchronized void noteCallback() {
    boolean wasUnseen = isUnseen();
    hasCallback = true;
    recount(!isAwaited, wasUnseen);
  }

  /** The program waits for the record by another call, and so decides what its failure means. */
  void noteWait() {
    origin.setAwaited(true);
  }

  /** The JDK cancels its timer in a callback, which is none of the program. */
  private synchronized void withoutCallback(Runnable step) {
    boolean hadCallback = hasCallback;
    step.run();
    boolean wasUnseen = isUnseen();
    hasCallback = hadCallback;
    recount(!isAwaited, wasUnseen);
  }

  private void recount(boolean wasBlocking, boolean wasUnseen) {
    if (failure != null) {
      failure.adjust(
          Boolean.compare(!isAwaited, wasBlocking), Boolean.compare(isUnseen(), wasUnseen));
    }
  }

  @Override
  public <U> CompletableFuture<U> newIncompleteFuture() {
    return new SendFuture<>(origin);
  }

  @Override
  public T join() {
    origin.setAwaited(true);
    try {
      return super.join();
    } finally {
      origin.endWait();
    }
  }

  @Override
  public T get() throws InterruptedException, ExecutionException {
    origin.setAwaited(true);
    try {
      return super.get();
    } finally {
      origin.endWait();
    }
  }

  @Override
  public T get(long timeout, TimeUnit unit)
      throws InterruptedException, ExecutionException, TimeoutException {
    origin.setAwaited(true);
    try {
      return super.get(timeout, unit);
    } finally {
      origin.endWait();
    }
  }

  @Override
  public T getNow(T valueIfAbsent) {
    origin.setAwaited(true);
    try {
      return super.getNow(valueIfAbsent);
    } finally {
      origin.endWait();
    }
  }

  @Override
  @SuppressWarnings("FutureReturnValueIgnored") // It returns this future.
  public CompletableFuture<T> orTimeout(long timeout, TimeUnit unit) {
    origin.withoutCallback(() -> super.orTimeout(timeout, unit));
    return this;
  }

  @Override
  @SuppressWarnings("FutureReturnValueIgnored") // It returns this future.
  public CompletableFuture<T> completeOnTimeout(T value, long timeout, TimeUnit unit) {
    origin.withoutCallback(() -> super.completeOnTimeout(value, timeout, unit));
    return this;
  }

  @Override
  public CompletableFuture<T> whenComplete(BiConsumer<? super T, ? super Throwable> action) {
    origin.noteCallback();
    return super.whenComplete(action);
  }

  @Override
  public CompletableFuture<T> whenCompleteAsync(BiConsumer<? super T, ? super Throwable> action) {
    origin.noteCallback();
    return super.whenCompleteAsync(action);
  }

  @Override
  public CompletableFuture<T> whenCompleteAsync(
      BiConsumer<? super T, ? super Throwable> action, Executor executor) {
    origin.noteCallback();
    return super.whenCompleteAsync(action, executor);
  }

  @Override
  public <U> CompletableFuture<U> handle(BiFunction<? super T, Throwable, ? extends U> action) {
    origin.noteCallback();
    return super.handle(action);
  }

  @Override
  public <U> CompletableFuture<U> handleAsync(
      BiFunction<? super T, Throwable, ? extends U> action) {
    origin.noteCallback();
    return super.handleAsync(action);
  }

  @Override
  public <U> CompletableFuture<U> handleAsync(
      BiFunction<? super T, Throwable, ? extends U> action, Executor executor) {
    origin.noteCallback();
    return super.handleAsync(action, executor);
  }

  @Override
  public CompletableFuture<T> exceptionally(Function<Throwable, ? extends T> action) {
    origin.noteCallback();
    return super.exceptionally(action);
  }

  @Override
  public CompletableFuture<T> exceptionallyAsync(Function<Throwable, ? extends T> action) {
    origin.noteCallback();
    return super.exceptionallyAsync(action);
  }

  @Override
  public CompletableFuture<T> exceptionallyAsync(
      Function<Throwable, ? extends T> action, Executor executor) {
    origin.noteCallback();
    return super.exceptionallyAsync(action, executor);
  }

  @Override
  public CompletableFuture<T> exceptionallyCompose(
      Function<Throwable, ? extends CompletionStage<T>> action) {
    origin.noteCallback();
    return super.exceptionallyCompose(action);
  }

  @Override
  public CompletableFuture<T> exceptionallyComposeAsync(
      Function<Throwable, ? extends CompletionStage<T>> action) {
    origin.noteCallback();
    return super.exceptionallyComposeAsync(action);
  }

  @Override
  public CompletableFuture<T> exceptionallyComposeAsync(
      Function<Throwable, ? extends CompletionStage<T>> action, Executor executor) {
    origin.noteCallback();
    return super.exceptionallyComposeAsync(action, executor);
  }
}
