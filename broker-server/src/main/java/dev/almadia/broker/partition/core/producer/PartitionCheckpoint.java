// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.broker.partition.core.retention.LogGrowth;
import dev.almadia.internal.v1.SealState;
import dev.almadia.internal.v1.StagingState;
import dev.almadia.raft.core.NewerVersionException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The checkpoint format of a partition: version, log time, log size, length of the producer table,
 * the table, then the record ids. Empty if the partition never had a record or a producer.
 *
 * <p>A partition that has seen a transaction writes the next version, which also has the length and
 * the bytes of its staging state before the record ids. A sealed partition writes the version after
 * that, with its seals behind the staging state.
 *
 * @param timeMs the log's time, milliseconds since 1970
 * @param logBytes bytes of all batches since the partition was created
 * @param producers the encoded producer table
 * @param staging the state of transactions
 * @param seals the seals of a topic that has grown
 * @param recordIdsStart position at which the record ids begin
 */
@SuppressWarnings("ArrayRecordComponent") // equality is never asked for
record PartitionCheckpoint(
    long timeMs,
    long logBytes,
    byte[] producers,
    StagingState staging,
    SealState seals,
    int recordIdsStart) {
  private static final byte VERSION = 101;
  private static final byte VERSION_WITH_STAGING = 102;
  private static final byte VERSION_WITH_SEALS = 103;
  private static final int HEAD_BYTES = 1 + 2 * Long.BYTES + Integer.BYTES;

  static byte[] join(
      LogGrowth growth, byte[] producers, StagingState state, SealState sealed, byte[] recordIds) {
    byte[] staging = state.toByteArray();
    byte[] seals = sealed.toByteArray();
    int sealBytes = seals.length == 0 ? 0 : Integer.BYTES + seals.length;
    int stagingBytes = staging.length + sealBytes == 0 ? 0 : Integer.BYTES + staging.length;
    int bytes = producers.length + stagingBytes + sealBytes + recordIds.length;
    if (growth.appliedBytes() == 0 && bytes == 0) {
      return recordIds;
    }
    ByteBuffer out =
        ByteBuffer.allocate(HEAD_BYTES + bytes)
            .put(
                sealBytes > 0
                    ? VERSION_WITH_SEALS
                    : stagingBytes == 0 ? VERSION : VERSION_WITH_STAGING)
            .putLong(growth.appliedTimeMs())
            .putLong(growth.appliedBytes())
            .putInt(producers.length)
            .put(producers);
    if (stagingBytes > 0) {
      out.putInt(staging.length).put(staging);
    }
    if (sealBytes > 0) {
      out.putInt(seals.length).put(seals);
    }
    return out.put(recordIds).array();
  }

  /**
   * The parts; null if the bytes have none.
   *
   * @throws NewerVersionException if a newer version wrote them
   */
  static @Nullable PartitionCheckpoint of(byte[] state) {
    if (state.length == 0) {
      return new PartitionCheckpoint(
          0, 0, state, StagingState.getDefaultInstance(), SealState.getDefaultInstance(), 0);
    }
    if (state[0] > VERSION_WITH_SEALS) {
      throw new NewerVersionException("the state of a partition in version " + state[0]);
    }
    if (state.length < HEAD_BYTES || state[0] < VERSION) {
      return null;
    }
    ByteBuffer in = ByteBuffer.wrap(state, 1, state.length - 1);
    long timeMs = in.getLong();
    long logBytes = in.getLong();
    byte[] producers = section(in);
    byte[] staging = state[0] == VERSION ? new byte[0] : section(in);
    byte[] seals = state[0] < VERSION_WITH_SEALS ? new byte[0] : section(in);
    try {
      return producers == null || staging == null || seals == null
          ? null
          : new PartitionCheckpoint(
              timeMs,
              logBytes,
              producers,
              StagingState.parseFrom(staging),
              SealState.parseFrom(seals),
              in.position());
    } catch (InvalidProtocolBufferException e) {
      return null;
    }
  }

  /** Reads a length and so many bytes; null if they are not there. */
  private static byte @Nullable [] section(ByteBuffer in) {
    int length = in.remaining() < Integer.BYTES ? -1 : in.getInt();
    if (length < 0 || length > in.remaining()) {
      return null;
    }
    byte[] bytes = new byte[length];
    in.get(bytes);
    return bytes;
  }
}
