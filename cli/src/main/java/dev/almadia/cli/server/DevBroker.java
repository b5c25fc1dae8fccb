// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.server;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import com.google.gson.JsonObject;
import dev.almadia.broker.config.DevSettings;
import dev.almadia.broker.config.Setting;
import dev.almadia.broker.server.Broker;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.Errors;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What {@code server --dev} adds to a broker. */
final class DevBroker {
  private static final long POLL_MS = 10;

  private @Nullable Path temporary;

  /** The defaults for development, under the variables and the command line. */
  synchronized Map<String, String> settings(
      Map<String, String> given, Map<String, String> environment, boolean forTests)
      throws IOException {
    // A test's broker is always new and has free ports, whatever the developer's shell has set.
    Map<String, String> chosen = forTests ? new HashMap<>() : variables(environment);
    chosen.putAll(given);
    String named = chosen.get(Setting.DATA.key());
    temporary = named == null ? Files.createTempDirectory("almadia-dev-") : null;
    Path data = named == null ? Objects.requireNonNull(temporary) : Path.of(named);
    Map<String, String> settings =
        forTests ? DevSettings.atFreePorts(List.of(data)).get(0) : DevSettings.atUsualPorts(data);
    settings.putAll(chosen);
    DevSettings.formCluster(List.of(settings));
    return settings;
  }

  /**
   * The variables for which development has other defaults. Those are passed as options, so they
   * would hide the variables.
   */
  private static Map<String, String> variables(Map<String, String> environment) {
    Set<String> hidden = new HashSet<>(DevSettings.atUsualPorts(Path.of("")).keySet());
    hidden.add(Setting.INITIAL_BROKERS.key());
    Map<String, String> values = new HashMap<>();
    for (Setting setting : Setting.values()) {
      String value = environment.getOrDefault(setting.variable(), "");
      if (hidden.contains(setting.key()) && !value.isEmpty()) {
        values.put(setting.key(), value);
      }
    }
    return values;
  }

  /** Waits until the broker serves, and says where. */
  void announce(Broker broker, Console console, boolean forTests) throws InterruptedException {
    if (forTests) {
      stopAtEndOfInput(broker, console);
    }
    while (!broker.isReady()) {
      if (broker.hasEnded()) {
        return;
      }
      Thread.sleep(POLL_MS);
    }
    JsonObject addresses = new JsonObject();
    String server = broker.config().network().listen().withPort(broker.publicPort()).toString();
    String kafka = Objects.toString(broker.config().kafka().listen(), "off");
    addresses.addProperty("server", server);
    addresses.addProperty("kafkaServer", kafka);
    addresses.addProperty("httpUrl", broker.consoleUrl().orElse(""));
    if (forTests) {
      console.out().println(addresses);
      console.out().flush();
    }
    console.say(
        "almadia: ready at "
            + server
            + ", and for Kafka clients at "
            + kafka
            + (isTemporary() ? "; the data is deleted at the end" : ""));
  }

  private static void stopAtEndOfInput(Broker broker, Console console) {
    Thread watcher =
        new Thread(
            () -> {
              try {
                console.in().transferTo(OutputStream.nullOutputStream());
              } catch (IOException e) {
                console.say("almadia: standard input failed: " + Errors.why(e));
              }
              broker.stop();
            },
            "almadia-input");
    watcher.setDaemon(true);
    watcher.start();
  }

  private synchronized boolean isTemporary() {
    return temporary != null;
  }

  synchronized void deleteTemporaryData() {
    if (temporary != null) {
      try {
        MoreFiles.deleteRecursively(temporary, RecursiveDeleteOption.ALLOW_INSECURE);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      temporary = null;
    }
  }
}
