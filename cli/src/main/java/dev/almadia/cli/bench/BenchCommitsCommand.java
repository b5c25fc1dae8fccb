// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.bench;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.Batches;
import dev.almadia.client.GroupAdmin;
import dev.almadia.v1.CommittedOffset;
import dev.almadia.v1.PartitionOffset;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.Record;
import dev.almadia.v1.TopicPartition;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures offset commits of many consumer groups. The groups commit periodically and staggered, as
 * in a cluster with many applications. Latency counts from a commit's scheduled time. All committed
 * offsets are read back at the end.
 */
@Command(
    name = "commits",
    description = {
      "Commit offsets for many consumer groups at a fixed rate, report the latency,"
          + " and check that no committed offset is lost. To survive broker failures, list"
          + " several in --server."
    },
    footer = {
      "  almadia bench commits --topic load --groups 1000 --duration 1m",
      "  almadia bench commits --topic load --groups 100 --interval 100ms -o json",
      ""
    })
final class BenchCommitsCommand extends ClientCommand {
  /** Calls block, so this is how many are under way at most. */
  private static final int THREADS = 64;

  private static final int GROUPS_MAX = 10_000;
  private static final long RECORDS_MAX = 100_000;

  @Option(
      names = "--topic",
      required = true,
      paramLabel = "TOPIC",
      description = "Topic that the groups commit offsets for; some records are written to it")
  private String topic;

  @Option(names = "--groups", paramLabel = "N", description = "Number of groups (default 1000)")
  private int groups = 1_000;

  @Option(
      names = "--interval",
      paramLabel = "TIME",
      converter = Units.TimeConverter.class,
      description = "Pause between two commits of a group (default 1s)")
  private Duration interval = Duration.ofSeconds(1);

  @Option(
      names = "--duration",
      paramLabel = "TIME",
      converter = Units.TimeConverter.class,
      description = "Length of the run (default 30s)")
  private Duration duration = Duration.ofSeconds(30);

  @Option(
      names = "--prefix",
      paramLabel = "NAME",
      description = "Groups are called NAME-0, NAME-1, … (default bench)")
  private String prefix = "bench";

  private final Latencies latencies = new Latencies();
  private final AtomicLong committed = new AtomicLong();
  private final AtomicLong failed = new AtomicLong();

  @Override
  public Integer call() throws InterruptedException {
    long rounds = duration.toMillis() / Math.max(1, interval.toMillis());
    if (groups < 1 || groups > GROUPS_MAX) {
      throw CliException.usage("--groups must be from 1 to " + GROUPS_MAX);
    }
    if (rounds < 1 || rounds > RECORDS_MAX) {
      throw CliException.usage("--duration must be 1 to " + RECORDS_MAX + " times --interval");
    }
    try (AlmadiaClient client = global.connect()) {
      int partitions = client.admin().getTopic(topic).getPartitions();
      fill(client, partitions, rounds);
      AtomicLongArray acknowledged = new AtomicLongArray(groups);
      double seconds = run(client.admin().groups(), partitions, rounds, acknowledged);
      long lost = lostOf(client.admin().groups(), partitions, acknowledged);
      return report(partitions, seconds, lost);
    }
  }

  /** Nobody can commit beyond the end of a partition. */
  private void fill(AlmadiaClient client, int partitions, long records) {
    Record record = Record.newBuilder().setValue(ByteString.copyFromUtf8("x")).build();
    for (int partition = 0; partition < partitions; partition++) {
      var _ =
          client.produce(
              ProduceRequest.newBuilder()
                  .setTopic(topic)
                  .setPartition(partition)
                  .setBatch(Batches.of(Collections.nCopies((int) records, record)))
                  .build());
    }
  }

  private double run(GroupAdmin admin, int partitions, long rounds, AtomicLongArray acknowledged)
      throws InterruptedException {
    ScheduledExecutorService pool = Executors.newScheduledThreadPool(THREADS);
    long startNanos = System.nanoTime();
    long periodNanos = interval.toNanos();
    for (int group = 0; group < groups; group++) {
      Commits commits = new Commits(admin, group, partitions, rounds, acknowledged);
      var _ =
          pool.scheduleAtFixedRate(
              commits, periodNanos * group / groups, periodNanos, TimeUnit.NANOSECONDS);
    }
    TimeUnit.NANOSECONDS.sleep(periodNanos * rounds);
    pool.shutdown();
    boolean _ = pool.awaitTermination(global.timeoutOrDefault().toMillis(), TimeUnit.MILLISECONDS);
    return (System.nanoTime() - startNanos) / 1e9;
  }

  /** The commits of one group, one after the other. */
  private final class Commits implements Runnable {
    private final GroupAdmin admin;
    private final int group;
    private final int partitions;
    private final long rounds;
    private final AtomicLongArray acknowledged;
    private final long firstNanos;
    private long round;

    Commits(
        GroupAdmin admin, int group, int partitions, long rounds, AtomicLongArray acknowledged) {
      this.admin = admin;
      this.group = group;
      this.partitions = partitions;
      this.rounds = rounds;
      this.acknowledged = acknowledged;
      this.firstNanos = System.nanoTime() + interval.toNanos() * group / groups;
    }

    @Override
    public void run() {
      long dueNanos = firstNanos + interval.toNanos() * round++;
      if (round > rounds) {
        return;
      }
      try {
        boolean isWhole =
            admin.commit(nameOf(group), offsets(partitions, round)).stream()
                .noneMatch(CommittedOffset::hasFailure);
        if (!isWhole) {
          failed.incrementAndGet();
          return;
        }
        acknowledged.set(group, round);
        committed.incrementAndGet();
        latencies.addSince(dueNanos);
      } catch (AlmadiaException e) {
        failed.incrementAndGet();
      }
    }
  }

  private List<PartitionOffset> offsets(int partitions, long offset) {
    return IntStream.range(0, partitions)
        .mapToObj(partition ->
            PartitionOffset.newBuilder()
                .setSource(TopicPartition.newBuilder().setTopic(topic).setPartition(partition))
                .setOffset(offset)
                .build())
        .toList();
  }

  private String nameOf(int group) {
    return prefix + "-" + group;
  }

  /** Offsets that are below what was acknowledged. */
  private long lostOf(GroupAdmin admin, int partitions, AtomicLongArray acknowledged) {
    long lost = 0;
    for (int group = 0; group < groups; group++) {
      long least = acknowledged.get(group);
      if (least == 0) {
        continue;
      }
      long kept =
          admin.committed(nameOf(group), List.of()).stream()
              .filter(one -> one.getSource().getTopic().equals(topic) && one.getOffset() >= least)
              .count();
      lost += partitions - kept;
    }
    return lost;
  }

  private int report(int partitions, double seconds, long lost) {
    double rate = committed.get() / seconds;
    double p50Ms = latencies.ms(50);
    double p99Ms = latencies.ms(99);
    JsonObject tree = new JsonObject();
    tree.addProperty("topic", topic);
    tree.addProperty("groups", groups);
    tree.addProperty("partitionsPerGroup", partitions);
    tree.addProperty("commits", committed.get());
    tree.addProperty("failedCommits", failed.get());
    tree.addProperty("commitsPerSecond", rate);
    tree.addProperty("offsetsPerSecond", rate * partitions);
    tree.addProperty("p50Ms", p50Ms);
    tree.addProperty("p99Ms", p99Ms);
    tree.addProperty("maxMs", latencies.ms(100));
    tree.addProperty("lostOffsets", lost);
    Table table = new Table("COMMITS/S", "OFFSETS/S", "P50 MS", "P99 MS", "FAILED", "LOST OFFSETS");
    table.row(
        String.format(Locale.ROOT, "%.0f", rate),
        String.format(Locale.ROOT, "%.0f", rate * partitions),
        String.format(Locale.ROOT, "%.1f", p50Ms),
        String.format(Locale.ROOT, "%.1f", p99Ms),
        failed.get(),
        lost);
    output().tree(tree, table);
    if (lost > 0) {
      return ExitCode.UNHEALTHY;
    }
    return failed.get() == 0 ? ExitCode.OK : ExitCode.PARTLY_DONE;
  }
}
