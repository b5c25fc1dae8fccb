// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.features.FeatureLevels;
import dev.almadia.internal.v1.MetadataState;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.raft.core.NewerVersionException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class MetadataCheckpointTest {
  private final MetadataImage older = Checkpoints.atNewestLevel(Images.formed(3));
  private final MetadataImage newer = Images.with(older, "orders", 3, 3);
  private final MetadataStateMachine machine = new MetadataStateMachine();

  @Test
  void theLogIsKeptUntilTheClusterUsesCheckpoints() {
    assertThat(machine.keepsLog()).isTrue();

    machine.restore(ImageWriter.write(older));

    assertThat(machine.keepsLog()).isFalse();
  }

  @Test
  void listenersHearOfARestoredImage() {
    List<Long> revisions = new ArrayList<>();
    machine.addListener(
        diff -> revisions.addAll(List.of(diff.before().revision(), diff.after().revision())));

    machine.restore(ImageWriter.write(newer));

    assertThat(revisions).containsExactly(0L, newer.revision());
    assertThat(machine.checkpoint()).isEqualTo(ImageWriter.write(newer));
  }

  @Test
  void equalImagesGiveEqualBytesInWhateverOrderTheirMapsWereFilled() {
    MetadataImage one = withKafkaConfigs("a", "b");
    MetadataImage other = withKafkaConfigs("b", "a");

    assertThat(one).isEqualTo(other);
    assertThat(ImageWriter.write(one)).isEqualTo(ImageWriter.write(other));
  }

  private MetadataImage withKafkaConfigs(String... names) {
    StoredQueueGroup.Builder group = StoredQueueGroup.newBuilder().setGroup("mail");
    for (String name : names) {
      group.getConfigBuilder().putKafkaConfigs(name, "1");
    }
    ImageEdit edit = new ImageEdit(newer, newer.revision() + 1, 0);
    edit.queueGroups().put("mail", group.build());
    return edit.build();
  }

  @Test
  void olderImagesAndOtherBytesAreRefused() {
    machine.restore(ImageWriter.write(newer));

    assertThat(machine.canRestore(ImageWriter.write(newer))).isTrue();
    assertThat(machine.canRestore(ImageWriter.write(older))).isFalse();
    assertThat(machine.canRestore(new byte[0])).isFalse();
    assertThat(machine.canRestore(new byte[] {-1})).isFalse();
  }

  @Test
  void aHigherFeatureLevelNeedsANewerVersion() {
    byte[] state =
        MetadataState.newBuilder().setFeatureLevel(FeatureLevels.NEWEST + 1).build().toByteArray();

    assertThatThrownBy(() -> machine.canRestore(state)).isInstanceOf(NewerVersionException.class);
  }
}
