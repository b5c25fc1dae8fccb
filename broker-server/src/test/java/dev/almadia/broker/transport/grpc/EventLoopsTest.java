// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.server.FreePorts;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

class EventLoopsTest {
  @Test
  void aShutdownThatBeginsDuringATaskFreesThePort() throws Exception {
    EventLoops loops = new EventLoops(1, "test", NioIoHandler.newFactory());
    int port = FreePorts.choose(1).get(0);
    Channel listener =
        new ServerBootstrap()
            .group(loops)
            .channel(NioServerSocketChannel.class)
            .childHandler(new ChannelInboundHandlerAdapter())
            .bind(InetAddress.getLoopbackAddress(), port)
            .sync()
            .channel();
    CountDownLatch isInTask = new CountDownLatch(1);
    loops.execute(() -> {
      isInTask.countDown();
      while (!loops.isShuttingDown()) {
        Thread.onSpinWait();
      }
    });
    isInTask.await();

    loops.end();

    assertThat(listener.isOpen()).isFalse();
    new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
  }
}
