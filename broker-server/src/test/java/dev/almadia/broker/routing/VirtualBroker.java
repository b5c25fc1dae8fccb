// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import com.google.common.reflect.Reflection;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.transport.grpc.Statuses;
import io.grpc.Deadline;
import java.lang.reflect.InvocationHandler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The clock and the timers of a broker, in virtual time. */
final class VirtualBroker extends Deadline.Ticker {
  private final VirtualTimers timers = new VirtualTimers();
  private long nowMs;

  final BrokerContext context =
      Reflection.newProxy(
          BrokerContext.class,
          (proxy, method, args) ->
              switch (method.getName()) {
                case "timers" -> timers;
                case "ticker" -> this;
                case "random" -> 0;
                case "isCutOff", "isStopping" -> false;
                default -> InvocationHandler.invokeDefault(proxy, method, args);
              });

  @Override
  public long nanoTime() {
    return TimeUnit.MILLISECONDS.toNanos(nowMs);
  }

  RetryBudget budget(long millis) {
    return RetryBudget.of(context, null, millis);
  }

  void advance(long millis) {
    for (long step = 0; step < millis; step++) {
      nowMs++;
      timers.advance(1);
    }
  }

  /** The error of a future; null unless it has failed. */
  static BrokerError errorOf(CompletableFuture<?> future) {
    return future
        .handle((answer, thrown) -> thrown == null ? null : Statuses.errorOf(thrown))
        .getNow(null);
  }
}
