// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import com.google.protobuf.ByteString;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.Batches;
import dev.almadia.client.ReadRecord;
import dev.almadia.client.Stretch;
import dev.almadia.client.Subscription;
import dev.almadia.v1.GetLatestRequest;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.Record;
import dev.almadia.v1.TopicPartition;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a table in one compacted partition of its own, and compares the broker's with it. Each
 * write names its offset and is repeated until that is taken, so the client knows exactly what the
 * partition holds. One thread at a time.
 */
final class TableClient {
  private static final int KEYS = 300;
  private static final int BATCH_RECORDS_MAX = 20;
  private static final int VALUE_BYTES_MAX = 1_000;
  private static final Duration DEADLINE = Duration.ofSeconds(10);
  private static final long RETRY_MILLIS = 200;

  private final AlmadiaClient client;
  private final ClientThreads threads;
  private final TopicPartition source;
  private final SplittableRandom random;
  private final Map<ByteString, ByteString> table = new HashMap<>();

  /** The calls that have succeeded, by kind. */
  final Map<String, Long> counts = new ConcurrentHashMap<>();

  private List<Record> unsettled = List.of();
  private long nextOffset;

  TableClient(
      AlmadiaClient client, ClientThreads threads, TopicPartition source, SplittableRandom random) {
    this.client = client;
    this.threads = threads;
    this.source = source;
    this.random = random;
  }

  void step() {
    int choice = unsettled.isEmpty() ? random.nextInt(100) : 0;
    try {
      if (choice < 70) {
        write();
      } else if (choice < 97) {
        lookUp();
      } else {
        boolean _ = readAll();
      }
    } catch (AlmadiaException | CompletionException e) {
      // Faults make any call fail. A lasting failure also fails the final read.
      ClientThreads.pause(RETRY_MILLIS);
    }
  }

  private ByteString drawKey() {
    return ByteString.copyFromUtf8("key " + random.nextInt(KEYS));
  }

  private Record drawRecord() {
    Record.Builder record = Record.newBuilder().setKey(drawKey());
    byte[] value = new byte[random.nextInt(VALUE_BYTES_MAX)];
    random.nextBytes(value);
    return (random.nextInt(8) == 0 ? record : record.setValue(ByteString.copyFrom(value))).build();
  }

  private void write() {
    if (unsettled.isEmpty()) {
      unsettled =
          Stream.generate(this::drawRecord).limit(random.nextInt(1, BATCH_RECORDS_MAX)).toList();
    }
    ProduceRequest request =
        ProduceRequest.newBuilder()
            .setTopic(source.getTopic())
            .setPartition(source.getPartition())
            .setExpectedNextOffset(nextOffset)
            .setBatch(Batches.of(unsettled))
            .build();
    long endOffset = nextOffset + unsettled.size();
    try {
      var _ = client.produceOnce(request, DEADLINE).join();
    } catch (CompletionException e) {
      AlmadiaException failure = SteadyWriters.of(e);
      if (!failure.reason().equals("EXPECTED_OFFSET_MISMATCH")) {
        throw failure;
      }
      if (!String.valueOf(endOffset).equals(failure.metadata().get("actual"))) {
        broken("G1", "the partition ends after the acknowledged writes", failure.getMessage());
        throw failure;
      }
    }
    for (Record record : unsettled) {
      apply(table, record);
    }
    nextOffset = endOffset;
    unsettled = List.of();
    counts.merge("table writes", 1L, Long::sum);
  }

  private static void apply(Map<ByteString, ByteString> to, Record record) {
    to.compute(record.getKey(), (key, before) -> record.hasValue() ? record.getValue() : null);
  }

  private void lookUp() {
    ByteString key = drawKey();
    Optional<ReadRecord> found =
        client
            .reader()
            .latest(
                GetLatestRequest.newBuilder()
                    .setTopic(source.getTopic())
                    .setPartition(source.getPartition())
                    .setKey(key)
                    .build());
    if (!found.map(read -> read.record().getValue()).equals(Optional.ofNullable(table.get(key)))) {
      broken(
          "G15",
          "GetLatest gives the newest value",
          key.toStringUtf8() + " at " + found.map(ReadRecord::offset));
    }
    counts.merge("table look-ups", 1L, Long::sum);
  }

  /** Builds the table from the start. False if that took too long, or may have missed a delete. */
  boolean readAll() {
    return readAll(source.getTopic());
  }

  /** As {@link #readAll()}, from a topic that must hold the same table. */
  boolean readAll(String topic) {
    if (!unsettled.isEmpty()) {
      write();
    }
    Map<ByteString, ByteString> built = new HashMap<>();
    long records = 0;
    try (Subscription reading =
        client.subscribe(topic, List.of(new Stretch(source.getPartition(), 0, nextOffset)))) {
      for (long endNanos = System.nanoTime() + DEADLINE.toNanos(); !reading.isDone(); ) {
        Subscription.Chunk chunk = reading.poll(DEADLINE);
        if (chunk == null
            || System.nanoTime() - endNanos > 0
            || reading.mayHaveMissedDeletes(source.getPartition())) {
          return false;
        }
        chunk.records().forEach(read -> apply(built, read.record()));
        records += chunk.records().size();
      }
    }
    if (!built.equals(table)) {
      broken(
          "G15",
          "a read from the start gives the table",
          built.size()
              + " keys in "
              + topic
              + " for "
              + table.size()
              + " before offset "
              + nextOffset);
    }
    counts.merge(
        records < nextOffset ? "table reads with gaps" : "table reads without gaps", 1L, Long::sum);
    return true;
  }

  private void broken(String guarantee, String rule, @Nullable String text) {
    threads.broken(guarantee, rule, source.getTopic() + "/" + source.getPartition() + ": " + text);
  }
}
