// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * One change of RocksDB's manifest, as in its {@code db/version_edit.cc}: tags and their values.
 *
 * @param deleted numbers of table files; one that only changes its level is added again
 * @param following how many more changes belong to the same atomic flush
 * @param hasFileCounter whether it gives the next file number. The changes that begin a manifest
 *     with the list of all files do not
 */
record ManifestChange(
    int family,
    List<Long> deleted,
    List<RocksManifest.Table> added,
    long following,
    boolean hasFileCounter) {
  private static final int COMPARATOR = 1;
  private static final int LOG_NUMBER = 2;
  private static final int NEXT_FILE = 3;
  private static final int LAST_SEQUENCE = 4;
  private static final int DELETED_FILE = 6;
  private static final int PREVIOUS_LOG = 9;
  private static final int OLDEST_LOG = 10;
  private static final int NEW_FILE = 103;
  private static final int FAMILY = 200;
  private static final int NEW_FAMILY = 201;
  private static final int HIGHEST_FAMILY = 203;
  private static final int ATOMIC_GROUP = 300;

  /** A tag with this bit has a value with a length, which readers may skip. */
  private static final int OPTIONAL = 1 << 13;

  private static final int END_OF_FILE_FIELDS = 1;

  /**
   * Decodes a change.
   *
   * @throws IllegalArgumentException if this store never writes such a one
   */
  static ManifestChange decode(byte[] change) {
    ByteBuffer from = ByteBuffer.wrap(change);
    Map<Integer, Long> numbers = new TreeMap<>();
    List<Long> deleted = new ArrayList<>();
    List<RocksManifest.Table> added = new ArrayList<>();
    while (from.hasRemaining()) {
      int tag = (int) Varints.get(from);
      switch (tag) {
        case LOG_NUMBER,
            NEXT_FILE,
            LAST_SEQUENCE,
            PREVIOUS_LOG,
            OLDEST_LOG,
            FAMILY,
            HIGHEST_FAMILY,
            ATOMIC_GROUP ->
            numbers.put(tag, Varints.get(from));
        case DELETED_FILE -> {
          long unusedLevel = Varints.get(from);
          deleted.add(Varints.get(from));
        }
        case NEW_FILE -> added.add(decodeTable(from));
        default -> {
          if (tag != COMPARATOR && tag != NEW_FAMILY && (tag & OPTIONAL) == 0) {
            throw new IllegalArgumentException("tag " + tag);
          }
          byte[] _ = Varints.getBytes(from);
        }
      }
    }
    int family = numbers.getOrDefault(FAMILY, 0L).intValue();
    added.replaceAll(table -> table.in(family, table.level()));
    return new ManifestChange(
        family,
        deleted,
        added,
        numbers.getOrDefault(ATOMIC_GROUP, 0L),
        numbers.containsKey(NEXT_FILE));
  }

  private static RocksManifest.Table decodeTable(ByteBuffer from) {
    RocksManifest.Table table =
        new RocksManifest.Table(
            0,
            (int) Varints.get(from),
            Varints.get(from),
            Varints.get(from),
            Varints.getBytes(from),
            Varints.getBytes(from),
            Varints.get(from),
            Varints.get(from));
    while (Varints.get(from) != END_OF_FILE_FIELDS) {
      byte[] _ = Varints.getBytes(from);
    }
    return table;
  }

  static byte[] addFamily(int family, String name) {
    ByteArrayOutputStream into = new ByteArrayOutputStream();
    Varints.put(into, FAMILY, family, NEW_FAMILY);
    Varints.putBytes(into, name.getBytes(StandardCharsets.US_ASCII));
    return into.toByteArray();
  }

  static byte[] addTable(RocksManifest.Table table) {
    ByteArrayOutputStream into = new ByteArrayOutputStream();
    Varints.put(
        into, FAMILY, table.family(), NEW_FILE, table.level(), table.number(), table.bytes());
    Varints.putBytes(into, table.smallest());
    Varints.putBytes(into, table.largest());
    Varints.put(into, table.firstSequence(), table.lastSequence(), END_OF_FILE_FIELDS);
    return into.toByteArray();
  }

  static byte[] deleteTable(int family, int level, long number) {
    ByteArrayOutputStream into = new ByteArrayOutputStream();
    Varints.put(into, FAMILY, family, DELETED_FILE, level, number);
    return into.toByteArray();
  }

  static byte[] setCounters(long nextFile, long lastSequence) {
    ByteArrayOutputStream into = new ByteArrayOutputStream();
    Varints.put(into, LOG_NUMBER, 0, NEXT_FILE, nextFile, LAST_SEQUENCE, lastSequence);
    return into.toByteArray();
  }
}
