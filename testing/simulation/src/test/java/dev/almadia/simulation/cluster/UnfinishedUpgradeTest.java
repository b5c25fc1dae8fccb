// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.RedriveDeadLettersRequest;
import java.util.List;
import java.util.concurrent.Future;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * An upgraded broker refuses new features without the metadata leader, which may not know them.
 * Simulated brokers know all features, so the older ones are down.
 */
@Tag("integration")
class UnfinishedUpgradeTest {
  private static final List<Integer> OLDER = List.of(2, 3);

  private final SimCluster cluster =
      new SimCluster(
          new SimRandom(1),
          new ClusterOptions(3, 1, BrokerLimits.usual(), 200, 20, false, 0, 0),
          null);

  @BeforeEach
  void upgradeBrokerOne() {
    cluster
        .brokers()
        .forEach(broker -> broker.limitFeatureLevel(Feature.REDRIVE_OPTIONS.level() - 1));
    cluster.brokers().forEach(SimBroker::start);
    SimClusterTest.rests(cluster);
    cluster.broker(1).kill(false);
    cluster.broker(1).limitFeatureLevel(Feature.REDRIVE_OPTIONS.level());
    cluster.broker(1).start();
    SimClusterTest.rests(cluster);
    OLDER.forEach(id -> cluster.broker(id).kill(false));
    cluster.runFor(5_000);
  }

  @Test
  void refusesTheOptionsOfARedriveThatAnOlderBrokerWouldIgnore() {
    var queues = QueueServiceGrpc.newFutureStub(cluster.channel(cluster.newClient(), 1));
    var all = RedriveDeadLettersRequest.newBuilder().setGroup("jobs").setAll(true).build();

    assertRefused(queues.redriveDeadLetters(all.toBuilder().setValidateOnly(true).build()));
    assertRefused(queues.redriveDeadLetters(all.toBuilder().setRepublish(true).build()));
    assertRefused(queues.redriveDeadLetters(all.toBuilder().setConsumerGroup("audit").build()));
  }

  private void assertRefused(Future<?> answer) {
    assertThat(cluster.runUntil(60_000, answer::isDone)).isTrue();
    assertThatThrownBy(answer::get)
        .hasMessageContainingAll("'redrive-options'", "must first be upgraded");
  }
}
