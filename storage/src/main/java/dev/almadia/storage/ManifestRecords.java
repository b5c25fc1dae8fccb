// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Splits a manifest into its changes, and corrects flipped bits. {@link ManifestEditor} has the
 * format.
 */
final class ManifestRecords {
  private static final int BLOCK_BYTES = ManifestEditor.BLOCK_BYTES;
  private static final int LENGTH_AT = 4;
  private static final int TYPE_AT = 6;
  private static final int HEADER_BYTES = 7;
  private static final int WHOLE = 1;
  private static final int FIRST = 2;
  private static final int LAST = 4;

  private final List<byte[]> beforeDamage = new ArrayList<>();
  private final List<byte[]> all = new ArrayList<>();
  private int badAt = -1;
  private boolean isCorrected;

  ManifestRecords(ByteBuffer content) {
    ByteArrayOutputStream change = null;
    int at = 0;
    while (at + HEADER_BYTES <= content.limit()) {
      int roomBytes = Math.min(content.limit() - at, BLOCK_BYTES - at % BLOCK_BYTES);
      ByteBuffer record = content.slice(at, roomBytes).order(ByteOrder.LITTLE_ENDIAN);
      if (roomBytes < HEADER_BYTES) {
        at += roomBytes;
      } else if (isIntact(record) || (badAt < 0 && maybeCorrect(record))) {
        change = add(change, record);
        at += HEADER_BYTES + lengthOf(record);
      } else {
        badAt = badAt < 0 ? at : badAt;
        change = null;
        at++;
      }
    }
  }

  /** Adds a record to its change, which it returns unless that is complete. */
  private @Nullable ByteArrayOutputStream add(
      @Nullable ByteArrayOutputStream begun, ByteBuffer record) {
    int type = record.get(TYPE_AT);
    ByteArrayOutputStream change =
        type == WHOLE || type == FIRST ? new ByteArrayOutputStream() : begun;
    if (change == null) {
      return null;
    }
    change.writeBytes(RoundRecord.bytes(record.slice(HEADER_BYTES, lengthOf(record))));
    if (type != WHOLE && type != LAST) {
      return change;
    }
    byte[] whole = change.toByteArray();
    all.add(whole);
    if (badAt < 0) {
      beforeDamage.add(whole);
    }
    return null;
  }

  private static int lengthOf(ByteBuffer record) {
    return Short.toUnsignedInt(record.getShort(LENGTH_AT));
  }

  private static boolean fits(ByteBuffer record) {
    return HEADER_BYTES + lengthOf(record) <= record.limit();
  }

  private static boolean isIntact(ByteBuffer record) {
    int type = record.get(TYPE_AT);
    return type >= WHOLE && type <= LAST && fits(record) && syndromeOf(record) == 0;
  }

  private static int syndromeOf(ByteBuffer record) {
    CRC32C crc = new CRC32C();
    crc.update(record.slice(TYPE_AT, 1 + lengthOf(record)));
    return (int) crc.getValue()
        ^ Integer.rotateLeft(record.getInt(0) - ManifestEditor.MASK_DELTA, 15);
  }

  private boolean maybeCorrect(ByteBuffer record) {
    BooleanSupplier isRight = () -> isIntact(record);
    long bit = fits(record) ? BitFlips.find(syndromeOf(record), 1 + lengthOf(record)) : -1;
    boolean isFound =
        BitFlips.maybeFlipAny(record, 0, TYPE_AT, isRight)
            || (bit >= 0 && BitFlips.maybeFlip(record, Byte.SIZE * TYPE_AT + bit, isRight));
    isCorrected |= isFound;
    return isFound;
  }

  List<byte[]> beforeDamage() {
    return beforeDamage;
  }

  /** Also the changes that follow bad bytes. */
  List<byte[]> all() {
    return all;
  }

  /** Where the first torn or damaged record begins; -1 if there is none. */
  int badAt() {
    return badAt;
  }

  boolean isCorrected() {
    return isCorrected;
  }
}
