// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.ProduceStreamAck;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wraps a {@link ProducerListener} and logs its exceptions, so that they cannot keep records from
 * completing. Thread-safe.
 */
final class SafeListener {
  private static final Logger LOG = LoggerFactory.getLogger(SafeListener.class);

  /** A wait for a broker is logged once it has lasted so long. */
  static final Duration WAIT_LOGGED = Duration.ofSeconds(5);

  private final String topic;
  private final ProducerListener listener;
  private final FailureLog failures;
  private final OutageLog outage;

  SafeListener(
      String topic, ProducerListener listener, TimeoutClock clock, BooleanSupplier isExiting) {
    this.failures =
        new FailureLog(LoggerFactory.getLogger(Producer.class), System::nanoTime, isExiting);
    this.outage = new OutageLog(failures, clock, "a producer of topic '" + topic + "'");
    this.topic = topic;
    this.listener = listener;
  }

  void opened(Producer producer) {
    guarded(() -> listener.opened(producer));
  }

  void closed(Producer producer) {
    guarded(() -> listener.closed(producer));
  }

  void acknowledged(PendingBatch batch, ProduceStreamAck ack) {
    for (PartitionResult result : ack.getResultsList()) {
      if (result.hasFailure() && batch.transaction == null) {
        log(AlmadiaException.ofPart(result.getFailure(), Outcome.UNKNOWN, "ProduceStream", ""));
      }
    }
    guarded(() -> listener.batchEnded(batch.report(topic, ack)));
  }

  void failed(PendingBatch batch, AlmadiaException error) {
    // A transaction reports the failures of its records when it commits.
    if (batch.transaction == null) {
      log(error);
    }
    guarded(() -> listener.batchEnded(batch.report(topic, error)));
  }

  /** A record failed before it was in a batch. */
  void failed(EarlyRecords.Early given, AlmadiaException error) {
    log(error);
    int notApplied = error.outcome() == Outcome.NOT_APPLIED ? 1 : 0;
    long nanos = System.nanoTime() - given.sinceNanos();
    guarded(() ->
        listener.batchEnded(
            new BatchReport(
                topic, 1, notApplied, 1 - notApplied, given.bytes(), 0, 0, nanos, 0, error)));
  }

  void streamFailed(AlmadiaException failure) {
    guarded(() -> listener.streamFailed(topic, failure));
  }

  void waits(AlmadiaException why) {
    boolean unused = outage.maybeLogFailure(why);
  }

  void goesOn() {
    boolean unused = outage.maybeLogEnd();
  }

  void exits(long bytes) {
    failures.write(
        "the JVM exits, and "
            + bytes
            + " bytes of records for topic '"
            + topic
            + "' are not acknowledged, so they may be lost. Close the producer or its client first",
        null);
  }

  private void log(AlmadiaException error) {
    failures.warn(
        "records for topic '" + topic + "' failed",
        error,
        "The future that send returns has each record's outcome; check it");
  }

  private static void guarded(Runnable call) {
    try {
      call.run();
    } catch (RuntimeException e) {
      LOG.warn("a producer's listener failed", e);
    }
  }
}
