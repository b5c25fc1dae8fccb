// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.util.Collection;
import java.util.Locale;

/**
 * A damaged table file that RocksDB still has.
 *
 * @param family its family, which is not compacted; see {@link RocksFiles}
 */
record DamagedTable(long number, int family) {
  /**
   * Instead of a family: the {@link TableMender} has yet to look at it, and nothing is compacted.
   */
  static final int UNKNOWN = -1;

  boolean isUnknown() {
    return family == UNKNOWN;
  }

  static boolean isIn(Collection<DamagedTable> tables, long number) {
    return tables.stream().anyMatch(table -> table.number() == number);
  }

  static String nameOf(long number) {
    return String.format(Locale.ROOT, "%06d.sst", number);
  }

  static long numberOf(String name) {
    return Long.parseLong(name.replaceAll("\\D", ""));
  }

  String encode() {
    return number + " " + family;
  }

  static DamagedTable decode(String line) {
    String[] words = line.split(" ", -1);
    return new DamagedTable(Long.parseLong(words[0]), Integer.parseInt(words[1]));
  }
}
