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

  /** Prints one path of a record. */
  static String print(String path) throws Mismatch {
    FieldMask mask = FieldMask.newBuilder().addPaths(path).build();
    // The check for a comma spares the library a split into millions of paths.
    if (path.contains(",") || !survivesJson(mask)) {
      throw changed(path);
    }
    return FieldMaskUtil.toJsonString(mask);
  }

  /** A path in JSON may also be spelled as it is stored, in snake case. */
  static FieldMask parse(String paths, RecordBudget budget) throws Mismatch {
    budget.addValues(1 + (int) paths.chars().filter(c -> c == ',').count());
    for (String path : paths.split(",", -1)) {
      FieldMask mask = FieldMaskUtil.fromJsonString(path);
      boolean isKept =
          FieldMaskUtil.toJsonString(mask).equals(path) || mask.getPathsList().contains(path);
      if (!isKept || !survivesJson(mask)) {
        throw changed(path);
      }
    }
    return FieldMaskUtil.fromJsonString(paths);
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
