// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImages;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.FeatureLevels;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.internal.v1.BrokerRegistration;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Upgrade;
import org.junit.jupiter.api.Test;

/** A cluster at level 0 whose brokers are replaced one by one. */
class UpgradesTest {
  private static final int NEWEST = FeatureLevels.NEWEST;

  private MetadataImage image = Images.formed(3);

  @Test
  void anUpgradeIsFinishedOnlyWhenEveryBrokerHasIt() {
    upgrade(1);
    upgrade(2);

    BrokerError early = Upgrades.finish(image, 0, 1).error();

    assertThat(early.reason()).isEqualTo(ErrorReason.ERROR_REASON_VERSION_TOO_OLD);
    assertThat(early.message())
        .isEqualTo(
            "Broker 3 runs an older version: install "
                + FeatureLevels.firstVersionOf(NEWEST)
                + " or later there");
    assertThat(Upgrades.describe(image).getBehindBrokerIdsList()).containsExactly(3);

    upgrade(3);
    assertThat(Features.isUsed(Feature.KEY_SEARCH, image)).isFalse();
    finish();

    assertThat(Features.isUsed(Feature.KEY_SEARCH, image)).isTrue();
    assertThat(image.featureLevel()).isEqualTo(NEWEST);
    assertThat(image.featureVersion()).isEqualTo(FeatureLevels.firstVersionOf(NEWEST));
    Upgrade done = Upgrades.describe(image);
    assertThat(done.getAvailableLevel()).isEqualTo(done.getFeatureLevel()).isEqualTo(NEWEST);
  }

  @Test
  void aBrokerThatWentBackBeforeTheCommandWasAppliedStopsIt() {
    upgrade(1);
    upgrade(2);
    upgrade(3);
    MetadataCommand finish = Upgrades.finish(image, 0, 1).value();
    register(2, 0);

    BrokerError error = MetadataImages.apply(image, image.revision() + 1, finish).outcome().error();

    assertThat(error).isNotNull();
    assertThat(error.reason()).isEqualTo(ErrorReason.ERROR_REASON_VERSION_TOO_OLD);
  }

  @Test
  void untilItIsFinishedABrokerMayGoBackAndAfterwardsNot() {
    upgrade(1);
    assertThat(register(1, 0)).isNull();
    upgrade(1);
    upgrade(2);
    upgrade(3);
    finish();

    BrokerError late = register(1, 0);

    assertThat(late).isNotNull();
    assertThat(late.reason()).isEqualTo(ErrorReason.ERROR_REASON_VERSION_TOO_OLD);
    assertThat(image.brokers().get(1).featureLevel()).isEqualTo(NEWEST);
  }

  @Test
  void theRaiseToTheFloorWaitsForEveryBrokerAndGoesNoHigher() {
    upgrade(1);
    upgrade(2);
    assertThat(
            MetadataImages.apply(image, image.revision() + 1, Upgrades.raiseToFloor(1))
                .outcome()
                .isRefused())
        .isTrue();

    upgrade(3);
    image = Images.apply(image, Upgrades.raiseToFloor(1));

    assertThat(image.featureLevel()).isEqualTo(FeatureLevels.OLDEST);
  }

  @Test
  void theLevelNeverFalls() {
    upgrade(1);
    upgrade(2);
    upgrade(3);
    finish();

    image = Images.apply(image, raiseTo(0));

    assertThat(image.featureLevel()).isEqualTo(NEWEST);
  }

  private static MetadataCommand raiseTo(int level) {
    MetadataCommand.Builder command = MetadataCommand.newBuilder();
    command.getRaiseFeatureLevelBuilder().setLevel(level).setVersion("0.0.1");
    return command.build();
  }

  private void finish() {
    image = Images.apply(image, Upgrades.finish(image, 0, 1).value());
  }

  private void upgrade(int brokerId) {
    assertThat(register(brokerId, NEWEST)).isNull();
  }

  private BrokerError register(int brokerId, int featureLevel) {
    var result =
        MetadataImages.apply(
            image,
            image.revision() + 1,
            MetadataCommand.newBuilder()
                .setRegisterBroker(
                    BrokerRegistration.newBuilder()
                        .setBrokerId(brokerId)
                        .setIncarnation("i" + brokerId)
                        .setFeatureLevel(featureLevel))
                .build());
    image = result.image();
    return result.outcome().isRefused() ? result.outcome().error() : null;
  }
}
