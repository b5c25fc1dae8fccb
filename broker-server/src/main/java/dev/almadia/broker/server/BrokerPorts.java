// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.config.FileBudget;
import dev.almadia.broker.config.KafkaConfig;
import dev.almadia.broker.config.Version;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.StartupException;
import dev.almadia.broker.metrics.MetricsPage;
import dev.almadia.broker.routing.Loop;
import dev.almadia.broker.security.tls.GrpcSecurity;
import dev.almadia.broker.transport.grpc.GrpcServers;
import dev.almadia.broker.transport.grpc.HealthService;
import dev.almadia.broker.transport.http.HttpFront;
import dev.almadia.broker.transport.http.HttpLimits;
import dev.almadia.broker.transport.http.HttpSecurity;
import dev.almadia.internal.v1.BrokerRegistration;
import dev.almadia.internal.v1.KafkaListenerAddress;
import io.grpc.Server;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The ports of a broker: gRPC for clients and for brokers, HTTP and Kafka. The thread that starts
 * the broker opens them. Afterwards any thread may call.
 */
final class BrokerPorts {
  /** The log names the broker, whose start these lines belong to. */
  private static final Logger LOG = LoggerFactory.getLogger(Broker.class);

  /** Watchers of the gRPC health service see a change within this time. */
  private static final long HEALTH_TURN_MS = 200;

  /** What the ports share with the broker's own connections. */
  record Transport(
      GrpcSecurity security, SystemPlatform.Loops loops, PrometheusMeterRegistry meters) {}

  private final BrokerConfig config;
  private final RunningBroker running;
  private final BrokerServices services;
  private final GrpcSecurity grpcSecurity;
  private final SystemPlatform.Loops loops;
  private final PrometheusMeterRegistry meters;
  private final HealthService health;

  // Each is null until it is open, and the last two also if they are off.
  private @Nullable Server publicServer;
  private @Nullable Server internalServer;
  private @Nullable HttpFront http;
  private KafkaModule.@Nullable Port kafka;

  BrokerPorts(
      BrokerConfig config, RunningBroker running, BrokerServices services, Transport transport) {
    this.config = config;
    this.running = running;
    this.services = services;
    this.grpcSecurity = transport.security();
    this.loops = transport.loops();
    this.meters = transport.meters();
    health = new HealthService(services.forClients(), () -> running.isReady() && isDiskUsable());
  }

  /** After a failure, {@link #close} closes the ports that were opened. */
  void open() throws StartupException {
    FileBudget files = FileBudget.of(config);
    BrokerConfig.Network network = config.network();
    GrpcServers servers =
        new GrpcServers(meters, running::checkMethod, config.limits().maxCallsPerConnection());
    internalServer =
        servers.startInternal(
            network.internalListen(),
            services.forBrokers(),
            grpcSecurity.internalPort(files.internalPort()),
            loops.peers());
    publicServer =
        servers.startPublic(
            network.listen(),
            new GrpcServers.PublicServices(
                network.servesReflection() ? services.withReflection() : services.forClients(),
                health,
                services.memoryGate()),
            grpcSecurity.publicPort(config, files.publicPort(), running.memory()),
            loops.clients());
    Endpoint httpListen = network.httpListen();
    if (httpListen != null) {
      http =
          HttpFront.start(
              httpListen,
              "almadia-" + config.brokerId() + "-",
              network.httpAccess(),
              httpContent(servers),
              HttpLimits.DEFAULT.within(files.httpPort()));
    }
    openKafka(servers);
  }

  /** Keeps the health checks and the TLS connections current. Call it when the broker runs. */
  void startChecks() {
    if (http != null) {
      services.catchUp().start();
    }
    Loop.every("the refresh of the ports", running.timers(), HEALTH_TURN_MS, this::refresh)
        .startNow();
  }

  private void refresh() {
    health.refresh();
    grpcSecurity.recheck();
  }

  private void openKafka(GrpcServers servers) throws StartupException {
    Endpoint listen = config.kafka().listen();
    if (listen != null) {
      var publicApi = services.forClients().stream().map(servers::forKafka).toList();
      kafka =
          KafkaModule.find(listen)
              .open(new KafkaModule.Parts(config, running, services, publicApi));
      for (KafkaConfig.Listener listener : kafka.listeners()) {
        LOG.info(
            "broker {} listens on {} (Kafka{})",
            config.brokerId(),
            listener.listen(),
            config.kafka().hasNames() ? ", " + listener.name() : "");
      }
    }
  }

  /**
   * Fails only while other brokers' disks work. If all disks stall together, no broker leaves its
   * load balancer. The liveness probe ignores the disk, or it would restart them all.
   */
  private boolean isDiskUsable() {
    return !running.diskWatch().isStalled();
  }

  private HttpFront.Content httpContent(GrpcServers servers) {
    Map<String, BooleanSupplier> ready =
        Map.of(
            "member",
            running::isReady,
            "metadata_leader",
            running::hasMetadataLeader,
            "disk",
            this::isDiskUsable);
    Map<String, BooleanSupplier> caughtUp = new TreeMap<>(ready);
    caughtUp.put("active", () -> running.image().isActive(config.brokerId()));
    caughtUp.put("caught_up", services.catchUp()::isCaughtUp);
    return new HttpFront.Content(
        () -> new MetricsPage(meters, running.measurements()).scrape(),
        Map.of("live", Map.of(), "ready", ready, "caught-up", caughtUp),
        () -> services.forClients().stream().map(servers::forHttp).toList(),
        new HttpSecurity(
            running.tls(),
            running.access(),
            running.quotas(),
            running.authenticator().login(),
            config.security().metricsOpen()),
        running.memory());
  }

  private static KafkaListenerAddress addressOf(KafkaConfig.Listener listener) {
    return KafkaListenerAddress.newBuilder()
        .setName(listener.name())
        .setEndpoint(listener.advertised().toString())
        .build();
  }

  /** The addresses of the open ports, as this broker registers them. */
  BrokerRegistration registration() {
    BrokerConfig.Network network = config.network();
    Endpoint told = network.advertise();
    Endpoint toldInternal = network.internalAdvertise();
    Endpoint httpListen = network.httpListen();
    Endpoint open = told == null ? network.listen().withPort(publicPort()) : told;
    List<KafkaListenerAddress> listeners =
        kafka == null ? List.of() : kafka.listeners().stream().map(BrokerPorts::addressOf).toList();
    return BrokerRegistration.newBuilder()
        .setBrokerId(config.brokerId())
        .setIncarnation(running.identity().incarnation())
        .setEndpoint(open.toString())
        .setInternalEndpoint(
            (toldInternal == null
                    ? network.internalListen().withPort(internalPort())
                    : toldInternal)
                .toString())
        .setHttpEndpoint(
            httpListen == null
                ? ""
                : new Endpoint(
                        httpListen.isWildcard() ? open.host() : httpListen.host(), httpPort())
                    .toString())
        .setKafkaEndpoint(listeners.isEmpty() ? "" : listeners.get(0).getEndpoint())
        .addAllKafkaListeners(config.kafka().hasNames() ? listeners : List.of())
        .setVersion(Version.current())
        .setZone(config.zone())
        .build();
  }

  int publicPort() {
    return portOf(publicServer, config.network().listen());
  }

  int internalPort() {
    return portOf(internalServer, config.network().internalListen());
  }

  /** It is 0 if the port is off. */
  int httpPort() {
    return http == null ? 0 : http.port();
  }

  private static int portOf(@Nullable Server server, Endpoint configured) {
    return server == null || server.getPort() < 0 ? configured.port() : server.getPort();
  }

  /** Sends GOAWAY, so that gRPC clients make their new calls at other brokers. */
  void redirectClients() {
    health.refresh();
    if (publicServer != null) {
      publicServer.shutdown();
    }
  }

  /** Refuses new calls on the HTTP port, and drains the connections of the Kafka port. */
  void refuseClients() {
    if (http != null) {
      http.refuseCalls(Errors.stopping(config.brokerId()));
    }
    if (kafka != null) {
      kafka.drain();
    }
  }

  boolean areClientCallsDone() {
    return (publicServer == null || publicServer.isTerminated())
        && (http == null || http.isIdle())
        && (kafka == null || kafka.connections() == 0);
  }

  /** Refuses new calls on the internal port. */
  void refuseBrokers() {
    if (internalServer != null) {
      internalServer.shutdown();
    }
  }

  void awaitBrokerCalls(long millisMax) {
    awaitEnd(internalServer, millisMax);
  }

  /** Ends all calls and connections at once. */
  void close() {
    if (publicServer != null) {
      publicServer.shutdownNow();
    }
    if (internalServer != null) {
      internalServer.shutdownNow();
    }
    if (http != null) {
      http.close();
    }
    if (kafka != null) {
      kafka.close();
    }
  }

  /** Waits at most so long for each gRPC port. */
  void awaitClosed(long millisMax) {
    awaitEnd(publicServer, millisMax);
    awaitEnd(internalServer, millisMax);
  }

  private static void awaitEnd(@Nullable Server server, long millisMax) {
    if (server == null) {
      return;
    }
    try {
      boolean _ = server.awaitTermination(millisMax, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
