// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.chaos;

import dev.almadia.broker.config.Setting;
import dev.almadia.chaos.cluster.ProcessCluster;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.text.Units;
import dev.almadia.codec.text.Suggestions;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** The options that {@code chaos cluster} and {@code chaos exec} share. */
@SuppressWarnings("unused") // Filled in by picocli.
final class ClusterOptions {
  /** So many brokers can form a cluster together. */
  private static final int BROKERS_MAX = 7;

  /** The network depends on these settings, and cannot recognize writes under TLS. */
  private static final Pattern FIXED =
      Pattern.compile("broker-id|data|initial-brokers|join|certs|(.*-)?(listen|advertise)");

  @Option(
      names = "--brokers",
      paramLabel = "N",
      description = "Number of brokers, 1 to 7 (default 3)")
  private int brokers = 3;

  @Option(names = "--set", paramLabel = "KEY=VALUE", description = "A setting for all brokers")
  private Map<String, String> settings = new LinkedHashMap<>();

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  int brokers() {
    return brokers;
  }

  void check() {
    if (brokers < 1 || brokers > BROKERS_MAX) {
      throw CliException.usage("brokers must be from 1 to " + BROKERS_MAX);
    }
    List<String> keys = Stream.of(Setting.values()).map(Setting::key).toList();
    for (String key : settings.keySet()) {
      if (!keys.contains(key)) {
        throw CliException.usage(
            "no setting '"
                + key
                + "'"
                + Suggestions.near(key, keys)
                    .map(near -> "; did you mean '" + near + "'?")
                    .orElse(""));
      }
      if (FIXED.matcher(key).matches()) {
        throw CliException.usage(
            "this cluster has its own ids, addresses and data, and no TLS; leave out --set " + key);
      }
    }
  }

  /** Starts the brokers, and waits until all serve. */
  void form(ProcessCluster cluster, Console console) throws IOException, InterruptedException {
    console.say(
        "chaos: starting "
            + Units.count(brokers, "broker")
            + "; until the end, the logs are in "
            + cluster.directory());
    cluster.form(brokers, BrokerCommandLine.forTests(cluster.directory()), settings);
  }
}
