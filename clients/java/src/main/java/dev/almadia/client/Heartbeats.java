// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.ConsumeHeartbeat;
import dev.almadia.v1.ConsumeOpened;
import dev.almadia.v1.ConsumeRequest;
import dev.almadia.v1.TopicPartition;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tells the broker that a consumer's process lives, and whether a failure holds up a partition. The
 * log is reminded of such partitions too. Under the membership's lock.
 */
final class Heartbeats {
  /** The longest interval. A shorter session timeout still gets three heartbeats. */
  private static final long INTERVAL_MS_MAX = 1_000;

  private static final long REMINDER_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Supplier<List<TopicPartition>> stopped;
  private final Consumer<List<TopicPartition>> reminder;

  /** The session timeout that the broker has confirmed; 0 if it takes no heartbeats. */
  private long timeoutMs;

  private long beatNanos = System.nanoTime();

  /** When the log was last reminded, or no partition was stopped. */
  private long remindedNanos = beatNanos;

  Heartbeats(Supplier<List<TopicPartition>> stopped, Consumer<List<TopicPartition>> reminder) {
    this.stopped = stopped;
    this.reminder = reminder;
  }

  void opened(ConsumeOpened answer) {
    timeoutMs = answer.getSessionTimeoutMs();
  }

  /** Sends a heartbeat on the open stream, if there is one and a heartbeat is due. */
  void tick(long nowNanos, @Nullable ConsumeConnection stream) {
    long intervalMs = timeoutMs == 0 ? INTERVAL_MS_MAX : Math.min(INTERVAL_MS_MAX, timeoutMs / 3);
    if (nowNanos - beatNanos < TimeUnit.MILLISECONDS.toNanos(intervalMs)) {
      return;
    }
    beatNanos = nowNanos;
    List<TopicPartition> partitions = stopped.get();
    if (stream != null && timeoutMs > 0) {
      stream.send(
          ConsumeRequest.newBuilder()
              .setHeartbeat(ConsumeHeartbeat.newBuilder().setStalled(!partitions.isEmpty())));
    }
    if (partitions.isEmpty()) {
      remindedNanos = nowNanos;
    } else if (nowNanos - remindedNanos >= REMINDER_NANOS) {
      remindedNanos = nowNanos;
      reminder.accept(partitions);
    }
  }
}
