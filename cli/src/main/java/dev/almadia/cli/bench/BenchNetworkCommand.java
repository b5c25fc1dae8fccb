// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.bench;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.HostAndPort;
import dev.almadia.v1.Broker;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures the round-trip time to each broker. It makes sequential calls on one connection, which
 * the broker answers from memory.
 */
@Command(
    name = "network",
    description = {
      "Measure the round-trip time to each broker with sequential calls that read and"
          + " write nothing.",
      "To measure throughput, use bench produce and bench consume: the API has no"
          + " call that discards bytes."
    },
    footer = {
      "  almadia bench network",
      "  almadia bench network --server broker-1:9400 --duration 10s -o json",
      ""
    })
final class BenchNetworkCommand extends ClientCommand {
  /** This share of the duration is added as a warm-up, for connecting and the first calls. */
  private static final double WARM_PART = 0.25;

  @Option(
      names = "--duration",
      paramLabel = "TIME",
      converter = Units.TimeConverter.class,
      description = "Length of the run for each broker (default 2s)")
  private Duration duration = Duration.ofSeconds(2);

  @Override
  public Integer call() {
    List<Broker> brokers;
    try (AlmadiaClient client = global.connect()) {
      brokers = client.admin().listBrokers();
    }
    JsonArray list = new JsonArray();
    Table table =
        new Table("BROKER", "ADDRESS", "CALLS/S", "P50 MS", "P99 MS", "P99.9 MS", "MAX MS");
    int failed = 0;
    for (Broker broker : brokers) {
      JsonObject item = new JsonObject();
      item.addProperty("brokerId", broker.getBrokerId());
      item.addProperty("endpoint", broker.getEndpoint());
      try {
        measure(broker, item, table);
      } catch (AlmadiaException e) {
        failed++;
        item.addProperty("failure", String.valueOf(e.getMessage()));
        console.say(Errors.line("bench network, broker " + broker.getBrokerId(), e));
      }
      list.add(item);
    }
    JsonObject tree = new JsonObject();
    tree.add("brokers", list);
    output().tree(tree, table);
    if (failed == 0) {
      return ExitCode.OK;
    }
    return failed == brokers.size() ? ExitCode.UNAVAILABLE : ExitCode.PARTLY_DONE;
  }

  private void measure(Broker broker, JsonObject item, Table table) {
    List<HostAndPort> address = HostAndPort.parseList(broker.getEndpoint());
    try (AlmadiaClient client = global.connect(address)) {
      Admin admin = client.admin();
      double _ = call(admin, new Latencies(), WARM_PART);
      Latencies latencies = new Latencies();
      double seconds = call(admin, latencies, 1 - WARM_PART);
      double perSecond = latencies.count() / seconds;
      item.addProperty("callsPerSecond", perSecond);
      item.add("latencyMs", latencies.json());
      var unusedToo =
          table.row(
              broker.getBrokerId(),
              broker.getEndpoint(),
              Units.count((long) perSecond),
              ms(latencies, 50),
              ms(latencies, 99),
              ms(latencies, 99.9),
              ms(latencies, 100));
    }
  }

  /** Calls for that part of the duration. Returns the seconds that it took. */
  private double call(Admin admin, Latencies latencies, double part) {
    long startNanos = System.nanoTime();
    long spentNanos = 0;
    while (spentNanos < duration.toNanos() * part) {
      long begunNanos = System.nanoTime();
      var _ = admin.serverInfo();
      latencies.addSince(begunNanos);
      spentNanos = System.nanoTime() - startNanos;
    }
    return spentNanos / 1e9;
  }

  private static String ms(Latencies latencies, double percent) {
    return String.format(Locale.ROOT, "%.3f", latencies.ms(percent));
  }
}
