// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.config.HttpAccess;
import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.broker.config.Setting;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.StartupException;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.security.FairExecutor;
import dev.almadia.broker.security.tls.BrokerTls;
import dev.almadia.broker.security.tls.WrongClients;
import dev.almadia.broker.transport.grpc.EventLoops;
import dev.almadia.broker.transport.grpc.GrpcServers;
import io.grpc.ServerServiceDefinition;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.UnresolvedAddressException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The HTTP port. Any thread.
 *
 * <p>Two event loops do the I/O and answer health checks. One thread renders metrics, and three run
 * the API. None is shared with gRPC, so monitoring works when either API is saturated. Threads
 * start at their first task, and the API is built at its first request.
 */
public final class HttpFront implements AutoCloseable {
  private static final int LOOPS = 2;

  /** One principal may use all but one. */
  private static final int WORKERS = 3;

  private static final int SCRAPES_MAX = 32;

  /**
   * A connection that finds the backlog full is delayed by a second, and a probe then times out.
   */
  private static final int BACKLOG = 4096;

  /** Linux would let the buffer grow to 4 MiB, all of it encoded for a reader that has stopped. */
  private static final int SEND_BUFFER_BYTES = 256 << 10;

  private final EventLoops loops;
  private final ExecutorService workers;
  private final ExecutorService scraper;
  private final Capacity capacity;
  private final Routes routes;
  private int port;

  /**
   * The port serves this content.
   *
   * @param metrics the page in Prometheus' text format
   * @param health the checks of each page below /health/, by name; they must not block
   * @param services the public services behind their interceptors; called at the first RPC
   * @param security TLS and callers
   * @param memory counts bodies and responses
   */
  public record Content(
      Supplier<String> metrics,
      Map<String, Map<String, BooleanSupplier>> health,
      Supplier<List<ServerServiceDefinition>> services,
      HttpSecurity security,
      MemoryBounds memory) {}

  private HttpFront(String threadPrefix, HttpAccess access, Content content, HttpLimits limits) {
    loops = new EventLoops(LOOPS, threadPrefix + "http-io", NioIoHandler.newFactory());
    workers =
        Executors.newFixedThreadPool(
            WORKERS,
            Defects.current().threads(new DefaultThreadFactory(threadPrefix + "http-api", true)));
    scraper =
        Executors.newSingleThreadExecutor(
            Defects.current()
                .threads(new DefaultThreadFactory(threadPrefix + "http-metrics", true)));
    capacity =
        new Capacity(
            limits,
            new FairExecutor(workers, WORKERS - 1),
            content.memory(),
            content.security().access());
    routes =
        new Routes(
            new OriginPolicy(access, content.security().access()::isEnforced),
            new MonitoringRoutes(content, scraper, new FairShares(SCRAPES_MAX)),
            content);
  }

  /**
   * Opens the port.
   *
   * @throws StartupException naming port and setting if it is in use
   */
  public static HttpFront start(
      Endpoint endpoint, String threadPrefix, HttpAccess access, Content content, HttpLimits limits)
      throws StartupException {
    HttpFront front = new HttpFront(threadPrefix, access, content, limits);
    front.bind(endpoint, content.security().tls());
    return front;
  }

  private void bind(Endpoint endpoint, BrokerTls tls) throws StartupException {
    WrongClients wrongClients = new WrongClients(WrongClients.Protocol.HTTP);
    ChannelFuture bound =
        new ServerBootstrap()
            .group(loops)
            .channel(NioServerSocketChannel.class)
            .option(ChannelOption.SO_BACKLOG, BACKLOG)
            .childOption(ChannelOption.SO_KEEPALIVE, true)
            .childOption(ChannelOption.SO_SNDBUF, SEND_BUFFER_BYTES)
            .childHandler(
                new ChannelInitializer<SocketChannel>() {
                  @Override
                  protected void initChannel(SocketChannel channel) {
                    if (tls.isEnabled()) {
                      channel.pipeline().addLast(tls.newDetector());
                    }
                    channel.pipeline().addLast(wrongClients.newHandler());
                    HttpConnection.serve(channel, routes, capacity);
                  }
                })
            .bind(endpoint.toSocketAddress())
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      close();
      throw GrpcServers.cannotListen(
          endpoint,
          Setting.HTTP_LISTEN,
          bound.cause() instanceof UnresolvedAddressException
              ? new IOException("Unresolved address")
              : bound.cause());
    }
    port = ((InetSocketAddress) bound.channel().localAddress()).getPort();
  }

  public int port() {
    return port;
  }

  /** Answers new API requests with this error. Calls in progress, health and metrics go on. */
  public void refuseCalls(BrokerError error) {
    routes.refuseCalls(error);
  }

  /** Whether no API request is in progress. */
  public boolean isIdle() {
    return capacity.calls.used() == 0;
  }

  /** Closes the port and all connections at once. */
  @Override
  public void close() {
    loops.end();
    workers.shutdown();
    scraper.shutdownNow();
  }
}
