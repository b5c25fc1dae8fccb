// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.bench;

import com.google.gson.JsonObject;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.consume.RangeResolver;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.HostAndPort;
import dev.almadia.client.ReadOptions;
import dev.almadia.client.ReadRecord;
import dev.almadia.client.Stretch;
import dev.almadia.client.Subscription;
import dev.almadia.v1.Latest;
import dev.almadia.v1.Position;
import dev.almadia.v1.ResolvedOffset;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Measures read throughput, for existing or for new records.
 *
 * <p>A record counts when {@link Subscription#poll} returns it: received, checksummed, decompressed
 * and parsed, as for any Java program. It is then discarded.
 */
@Command(
    name = "consume",
    description = {
      "Read as fast as possible, without a consumer group, and measure throughput."
          + " Records are parsed and then discarded.",
      "With --from end it reads new records. Otherwise it reads the existing records once."
    },
    footer = {
      "  almadia bench consume --topic load --from start",
      "  almadia bench consume --topic load --duration 30s & almadia bench produce --topic load",
      "  almadia bench consume --topic load --from 5000000 --consumers 3 -o json",
      ""
    })
final class BenchConsumeCommand extends ClientCommand {
  private static final int CONSUMERS_MAX = 256;
  private static final Duration POLL = Duration.ofMillis(100);
  private static final String START = "start";
  private static final String END = "end";

  @Mixin private LoadTimeOptions time;

  @Option(names = "--topic", required = true, paramLabel = "TOPIC", description = "Topic to read")
  private String topic;

  @Option(
      names = "--from",
      paramLabel = "POSITION",
      description = "start, end (default), or an offset, the same in all partitions")
  private String from = END;

  @Option(names = "--records", paramLabel = "N", description = "Stop after this many records")
  private long records;

  @Option(
      names = "--consumers",
      paramLabel = "N",
      description = "Number of connections that share the partitions (default 1)")
  private int consumers = 1;

  @Option(
      names = "--max-staleness",
      paramLabel = "TIME",
      converter = Units.TimeConverter.class,
      description = "Read from followers on the connected brokers if they are at most this stale")
  private @Nullable Duration maxStaleness;

  @Override
  public Integer call() throws InterruptedException {
    time.check();
    if (consumers < 1 || consumers > CONSUMERS_MAX || records < 0) {
      throw CliException.usage(
          "--consumers must be from 1 to " + CONSUMERS_MAX + ", --records not negative");
    }
    boolean follows = from.equals(END);
    List<Stretch> stretches;
    CpuUsage processors;
    try (AlmadiaClient client = global.connect()) {
      stretches = stretches(client.admin());
      processors = CpuUsage.of(client, global);
    }
    if (stretches.isEmpty()) {
      throw new CliException(
          ExitCode.PRECONDITION,
          "there is nothing to read in '" + Errors.oneLine(topic) + "' from " + from);
    }
    console.say(
        "reading " + Units.count(stretches.size(), "partition") + " of " + topic + " from " + from);
    LoadStats figures = new LoadStats(time, 0, !follows || records > 0, System::nanoTime);
    long endNanos = figures.endNanos();
    LoadRunner watch = new LoadRunner(console, global, figures, processors);
    int threads = Math.min(consumers, stretches.size());
    watch.run(
        threads,
        records > 0 ? records : -1,
        number -> {
          List<Stretch> mine =
              IntStream.range(0, stretches.size())
                  .filter(place -> place % threads == number)
                  .mapToObj(stretches::get)
                  .toList();
          read(number, mine, endNanos, figures);
        });
    return report(threads, figures, watch);
  }

  /** Returns the ranges to read. They end before any record that is written from now on. */
  private List<Stretch> stretches(Admin admin) {
    long wanted = offset();
    Position latest = Position.newBuilder().setLatest(Latest.getDefaultInstance()).build();
    List<Stretch> stretches = new ArrayList<>();
    for (ResolvedOffset end : admin.resolveOffsets(topic, List.of(), latest)) {
      RangeResolver.check(end);
      long highWatermark = end.getHighWatermark();
      if (from.equals(END)) {
        stretches.add(new Stretch(end.getPartition(), highWatermark, Stretch.NO_END));
        continue;
      }
      long start = Math.max(wanted, end.getLogStartOffset());
      if (start < highWatermark) {
        stretches.add(new Stretch(end.getPartition(), start, highWatermark));
      }
    }
    return stretches;
  }

  private long offset() {
    if (from.equals(START) || from.equals(END)) {
      return 0;
    }
    if (!from.matches("[0-9]{1,18}")) {
      throw CliException.usage("--from must be start, end or an offset");
    }
    return Long.parseLong(from);
  }

  private void read(int number, List<Stretch> stretches, long endNanos, LoadStats figures) {
    List<HostAndPort> addresses = new ArrayList<>(global.addresses());
    Collections.rotate(addresses, -number);
    ReadOptions options =
        maxStaleness == null
            ? ReadOptions.defaults()
            : ReadOptions.defaults().withMaxStaleness(maxStaleness);
    try (AlmadiaClient client = global.connect(addresses);
        Subscription subscription = client.subscribe(topic, stretches, options)) {
      if (from.equals(START)) {
        subscription.followLogStart();
      }
      while (!subscription.isDone()
          && (records == 0 || figures.allRecords() < records)
          && System.nanoTime() - endNanos < 0) {
        Subscription.Chunk chunk = subscription.poll(POLL);
        if (chunk != null && !chunk.records().isEmpty()) {
          figures.done(chunk.records().size(), bytesOf(chunk.records()));
        }
      }
    } catch (AlmadiaException e) {
      figures.failed(1, e);
    }
  }

  private static long bytesOf(List<ReadRecord> records) {
    long bytes = 0;
    for (ReadRecord read : records) {
      bytes += read.record().getKey().size() + read.record().getValue().size();
    }
    return bytes;
  }

  private int report(int threads, LoadStats figures, LoadRunner watch) {
    int exitCode = figures.end(console, "bench consume " + topic);
    JsonObject tree = new JsonObject();
    Table table = new Table("FIGURE", "VALUE");
    tree.addProperty("topic", topic);
    tree.addProperty("from", from);
    tree.addProperty("consumers", threads);
    tree.addProperty("firstRecordMs", figures.firstMs());
    figures.addThroughput(tree, table, from.equals(END));
    watch.addTo(tree, table);
    output().tree(tree, table);
    return exitCode;
  }
}
