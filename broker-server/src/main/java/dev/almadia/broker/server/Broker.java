// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.almadia.broker.cluster.membership.SecurityState;
import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.BrokerConfig.LogFormat;
import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.config.FileBudget;
import dev.almadia.broker.config.HttpAccess;
import dev.almadia.broker.config.KafkaConfig;
import dev.almadia.broker.config.KnownNames;
import dev.almadia.broker.config.Version;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.StartupException;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.metrics.MetricsPage;
import dev.almadia.broker.routing.BrokerIdentity;
import dev.almadia.broker.routing.Loop;
import dev.almadia.broker.security.tls.BrokerTls;
import dev.almadia.broker.security.tls.GrpcSecurity;
import dev.almadia.broker.security.tls.PeerPolicy;
import dev.almadia.broker.transport.grpc.EventLoops;
import dev.almadia.broker.transport.grpc.GrpcLoops;
import dev.almadia.broker.transport.grpc.GrpcServers;
import dev.almadia.broker.transport.grpc.HealthService;
import dev.almadia.broker.transport.http.HttpFront;
import dev.almadia.broker.transport.http.HttpLimits;
import dev.almadia.broker.transport.http.HttpSecurity;
import dev.almadia.internal.v1.BrokerRegistration;
import dev.almadia.internal.v1.KafkaListenerAddress;
import dev.almadia.raft.store.RestoredGroup;
import dev.almadia.raft.store.StoreException;
import dev.almadia.storage.DataDirectory;
import dev.almadia.storage.FullDisk;
import dev.almadia.storage.RepairingLogStore;
import dev.almadia.storage.SegmentDirectory;
import dev.almadia.storage.SegmentFiles;
import dev.almadia.storage.StoreOptions;
import io.grpc.Server;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;

/**
 * A broker with its data directory, store and ports. Any thread may call.
 *
 * <p>A start locks the directory, opens the store, creates the components, opens the ports and
 * starts the threads. A failed start undoes these steps.
 *
 * <p>A stop redirects clients, hands over leaderships, answers the calls in flight and stops the
 * Raft groups. It then closes links, threads, store and directory. A kill closes ports and links
 * first, so that no more messages leave, and notifies no one.
 */
public final class Broker {
  private static final Logger LOG = LoggerFactory.getLogger(Broker.class);

  /** Time for calls to finish during a stop; longer than the grace period of streams. */
  private static final long CALLS_END_MS = 2_000;

  /** Time for completed responses to be sent. */
  private static final long ANSWERS_MS = 1_000;

  private static final int DUMP_LINES = 200;
  private static final long LAST_LOG_MS = 2_000;
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /** conf/log4j2.xml looks this up for each event. */
  private static final String LOG_FORMAT_PROPERTY = "almadia.log.format";

  /** Watchers of the gRPC health service see a change within this time. */
  private static final long HEALTH_TURN_MS = 200;

  /** Longer than a handshake may take, which {@link BrokerTls#reload} relies on. */
  private static final long RELOAD_SECONDS = 10;

  /** Longer than the pause between two attempts of a link. */
  private static final long LISTEN_MS = 1_500;

  /** Long enough to ask the brokers of {@code join} several times, also in a cold JVM. */
  private static final long LISTEN_TO_JOIN_MS = 5_000;

  /** How long a process with a damaged directory waits for brokers that may be starting too. */
  private static final long DAMAGE_WAIT_MS = 30_000;

  private final BrokerConfig config;
  private final FatalHandler fatalHandler;
  private final PrometheusMeterRegistry meters =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final Defects defects = new Defects(this::onFatal);
  private final DataDirectory directory;
  private final RepairingLogStore store;
  private final RunningBroker running;
  private final BrokerServices services;
  private final HealthService health;
  private final GrpcSecurity grpcSecurity;
  private final GrpcLoops peerLoops;
  private final GrpcLoops clientLoops;

  /** Set by the first stop or kill; later ones only wait. */
  private final AtomicBoolean ending = new AtomicBoolean();

  /** Set by the first fatal error; later ones are ignored. */
  private final AtomicBoolean failed = new AtomicBoolean();

  /** Released when everything is closed. */
  private final CountDownLatch ended = new CountDownLatch(1);

  // Set once, by the timer thread, before the thread that ends the broker begins.
  private volatile boolean beginsAnew;
  private volatile boolean setsAside;
  private @Nullable Server publicServer;
  private @Nullable Server internalServer;
  private @Nullable HttpFront http;
  private KafkaModule.@Nullable Port kafka;

  private Broker(
      BrokerConfig config,
      FatalHandler fatalHandler,
      DataDirectory directory,
      RepairingLogStore store,
      SegmentFiles segments,
      BrokerTls tls,
      Tuning tuning) {
    this.config = config;
    this.fatalHandler = fatalHandler;
    this.directory = directory;
    this.store = store;
    BrokerMeters.registerProcess(meters);
    BrokerMeters.register(meters, store.counters());
    Metric.INCIDENTS.read(meters, defects, Defects::count);
    Defects.Scope scope = defects.attach();
    try (scope) {
      grpcSecurity = new GrpcSecurity(tls, this::peerPolicy, meters);
      peerLoops =
          new GrpcLoops("almadia-" + config.brokerId() + "-peers", EventLoops.countPerPort());
      clientLoops =
          new GrpcLoops("almadia-" + config.brokerId() + "-clients", EventLoops.countPerPort());
      SystemPlatform platform =
          new SystemPlatform(
              config,
              meters,
              grpcSecurity,
              new SystemPlatform.Loops(peerLoops, clientLoops),
              tuning,
              this::onFatal);
      running =
          new RunningBroker(
              config,
              new RunningBroker.Base(identity(directory), store, segments, meters, platform),
              this::onFatal,
              new RunningBroker.Restarts(this::restartEmpty, this::restart));
      store.counters().setSyncListener(running.measurements().latencies().logSync()::record);
      services = new BrokerServices(config, running);
      health = new HealthService(services.forClients(), () -> running.isReady() && isDiskUsable());
    }
  }

  static BrokerIdentity identity(DataDirectory directory) {
    return new BrokerIdentity() {
      @Override
      public String incarnation() {
        return directory.incarnation().toString();
      }

      @Override
      public String clusterId() {
        return directory.clusterId();
      }

      @Override
      public void setClusterId(String clusterId) {
        directory.setClusterId(clusterId);
      }

      @Override
      public SortedMap<Integer, String> formedWith() {
        return directory.formedWith();
      }

      @Override
      public void setFormedWith(SortedMap<Integer, String> incarnations) {
        directory.setFormedWith(incarnations);
      }

      @Override
      public long securedRevision() {
        return directory.securedRevision();
      }

      @Override
      public void setSecuredRevision(long revision) {
        directory.setSecuredRevision(revision);
      }

      @Override
      public byte @Nullable [] note(String name) {
        return directory.note(name);
      }

      @Override
      public void keepNote(String name, byte[] content) {
        directory.keepNote(name, content);
      }

      @Override
      public void setAside(String name, byte[] content) {
        directory.keepReplaced(name, content);
      }
    };
  }

  /**
   * Starts a broker, and returns when its ports are open; the cluster may not have formed yet. A
   * failed write or a broken invariant ends the process.
   *
   * @throws StartupException if it cannot start; nothing is left behind
   */
  public static Broker start(BrokerConfig config) throws StartupException {
    configureLogging(config.logFormat());
    return start(
        config,
        FatalHandler.haltProcess(),
        Tuning.DEFAULT.withListenMs(config.join().isEmpty() ? LISTEN_MS : LISTEN_TO_JOIN_MS),
        DAMAGE_WAIT_MS);
  }

  /** Starts a broker that shares its process, as in a demo or a test. */
  public static Broker start(BrokerConfig config, FatalHandler fatalHandler)
      throws StartupException {
    return start(config, fatalHandler, Tuning.DEFAULT, 0);
  }

  /**
   * Starts a broker.
   *
   * @param damageWaitMs see {@link DamagedDirectory#setAside}; negative to keep a damaged directory
   */
  static Broker start(
      BrokerConfig config, FatalHandler fatalHandler, Tuning tuning, long damageWaitMs)
      throws StartupException {
    BrokerTls tls = BrokerTls.open(config);
    // Opening a directory that cannot be read fails with the reason.
    boolean _ = StartRules.check(config);
    DataDirectory directory = null;
    RepairingLogStore store;
    SegmentFiles segments;
    try {
      directory = DataDirectory.open(config.data(), config.brokerId());
      StartRules.markVolume(config);
      EarlyQuestions.checkJoin(config, tls, directory);

      segments = SegmentDirectory.open(directory);
      store =
          DamagedDirectory.openStore(
              config, directory, storeOptions(config).withLogs(tuning.logFamilies()), damageWaitMs);
    } catch (StoreException e) {
      try (DataDirectory refused = directory) {
        if (refused == null || e.reason() != StoreException.Reason.CORRUPT || damageWaitMs < 0) {
          throw new StartupException(String.valueOf(e.getMessage()), e);
        }
        DamagedDirectory.setAside(config, tls, refused, e, damageWaitMs);
      } catch (StoreException failed) {
        throw new StartupException(e.getMessage() + "; " + failed.getMessage(), failed);
      }
      return start(config, fatalHandler, tuning, -1);
    }
    Broker broker = new Broker(config, fatalHandler, directory, store, segments, tls, tuning);
    Defects.Scope scope = broker.defects.attach();
    try (scope) {
      broker.open();
      KnownNames.keep(directory);
      return broker;
    } catch (StartupException | RuntimeException e) {
      broker.kill();
      throw e;
    }
  }

  private static StoreOptions storeOptions(BrokerConfig config) {
    return StoreOptions.defaults()
        .withMemtableBytes(config.memory().memtableBytes())
        .withBlockCacheBytes(config.memory().blockCacheBytes())
        .withOpenFilesMax(FileBudget.of(config).tableFiles());
  }

  private void open() throws StartupException {
    SecurityState.checkStart(config, running.identity());
    // This comes first, because the peers wake their sleeping Raft groups when the port opens.
    List<RestoredGroup> restored = store.restore();
    FileBudget files = FileBudget.of(config);
    BrokerConfig.Network network = config.network();
    GrpcServers servers =
        new GrpcServers(meters, running::checkMethod, config.limits().maxCallsPerConnection());
    internalServer =
        servers.startInternal(
            network.internalListen(),
            services.forBrokers(),
            grpcSecurity.internalPort(files.internalPort()),
            peerLoops);
    publicServer =
        servers.startPublic(
            network.listen(),
            new GrpcServers.PublicServices(
                network.servesReflection() ? services.withReflection() : services.forClients(),
                health,
                services.memoryGate()),
            grpcSecurity.publicPort(config, files.publicPort(), running.memory()),
            clientLoops);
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
    running.start(registration(), restored);
    if (running.tls().isEnabled()) {
      watchCertificates();
    }
    if (http != null) {
      services.catchUp().start();
    }
    Loop.every("the refresh of the ports", running.timers(), HEALTH_TURN_MS, this::refreshPorts)
        .startNow();
    LOG.info(
        "broker {} listens on {} (clients), {} (brokers), http {}; data in {}",
        config.brokerId(),
        network.listen().withPort(publicPort()),
        network.internalListen().withPort(internalPort()),
        httpPort() == 0 ? "off" : httpPort(),
        config.data());
  }

  private void refreshPorts() {
    health.refresh();
    grpcSecurity.recheck();
  }

  private PeerPolicy peerPolicy() {
    return running.securityState().peerPolicy();
  }

  /** Reloads on a thread of its own, because a read from a mounted secret may hang. */
  private void watchCertificates() {
    Thread watcher =
        new Thread(
            () -> {
              while (!Uninterruptibles.awaitUninterruptibly(
                  ended, RELOAD_SECONDS, TimeUnit.SECONDS)) {
                reloadCertificates();
              }
            },
            "almadia-" + config.brokerId() + "-certificates");
    watcher.setUncaughtExceptionHandler((thread, thrown) -> onFatal(thread.getName(), thrown));
    watcher.setDaemon(true);
    watcher.start();
  }

  /** The broker's parts, for those who watch a state of theirs. */
  RunningBroker running() {
    return running;
  }

  Defects defects() {
    return defects;
  }

  void reloadCertificates() {
    running.tls().reload();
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
        legacy -> new MetricsPage(meters, running.measurements()).scrape(legacy),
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

  private BrokerRegistration registration() {
    BrokerConfig.Network network = config.network();
    Endpoint told = network.advertise();
    Endpoint toldInternal = network.internalAdvertise();
    Endpoint httpListen = network.httpListen();
    Endpoint open = told == null ? network.listen().withPort(publicPort()) : told;
    List<KafkaListenerAddress> listeners =
        kafka == null ? List.of() : kafka.listeners().stream().map(Broker::addressOf).toList();
    return BrokerRegistration.newBuilder()
        .setBrokerId(config.brokerId())
        .setIncarnation(directory.incarnation().toString())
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

  /** The broker's configuration. */
  public BrokerConfig config() {
    return config;
  }

  /** Port of the public gRPC address, also if the configuration says 0. */
  public int publicPort() {
    return portOf(publicServer, config.network().listen());
  }

  /** Port of the internal gRPC address. */
  public int internalPort() {
    return portOf(internalServer, config.network().internalListen());
  }

  /** Port of the HTTP address, 0 if it is off. */
  public int httpPort() {
    HttpFront endpoint = http;
    return endpoint == null ? 0 : endpoint.port();
  }

  /** The address of the web console; empty if the HTTP port or its API is off. */
  public Optional<String> consoleUrl() {
    boolean isEnforced = running.access().isEnforced();
    return config.network().httpAccess().mode(isEnforced) == HttpAccess.Mode.OFF
        ? Optional.empty()
        : Optional.of((isEnforced ? "https://" : "http://") + registration().getHttpEndpoint());
  }

  private static int portOf(@Nullable Server server, Endpoint configured) {
    return server == null || server.getPort() < 0 ? configured.port() : server.getPort();
  }

  /** Whether the broker is known to the cluster and holds its metadata. */
  public boolean isReady() {
    return running.isReady();
  }

  /**
   * Stops gracefully: a client that follows gRPC's rules sees no failed call. Connections get
   * GOAWAY first, so new calls go to other brokers, and streams get going_away. Calls in flight are
   * served while leaderships are handed over. Only then does the broker refuse calls, stop its Raft
   * groups and close. Blocks for little more than stop-ms at most. A second call waits for the
   * first.
   */
  public void stop() {
    if (!ending.compareAndSet(false, true)) {
      awaitQuietly();
      return;
    }
    defects.run(this::handOverAndClose);
  }

  private void handOverAndClose() {
    LOG.info("broker {} stops", config.brokerId());
    running.beginShutdown();
    health.refresh();
    Server forClients = publicServer;
    Server forBrokers = internalServer;
    if (forClients != null && forBrokers != null) {
      forClients.shutdown();
      if (!pollUntil(running.newHandOver()::turn, config.timing().stopMs())) {
        LOG.warn("could not hand over all leaderships within stop-ms");
      }
      if (http != null) {
        http.refuseCalls(Errors.stopping(config.brokerId()));
      }
      if (kafka != null) {
        kafka.drain();
      }
      // Before the Raft groups end: what was appended before a leader was handed over is answered
      // when
      // this replica hears that it is committed.
      awaitCalls(forClients, CALLS_END_MS);
      running.beginStop();
      running.beginStopRaft();
      boolean _ = pollUntil(running::isRaftStopped, config.timing().stopMs());
      awaitCalls(forClients, ANSWERS_MS);
      // The last calls that others forwarded: cut off, a write would have an unknown outcome.
      forBrokers.shutdown();
      running.closeLinks();
      awaitEnd(forBrokers, ANSWERS_MS);
    }
    try {
      // The next start goes by the directory's copy, and the mode may just have changed.
      running.securityState().turn();
    } finally {
      close();
    }
    LOG.info("broker {} has stopped", config.brokerId());
  }

  /** Waits until the calls on the ports of clients have ended. */
  private void awaitCalls(Server forClients, long millisMax) {
    HttpFront front = http;
    boolean _ =
        pollUntil(
            () ->
                forClients.isTerminated()
                    && (front == null || front.isIdle())
                    && (kafka == null || kafka.connections() == 0),
            millisMax);
  }

  private static void awaitEnd(Server server, long millisMax) {
    try {
      boolean _ = server.awaitTermination(millisMax, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Ends as if the process was killed: sockets and store are closed, nothing is handed over. */
  public void kill() {
    if (!ending.compareAndSet(false, true)) {
      awaitQuietly();
      return;
    }
    defects.run(this::close);
  }

  /** Closes the ports first, so that no more messages leave. */
  private void close() {
    defects.beginStop();
    running.beginStop();
    shutdownNow(publicServer);
    shutdownNow(internalServer);
    HttpFront endpoint = http;
    if (endpoint != null) {
      endpoint.close();
    }
    if (kafka != null) {
      kafka.close();
    }
    running.close();
    services.close();
    shutdownAwait(publicServer);
    shutdownAwait(internalServer);
    clientLoops.close();
    peerLoops.close();
    try {
      store.close();
      if (setsAside) {
        DamagedDirectory.moveData(config.brokerId(), directory);
      }
    } finally {
      directory.close();
      meters.close();
      ended.countDown();
    }
  }

  /**
   * Ends this broker so that it restarts with an empty directory. Called when the directory was
   * rolled back and other brokers have all its data.
   */
  private void restartEmpty() {
    setsAside = true;
    beginsAnew = true;
    new Thread(this::kill, "almadia-" + config.brokerId() + "-begins-anew").start();
  }

  /** Stops this broker so that it starts again on its data, with a new replica of the metadata. */
  private void restart() {
    beginsAnew = true;
    new Thread(this::stop, "almadia-" + config.brokerId() + "-begins-anew").start();
  }

  /**
   * Whether the broker ended in order to restart with the same configuration. It has set its data
   * directory aside, or given up its replica of the metadata.
   */
  public boolean beginsAnew() {
    return beginsAnew;
  }

  private static void shutdownNow(@Nullable Server server) {
    if (server != null) {
      server.shutdownNow();
    }
  }

  private static void shutdownAwait(@Nullable Server server) {
    if (server != null) {
      awaitEnd(server, ANSWERS_MS);
    }
  }

  private void awaitQuietly() {
    try {
      ended.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Whether the broker has stopped, was killed, or failed. */
  public boolean hasEnded() {
    return ended.getCount() == 0;
  }

  /** Waits until the broker has stopped, was killed, or failed. */
  public void awaitStop() throws InterruptedException {
    ended.await();
  }

  /** Handles a failed write or a broken invariant. Runs on the failing thread. */
  private void onFatal(String agent, Throwable cause) {
    if (ending.get() && FullDisk.isCause(cause)) {
      LOG.warn("broker {} stops while an unacknowledged write waits for space", config.brokerId());
      return;
    }
    if (!failed.compareAndSet(false, true)) {
      return;
    }
    if (agent.equals(DiskWatch.NAME)) {
      // The log may be a file on the disk that hangs.
      Thread logger =
          new Thread(() -> logFatal(agent, cause), "almadia-" + config.brokerId() + "-last-log");
      logger.setDaemon(true);
      logger.start();
      Uninterruptibles.joinUninterruptibly(logger, LAST_LOG_MS, TimeUnit.MILLISECONDS);
    } else {
      logFatal(agent, cause);
    }
    fatalHandler.onFatal(this, cause);
    // Still here: the process is more than this broker.
    new Thread(this::kill, "almadia-" + config.brokerId() + "-fatal").start();
  }

  private void logFatal(String agent, Throwable cause) {
    LOG.error("broker {} must stop: {} failed", config.brokerId(), agent, cause);
    running.stateDump(DUMP_LINES).forEach(line -> LOG.error("state: {}", line));
  }

  /** Polls for a state that nothing signals, and returns whether it was reached in time. */
  private static boolean pollUntil(BooleanSupplier condition, long millisMax) {
    long startNanos = System.nanoTime();
    long maxNanos = TimeUnit.MILLISECONDS.toNanos(millisMax);
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - startNanos >= maxNanos || Thread.currentThread().isInterrupted()) {
        return condition.getAsBoolean();
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
    return true;
  }

  /** Sets the log format of the process, and redirects java.util.logging. */
  private static void configureLogging(LogFormat format) {
    System.setProperty(LOG_FORMAT_PROPERTY, format.name().toLowerCase(Locale.ROOT));
    SLF4JBridgeHandler.removeHandlersForRootLogger();
    SLF4JBridgeHandler.install();
  }
}
