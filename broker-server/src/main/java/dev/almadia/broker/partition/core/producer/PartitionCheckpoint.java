// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import dev.almadia.broker.partition.core.retention.LogGrowth;
import dev.almadia.raft.core.NewerVersionException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The state of a partition as bytes: a version, the log's clock and size, the length of the
 * producers' bytes, these, and those of the record ids to the end. Nothing at all of a partition
 * that never had a record or a producer.
 *
 * @param timeMs the log's clock, milliseconds since 1970
 * @param logBytes bytes of all batches since the partition's beginning
 * @param producers bytes of the producers
 * @param recordIdsStart where those of the ids begin
 */
@SuppressWarnings("ArrayRecordComponent") // equality is never asked for
record PartitionCheckpoint(long timeMs, long logBytes, byte[] producers, int recordIdsStart) {
  private static final byte VERSION = 101;
  private static final int HEAD_BYTES = 1 + 2 * Long.BYTES + Integer.BYTES;

  static byte[] join(LogGrowth growth, byte[] producers, byte[] recordIds) {
    if (growth.appliedBytes() == 0 && producers.length == 0 && recordIds.length == 0) {
      return recordIds;
    }
    return ByteBuffer.allocate(HEAD_BYTES + producers.length + recordIds.length)
        .put(VERSION)
        .putLong(growth.appliedTimeMs())
        .putLong(growth.appliedBytes())
        .putInt(producers.length)
        .put(producers)
        .put(recordIds)
        .array();
  }

  /**
   * The parts; null if the bytes have none.
   *
   * @throws NewerVersionException if a newer version wrote them
   */
  static @Nullable PartitionCheckpoint of(byte[] state) {
    if (state.length == 0) {
      return new PartitionCheckpoint(0, 0, state, 0);
    }
    if (state[0] > VERSION) {
      throw new NewerVersionException("the state of a partition in version " + state[0]);
    }
    if (state.length < HEAD_BYTES || state[0] != VERSION) {
      return null;
    }
    ByteBuffer in = ByteBuffer.wrap(state, 1, state.length - 1);
    long timeMs = in.getLong();
    long logBytes = in.getLong();
    int length = in.getInt();
    if (length < 0 || length > in.remaining()) {
      return null;
    }
    byte[] producers = new byte[length];
    in.get(producers);
    return new PartitionCheckpoint(timeMs, logBytes, producers, HEAD_BYTES + length);
  }
}
