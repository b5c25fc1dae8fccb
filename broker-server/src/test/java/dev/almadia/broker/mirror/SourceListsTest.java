// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import com.google.protobuf.TextFormat;
import dev.almadia.broker.core.Decision;
import dev.almadia.v1.ListPartitionsResponse;
import dev.almadia.v1.ListTransactionsResponse;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class SourceListsTest {
  private static Map<String, String> openAfter(Object... pages) {
    var left = List.of(pages).iterator();
    MirrorSource source =
        Reflection.newProxy(
            MirrorSource.class,
            (self, method, arguments) ->
                CompletableFuture.completedFuture(Decision.accept(left.next())));
    return new SourceLists(source, Set.of("a", "b", "c")).openTransactions().join();
  }

  private static ListTransactionsResponse page(String text) throws Exception {
    return TextFormat.parse(text, ListTransactionsResponse.class);
  }

  @Test
  void aTransactionCountsWhileItsRecordsCanStillAppear() throws Exception {
    assertThat(
            openAfter(
                page(
                    "transactions { staged { source { topic: 'a' } } staged { source { topic: 'other' } } } next_page_token: '2'"),
                page(
                    "transactions { state: TRANSACTION_STATE_ABORTED staged { source { topic: 'b' } } } next_page_token: '3'"),
                page("transactions { state: TRANSACTION_STATE_COMMITTED pending { topic: 'c' } }")))
        .containsOnlyKeys("a", "c");
  }

  @Test
  void aSilentBrokerCountsOnlyWhereItMayLead() throws Exception {
    String partitions =
        "partitions [{ topic: 'a' leader_broker_id: 1 }, { topic: 'b' leader_broker_id: 2 }, { topic: 'c' }]";

    assertThat(
            openAfter(
                page("unreachable_broker_ids: 2"),
                TextFormat.parse(partitions, ListPartitionsResponse.class)))
        .containsOnlyKeys("b", "c");
  }
}
