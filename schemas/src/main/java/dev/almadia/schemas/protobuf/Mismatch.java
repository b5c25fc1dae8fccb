// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import dev.almadia.schemas.MismatchException;
import dev.almadia.schemas.SchemaLimits;

/** A fault in a record. Each level that it leaves adds its part of the path. One thread only. */
final class Mismatch extends Exception {
  private static final long serialVersionUID = 1L;

  private String path = "";
  private boolean hasPath = true;

  Mismatch(String problem) {
    super(problem, null, false, false);
  }

  String problem() {
    return String.valueOf(getMessage());
  }

  /** The record itself is level 1. */
  static void checkLevel(int level) throws Mismatch {
    if (level > SchemaLimits.LEVELS) {
      throw new Mismatch("messages are nested more than 100 levels deep");
    }
  }

  /** Leaves out the path, because no single value is at fault. */
  Mismatch ofWholeRecord() {
    hasPath = false;
    return this;
  }

  Mismatch in(String key) {
    path = "/" + Source.shorten(key).replace("~", "~0").replace("/", "~1") + path;
    return this;
  }

  Mismatch in(int index) {
    return in(Integer.toString(index));
  }

  MismatchException toException() {
    return new MismatchException(hasPath ? path : "", problem());
  }
}
