// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import dev.almadia.client.HostAndPort;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs brokers on this machine, with addresses from a {@link HostNetwork}. Every resource is listed
 * in the {@link CleanupLog}. {@link #close} removes exactly those, and also runs at JVM shutdown.
 */
final class LocalSite implements Site {
  private final SiteSpec spec;
  private final CleanupLog cleanupLog;
  private final HostNetwork network;
  private final BrokerHosts maker;
  private final SortedMap<Integer, BrokerHost> hosts = new ConcurrentSkipListMap<>();

  /**
   * The flags with which each broker finds the cluster and the object store, and proves its
   * identity.
   */
  private final Map<Integer, List<String>> membership = new HashMap<>();

  private @Nullable SourceCluster sourceCluster;

  // Set before the first broker is made.
  private volatile @Nullable StoreServer storeServer;
  private volatile List<String> storeSettings = List.of();

  LocalSite(SiteSpec spec, CleanupLog cleanupLog, HostNetwork network, BrokerHosts maker) {
    this.spec = spec;
    this.maker = maker;
    this.cleanupLog = cleanupLog;
    this.network = network;
  }

  /** Makes the brokers that form the cluster; none runs yet. */
  void found() {
    if (spec.hasObjectStore()) {
      makeObjectStore();
    }
    List<Integer> ids = IntStream.rangeClosed(1, spec.brokers()).boxed().toList();
    ids.forEach(network::add);
    String all =
        ids.stream()
            .map(id -> id + "=" + network.internalAddress(id))
            .collect(Collectors.joining(","));
    ids.forEach(id -> addHost(id, List.of("--initial-brokers", all)));
  }

  private void makeObjectStore() {
    try {
      Path directory = maker.makeDirectory("objects");
      if (StoreServer.isInstalled()) {
        storeServer =
            new StoreServer(cleanupLog, directory, spec.directory().resolve("objects.log"));
      } else {
        storeSettings = List.of("object-store=file:" + directory);
      }
    } catch (IOException e) {
      throw new SiteException("cannot make the object store", e);
    }
  }

  private void addHost(int broker, List<String> flags) {
    try {
      hosts.put(broker, maker.make(broker));
      List<String> all = new ArrayList<>(flags);
      List<String> names =
          Stream.of(address(broker), internalAddress(broker))
              .map(address -> HostAndPort.parse(address).host())
              .toList();
      certificates()
          .ifPresentOrElse(
              issuer ->
                  all.addAll(List.of("--certs", issuer.issueBroker(broker, names).toString())),
              () -> all.addAll(HostNetwork.INSECURE));
      StoreServer server = storeServer;
      (server == null ? storeSettings : server.add(broker, network.clientsHost()))
          .forEach(setting -> all.addAll(List.of("--set", setting)));
      membership.put(broker, all);
    } catch (IOException e) {
      throw new SiteException("cannot make the disk of broker " + broker, e);
    }
  }

  @Override
  public synchronized int add() {
    int broker = hosts.lastKey() + 1;
    if (broker > BROKERS_MAX) {
      throw new SiteException("a site has room for " + BROKERS_MAX + " brokers");
    }
    String others =
        hosts.keySet().stream().map(network::internalAddress).collect(Collectors.joining(","));
    network.add(broker);
    addHost(broker, List.of("--join", others));
    return broker;
  }

  @Override
  public String text() {
    return hosts.size() + " brokers " + network.text();
  }

  @Override
  public List<Integer> brokers() {
    return List.copyOf(hosts.keySet());
  }

  @Override
  public String address(int broker) {
    return network.address(broker);
  }

  @Override
  public String kafkaAddress(int broker) {
    return network.kafkaAddress(broker);
  }

  String internalAddress(int broker) {
    return network.internalAddress(broker);
  }

  @Override
  public synchronized void start(int broker) {
    BrokerHost host = host(broker);
    List<String> command = new ArrayList<>(host.entry());
    command.addAll(network.entry(broker));
    command.addAll(spec.command());
    command.addAll(List.of("--broker-id", "" + broker));
    command.addAll(List.of("--data", host.disk().directory().toString()));
    command.addAll(network.flags(broker));
    command.addAll(membership.getOrDefault(broker, List.of()));
    Map<String, String> environment = new HashMap<>(spec.environment());
    environment.putAll(host.environment());
    environment.putAll(network.environment());
    Process process = host.process().start(command, environment);
    cleanupLog.note(HostResource.of(process));
  }

  @Override
  public void startAll() {
    brokers().stream().filter(broker -> !isRunning(broker)).forEach(this::start);
    storeServer().ifPresent(StoreServer::start);
  }

  @Override
  public void kill(int broker) {
    host(broker).process().kill();
  }

  @Override
  public void killAll() {
    hosts.values().forEach(host -> host.process().beginKill());
    hosts.values().forEach(host -> host.process().kill());
  }

  @Override
  public boolean stop(int broker, Duration atMost) {
    return host(broker).process().stop(atMost);
  }

  @Override
  public void freeze(int broker) {
    host(broker).process().signal("STOP");
  }

  @Override
  public void thaw(int broker) {
    host(broker).process().signal("CONT");
  }

  @Override
  public boolean isRunning(int broker) {
    return host(broker).process().isRunning();
  }

  @Override
  public boolean isReady(int broker) {
    return isRunning(broker) && Health.isReady(network.httpAddress(broker));
  }

  @Override
  public Path log(int broker) {
    return host(broker).process().log();
  }

  @Override
  public synchronized List<Path> brokerLogs() {
    return Stream.concat(
            brokers().stream().map(this::log),
            Stream.ofNullable(sourceCluster).map(SourceCluster::log))
        .toList();
  }

  @Override
  public Network network() {
    return network;
  }

  @Override
  public Optional<Certificates> certificates() {
    return Optional.ofNullable(spec.certificates());
  }

  @Override
  public Optional<StoreServer> storeServer() {
    return Optional.ofNullable(storeServer);
  }

  @Override
  public synchronized SourceCluster sourceCluster() {
    if (sourceCluster == null) {
      try {
        sourceCluster = new SourceCluster(spec, cleanupLog, network, maker.makeDirectory("source"));
      } catch (IOException e) {
        throw new SiteException("cannot make the source cluster", e);
      }
    }
    return sourceCluster;
  }

  @Override
  public Disk disk(int broker) {
    return host(broker).disk();
  }

  @Override
  public Machine machine(int broker) {
    return host(broker).machine();
  }

  private BrokerHost host(int broker) {
    BrokerHost host = hosts.get(broker);
    if (host == null) {
      throw new IllegalArgumentException("no broker " + broker);
    }
    return host;
  }

  @Override
  public synchronized void close() {
    // All at once, before the cleanup log waits for each.
    hosts.values().forEach(host -> host.process().beginKill());
    storeServer().ifPresent(StoreServer::close);
    network.close();
    cleanupLog.close();
  }
}
