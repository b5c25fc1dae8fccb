// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.session;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import dev.almadia.broker.partition.log.PooledBuffers;
import dev.almadia.broker.partition.read.PartitionReader;
import dev.almadia.internal.v1.OpaqueConsumeRecords;
import dev.almadia.internal.v1.OpaqueFetchResponse;
import dev.almadia.internal.v1.OpaqueStoredBatch;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * The unsent batches of one read. They are taken in pieces of whole batches within the client's
 * credit; records are not parsed. One thread at a time.
 */
final class BufferedBatches {
  private record Batch(ByteString bytes, long firstOffset, long endOffset, int records) {}

  /**
   * Batches that are sent in one message.
   *
   * @param recordsEnd offset after the last record
   * @param nextOffset start of the next piece, and the offset to commit once this one is processed
   * @param compaction has only the fields that tell of compaction
   * @param buffers to release once the piece is sent. The last piece has those of the whole read
   */
  record Piece(
      List<ByteString> batches,
      long recordsEnd,
      long nextOffset,
      long records,
      long bytes,
      OpaqueConsumeRecords compaction,
      PooledBuffers buffers) {}

  private final Deque<Batch> batches = new ArrayDeque<>();
  private final long nextOffset;
  private final OpaqueConsumeRecords compaction;
  private final PooledBuffers buffers;
  private final long heapBytes;
  private long bytes;

  /** Buffers a response that has at least one batch. */
  BufferedBatches(OpaqueFetchResponse answer, PooledBuffers buffers) {
    this.buffers = buffers;
    heapBytes = new PartitionReader.Fetched(answer, buffers).heapBytes();
    nextOffset = answer.getNextOffset();
    compaction =
        OpaqueConsumeRecords.newBuilder()
            .setCompactedBefore(answer.getCompactedBefore())
            .setDeletesRemovedBefore(answer.getDeletesRemovedBefore())
            .setLogStartOffset(answer.getCompactedBefore() == 0 ? 0 : answer.getLogStartOffset())
            .build();
    for (ByteString batch : answer.getBatchesList()) {
      OpaqueStoredBatch head = headOf(batch);
      batches.add(new Batch(batch, head.getFirstOffset(), endOffset(head), head.getRecordCount()));
      bytes += batch.size();
    }
  }

  /** Takes the first batches: as many as fit, and one at least. */
  Piece take(long recordsMax, long bytesMax) {
    List<ByteString> taken = new ArrayList<>();
    long takenRecords = 0;
    long takenBytes = 0;
    long end = 0;
    do {
      Batch batch = batches.remove();
      end = batch.endOffset();
      taken.add(batch.bytes());
      takenRecords += batch.records();
      takenBytes += batch.bytes().size();
    } while (!batches.isEmpty() && takenRecords < recordsMax && takenBytes < bytesMax);
    bytes -= takenBytes;
    long next = batches.isEmpty() ? nextOffset : batches.element().firstOffset();
    return new Piece(
        taken,
        end,
        next,
        takenRecords,
        takenBytes,
        compaction,
        batches.isEmpty() ? buffers : PooledBuffers.NONE);
  }

  boolean isEmpty() {
    return batches.isEmpty();
  }

  long bytes() {
    return bytes;
  }

  /** The heap that it keeps in use until it is empty. */
  long heapBytes() {
    return heapBytes;
  }

  private static long endOffset(OpaqueStoredBatch head) {
    int deltas = head.getOffsetDeltasCount();
    long last = deltas == 0 ? head.getRecordCount() - 1L : head.getOffsetDeltas(deltas - 1);
    return head.getFirstOffset() + last + 1;
  }

  /** Parses a batch's header without copying its records. */
  private static OpaqueStoredBatch headOf(ByteString batch) {
    try {
      CodedInputStream in = batch.newCodedInput();
      in.enableAliasing(true);
      return OpaqueStoredBatch.parseFrom(in);
    } catch (IOException e) {
      throw new IllegalStateException("a stored batch cannot be read", e);
    }
  }
}
