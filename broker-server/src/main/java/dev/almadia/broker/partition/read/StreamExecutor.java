// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import io.grpc.SynchronizationContext;
import java.util.function.Consumer;

/**
 * Runs the steps of one Subscribe or Consume stream one at a time. It has no thread: the caller
 * that finds it idle runs all queued steps. Any thread may call.
 */
public final class StreamExecutor {
  private static final int BACKOFF_MS = 250;

  private final BrokerContext broker;
  private final Caller caller;
  private final SynchronizationContext sync;

  /** If a step throws, {@code fail} runs as a further step with an internal error. */
  public StreamExecutor(BrokerContext broker, Caller caller, Consumer<BrokerError> fail) {
    this.broker = broker;
    this.caller = caller;
    this.sync =
        new SynchronizationContext((thread, thrown) -> {
          BrokerError error = Defects.current().internalError("a consumer's stream", thrown);
          execute(() -> fail.accept(error.with("broker_id", broker.brokerId())));
        });
  }

  /** Runs a step, possibly on this thread. */
  public void execute(Runnable step) {
    sync.execute(step);
  }

  /** Runs a step on the read pool. A shard uses this, as queued steps may send many records. */
  public void handOff(Runnable step) {
    if (!broker.readPool().of(caller).maybeRun(() -> execute(step))) {
      Async.schedule(broker, () -> execute(step), 1);
    }
  }

  /** Runs a retry after a pause with jitter. */
  public void afterBackoff(Runnable step) {
    Async.schedule(broker, () -> execute(step), BACKOFF_MS / 2 + broker.random(BACKOFF_MS));
  }
}
