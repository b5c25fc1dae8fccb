// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.history.PartitionId;
import dev.almadia.history.Produce;
import dev.almadia.history.Seen;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.Partition;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A log and a compacted table whose records leave the disks as soon as they are uploaded. The log
 * is read and trimmed while it is written. Both are restored from the store in the end. One thread.
 */
final class TieringWorkload implements Workload {
  private static final TopicConfig TIERED =
      TopicConfig.newBuilder()
          .setTiering(Tiering.TIERING_ON)
          .setTieringLagMs(2_000)
          .setLocalRetentionTimeMs(1)
          // By time alone, a record that was written under a wrong clock stays for up to an hour.
          .setLocalRetentionBytes(1)
          .build();

  private static final String STORE_READS = "reads from the store";
  private static final int STORE_READS_MIN = 3;
  private static final int WRITES_MIN = 20;
  private static final int KEPT_RECORDS = 50;
  private static final int VALUE_BYTES_MIN = 100;
  private static final int VALUE_BYTES_MAX = 4_000;
  private static final long READ_PAUSE_MILLIS = 1_000;

  /** Longer than a broker waits for the store, so that its own error arrives. */
  private static final Duration CALL = Duration.ofSeconds(20);

  private static final Duration FIRST_UPLOAD = Duration.ofSeconds(30);

  private final WorkloadContext context;
  private final ClientThreads threads = new ClientThreads();
  private final List<AlmadiaClient> connections = new ArrayList<>();
  private final Map<String, Long> counts = new ConcurrentHashMap<>();
  private @Nullable Running running;
  private int restores;

  private record Running(
      PartitionId log, RecordedCalls reader, PartitionId compacted, TableClient table) {}

  TieringWorkload(WorkloadContext context) {
    this.context = context;
  }

  @Override
  public void start() {
    SplittableRandom random = new SplittableRandom(context.seed());
    RecordedCalls reader = connect();
    PartitionId log = create(reader, "log", TIERED);
    PartitionId compacted =
        create(reader, "table", CompactionWorkload.CONFIG.toBuilder().mergeFrom(TIERED).build());
    TopicPartition source = TopicPartition.newBuilder().setTopic(compacted.topic()).build();
    TableClient table = new TableClient(connect().client(), threads, source, random.split());
    running = new Running(log, reader, compacted, table);

    RecordedCalls writer = connect();
    AtomicLong sequence = new AtomicLong(1);
    repeat(
        "tiered-writer",
        () -> {
          List<Integer> sizes =
              random.ints(random.nextInt(1, 5), VALUE_BYTES_MIN, VALUE_BYTES_MAX).boxed().toList();
          long _ = writer.produce(log, sequence.getAndAdd(sizes.size()), sizes);
        });
    repeat("tiered-table", table::step);
    threads.repeat("tiered-reader", () -> readAndTrim(reader, log));
  }

  /** Waits until the log is read from the store. */
  @Override
  public void prepare() {
    long endNanos = System.nanoTime() + FIRST_UPLOAD.toNanos();
    while (!counts.containsKey(STORE_READS) && System.nanoTime() - endNanos < 0) {
      ClientThreads.pause(READ_PAUSE_MILLIS / 10);
    }
  }

  private RecordedCalls connect() {
    int number = connections.size();
    connections.add(Clients.connectRotated(context.options(), number, CALL));
    return new RecordedCalls(
        connections.get(number), threads.recorder(), number, threads.newSession());
  }

  private PartitionId create(RecordedCalls calls, String name, TopicConfig config) {
    Topic made =
        calls.createAtStart(
            Topic.newBuilder()
                .setTopic(context.prefix() + name)
                .setPartitions(1)
                .setConfig(config)
                .build());
    return new PartitionId(made.getTopic(), made.getTopicId(), 0);
  }

  /** Repeats a step at a quarter of the workload's rate. */
  private void repeat(String name, Runnable step) {
    threads.repeat(
        name,
        () -> {
          step.run();
          context.pace().pause(4_000L / context.ratePerSecond());
        });
  }

  /** The history shows a read that lacks records, and a start that no trim explains. */
  private void readAndTrim(RecordedCalls reader, PartitionId log) {
    try {
      Partition before = reader.client().admin().getPartition(log.topic(), 0);
      long end = reader.readAll(log);
      if (before.getUploadedBytes() > before.getUploadedLocalBytes()) {
        counts.merge(STORE_READS, 1L, Long::sum);
      }
      if (end - before.getLogStartOffset() > 2 * KEPT_RECORDS) {
        reader.trim(log, end - KEPT_RECORDS);
      }
    } catch (AlmadiaException e) {
      // Faults make any call fail. A lasting failure also fails the final read.
      String why = e.reason().isEmpty() ? e.code().name() : e.reason();
      counts.merge("reads failed with " + why, 1L, Long::sum);
    }
    context.pace().pause(READ_PAUSE_MILLIS);
  }

  @Override
  public List<String> tooLittle() {
    return new Minimums(threads.recorder().history())
        .succeeded(Produce.class, WRITES_MIN)
        .atLeast(STORE_READS, STORE_READS_MIN, counts.getOrDefault(STORE_READS, 0L))
        .atLeast("table look-ups", 1, tableCounts().getOrDefault("table look-ups", 0L))
        .unmet();
  }

  private Map<String, Long> tableCounts() {
    return running == null ? Map.of() : running.table().counts;
  }

  @Override
  public Account finish(Duration atMost) {
    threads.stop(atMost);
    Running ran = running;
    if (ran != null) {
      threads.demand("a healed cluster can be read", atMost, ran.table()::readAll);
      threads.demand(
          "a healed cluster can be read", atMost, () -> ran.reader().readAll(ran.log()) >= 0);
      try (AlmadiaClient admin = Clients.connect(context.adminOptions(), CALL)) {
        // A copy's values name the original's topic id, so these calls stay out of the history.
        RecordedCalls calls = new RecordedCalls(admin, new ClientThreads().recorder(), 0, 0);
        threads.demand(
            "the store gets every record", atMost, () -> isLogRestored(calls, ran.log()));
        threads.demand("the store gets every record", atMost, () -> isTableRestored(calls, ran));
      }
    }
    Map<String, Long> all = new HashMap<>(counts);
    all.putAll(tableCounts());
    return threads.account(all);
  }

  /** Restores a topic under a new name. Null if the store still lacks the newest records. */
  private @Nullable PartitionId restore(RecordedCalls calls, PartitionId original) {
    ClientThreads.pause(READ_PAUSE_MILLIS);
    Topic made =
        calls
            .client()
            .admin()
            .restoreTopic(
                CreateTopicRequest.newBuilder()
                    .setTopic(Topic.newBuilder().setTopic(context.prefix() + "copy-" + ++restores))
                    .setRestoreFrom(original.topic())
                    .build())
            .getTopic();
    PartitionId copy = new PartitionId(made.getTopic(), made.getTopicId(), 0);
    return calls.end(copy) < calls.end(original) ? null : copy;
  }

  private boolean isTableRestored(RecordedCalls calls, Running ran) {
    PartitionId copy = restore(calls, ran.compacted());
    return copy != null && ran.table().readAll(copy.topic());
  }

  private boolean isLogRestored(RecordedCalls calls, PartitionId log) {
    PartitionId copy = restore(calls, log);
    if (copy == null) {
      return false;
    }
    long end = calls.end(log);
    RecordedCalls.Contents wanted = calls.fetchUpTo(log, end);
    List<Seen> restored =
        calls.fetchUpTo(copy, end).records().stream()
            .filter(record -> record.offset() >= wanted.logStart())
            .toList();
    if (!restored.equals(wanted.records())) {
      threads.broken(
          "G1",
          "a restore brings back the uploaded records",
          copy + " differs: " + restored.size() + " records for " + wanted.records().size());
    }
    counts.put("restored records", (long) restored.size());
    return true;
  }

  @Override
  public void close() {
    threads.stop(CALL);
    connections.forEach(AlmadiaClient::close);
    Clients.deleteAll(context);
  }
}
