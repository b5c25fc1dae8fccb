// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.demo;

import dev.almadia.broker.config.ConfigException;
import dev.almadia.broker.config.ConfigLoader;
import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.core.StartupException;
import dev.almadia.broker.loopback.LoopbackNetwork;
import dev.almadia.broker.server.Broker;
import dev.almadia.broker.server.FatalHandler;
import dev.almadia.cli.certs.CertificateAuthority;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.client.ClientOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Three brokers in this process, each with its own ports on loopback and its own data directory.
 * One thread; {@link #stop} from any.
 */
public final class DemoCluster {
  public static final int BROKERS = 3;

  private final Path directory;
  private boolean isSecure;
  private boolean hasKafkaPorts;
  private final Map<String, String> overrides = new LinkedHashMap<>();
  private final Map<Integer, List<Integer>> ports = new TreeMap<>();
  private final Map<Integer, Broker> brokers = new ConcurrentHashMap<>();
  private final AtomicReference<Throwable> fatal = new AtomicReference<>();

  public DemoCluster(Path directory) throws IOException {
    this.directory = directory;
    List<Integer> chosen = DemoPorts.choose(BROKERS);
    for (int id = 1; id <= BROKERS; id++) {
      int first = (id - 1) * DemoPorts.PER_BROKER;
      ports.put(id, List.copyOf(chosen.subList(first, first + DemoPorts.PER_BROKER)));
    }
  }

  /** Gives the brokers certificates, so that they enforce security. Call it before they start. */
  public void secure() throws IOException {
    CertificateAuthority authority = CertificateAuthority.create(directory.resolve("certs"));
    for (int id = 1; id <= BROKERS; id++) {
      Path _ =
          authority.issueBroker(
              id, List.of("127.0.0.1", "localhost"), CertificateAuthority.VALID_DEFAULT);
    }
    Path _ = authority.issueClient("admin", CertificateAuthority.VALID_DEFAULT);
    isSecure = true;
  }

  /** Gives all brokers a setting. Call it before they start. */
  public void set(String setting, String value) {
    overrides.put(setting, value);
  }

  /** Gives the brokers Kafka's usual ports if all three are free. Call it before they start. */
  void useKafkaPortsIfFree() {
    hasKafkaPorts = DemoPorts.claim(DemoPorts.KAFKA);
  }

  /** Leads the links between the brokers through a network. Call it before they start. */
  void linkThrough(LoopbackNetwork network) throws IOException {
    for (int id = 1; id <= BROKERS; id++) {
      network.add(id, Endpoint.parse(address(id, 1)));
    }
  }

  /** The address of a broker's Kafka port; empty if it has none. */
  Optional<String> kafkaEndpoint(int id) {
    return hasKafkaPorts
        ? Optional.of("127.0.0.1:" + DemoPorts.KAFKA.get(id - 1))
        : Optional.empty();
  }

  boolean isSecure() {
    return isSecure;
  }

  /** The certificate directory of {@code admin}, {@code broker-N} or {@code ca}. */
  public Path certs(String holder) {
    return directory.resolve("certs").resolve(holder);
  }

  /** The options of a client that may do everything. */
  public ClientOptions clientOptions() {
    ClientOptions plain = ClientOptions.of(servers());
    return isSecure ? plain.withCerts(certs("admin")) : plain;
  }

  /** Starts a broker, or starts it again after a kill. */
  public void start(int id) {
    start(id, (failed, cause) -> fatal.compareAndSet(null, cause));
  }

  /** Starts a broker whose fatal error goes to the given handler, and not to {@link #fatal}. */
  public Broker start(int id, FatalHandler onFatal) {
    Map<String, String> settings = new LinkedHashMap<>();
    settings.put("broker-id", String.valueOf(id));
    settings.put("data", directory.resolve("broker-" + id).toString());
    settings.put("listen", address(id, 0));
    settings.put("internal-listen", address(id, 1));
    settings.put("http-listen", address(id, 2));
    settings.put("kafka-listen", kafkaEndpoint(id).orElse("off"));
    List<String> initial = new ArrayList<>();
    ports.keySet().forEach(other -> initial.add(other + "=" + address(other, 1)));
    settings.put("initial-brokers", String.join(",", initial));
    if (isSecure) {
      settings.put("certs", certs("broker-" + id).toString());
    }
    // Three brokers share one heap.
    settings.put("tail-cache-bytes", "16MiB");
    settings.put("inflight-bytes", "16MiB");
    settings.put("memtable-bytes", "16MiB");
    settings.put("block-cache-bytes", "16MiB");
    settings.putAll(overrides);
    try {
      Broker broker = Broker.start(ConfigLoader.loadForTests(settings), onFatal);
      brokers.put(id, broker);
      return broker;
    } catch (ConfigException | StartupException e) {
      throw new CliException(
          ExitCode.FAILED, "broker " + id + " failed to start: " + e.getMessage());
    }
  }

  private String address(int id, int which) {
    List<Integer> its = ports.getOrDefault(id, List.of());
    return "127.0.0.1:" + its.get(which);
  }

  /** Public address of a broker. */
  String endpoint(int id) {
    return address(id, 0);
  }

  /** The address of a broker's web console; empty if the broker is down or its HTTP API is off. */
  Optional<String> consoleUrl(int id) {
    return Optional.ofNullable(brokers.get(id)).flatMap(Broker::consoleUrl);
  }

  /** The ids of the running brokers, in order. */
  List<Integer> running() {
    return brokers.keySet().stream().sorted().toList();
  }

  /** Public addresses of all brokers, separated by commas. */
  public String servers() {
    List<String> all = new ArrayList<>();
    ports.keySet().forEach(id -> all.add(endpoint(id)));
    return String.join(",", all);
  }

  /** Ends a broker as a kill of its process would. */
  public void kill(int id) {
    Broker broker = brokers.remove(id);
    if (broker != null) {
      broker.kill();
    }
  }

  public void stop() {
    List<Thread> threads = new ArrayList<>();
    for (Broker broker : brokers.values()) {
      Thread thread = new Thread(broker::stop, "almadia-demo-stop");
      thread.start();
      threads.add(thread);
    }
    brokers.clear();
    try {
      for (Thread thread : threads) {
        thread.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns the failure of a broker that ended without being killed, if there was one. */
  @Nullable Throwable fatal() {
    return fatal.get();
  }
}
