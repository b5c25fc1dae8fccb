// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.recordid;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import dev.almadia.broker.partition.core.record.RecordIds;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.raft.core.NewerVersionException;
import java.nio.ByteBuffer;

/**
 * The record ids stored in a data entry, so that replicas apply it without reading the records.
 *
 * @param setting the window that the leader used
 * @param ids of the batch's records
 * @param skippedMs how far the log's time has jumped since the previous stamp without proof that
 *     this time has passed; remembered ids do not age by it
 * @param keptMax the partition keeps only so many of its newest ids; 0 for all in the window
 */
public record RecordIdStamp(DedupSetting setting, RecordIds ids, long skippedMs, int keptMax) {
  private static final int DIGEST_BYTES = 16;

  /** Most bytes beside those for each id. */
  public static final int BYTES_MAX = 60;

  /** Most bytes for each id: its digest, and which record has it. */
  public static final int ID_BYTES_MAX = DIGEST_BYTES + Integer.BYTES;

  /** A stamp without a jump in time. */
  public RecordIdStamp(DedupSetting setting, RecordIds ids) {
    this(setting, ids, 0);
  }

  /** A stamp that keeps all ids of the window. */
  public RecordIdStamp(DedupSetting setting, RecordIds ids, long skippedMs) {
    this(setting, ids, skippedMs, 0);
  }

  /**
   * Encodes the stamp.
   *
   * @param recordCount number of records of the batch
   */
  public ByteSlice encode(int recordCount) {
    dev.almadia.internal.v1.RecordIdStamp.Builder stamp =
        dev.almadia.internal.v1.RecordIdStamp.newBuilder()
            .setWindowMs(setting.windowMs())
            .setRevision(setting.revision())
            .setSkippedMs(skippedMs)
            .setKeptMax(keptMax);
    if (ids.size() > 0) {
      byte[] bytes = new byte[DIGEST_BYTES * ids.size()];
      ByteBuffer digests = ByteBuffer.wrap(bytes);
      boolean areAll = ids.areAll(recordCount);
      for (int id = 0; id < ids.size(); id++) {
        digests.putLong(ids.high(id)).putLong(ids.low(id));
        if (!areAll) {
          stamp.addPositions(ids.position(id));
        }
      }
      stamp.setDigests(UnsafeByteOperations.unsafeWrap(bytes));
    }
    return ByteSlice.of(stamp.build().toByteArray());
  }

  /**
   * Decodes a stamp.
   *
   * @throws NewerVersionException if they have a field that this version does not know
   * @throws IllegalStateException if they are none: they passed their checksum, so the broker that
   *     made them had a defect
   */
  public static RecordIdStamp decode(ByteSlice bytes) {
    try {
      dev.almadia.internal.v1.RecordIdStamp stamp =
          dev.almadia.internal.v1.RecordIdStamp.parseFrom(
              UnsafeByteOperations.unsafeWrap(bytes.array(), bytes.offset(), bytes.length()));
      if (!stamp.getUnknownFields().asMap().isEmpty()) {
        throw new NewerVersionException(
            "record ids with fields " + stamp.getUnknownFields().asMap().keySet());
      }
      return new RecordIdStamp(
          new DedupSetting(stamp.getRevision(), stamp.getWindowMs()),
          idsOf(stamp),
          stamp.getSkippedMs(),
          stamp.getKeptMax());
    } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
      throw new IllegalStateException("no stamp of record ids: " + e.getMessage(), e);
    }
  }

  private static RecordIds idsOf(dev.almadia.internal.v1.RecordIdStamp stamp) {
    ByteString bytes = stamp.getDigests();
    int ids = bytes.size() / DIGEST_BYTES;
    boolean areAll = stamp.getPositionsCount() == 0;
    if (bytes.size() % DIGEST_BYTES != 0 || (!areAll && stamp.getPositionsCount() != ids)) {
      throw new IllegalArgumentException(
          bytes.size() + " bytes of digests for " + stamp.getPositionsCount() + " records");
    }
    ByteBuffer in = bytes.asReadOnlyByteBuffer();
    long[] digests = new long[2 * ids];
    in.asLongBuffer().get(digests);
    int[] positions = new int[ids];
    for (int id = 0; id < ids; id++) {
      positions[id] = areAll ? id : stamp.getPositions(id);
    }
    return RecordIds.stored(positions, digests);
  }
}
