// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Images;
import dev.almadia.internal.v1.BrokerRegistration;
import dev.almadia.internal.v1.LoseReplicas;
import dev.almadia.internal.v1.LostReplica;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.raft.core.config.GroupConfig;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * The rules of replay that no recorded log exercises on both sides of their level. The levels are
 * literals here, because stored logs fix them.
 */
class FrozenLevelsTest {
  private static MetadataImage at(int level) {
    return Images.upgraded(Images.formed(3), level);
  }

  @Test
  void theCertificateOfARemovedBrokerIsRefusedOnlyFromLevel1() {
    assertThat(refusedAfterRemoval(0)).isEmpty();
    assertThat(refusedAfterRemoval(1)).containsExactly("f");
  }

  private static List<String> refusedAfterRemoval(int level) {
    MetadataImage image = Images.registerWithTls(at(level), 4, "f");
    ImageEdit edit = new ImageEdit(image, image.revision() + 1, 0);
    AccessChanges.refuseCertificateOf(edit, image.brokers().get(4));
    return edit.build().access().refusedFingerprints();
  }

  @Test
  void aRegistrationKeepsItsListenersOnlyFromLevel5() {
    assertThat(registeredWithListener(4).kafkaListeners()).isEmpty();
    assertThat(registeredWithListener(5).kafkaListeners()).hasSize(1);
  }

  private static BrokerImage registeredWithListener(int level) {
    var broker =
        BrokerRegistration.newBuilder().setBrokerId(1).setIncarnation("i1").setFeatureLevel(5);
    broker.addKafkaListenersBuilder().setName("inside").setEndpoint("a:1");
    return Images.apply(at(level), MetadataCommand.newBuilder().setRegisterBroker(broker).build())
        .brokers()
        .get(1);
  }

  @Test
  void aForcedConfigurationSkipsRevisionsOnlyFromLevel3() {
    assertThat(revisionsSkippedByForce(2)).isZero();
    assertThat(revisionsSkippedByForce(3)).isPositive();
  }

  private static long revisionsSkippedByForce(int level) {
    MetadataImage image = at(level);
    long index = image.revision() + 1;
    GroupConfig forced = GroupConfig.ofVoters(List.of(1, 2, 3)).forcedTo(List.of(3));
    return Skips.afterConfig(image, index, forced).revision() - index;
  }

  @Test
  void aLostReplicaOfTheMetadataGetsItsNextLifeOnlyFromLevel3() {
    assertThat(lifeAfterLoss(2)).isZero();
    assertThat(lifeAfterLoss(3)).isEqualTo(1);
  }

  private static int lifeAfterLoss(int level) {
    var lost = LostReplica.newBuilder().setGroupId(MetadataImage.METADATA_GROUP).setReplicaId(2);
    var command =
        MetadataCommand.newBuilder().setLoseReplicas(LoseReplicas.newBuilder().addReplicas(lost));
    return Images.apply(at(level), command.build()).metadataGroup().lifeOf(2);
  }
}
