// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Selects items by name. */
final class Named {
  private Named() {}

  /**
   * Selects items by name, in that order, or all if there are no names.
   *
   * @throws IllegalArgumentException naming the one that there is not
   */
  static <T> List<T> chosen(List<String> names, List<T> all, Function<T, String> nameOf) {
    if (names.isEmpty()) {
      return all;
    }
    List<T> chosen = new ArrayList<>();
    for (String name : names) {
      chosen.add(
          all.stream()
              .filter(one -> nameOf.apply(one).equals(name))
              .findFirst()
              .orElseThrow(() ->
                  new IllegalArgumentException(
                      "there is no '" + name + "', only " + all.stream().map(nameOf).toList())));
    }
    return chosen;
  }
}
