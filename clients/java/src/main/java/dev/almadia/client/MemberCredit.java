// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.ConsumeCredit;
import dev.almadia.v1.ConsumeOpened;
import dev.almadia.v1.ConsumeRequest;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Grants the broker credit for a group member's records. Under the membership's lock. A {@code
 * stream} is null while the member is disconnected.
 *
 * <p>Credit is counted in bytes. Each partition is limited to a share of the common buffer, so a
 * slow partition cannot fill the buffer while threads are idle. Credit for processed or dropped
 * records is returned once it reaches a quarter of its limit, and every second.
 */
final class MemberCredit {
  /** Record credit that is effectively unlimited. */
  private static final long RECORDS_MAX = 1L << 50;

  private static final int PARTS = 4;
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final long bufferBytes;
  private final long shareBytes;

  /** Whether the broker gives each assigned partition its first credit. */
  private boolean hasPartitionCredit;

  private long owedBytes;
  private long creditedNanos = System.nanoTime();

  MemberCredit(ConsumerOptions options) {
    this.bufferBytes = options.bufferBytes();
    this.shareBytes = options.partitionBytes();
  }

  /** Grants a new stream the whole buffer. */
  void connected(ConsumeConnection stream, ConsumeOpened answer) {
    hasPartitionCredit = answer.getPartitionCreditBytes() > 0;
    owedBytes = 0;
    grant(stream, 0, bufferBytes, RECORDS_MAX);
  }

  /** Grants a partition its share, unless the broker does that. */
  void assigned(@Nullable ConsumeConnection stream, OwnedPartition partition) {
    if (!hasPartitionCredit) {
      grant(stream, partition.sessionId(), shareBytes, RECORDS_MAX);
    }
  }

  /** Counts records that came for a partition which the member no longer has. */
  void discarded(long bytes) {
    owedBytes += bytes;
  }

  /** A partition has ended. The stream gets the credit for its buffered records back. */
  void ended(@Nullable ConsumeConnection stream, long freeBytes) {
    if (freeBytes > 0) {
      grant(stream, 0, freeBytes, 0);
    }
  }

  /** Returns all owed credit once a second. */
  void tick(ConsumeConnection stream, Iterable<OwnedPartition> partitions, long now) {
    if (now - creditedNanos >= PAUSE_NANOS) {
      creditedNanos = now;
      partitions.forEach(partition -> giveBack(stream, partition, 0, 1));
    }
  }

  /** Counts processed or dropped records, and returns the credit that is due. */
  void giveBack(@Nullable ConsumeConnection stream, OwnedPartition partition, long freeBytes) {
    giveBack(stream, partition, freeBytes, shareBytes / PARTS);
  }

  private void giveBack(
      @Nullable ConsumeConnection stream,
      OwnedPartition partition,
      long freeBytes,
      long fromBytes) {
    partition.owedBytes += freeBytes;
    owedBytes += freeBytes;
    if (partition.owedBytes >= fromBytes && partition.from == stream) {
      grant(stream, partition.sessionId(), partition.owedBytes, 0);
      partition.owedBytes = 0;
    }
    if (owedBytes >= fromBytes) {
      grant(stream, 0, owedBytes, 0);
      owedBytes = 0;
    }
  }

  private static void grant(
      @Nullable ConsumeConnection stream, long sessionId, long bytes, long records) {
    if (stream != null) {
      stream.send(
          ConsumeRequest.newBuilder()
              .setCredit(
                  ConsumeCredit.newBuilder()
                      .setPartitionSessionId(sessionId)
                      .setBytes(bytes)
                      .setRecords(records)));
    }
  }
}
