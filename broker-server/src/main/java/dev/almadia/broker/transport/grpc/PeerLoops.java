// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The event loops of the internal port and of Raft's links. Clients' connections use other loops,
 * so their handshakes and requests do not delay Raft's messages. Any thread.
 */
public final class PeerLoops implements AutoCloseable {
  private static final int CLOSE_MS = 1_000;

  private final boolean isEpoll = Epoll.isAvailable();
  private final int count;
  private final EventLoopGroup group;

  /** Each thread starts with its first task. */
  public PeerLoops(String threadName, int count) {
    this.count = count;
    group =
        new MultiThreadIoEventLoopGroup(
            count,
            new DefaultThreadFactory(threadName, true),
            isEpoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
  }

  /** The loop of all connections; null if there are several loops. */
  public @Nullable EventLoop onlyLoop() {
    return count == 1 ? group.next() : null;
  }

  NettyServerBuilder serve(NettyServerBuilder server) {
    return server
        .bossEventLoopGroup(group)
        .workerEventLoopGroup(group)
        .channelType(isEpoll ? EpollServerSocketChannel.class : NioServerSocketChannel.class);
  }

  /** Lets a channel run on these loops. */
  public NettyChannelBuilder connect(NettyChannelBuilder channel) {
    return channel
        .eventLoopGroup(group)
        .channelType(isEpoll ? EpollSocketChannel.class : NioSocketChannel.class);
  }

  /** Closes the remaining connections and ends the threads. */
  @Override
  public void close() {
    group.shutdownGracefully(0, CLOSE_MS, TimeUnit.MILLISECONDS).awaitUninterruptibly(CLOSE_MS);
  }
}
