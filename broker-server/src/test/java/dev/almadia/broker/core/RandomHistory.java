// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.core;

import dev.almadia.broker.metadata.core.Checkpoints;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImages;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.features.FeatureLevels;
import dev.almadia.internal.v1.AddPartitions;
import dev.almadia.internal.v1.Assignment;
import dev.almadia.internal.v1.DeleteTopic;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.UpdateTopic;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/** The images that a broker sees while random commands change the topics of four brokers. */
public final class RandomHistory {
  private final Random random;
  private MetadataImage image = Images.upgraded(Images.formed(4), FeatureLevels.NEWEST);

  public RandomHistory(long seed) {
    random = new Random(seed);
  }

  /** The image after one command, or sometimes a checkpoint after many. */
  public MetadataImage next() {
    boolean isCheckpoint = random.nextInt(20) == 0;
    for (int left = isCheckpoint ? random.nextInt(40) : 1; left > 0; left--) {
      image = MetadataImages.apply(image, image.revision() + 1, command().build()).image();
    }
    if (isCheckpoint) {
      image = Checkpoints.restored(image);
    }
    return image;
  }

  private MetadataCommand.Builder command() {
    String name = "t" + random.nextInt(12);
    TopicImage topic = image.topic(name);
    if (topic == null) {
      return Commands.create(name, twoBrokers());
    }
    PartitionImage partition = topic.partitions().get(random.nextInt(topic.partitions().size()));
    MetadataCommand.Builder command = MetadataCommand.newBuilder();
    return switch (random.nextInt(6)) {
      case 0 -> command.setDeleteTopic(DeleteTopic.newBuilder().setTopic(name));
      case 1 ->
          command.setAddPartitions(
              AddPartitions.newBuilder()
                  .setTopic(name)
                  .addAssignments(Assignment.newBuilder().addAllBrokerIds(twoBrokers())));
      case 2 ->
          command.setUpdateTopic(
              UpdateTopic.newBuilder()
                  .setTopic(name)
                  .setConfig(topic.config())
                  .putLabels("step", String.valueOf(image.revision())));
      case 3 -> Commands.targets(Commands.target(partition.raftGroupId(), twoBrokers()));
      default ->
          Commands.settled(
              partition.raftGroupId(), partition.targetRevision(), partition.target(), List.of());
    };
  }

  private List<Integer> twoBrokers() {
    List<Integer> brokers = new ArrayList<>(image.brokers().keySet());
    Collections.shuffle(brokers, random);
    return brokers.subList(0, 2);
  }
}
