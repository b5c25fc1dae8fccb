// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.server;

import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.ConfigException;
import dev.almadia.broker.config.ConfigLoader;
import dev.almadia.broker.core.StartupException;
import dev.almadia.broker.server.Broker;
import dev.almadia.broker.server.SettingsCheck;
import dev.almadia.broker.server.SystemdStatus;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ConsoleCommand;
import dev.almadia.cli.common.ExitCode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Runs a broker until it is stopped. */
@Command(
    name = "server",
    description = {
      "Run a broker until it is stopped (SIGTERM hands its leaders over first).",
      "Precedence of settings: flag, environment ALMADIA_..., --config file, default."
    },
    footer = {
      "  almadia server --dev  # one broker for development",
      "  almadia server --broker-id 1 --data data/1 --initial-brokers 1=127.0.0.1:9401",
      "  almadia server --broker-id 4 --data data/4 --listen 127.0.0.1:9430"
          + " --internal-listen 127.0.0.1:9431 --http-listen off --join 127.0.0.1:9401 --zone b",
      "  almadia server --config conf/almadia.yaml --set election-timeout-ms=2000",
      "  almadia server --check --config conf/almadia.yaml",
      ""
    })
@SuppressWarnings("unused") // Filled in by picocli.
public final class ServerCommand extends ConsoleCommand {
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  @Option(
      names = "--dev",
      description =
          "Run one broker for development: with the Kafka port at 9092, temporary data unless --data or ALMADIA_DATA is given, and topics that are created at their first use")
  private boolean dev;

  @Option(
      names = "--for-tests",
      description =
          "With --dev: use free ports, print their addresses as JSON when ready, and stop when standard input ends")
  private boolean forTests;

  @Option(
      names = "--check",
      description =
          "Check the settings and the files that they name as a start does, and exit. Changes no file and opens no port")
  private boolean check;

  @Option(names = "--config", paramLabel = "FILE", description = "YAML file with settings")
  private @Nullable Path file;

  @Option(names = "--broker-id", paramLabel = "N", description = "Id in the cluster, above 0")
  private @Nullable String brokerId;

  @Option(names = "--data", paramLabel = "DIR", description = "Data directory")
  private @Nullable String data;

  @Option(
      names = "--listen",
      paramLabel = "HOST:PORT",
      description = "Public gRPC address (default 127.0.0.1:9400)")
  private @Nullable String listen;

  @Option(
      names = "--internal-listen",
      paramLabel = "HOST:PORT",
      description = "gRPC address for the other brokers (default 127.0.0.1:9401)")
  private @Nullable String internalListen;

  @Option(
      names = "--http-listen",
      paramLabel = "HOST:PORT",
      description =
          "HTTP address for console, API, metrics and health, or off (default 127.0.0.1:9402)")
  private @Nullable String httpListen;

  @Option(
      names = "--kafka-listen",
      paramLabel = "HOST:PORT",
      description =
          "Address for clients that speak Kafka's protocol, or a list NAME=HOST:PORT,... (default off)")
  private @Nullable String kafkaListen;

  @Option(
      names = "--advertise",
      paramLabel = "HOST:PORT",
      description = "Address advertised to clients (default: --listen)")
  private @Nullable String advertise;

  @Option(
      names = "--internal-advertise",
      paramLabel = "HOST:PORT",
      description = "Address advertised to brokers (default: --internal-listen)")
  private @Nullable String internalAdvertise;

  @Option(
      names = "--initial-brokers",
      paramLabel = "ID=HOST:PORT,...",
      description =
          "Internal addresses of the brokers that form the cluster; identical on every broker")
  private @Nullable String initialBrokers;

  @Option(
      names = "--join",
      paramLabel = "HOST:PORT,...",
      description =
          "Internal addresses of brokers in the cluster to join. With --initial-brokers, they are asked before a new cluster is formed")
  private @Nullable String join;

  @Option(
      names = "--zone",
      paramLabel = "NAME",
      description =
          "Failure domain, such as a rack; a partition's replicas are spread across zones")
  private @Nullable String zone;

  @Option(
      names = "--certs",
      paramLabel = "DIR",
      description = "Directory with ca.crt, tls.crt and tls.key; see 'almadia certs'")
  private @Nullable String certs;

  @Option(
      names = "--insecure",
      description =
          "Accept that security is not enforced, despite ports beyond loopback or --certs")
  private boolean insecure;

  @Option(names = "--log-format", paramLabel = "FORMAT", description = "text or json")
  private @Nullable String logFormat;

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description = "Any other broker setting; repeatable")
  private Map<String, String> settings = new LinkedHashMap<>();

  private final DevBroker devBroker = new DevBroker();

  // Another one if the broker begins anew; read by the thread that stops it.
  private volatile @Nullable Broker running;

  @Override
  public Integer call() throws InterruptedException, IOException {
    if (forTests && !dev) {
      throw CliException.usage("--for-tests needs --dev");
    }
    if (dev && (file != null || join != null)) {
      throw CliException.usage(
          "--dev runs one broker without a file; leave out --config and --join");
    }
    if (check) {
      check();
      return ExitCode.OK;
    }
    SystemdStatus systemd = SystemdStatus.follow(() -> running);
    Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(systemd), "almadia-stop"));
    try {
      run(load(dev ? devBroker.settings(overrides(), System.getenv(), forTests) : overrides()));
    } catch (CliException e) {
      systemd.stop(String.valueOf(e.getMessage()));
      throw e;
    } finally {
      stop(systemd);
    }
    return ExitCode.OK;
  }

  private void check() {
    if (dev) {
      throw CliException.usage("--dev has its own settings; leave out --check");
    }
    BrokerConfig config = load(overrides());
    try {
      SettingsCheck.run(config, this::warn);
    } catch (StartupException e) {
      throw failed(e);
    }
    console.say("almadia: the settings of broker " + config.brokerId() + " are valid");
  }

  private void warn(String warning) {
    console.say("almadia: warning: " + warning);
  }

  private static CliException failed(StartupException e) {
    return new CliException(ExitCode.FAILED, String.valueOf(e.getMessage()));
  }

  private BrokerConfig load(Map<String, String> overrides) {
    try {
      return forTests
          ? ConfigLoader.loadForTests(overrides)
          : ConfigLoader.load(file, overrides, this::warn);
    } catch (ConfigException e) {
      throw CliException.usage(
          e.getMessage()
              + (overrides.isEmpty() && file == null
                  ? "; to try Almadia, run: almadia server --dev"
                  : ""));
    }
  }

  private void run(BrokerConfig config) throws InterruptedException {
    Broker broker = start(config);
    if (dev) {
      devBroker.announce(broker, console, forTests);
    }
    broker.awaitStop();
    while (broker.beginsAnew()) {
      broker = start(config);
      broker.awaitStop();
    }
  }

  private void stop(SystemdStatus systemd) {
    systemd.stop("the broker stops");
    Broker last = running;
    if (last != null) {
      last.stop();
    }
    devBroker.deleteTemporaryData();
  }

  private Broker start(BrokerConfig config) {
    Broker broker;
    try {
      broker = Broker.start(config);
    } catch (StartupException e) {
      throw failed(e);
    }
    console.say(
        "almadia: broker "
            + config.brokerId()
            + " listens for clients at port "
            + broker.publicPort()
            + ", brokers at "
            + broker.internalPort()
            + (broker.httpPort() == 0 ? "" : ", metrics and health at " + broker.httpPort()));
    broker.consoleUrl().ifPresent(url -> console.say("console: " + url));
    running = broker;
    return broker;
  }

  private Map<String, String> overrides() {
    Map<String, String> overrides = new LinkedHashMap<>(settings);
    put(overrides, "broker-id", brokerId);
    put(overrides, "data", data);
    put(overrides, "listen", listen);
    put(overrides, "internal-listen", internalListen);
    put(overrides, "http-listen", httpListen);
    put(overrides, "kafka-listen", kafkaListen);
    put(overrides, "advertise", advertise);
    put(overrides, "internal-advertise", internalAdvertise);
    put(overrides, "initial-brokers", initialBrokers);
    put(overrides, "join", join);
    put(overrides, "zone", zone);
    put(overrides, "certs", certs);
    put(overrides, "insecure", insecure ? "true" : null);
    put(overrides, "log-format", logFormat);
    return overrides;
  }

  private static void put(Map<String, String> into, String key, @Nullable String value) {
    if (value != null) {
      into.put(key, value);
    }
  }
}
