// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.ImageWriter;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataStateMachine;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.released.ReleasedMetadata;
import dev.almadia.broker.routing.core.LeaderTable;
import dev.almadia.internal.v1.InitCluster;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.kafka.TestPort;
import io.grpc.Deadline;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("integration")
class TopicIdsTest {
  private static final long SHARED_HALF = 0x616c6d6164696100L;

  private final MetadataImage before = Images.with(formed("a", 2), "old", 1, 1);
  private final MetadataImage after = Images.with(Images.upgraded(before, 5), "new", 1, 1);
  private final long oldId = after.topic("old").topicId();
  private final long newId = after.topic("new").topicId();
  private final Broker broker = new Broker();
  private final ClusterView view = new ClusterView(broker, TestPort.LISTENER, 1);

  private static MetadataImage formed(String clusterId, int level) {
    var init = InitCluster.newBuilder().setClusterId(clusterId).setFeatureLevel(level);
    MetadataImage image =
        Images.apply(
            MetadataImage.EMPTY, MetadataCommand.newBuilder().setInitCluster(init).build());
    return Images.register(image, 1, "i1", "");
  }

  @Test
  void aTopicFromBelowLevelThreeKeepsTheSharedHalf() {
    Uuid released = new Uuid(SHARED_HALF, oldId);

    assertThat(view.uuidOf(oldId)).isEqualTo(released);
    assertThat(view.topic(released).name()).isEqualTo("old");
    assertThat(view.topicIdOf(released)).isEqualTo(oldId);
  }

  @Test
  void theTopicsThatTheReleaseCreatedKeepTheIdsThatItGaveOut() throws IOException {
    MetadataImage released = ReleasedMetadata.of("0.3.0");
    assertThat(released.featureLevel()).isEqualTo(2);
    assertThat(released.topics()).hasSizeGreaterThan(5);
    MetadataImage upgraded = Images.with(ReleasedMetadata.upgraded(released, 5), "new", 1, 1);
    var restarted = new MetadataStateMachine();
    restarted.restore(ImageWriter.write(upgraded));

    for (MetadataImage image : List.of(upgraded, restarted.image())) {
      broker.image = image;
      for (TopicImage topic : released.topics().values()) {
        Uuid id = new Uuid(SHARED_HALF, topic.topicId());
        assertThat(view.uuidOf(image.topic(topic.name()).topicId())).isEqualTo(id);
        assertThat(view.topicIdOf(id)).isEqualTo(topic.topicId());
      }
    }
    assertThat(view.uuidOf(upgraded.topic("new").topicId()).getMostSignificantBits())
        .isNotEqualTo(SHARED_HALF);
  }

  @Test
  void theIdOfAnotherClusterNamesNoTopic() {
    for (Uuid foreign :
        List.of(new Uuid(SHARED_HALF, newId), TopicIds.of(formed("b", 5)).uuidOf(newId))) {
      assertThat(view.topic(foreign)).isNull();
      assertThat(view.topicIdOf(foreign)).isZero();
    }
    assertThat(view.topic(view.uuidOf(newId)).name()).isEqualTo("new");
  }

  @Test
  void aCheckpointKeepsAllIds() {
    var machine = new MetadataStateMachine();
    machine.restore(ImageWriter.write(after));
    broker.image = machine.image();

    assertThat(view.uuidOf(oldId)).isEqualTo(new Uuid(SHARED_HALF, oldId));
    assertThat(view.uuidOf(newId)).isEqualTo(TopicIds.of(after).uuidOf(newId));
  }

  @Test
  void noIdLooksLikeAnOption() {
    for (int i = 0; i < 500; i++) {
      assertThat(TopicIds.of(formed("c" + i, 5)).uuidOf(9).toString()).doesNotStartWith("-");
    }
  }

  @Test
  void theDerivationNeverChanges() {
    // SHA-256 of "a" begins with ca978112ca1bbdca.
    assertThat(TopicIds.of(after).uuidOf(newId)).isEqualTo(new Uuid(0x4abd1bca128197cbL, newId));
  }

  /** A broker that never catches up by itself. */
  private final class Broker implements ClusterView.Source {
    MetadataImage image = after;

    @Override
    public int brokerId() {
      return 1;
    }

    @Override
    public MetadataImage image() {
      return image;
    }

    @Override
    public CompletableFuture<?> metadataBarrier(Deadline deadline) {
      return new CompletableFuture<>();
    }

    @Override
    public LeaderTable.Leader leaderOf(long groupId) {
      throw new UnsupportedOperationException();
    }

    @Override
    public String endpointOf(BrokerImage broker) {
      return "";
    }

    @Override
    public boolean isReachable(int brokerId) {
      return true;
    }
  }
}
