// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import com.google.protobuf.ByteString;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.codec.CodecException;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.codec.kafka.KafkaRecords;
import dev.almadia.internal.v1.KafkaOffsetResult;
import dev.almadia.raft.shard.GroupView;

/**
 * Finds a record by the timestamp that Kafka consumers see. One look-up per instance; read pool
 * only.
 *
 * <p>{@link TimeLookup} gives the place to start. It may stop early, because it takes the
 * timestamps 0 and -1 for the append time. A scan from there skips batches by their headers.
 */
final class KafkaTimeLookup {
  /** The answer if no record matches. */
  static final KafkaOffsetResult NONE =
      KafkaOffsetResult.newBuilder().setOffset(-1).setTimestampMs(-1).setLeaderEpoch(-1).build();

  private static final long PAGE_BYTES = 256 << 10;
  private static final long SCAN_BYTES_MAX = 64 << 20;

  private final LogReader log;
  private final GroupView view;
  private final long topicId;

  /** The first scanned record with the highest timestamp. */
  private KafkaOffsetResult highest = NONE;

  KafkaTimeLookup(LogReader log, GroupView view, long topicId) {
    this.log = log;
    this.view = view;
    this.topicId = topicId;
  }

  /**
   * The first record at or after a time. If the scan limit ends the search, an offset before it.
   */
  KafkaOffsetResult firstAtOrAfter(long timeMs) {
    long reached = scan(log.offsetOfTime(view, timeMs), timeMs);
    if (highest.getTimestampMs() >= timeMs) {
      return highest;
    }
    return reached < view.highWatermark()
        ? NONE.toBuilder().setOffset(reached).setTimestampMs(timeMs).build()
        : NONE;
  }

  /**
   * The first record with the highest timestamp. The last entry's header has that time, unless the
   * record was trimmed or the time stands for a missing one; the log is then scanned from its
   * start.
   */
  KafkaOffsetResult newest() {
    if (view.logStartOffset() == view.highWatermark()) {
      return NONE;
    }
    long timeMs = log.entries(view, view.commitIndex(), 1).get(0).header().maxTimestampMs();
    scan(log.offsetOfTime(view, timeMs), timeMs);
    if (highest.getTimestampMs() != timeMs) {
      scan(view.logStartOffset(), Long.MAX_VALUE);
    }
    return highest;
  }

  /** Scans until a record reaches this time, and returns the first offset that was not read. */
  private long scan(long fromOffset, long timeMs) {
    long offset = fromOffset;
    long index = 0;
    for (long bytes = 0;
        bytes < SCAN_BYTES_MAX
            && offset < view.highWatermark()
            && highest.getTimestampMs() < timeMs; ) {
      LogReader.Chunk chunk =
          log.read(view, LogReader.Wanted.forKafka(topicId, offset, index, PAGE_BYTES));
      for (ByteString piece : chunk.batches()) {
        KafkaBatches.split(ByteSlices.of(piece)).forEach(batch -> scanBatch(batch, timeMs));
      }
      bytes += chunk.bytes();
      offset = chunk.nextOffset();
      index = chunk.nextIndex();
    }
    return offset;
  }

  private void scanBatch(KafkaBatch batch, long timeMs) {
    if (highest.getTimestampMs() >= Math.min(timeMs, batch.maxTimestampMs())) {
      return;
    }
    try {
      KafkaRecords records = KafkaRecords.of(batch);
      while (highest.getTimestampMs() < timeMs && records.next()) {
        if (records.offset() >= view.logStartOffset()
            && records.timestampMs() > highest.getTimestampMs()) {
          highest =
              KafkaOffsetResult.newBuilder()
                  .setOffset(records.offset())
                  .setTimestampMs(records.timestampMs())
                  .setLeaderEpoch(batch.leaderEpoch())
                  .build();
        }
      }
    } catch (CodecException e) {
      throw LogReader.unreadable(batch.baseOffset(), e);
    }
  }
}
