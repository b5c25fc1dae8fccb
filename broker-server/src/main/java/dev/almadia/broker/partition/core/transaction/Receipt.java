// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.transaction;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.internal.v1.StagedRange;
import java.nio.ByteBuffer;

/**
 * Names staged records. It names a range and not the whole entry, because a stream merges batches:
 * if the acknowledgement of one is lost and it is sent again, the whole entry would double it.
 *
 * @param transaction the low half of the transaction's id
 * @param partition Raft group of the partition
 */
public record Receipt(long transaction, long partition, StagedRange range) {
  private static final int CONTENT_BYTES = 4 * Long.BYTES + 2 * Integer.BYTES;

  /** The bytes for a client. */
  public ByteString encode() {
    return Handles.sealed(
        ByteBuffer.allocate(CONTENT_BYTES)
            .putLong(transaction)
            .putLong(partition)
            .putLong(range.getIndex())
            .putLong(range.getTerm())
            .putInt(range.getFirstRecord())
            .putInt(range.getRecordCount())
            .array());
  }

  /** Reads the bytes that a client sent. */
  public static Decision<Receipt> decode(ByteString bytes) {
    if (bytes.size() == CONTENT_BYTES + Integer.BYTES && Handles.isSealed(bytes)) {
      ByteBuffer in = bytes.asReadOnlyByteBuffer();
      long transaction = in.getLong();
      long partition = in.getLong();
      StagedRange range =
          StagedRange.newBuilder()
              .setIndex(in.getLong())
              .setTerm(in.getLong())
              .setFirstRecord(in.getInt())
              .setRecordCount(in.getInt())
              .build();
      if (partition >= MetadataImage.FIRST_PARTITION_RAFT_GROUP
          && range.getFirstRecord() >= 0
          && range.getRecordCount() > 0) {
        return Decision.accept(new Receipt(transaction, partition, range));
      }
    }
    return Decision.refuse(
        Errors.invalid(
            "receipts",
            bytes.size() + " bytes",
            "must each be the receipt of a write with this transaction, unchanged"));
  }

  /** The receipt for some records of the same entry. */
  public Receipt part(int firstRecord, int recordCount) {
    return new Receipt(
        transaction,
        partition,
        range.toBuilder().setFirstRecord(firstRecord).setRecordCount(recordCount).build());
  }

  /** The position after the last record of a range. */
  static long end(StagedRange range) {
    return (long) range.getFirstRecord() + range.getRecordCount();
  }
}
