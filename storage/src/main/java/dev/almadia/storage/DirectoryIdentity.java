// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;

/**
 * Identifies the owner of a data directory. It is stored as readable {@code key=value} lines; the
 * last line is a checksum of the others.
 *
 * @param format number of the layout of everything in the directory
 * @param brokerId the broker
 * @param incarnation made with the directory. A broker that lost its disk comes back under another,
 *     because its old votes and acknowledgements are gone
 * @param clusterId empty until known
 * @param formedWith brokers that this one formed its cluster with and their incarnations, itself
 *     included; empty if it has not, or joined one that was there
 * @param ready whether the store in it was completely created. If so, a missing store is damage: a
 *     new one would have forgotten this broker's terms and votes
 * @param securedRevision see {@link DataDirectory#securedRevision}
 */
record DirectoryIdentity(
    int format,
    int brokerId,
    UUID incarnation,
    String clusterId,
    SortedMap<Integer, String> formedWith,
    boolean ready,
    long securedRevision) {
  /** Layout of a new directory. */
  static final int FORMAT = 5;

  /** This format adds the line {@code secured} to format 5. Versions without security refuse it. */
  static final int FORMAT_SECURED = 6;

  /** Format 6 with rows of log that point into the journal's files. Read, but not written. */
  static final int FORMAT_PAYLOAD_FILES = 7;

  /** Format 7 with headers that point there. */
  static final int FORMAT_PLACED_HEADERS = 8;

  /** Format 8 with segments. */
  static final int FORMAT_SEGMENTS = 9;

  /**
   * Format 9 with replicas that have forgotten their votes. Earlier versions would let them vote.
   */
  static final int FORMAT_REPAIRED = 10;

  private static final String CHECKSUM = "checksum";

  DirectoryIdentity withClusterId(String id) {
    return new DirectoryIdentity(
        format, brokerId, incarnation, id, formedWith, ready, securedRevision);
  }

  DirectoryIdentity withFormedWith(SortedMap<Integer, String> brokers) {
    return new DirectoryIdentity(
        format, brokerId, incarnation, clusterId, new TreeMap<>(brokers), ready, securedRevision);
  }

  DirectoryIdentity withReady() {
    return new DirectoryIdentity(
        format, brokerId, incarnation, clusterId, formedWith, true, securedRevision);
  }

  DirectoryIdentity withSecuredRevision(long revision) {
    return new DirectoryIdentity(
        Math.max(format, FORMAT_SECURED),
        brokerId,
        incarnation,
        clusterId,
        formedWith,
        ready,
        revision);
  }

  DirectoryIdentity withFormat(int raised) {
    return new DirectoryIdentity(
        raised, brokerId, incarnation, clusterId, formedWith, ready, securedRevision);
  }

  static boolean isKnown(int format) {
    return format >= FORMAT && format <= FORMAT_REPAIRED;
  }

  byte[] encode() {
    String body =
        "# Written by Almadia; do not edit, and do not copy to another broker.\n"
            + ("format=" + format + "\n")
            + ("broker.id=" + brokerId + "\n")
            + ("incarnation=" + incarnation + "\n")
            + ("cluster.id=" + clusterId + "\n")
            + ("formed.with=" + show(formedWith) + "\n")
            + (format >= FORMAT_SECURED ? "secured=" + securedRevision + "\n" : "")
            + ("store=" + (ready ? "ready" : "new") + "\n");
    return (body + CHECKSUM + "=" + checksum(body) + "\n").getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Reads the file's content. The format number is looked at first: the rest of another format may
   * be anything.
   *
   * @throws IllegalArgumentException if it is not what {@link #encode} makes
   */
  static DirectoryIdentity decode(byte[] content) {
    String text = new String(content, StandardCharsets.UTF_8);
    Map<String, String> values = new LinkedHashMap<>();
    for (String line : text.lines().toList()) {
      int equals = line.indexOf('=');
      if (!line.startsWith("#") && equals > 0) {
        values.put(line.substring(0, equals), line.substring(equals + 1));
      }
    }
    int format = Integer.parseInt(value(values, "format"));
    if (!isKnown(format)) {
      return new DirectoryIdentity(format, 0, new UUID(0, 0), "", new TreeMap<>(), true, 0);
    }
    int bodyEnd = text.lastIndexOf(CHECKSUM + "=");
    if (bodyEnd < 0 || !checksum(text.substring(0, bodyEnd)).equals(values.get(CHECKSUM))) {
      throw new IllegalArgumentException("its checksum is wrong");
    }
    return new DirectoryIdentity(
        format,
        Integer.parseInt(value(values, "broker.id")),
        UUID.fromString(value(values, "incarnation")),
        value(values, "cluster.id"),
        parse(values.getOrDefault("formed.with", "")),
        value(values, "store").equals("ready"),
        format >= FORMAT_SECURED ? Long.parseLong(value(values, "secured")) : 0);
  }

  private static String show(SortedMap<Integer, String> brokers) {
    return brokers.entrySet().stream()
        .map(broker -> broker.getKey() + ":" + broker.getValue())
        .collect(Collectors.joining(","));
  }

  private static SortedMap<Integer, String> parse(String shown) {
    SortedMap<Integer, String> brokers = new TreeMap<>();
    for (String one : shown.split(",", -1)) {
      int colon = one.indexOf(':');
      if (colon > 0) {
        brokers.put(Integer.parseInt(one.substring(0, colon)), one.substring(colon + 1));
      }
    }
    return brokers;
  }

  private static String value(Map<String, String> values, String key) {
    String value = values.get(key);
    if (value == null) {
      throw new IllegalArgumentException("it has no " + key);
    }
    return value;
  }

  private static String checksum(String body) {
    CRC32C crc = new CRC32C();
    crc.update(body.getBytes(StandardCharsets.UTF_8));
    return Long.toHexString(crc.getValue());
  }
}
