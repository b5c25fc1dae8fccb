// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

/** Bounds the heap and the time for the JSON of one record. One thread only. */
final class RecordBudget {
  private static final int VALUES = 500_000;

  /** To print defaults, the printer visits every declared field of every message. */
  private static final long STEPS = 50_000_000;

  private int values;
  private long steps;

  void addValues(int count) throws Mismatch {
    values += count;
    if (values > VALUES) {
      throw new Mismatch("the record has more than 500,000 values, too many for JSON");
    }
  }

  /** A message counts as two values. */
  void addMessage(int level) throws Mismatch {
    Mismatch.checkLevel(level);
    addValues(2);
  }

  void addDeclaredFields(int count) throws Mismatch {
    steps += count;
    if (steps > STEPS) {
      throw new Mismatch("the record has too many wide messages for JSON");
    }
  }
}
