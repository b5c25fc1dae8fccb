// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Images;
import dev.almadia.broker.core.RandomHistory;
import dev.almadia.broker.metadata.core.ImageDiff.Change;
import dev.almadia.internal.v1.StoredMirror;
import dev.almadia.internal.v1.StoredQueueGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ImageDiffTest {
  private final MetadataImage two =
      Checkpoints.atNewestLevel(Images.with(Images.with(Images.formed(3), "a", 1, 3), "c", 1, 3));

  @Test
  void theDiffOfAnyTwoImagesHasWhatAComparisonOfAllNamesFinds() {
    for (long seed = 0; seed < 10; seed++) {
      RandomHistory history = new RandomHistory(seed);
      Random random = new Random(seed);
      List<MetadataImage> images = new ArrayList<>(List.of(MetadataImage.EMPTY));
      for (int step = 0; step < 300; step++) {
        MetadataImage image = history.next();
        MetadataImage earlier = images.get(random.nextInt(images.size()));

        assertComplete(images.getLast(), image, seed);
        assertComplete(earlier, image, seed);
        assertComplete(image, earlier, seed);
        images.add(image);
      }
    }
  }

  private static void assertComplete(MetadataImage before, MetadataImage after, long seed) {
    List<Change<TopicImage>> all =
        Stream.concat(before.topics().keySet().stream(), after.topics().keySet().stream())
            .distinct()
            .sorted()
            .map(name -> new Change<>(before.topic(name), after.topic(name)))
            .toList();
    assertThat(unequal(ImageDiff.between(before, after).topics()))
        .as("seed %d", seed)
        .isEqualTo(unequal(all));
  }

  private static List<Change<TopicImage>> unequal(List<Change<TopicImage>> changes) {
    return changes.stream().filter(one -> !Objects.equals(one.before(), one.after())).toList();
  }

  @Test
  void aCreationNamesOnlyItsTopic() {
    MetadataImage three = Images.with(two, "b", 1, 3);

    assertThat(ImageDiff.between(two, three).topics())
        .containsExactly(new Change<>(null, three.topic("b")));
  }

  @Test
  void aCheckpointNamesAllTopics() {
    assertThat(ImageDiff.between(two, Checkpoints.restored(two)).topics())
        .extracting(Change::after)
        .containsExactlyElementsOf(two.topics().values());
  }

  @Test
  void queueGroupsAndMirrorsArePairedByName() {
    MetadataImage one = withGroupAndMirror("a");
    MetadataImage other = withGroupAndMirror("b");

    ImageDiff diff = ImageDiff.between(one, other);

    assertThat(diff.queueGroups())
        .containsExactly(
            new Change<>(one.queueGroups().get("a"), null),
            new Change<>(null, other.queueGroups().get("b")));
    assertThat(diff.mirrors())
        .containsExactly(
            new Change<>(one.mirrors().get("a"), null),
            new Change<>(null, other.mirrors().get("b")));
  }

  private MetadataImage withGroupAndMirror(String name) {
    ImageEdit edit = new ImageEdit(two, two.revision() + 1, 0);
    edit.queueGroups().put(name, StoredQueueGroup.newBuilder().setGroup(name).build());
    StoredMirror.Builder mirror = StoredMirror.newBuilder();
    mirror.getMirrorBuilder().setMirror(name);
    edit.mirrors().put(name, mirror.build());
    return edit.build();
  }
}
