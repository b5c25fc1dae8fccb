// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import com.google.protobuf.FieldMask;
import com.google.protobuf.util.FieldMaskUtil;

/**
 * Refuses the paths of a FieldMask that JSON would change, as Protobuf's conformance suite
 * recommends. The Java library does not: it prints {@code line_1} as {@code line1}, which names
 * another field.
 */
final class FieldMasks {
  private FieldMasks() {}

  /** Checks one path of a record. */
  static void checkStored(String path) throws Mismatch {
    // The check for a comma spares the library a split into millions of paths.
    if (path.contains(",") || !survivesJson(FieldMask.newBuilder().addPaths(path).build())) {
      throw changed(path);
    }
  }

  /** Checks a mask in JSON. A path may also be spelled as it is stored, in snake case. */
  static void checkJson(String paths) throws Mismatch {
    for (String path : paths.split(",", -1)) {
      FieldMask mask = FieldMaskUtil.fromJsonString(path);
      boolean isKept =
          FieldMaskUtil.toJsonString(mask).equals(path) || mask.getPathsList().contains(path);
      if (!isKept || !survivesJson(mask)) {
        throw changed(path);
      }
    }
  }

  private static boolean survivesJson(FieldMask mask) {
    return FieldMaskUtil.fromJsonString(FieldMaskUtil.toJsonString(mask)).equals(mask);
  }

  private static Mismatch changed(String path) {
    return new Mismatch(
        "the FieldMask has the path "
            + Source.quote(path)
            + ", which JSON would change. Use the record's bytes");
  }
}
