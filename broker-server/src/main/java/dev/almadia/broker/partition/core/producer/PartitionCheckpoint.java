// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import dev.almadia.broker.partition.core.retention.LogGrowth;
import dev.almadia.raft.core.NewerVersionException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The checkpoint format of a partition: version, log time, log size, length of the producer table,
 * the table, then the record ids. Empty if the partition never had a record or a producer.
 *
 * @param timeMs the log's time, milliseconds since 1970
 * @param logBytes bytes of all batches since the partition was created
 * @param producers the encoded producer table
 * @param recordIdsStart position at which the record ids begin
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
