// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.bench;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.Pacer;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.v1.Topic;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures how one flooding connection affects all others.
 *
 * <p>The others write at a steady rate throughout. The load is open-loop, so stalls count in full.
 * Windows with and without the flood alternate, so background noise affects both. Records scheduled
 * in the first second after a switch are not counted.
 */
@Command(
    name = "flood",
    description = {
      "Produce lightly on many connections, and compare their latency with and"
          + " without one flooding connection, in alternating windows.",
      "The flooding connection sends the largest batches that its topic accepts, as"
          + " fast as it can, and never reads a response. Exit code 7 if writes on the"
          + " other connections failed."
    },
    footer = {
      "  almadia bench flood --topic load",
      "  almadia bench flood --topic load --connections 500 --rate 1000 --rounds 10 -o json",
      ""
    })
final class BenchFloodCommand extends ClientCommand {
  private static final int CONNECTIONS_MAX = 2_000;
  private static final int RATE_MAX = 100_000;
  private static final int STREAMS_MAX = 1_000;
  private static final int RECORD_BYTES = 1_024;
  private static final long SECOND_NANOS = 1_000_000_000;
  private static final Duration SETTLE = Duration.ofSeconds(1);

  @Option(
      names = "--topic",
      required = true,
      paramLabel = "TOPIC",
      description = "Topic to write to")
  private String topic;

  @Option(
      names = "--flood-topic",
      paramLabel = "TOPIC",
      description = "Topic to flood (default: --topic)")
  private String floodTopic;

  @Option(
      names = "--connections",
      paramLabel = "N",
      description = "Number of lightly loaded connections (default 199)")
  private int connections = 199;

  @Option(
      names = "--rate",
      paramLabel = "N",
      description = "Total records/s of these connections, 1 KiB each (default 200)")
  private int rate = 200;

  @Option(
      names = "--streams",
      paramLabel = "N",
      description = "Streams on the flooding connection (default 8)")
  private int streams = 8;

  @Option(
      names = "--rounds",
      paramLabel = "N",
      description = "Pairs of windows, without and with the flood (default 5)")
  private int rounds = 5;

  @Option(
      names = "--window",
      paramLabel = "TIME",
      converter = Units.TimeConverter.class,
      description = "Length of a window (default 6s)")
  private Duration window = Duration.ofSeconds(6);

  @Option(
      names = "--warm",
      paramLabel = "TIME",
      converter = Units.TimeConverter.class,
      description =
          "Warm-up before the first window (default 10s), plus half as long with the flood")
  private Duration warm = Duration.ofSeconds(10);

  private final LightProducers.Seen uncounted = new LightProducers.Seen(null);
  private final LightProducers.Seen quiet = new LightProducers.Seen(null);
  private final LightProducers.Seen flooded = new LightProducers.Seen(null);
  private final JsonArray windows = new JsonArray();

  @Override
  public Integer call() throws InterruptedException {
    check();
    int partitions;
    Topic flood;
    try (AlmadiaClient client = global.connect()) {
      partitions = client.admin().getTopic(topic).getPartitions();
      flood = client.admin().getTopic(floodTopic);
    }

    double floodSeconds = 0;
    long floodBytes;
    try (LightProducers others =
            new LightProducers(
                global.clientOptions(), topic, partitions, connections, RECORD_BYTES);
        Flooder flooder = new Flooder(global.clientOptions(), flood)) {
      others.connect(uncounted);
      load(others, uncounted, warm);
      // Big batches warm up, too: their code, and the memory that the brokers' stores take for
      // them.
      flooder.start(streams);
      load(others, uncounted, warm.dividedBy(2));
      flooder.stop();
      long warmBytes = flooder.sentBytes();
      for (int round = 0; round < rounds; round++) {
        measure(others, "without", quiet);
        long startNanos = System.nanoTime();
        flooder.start(streams);
        measure(others, "with", flooded);
        flooder.stop();
        floodSeconds += (System.nanoTime() - startNanos) / 1e9;
      }
      floodBytes = flooder.sentBytes() - warmBytes;
    }
    return report(floodBytes / 1e6 / floodSeconds);
  }

  private void check() {
    floodTopic = floodTopic == null ? topic : floodTopic;
    if (connections < 1 || connections > CONNECTIONS_MAX || rate < 1 || rate > RATE_MAX) {
      throw CliException.usage(
          ("--connections must be from 1 to " + CONNECTIONS_MAX)
              + (", --rate from 1 to " + RATE_MAX));
    }
    if (streams < 1 || streams > STREAMS_MAX || rounds < 1) {
      throw CliException.usage(
          "--streams must be from 1 to " + STREAMS_MAX + ", --rounds at least 1");
    }
  }

  /** One window; what is due before and behind it belongs to none. */
  private void measure(LightProducers others, String name, LightProducers.Seen total) {
    // Otherwise the flood's garbage pauses this program in a window, and the brokers get the blame.
    System.gc();
    load(others, uncounted, SETTLE);
    LightProducers.Seen seen = new LightProducers.Seen(total);
    load(others, seen, window);
    load(others, uncounted, SETTLE);
    JsonObject item = json(seen);
    item.addProperty("flood", name);
    windows.add(item);
    console.say(
        String.format(
            Locale.ROOT,
            "%-7s flood: p50 %.1f ms, p99 %.1f ms, %d failed",
            name,
            seen.ms(50),
            seen.ms(99),
            seen.failed()));
  }

  private void load(LightProducers others, LightProducers.Seen seen, Duration duration) {
    long startNanos = System.nanoTime();
    long total = duration.toMillis() * rate / 1_000;
    for (long i = 0; i < total; i++) {
      long due = startNanos + i * SECOND_NANOS / rate;
      Pacer.awaitUntil(due);
      var _ = others.write(due, seen);
    }
  }

  private static JsonObject json(LightProducers.Seen seen) {
    JsonObject item = new JsonObject();
    item.addProperty("writes", seen.written());
    item.addProperty("failed", seen.failed());
    item.addProperty("p50Ms", seen.ms(50));
    item.addProperty("p99Ms", seen.ms(99));
    item.addProperty("maxMs", seen.ms(100));
    return item;
  }

  private int report(double floodMegabytesPerSecond) {
    JsonObject tree = new JsonObject();
    Table table = new Table("FLOOD", "WRITES", "FAILED", "P50 MS", "P99 MS", "MAX MS");
    for (LightProducers.Seen seen : List.of(quiet, flooded)) {
      String name = seen == quiet ? "without" : "with";
      tree.add(name, json(seen));
      table.row(
          name,
          Units.count(seen.written()),
          Units.count(seen.failed()),
          String.format(Locale.ROOT, "%.1f", seen.ms(50)),
          String.format(Locale.ROOT, "%.1f", seen.ms(99)),
          String.format(Locale.ROOT, "%.1f", seen.ms(100)));
    }
    tree.addProperty("topic", topic);
    tree.addProperty("connections", connections);
    tree.addProperty("rate", rate);
    tree.addProperty("floodMegabytesPerSecond", floodMegabytesPerSecond);
    tree.add("windows", windows);
    output().tree(tree, table);
    for (LightProducers.Seen seen : List.of(quiet, flooded, uncounted)) {
      AlmadiaException failure = seen.firstFailure();
      if (failure != null) {
        console.say(Errors.line("bench flood " + topic, failure));
      }
    }
    console.say(
        String.format(
            Locale.ROOT,
            "p99 with the flood is %.1f times that without; it wrote %.0f MB/s",
            flooded.ms(99) / quiet.ms(99),
            floodMegabytesPerSecond));
    long failed = quiet.failed() + flooded.failed() + uncounted.failed();
    return failed == 0 ? ExitCode.OK : ExitCode.PARTLY_DONE;
  }
}
