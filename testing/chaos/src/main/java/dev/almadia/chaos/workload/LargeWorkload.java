// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import dev.almadia.client.AlmadiaClient;
import dev.almadia.history.FinalRead;
import dev.almadia.history.Produce;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Large batches, which brokers keep in payload files. Short-lived and longer-lived records share
 * those files, so that the brokers both delete files and move payloads out of them. The topics hold
 * less than 100 MiB. One thread.
 */
final class LargeWorkload implements Workload {
  private static final long MIB = 1 << 20;
  private static final List<LargeClient.Style> STYLES =
      List.of(
          new LargeClient.Style("lasting", 24 * MIB, false),
          new LargeClient.Style("trimmed", 8 * MIB, false),
          new LargeClient.Style("deleted", 12 * MIB, true));

  /**
   * Each client writes at least this much. Brokers use payload files only while large payloads are
   * 80 % of all bytes.
   */
  private static final long BYTES_PER_SECOND_MIN = 700 << 10;

  private static final long BYTES_PER_OPERATION = 24 << 10;
  private static final int WRITES_MIN = 20;
  private static final Duration CALL = Duration.ofSeconds(10);
  private static final Duration FIRST_FILES = Duration.ofSeconds(30);
  private static final long LOOK_MILLIS = 500;

  private final WorkloadContext context;
  private final ClientThreads threads = new ClientThreads();
  private final List<AlmadiaClient> connections = new ArrayList<>();
  private final List<LargeClient> clients = new ArrayList<>();
  private final Set<Path> written = ConcurrentHashMap.newKeySet();

  // Set by prepare, read by the clients.
  private volatile boolean isPaced = true;

  LargeWorkload(WorkloadContext context) {
    this.context = context;
  }

  @Override
  public void start() {
    Set<Path> earlier = payloadFiles();
    threads.repeat(
        "payload-files",
        () -> {
          payloadFiles().stream().filter(file -> !earlier.contains(file)).forEach(written::add);
          ClientThreads.pause(LOOK_MILLIS);
        });
    SplittableRandom random = new SplittableRandom(context.seed());
    STYLES.forEach(style -> startClient(style, random.split()));
  }

  /** Writes at full speed until there are payload files. */
  @Override
  public void prepare() {
    isPaced = false;
    long endNanos = System.nanoTime() + FIRST_FILES.toNanos();
    while (written.isEmpty() && System.nanoTime() - endNanos < 0) {
      ClientThreads.pause(LOOK_MILLIS);
    }
    isPaced = true;
  }

  private void startClient(LargeClient.Style style, SplittableRandom random) {
    int number = clients.size();
    AlmadiaClient connection = Clients.connectRotated(context.options(), number, CALL);
    connections.add(connection);
    RecordedCalls calls =
        new RecordedCalls(connection, threads.recorder(), number, threads.newSession());
    LargeClient client = new LargeClient(calls, style, context.prefix(), random);
    clients.add(client);
    long bytesPerSecond =
        Math.max(BYTES_PER_SECOND_MIN, BYTES_PER_OPERATION * context.ratePerSecond());
    threads.repeat(
        style.name(),
        () -> {
          long bytes = client.step();
          context.pace().pause(isPaced ? bytes * 1_000 / bytesPerSecond : 0);
        });
  }

  private Set<Path> payloadFiles() {
    return context.disks().stream()
        .flatMap(disk -> disk.files().keySet().stream())
        .filter(file -> file.toString().endsWith(".payloads"))
        .collect(Collectors.toSet());
  }

  private long freedFiles() {
    Set<Path> seen = Set.copyOf(written);
    Set<Path> now = payloadFiles();
    return seen.stream().filter(file -> !now.contains(file)).count();
  }

  @Override
  public List<String> tooLittle() {
    return new Minimums(threads.recorder().history())
        .succeeded(Produce.class, WRITES_MIN)
        .succeeded(FinalRead.class, 1)
        .atLeast("payload files written", 1, written.size())
        .atLeast("payload files freed", 1, freedFiles())
        .unmet();
  }

  @Override
  public Account finish(Duration atMost) {
    threads.stop(atMost);
    clients.forEach(client ->
        threads.demand(
            "a healed cluster can be read", atMost.dividedBy(STYLES.size()), client::readAll));
    return threads.account(
        Map.of(
            "payload files written", (long) written.size(), "payload files freed", freedFiles()));
  }

  @Override
  public void close() {
    threads.stop(CALL);
    connections.forEach(AlmadiaClient::close);
    Clients.deleteAll(context);
  }
}
