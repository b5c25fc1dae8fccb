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
 * @param mayAskOthers whether the cluster copies entries. Damaged metadata could not tell
 * @param ranges the damaged entries; their causes are not stored
 */
public record Suspects(boolean mayAskOthers, List<Damage> ranges) {
  public static final Suspects NONE = new Suspects(false, List.of());

  /** It keeps the note small. The scrub finds the others again. */
  public static final int RANGES_MAX = 10_000;

  private static final int RANGE_BYTES = 3 * Long.BYTES;

  /** One byte for the flag, three numbers for each range, and a checksum. */
  public byte[] encode() {
    ByteBuffer note = ByteBuffer.allocate(1 + ranges.size() * RANGE_BYTES + Integer.BYTES);
    note.put((byte) (mayAskOthers ? 1 : 0));
    ranges.forEach(
        one -> note.putLong(one.groupId()).putLong(one.fromIndex()).putLong(one.toIndex()));
    CRC32C crc = new CRC32C();
    crc.update(note.array(), 0, note.position());
    return note.putInt((int) crc.getValue()).array();
  }

  /** Null if the note is damaged. */
  public static @Nullable Suspects decode(byte[] note) {
    ByteBuffer in = ByteBuffer.wrap(note);
    boolean mayAskOthers = in.hasRemaining() && in.get() == 1;
    List<Damage> ranges = new ArrayList<>();
    while (in.remaining() >= RANGE_BYTES) {
      ranges.add(
          new Damage(
              in.getLong(), in.getLong(), in.getLong(), "a read failed before the last restart"));
    }
    Suspects read = new Suspects(mayAskOthers, ranges);
    return Arrays.equals(read.encode(), note) ? read : null;
  }
}
