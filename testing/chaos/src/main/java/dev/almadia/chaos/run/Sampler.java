// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

import dev.almadia.chaos.site.Site;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.DoubleSupplier;
import java.util.stream.Stream;

/**
 * Samples the broker processes periodically. It has its own thread, so a hung disk blocks nothing
 * else. Without /proc it takes no samples.
 */
final class Sampler implements AutoCloseable {
  private static final long PAUSE_MILLIS = 5_000;
  private static final long BYTES_OF_A_KIB = 1_024;

  /** A day of three brokers; of a longer run the first samples go. */
  private static final int SAMPLES_MAX = 60_000;

  private final Site site;
  private final DoubleSupplier seconds;
  private final List<ProcessSample> samples = new ArrayList<>();
  private final Thread thread = new Thread(this::run, "almadia-chaos-sampler");

  /**
   * A sampler that has not begun.
   *
   * @param seconds since the run began
   */
  Sampler(Site site, DoubleSupplier seconds) {
    this.site = site;
    this.seconds = seconds;
    thread.setDaemon(true);
  }

  void start() {
    thread.start();
  }

  private void run() {
    try {
      while (!Thread.currentThread().isInterrupted()) {
        for (int broker : site.brokers()) {
          sample(broker).ifPresent(this::add);
        }
        Thread.sleep(PAUSE_MILLIS);
      }
    } catch (InterruptedException e) {
      // Closed.
      return;
    }
  }

  private void add(ProcessSample sample) {
    synchronized (samples) {
      if (samples.size() == SAMPLES_MAX) {
        samples.remove(0);
      }
      samples.add(sample);
    }
  }

  List<ProcessSample> samples() {
    synchronized (samples) {
      return List.copyOf(samples);
    }
  }

  private Optional<ProcessSample> sample(int broker) {
    Path data = site.disk(broker).directory();
    Optional<Path> process = processOf(data);
    if (process.isEmpty()) {
      return Optional.empty();
    }
    Path place = process.get();
    try (Stream<Path> files = Files.list(place.resolve("fd"))) {
      List<String> status = Files.readAllLines(place.resolve("status"));
      return Optional.of(
          new ProcessSample(
              seconds.getAsDouble(),
              broker,
              Long.parseLong(place.getFileName().toString()),
              number(status, "VmRSS:") * BYTES_OF_A_KIB,
              (int) files.count(),
              (int) number(status, "Threads:"),
              site.disk(broker).files().values().stream().mapToLong(Long::longValue).sum()));
    } catch (IOException | UncheckedIOException e) {
      // It has just ended.
      return Optional.empty();
    }
  }

  /** The broker is below this process, and its data directory stands in its command line. */
  private static Optional<Path> processOf(Path data) {
    return ProcessHandle.current()
        .descendants()
        .map(handle -> Path.of("/proc", String.valueOf(handle.pid())))
        .filter(place -> isJavaWith(place, data.toString()))
        .findFirst();
  }

  private static boolean isJavaWith(Path place, String argument) {
    try {
      return Files.readSymbolicLink(place.resolve("exe")).endsWith("java")
          && Files.readString(place.resolve("cmdline")).contains("\0" + argument + "\0");
    } catch (IOException e) {
      return false;
    }
  }

  private static long number(List<String> status, String name) {
    return status.stream()
        .filter(line -> line.startsWith(name))
        .map(line -> line.replaceAll("[^0-9]", ""))
        .mapToLong(Long::parseLong)
        .findFirst()
        .orElse(0);
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
