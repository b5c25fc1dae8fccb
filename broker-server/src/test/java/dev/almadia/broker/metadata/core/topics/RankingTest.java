// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RankingTest {
  private static final Map<String, Comparator<String>> COLUMNS =
      Map.of("size", Comparator.comparingInt(String::length));
  private static final List<String> ITEMS = List.of("a", "bb", "c", "dd", "e");

  @Test
  void pagesCoverAllItemsAndEqualOnesKeepTheirOrder() {
    List<String> listed = new ArrayList<>();
    String token = "";
    do {
      Ranking<String> ranking = Ranking.of("size desc", COLUMNS, token, 2).value();
      listed.addAll(ranking.page(ITEMS));
      token = ranking.nextToken(ranking.page(ITEMS).size(), ITEMS.size());
    } while (!token.isEmpty());

    assertThat(listed).containsExactly("bb", "dd", "a", "c", "e");
  }

  @Test
  void anUnknownColumnOrTokenIsRefused() {
    assertThat(Ranking.of("name", COLUMNS, "", 0).error().message()).contains("one of size");
    assertThat(Ranking.of("size", COLUMNS, "orders", 0).error().message()).contains("page_token");
  }
}
