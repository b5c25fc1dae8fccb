// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.port;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.Endpoint;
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
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The listening socket and its connections. Any thread. */
public final class KafkaPort implements KafkaModule.Port {
  private static final Logger LOG = LoggerFactory.getLogger(KafkaPort.class);
  private static final int BACKLOG = 4096;
  private static final int CLOSE_MS = 1_000;

  /**
   * Time for clients to learn the new leaders from this broker before it closes their connections.
   */
  private static final int LINGER_MS = 300;

  private static final long LOG_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final PortHost host;
  private final PortLimits limits;
  private final PortMemory memory;
  private final LargeRequests largeRequests;
  private final ConnectionLimits admission;
  private final EventLoops loops;
  private final Channel listener;
  private final int port;
  private final AtomicLong heldBytes = new AtomicLong();

  // Set once, before the first connection is accepted.
  private volatile ApiTable apis;

  // All below: under this object's lock.
  private final Set<Connection> open = new HashSet<>();

  private final Map<Refusal.Reason, Long> loggedNanos = new EnumMap<>(Refusal.Reason.class);

  /** Binds the address. Connections wait until {@link #serve} is called. */
  public KafkaPort(Endpoint endpoint, String threadName, PortHost host, PortLimits limits)
      throws IOException {
    this.host = host;
    this.limits = limits;
    admission =
        new ConnectionLimits(limits.connectionsMax(), limits.perAddressMax(), host.hasTls());
    admission.reportTo(limits.memory(), "Kafka");
    memory = new PortMemory(limits.memory().of(Bound.REQUESTS));
    largeRequests = new LargeRequests(limits.memory().of(Bound.REQUESTS));
    apis = new ApiTable(List.of(), host);
    // Epoll would read a closed connection to its end at once, and drop its waiting writes with
    // acks=0.
    loops = new EventLoops(EventLoops.countPerPort(), threadName, NioIoHandler.newFactory());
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
                    accept(channel);
                  }
                })
            .bind(endpoint.toSocketAddress())
            .awaitUninterruptibly();
    listener = bound.channel();
    if (!bound.isSuccess()) {
      close();
      throw bound.cause() instanceof IOException cause
          ? cause
          : new IOException(bound.cause().toString());
    }
    port = ((InetSocketAddress) listener.localAddress()).getPort();
  }

  public void serve(List<Api> served) {
    apis = new ApiTable(served, host);
    listener.config().setAutoRead(true);
  }

  private void accept(Channel channel) {
    Connection connection = new Connection(this, channel);
    channel.pipeline().addLast(connection);
    synchronized (this) {
      open.add(connection);
    }
    if (!admission.admit(
        channel,
        connection.clientHost(),
        reason -> connection.evict(new Refusal(Refusal.Reason.CONNECTIONS, reason)))) {
      // The eviction is queued, and no request may be read before it.
      var unused = channel.close();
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
    host.onRefused(refusal.reason());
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

  PortHost host() {
    return host;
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

  ApiTable apis() {
    return apis;
  }

  @Override
  public int port() {
    return port;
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
    listener.close().awaitUninterruptibly(CLOSE_MS);
    var unused = loops.schedule(this::drainConnections, LINGER_MS, TimeUnit.MILLISECONDS);
  }

  private synchronized void drainConnections() {
    open.forEach(Connection::drain);
  }

  @Override
  public void close() {
    loops.end();
  }
}
