// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.ReadOptions;
import dev.almadia.client.ReadRecord;
import dev.almadia.client.Stretch;
import dev.almadia.client.Subscription;
import dev.almadia.v1.OnDataLoss;
import dev.almadia.v1.ResolvedOffset;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads from the brokers to learn which offsets have records. Thread-safe. */
final class BrokerScan {
  static final Duration POLL = Duration.ofMillis(200);

  /** Partitions that are counted at a time. Each buffers one message. */
  private static final int THREADS = 8;

  /** Records that retention removes meanwhile just do not count. */
  private static final ReadOptions COUNTING =
      ReadOptions.defaults().withOnDataLoss(OnDataLoss.ON_DATA_LOSS_SKIP);

  private final AlmadiaClient client;
  private final Consumer<String> notes;
  private final AtomicBoolean isStoreExplained = new AtomicBoolean();

  BrokerScan(AlmadiaClient client, Consumer<String> notes) {
    this.client = client;
    this.notes = notes;
  }

  /** The offset in each partition of a point that counts records, within the given bounds. */
  Map<Integer, Long> offsetsOf(String topic, List<ResolvedOffset> bounds, OffsetRange.Point point) {
    ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    try {
      Map<Integer, CompletableFuture<Long>> counts = new HashMap<>();
      for (ResolvedOffset one : bounds) {
        RecordCounter counter =
            new RecordCounter(
                log(topic, one.getPartition(), COUNTING, lost -> {}),
                one.getLogStartOffset(),
                one.getHighWatermark());
        counts.put(
            one.getPartition(),
            CompletableFuture.supplyAsync(() -> counter.offsetOf(point), threads));
      }
      Map<Integer, Long> offsets = new HashMap<>();
      counts.forEach((partition, count) -> offsets.put(partition, count.join()));
      return offsets;
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    } finally {
      threads.shutdownNow();
    }
  }

  /** The records of a partition that these options select. Skipped losses go to {@code onLoss}. */
  RecordCounter.Log log(
      String topic, int partition, ReadOptions options, Consumer<Subscription.Chunk> onLoss) {
    return (fromOffset, toOffset, each) -> {
      List<Stretch> range = List.of(new Stretch(partition, fromOffset, toOffset));
      try (Subscription subscription = client.subscribe(topic, range, options)) {
        while (!subscription.isDone()) {
          Subscription.Chunk chunk = poll(subscription, POLL);
          if (Thread.currentThread().isInterrupted()) {
            throw new CliException(ExitCode.FAILED, "interrupted");
          }
          if (chunk != null && chunk.lostRecords() > 0) {
            onLoss.accept(chunk);
          }
          if (chunk != null
              && !chunk.records().stream().mapToLong(ReadRecord::offset).allMatch(each)) {
            return;
          }
        }
      }
    };
  }

  /**
   * Without object storage a subscription retries for two minutes, which would look like a hang.
   */
  Subscription.@Nullable Chunk poll(Subscription subscription, Duration timeout) {
    Subscription.Chunk chunk = subscription.poll(timeout);
    AlmadiaException failure = subscription.lastFailure();
    if (failure != null
        && failure.reason().equals("OBJECT_STORE_UNAVAILABLE")
        && !isStoreExplained.getAndSet(true)) {
      notes.accept("trying again: " + Errors.oneLine(String.valueOf(failure.getMessage())));
    }
    return chunk;
  }
}
