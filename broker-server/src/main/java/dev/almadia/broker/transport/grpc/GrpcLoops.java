// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.EventLoop;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The event loops of a gRPC port, and of the channels that belong to it. The internal port and
 * Raft's links have their own, so that clients' handshakes and requests do not delay Raft's
 * messages. Any thread.
 */
public final class GrpcLoops implements AutoCloseable {
  private static final int CLOSE_MS = 1_000;

  private final boolean isEpoll = Epoll.isAvailable();
  private final int count;
  private final EventLoops loops;
  private final List<ManagedChannel> channels = new ArrayList<>();
  private boolean closed;

  /** Each thread starts with its first task. */
  public GrpcLoops(String threadName, int count) {
    this.count = count;
    loops =
        new EventLoops(
            count, threadName, isEpoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
  }

  /** The loop of all connections; null if there are several loops. */
  public @Nullable EventLoop onlyLoop() {
    return count == 1 ? loops.next() : null;
  }

  NettyServerBuilder serve(NettyServerBuilder server) {
    return server
        .bossEventLoopGroup(loops)
        .workerEventLoopGroup(loops)
        .channelType(isEpoll ? EpollServerSocketChannel.class : NioServerSocketChannel.class);
  }

  /**
   * Opens a channel on these loops. It ends with them at the latest. The JVM's proxy is for the
   * outside, so no call between brokers uses it.
   */
  public synchronized ManagedChannel open(NettyChannelBuilder builder) {
    ManagedChannel channel =
        builder
            .proxyDetector(target -> null)
            .eventLoopGroup(loops)
            .channelType(isEpoll ? EpollSocketChannel.class : NioSocketChannel.class)
            .build();
    if (closed) {
      return channel.shutdownNow();
    }
    channels.removeIf(ManagedChannel::isTerminated);
    channels.add(channel);
    return channel;
  }

  /**
   * Ends the channels, and then the threads. A link may reconnect while its broker stops. On an
   * ended loop its channel would neither connect nor fail, and nobody would shut it down.
   */
  @Override
  public void close() {
    List<ManagedChannel> open = refuseChannels();
    open.forEach(ManagedChannel::shutdownNow);
    Deadline until = Deadline.after(CLOSE_MS, TimeUnit.MILLISECONDS);
    try {
      for (ManagedChannel channel : open) {
        boolean _ =
            channel.awaitTermination(
                until.timeRemaining(TimeUnit.MILLISECONDS), TimeUnit.MILLISECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    loops.end();
  }

  /** Returns the channels that were opened until now. */
  private synchronized List<ManagedChannel> refuseChannels() {
    closed = true;
    return List.copyOf(channels);
  }
}
