// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.client.Acknowledged;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.Outcome;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.Record;
import dev.almadia.v1.WriteOutcome;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Counts the outcomes of produced records, and optionally logs each acknowledgement. Any thread.
 */
final class DeliveryTally {
  private final AtomicLong acknowledged = new AtomicLong();
  private final AtomicLong duplicates = new AtomicLong();
  private final AtomicLong notApplied = new AtomicLong();
  private final AtomicLong unknown = new AtomicLong();
  private final AtomicReference<AlmadiaException> firstFailure = new AtomicReference<>();
  private final AtomicReference<IOException> writeFailure = new AtomicReference<>();
  private final SentLines lines = new SentLines();
  private final @Nullable OutputStream acks;
  private volatile long firstFailedLine;
  private volatile boolean isStopped;
  private final CountDownLatch stopped = new CountDownLatch(1);

  DeliveryTally(@Nullable OutputStream acks) {
    this.acks = acks;
  }

  /** Notes a record that is about to be sent; false if the process ends, so that it must not be. */
  synchronized boolean maybeBegin(long lineNumber) {
    if (!isStopped) {
      lines.sent(lineNumber);
    }
    return !isStopped;
  }

  SentLines.@Nullable Rest rest() {
    return lines.rest();
  }

  /** Notes the end of one record; exactly one of ack and error is null. */
  void done(@Nullable Acknowledged ack, @Nullable Throwable error, long lineNumber) {
    boolean isRefused =
        error instanceof AlmadiaException refusal && refusal.outcome() == Outcome.NOT_APPLIED;
    lines.answered(lineNumber, ack != null, !isRefused);
    if (ack != null) {
      write(ack, lineNumber);
      acknowledged.incrementAndGet();
      duplicates.addAndGet(ack.duplicate() ? 1 : 0);
      return;
    }
    if (error instanceof AlmadiaException failure) {
      if (firstFailure.compareAndSet(null, failure)) {
        firstFailedLine = lineNumber;
      }
      if (isRefused) {
        notApplied.incrementAndGet();
        return;
      }
    }
    unknown.incrementAndGet();
  }

  /**
   * Notes the end of records that were one batch of one partition.
   *
   * @param results what became of them; empty if the batch failed
   */
  void doneAll(AtomicInput batch, List<PartitionResult> results, @Nullable Throwable error) {
    List<Long> lineNumbers = batch.lineNumbers();
    List<Record> records = batch.records();
    int count = lineNumbers.size();
    for (PartitionResult part : results) {
      boolean isAll = part.getRecordIndexesCount() == 0;
      for (int i = 0; i < (isAll ? count : part.getRecordIndexesCount()); i++) {
        int index = isAll ? i : part.getRecordIndexes(i);
        boolean hasId = !records.get(index).getRecordId().isEmpty();
        long first = part.getFirstOffset();
        long offset = i < part.getRecordOffsetsCount() ? part.getRecordOffsets(i) : first + i;
        boolean isDuplicate = part.getOutcome() == WriteOutcome.WRITE_OUTCOME_DUPLICATE;
        Acknowledged place =
            new Acknowledged(
                part.getPartition(),
                first < 0 ? -1 : offset,
                part.getDurability(),
                isDuplicate && hasId,
                false);
        done(place, null, lineNumbers.get(index));
      }
    }
    for (int i = 0; results.isEmpty() && i < count; i++) {
      done(null, error, lineNumbers.get(i));
    }
  }

  private void write(Acknowledged ack, long lineNumber) {
    if (acks == null) {
      return;
    }
    String line = ack.partition() + " " + ack.offset() + " " + lineNumber + "\n";
    try {
      synchronized (acks) {
        // The buffer passes on only whole writes, so a later run can append after a kill.
        acks.write(line.getBytes(StandardCharsets.UTF_8));
      }
    } catch (IOException e) {
      writeFailure.compareAndSet(null, e);
    }
  }

  /**
   * Makes the acknowledgements written so far visible to other processes.
   *
   * @throws CliException if they could not be written
   */
  void flushAcks() {
    IOException failed = writeFailure.get();
    try {
      if (acks != null) {
        synchronized (acks) {
          acks.flush();
        }
      }
    } catch (IOException e) {
      failed = e;
    }
    if (failed != null) {
      throw new CliException(ExitCode.FAILED, "--acks: " + failed.getMessage());
    }
  }

  long acknowledged() {
    return acknowledged.get();
  }

  /** Acknowledged records that were not appended, because their ids were known. */
  long duplicates() {
    return duplicates.get();
  }

  long notApplied() {
    return notApplied.get();
  }

  long unknown() {
    return unknown.get();
  }

  long all() {
    return acknowledged() + notApplied() + unknown();
  }

  /** The line of the record that failed first; 0 if none did. */
  long firstFailedLine() {
    return firstFailedLine;
  }

  @Nullable AlmadiaException firstFailure() {
    return firstFailure.get();
  }

  /** Nothing more is to be sent: the process ends. */
  synchronized void stop() {
    isStopped = true;
    stopped.countDown();
  }

  /** Returns whether the process is told to end within this time. */
  boolean isStoppedWithin(Duration wait) {
    return Uninterruptibles.awaitUninterruptibly(stopped, wait);
  }

  /** Whether to send no more: no further record can succeed, or the process ends. */
  boolean isHopeless() {
    AlmadiaException failure = firstFailure.get();
    if (isStopped || failure == null) {
      return isStopped;
    }
    return switch (failure.code()) {
      case NOT_FOUND, UNIMPLEMENTED, UNAUTHENTICATED, PERMISSION_DENIED -> true;
      default -> false;
    };
  }

  /** Exit code for a command that wanted all records acknowledged. */
  int exitCode() {
    if (unknown() > 0) {
      return ExitCode.OUTCOME_UNKNOWN;
    }
    if (notApplied() == 0) {
      return ExitCode.OK;
    }
    AlmadiaException failure = firstFailure.get();
    if (acknowledged() > 0) {
      return ExitCode.PARTLY_DONE;
    }
    return failure == null ? ExitCode.FAILED : Errors.exitCode(failure);
  }
}
