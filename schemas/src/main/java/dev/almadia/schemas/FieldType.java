// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas;

import java.util.Set;

/**
 * What a schema takes in one place. It gives a type to input that has none, such as a cell of CSV.
 *
 * @param forms empty if nothing may be there
 * @param isDeclared whether the schema names the place
 */
public record FieldType(Set<Form> forms, boolean isDeclared) {
  public static final FieldType UNKNOWN = new FieldType(Set.of(), false);

  /** The kinds of values in a record's JSON. */
  public enum Form {
    NULL,
    BOOLEAN,
    INTEGER,
    /** A number that keeps all its digits. */
    DECIMAL,
    FLOAT,
    DOUBLE,
    /** A string that is not empty. Dates, symbols and base64 are strings too. */
    STRING,
    EMPTY_STRING,
    /** A string, or a whole number of the schema's units since 1970. */
    TIMESTAMP,
    ARRAY,
    OBJECT
  }

  public FieldType {
    forms = Set.copyOf(forms);
  }

  public boolean takes(Form form) {
    return forms.contains(form);
  }
}
