// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.kafka;

import com.google.protobuf.ByteString;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.log.Conversions;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.log.Scan;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.codec.CodecException;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.codec.kafka.KafkaRecords;
import dev.almadia.internal.v1.KafkaOffsetResult;
import dev.almadia.raft.shard.GroupView;
import java.util.HashMap;
import java.util.Map;

/**
 * Finds a record by the timestamp that Kafka consumers see. One look-up per instance; read pool
 * only.
 *
 * <p>{@link Partition#offsetOfTime} gives the offset to start at. It may stop early, because it
 * takes the timestamps 0 and -1 for the append time. A scan from there skips batches by their
 * headers.
 */
final class KafkaTimeLookup {
  /** The answer if no record matches. */
  static final KafkaOffsetResult NONE =
      KafkaOffsetResult.newBuilder().setOffset(-1).setTimestampMs(-1).setLeaderEpoch(-1).build();

  private static final long PAGE_BYTES = 256 << 10;
  private static final long SCAN_BYTES_MAX = 64 << 20;

  private final Partition partition;
  private final GroupView view;
  private final KafkaSink sink;

  /** The first scanned record with the highest timestamp. */
  private KafkaOffsetResult highest = NONE;

  /** How far a scan has come. */
  private record Progress(long offset, long index, long bytes) {}

  /** By the scan's time. A look-up is repeated after each wait for the object store. */
  private final Map<Long, Progress> scans = new HashMap<>();

  KafkaTimeLookup(Partition partition, GroupView view, KafkaSink sink) {
    this.partition = partition;
    this.view = view;
    this.sink = sink;
  }

  /**
   * The first record at or after a time. If the scan limit ends the search, an offset before it.
   */
  KafkaOffsetResult firstAtOrAfter(long timeMs) {
    long reached = scan(partition.offsetOfTime(view, timeMs), timeMs);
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
    long timeMs = partition.highestTimestampMs(view);
    scan(partition.offsetOfTime(view, timeMs), timeMs);
    if (highest.getTimestampMs() != timeMs) {
      scan(view.logStartOffset(), Long.MAX_VALUE);
    }
    return highest;
  }

  /** Scans until a record reaches this time, and returns the first offset that was not read. */
  private long scan(long fromOffset, long timeMs) {
    Progress at = scans.getOrDefault(timeMs, new Progress(fromOffset, 0, 0));
    while (at.bytes() < SCAN_BYTES_MAX
        && at.offset() < view.highWatermark()
        && highest.getTimestampMs() < timeMs) {
      Scan page = partition.scan(view, new Scan.Range(at.offset(), at.index(), PAGE_BYTES), sink);
      for (ByteString piece : page.batches()) {
        KafkaBatches.split(ByteSlices.of(piece)).forEach(batch -> scanBatch(batch, timeMs));
      }
      at = new Progress(page.nextOffset(), page.nextIndex(), at.bytes() + page.bytes());
      scans.put(timeMs, at);
    }
    return at.offset();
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
      throw Conversions.unreadable(batch.baseOffset(), e);
    }
  }
}
