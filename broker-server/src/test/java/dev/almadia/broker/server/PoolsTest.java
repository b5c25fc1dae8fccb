// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.HANG_MS;
import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.metrics.Defects;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PoolsTest {
  /** As direct memory does: the JVM's own option for it sees the heap only. */
  private static void runOutOfMemory() {
    throw new OutOfMemoryError("Cannot reserve bytes of direct buffer memory");
  }

  @Test
  void aShortageOfMemoryInAnyTaskEndsTheBroker() throws Exception {
    BlockingQueue<String> failures = new LinkedBlockingQueue<>();
    try (Pools pools =
        new Pools(
            "almadia-1-",
            new BrokerConfig.Threads(1, 1, 10),
            new SimpleMeterRegistry(),
            new Defects((thread, thrown) ->
                failures.add(thread + " " + thrown.getClass().getSimpleName())))) {
      pools.reads().execute(PoolsTest::runOutOfMemory);
      assertThat(failures.poll(HANG_MS, TimeUnit.MILLISECONDS))
          .isEqualTo("almadia-1-read-1 OutOfMemoryError");

      var unused =
          pools
              .timers()
              .scheduleWithFixedDelay(PoolsTest::runOutOfMemory, 0, 1, TimeUnit.MILLISECONDS);
      assertThat(failures.poll(HANG_MS, TimeUnit.MILLISECONDS))
          .isEqualTo("almadia-1-timer-1 OutOfMemoryError");
    }
  }

  @Test
  void aLinkThatWasToldToCloseStillCloses() {
    Future<?> closing;
    try (Pools pools =
        new Pools(
            "almadia-1-",
            new BrokerConfig.Threads(1, 1, 10),
            new SimpleMeterRegistry(),
            new Defects((thread, thrown) -> {}))) {
      pools.links().execute(() -> await().until(pools.links()::isShutdown));
      closing = pools.links().schedule(() -> {}, 0, TimeUnit.MILLISECONDS);
    }

    assertThat(closing).succeedsWithin(HANG);
  }

  @Test
  void anExceptionOfATaskEndsNothing() throws Exception {
    BlockingQueue<String> failures = new LinkedBlockingQueue<>();
    try (Pools pools =
        new Pools(
            "almadia-1-",
            new BrokerConfig.Threads(1, 1, 10),
            new SimpleMeterRegistry(),
            new Defects((thread, thrown) -> failures.add(thread)))) {
      var unused =
          pools
              .timers()
              .submit(() -> {
                throw new IllegalStateException("x");
              });
      pools.timers().submit(() -> {}).get(HANG_MS, TimeUnit.MILLISECONDS);

      assertThat(failures).isEmpty();
    }
  }
}
