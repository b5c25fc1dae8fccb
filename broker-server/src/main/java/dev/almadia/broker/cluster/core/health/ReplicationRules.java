// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.health;

import dev.almadia.broker.cluster.core.ReplicationRaises;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.OperationImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.ReplicationGoals;
import dev.almadia.codec.text.Quantities;
import dev.almadia.v1.Finding;
import dev.almadia.v1.ReplicationRaise;
import java.util.List;
import java.util.Objects;

/** Names the topics that lack replicas for which the cluster has the brokers. Pure. */
public final class ReplicationRules {
  private static final String CODE = "REPLICATION_BELOW_GOAL";

  private ReplicationRules() {}

  /**
   * Returns the advisories.
   *
   * @param defaultFactor this broker's {@code default-replication-factor}
   */
  public static List<Finding> apply(MetadataImage image, int defaultFactor) {
    FindingList found = new FindingList();
    for (ReplicationRaise raise : ReplicationGoals.reachable(image, defaultFactor)) {
      TopicImage topic = Objects.requireNonNull(image.topic(raise.getTopic()));
      found.add(
          CODE,
          "topics/" + topic.name(),
          "topic '%s' has %s, and waits for %s"
              .formatted(
                  topic.name(),
                  Quantities.count(raise.getFromFactor(), "replica"),
                  raise.getToFactor()),
          ReplicationGoals.of(topic) > 0
              ? "the cluster adds them once its brokers are up, undrained and have disk space"
              : "finish the upgrade, or run: almadia topics alter %s --replication-factor %s"
                  .formatted(topic.name(), raise.getToFactor()));
    }
    for (OperationImage running : ReplicationRaises.running(image)) {
      found.add(
          CODE,
          "topics/" + running.topic(),
          "topic '" + running.topic() + "' is still getting its missing replicas",
          "stop no broker before this ends: almadia operations wait " + running.id());
    }
    return found.toList();
  }
}
