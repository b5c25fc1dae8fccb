// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import dev.almadia.broker.partition.core.producer.ProducerState.Run;
import java.util.AbstractList;
import java.util.List;
import java.util.Objects;

/**
 * A producer's runs in one array. Each replica decodes and encodes them for each batch, which would
 * otherwise make two objects for each run. Immutable.
 */
final class Runs extends AbstractList<Run> {
  static final Runs NONE = new Runs(new long[0], 0);

  /** A run has its first and last sequence, its count and its first offset. */
  private static final int NUMBERS = 4;

  private final long[] numbers;
  private final int size;

  private Runs(long[] numbers, int size) {
    this.numbers = numbers;
    this.size = size;
  }

  static Runs of(List<Run> runs) {
    if (runs instanceof Runs same) {
      return same;
    }
    Builder builder = new Builder(runs.size());
    runs.forEach(builder::add);
    return builder.build();
  }

  @Override
  public Run get(int index) {
    int at = NUMBERS * Objects.checkIndex(index, size);
    return new Run(
        new SequenceRange(numbers[at], numbers[at + 1], (int) numbers[at + 2]), numbers[at + 3]);
  }

  @Override
  public int size() {
    return size;
  }

  /** Returns the runs from one index to before another, and one more. */
  Runs with(int from, int to, Run last) {
    Builder builder = new Builder(to - from + 1);
    System.arraycopy(numbers, NUMBERS * from, builder.numbers, 0, NUMBERS * (to - from));
    builder.size = to - from;
    builder.add(last);
    return builder.build();
  }

  /** Takes exactly the announced number of runs, and is used once. */
  static final class Builder {
    private final long[] numbers;
    private int size;

    Builder(int runs) {
      numbers = new long[NUMBERS * runs];
    }

    void add(Run run) {
      int at = NUMBERS * size++;
      numbers[at] = run.range().firstSequence();
      numbers[at + 1] = run.range().lastSequence();
      numbers[at + 2] = run.range().count();
      numbers[at + 3] = run.firstOffset();
    }

    Runs build() {
      return new Runs(numbers, size);
    }
  }
}
