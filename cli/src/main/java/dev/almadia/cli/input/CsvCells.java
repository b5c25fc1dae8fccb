// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.input;

import com.google.gson.JsonPrimitive;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import dev.almadia.codec.text.JsonBuffer;
import dev.almadia.schemas.FieldType;
import dev.almadia.schemas.FieldType.Form;
import java.io.IOException;
import java.io.StringReader;
import java.math.BigDecimal;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Turns the cells of a table into keys, values and JSON fields. The schema gives each its type.
 * Without a schema, and wherever it takes a string, a cell stays text. A cell that does not fit
 * causes an {@link IllegalArgumentException}, whose message continues "the cell ...".
 *
 * @param keySchema null if keys are not encoded
 * @param valueSchema null if values are not encoded
 * @param hasDecimalComma whether numbers are written as 12,5
 */
public record CsvCells(
    @Nullable InputSchema keySchema, @Nullable InputSchema valueSchema, boolean hasDecimalComma) {
  static final CsvCells TEXT = new CsvCells(null, null, false);

  /** The bounds keep the arithmetic on a cell cheap. */
  private static final Pattern NUMBER =
      Pattern.compile("[-+]?(\\d{1,1000}(\\.\\d{0,1000})?|\\.\\d{1,1000})([eE][-+]?\\d{1,3})?");

  private static final Pattern WHOLE = Pattern.compile("-?\\d{1,19}");
  private static final Pattern THOUSANDS = Pattern.compile("[-+]?[1-9]\\d{0,2}\\.\\d{3}");
  private static final Set<String> NOT_FINITE = Set.of("NaN", "Infinity", "-Infinity");
  private static final Set<String> TRUE = Set.of("true", "t", "yes", "1");
  private static final Set<String> FALSE = Set.of("false", "f", "no", "0");

  String key(String cell) {
    return keySchema == null ? cell : document(cell, keySchema.typeOf(null));
  }

  String value(String cell) {
    return valueSchema == null ? cell : document(cell, valueSchema.typeOf(null));
  }

  /** The field of a column. If the schema refuses the column's name, its case does not count. */
  String fieldOf(String column) {
    if (valueSchema == null || !valueSchema.typeOf(column).forms().isEmpty()) {
      return column;
    }
    List<String> fields = valueSchema.fieldNames();
    int found = CsvLayout.indexOf(fields, column);
    return found < 0 ? column : fields.get(found);
  }

  /** Whether the value's schema names this column. */
  boolean isField(String column) {
    return valueSchema != null && valueSchema.typeOf(column).isDeclared();
  }

  /**
   * Appends one field of the value, and a comma. A field that is to get its default is left out.
   */
  void addField(String column, String cell, JsonBuffer value) {
    FieldType type = valueSchema == null ? FieldType.UNKNOWN : valueSchema.typeOf(column);
    if (isText(cell, type)) {
      value.string(column).syntax(':').string(cell).syntax(',');
      return;
    }
    String json = typed(cell, type);
    if (json != null) {
      value.string(column).syntax(':').json(json).syntax(',');
    }
  }

  /** A column of whole keys or values may hold their JSON already. */
  private String document(String cell, FieldType type) {
    boolean isDocument =
        switch (firstToken(cell)) {
          case STRING -> true;
          case BEGIN_OBJECT -> type.takes(Form.OBJECT) || type.takes(Form.NULL);
          case BEGIN_ARRAY -> type.takes(Form.ARRAY);
          case NULL -> type.takes(Form.NULL);
          case BOOLEAN -> type.takes(Form.BOOLEAN);
          case NUMBER -> type.takes(Form.STRING) && takesNumbers(type);
          case NAME, END_ARRAY, END_OBJECT, END_DOCUMENT -> false;
        };
    String json = isDocument ? cell : isText(cell, type) ? quoted(cell) : typed(cell, type);
    if (json == null) {
      throw new IllegalArgumentException("is empty, but the schema needs a value");
    }
    return json;
  }

  /** A field that the schema lacks is text too, because the broker says best what is wrong. */
  private static boolean isText(String cell, FieldType type) {
    return type.forms().isEmpty()
        || type.takes(Form.EMPTY_STRING)
        || (type.takes(Form.STRING) && !cell.isEmpty());
  }

  /** The JSON of a cell that does not stay text; null if it is empty, and cannot be null. */
  private @Nullable String typed(String cell, FieldType type) {
    String bare = cell.strip();
    if (bare.isEmpty() || (bare.equalsIgnoreCase("null") && type.takes(Form.NULL))) {
      return type.takes(Form.NULL) ? "null" : null;
    }
    if (type.takes(Form.TIMESTAMP)) {
      return WHOLE.matcher(bare).matches() ? new BigDecimal(bare).toString() : quoted(bare);
    }
    String number = hasDecimalComma ? bare.replace(',', '.') : bare;
    if (takesNumbers(type)
        && NUMBER.matcher(number).matches()
        && !(hasDecimalComma && bare.contains("."))) {
      return exact(number, type);
    }
    if (isFloating(type) && NOT_FINITE.contains(bare)) {
      return quoted(bare);
    }
    String word = bare.toLowerCase(Locale.ROOT);
    if (type.takes(Form.BOOLEAN) && (TRUE.contains(word) || FALSE.contains(word))) {
      return String.valueOf(TRUE.contains(word));
    }
    JsonToken token = firstToken(bare);
    if ((token == JsonToken.BEGIN_ARRAY && type.takes(Form.ARRAY))
        || (token == JsonToken.BEGIN_OBJECT && type.takes(Form.OBJECT))) {
      return bare;
    }
    throw new IllegalArgumentException("is not " + expected(bare, type));
  }

  private String expected(String cell, FieldType type) {
    if (takesFractions(type)) {
      if (hasDecimalComma) {
        return "a number such as 1234,5";
      }
      return NUMBER.matcher(cell.replace(',', '.')).matches()
          ? "a number such as 1234.5; for 1234,5 add --decimal-comma"
          : "a number such as 1234.5";
    }
    if (type.takes(Form.INTEGER)) {
      return "a whole number such as 1234";
    }
    if (type.takes(Form.BOOLEAN)) {
      return "true or false";
    }
    return type.takes(Form.ARRAY)
        ? "a JSON array"
        : type.takes(Form.OBJECT) ? "a JSON object" : "empty";
  }

  /** A number as JSON. It refuses one that its type cannot hold. */
  private String exact(String text, FieldType type) {
    BigDecimal number = new BigDecimal(text);
    BigDecimal digits = number.stripTrailingZeros();
    if (!takesFractions(type)) {
      // Data frames write 7.0 for 7, but 7.000 may mean 7000.
      if (digits.scale() > 0 || THOUSANDS.matcher(text).matches()) {
        throw new IllegalArgumentException("is not " + expected(text, type));
      }
      return digits.toPlainString();
    }
    if (isFloating(type)) {
      boolean isDouble = type.takes(Form.DOUBLE);
      double stored = isDouble ? Double.parseDouble(text) : Float.parseFloat(text);
      if (!isKept(stored, number)) {
        throw new IllegalArgumentException(
            "would become "
                + shown(stored, isDouble)
                + " as a "
                + (isDouble ? "double" : "float")
                + "; round it, or give the field a wider type");
      }
    }
    return (number.signum() == 0 && text.startsWith("-") ? "-" : "") + number;
  }

  /** A fraction is rounded, as in JSON. A whole number may be an id, so it must stay exact. */
  private static boolean isKept(double stored, BigDecimal written) {
    boolean isWhole = written.scale() >= 0 && written.stripTrailingZeros().scale() <= 0;
    return Double.isFinite(stored)
        && ((!isWhole && stored != 0) || new BigDecimal(stored).compareTo(written) == 0);
  }

  private static String shown(double number, boolean isDouble) {
    return isDouble ? Double.toString(number) : Float.toString((float) number);
  }

  private static boolean isFloating(FieldType type) {
    return type.takes(Form.FLOAT) || type.takes(Form.DOUBLE);
  }

  private static boolean takesFractions(FieldType type) {
    return type.takes(Form.DECIMAL) || isFloating(type);
  }

  private static boolean takesNumbers(FieldType type) {
    return type.takes(Form.INTEGER) || takesFractions(type);
  }

  private static String quoted(String text) {
    return new JsonPrimitive(text).toString();
  }

  /** END_DOCUMENT unless the text is exactly one JSON value. */
  private static JsonToken firstToken(String text) {
    try (JsonReader json = new JsonReader(new StringReader(text))) {
      json.setStrictness(Strictness.STRICT);
      JsonToken first = json.peek();
      json.skipValue();
      return json.peek() == JsonToken.END_DOCUMENT ? first : JsonToken.END_DOCUMENT;
    } catch (IOException notJson) {
      return JsonToken.END_DOCUMENT;
    }
  }
}
