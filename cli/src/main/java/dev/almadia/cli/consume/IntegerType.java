// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import com.google.protobuf.ByteString;
import java.math.BigInteger;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A binary integer of {@code -f}, such as {@code int32} or {@code uint64le}. */
record IntegerType(String name, int sizeBytes, boolean isSigned, boolean isLittleEndian) {
  private static final Pattern NAME = Pattern.compile("(u?)int(8|16|32|64)(le)?");

  static Optional<IntegerType> named(String name) {
    Matcher parts = NAME.matcher(name);
    if (!parts.matches()) {
      return Optional.empty();
    }
    int sizeBytes = Integer.parseInt(parts.group(2)) / Byte.SIZE;
    return Optional.of(
        new IntegerType(name, sizeBytes, parts.group(1).isEmpty(), parts.group(3) != null));
  }

  /** Bytes of another length are no such integer, and the text says so in place of a number. */
  String text(ByteString bytes) {
    if (bytes.size() != sizeBytes) {
      return "(" + bytes.size() + (bytes.size() == 1 ? " byte" : " bytes") + ", not " + name + ")";
    }
    byte[] bigEndian = new byte[sizeBytes];
    for (int i = 0; i < sizeBytes; i++) {
      bigEndian[i] = bytes.byteAt(isLittleEndian ? sizeBytes - 1 - i : i);
    }
    return (isSigned ? new BigInteger(bigEndian) : new BigInteger(1, bigEndian)).toString();
  }
}
