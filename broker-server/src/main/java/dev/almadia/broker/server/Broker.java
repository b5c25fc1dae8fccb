// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.almadia.broker.cluster.membership.SecurityState;
import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.BrokerConfig.LogFormat;
import dev.almadia.broker.config.HttpAccess;
import dev.almadia.broker.config.KnownNames;
import dev.almadia.broker.core.StartupException;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.security.tls.BrokerTls;
import dev.almadia.broker.security.tls.GrpcSecurity;
import dev.almadia.broker.security.tls.PeerPolicy;
import dev.almadia.broker.transport.grpc.EventLoops;
import dev.almadia.broker.transport.grpc.GrpcLoops;
import dev.almadia.raft.store.RestoredGroup;
import dev.almadia.storage.DataDirectory;
import dev.almadia.storage.FullDisk;
import dev.almadia.storage.RepairingLogStore;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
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

  /** Longer than a handshake may take, which {@link BrokerTls#reload} relies on. */
  private static final long RELOAD_SECONDS = 10;

  private final BrokerConfig config;
  private final FatalHandler fatalHandler;
  private final PrometheusMeterRegistry meters =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final Defects defects = new Defects(this::onFatal);
  private final DataDirectory directory;
  private final RepairingLogStore store;
  private final RunningBroker running;
  private final BrokerServices services;
  private final BrokerPorts ports;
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

  private Broker(
      BrokerConfig config,
      FatalHandler fatalHandler,
      BrokerData data,
      BrokerTls tls,
      StartOptions options) {
    this.config = config;
    this.fatalHandler = fatalHandler;
    this.directory = data.directory();
    this.store = data.store();
    BrokerMeters.registerProcess(meters);
    BrokerMeters.register(meters, store.counters());
    Metric.INCIDENTS.read(meters, defects, Defects::count);
    Defects.Scope scope = defects.attach();
    try (scope) {
      GrpcSecurity grpcSecurity = new GrpcSecurity(tls, this::peerPolicy, meters);
      peerLoops =
          new GrpcLoops("almadia-" + config.brokerId() + "-peers", EventLoops.countPerPort());
      clientLoops =
          new GrpcLoops("almadia-" + config.brokerId() + "-clients", EventLoops.countPerPort());
      SystemPlatform.Loops loops = new SystemPlatform.Loops(peerLoops, clientLoops);
      SystemPlatform platform =
          new SystemPlatform(config, meters, grpcSecurity, loops, options, this::onFatal);
      running =
          new RunningBroker(
              config,
              new RunningBroker.Base(
                  new DirectoryIdentity(directory), store, data.segments(), meters, platform),
              this::onFatal,
              new RunningBroker.Restarts(this::restartEmpty, this::restart));
      store.counters().setSyncListener(running.measurements().latencies().logSync()::record);
      services = new BrokerServices(config, running);
      ports =
          new BrokerPorts(
              config, running, services, new BrokerPorts.Transport(grpcSecurity, loops, meters));
    }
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
        config, FatalHandler.haltProcess(), StartOptions.ofProcess(!config.join().isEmpty()));
  }

  /** Starts a broker that shares its process, as in a demo or a test. */
  public static Broker start(BrokerConfig config, FatalHandler fatalHandler)
      throws StartupException {
    return start(config, fatalHandler, StartOptions.EMBEDDED);
  }

  static Broker start(BrokerConfig config, FatalHandler fatalHandler, StartOptions options)
      throws StartupException {
    BrokerTls tls = BrokerTls.open(config);
    // Opening a directory that cannot be read fails with the reason.
    boolean _ = StartRules.check(config);
    BrokerData data = BrokerData.open(config, tls, options);
    Broker broker = new Broker(config, fatalHandler, data, tls, options);
    Defects.Scope scope = broker.defects.attach();
    try (scope) {
      broker.open();
      KnownNames.keep(data.directory());
      return broker;
    } catch (StartupException | RuntimeException e) {
      broker.kill();
      throw e;
    }
  }

  private void open() throws StartupException {
    SecurityState.checkStart(config, running.identity());
    // This comes first, because the peers wake their sleeping Raft groups when the port opens.
    List<RestoredGroup> restored = store.restore();
    ports.open();
    running.start(ports.registration(), restored, services.rewinder());
    if (running.tls().isEnabled()) {
      watchCertificates();
    }
    ports.startChecks();
    LOG.info(
        "broker {} listens on {} (clients), {} (brokers), http {}; data in {}",
        config.brokerId(),
        config.network().listen().withPort(publicPort()),
        config.network().internalListen().withPort(internalPort()),
        httpPort() == 0 ? "off" : httpPort(),
        config.data());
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

  /** The broker's configuration. */
  public BrokerConfig config() {
    return config;
  }

  /** Port of the public gRPC address, also if the configuration says 0. */
  public int publicPort() {
    return ports.publicPort();
  }

  /** Port of the internal gRPC address. */
  public int internalPort() {
    return ports.internalPort();
  }

  /** Port of the HTTP address, 0 if it is off. */
  public int httpPort() {
    return ports.httpPort();
  }

  /** The address of the web console; empty if the HTTP port or its API is off. */
  public Optional<String> consoleUrl() {
    boolean isEnforced = running.access().isEnforced();
    return config.network().httpAccess().mode(isEnforced) == HttpAccess.Mode.OFF
        ? Optional.empty()
        : Optional.of(
            (isEnforced ? "https://" : "http://") + ports.registration().getHttpEndpoint());
  }

  /** Whether the broker is known to the cluster and holds its metadata. */
  public boolean isReady() {
    return running.isReady();
  }

  /**
   * Stops gracefully: a client that follows gRPC's rules sees no failed call. Connections get
   * GOAWAY first, so new calls go to other brokers, and streams get going_away. Calls in flight are
   * served while leaderships are handed over. Only then does the broker refuse calls, stop its Raft
   * groups and close. Blocks for little more than stop-ms, plus the write that the disk is busy
   * with. A second call waits for the first.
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
    ports.redirectClients();
    if (!pollUntil(running.newHandOver()::turn, config.timing().stopMs())) {
      LOG.warn("could not hand over all leaderships within stop-ms");
    }
    ports.refuseClients();
    // Raft must still run here. A write from before a handover is answered when this replica hears
    // that it is committed.
    awaitCalls(CALLS_END_MS);
    running.beginStop();
    running.beginStopRaft();
    boolean _ = pollUntil(running::isRaftStopped, config.timing().stopMs());
    awaitCalls(ANSWERS_MS);
    // The calls that other brokers have forwarded may end too, or a write would have an unknown
    // outcome.
    ports.refuseBrokers();
    running.closeLinks();
    ports.awaitBrokerCalls(ANSWERS_MS);
    try {
      // The next start goes by the directory's copy, and the mode may just have changed.
      running.securityState().turn();
    } finally {
      close();
    }
    LOG.info("broker {} has stopped", config.brokerId());
  }

  /** Waits until the calls on the ports of clients have ended. */
  private void awaitCalls(long millisMax) {
    boolean _ = pollUntil(ports::areClientCallsDone, millisMax);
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
    ports.close();
    store.endWaitForSpace();
    running.close();
    services.close();
    ports.awaitClosed(ANSWERS_MS);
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
