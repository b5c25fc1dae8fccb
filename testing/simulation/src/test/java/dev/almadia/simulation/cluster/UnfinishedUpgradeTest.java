// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.v1.CreateMirrorRequest;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.DescribeMirrorRequest;
import dev.almadia.v1.MirrorServiceGrpc;
import dev.almadia.v1.SchemaCheck;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.UpdateTopicRequest;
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
    cluster.brokers().forEach(broker -> broker.limitFeatureLevel(Feature.SCHEMAS.level() - 1));
    cluster.brokers().forEach(SimBroker::start);
    SimClusterTest.rests(cluster);
    cluster.broker(1).kill(false);
    cluster.broker(1).limitFeatureLevel(Feature.SCHEMAS.level());
    cluster.broker(1).start();
    SimClusterTest.rests(cluster);
    SimClusterTest.createTopic(cluster, "orders", 1);
    OLDER.forEach(id -> cluster.broker(id).kill(false));
    cluster.runFor(5_000);
  }

  @Test
  void refusesACheckedTopic() {
    Topic.Builder topic = Topic.newBuilder().setPartitions(1);
    topic.getConfigBuilder().setSchemaValue(SchemaCheck.SCHEMA_CHECK_PLAIN);
    var create = CreateTopicRequest.newBuilder().setTopic(topic.setTopic("new"));
    var update = UpdateTopicRequest.newBuilder().setTopic(topic.setTopic("orders"));
    update.getUpdateMaskBuilder().addPaths("config.schema_value");
    var topics = TopicServiceGrpc.newFutureStub(cluster.channel(cluster.newClient(), 1));

    assertRefused(topics.createTopic(create.build()), "'schemas'");
    assertRefused(topics.updateTopic(update.build()), "'schemas'");
  }

  @Test
  void refusesTheCallsOfMirrors() {
    var mirrors = MirrorServiceGrpc.newFutureStub(cluster.channel(cluster.newClient(), 1));

    assertRefused(mirrors.createMirror(CreateMirrorRequest.getDefaultInstance()), "'mirrors'");
    assertRefused(mirrors.describeMirror(DescribeMirrorRequest.getDefaultInstance()), "'mirrors'");
  }

  private void assertRefused(Future<?> answer, String feature) {
    assertThat(cluster.runUntil(60_000, answer::isDone)).isTrue();
    assertThatThrownBy(answer::get).hasMessageContainingAll(feature, "must first be upgraded");
  }
}
