// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.OperationKind;
import dev.almadia.broker.metadata.core.features.FeatureLevels;
import dev.almadia.broker.server.RunningBroker;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.OperationRecord;
import dev.almadia.internal.v1.StartRecovery;
import dev.almadia.simulation.kernel.SimRandom;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A cluster of an old release is stopped, and its brokers start with this version. */
@Tag("integration")
class FloorTest {
  private final SimCluster cluster =
      new SimCluster(
          new SimRandom(1),
          new ClusterOptions(3, 1, BrokerLimits.usual(), 200, 20, false, 0, 0),
          null);

  /** Brokers 1 and 2 are upgraded, and broker 3 stays down. */
  private void upgradeTwoFrom(int level) {
    cluster.brokers().forEach(broker -> broker.limitFeatureLevel(level));
    cluster.brokers().forEach(SimBroker::start);
    assertThat(cluster.runUntil(30_000, () -> cluster.image().brokers().size() == 3)).isTrue();
    cluster.runFor(2_000);
    cluster.brokers().forEach(broker -> broker.kill(false));
    cluster.brokers().forEach(broker -> broker.limitFeatureLevel(FeatureLevels.NEWEST));
    List.of(1, 2).forEach(id -> cluster.broker(id).start());
    cluster.runFor(20_000);
    assertThat(cluster.image().featureLevel()).isEqualTo(level);
  }

  private RunningBroker running(int brokerId) {
    return Objects.requireNonNull(cluster.broker(brokerId).running());
  }

  private void assertServesAtTheFloor() {
    SimClusterTest.rests(cluster);
    assertThat(cluster.image().featureLevel()).isEqualTo(FeatureLevels.OLDEST);
    SimClusterTest.createTopic(cluster, "orders", 3);
    SimClusterTest.rests(cluster);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, FeatureLevels.OLDEST - 1})
  void itServesOnlyQueriesOfTheClusterUntilTheLastBrokerHasStarted(int level) {
    upgradeTwoFrom(level);

    BrokerError refusal = running(1).checkMethod("almadia.v1.ProducerService/Produce").error();
    assertThat(refusal.message()).contains("waits for broker 3", "empty data directory");
    assertThat(running(2).isReady()).isFalse();
    assertThat(running(2).checkMethod("almadia.v1.ClusterService/DrainBroker").isRefused())
        .isTrue();
    assertThat(running(2).checkMethod("almadia.v1.ClusterService/GetClusterHealth").isRefused())
        .isFalse();

    cluster.broker(3).start();
    assertServesAtTheFloor();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, FeatureLevels.OLDEST - 1})
  void anEmptyBrokerReplacesOneThatIsGoneAfterTheRaise(int level) {
    upgradeTwoFrom(level);
    String lostDisk = cluster.image().brokers().get(3).incarnation();

    cluster.broker(3).loseDisk();
    cluster.broker(3).start();

    assertThat(
            cluster.runUntil(
                30_000, () -> !cluster.image().brokers().get(3).incarnation().equals(lostDisk)))
        .isTrue();
    MetadataImage replaced = cluster.image();
    assertThat(replaced.featureLevel()).isEqualTo(FeatureLevels.OLDEST);
    assertServesAtTheFloor();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, FeatureLevels.OLDEST - 1})
  void anEmptyBrokerReplacesOneWhoseDiskARecoveryHasGivenUp(int level) {
    upgradeTwoFrom(level);
    String lostDisk = cluster.image().brokers().get(3).incarnation();
    MetadataCommand recovery =
        MetadataCommand.newBuilder()
            .setStartRecovery(
                StartRecovery.newBuilder()
                    .addLostBrokerIds(3)
                    .setOperation(
                        OperationRecord.newBuilder().setKind(OperationKind.RECOVER.apiName())))
            .build();
    int leader = running(1).router().leaderOf(MetadataImage.METADATA_GROUP).brokerId();
    var _ = running(leader).proposeMetadata(recovery);
    assertThat(cluster.runUntil(30_000, () -> cluster.image().wasGivenUp(3, lostDisk))).isTrue();

    cluster.broker(3).loseDisk();
    cluster.broker(3).start();

    assertThat(cluster.runUntil(30_000, () -> running(1).isReady())).isTrue();
    assertServesAtTheFloor();
  }
}
