// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Reads all pages of a paginated listing. */
final class Pages {
  private Pages() {}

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
