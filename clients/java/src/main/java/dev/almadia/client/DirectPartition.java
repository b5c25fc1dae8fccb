// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import com.google.protobuf.ByteString;
import dev.almadia.internal.v1.OpaqueConsumeRecords;
import dev.almadia.internal.v1.OpaqueFetchResponse;
import dev.almadia.internal.v1.OpaqueStoredBatch;
import dev.almadia.v1.DirectRead;
import dev.almadia.v1.PartitionFetch;
import java.io.IOException;

/**
 * A member's position in a partition that it reads from the leader, or is about to. Under the
 * membership's lock.
 */
final class DirectPartition {
  final OwnedPartition owned;
  final int leaderId;

  /** Whether the stream has been told to stop. Until then the records still come from there. */
  boolean isTakenOver;

  private final long sessionId;
  private final int round;
  private long nextOffset;
  private long highWatermark;
  private boolean isFull;

  /** When its last records came; System.nanoTime. */
  private long recordsNanos = System.nanoTime();

  /** Continues behind records of the stream. */
  DirectPartition(OwnedPartition owned, OpaqueConsumeRecords last) {
    this.owned = owned;
    this.leaderId = last.getLeaderBrokerId();
    this.sessionId = owned.sessionId();
    this.round = owned.round();
    this.nextOffset = last.getNextOffset();
    this.highWatermark = last.getHighWatermark();
  }

  long sessionId() {
    return sessionId;
  }

  long nextOffset() {
    return nextOffset;
  }

  long recordsNanos() {
    return recordsNanos;
  }

  /** False once the buffered records were dropped, as by a pause, a seek or a revocation. */
  boolean isCurrent() {
    return owned.round() == round;
  }

  PartitionFetch.Builder fetch() {
    return PartitionFetch.newBuilder()
        .setTopic(owned.source.getTopic())
        .setTopicId(owned.topicId)
        .setPartition(owned.source.getPartition())
        .setOffset(nextOffset);
  }

  /** Puts the position into the next report. */
  DirectRead.Builder report(DirectReports reports) {
    return reports
        .of(sessionId)
        .setNextOffset(nextOffset)
        .setHighWatermark(highWatermark)
        .setIsFull(isFull);
  }

  /** Notes whether the member has room for more records, and reports a change. */
  void setFull(boolean now, DirectReports reports) {
    if (isFull != now) {
      isFull = now;
      report(reports);
    }
  }

  /**
   * Advances behind a response, and returns its records as the stream would have sent them.
   *
   * @throws IOException if a batch cannot be parsed. Nothing has changed then
   */
  OpaqueConsumeRecords advance(OpaqueFetchResponse response, DirectReports reports)
      throws IOException {
    long records = 0;
    long bytes = 0;
    long recordsEnd = 0;
    for (ByteString batch : response.getBatchesList()) {
      OpaqueStoredBatch head = SharingMarshaller.parse(OpaqueStoredBatch.parser(), batch);
      int deltas = head.getOffsetDeltasCount();
      recordsEnd =
          head.getFirstOffset()
              + (deltas == 0 ? head.getRecordCount() : head.getOffsetDeltas(deltas - 1) + 1L);
      records += head.getRecordCount();
      bytes += batch.size();
    }
    nextOffset = response.getNextOffset();
    highWatermark = response.getHighWatermark();
    DirectRead.Builder report = report(reports);
    if (records > 0) {
      recordsNanos = System.nanoTime();
      report
          .setRecordsEnd(Math.min(recordsEnd, nextOffset))
          .setChargedRecords(report.getChargedRecords() + records)
          .setChargedBytes(report.getChargedBytes() + bytes);
    }
    return OpaqueConsumeRecords.newBuilder()
        .setPartitionSessionId(sessionId)
        .addAllBatches(response.getBatchesList())
        .setNextOffset(nextOffset)
        .setHighWatermark(highWatermark)
        .setChargedRecords(records)
        .setChargedBytes(bytes)
        .build();
  }
}
