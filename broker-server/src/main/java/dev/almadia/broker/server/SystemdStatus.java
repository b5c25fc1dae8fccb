// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import com.google.common.base.Ascii;
import com.google.common.util.concurrent.Uninterruptibles;
import dev.almadia.broker.cluster.core.health.Obstacles;
import dev.almadia.internal.v1.Obstacle;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells systemd when the process's broker is ready, and why it is not. Ready means the same as at
 * /health/ready. It does not include catching up, because a drained broker must finish its start.
 * Any thread.
 */
public final class SystemdStatus {
  private static final Logger LOG = LoggerFactory.getLogger(SystemdStatus.class);
  private static final Duration TURN = Duration.ofMillis(200);

  /** systemd drops a message above 4,096 bytes, and a character has up to three. */
  private static final int STATUS_CHARS_MAX = 1_300;

  /** Where the assignments go. */
  interface Sink {
    void send(List<String> assignments) throws IOException;
  }

  private final Sink sink;

  // All under this object's lock.
  private List<String> sent = List.of();
  private boolean hasWarned;
  private boolean isStopping;

  SystemdStatus(Sink sink) {
    this.sink = sink;
  }

  /**
   * Reports until the process ends. Does nothing unless systemd has asked for reports.
   *
   * @param current the latest broker; null until the first has started
   */
  public static SystemdStatus follow(Supplier<@Nullable Broker> current) {
    String address = System.getenv(NotifySocket.VARIABLE);
    if (address == null || address.isEmpty()) {
      return new SystemdStatus(assignments -> {});
    }
    SystemdStatus status = new SystemdStatus(new NotifySocket(address)::send);
    Thread thread =
        new Thread(
            () -> {
              while (status.turn(current.get())) {
                Uninterruptibles.sleepUninterruptibly(TURN);
              }
            },
            "almadia-systemd");
    thread.setDaemon(true);
    thread.start();
    return status;
  }

  /** Reports a change, or repeats a report that failed. Returns whether more turns are needed. */
  synchronized boolean turn(@Nullable Broker broker) {
    if (!isStopping) {
      send(broker == null || broker.hasEnded() ? opening() : stateOf(broker.running()));
    }
    return !isStopping;
  }

  /** Reports that the process ends, and why. Only the first call counts. */
  public synchronized void stop(String why) {
    if (!isStopping) {
      isStopping = true;
      send(List.of(status(why)));
    }
  }

  private static List<String> opening() {
    return List.of(status("the broker opens its data directory"));
  }

  private static List<String> stateOf(RunningBroker running) {
    String name = "broker " + running.brokerId();
    if (running.diskWatch().isStalled()) {
      return List.of(
          status(name + " has a disk that does not answer; see: almadia explain DISK_STALLED"));
    }
    if (running.isReady()) {
      return running.hasMetadataLeader()
          ? List.of("READY=1", status(name + " serves"))
          : List.of(status(name + " knows no metadata leader; see: almadia cluster health"));
    }
    Obstacle obstacle = running.obstacle();
    if (obstacle == null) {
      return List.of(status(name + " is not ready; see: almadia cluster health"));
    }
    return List.of(status(Obstacles.withHint(obstacle)));
  }

  /** A line break would begin another assignment. */
  private static String status(String text) {
    return "STATUS=" + Ascii.truncate(text.replaceAll("\\p{Cntrl}+", " "), STATUS_CHARS_MAX, "...");
  }

  private void send(List<String> assignments) {
    try {
      if (!assignments.equals(sent)) {
        sink.send(assignments);
        sent = assignments;
        hasWarned = false;
      }
    } catch (IOException e) {
      if (!hasWarned) {
        hasWarned = true;
        LOG.warn("cannot report to systemd at NOTIFY_SOCKET, and keeps trying: {}", e.getMessage());
      }
    }
  }
}
