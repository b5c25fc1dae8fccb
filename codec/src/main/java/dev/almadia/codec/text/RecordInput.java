// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import dev.almadia.v1.Record;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A source of the records in the user's input. One thread. */
public interface RecordInput {
  /**
   * The place of a copied record in its former topic.
   *
   * @param partitions how many that topic had; 0 if the input does not say
   */
  record Origin(int partition, int partitions) {}

  /**
   * A record to produce.
   *
   * @param partition that the input names; null if none
   * @param copiedFrom where it was read from, if {@code consume} wrote it; else null
   * @param number of its line; of several in one line the later ones count on, so that no two
   *     records have the same
   * @param isOpen whether the input ends within it: whoever writes it may not be done with it
   */
  record Item(
      Record record,
      @Nullable Integer partition,
      @Nullable Origin copiedFrom,
      long number,
      boolean isOpen) {
    /** Returns a copy with another record and partition. */
    public Item with(Record other, @Nullable Integer place) {
      return new Item(other, place, copiedFrom, number, isOpen);
    }
  }

  /**
   * The next record; null at the end.
   *
   * @throws BadInputException if what comes next is no record; what follows is not read
   * @throws IOException if the input cannot be read
   */
  @Nullable Item next() throws IOException;

  /** Whether more is there without waiting for whoever writes it. */
  boolean hasBuffered();

  /** Returns remarks for the user, one sentence each. */
  default List<String> remarks() {
    return List.of();
  }
}
