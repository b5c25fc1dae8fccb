// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.bench;

import dev.almadia.client.Transaction;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Divides one stream's load into transactions, and commits them in the background. One thread. */
final class TransactionLoad implements AutoCloseable {
  /** Receives the result of each transaction, on any thread. */
  interface Results {
    /** A transaction has ended. Its first record was due at {@code dueNanos}. */
    void ended(long records, long dueNanos, @Nullable Throwable error);
  }

  private final Supplier<Transaction> begin;
  private final LoadTransactionOptions options;
  private final Results results;
  private final List<CompletableFuture<?>> commits = new ArrayList<>();
  private @Nullable Transaction open;
  private @Nullable Transaction previous;
  private long records;
  private long firstDueNanos;

  TransactionLoad(Supplier<Transaction> begin, LoadTransactionOptions options, Results results) {
    this.begin = begin;
    this.options = options;
    this.results = results;
  }

  /** Sends so many records in the open transaction, and commits it if it is due. */
  void send(int count, long dueNanos, Consumer<Transaction> step) {
    if (open == null) {
      open = previous == null ? begin.get() : previous.next();
      records = 0;
      firstDueNanos = dueNanos;
    }
    step.accept(open);
    records += count;
    if (options.isDue(records, dueNanos - firstDueNanos)) {
      commit(open);
    }
  }

  private void commit(Transaction transaction) {
    long count = records;
    long dueNanos = firstDueNanos;
    commits.removeIf(CompletableFuture::isDone);
    commits.add(
        transaction
            .commitAsync()
            .handle((answer, error) -> {
              results.ended(count, dueNanos, error == null ? null : error.getCause());
              return count;
            }));
    previous = transaction;
    open = null;
  }

  /** Commits the rest, and waits for all commits. */
  @Override
  public void close() {
    if (open != null) {
      commit(open);
    }
    commits.forEach(CompletableFuture::join);
  }
}
