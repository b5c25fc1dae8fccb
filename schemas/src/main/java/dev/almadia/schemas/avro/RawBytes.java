// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.avro;

import com.google.protobuf.ByteString;
import dev.almadia.schemas.Framed;
import dev.almadia.schemas.Reading;
import java.util.List;

/**
 * Confluent's wire format for the schema "bytes", which leaves out Avro's length. Encode wrote the
 * length before 0.5.0, and some serializers do. A plain record keeps it.
 */
final class RawBytes {
  private RawBytes() {}

  static List<Reading> readings(Type root, ByteString data) {
    Reading raw = new Reading("raw", withLength(data), List.of());
    ByteString rest = withoutLength(data);
    return withLength(rest).equals(data) && (root.logical == null || !rest.isEmpty())
        ? List.of(raw, new Reading("length-prefixed", data, List.of()))
        : List.of(raw);
  }

  /** A decimal may repeat its sign in front, where it would begin with its own length. */
  static List<Framed> framings(Type root, ByteString payload) {
    ByteString data = withoutLength(payload);
    if (!root.label().equals("decimal")) {
      return List.of(new Framed(data));
    }
    ByteString sign = ByteString.fromHex(data.byteAt(0) < 0 ? "ff" : "00");
    return List.of(new Framed(data), new Framed(sign.concat(data)));
  }

  private static ByteString withLength(ByteString data) {
    ByteString.Output length = ByteString.newOutput();
    int left = data.size() << 1;
    for (; left >>> 7 != 0; left >>>= 7) {
      length.write(left | 0x80);
    }
    length.write(left);
    return length.toByteString().concat(data);
  }

  private static ByteString withoutLength(ByteString data) {
    int last = 0;
    while (last < data.size() && data.byteAt(last) < 0) {
      last++;
    }
    return data.substring(Math.min(last + 1, data.size()));
  }
}
