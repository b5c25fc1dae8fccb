// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Images;
import dev.almadia.v1.Operation;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Lists of operations. */
class OperationsTest {
  private final ToyCluster cluster = new ToyCluster(1, 3);

  private void accept(Decision<AdminPlan> decision) {
    var unused = cluster.apply(decision.value().command());
  }

  private List<Operation> behind(String pageToken) {
    long endId = Operations.endOf(pageToken).value();
    return Operations.list(cluster.image, cluster.facts(), false, endId);
  }

  @Test
  void aPageBeginsBehindTheLastOperationOfThePageBefore() {
    cluster.image = Images.with(cluster.image, "orders", 1, 1);
    int holder = cluster.image.topic("orders").partitions().get(0).replicas().get(0);
    AdminPlanner orders =
        new AdminPlanner(cluster.image, cluster.facts(), new AdminPlanner.Caller("test", 0));
    Decision<AdminPlan> grow = orders.replication("orders", 3);
    accept(orders.decommission(holder));
    accept(grow);
    List<Operation> all = behind("");
    assertThat(all)
        .extracting(Operation::getResource)
        .containsExactly("topics/orders", "brokers/" + holder);
    assertThat(behind(all.get(0).getName())).isEqualTo(all.subList(1, 2));
    assertThat(behind(all.get(1).getName())).isEmpty();
    assertThat(Operations.endOf("topics/1")).isInstanceOf(Decision.Refused.class);
    assertThat(Operations.endOf("operations/x")).isInstanceOf(Decision.Refused.class);
  }
}
