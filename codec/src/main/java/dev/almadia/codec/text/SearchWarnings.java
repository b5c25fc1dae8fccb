// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import dev.almadia.v1.SearchReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;

/** Says what a search could not look into. */
public final class SearchWarnings {
  /** For a read that ends at a high watermark below the end of the log. */
  public static final String HELD_BACK = "an open Kafka transaction held back the newest records";

  private SearchWarnings() {}

  /** Returns one sentence for each reason why the search may have missed a record. */
  public static List<String> of(SearchReport sum) {
    List<String> warnings = new ArrayList<>();
    note(warnings, sum.getUndecodedRecords(), "could not decode %s", "record");
    note(
        warnings,
        sum.getBinaryRecords(),
        "may have missed a match in %s with binary data",
        "record");
    note(warnings, sum.getNotJsonValues(), "skipped %s without JSON", "value");
    note(
        warnings,
        sum.getUncomparedValues(),
        "skipped %s whose field cannot be compared with the number or time",
        "value");
    new TreeMap<>(sum.getValuesWithFieldMap())
        .forEach((field, values) -> {
          if (values == 0 && sum.getJsonValues() > 0) {
            warnings.add("no searched value has the field '" + field + "'");
          }
        });
    return warnings;
  }

  private static void note(List<String> warnings, long count, String format, String thing) {
    if (count > 0) {
      String things = String.format(Locale.ROOT, "%,d %s%s", count, thing, count == 1 ? "" : "s");
      warnings.add("the search " + format.replace("%s", things));
    }
  }
}
