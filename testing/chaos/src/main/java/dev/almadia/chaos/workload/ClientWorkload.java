// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import dev.almadia.history.History;
import dev.almadia.history.check.Anomaly;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.run.WorkloadRun;
import dev.almadia.simulation.workload.Workload.Kind;
import dev.almadia.simulation.workload.WorkloadOptions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Runs the simulator's clients against real brokers. As in the simulator, one thread handles their
 * timers and responses.
 */
final class ClientWorkload implements Workload {
  private static final long TOPICS_MILLIS_MAX = 30_000;

  /** Calls in flight end at their deadlines within this time, and the final reads follow. */
  private static final Duration MORE = Duration.ofSeconds(90);

  private static final Duration CLOSE = Duration.ofSeconds(5);
  private static final long FOR_EVER_MILLIS = TimeUnit.DAYS.toMillis(365);

  private final String name;
  private final WorkloadContext context;
  private final WorkloadOptions options;
  private final @Nullable Kind moreClients;
  private final UnaryOperator<Minimums> minimums;
  private final Thread thread;
  private final CompletableFuture<Boolean> started = new CompletableFuture<>();
  private final CompletableFuture<Account> ended = new CompletableFuture<>();
  // Written by who calls finish, read by the clients' thread.
  private volatile @Nullable Duration finishing;
  private volatile boolean closing;

  // Set by the clients' thread before start returns.
  private volatile Supplier<History> soFar = () -> new History(List.of());

  ClientWorkload(
      String name,
      WorkloadContext context,
      WorkloadOptions options,
      @Nullable Kind moreClients,
      UnaryOperator<Minimums> minimums) {
    this.moreClients = moreClients;
    this.minimums = minimums;
    this.name = name;
    this.context = context;
    this.options = options;
    this.thread = new Thread(this::run, "almadia-chaos-" + name);
    thread.setDaemon(true);
  }

  @Override
  public void start() {
    thread.start();
    boolean areTopicsThere = get(started, Duration.ofMillis(3 * TOPICS_MILLIS_MAX));
    if (!areTopicsThere) {
      throw new IllegalStateException("the topics of workload " + name + " cannot be made");
    }
  }

  @Override
  public List<String> tooLittle() {
    return minimums.apply(new Minimums(soFar.get())).unmet();
  }

  @Override
  public Account finish(Duration atMost) {
    finishing = atMost;
    return get(ended, atMost.plus(MORE));
  }

  private <T> T get(CompletableFuture<T> result, Duration atMost) {
    try {
      return result.get(atMost.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    } catch (TimeoutException e) {
      throw new IllegalStateException("workload " + name + " hangs", e);
    } catch (ExecutionException e) {
      throw new IllegalStateException("workload " + name + " broke: " + e.getCause(), e);
    }
  }

  private void run() {
    RealTime time = new RealTime();
    SimRandom random = new SimRandom(context.seed());
    RealEnvironment environment = new RealEnvironment(context, time, random);
    var clients = new WorkloadRun(environment, random, options);
    try {
      boolean areTopicsThere = clients.startWithTopics(TOPICS_MILLIS_MAX);
      if (areTopicsThere && moreClients != null) {
        // A failure is a violation, which the final account reports.
        boolean _ = clients.start(moreClients);
      }
      soFar = clients::history;
      started.complete(areTopicsThere);
      boolean _ = time.runUntil(FOR_EVER_MILLIS, () -> finishing != null || closing);
      Duration atMost = finishing;
      if (atMost != null) {
        // Groups, subscriptions and reads may each take so long.
        History history = clients.finish(environment.brokers(), atMost.toMillis() / 3);
        List<Anomaly> broken = environment.broken();
        ended.complete(new Account(history, broken, clients.operations()));
      }
    } catch (RuntimeException | Error e) {
      started.completeExceptionally(e);
      ended.completeExceptionally(e);
    } finally {
      environment.close();
    }
  }

  @Override
  public void close() {
    closing = true;
    try {
      thread.join(CLOSE.toMillis());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    Clients.deleteAll(context);
  }
}
