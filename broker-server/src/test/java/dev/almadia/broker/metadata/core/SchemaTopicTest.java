// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.topics.TopicCommands;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.internal.v1.AddPartitions;
import dev.almadia.internal.v1.Assignment;
import dev.almadia.internal.v1.DeleteTopic;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.v1.Compaction;
import java.util.List;
import org.junit.jupiter.api.Test;

class SchemaTopicTest {
  private static final MetadataImage BEFORE = Images.upgraded(Images.formed(3), 3);
  private static final MetadataCommand CREATE = create(BEFORE).value();

  private static Decision<MetadataCommand> create(MetadataImage image) {
    return TopicCommands.createSchemas(image, broker -> true, 1);
  }

  private static boolean isRefused(MetadataImage image, MetadataCommand command) {
    return MetadataImages.apply(image, image.revision() + 1, command).outcome().isRefused();
  }

  @Test
  void itIsOneOrdinaryPartitionThatKeepsItsRowsForEver() {
    MetadataImage image = Images.apply(BEFORE, CREATE);

    TopicImage topic = ImageReader.read(ImageWriter.write(image)).topic(TopicNames.SCHEMAS);

    assertThat(topic.partitions())
        .extracting(PartitionImage::raftGroupId)
        .containsExactly(BEFORE.nextRaftGroupId());
    assertThat(topic.config().getCompaction()).isEqualTo(Compaction.COMPACTION_ON);
    assertThat(topic.config().getRetentionTimeMs()).isEqualTo(-1);
    assertThat(topic.config().getMaxRecordBytes()).isEqualTo(10 << 20);
  }

  @Test
  void theReleasedCommandStillRefusesItsName() {
    assertThat(
            isRefused(
                BEFORE, CREATE.toBuilder().setCreateTopic(CREATE.getCreateSchemaTopic()).build()))
        .isTrue();
  }

  @Test
  void noCommandReplacesDeletesOrGrowsIt() {
    MetadataImage image = Images.apply(BEFORE, CREATE);
    var delete = DeleteTopic.newBuilder().setTopic(TopicNames.SCHEMAS);
    var grow =
        AddPartitions.newBuilder()
            .setTopic(TopicNames.SCHEMAS)
            .addAssignments(Assignment.newBuilder().addAllBrokerIds(List.of(1, 2, 3)));

    assertThat(
            List.of(
                CREATE,
                MetadataCommand.newBuilder().setDeleteTopic(delete).build(),
                MetadataCommand.newBuilder().setAddPartitions(grow).build()))
        .allMatch(command -> isRefused(image, command));
  }
}
