// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Images;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.v1.MoveReplicasRequest;
import dev.almadia.v1.Operation;
import dev.almadia.v1.ReplicaMove;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Lists and cancellations of operations. */
class OperationsTest {
  private final ToyCluster cluster = new ToyCluster(1, 3);

  private void accept(Decision<AdminPlan> decision) {
    var unused = cluster.apply(decision.value().command());
  }

  private List<Operation> behind(String pageToken) {
    long endId = Operations.endOf(pageToken).value();
    return Operations.list(cluster.image, cluster.facts(), false, endId);
  }

  private List<Integer> replicas() {
    return cluster.image.topic("orders").partitions().get(0).replicas();
  }

  @Test
  void movesChangeAFactorOnlyIfAllowedAndForAllPartitionsAlike() {
    cluster.image = Images.with(cluster.image, "orders", 2, 1);
    var planner = new AdminPlanner(cluster.image, cluster.facts(), new AdminPlanner.Caller("", 0));
    List<ReplicaMove> both = List.of(moveOf(0, 3, 1), moveOf(1, 2, 3));

    assertThat(planner.move(both, false).isRefused()).isTrue();
    assertThat(planner.move(List.of(moveOf(0, 3, 1)), true).isRefused()).isTrue();
    assertThat(planner.move(List.of(moveOf(0, 3, 1), moveOf(0, 3, 1)), true).isRefused()).isTrue();
    assertThat(planner.move(List.of(moveOf(0, 3, 1), moveOf(1, 1, 2, 3)), true).isRefused())
        .isTrue();
    accept(planner.move(both, true));

    assertThat(cluster.image.topic("orders").replicationFactor()).isEqualTo(2);
  }

  private static ReplicaMove moveOf(int partition, Integer... brokers) {
    return ReplicaMove.newBuilder()
        .setTopic("orders")
        .setPartition(partition)
        .addAllBrokerIds(List.of(brokers))
        .build();
  }

  /** Orders a move of the topic's only replica, and returns the command that would begin it. */
  private MetadataCommand orderMove() {
    var order = MoveReplicasRequest.newBuilder();
    order.addMovesBuilder().setTopic("orders").addBrokerIds(replicas().get(0) % 3 + 1);
    accept(
        new AdminPlanner(cluster.image, cluster.facts(), new AdminPlanner.Caller("test", 0))
            .move(order.getMovesList()));
    return new ClusterController(ControllerSettings.DEFAULT)
        .turn(cluster.image, cluster.facts()).commands().stream()
            .filter(MetadataCommand::hasSetTargets)
            .findFirst()
            .orElseThrow();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCancellationThatRacesWithTheBeginningOfAMoveLeavesTheReplicasWhereTheyWere(
      boolean beginsFirst) {
    cluster.image = Images.with(Images.upgraded(cluster.image, 2), "orders", 1, 1);
    List<Integer> before = replicas();
    MetadataCommand begin = orderMove();
    String name = cluster.image.runningOperations().get(0).name();
    MetadataCommand cancel = Operations.cancel(cluster.image, name, 0).value();

    (beginsFirst ? List.of(begin, cancel) : List.of(cancel, begin)).forEach(cluster::apply);

    assertThat(cluster.image.runningOperations()).isEmpty();
    assertThat(replicas()).isEqualTo(before);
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
