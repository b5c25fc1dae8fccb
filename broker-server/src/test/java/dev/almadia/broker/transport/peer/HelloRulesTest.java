// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.features.FeatureLevels;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.PeerHello;
import dev.almadia.v1.ErrorReason;
import java.util.Set;
import org.junit.jupiter.api.Test;

class HelloRulesTest {
  @Test
  void aPeerOlderThanTheClustersLevelIsToldWhatToInstall() {
    MetadataImage released = Images.formed(2);
    MetadataImage upgraded = upgraded();

    assertThat(rulesOf(1, released).check(older(rulesOf(2, released)))).isEqualTo(Decision.ok());
    BrokerError refusal = rulesOf(1, upgraded).check(older(rulesOf(2, upgraded))).error();

    assertThat(refusal).isNotNull();
    assertThat(refusal.reason()).isEqualTo(ErrorReason.ERROR_REASON_VERSION_TOO_OLD);
    assertThat(refusal.message())
        .isEqualTo("Broker 2 runs an older version: install 0.7.0 or later there");
    assertThat(rulesOf(1, upgraded).check(rulesOf(2, upgraded).helloTo(1)))
        .isEqualTo(Decision.ok());
  }

  @Test
  void aPeerBelowTheFloorIsRefusedEvenByAClusterOfItsOwnLevel() {
    HelloRules rules = rulesOf(1, Images.formed(2));
    PeerHello.Builder hello = rulesOf(2, Images.formed(2)).helloTo(1).toBuilder();

    BrokerError refusal =
        rules.check(hello.setFeatureLevel(FeatureLevels.OLDEST - 1).build()).error();

    assertThat(refusal.reason()).isEqualTo(ErrorReason.ERROR_REASON_VERSION_TOO_OLD);
    assertThat(refusal.message()).contains(FeatureLevels.firstVersionOf(FeatureLevels.OLDEST));
    assertThat(rules.levels()).containsExactly(entry(2, FeatureLevels.OLDEST - 1));
    assertThat(rules.check(hello.setFeatureLevel(FeatureLevels.OLDEST).build()))
        .isEqualTo(Decision.ok());
    assertThat(rules.levels()).containsExactly(entry(2, FeatureLevels.OLDEST));
  }

  @Test
  void aFormerDiskIsAPeerOnlyWhileTheRegisteredOneIsAway() {
    MetadataImage before = Images.upgraded(Images.formed(2), FeatureLevels.NEWEST);
    MetadataCommand.Builder replace = MetadataCommand.newBuilder();
    replace
        .getRegisterBrokerBuilder()
        .setBrokerId(2)
        .setIncarnation("new")
        .setFeatureLevel(FeatureLevels.NEWEST);
    HelloRules rules = rulesOf(1, Images.apply(before, replace.build()));
    PeerHello former = rulesOf(2, before).helloTo(1);

    assertThat(rules.check(former)).isEqualTo(Decision.ok());
    assertThat(rules.check(former.toBuilder().setIncarnation("unknown").build()).isRefused())
        .isTrue();
    rules.met(former.toBuilder().setIncarnation("new").build());
    assertThat(rules.check(former).error().reason())
        .isEqualTo(ErrorReason.ERROR_REASON_WRONG_INCARNATION);
  }

  private static MetadataImage upgraded() {
    MetadataCommand.Builder command = MetadataCommand.newBuilder();
    command
        .getInitClusterBuilder()
        .setClusterId("c")
        .setFeatureLevel(FeatureLevels.NEWEST)
        .setFeatureVersion("0.7.0");
    return Images.apply(MetadataImage.EMPTY, command.build());
  }

  /** As the previous release says it. */
  private static PeerHello older(HelloRules rules) {
    return rules.helloTo(1).toBuilder().setFeatureLevel(FeatureLevels.OLDEST).build();
  }

  private static HelloRules rulesOf(int brokerId, MetadataImage image) {
    return new HelloRules(
        new HelloRules.Self(brokerId, "i" + brokerId, () -> "c"),
        () -> image,
        () -> Set.of(1, 2),
        broker -> true,
        new HelloExtension() {
          @Override
          public void addTo(PeerHello.Builder hello) {}

          @Override
          public void met(PeerHello hello) {}
        });
  }
}
