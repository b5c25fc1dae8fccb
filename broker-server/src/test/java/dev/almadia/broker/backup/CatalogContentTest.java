// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.backup;

import static dev.almadia.broker.cluster.core.LostPartitions.partition;
import static dev.almadia.broker.cluster.core.LostPartitions.restore;
import static dev.almadia.broker.cluster.core.LostPartitions.tiered;
import static dev.almadia.broker.cluster.core.LostPartitions.withQueue;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.internal.v1.Catalog;
import dev.almadia.internal.v1.LaneName;
import dev.almadia.internal.v1.QueueStart;
import dev.almadia.internal.v1.StoredQueueGroup;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What a catalog keeps of replaced Raft groups and of queue groups. */
class CatalogContentTest {
  private static final Catalog NONE = Catalog.getDefaultInstance();

  private final MetadataImage image =
      withQueue(tiered(3, 3), StoredQueueGroup.newBuilder().setGroup("q"));

  private static List<String> names(Catalog catalog) {
    return catalog.getTopicsList().stream()
        .map(one -> one.getTopic().getTopic() + one.getGroupIdsList())
        .toList();
  }

  private static List<Long> offsets(StoredQueueGroup group) {
    return group.getQueues(0).getStartsList().stream().map(QueueStart::getOffset).toList();
  }

  private Catalog withOffset(int partition, long offset) {
    LaneName lane = QueueImage.of(image, image.queueGroups().get("q")).get(0).lane(partition);
    return NONE.toBuilder()
        .addAllQueueGroups(QueueBackups.of(image, NONE, Map.of(lane, offset)))
        .build();
  }

  @Test
  void aReplacedRaftGroupStaysAsLongAsADeletedTopicAndItsTopicIsNotDeleted() {
    MetadataImage once = Images.apply(image, restore(image, 0, Map.of()));
    MetadataImage twice = Images.apply(once, restore(once, 0, Map.of()));

    Catalog first = CatalogContent.of(once, CatalogContent.of(image, NONE, 500, 0), 1_500, 0);
    Catalog second = CatalogContent.of(twice, first, 1_600, 999);

    assertThat(names(first)).containsExactly("t[1026, 1025]", "t:0[1024]");
    assertThat(names(second)).containsExactly("t[1027, 1025]", "t:0[1024]", "t:0[1026]");
    assertThat(CatalogContent.of(twice, second, 1_600, 999)).isEqualTo(second);
    assertThat(names(CatalogContent.of(twice, second, 9_000, 1_000)))
        .containsExactly("t[1027, 1025]");
  }

  @Test
  void aQueueKeepsItsLastOffsetUntilItStartsAnew() {
    Catalog saved = withOffset(1, 8);
    MetadataImage restarted = Images.apply(image, restore(image, 1, Map.of("q", 4L)));

    assertThat(offsets(QueueBackups.of(image, saved).get(0))).containsExactly(2L, 8L);
    assertThat(offsets(QueueBackups.of(restarted, saved).get(0))).containsExactly(2L, 4L);
  }

  @Test
  void aRestoredQueueIsCappedAtTheEndAndGetsOnlyItsOwnDeadLetterTopic() {
    MetadataImage here =
        Images.with(Images.apply(image, restore(image, 1, Map.of())), "dead", 1, 1);
    StoredQueueGroup.Builder saved =
        withOffset(1, 8).getQueueGroups(0).toBuilder().setDeadLetterTopicId(77);
    saved.getConfigBuilder().setDeadLetterTopic("dead");
    Catalog.Builder catalog = Catalog.newBuilder();
    catalog.addTopicsBuilder().getTopicBuilder().setTopic("dead").setTopicId(77);
    Map<Long, Long> ends =
        Map.of(
            partition(here, 0).partition().raftGroupId(),
            5L,
            partition(here, 1).partition().raftGroupId(),
            5L);

    StoredQueueGroup restored = QueueBackups.restored(here, catalog.build(), saved.build(), ends);

    assertThat(offsets(restored)).containsExactly(2L, 5L);
    assertThat(restored.getDeadLetterTopicId()).isEqualTo(here.topics().get("dead").topicId());
    assertThat(
            QueueBackups.restored(
                    here, catalog.build(), saved.setDeadLetterTopicId(76).build(), ends)
                .getDeadLetterTopicId())
        .isZero();
  }
}
