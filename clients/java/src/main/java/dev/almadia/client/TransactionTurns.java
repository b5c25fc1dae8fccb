// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;

/**
 * Passes records to an {@link ExactlyOnceHandler}. Each turn is one transaction. The handler's
 * thread only.
 */
final class TransactionTurns implements HandlerThreads.Turn {
  private static final Duration TAKE = Duration.ofSeconds(1);

  /** The pause after a failure that no record has caused, such as one of onAssign. */
  private static final long PAUSE_MS = 1_000;

  private final ExactlyOnceConsumer consumer;
  private final GroupMembership membership;
  private final HandlerThreads threads;
  private final TransactionRetries retries;
  private final ExactlyOnceHandler handler;

  /** The records of the present transaction. */
  private final List<ConsumedRecord> records = new ArrayList<>();

  /** The record whose handler has not returned; null if there is none. */
  private @Nullable ConsumedRecord inHand;

  TransactionTurns(
      ExactlyOnceConsumer consumer,
      GroupMembership membership,
      HandlerThreads threads,
      TransactionRetries retries,
      ExactlyOnceHandler handler) {
    this.consumer = consumer;
    this.membership = membership;
    this.threads = threads;
    this.retries = retries;
    this.handler = handler;
  }

  @Override
  public void run() throws InterruptedException {
    records.clear();
    inHand = null;
    try {
      int unused = consumer.transact(TAKE, this::handle);
    } catch (Throwable e) {
      membership.checkAlive();
      if (!threads.isClosing()) {
        failed(e);
      }
    }
    // An interrupt would end each further wait at once.
    boolean unused = Thread.interrupted();
  }

  private void handle(ConsumedRecord record, TransactionWriter output) throws Exception {
    records.add(record);
    inHand = record;
    handler.handle(record, output);
    if (threads.isCancelled()) {
      throw new CancellationException("the handler was interrupted, and may not have finished");
    }
    inHand = null;
  }

  /** A send of the handler can throw the refusal of an earlier record's output. */
  private void failed(Throwable failure) throws InterruptedException {
    if (inHand != null && !(failure instanceof AlmadiaException)) {
      retries.failedAt(inHand, failure);
    } else if (!records.isEmpty()) {
      retries.failed(records, failure);
    } else {
      membership.log().turnFailed(failure);
      Thread.sleep(PAUSE_MS);
    }
  }
}
