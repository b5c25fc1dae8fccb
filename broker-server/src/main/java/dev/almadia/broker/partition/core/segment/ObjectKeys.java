// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import dev.almadia.internal.v1.Segment;
import java.util.Arrays;
import java.util.Comparator;
import java.util.regex.Pattern;

/**
 * The keys of a cluster's objects. No key is ever written with two contents.
 *
 * <pre>
 * CLUSTER/marker
 * CLUSTER/catalog/TERM-NUMBER.catalog
 * CLUSTER/GROUP/TERM-VERSION-RANDOM.segment
 * CLUSTER/GROUP/manifests/VERSION-START-TERM.manifest
 * </pre>
 */
public record ObjectKeys(String clusterId) {
  public static final String SEGMENT = ".segment";

  private static final Pattern NUMBERED =
      Pattern.compile("\\d{1,18}(-\\d{1,18})+\\.(manifest|catalog)");

  /** Orders the names of manifests, or of catalogs, from the oldest to the newest. */
  public static final Comparator<String> BY_AGE =
      Comparator.comparing(ObjectKeys::numbersOf, Arrays::compare);

  public String top() {
    return clusterId + "/";
  }

  public String marker() {
    return top() + "marker";
  }

  public String probe(String name) {
    return top() + "probe-" + name;
  }

  public String catalogs() {
    return top() + "catalog/";
  }

  public String catalog(long metadataTerm, long number) {
    return catalogs() + metadataTerm + "-" + number + ".catalog";
  }

  public String folder(long raftGroupId) {
    return top() + raftGroupId + "/";
  }

  public String manifests(long raftGroupId) {
    return folder(raftGroupId) + "manifests/";
  }

  /** A trim changes a list and not its version, so the name has the start too. */
  public static String manifestName(SegmentList list) {
    return list.version()
        + "-"
        + list.state().getStartOffset()
        + "-"
        + list.state().getTerm()
        + ".manifest";
  }

  /** The key of a segment in its partition's folder. */
  public String segment(long raftGroupId, Segment segment) {
    return folder(raftGroupId) + segment.getName() + SEGMENT;
  }

  /** Where an uploaded segment is read: at its source, until a restore has copied it. */
  public String objectOf(long raftGroupId, Segment segment) {
    return segment.getSource().isEmpty() ? segment(raftGroupId, segment) : segment.getSource();
  }

  /** Whether a name is that of a manifest or a catalog. */
  public static boolean isNumbered(String name) {
    return NUMBERED.matcher(name).matches();
  }

  static long[] numbersOf(String name) {
    return Arrays.stream(name.substring(0, name.indexOf('.')).split("-", -1))
        .mapToLong(Long::parseLong)
        .toArray();
  }
}
