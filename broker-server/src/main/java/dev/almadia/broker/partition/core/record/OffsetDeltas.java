// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.record;

import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.broker.transport.core.WireReader;
import dev.almadia.broker.transport.core.WireWriter;
import java.util.Arrays;
import java.util.function.IntUnaryOperator;

/** The offsets of a batch's records, counted from its first one. Immutable. */
public final class OffsetDeltas {
  /** The offsets are consecutive. */
  public static final OffsetDeltas DENSE = new OffsetDeltas(new int[0]);

  /** Ascending from 0; empty if there is no gap. */
  private final int[] deltas;

  private OffsetDeltas(int[] deltas) {
    this.deltas = deltas;
  }

  static OffsetDeltas decode(ByteSlice packed, int count) {
    WireReader cursor = WireReader.ofChecked(packed.array(), packed.offset());
    // A damaged count must not take the heap.
    int[] deltas = new int[Math.min(count, packed.length())];
    for (int number = 0; number < count; number++) {
      deltas[number] = (int) cursor.varint(packed.end());
    }
    RecordRanges.checkSound(cursor);
    return new OffsetDeltas(deltas);
  }

  /** The content of the field offset_deltas; empty without gaps. */
  ByteSlice encode() {
    if (!hasGaps()) {
      return ByteSlice.EMPTY;
    }
    WireWriter out = new WireWriter(deltas.length * bytesEach());
    for (int delta : deltas) {
      out.varint(delta);
    }
    return out.slice();
  }

  public boolean hasGaps() {
    return deltas.length > 0;
  }

  /** The most bytes that one record adds to the encoded form. */
  int bytesEach() {
    return hasGaps() ? WireWriter.varintBytes(deltas[deltas.length - 1]) : 0;
  }

  int of(int number) {
    return hasGaps() ? deltas[number] : number;
  }

  /** How many of so many records have a lower delta. */
  int below(long delta, int count) {
    int bounded = (int) Math.max(0, Math.min(delta, of(count - 1) + 1));
    int found = hasGaps() ? Arrays.binarySearch(deltas, bounded) : bounded;
    return found < 0 ? -found - 1 : found;
  }

  /** The deltas of some records, whose numbers ascend. */
  public OffsetDeltas pick(int count, IntUnaryOperator numbers) {
    int first = of(numbers.applyAsInt(0));
    if (of(numbers.applyAsInt(count - 1)) - first == count - 1) {
      return DENSE;
    }
    int[] picked = new int[count];
    Arrays.setAll(picked, i -> of(numbers.applyAsInt(i)) - first);
    return new OffsetDeltas(picked);
  }
}
