// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.GoalChanges;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.ReplicationRaise;
import dev.almadia.v1.Topic;
import java.util.ArrayList;
import java.util.List;

/**
 * A replication factor that the user did not choose is a goal. A new topic gets as much of it as
 * the brokers allow, and stores the goal until it has reached it. A later change of the defaults
 * does not change a stored goal.
 *
 * <p>A topic that is about to be created asks for a goal with a {@code replication_factor} of 0 and
 * its {@code replication_goal}. The parameter {@code setting} is a broker's {@code
 * default-replication-factor}, which may be 0.
 */
public final class ReplicationGoals {
  private ReplicationGoals() {}

  /** The default of a cluster that has set none. */
  public static int brokerDefault(int setting) {
    return setting > 0 ? setting : TopicCommands.REPLICATION_FACTOR_DEFAULT;
  }

  static int defaultFactor(MetadataImage image, int setting) {
    int clusterDefault = image.topicDefaults().getReplicationFactor();
    return clusterDefault > 0 ? clusterDefault : brokerDefault(setting);
  }

  /** Makes the default the goal of a new topic, unless the request chooses its replicas. */
  public static CreateTopicRequest withDefault(
      CreateTopicRequest request, MetadataImage image, int setting) {
    boolean isChosen =
        request.getTopic().getReplicationFactor() != 0
            && !request.getSources().getClusterList().contains(TopicImage.REPLICATION_FACTOR);
    if (isChosen || request.getAssignmentsCount() > 0) {
      return request;
    }
    CreateTopicRequest.Builder complete = request.toBuilder();
    ask(complete.getTopicBuilder(), defaultFactor(image, setting));
    return complete.build();
  }

  /** Lets a topic that is about to be created ask for a goal in place of a factor. */
  public static void ask(Topic.Builder topic, int goal) {
    topic.clearReplicationFactor().setReplicationGoal(goal);
  }

  /** The goal of a restored topic. It gets what it had or waited for, also in a smaller cluster. */
  public static int ofRestored(Topic saved, int setting) {
    boolean isBuiltIn =
        saved.hasSources()
            && !saved.getSources().getOwnList().contains(TopicImage.REPLICATION_FACTOR)
            && !saved.getSources().getClusterList().contains(TopicImage.REPLICATION_FACTOR);
    return Math.max(
        Math.max(saved.getReplicationFactor(), saved.getReplicationGoal()),
        isBuiltIn ? brokerDefault(setting) : 0);
  }

  /**
   * The goal toward which the cluster raises a topic now; 0 if there is none. The brokers' own
   * topics had a goal before goals were stored. It lasts until somebody changes them.
   */
  public static int of(TopicImage topic) {
    boolean isOlderInternal =
        (topic.name().equals(TopicNames.GROUPS) || topic.name().equals(TopicNames.SCHEMAS))
            && topic.revision() == topic.topicId()
            && topic.replicationFactor() < TopicCommands.REPLICATION_FACTOR_DEFAULT;
    return isOlderInternal ? TopicCommands.REPLICATION_FACTOR_DEFAULT : topic.replicationGoal();
  }

  /**
   * The highest useful factor on the way to a goal. An even number of replicas survives no more
   * failures than one replica less, and needs more brokers to be up.
   */
  public static int step(int goal, int brokers) {
    return brokers >= goal ? goal : brokers - (1 - brokers % 2);
  }

  /**
   * The raises for which the cluster has the brokers, even if some are drained or down. During an
   * upgrade, it includes those that wait for its end.
   */
  public static List<ReplicationRaise> reachable(MetadataImage image, int setting) {
    int brokers = image.brokers().size();
    brokers -=
        (int) image.brokers().values().stream().filter(BrokerImage::isDecommissioning).count();
    boolean areStored = Features.isUsed(Feature.REPLICATION_GOALS, image);
    List<ReplicationRaise> raises = new ArrayList<>();
    for (TopicImage topic : image.topics().values()) {
      int later = areStored ? 0 : GoalChanges.ofOlderTopic(topic, image, brokerDefault(setting));
      int factor = step(Math.max(of(topic), later), brokers);
      if (factor > topic.replicationFactor()) {
        raises.add(
            ReplicationRaise.newBuilder()
                .setTopic(topic.name())
                .setFromFactor(topic.replicationFactor())
                .setToFactor(factor)
                .build());
      }
    }
    return raises;
  }
}
