// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import dev.almadia.broker.core.Lineage;

/**
 * The numbers in the name of a manifest or a catalog. {@link ObjectKeys} has the formats.
 *
 * @param term of the list's last change, or of the metadata leader
 * @param position the list's version, or the catalog's number in its term
 * @param epoch in which that position was reached; {@link Lineage#NONE} below feature level 3
 * @param catalogEpoch the newest epoch of the cluster's catalogs at that time
 */
public record DocumentName(long term, long position, int epoch, int catalogEpoch) {
  private static final int MANIFEST_NUMBERS = 6;
  private static final int CATALOG_NUMBERS = 4;

  /** Reads a name that is {@link ObjectKeys#isNumbered}. */
  public static DocumentName of(String name) {
    long[] numbers = ObjectKeys.numbersOf(name);
    if (name.endsWith(ObjectKeys.MANIFEST)) {
      boolean hasEpochs = numbers.length >= MANIFEST_NUMBERS;
      return new DocumentName(
          numbers[numbers.length - 1],
          numbers[0],
          hasEpochs ? (int) numbers[2] : Lineage.NONE,
          hasEpochs ? (int) numbers[3] : Lineage.NONE);
    }
    int epoch = numbers.length >= CATALOG_NUMBERS ? (int) numbers[2] : Lineage.NONE;
    return new DocumentName(numbers[0], numbers[1], epoch, epoch);
  }

  public boolean hasEpoch() {
    return epoch != Lineage.NONE;
  }

  /** Whether the name proves that the document is of this history. */
  public boolean isIn(Lineage lineage) {
    return lineage.contains(epoch, position);
  }
}
