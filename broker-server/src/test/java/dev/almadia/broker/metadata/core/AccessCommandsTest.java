// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Images;
import dev.almadia.broker.core.TopicErrors;
import dev.almadia.broker.metadata.core.access.AccessImage;
import dev.almadia.broker.metadata.core.access.ApiTokens;
import dev.almadia.internal.v1.Assignment;
import dev.almadia.internal.v1.ChangeAccess;
import dev.almadia.internal.v1.CreateTopic;
import dev.almadia.internal.v1.DeleteTopic;
import dev.almadia.internal.v1.HashedApiKey;
import dev.almadia.internal.v1.InitCluster;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.RemoveBroker;
import dev.almadia.internal.v1.SetBrokerState;
import dev.almadia.internal.v1.UpdateTopic;
import dev.almadia.v1.AccessRole;
import dev.almadia.v1.Binding;
import dev.almadia.v1.BrokerState;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.PrincipalQuota;
import dev.almadia.v1.SecurityMode;
import dev.almadia.v1.Topic;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class AccessCommandsTest {
  private MetadataImage image = Images.secured(3);

  @Test
  void onlyAClusterFormedWithCertificatesBeginsEnforced() {
    assertThat(image.access().mode()).isEqualTo(SecurityMode.SECURITY_MODE_ENFORCED);

    image = Images.formed(3);
    apply(
            MetadataCommand.newBuilder()
                .setInitCluster(InitCluster.newBuilder().setClusterId("late").setSecured(true)))
        .require();

    assertThat(image.access()).isEqualTo(AccessImage.EMPTY);
  }

  @Test
  void refusesAChangeThatWasPlannedOnAnOlderRevision() {
    ChangeAccess.Builder change =
        ChangeAccess.newBuilder().setExpectedRevision(image.access().revision());
    image = Images.change(Images.with(image, "unrelated", 1, 1), change.addRefuseFingerprints("a"));

    Decision<Ok> second =
        apply(MetadataCommand.newBuilder().setChangeAccess(change.addRefuseFingerprints("b")));

    assertThat(second.error().reason()).isEqualTo(ErrorReason.ERROR_REASON_ETAG_MISMATCH);
    assertThat(image.access().refusedFingerprints()).containsExactly("a");
  }

  @Test
  void aRemovedBrokersOwnCertificateIsRefusedOnceTheClusterHasTheFeature() {
    addAndRemove(4, "own");
    addAndRemove(5, "");
    assertThat(image.access().refusedFingerprints()).containsExactly("own");

    image = Images.formed(3);
    addAndRemove(4, "own");
    assertThat(image.access()).isEqualTo(AccessImage.EMPTY);
  }

  private void addAndRemove(int id, String fingerprint) {
    image = Images.registerWithTls(image, id, fingerprint);
    apply(
            MetadataCommand.newBuilder()
                .setSetBrokerState(
                    SetBrokerState.newBuilder()
                        .setBrokerId(id)
                        .setState(BrokerState.BROKER_STATE_DECOMMISSIONING)))
        .require();
    apply(MetadataCommand.newBuilder().setRemoveBroker(RemoveBroker.newBuilder().setBrokerId(id)))
        .require();
  }

  @Test
  void theHashCoversEachKindOfChange() {
    Binding reader =
        Binding.newBuilder().setPrincipal("key:a").setRole(AccessRole.ACCESS_ROLE_READER).build();
    List<ChangeAccess.Builder> changes =
        List.of(
            ChangeAccess.newBuilder(),
            ChangeAccess.newBuilder().setMode(SecurityMode.SECURITY_MODE_OFF),
            ChangeAccess.newBuilder().addPutBindings(reader.toBuilder().addTopicPatterns("x")),
            ChangeAccess.newBuilder().addPutBindings(reader.toBuilder().addGroupPatterns("x")),
            ChangeAccess.newBuilder()
                .addPutKeys(HashedApiKey.newBuilder().setSha256(ApiTokens.hash("a"))),
            ChangeAccess.newBuilder()
                .addPutKeys(HashedApiKey.newBuilder().setSha256(ApiTokens.hash("b"))),
            ChangeAccess.newBuilder().addPutQuotas(PrincipalQuota.newBuilder().setMaxCalls(1)),
            ChangeAccess.newBuilder().addPutQuotas(PrincipalQuota.newBuilder().setMaxTopics(1)),
            ChangeAccess.newBuilder().addRefuseFingerprints("x"));

    assertThat(changes)
        .map(change -> ImageHash.of(Images.change(image, change)))
        .doesNotHaveDuplicates();
  }

  @Test
  void topicsCountForTheirCreatorUntilTheyAreDeleted() {
    image =
        Images.change(
            image,
            ChangeAccess.newBuilder()
                .addPutQuotas(
                    PrincipalQuota.newBuilder()
                        .setPrincipal("*")
                        .setMaxTopics(2)
                        .setMaxPartitions(5))
                .addPutQuotas(PrincipalQuota.newBuilder().setPrincipal("key:free")));

    create("key:a", "a1", 4).require();
    assertThat(create("key:a", "a2", 2).error().metadata())
        .containsEntry("quota", "max_partitions")
        .containsEntry("limit", "5");
    create("key:a", "a2", 1).require();
    apply(MetadataCommand.newBuilder().setUpdateTopic(UpdateTopic.newBuilder().setTopic("a1")))
        .require();
    assertThat(create("key:a", "a3", 1).error().metadata()).containsEntry("quota", "max_topics");
    assertThat(create("key:a", "a1", 4).error().reason())
        .isEqualTo(TopicErrors.exists("a1").reason());

    create("key:b", "b", 5).require();
    create("key:free", "free", 6).require();
    create("", "nobodys", 6).require();
    apply(MetadataCommand.newBuilder().setDeleteTopic(DeleteTopic.newBuilder().setTopic("a1")))
        .require();
    create("key:a", "a3", 4).require();
  }

  private Decision<Ok> create(String creator, String name, int partitions) {
    return apply(
        MetadataCommand.newBuilder()
            .setCreateTopic(
                CreateTopic.newBuilder()
                    .setCreatedBy(creator)
                    .setTopic(
                        Topic.newBuilder()
                            .setTopic(name)
                            .setPartitions(partitions)
                            .setReplicationFactor(1))
                    .addAllAssignments(
                        Collections.nCopies(
                            partitions, Assignment.newBuilder().addBrokerIds(1).build()))));
  }

  private Decision<Ok> apply(MetadataCommand.Builder command) {
    MetadataResult result = MetadataImages.apply(image, image.revision() + 1, command.build());
    image = result.image();
    return result.outcome();
  }
}
