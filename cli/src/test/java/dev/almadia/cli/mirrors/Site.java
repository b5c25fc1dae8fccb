// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.mirrors;

import dev.almadia.broker.config.DevSettings;
import dev.almadia.broker.server.Broker;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.Hang;
import dev.almadia.cli.testing.RealBrokers;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ClientOptions;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** A cluster of one real broker with a Kafka port. */
final class Site implements AutoCloseable {
  private final RealBrokers brokers = new RealBrokers();
  private final Broker broker;
  final AlmadiaClient client;
  final String kafka;

  Site(Path data) throws Exception {
    Map<String, String> settings = DevSettings.atFreePorts(List.of(data)).get(0);
    settings.keySet().removeIf(key -> key.contains("auto-create"));
    // Manifests follow this time, so a restore soon finds what was uploaded.
    settings.put("object-keep-ms", "10000");
    DevSettings.formCluster(List.of(settings));
    kafka = settings.get("kafka-listen");
    broker = brokers.start(settings);
    Hang.await().until(broker::isReady);
    client =
        AlmadiaClient.connect(
            ClientOptions.to(server()).timeout(Hang.HANG).connectTimeout(Hang.HANG).build());
  }

  private String server() {
    return "127.0.0.1:" + broker.publicPort();
  }

  Cli.Run run(String line, String input) {
    Cli cli = new Cli();
    cli.input = input;
    return cli.plain((line + " --server " + server()).split(" +"));
  }

  Cli.Run run(String line) {
    return run(line, "");
  }

  /** The output of a command that succeeds. */
  String out(String line) {
    return run(line).succeeds().out();
  }

  /** Writes records, each given as KEY:VALUE. */
  void write(String topic, String... records) {
    run("produce " + topic + " --key-separator :", String.join("\n", records) + "\n").succeeds();
  }

  /** Each record as OFFSET=VALUE. */
  List<String> read(String topicAndOptions) {
    return out("consume " + topicAndOptions + " --until-end -f %o=%v\\n").lines().toList();
  }

  /** Creates a mirror that is named like its one topic, and waits for the copy. */
  void mirror(String topic, Site source) {
    out("mirrors create " + topic + " --topics " + topic + " --from " + source.kafka);
    catchUp(topic);
  }

  void catchUp(String topic) {
    out(
        "mirrors describe "
            + topic
            + " "
            + topic
            + " --until-caught-up --wait-at-most "
            + Hang.HANG_SECONDS
            + "s");
  }

  @Override
  public void close() {
    client.close();
    brokers.close();
  }
}
