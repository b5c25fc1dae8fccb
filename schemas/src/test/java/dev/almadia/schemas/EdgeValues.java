// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas;

import java.util.List;
import java.util.SplittableRandom;

/** Random values, many of which lie where a conversion can change them. JSON has only one NaN. */
public final class EdgeValues {
  /** The last one changes if it is parsed as a double first. */
  private static final List<Float> FLOATS =
      List.of(
          0f,
          Float.MIN_VALUE,
          Float.MAX_VALUE,
          Float.POSITIVE_INFINITY,
          Float.NaN,
          0x1p24f,
          7.038531e-26f);

  private static final List<Double> DOUBLES =
      List.of(
          0.0,
          Double.MIN_VALUE,
          Double.MAX_VALUE,
          Double.POSITIVE_INFINITY,
          Double.NaN,
          0x1p63,
          2e23);

  private static final List<String> TEXTS =
      List.of(
          "",
          "NaN",
          "null",
          "int",
          "map",
          "string",
          "@type",
          "@unknown",
          "AQ==",
          "<año> 😀{",
          "\"\\/\b\n\0\u001f\u2028");

  private final SplittableRandom random;

  public EdgeValues(long seed) {
    random = new SplittableRandom(seed);
  }

  public int below(int bound) {
    return random.nextInt(bound);
  }

  public <T> T pick(List<T> choices) {
    return choices.get(below(choices.size()));
  }

  public int anyInt() {
    return random.nextBoolean()
        ? pick(List.of(0, -1, Integer.MIN_VALUE, Integer.MAX_VALUE))
        : random.nextInt() >> below(32);
  }

  public long anyLong() {
    return random.nextBoolean()
        ? pick(List.of(0L, -1L, 1L << 32, (1L << 53) + 1, Long.MIN_VALUE, Long.MAX_VALUE))
        : random.nextLong() >> below(64);
  }

  public float anyFloat() {
    float value = random.nextBoolean() ? pick(FLOATS) : Float.intBitsToFloat(random.nextInt());
    return Float.isNaN(value) ? Float.NaN : pick(List.of(value, -value));
  }

  public double anyDouble() {
    double value =
        random.nextBoolean() ? pick(DOUBLES) : Double.longBitsToDouble(random.nextLong());
    return Double.isNaN(value) ? Double.NaN : pick(List.of(value, -value));
  }

  public String anyText() {
    return pick(TEXTS);
  }

  public byte[] bytes(int count) {
    byte[] bytes = new byte[count];
    random.nextBytes(bytes);
    return bytes;
  }
}
