// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import java.util.Comparator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * Writes the lengths of alternating gaps and runs as a short text. Each length is at least one.
 *
 * <p>The lengths are exponential Golomb codes, with six bits to a character. The first character is
 * the order of the gaps' code, and the runs have order 0.
 */
final class PackedRuns {
  /** The pattern of a text. */
  static final String PATTERN = "[A-Za-f][A-Za-z0-9+/]+";

  private static final String DIGITS =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  private static final int DIGIT_BITS = 6;
  private static final int ORDERS = 32;

  /** No log is so long, and the sum of a text's lengths cannot overflow. */
  private static final int LENGTH_BITS_MAX = 52;

  private final long[] lengths;
  private final int order;

  PackedRuns(long[] lengths) {
    this.lengths = lengths.clone();
    this.order =
        IntStream.range(0, ORDERS)
            .boxed()
            .min(Comparator.comparingInt(one -> bitsOf(lengths, one)))
            .orElseThrow();
  }

  /** The lengths in a text that matches {@link #PATTERN}; none if it is damaged. */
  static long[] parse(String text) {
    StringBuilder bits = new StringBuilder();
    text.chars()
        .skip(1)
        .forEach(digit ->
            bits.append(
                Integer.toBinaryString(DIGITS.indexOf(digit) + DIGITS.length()).substring(1)));
    LongStream.Builder lengths = LongStream.builder();
    int count = 0;
    for (int at = 0; bits.indexOf("1", at) >= 0; count++) {
      int order = orderAt(count, DIGITS.indexOf(text.charAt(0)));
      int start = bits.indexOf("1", at);
      at = start + (start - at) + order + 1;
      if (at > bits.length() || at - start > LENGTH_BITS_MAX) {
        return new long[0];
      }
      lengths.add(Long.parseLong(bits.substring(start, at), 2) - (1L << order) + 1);
    }
    return count % 2 == 0 ? lengths.build().toArray() : new long[0];
  }

  /** The bits that a text of so many characters has left. It is negative if they do not suffice. */
  int freeBits(int charsMax) {
    return (charsMax - 1) * DIGIT_BITS - bitsOf(lengths, order);
  }

  /** One more mark within this span takes at most so many bits: a gap, and a longer run. */
  int markBits(long span) {
    return codeBits(span, order) + 2;
  }

  String text() {
    StringBuilder bits = new StringBuilder();
    for (int i = 0; i < lengths.length; i++) {
      int itsOrder = orderAt(i, order);
      String code = Long.toBinaryString(lengths[i] - 1 + (1L << itsOrder));
      bits.append("0".repeat(code.length() - itsOrder - 1)).append(code);
    }
    bits.append("0".repeat(Math.floorMod(-bits.length(), DIGIT_BITS)));
    StringBuilder text = new StringBuilder().append(DIGITS.charAt(order));
    for (int at = 0; at < bits.length(); at += DIGIT_BITS) {
      text.append(DIGITS.charAt(Integer.parseInt(bits, at, at + DIGIT_BITS, 2)));
    }
    return text.toString();
  }

  private static int orderAt(int position, int gapOrder) {
    return position % 2 == 0 ? gapOrder : 0;
  }

  private static int bitsOf(long[] lengths, int gapOrder) {
    int bits = 0;
    for (int i = 0; i < lengths.length; i++) {
      bits += codeBits(lengths[i], orderAt(i, gapOrder));
    }
    return bits;
  }

  private static int codeBits(long length, int order) {
    return 2 * (Long.SIZE - Long.numberOfLeadingZeros(length - 1 + (1L << order))) - order - 1;
  }
}
