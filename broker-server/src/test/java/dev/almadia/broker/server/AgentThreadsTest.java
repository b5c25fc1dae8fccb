// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.almadia.raft.shard.RaftAgent;
import io.netty.channel.DefaultEventLoop;
import io.netty.channel.EventLoop;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** The store closes after the agents stop, so a turn on a slow disk must not outlive the stop. */
class AgentThreadsTest {
  private final CountDownLatch began = new CountDownLatch(1);
  private final CountDownLatch mayEnd = new CountDownLatch(1);

  private final RaftAgent slow =
      new RaftAgent() {
        @Override
        public String name() {
          return "slow";
        }

        @Override
        public int doWork() {
          began.countDown();
          Uninterruptibles.awaitUninterruptibly(mayEnd);
          return 0;
        }

        @Override
        public long idleNanos() {
          return TimeUnit.SECONDS.toNanos(1);
        }
      };

  @Test
  void stoppingAThreadWaitsForItsTurnWithoutALimit() throws InterruptedException {
    assertStopWaits(new ThreadAgent(slow, "slow", (_, _) -> {}));
  }

  @Test
  void stoppingAnAgentOnAnEventLoopWaitsForItsTurnWithoutALimit() throws InterruptedException {
    EventLoop loop = new DefaultEventLoop();
    try {
      assertStopWaits(new LoopAgent(slow, loop, (_, _) -> {}));
    } finally {
      var _ = loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }
  }

  private void assertStopWaits(AgentThreads.Runner runner) throws InterruptedException {
    runner.start();
    began.await();
    Thread stopper = Thread.ofPlatform().start(runner::stop);
    try {
      // A wait with a limit has the state TIMED_WAITING.
      await().untilAsserted(() -> assertThat(stopper.getState()).isEqualTo(Thread.State.WAITING));
    } finally {
      mayEnd.countDown();
    }
    stopper.join();
  }
}
