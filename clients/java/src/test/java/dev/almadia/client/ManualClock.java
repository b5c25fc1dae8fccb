// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static dev.almadia.client.Hang.HANG;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/** A clock that moves only when the test advances it, and clients that use it. Thread-safe. */
final class ManualClock implements TimeoutClock {
  private record Step(long atNanos, long lengthNanos) {}

  private final List<Step> steps = new CopyOnWriteArrayList<>();

  /** Everything that began before this call gets older. */
  void advance(Duration length) {
    steps.add(new Step(System.nanoTime(), length.toNanos()));
  }

  /** Advances just beyond a timeout. */
  void pass(Duration timeout) {
    advance(timeout.plusMillis(1));
  }

  @Override
  public long nanosSince(long sinceNanos) {
    return steps.stream()
        .filter(step -> step.atNanos() - sinceNanos >= 0)
        .mapToLong(Step::lengthNanos)
        .sum();
  }

  @Override
  public Duration realTime(Duration timeout) {
    return HANG;
  }

  AlmadiaClient client(ScriptedServer... servers) {
    return new AlmadiaClient(options(servers).build(), this);
  }

  BrokerConnections connections(ScriptedServer... servers) {
    return new BrokerConnections(options(servers).build(), this);
  }

  static ClientOptions.Builder options(ScriptedServer... servers) {
    return ClientOptions.to(Stream.of(servers).map(ScriptedServer::address).toList())
        .timeout(HANG)
        .connectTimeout(HANG)
        .keepAlive(HANG, HANG);
  }
}
