// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.port;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.config.KafkaConfig;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.security.tls.ConnectionLimits;
import dev.almadia.broker.server.KafkaModule;
import dev.almadia.broker.transport.grpc.EventLoops;
import dev.almadia.kafka.api.Api;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The listening sockets and their connections, which share all limits. Any thread. */
public final class KafkaPort implements KafkaModule.Port {
  private static final Logger LOG = LoggerFactory.getLogger(KafkaPort.class);
  private static final int BACKLOG = 4096;
  private static final int CLOSE_MS = 1_000;

  /**
   * Time for clients to learn the new leaders from this broker before it closes their connections.
   */
  private static final int LINGER_MS = 300;

  private static final long LOG_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final PortLimits limits;
  private final PortMemory memory;
  private final LargeRequests largeRequests;
  private final ConnectionLimits admission;
  private final EventLoops loops;
  private final List<Listener> listeners = new CopyOnWriteArrayList<>();
  private final AtomicLong heldBytes = new AtomicLong();

  // All below: under this object's lock.
  private final Set<Connection> open = new HashSet<>();

  private final Map<Refusal.Reason, Long> loggedNanos = new EnumMap<>(Refusal.Reason.class);

  /** One listening socket, with the host and the handlers that its connections get. */
  public final class Listener {
    private final KafkaConfig.Listener bound;
    private final Channel socket;

    // Both are set once, before the first connection is accepted.
    private volatile @Nullable PortHost host;
    private volatile @Nullable ApiTable apis;

    private Listener(KafkaConfig.Listener settings) throws IOException {
      socket = bind(settings.listen(), this);
      bound = settings.boundTo(((InetSocketAddress) socket.localAddress()).getPort());
    }

    /** The settings, with the port that was bound. */
    public KafkaConfig.Listener bound() {
      return bound;
    }

    /** Begins to accept connections. */
    public void serve(PortHost servingHost, List<Api> served) {
      host = servingHost;
      apis = new ApiTable(served, servingHost);
      socket.config().setAutoRead(true);
    }
  }

  /** Creates a port without listeners. */
  public KafkaPort(String threadName, boolean hasTls, PortLimits limits) {
    this.limits = limits;
    admission = new ConnectionLimits(limits.connectionsMax(), limits.perAddressMax(), hasTls);
    admission.reportTo(limits.memory(), "Kafka");
    memory = new PortMemory(limits.memory().of(Bound.REQUESTS));
    largeRequests = new LargeRequests(limits.memory().of(Bound.REQUESTS));
    // Epoll would read a closed connection to its end at once, and drop its waiting writes with
    // acks=0.
    loops = new EventLoops(EventLoops.countPerPort(), threadName, NioIoHandler.newFactory());
  }

  /** Binds a listener's address. Its connections wait until {@link Listener#serve} is called. */
  public Listener listen(KafkaConfig.Listener settings) throws IOException {
    Listener listener = new Listener(settings);
    listeners.add(listener);
    return listener;
  }

  private Channel bind(Endpoint endpoint, Listener listener) throws IOException {
    ChannelFuture bound =
        new ServerBootstrap()
            .group(loops)
            .channel(NioServerSocketChannel.class)
            .option(ChannelOption.SO_BACKLOG, BACKLOG)
            .option(ChannelOption.AUTO_READ, false)
            .childOption(ChannelOption.SO_KEEPALIVE, true)
            .childOption(ChannelOption.TCP_NODELAY, true)
            .childHandler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    accept(channel, listener);
                  }
                })
            .bind(endpoint.toSocketAddress())
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      throw bound.cause() instanceof IOException cause
          ? cause
          : new IOException(bound.cause().toString());
    }
    return bound.channel();
  }

  private void accept(Channel channel, Listener listener) {
    Connection connection =
        new Connection(
            this,
            Objects.requireNonNull(listener.host),
            Objects.requireNonNull(listener.apis),
            channel);
    channel.pipeline().addLast(connection);
    synchronized (this) {
      open.add(connection);
    }
    if (!admission.admit(
        channel,
        connection.clientHost(),
        reason -> connection.evict(new Refusal(Refusal.Reason.CONNECTIONS, reason)))) {
      // The eviction is queued, and no request may be read before it.
      var _ = channel.close();
    }
  }

  void onEstablished(Channel channel, String principal) {
    if (!admission.tryClaim(channel, principal)) {
      throw new Refusal(
          Refusal.Reason.CONNECTIONS,
          SafeText.of(principal) + " has its share of the port's connections");
    }
  }

  void addHeldBytes(long bytes) {
    heldBytes.addAndGet(bytes);
  }

  synchronized void onClosed(Connection connection) {
    open.remove(connection);
  }

  /** Counts a refusal, and logs one of each reason in ten seconds. */
  void onRefused(Connection connection, Refusal refusal) {
    connection.host().onRefused(refusal.reason());
    long now = System.nanoTime();
    synchronized (this) {
      Long last = loggedNanos.get(refusal.reason());
      if (last != null && now - last < LOG_PAUSE_NANOS) {
        return;
      }
      loggedNanos.put(refusal.reason(), now);
    }
    LOG.info(
        "closed the Kafka connection from {}: {}", connection.clientHost(), refusal.getMessage());
  }

  PortLimits limits() {
    return limits;
  }

  PortMemory memory() {
    return memory;
  }

  LargeRequests largeRequests() {
    return largeRequests;
  }

  @Override
  public List<KafkaConfig.Listener> listeners() {
    return listeners.stream().map(Listener::bound).toList();
  }

  /** The port of the first listener. */
  public int port() {
    return listeners.get(0).bound.listen().port();
  }

  @Override
  public int connections() {
    return admission.connections();
  }

  /** The bytes of requests and responses in memory. */
  public long heldBytes() {
    return heldBytes.get();
  }

  @Override
  public void drain() {
    listeners.forEach(listener -> listener.socket.close().awaitUninterruptibly(CLOSE_MS));
    var _ = loops.schedule(this::drainConnections, LINGER_MS, TimeUnit.MILLISECONDS);
  }

  private synchronized void drainConnections() {
    open.forEach(Connection::drain);
  }

  @Override
  public void close() {
    loops.end();
  }
}
