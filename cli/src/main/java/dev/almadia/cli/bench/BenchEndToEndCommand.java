// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.bench;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.Pacer;
import dev.almadia.cli.consume.RangeResolver;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.Producer;
import dev.almadia.client.ProducerOptions;
import dev.almadia.client.ReadRecord;
import dev.almadia.client.Stretch;
import dev.almadia.client.Subscription;
import dev.almadia.v1.Latest;
import dev.almadia.v1.Position;
import dev.almadia.v1.Record;
import dev.almadia.v1.ResolvedOffset;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Measures the latency from a record's scheduled send time until a subscriber receives it.
 *
 * <p>The load is open-loop. Each record carries its scheduled time by the clock of this process,
 * which also reads it. A marker identifies the records of this run.
 */
@Command(
    name = "e2e",
    description = {
      "Produce at a fixed rate while consuming, and report the latency from each"
          + " record's scheduled send time until a subscriber receives it."
    },
    footer = {
      "  almadia bench e2e --topic load --create",
      "  almadia bench e2e --topic load --rate 5000 --warmup 5s --duration 30s -o json",
      ""
    })
final class BenchEndToEndCommand extends ClientCommand {
  private static final int RATE_MAX = 1_000_000;
  private static final int MARK_BYTES = 2 * Long.BYTES;
  private static final int RECORD_BYTES_MAX = 1 << 20;
  private static final Duration POLL = Duration.ofMillis(100);

  /** For what is still under way when the last record was acknowledged. */
  private static final Duration READ_TIMEOUT_DEFAULT = Duration.ofSeconds(10);

  @Mixin private LoadTopicOptions topic;
  @Mixin private LoadTimeOptions time;

  @Option(names = "--rate", paramLabel = "N", description = "Records/s (default 1000)")
  private int rate = 1_000;

  @Option(
      names = "--record-bytes",
      paramLabel = "SIZE",
      converter = Units.SizeConverter.class,
      description = "Bytes of each value, at least 16 (default 1024)")
  private long recordBytes = 1_024;

  private final Random random = new Random();
  private final long mark = random.nextLong();
  private final Latencies acknowledgements = new Latencies();
  private final AtomicLong acknowledged = new AtomicLong();

  // Set by the thread that writes; then acknowledged no longer changes. 0 before.
  private volatile long writtenNanos;

  @Override
  public Integer call() throws InterruptedException {
    time.check();
    if (rate < 1 || rate > RATE_MAX) {
      throw CliException.usage("--rate must be from 1 to " + RATE_MAX);
    }
    if (recordBytes < MARK_BYTES || recordBytes > RECORD_BYTES_MAX) {
      throw CliException.usage("--record-bytes must be from " + MARK_BYTES + " to 1MiB");
    }
    try (AlmadiaClient client = global.connect()) {
      int _ = topic.prepare(client);
      List<Stretch> ends = ends(client);
      CpuUsage processors = CpuUsage.of(client, global);
      LoadStats figures = new LoadStats(time, rate, false, System::nanoTime);
      LoadRunner watch = new LoadRunner(console, global, figures, processors);
      watch.run(
          2,
          -1,
          number -> {
            if (number == 0) {
              write(client, figures);
            } else {
              read(client, ends, figures);
            }
          });
      return report(figures, watch);
    }
  }

  private List<Stretch> ends(AlmadiaClient client) {
    Position latest = Position.newBuilder().setLatest(Latest.getDefaultInstance()).build();
    List<Stretch> ends = new ArrayList<>();
    for (ResolvedOffset end : client.admin().resolveOffsets(topic.name, List.of(), latest)) {
      RangeResolver.check(end);
      ends.add(new Stretch(end.getPartition(), end.getHighWatermark(), Stretch.NO_END));
    }
    return ends;
  }

  private void write(AlmadiaClient client, LoadStats figures) {
    ProducerOptions options = ProducerOptions.defaults().withLinger(Duration.ZERO);
    long endNanos = figures.endNanos();
    byte[] value = new byte[(int) recordBytes];
    random.nextBytes(value);
    try (Producer producer = client.producer(topic.name, options)) {
      for (long i = 0; !figures.isHopeless(); i++) {
        long due = figures.startNanos() + (long) (1e9 * i / rate);
        if (due - endNanos >= 0) {
          break;
        }
        Pacer.awaitUntil(due);
        ByteBuffer.wrap(value).putLong(mark).putLong(due);
        Record record = Record.newBuilder().setValue(ByteString.copyFrom(value)).build();
        var _ =
            producer.send(record).whenComplete((place, error) -> acknowledged(due, error, figures));
      }
    } catch (AlmadiaException e) {
      figures.failed(1, e);
    } finally {
      writtenNanos = System.nanoTime();
    }
  }

  private void acknowledged(long dueNanos, @Nullable Throwable error, LoadStats figures) {
    if (error != null) {
      figures.failed(1, error);
      return;
    }
    acknowledged.incrementAndGet();
    if (figures.counts(dueNanos)) {
      acknowledgements.addSince(dueNanos);
    }
  }

  private void read(AlmadiaClient client, List<Stretch> ends, LoadStats figures) {
    try (Subscription subscription = client.subscribe(topic.name, ends)) {
      while (isMissing(figures)) {
        Subscription.Chunk chunk = subscription.poll(POLL);
        if (chunk != null) {
          chunk.records().forEach(read -> arrived(read, figures));
        }
      }
    } catch (AlmadiaException e) {
      figures.failed(1, e);
    }
  }

  private boolean isMissing(LoadStats figures) {
    long written = writtenNanos;
    return written == 0
        || (figures.allRecords() < acknowledged.get()
            && System.nanoTime() - written < global.timeoutOr(READ_TIMEOUT_DEFAULT).toNanos());
  }

  private void arrived(ReadRecord read, LoadStats figures) {
    ByteString value = read.record().getValue();
    if (value.size() != recordBytes) {
      return;
    }
    ByteBuffer head = value.asReadOnlyByteBuffer();
    if (head.getLong() == mark) {
      figures.took(head.getLong());
      figures.done(1, recordBytes);
    }
  }

  private int report(LoadStats figures, LoadRunner watch) {
    int exitCode = figures.end(console, "bench e2e " + topic.name);
    long missing = Math.max(0, acknowledged.get() - figures.allRecords());
    JsonObject tree = new JsonObject();
    Table table = new Table("FIGURE", "VALUE");
    tree.addProperty("topic", topic.name);
    tree.addProperty("rate", rate);
    tree.addProperty("recordBytes", recordBytes);
    tree.addProperty("missing", missing);
    figures.addThroughput(tree, table, false);
    var _ = table.row("acknowledged and not read", Units.count(missing));
    figures.addLatencies(tree, table);
    tree.add("acknowledgementMs", acknowledgements.json());
    acknowledgements.addTo(table, "acknowledgement");
    watch.addTo(tree, table);
    output().tree(tree, table);
    return missing > 0 && exitCode == ExitCode.OK ? ExitCode.PARTLY_DONE : exitCode;
  }
}
