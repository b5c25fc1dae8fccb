// SPDX-License-Identifier: Apache-2.0
package dev.almadia.spring;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.SmartLifecycle;

/**
 * Starts and stops all methods with {@link AlmadiaListener} or {@link AlmadiaWorker}. They can
 * start again after a stop. Thread-safe.
 */
public final class AlmadiaListeners implements SmartLifecycle, SmartInitializingSingleton {
  /**
   * The phase of Spring for Kafka. Listeners start after the web server, and stop before its
   * graceful shutdown.
   */
  public static final int PHASE = Integer.MAX_VALUE - 100;

  private static final Logger LOG = LoggerFactory.getLogger(AlmadiaListeners.class);

  private final EndpointFactory factory;
  private final boolean isAutoStartup;
  private List<Endpoint> endpoints = List.of();

  /** Null while stopped. It is volatile, so that a health check does not wait for a stop. */
  private volatile @Nullable List<Running> running;

  record Running(Endpoint endpoint, Endpoint.Member member) {}

  AlmadiaListeners(EndpointFactory factory, boolean isAutoStartup) {
    this.factory = factory;
    this.isAutoStartup = isAutoStartup;
  }

  /** Finds and checks the methods, also if they do not start with the application. */
  @Override
  public synchronized void afterSingletonsInstantiated() {
    endpoints = factory.createAll();
  }

  /** Starts all methods, or none. It does not wait for a broker. */
  @Override
  public synchronized void start() {
    if (isRunning()) {
      return;
    }
    List<Running> started = new ArrayList<>();
    for (Endpoint endpoint : endpoints) {
      try {
        started.add(new Running(endpoint, endpoint.start().get()));
      } catch (RuntimeException e) {
        closeAll(started);
        throw new IllegalStateException(
            "cannot start the method " + endpoint.method() + ": " + e.getMessage(), e);
      }
    }
    running = List.copyOf(started);
  }

  /** Waits until all methods have finished their records, and have left their groups. */
  @Override
  public synchronized void stop() {
    closeAll(running());
    running = null;
  }

  /** Each close has a thread, so that the time limits do not add up. */
  private static void closeAll(List<Running> all) {
    Executor ownThread = task -> new Thread(task, "almadia-stop-listener").start();
    CompletableFuture.allOf(
            all.stream()
                .map(each -> CompletableFuture.runAsync(() -> close(each), ownThread))
                .toArray(CompletableFuture<?>[]::new))
        .join();
  }

  private static void close(Running running) {
    try {
      running.member().close().run();
    } catch (RuntimeException e) {
      LOG.error("the method {} has not stopped cleanly", running.endpoint().method(), e);
    }
  }

  List<Running> running() {
    return Objects.requireNonNullElse(running, List.of());
  }

  @Override
  public boolean isRunning() {
    return running != null;
  }

  @Override
  public boolean isAutoStartup() {
    return isAutoStartup;
  }

  @Override
  public int getPhase() {
    return PHASE;
  }
}
