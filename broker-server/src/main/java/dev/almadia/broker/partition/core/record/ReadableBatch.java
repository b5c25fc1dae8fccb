// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.record;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.codec.CodecException;
import dev.almadia.internal.v1.StagedRange;

/**
 * A batch as readers get it. The records stay in the entry that holds them.
 *
 * @param bytes the serialized StoredBatch, without the fields for brokers; Kafka batches in it are
 *     not converted
 */
public record ReadableBatch(StoredBatches.Stored stored, ByteString bytes) {
  /** The batch of a plain entry. */
  public static ReadableBatch of(ByteSlice payload, StoredBatches.Stored stored) {
    return new ReadableBatch(
        stored,
        UnsafeByteOperations.unsafeWrap(
            payload.array(), payload.offset(), StoredBatches.publicBytes(payload, stored)));
  }

  /**
   * The records that a release names in a staged entry. Offset, time and term are the first fields
   * of a batch, so they are just put in front of the stored bytes.
   *
   * @param firstOffset the offset of the range's first record
   */
  public static ReadableBatch released(
      ByteSlice payload, StagedRange range, StoredBatches.Stored release, long firstOffset)
      throws CodecException {
    StoredBatches.Stored staged = StoredBatches.read(payload);
    if (range.getRecordCount() == staged.count()) {
      StoredBatches.Stored whole = placed(staged, release, firstOffset);
      return new ReadableBatch(
          whole,
          UnsafeByteOperations.unsafeWrap(StoredBatches.writeOffsetAndTime(whole))
              .concat(of(payload, staged).bytes()));
    }
    StoredBatches.Stored part =
        placed(
            StoredBatches.slice(
                staged.plain(), range.getFirstRecord(), range.getRecordCount(), Long.MAX_VALUE),
            release,
            firstOffset);
    return new ReadableBatch(part, UnsafeByteOperations.unsafeWrap(StoredBatches.write(part)));
  }

  private static StoredBatches.Stored placed(
      StoredBatches.Stored staged, StoredBatches.Stored release, long firstOffset) {
    return new StoredBatches.Stored(
        firstOffset,
        release.appendTimeMs(),
        release.term(),
        staged.records(),
        staged.crc32c(),
        staged.count(),
        staged.form(),
        ByteSlice.EMPTY,
        ByteSlice.EMPTY,
        0,
        staged.transaction().forReaders());
  }
}
