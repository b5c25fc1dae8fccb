// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec;

import dev.almadia.v1.Filter;
import dev.almadia.v1.SearchReport;
import dev.almadia.v1.View;

/** The rules of the API's filters and search reports that brokers and readers share. */
public final class Searches {
  private Searches() {}

  /** Whether the filter asks for more than a stored key's prefix and headers. */
  public static boolean isSearch(Filter filter) {
    boolean hasKeyView =
        filter.getKeyView() != View.VIEW_UNSPECIFIED && filter.getKeyView() != View.VIEW_STORED;
    return filter.hasKey()
        || !filter.getText().isEmpty()
        || !filter.getWhere().isEmpty()
        || filter.hasFromTimeMs()
        || filter.hasToTimeMs()
        || (hasKeyView && !filter.getKeyPrefix().isEmpty());
  }

  /** Whether a record lies in the filter's time range. Its timestamp is 0 if it has none. */
  public static boolean isInRange(Filter filter, long timestampMs, long appendTimeMs) {
    long timeMs = timestampMs == 0 ? appendTimeMs : timestampMs;
    return (!filter.hasFromTimeMs() || timeMs >= filter.getFromTimeMs())
        && (!filter.hasToTimeMs() || timeMs < filter.getToTimeMs());
  }

  /** Returns the sum of two reports. */
  public static SearchReport add(SearchReport a, SearchReport b) {
    SearchReport.Builder sum =
        a.toBuilder()
            .setRecords(a.getRecords() + b.getRecords())
            .setBytes(a.getBytes() + b.getBytes())
            .setUndecodedRecords(a.getUndecodedRecords() + b.getUndecodedRecords())
            .setBinaryRecords(a.getBinaryRecords() + b.getBinaryRecords())
            .setJsonValues(a.getJsonValues() + b.getJsonValues())
            .setNotJsonValues(a.getNotJsonValues() + b.getNotJsonValues())
            .setUncomparedValues(a.getUncomparedValues() + b.getUncomparedValues());
    b.getValuesWithFieldMap()
        .forEach((field, count) ->
            sum.putValuesWithField(field, a.getValuesWithFieldOrDefault(field, 0) + count));
    return sum.build();
  }
}
