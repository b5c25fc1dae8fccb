// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.session;

import dev.almadia.broker.coordinator.session.OwnedPartition.Phase;
import dev.almadia.internal.v1.DeliveryReport;
import dev.almadia.v1.WaitReason;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.concurrent.TimeUnit;

/**
 * Sends progress messages to the client, and builds delivery reports for the coordinator. Stream
 * executor only.
 */
final class ProgressReporter {
  /** A wait reason is sent once it has lasted this long; most end sooner. */
  private static final long LASTING_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Most partitions in a report; the group's description has no report for the others. */
  private static final int REPORTS_MAX = 1_000;

  private final SessionContext context;
  private final Outbox outbox;
  private final RecordSender sender;
  private final NavigableMap<Long, OwnedPartition> partitions;
  private long idleSentNanos;
  private boolean groupPaused;

  ProgressReporter(
      SessionContext context, RecordSender sender, NavigableMap<Long, OwnedPartition> partitions) {
    this.context = context;
    this.outbox = context.outbox();
    this.sender = sender;
    this.partitions = partitions;
    this.idleSentNanos = context.nanoTime();
  }

  void pauseGroup(boolean now) {
    groupPaused = now;
  }

  /** Sends due progress messages while the client reads. Called a few times a second. */
  void tick() {
    long now = context.nanoTime();
    long intervalNanos = TimeUnit.MILLISECONDS.toNanos(context.options().getProgressIntervalMs());
    boolean hasSome = false;
    for (OwnedPartition partition : partitions.values()) {
      if (!outbox.isOpen()) {
        return;
      }
      if (partition.is(Phase.READING) || partition.is(Phase.REVOKING)) {
        hasSome = true;
        WaitReason reason = sender.reasonOf(partition);
        if (isDue(partition, reason, now, intervalNanos)) {
          partition.progressSent(reason, now);
          outbox.send(partition.sessionId(), ConsumeResponses.progress(partition, reason));
        }
      }
    }
    if (hasSome) {
      idleSentNanos = now;
    } else if (now - idleSentNanos >= intervalNanos && outbox.isOpen()) {
      idleSentNanos = now;
      outbox.send(
          ConsumeResponses.progress(
              groupPaused ? WaitReason.WAIT_REASON_PAUSED : WaitReason.WAIT_REASON_UNSPECIFIED));
    }
  }

  private static boolean isDue(
      OwnedPartition partition, WaitReason reason, long now, long intervalNanos) {
    long agoNanos = now - partition.sentNanos();
    if (agoNanos >= intervalNanos) {
      return true;
    }
    return switch (reason) {
      case WAIT_REASON_UNSPECIFIED, UNRECOGNIZED -> false;
      case WAIT_REASON_CAUGHT_UP -> partition.sentReason() != reason;
      default -> partition.sentReason() != reason && agoNanos >= LASTING_NANOS;
    };
  }

  /** Reports for all partitions; empty if nothing has changed since the last reports. */
  List<DeliveryReport> reports() {
    List<DeliveryReport> reports = new ArrayList<>();
    boolean changed = false;
    for (OwnedPartition partition : partitions.values()) {
      if (reports.size() == REPORTS_MAX) {
        break;
      }
      WaitReason reason = sender.reasonOf(partition);
      changed |= partition.updateReport(reason);
      reports.add(
          DeliveryReport.newBuilder()
              .setPartitionSessionId(partition.sessionId())
              .setNextOffset(partition.nextOffset())
              .setReason(reason)
              .build());
    }
    return changed ? reports : List.of();
  }

  /** The last reports may not have arrived, or the coordinator is another broker now. */
  void reportAgain() {
    partitions.values().forEach(OwnedPartition::forgetReport);
  }
}
