// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import dev.almadia.broker.metrics.Defects;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.slf4j.LoggerFactory;

/** Netty's event loops, which close all their sockets when they end. Any thread. */
public final class EventLoops extends MultiThreadIoEventLoopGroup {
  /** Only a loop that hangs takes so long. Until a loop has ended, its ports are in use. */
  private static final int END_MS = 10_000;

  /** Each thread starts with its first task. */
  public EventLoops(int count, String threadName, IoHandlerFactory io) {
    super(count, Defects.current().threads(new DefaultThreadFactory(threadName, true)), io);
  }

  /**
   * Half of the processors. With more loops, each wakes for fewer requests, and competes with the
   * shards.
   */
  public static int countPerPort() {
    return Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
  }

  @Override
  protected IoEventLoop newChild(Executor executor, IoHandlerFactory io, Object... args) {
    return new SingleThreadIoEventLoop(this, executor, io) {
      /*
       * Netty closes a loop's channels only if it sees the shutdown before it runs its tasks. A
       * shutdown that begins during a task would leave them open for the life of the process.
       */
      @Override
      protected boolean confirmShutdown() {
        if (!isShuttingDown()) {
          return false;
        }
        ioHandler().prepareToDestroy();
        return super.confirmShutdown();
      }
    };
  }

  /** Closes the sockets, and waits until the threads have ended. */
  public void end() {
    if (!shutdownGracefully(0, END_MS, TimeUnit.MILLISECONDS).awaitUninterruptibly(END_MS)) {
      LoggerFactory.getLogger(EventLoops.class)
          .warn("an event loop has not ended in {} ms; its port may still be in use", END_MS);
    }
  }
}
