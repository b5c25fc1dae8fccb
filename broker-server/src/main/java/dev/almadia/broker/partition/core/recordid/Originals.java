// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.recordid;

import java.util.Arrays;

/**
 * Identifies the duplicates in a batch. Immutable.
 *
 * <p>Each record has the offset of its original, or is {@link #NEW}, or repeats an earlier new
 * record of the same batch.
 */
public final class Originals {
  /** The record is to be appended. */
  static final long NEW = Long.MIN_VALUE;

  private final long[] places;
  private final int newCount;

  /**
   * Describes the duplicates of a batch.
   *
   * @param places for each record the offset of its original, NEW, or {@code -1 - n} if it
   *     duplicates record n; must not be modified afterwards
   */
  Originals(long[] places) {
    this.places = places;
    this.newCount = (int) Arrays.stream(places).filter(place -> place == NEW).count();
  }

  /** Number of records of the batch. */
  public int recordCount() {
    return places.length;
  }

  /** Number of records that are not duplicates. */
  public int newCount() {
    return newCount;
  }

  /** Whether a record is not a duplicate. */
  public boolean isNew(int record) {
    return places[record] == NEW;
  }

  /** Positions of the records that are not duplicates, ascending. */
  public int[] newRecords() {
    int[] records = new int[newCount];
    int at = 0;
    for (int record = 0; record < places.length; record++) {
      if (isNew(record)) {
        records[at++] = record;
      }
    }
    return records;
  }

  /** Describes a batch without duplicates. */
  public static Originals none(int recordCount) {
    long[] places = new long[recordCount];
    Arrays.fill(places, NEW);
    return new Originals(places);
  }

  /**
   * Adds the duplicates that were later found among the new records.
   *
   * @param ofNew the result for a batch of only the new records
   */
  public Originals with(Originals ofNew) {
    if (ofNew.places.length != newCount) {
      throw new IllegalArgumentException(ofNew.places.length + " records of " + newCount);
    }
    int[] records = newRecords();
    long[] all = places.clone();
    for (int i = 0; i < records.length; i++) {
      long place = ofNew.places[i];
      boolean isRepeat = place < 0 && place != NEW;
      all[records[i]] = isRepeat ? -1L - records[(int) (-1 - place)] : place;
    }
    return new Originals(all);
  }

  /**
   * The offset of each record once the new ones are in the log.
   *
   * @param offsets of the new records, in order
   */
  public long[] offsets(long[] offsets) {
    long[] all = new long[places.length];
    int at = 0;
    for (int record = 0; record < places.length; record++) {
      long place = places[record];
      if (place == NEW) {
        all[record] = offsets[at++];
      } else {
        all[record] = place < 0 ? all[(int) (-1 - place)] : place;
      }
    }
    return all;
  }
}
