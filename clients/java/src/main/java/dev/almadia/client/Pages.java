// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.ProducerToDelete;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Reads all pages of a paginated listing, and splits long requests. */
final class Pages {
  /** Most producers that a broker deletes in one call. */
  private static final int DELETIONS_MAX = 1_000;

  private Pages() {}

  /** Splits a deletion into the parts of one request each. */
  static List<List<ProducerToDelete>> split(List<ProducerToDelete> producers) {
    List<List<ProducerToDelete>> parts = new ArrayList<>();
    for (int from = 0; from < producers.size(); from += DELETIONS_MAX) {
      parts.add(producers.subList(from, Math.min(producers.size(), from + DELETIONS_MAX)));
    }
    return parts;
  }

  /**
   * All items of a list.
   *
   * @param read reads the page of a token, which is empty for the first one
   * @param items those of a page
   * @param next token of the page behind it, empty behind the last one
   */
  static <P, T> List<T> readAll(
      Function<String, P> read, Function<P, List<T>> items, Function<P, String> next) {
    List<T> all = new ArrayList<>();
    String token = "";
    do {
      P page = read.apply(token);
      all.addAll(items.apply(page));
      token = next.apply(page);
    } while (!token.isEmpty());
    return all;
  }
}
