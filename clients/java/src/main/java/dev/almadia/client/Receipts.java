// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import com.google.protobuf.ByteString;
import dev.almadia.v1.ProduceStreamAck;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Collects the receipts of one transaction. Thread-safe; it calls nothing under its lock.
 *
 * <p>A producer adds one acknowledgement for each batch, however often it sent the batch. It does
 * so under its own lock, so each partition's receipts have the order of sending.
 */
final class Receipts {
  /** The most that a commit may name. */
  private static final int RECEIPTS_MAX = 10_000;

  private final ByteString handle;
  private final List<ByteString> receipts = new ArrayList<>();
  private long stagedRecords;

  /** The count that {@link #await} waits for. */
  private long awaitedRecords = Long.MAX_VALUE;

  // Written under the lock; each send reads it without.
  private volatile @Nullable AlmadiaException failure;

  Receipts(ByteString handle) {
    this.handle = handle;
  }

  ByteString handle() {
    return handle;
  }

  /** Why the transaction cannot commit; null if it can. */
  @Nullable AlmadiaException failure() {
    return failure;
  }

  /** Adds the acknowledgement of a batch with so many records. */
  synchronized void add(int records, ProduceStreamAck ack) {
    if (receipts.size() + ack.getResultsCount() > RECEIPTS_MAX) {
      fail(TransactionErrors.tooManyBatches(RECEIPTS_MAX));
      return;
    }
    ack.getResultsList().forEach(result -> receipts.add(result.getReceipt()));
    stagedRecords += records;
    if (stagedRecords >= awaitedRecords) {
      notifyAll();
    }
  }

  /** Keeps the first failure. No commit follows, so even a lost answer is NOT_APPLIED. */
  synchronized void fail(AlmadiaException error) {
    if (failure == null) {
      failure = error.withOutcome(Outcome.NOT_APPLIED);
      notifyAll();
    }
  }

  /** Throws the failure, if there is one. */
  void check() {
    AlmadiaException failed = failure;
    if (failed != null) {
      throw failed.withOutcome(Outcome.NOT_APPLIED);
    }
  }

  /** Waits until so many records are staged. The producers' timeouts bound the wait. */
  synchronized List<ByteString> await(long records) {
    awaitedRecords = records;
    try {
      while (failure == null && stagedRecords < records) {
        wait();
      }
    } catch (InterruptedException e) {
      throw TransactionErrors.interrupted(Outcome.NOT_APPLIED);
    }
    check();
    return List.copyOf(receipts);
  }
}
