// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.search;

import dev.almadia.broker.partition.core.search.Condition.Truth;
import dev.almadia.schemas.JsonFields;
import dev.almadia.v1.SearchReport;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Tests JSON values against a filter's {@code where}, and counts what it meets. One thread. */
final class FieldSearch {
  /** A byte order mark, or Confluent's prefix with the id of a schema that the registry lacks. */
  private static final Pattern BEFORE_JSON =
      Pattern.compile("\uFEFF|\0\0.{2,3}(?=[{\\[])", Pattern.DOTALL);

  private final Where where;
  private final ZoneId zone;
  private final JsonFields fields;
  private final long[] valuesWithField;

  /** Every value is parsed until each field was seen, so that the report can name a wrong one. */
  private int absentFields;

  private long jsonValues;
  private long notJsonValues;
  private long uncomparedValues;

  FieldSearch(String conditions, ZoneId zone) {
    this.where = new Where(conditions, zone);
    this.zone = zone;
    this.fields = new JsonFields(where.fields());
    this.valuesWithField = new long[where.fields().size()];
    this.absentFields = valuesWithField.length;
  }

  /** An empty value matches nothing, and is not counted. */
  boolean matches(String value) {
    if (value.isEmpty() || (absentFields == 0 && value.startsWith("{") && !where.mayHold(value))) {
      return false;
    }
    List<List<JsonFields.Value>> found = fields.find(jsonIn(value));
    if (found == null) {
      notJsonValues++;
      return false;
    }
    jsonValues++;
    List<List<Operand>> operands = new ArrayList<>(found.size());
    for (List<JsonFields.Value> values : found) {
      if (!values.isEmpty() && valuesWithField[operands.size()]++ == 0) {
        absentFields--;
      }
      operands.add(operandsOf(values));
    }
    Truth truth = where.holds(operands);
    uncomparedValues += truth == Truth.UNKNOWN ? 1 : 0;
    return truth == Truth.TRUE;
  }

  private static String jsonIn(String value) {
    if (value.startsWith("{")) {
      return value;
    }
    Matcher before = BEFORE_JSON.matcher(value);
    return before.lookingAt() ? value.substring(before.end()) : value;
  }

  private List<Operand> operandsOf(List<JsonFields.Value> values) {
    List<Operand> operands = new ArrayList<>(values.size());
    for (JsonFields.Value value : values) {
      boolean isObject = !value.isString() && value.text().startsWith("{");
      operands.add(new Operand(isObject ? Texts.unescape(value.text()) : value.text(), zone));
    }
    return operands;
  }

  SearchReport report() {
    SearchReport.Builder report =
        SearchReport.newBuilder()
            .setJsonValues(jsonValues)
            .setNotJsonValues(notJsonValues)
            .setUncomparedValues(uncomparedValues);
    for (int i = 0; i < valuesWithField.length; i++) {
      report.putValuesWithField(String.join(".", where.fields().get(i)), valuesWithField[i]);
    }
    return report.build();
  }
}
