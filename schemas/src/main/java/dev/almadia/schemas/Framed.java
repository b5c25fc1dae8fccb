// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas;

import com.google.protobuf.ByteString;
import java.util.List;

/**
 * What a record holds besides its schema's id, in Confluent's wire format.
 *
 * @param indexes Protobuf's message indexes, as the writer counts; empty for the first message
 * @param isPadded whether the last index has a needless byte. Deserializers read the same number,
 *     and no serializer writes it. It says that the indexes do not count maps.
 */
public record Framed(ByteString bytes, List<Integer> indexes, boolean isPadded) {
  public Framed(ByteString bytes) {
    this(bytes, List.of(), false);
  }
}
