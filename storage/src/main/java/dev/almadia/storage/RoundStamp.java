// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.nio.ByteBuffer;

/**
 * The header of each round in the journal. Key 0x01 of the meta family holds the newest one, so
 * that an opened store knows its last round.
 *
 * <pre>
 * magic 8 | incarnation 8 | round 8 | last synced round 8
 * </pre>
 *
 * The incarnation is random, so that a producer cannot craft records that look like a round.
 *
 * @param incarnation first half of the directory's incarnation
 * @param round number of the round; without gaps over the whole life of the directory
 * @param syncedRound when this round was written, all rounds up to this one were on stable storage
 */
record RoundStamp(long incarnation, long round, long syncedRound) {
  /** The first eight bytes of every round. */
  static final long MAGIC = 0x414C_4D41_524F_554EL;

  /** Size of the value. */
  static final int BYTES = 4 * Long.BYTES;

  void encode(ByteBuffer into) {
    into.putLong(MAGIC).putLong(incarnation).putLong(round).putLong(syncedRound);
  }

  /**
   * Reads a stamp.
   *
   * @throws IllegalArgumentException if it is none
   */
  static RoundStamp decode(ByteBuffer from) {
    if (from.remaining() != BYTES || from.getLong() != MAGIC) {
      throw new IllegalArgumentException("not a round record");
    }
    return new RoundStamp(from.getLong(), from.getLong(), from.getLong());
  }
}
