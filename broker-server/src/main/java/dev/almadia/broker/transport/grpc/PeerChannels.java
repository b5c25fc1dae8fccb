// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import dev.almadia.broker.config.Endpoint;
import dev.almadia.net.BulkCredentials;
import dev.almadia.net.HostTargets;
import io.grpc.ChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one channel per peer for forwarded calls. They are separate from Raft's channels, so that
 * client data cannot delay Raft. Any thread.
 */
public final class PeerChannels implements AutoCloseable {
  private static final long PING_SECONDS = 10;
  private static final long PING_TIMEOUT_SECONDS = 4;
  private static final int WINDOW_BYTES = 4 << 20;

  /** A channel and where it leads. */
  private record Known(Endpoint address, ChecksumChannel channel) {
    private boolean serves(Endpoint wanted) {
      return address.equals(wanted) && !channel.isSpoiled();
    }
  }

  private final IntFunction<@Nullable Endpoint> addresses;
  private final Function<Endpoint, ChecksumChannel> opener;
  private final Map<Integer, Known> channels = new ConcurrentHashMap<>();
  // Set once by the thread that closes, read by any.
  private volatile boolean closed;

  /**
   * No connection yet.
   *
   * @param addresses where a broker is; null if that is not known, or no call is to go there
   */
  public PeerChannels(
      IntFunction<@Nullable Endpoint> addresses, Function<Endpoint, ChecksumChannel> opener) {
    this.addresses = addresses;
    this.opener = opener;
  }

  public @Nullable ManagedChannel channelTo(int brokerId) {
    Endpoint address = addresses.apply(brokerId);
    if (address == null || closed) {
      return null;
    }
    Known fast = channels.get(brokerId);
    if (fast != null && fast.serves(address)) {
      return fast.channel();
    }
    Known known =
        channels.compute(
            brokerId,
            (id, old) -> {
              if (old != null && old.serves(address)) {
                return old;
              }
              if (old != null) {
                // What is under way on it may still end well.
                old.channel().shutdown();
              }
              return new Known(address, opener.apply(address));
            });
    if (closed) {
      known.channel().shutdownNow();
    } else if (addresses.apply(brokerId) == null) {
      // It fell silent meanwhile.
      end(brokerId);
    }
    return known.channel();
  }

  /**
   * Cancels all calls to a silent broker; the network would take many seconds to fail them. The
   * next call opens a new connection.
   */
  public void end(int brokerId) {
    Known known = channels.remove(brokerId);
    if (known != null) {
      known.channel().shutdownNow();
    }
  }

  /** A channel to an internal port. */
  public static ManagedChannel open(Endpoint address, ChannelCredentials credentials) {
    return builder(address, credentials).build();
  }

  /** The same on a broker's own event loops. */
  public static ManagedChannel open(
      Endpoint address, ChannelCredentials credentials, GrpcLoops loops) {
    return loops.open(builder(address, credentials));
  }

  private static NettyChannelBuilder builder(Endpoint address, ChannelCredentials credentials) {
    return NettyChannelBuilder.forTarget(
            HostTargets.of(address.host(), address.port()), BulkCredentials.around(credentials))
        .directExecutor()
        .disableRetry()
        .maxInboundMessageSize(GrpcServers.INTERNAL_MESSAGE_BYTES_MAX)
        .flowControlWindow(WINDOW_BYTES)
        .keepAliveTime(PING_SECONDS, TimeUnit.SECONDS)
        .keepAliveTimeout(PING_TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  /** The broker is there again: the channel's own back-off may have grown to minutes. */
  public void reachable(int brokerId) {
    Known known = channels.get(brokerId);
    if (known != null) {
      known.channel().resetConnectBackoff();
    }
  }

  @Override
  public void close() {
    closed = true;
    channels.values().forEach(known -> known.channel().shutdownNow());
  }
}
