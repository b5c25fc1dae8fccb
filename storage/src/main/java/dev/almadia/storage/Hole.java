// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.Damage;
import java.util.Arrays;
import java.util.Locale;

/**
 * A range of entries of which some were lost when a damaged table file was taken out of RocksDB.
 *
 * @param table the number of that file
 * @param unreadPosition a byte of them that the device has refused, and may deliver later; -1 if
 *     none
 */
record Hole(long table, long unreadPosition, Damage entries) {
  boolean holds(long groupId, long index) {
    return groupId == entries.groupId()
        && index >= entries.fromIndex()
        && index <= entries.toIndex();
  }

  Hole from(long index) {
    return new Hole(
        table,
        unreadPosition,
        new Damage(entries.groupId(), index, entries.toIndex(), entries.cause()));
  }

  String encode() {
    return String.format(
        Locale.ROOT,
        "%d %d %d %d %d %s",
        table,
        unreadPosition,
        entries.groupId(),
        entries.fromIndex(),
        entries.toIndex(),
        entries.cause());
  }

  static Hole decode(String line) {
    String[] words = line.split(" ", 6);
    long[] numbers = Arrays.stream(words, 0, 5).mapToLong(Long::parseLong).toArray();
    return new Hole(
        numbers[0], numbers[1], new Damage(numbers[2], numbers[3], numbers[4], words[5]));
  }
}
