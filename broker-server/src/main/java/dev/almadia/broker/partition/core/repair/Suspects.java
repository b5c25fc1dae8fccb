// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.repair;

import dev.almadia.raft.store.Damage;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * What the repairs need to know after a restart.
 *
 * @param ranges the damaged entries; their causes are not stored
 */
public record Suspects(List<Damage> ranges) {
  public static final Suspects NONE = new Suspects(List.of());

  /** It keeps the note small. The scrub finds the others again. */
  public static final int RANGES_MAX = 10_000;

  private static final int RANGE_BYTES = 3 * Long.BYTES;

  /** Earlier versions wrote 0 while their cluster copied no entries. It has no effect here. */
  private static final byte FIRST_BYTE = 1;

  /** The first byte, three numbers for each range, and a checksum. */
  public byte[] encode() {
    return encode(FIRST_BYTE);
  }

  private byte[] encode(byte first) {
    ByteBuffer note = ByteBuffer.allocate(1 + ranges.size() * RANGE_BYTES + Integer.BYTES);
    note.put(first);
    ranges.forEach(
        one -> note.putLong(one.groupId()).putLong(one.fromIndex()).putLong(one.toIndex()));
    CRC32C crc = new CRC32C();
    crc.update(note.array(), 0, note.position());
    return note.putInt((int) crc.getValue()).array();
  }

  /** Null if the note is damaged. */
  public static @Nullable Suspects decode(byte[] note) {
    ByteBuffer in = ByteBuffer.wrap(note);
    byte first = in.hasRemaining() ? in.get() : FIRST_BYTE;
    List<Damage> ranges = new ArrayList<>();
    while (in.remaining() >= RANGE_BYTES) {
      ranges.add(
          new Damage(
              in.getLong(), in.getLong(), in.getLong(), "a read failed before the last restart"));
    }
    Suspects read = new Suspects(ranges);
    return Arrays.equals(read.encode(first), note) ? read : null;
  }
}
