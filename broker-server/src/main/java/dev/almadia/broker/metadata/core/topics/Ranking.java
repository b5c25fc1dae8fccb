// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/** The order_by of a listing. Its page token is the number of items before the page. */
public record Ranking<T>(Comparator<T> order, int start, int size) {
  private static final String DESCENDING = " desc";

  /** Reads the fields of a request whose page size is checked. */
  public static <T> Decision<Ranking<T>> of(
      String orderBy, Map<String, Comparator<T>> columns, String token, int size) {
    boolean isDescending = orderBy.endsWith(DESCENDING);
    Comparator<T> order =
        columns.get(
            isDescending ? orderBy.substring(0, orderBy.length() - DESCENDING.length()) : orderBy);
    if (order == null) {
      return Decision.refuse(
          Errors.invalid(
              "order_by",
              orderBy,
              "must be one of "
                  + String.join(", ", new TreeSet<>(columns.keySet()))
                  + ", optionally with ' desc'"));
    }
    if (!token.matches("[0-9]{0,9}")) {
      return Decision.refuse(PageRules.badToken(token));
    }
    return Decision.accept(
        new Ranking<>(
            isDescending ? order.reversed() : order,
            token.isEmpty() ? 0 : Integer.parseInt(token),
            size == 0 ? PageRules.SIZE_DEFAULT : size));
  }

  /** Equal items keep their order. */
  public List<T> page(List<T> all) {
    return all.stream().sorted(order).skip(start).limit(size).toList();
  }

  /** The token after a page that got this many items. */
  public String nextToken(int listed, int total) {
    return start + listed < total ? String.valueOf(start + listed) : "";
  }
}
