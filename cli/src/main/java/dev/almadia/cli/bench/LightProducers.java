// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.bench;

import com.google.protobuf.ByteString;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.Batches;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.HostAndPort;
import dev.almadia.client.PreparedBatch;
import dev.almadia.client.Producer;
import dev.almadia.client.ProducerOptions;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.Record;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Produces at a low rate on many connections, spread across all brokers. Half use unary calls, the
 * others a stream. Nothing is retried, so every failure is visible.
 */
final class LightProducers implements AutoCloseable {
  private static final int CONNECTING_MAX = 4;
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  /** The results of the writes scheduled in one window. Any thread. */
  static final class Seen {
    private final @Nullable Seen total;
    private final Latencies latencies = new Latencies();
    private final AtomicLong failed = new AtomicLong();
    private final AtomicReference<AlmadiaException> firstFailure = new AtomicReference<>();

    /**
     * Starts with no samples.
     *
     * @param total what also gets all of it
     */
    Seen(@Nullable Seen total) {
      this.total = total;
    }

    /** Latency in milliseconds that so many percent of the acknowledged writes kept to. */
    double ms(double percent) {
      return latencies.ms(percent);
    }

    long written() {
      return latencies.count();
    }

    long failed() {
      return failed.get();
    }

    @Nullable AlmadiaException firstFailure() {
      return firstFailure.get();
    }

    private void done(long dueNanos, @Nullable Throwable error) {
      if (total != null) {
        total.done(dueNanos, error);
      }
      if (error == null) {
        latencies.addSince(dueNanos);
        return;
      }
      failed.incrementAndGet();
      if (error instanceof AlmadiaException failure) {
        firstFailure.compareAndSet(null, failure);
      }
    }
  }

  private record Writer(AlmadiaClient client, @Nullable Producer stream) {}

  private final String topic;
  private final int partitions;
  private final Record record;
  private final PreparedBatch batch;
  private final List<Writer> writers = new ArrayList<>();
  private long next;

  /** Writers that are not connected yet. */
  LightProducers(ClientOptions cluster, String topic, int partitions, int count, int recordBytes) {
    this.topic = topic;
    this.partitions = partitions;
    this.record = Record.newBuilder().setValue(ByteString.copyFrom(new byte[recordBytes])).build();
    this.batch = PreparedBatch.of(List.of(record));
    ProducerOptions options =
        ProducerOptions.defaults().withoutIdempotence().withTimeouts(PATIENCE, PATIENCE);
    for (int i = 0; i < count; i++) {
      List<HostAndPort> turned = new ArrayList<>(cluster.servers());
      Collections.rotate(turned, -(i / 2));
      AlmadiaClient client =
          AlmadiaClient.connect(cluster.withServers(turned).toBuilder().timeout(PATIENCE).build());
      writers.add(new Writer(client, i % 2 == 0 ? null : client.producer(topic, options)));
    }
  }

  /** Writes once on each connection, a few at a time, and waits for the answers. */
  void connect(Seen seen) throws InterruptedException {
    Semaphore room = new Semaphore(CONNECTING_MAX);
    for (int i = 0; i < writers.size(); i++) {
      room.acquire();
      var _ = write(System.nanoTime(), seen).whenComplete((answer, error) -> room.release());
    }
    room.acquire(CONNECTING_MAX);
  }

  /** Writes the next record, on the next connection. One thread. */
  CompletableFuture<?> write(long dueNanos, Seen seen) {
    long number = next++;
    Writer writer = writers.get((int) (number % writers.size()));
    int partition = (int) ((number + number / writers.size()) % partitions);
    Producer stream = writer.stream();
    if (stream != null) {
      return stream
          .sendBatch(batch, partition)
          .whenComplete((answer, error) -> seen.done(dueNanos, error));
    }
    ProduceRequest request =
        ProduceRequest.newBuilder()
            .setTopic(topic)
            .setPartition(partition)
            .setBatch(Batches.of(List.of(record)))
            .build();
    return writer
        .client()
        .produceOnce(request, PATIENCE)
        .whenComplete((answer, error) -> seen.done(dueNanos, error));
  }

  /** Waits for the answers that are missing on streams, then closes all. */
  @Override
  public void close() {
    for (Writer writer : writers) {
      if (writer.stream() != null) {
        writer.stream().close();
      }
    }
    writers.parallelStream().forEach(writer -> writer.client().close());
  }
}
