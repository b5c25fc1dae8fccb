// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import com.google.protobuf.Message;
import dev.almadia.broker.core.Lineage;
import dev.almadia.internal.v1.Catalog;
import dev.almadia.internal.v1.Segment;
import java.util.Arrays;
import java.util.Comparator;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * The keys of a cluster's objects. No key is ever written with two contents.
 *
 * <pre>
 * CLUSTER/marker
 * CLUSTER/catalog/TERM-NUMBER-EPOCH-CRC.catalog
 * CLUSTER/schemas/TERM-NUMBER-EPOCH-OFFSET.schemas
 * CLUSTER/GROUP/TERM-VERSION-RANDOM-EPOCH.segment
 * CLUSTER/GROUP/manifests/VERSION-START-EPOCH-CATALOG_EPOCH-CRC-TERM.manifest
 * </pre>
 *
 * <p>Below feature level 3, names have no epochs. Those of version 0.3.0 have no CRC either.
 */
public record ObjectKeys(String clusterId) {
  public static final String SEGMENT = ".segment";
  public static final String MANIFEST = ".manifest";

  /** The suffix of the second copy of the marker, a manifest or a catalog. */
  public static final String COPY = ".copy";

  /** The suffix of the note that marks a manifest or a catalog as one of another history. */
  public static final String NOTE = ".foreign";

  private static final Pattern CLUSTER_ID = Pattern.compile("[\\w-]{1,64}");
  private static final Pattern NUMBERED =
      Pattern.compile("\\d{1,18}(-\\d{1,18})+\\.(manifest|catalog|schemas)");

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

  public String catalog(long metadataTerm, long number, int epoch, Catalog catalog) {
    String ofEpoch = epoch == Lineage.NONE ? "" : epoch + "-";
    return catalogs() + metadataTerm + "-" + number + "-" + ofEpoch + crcOf(catalog) + ".catalog";
  }

  /** The folder of the saved schema registries. */
  public String registries() {
    return top() + "schemas/";
  }

  /** Names a saved registry by the first catalog that refers to it, and by its log's end offset. */
  public static String registryName(long metadataTerm, long number, int epoch, long offset) {
    return metadataTerm + "-" + number + "-" + epoch + "-" + offset + ".schemas";
  }

  /**
   * The CRC in a name. It keeps two histories with the same numbers from overwriting each other.
   */
  private static String crcOf(Message content) {
    CRC32C crc = new CRC32C();
    crc.update(content.toByteArray());
    return Long.toString(crc.getValue());
  }

  public String folder(long raftGroupId) {
    return top() + raftGroupId + "/";
  }

  public String manifests(long raftGroupId) {
    return folder(raftGroupId) + "manifests/";
  }

  /** Names a list's manifest. The name has the start offset, because a trim keeps the version. */
  public static String manifestName(SegmentList list, int catalogEpoch) {
    int epoch = list.lineage().last();
    return list.version()
        + "-"
        + list.state().getStartOffset()
        + "-"
        + (epoch == Lineage.NONE ? "" : epoch + "-" + catalogEpoch + "-")
        + crcOf(list.state())
        + "-"
        + list.state().getTerm()
        + MANIFEST;
  }

  /** The key of a segment in its partition's folder. */
  public String segment(long raftGroupId, Segment segment) {
    return folder(raftGroupId) + segment.getName() + SEGMENT;
  }

  /** Where an uploaded segment is read: at its source, until a restore has copied it. */
  public String objectOf(long raftGroupId, Segment segment) {
    return segment.getSource().isEmpty() ? segment(raftGroupId, segment) : segment.getSource();
  }

  public static boolean isClusterId(String name) {
    return CLUSTER_ID.matcher(name).matches();
  }

  /** The folder of a key, with its slash. */
  public static String folderOf(String key) {
    return key.substring(0, key.lastIndexOf('/') + 1);
  }

  /** Whether a name is that of a manifest, a catalog or a registry. */
  public static boolean isNumbered(String name) {
    return NUMBERED.matcher(name).matches();
  }

  static long[] numbersOf(String name) {
    return Arrays.stream(name.substring(0, name.indexOf('.')).split("-", -1))
        .mapToLong(Long::parseLong)
        .toArray();
  }
}
