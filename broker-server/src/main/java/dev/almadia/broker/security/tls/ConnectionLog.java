// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.tls;

import dev.almadia.broker.metrics.Metric;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts refused connections, and logs their reasons at a bounded rate. Any thread. */
final class ConnectionLog {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectionLog.class);
  private static final long PERIOD_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final int LINES_PER_PERIOD = 20;

  private final String port;
  private final Counter refused;
  private final Set<String> logged = new HashSet<>();
  private long periodStartNanos = System.nanoTime();

  ConnectionLog(String port, MeterRegistry meters) {
    this.port = port;
    this.refused = Metric.CONNECTIONS_REFUSED.counter(meters, port);
  }

  /**
   * Reports a connection and closes its socket. It bypasses gRPC, which would wait for open calls.
   */
  void close(Channel channel, String reason) {
    report(addressOf(channel), reason);
    channel
        .eventLoop()
        .execute(() -> {
          ChannelHandlerContext first = channel.pipeline().firstContext();
          var _ = first == null ? channel.close() : first.close();
        });
  }

  synchronized void report(String address, String reason) {
    refused.increment();
    if (System.nanoTime() - periodStartNanos > PERIOD_NANOS) {
      periodStartNanos = System.nanoTime();
      logged.clear();
    }
    if (logged.size() < LINES_PER_PERIOD && logged.add(address + reason)) {
      LOG.warn("closed a connection with {} ({} port): {}", address, port, reason);
    }
  }

  static String addressOf(Channel channel) {
    return channel.remoteAddress() instanceof InetSocketAddress remote
        ? remote.getHostString()
        : "an unknown address";
  }
}
