// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.testkit;

import com.google.common.base.Throwables;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import dev.almadia.broker.config.ConfigException;
import dev.almadia.broker.config.ConfigLoader;
import dev.almadia.broker.config.DevSettings;
import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.config.Setting;
import dev.almadia.broker.core.StartupException;
import dev.almadia.broker.loopback.LoopbackNetwork;
import dev.almadia.broker.server.Broker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The brokers of one test cluster, with their links and their data. Any thread. */
final class HostedCluster {
  private static final Duration START_MAX = Duration.ofMinutes(2);
  private static final Duration POLL = Duration.ofMillis(10);

  private record Failure(Broker broker, Throwable cause) {}

  private final Path directory;
  private final List<Map<String, String>> settings;
  private final LoopbackNetwork network;
  private final Map<Integer, Broker> running = new TreeMap<>();
  private final AtomicReference<Failure> failure = new AtomicReference<>();
  private boolean isClosed;

  /** Chooses the ports. {@link #open} starts the brokers. */
  HostedCluster(Path directory, int count, Map<String, String> overrides) throws IOException {
    this.directory = Files.createDirectory(directory);
    settings =
        DevSettings.atFreePorts(
            IntStream.rangeClosed(1, count)
                .mapToObj(id -> directory.resolve("broker-" + id))
                .toList());
    settings.forEach(one -> one.putAll(overrides));
    DevSettings.formCluster(settings);
    network = new LoopbackNetwork();
  }

  /** Returns the gRPC, Kafka and HTTP addresses, each separated by commas. */
  synchronized List<String> open() throws IOException {
    // A single broker has no links, and its address may be any expression that settings allow.
    for (int id = 1; settings.size() > 1 && id <= settings.size(); id++) {
      String internal = settings.get(id - 1).get(Setting.INTERNAL_LISTEN.key());
      network.add(id, Endpoint.parse(Objects.requireNonNull(internal)));
    }
    recover();
    return Stream.of(Setting.LISTEN, Setting.KAFKA_LISTEN, Setting.HTTP_LISTEN)
        .map(this::addresses)
        .toList();
  }

  private String addresses(Setting port) {
    return settings.stream().map(one -> one.get(port.key())).collect(Collectors.joining(","));
  }

  /** Ends all cuts, starts the brokers that do not run, and waits until all are ready. */
  synchronized void recover() {
    heal();
    IntStream.rangeClosed(1, settings.size()).forEach(this::start);
    long startNanos = System.nanoTime();
    while (!running.values().stream().allMatch(Broker::isReady)) {
      throwIfFailed();
      if (System.nanoTime() - startNanos > START_MAX.toNanos()) {
        throw new IllegalStateException(
            "the brokers are not ready after " + START_MAX.toSeconds() + " s");
      }
      LockSupport.parkNanos(POLL.toNanos());
    }
  }

  synchronized void start(int id) {
    if (isClosed) {
      throw new IllegalStateException("the cluster is closed");
    }
    Broker earlier = running.get(id);
    if (earlier != null && !earlier.hasEnded()) {
      return;
    }
    try {
      running.put(
          id,
          Broker.start(
              ConfigLoader.loadForTests(settings.get(id - 1)),
              (broker, cause) -> failure.compareAndSet(null, new Failure(broker, cause))));
    } catch (ConfigException | StartupException e) {
      throw new IllegalStateException("broker " + id + " cannot start: " + e.getMessage(), e);
    }
  }

  synchronized void kill(int id) {
    Broker broker = running.remove(id);
    if (broker == null) {
      throw new IllegalArgumentException(
          "no broker " + id + " is running, only " + running.keySet());
    }
    broker.kill();
  }

  void isolate(int id) {
    network.isolate(id);
  }

  void heal() {
    network.heal();
  }

  /** Reports a broker's fatal error once. That broker has ended by then, and can start again. */
  void throwIfFailed() {
    Failure failed = failure.getAndSet(null);
    if (failed != null) {
      failed.broker.kill();
      throw new IllegalStateException(
          "a broker has failed: " + Throwables.getStackTraceAsString(failed.cause));
    }
  }

  synchronized void close() throws IOException {
    if (!isClosed) {
      isClosed = true;
      running.values().forEach(Broker::kill);
      running.clear();
      network.close();
      MoreFiles.deleteRecursively(directory, RecursiveDeleteOption.ALLOW_INSECURE);
    }
  }
}
