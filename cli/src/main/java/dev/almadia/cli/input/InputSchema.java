// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.input;

import dev.almadia.schemas.FieldType;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The schema that keys or values are encoded with, as far as reading the input needs it. */
public interface InputSchema {
  /** The type of a top-level field, or of the whole document for null. */
  FieldType typeOf(@Nullable String field);

  /** The names of the top-level fields. */
  List<String> fieldNames();
}
