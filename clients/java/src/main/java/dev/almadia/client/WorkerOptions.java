// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import java.time.Duration;

/**
 * Settings of a {@link Worker}. Immutable.
 *
 * @param group the queue group
 * @param topic one of its topics
 * @param threads number of jobs that run at once; 1 to 1,000
 * @param closeTimeout how long jobs may go on once the worker stops, before they are interrupted; 0
 *     to 24 h
 * @param untilEmpty whether the worker ends when all records of the queue are finished. It waits
 *     for delayed records, and for those of other workers. It fails if no broker answers its first
 *     call within the client's timeout
 * @param listener hears of settlements and failures
 * @param jobTimeout how long a handler may run before it is interrupted and its job released; 1 ms
 *     to 7 days, or zero for no limit
 * @param name shown as the holder of its jobs; up to 100 characters. Empty stands for the host's
 *     name, the process id and a random part
 */
public record WorkerOptions(
    String group,
    String topic,
    int threads,
    Duration closeTimeout,
    boolean untilEmpty,
    WorkerListener listener,
    Duration jobTimeout,
    String name) {
  /** Validates the client-side settings. The broker validates the names. */
  public WorkerOptions {
    if (threads < 1 || threads > 1_000) {
      throw new IllegalArgumentException("threads: 1 to 1,000");
    }
    if (closeTimeout.isNegative() || closeTimeout.compareTo(Duration.ofHours(24)) > 0) {
      throw new IllegalArgumentException("closeTimeout: 0 to 24 h");
    }
    if (!jobTimeout.isZero()
        && (jobTimeout.compareTo(Duration.ofMillis(1)) < 0
            || jobTimeout.compareTo(Duration.ofDays(7)) > 0)) {
      throw new IllegalArgumentException("jobTimeout: 1 ms to 7 days, or zero");
    }
    if (name.length() > Worker.NAME_CHARS_MAX) {
      throw new IllegalArgumentException("name: up to 100 characters");
    }
  }

  /** Returns the defaults: one thread, which works until it is closed and then has 20 s. */
  public static WorkerOptions of(String group, String topic) {
    return new WorkerOptions(
        group, topic, 1, Worker.CLOSE_DEFAULT, false, WorkerListener.NONE, Duration.ZERO, "");
  }

  /** Sets how many jobs run at once. */
  public WorkerOptions withThreads(int count) {
    return new WorkerOptions(
        group, topic, count, closeTimeout, untilEmpty, listener, jobTimeout, name);
  }

  /** Sets how long jobs may go on once the worker stops. */
  public WorkerOptions withCloseTimeout(Duration timeout) {
    return new WorkerOptions(
        group, topic, threads, timeout, untilEmpty, listener, jobTimeout, name);
  }

  /** Sets whether the worker ends when all records of the queue are finished. */
  public WorkerOptions withUntilEmpty(boolean on) {
    return new WorkerOptions(group, topic, threads, closeTimeout, on, listener, jobTimeout, name);
  }

  /** Sets the listener. */
  public WorkerOptions withListener(WorkerListener hears) {
    return new WorkerOptions(
        group, topic, threads, closeTimeout, untilEmpty, hears, jobTimeout, name);
  }

  /** Sets how long a handler may run; zero for no limit. */
  public WorkerOptions withJobTimeout(Duration limit) {
    return new WorkerOptions(
        group, topic, threads, closeTimeout, untilEmpty, listener, limit, name);
  }

  /** Sets the name that is shown as the holder of its jobs. */
  public WorkerOptions withName(String text) {
    return new WorkerOptions(
        group, topic, threads, closeTimeout, untilEmpty, listener, jobTimeout, text);
  }
}
