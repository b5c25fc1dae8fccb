// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.group;

import dev.almadia.history.Ownership;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.DeliveryMode;
import dev.almadia.v1.Earliest;
import dev.almadia.v1.Latest;
import dev.almadia.v1.OnDataLoss;
import dev.almadia.v1.Position;
import java.util.List;

/**
 * The settings shared by all members of a group.
 *
 * @param group its name
 * @param topics the subscribed topics; empty for all that match the pattern, including future ones
 * @param pattern matches the workload's topics but not those of the probes
 * @param atMostOnce the broker commits before it sends
 * @param fromEnd whether the group starts at the end of the log
 * @param isReset whether an operator occasionally resets its offsets
 */
public record GroupTerms(
    String group,
    List<String> topics,
    String pattern,
    boolean atMostOnce,
    boolean fromEnd,
    boolean isReset) {
  public GroupTerms {
    topics = List.copyOf(topics);
  }

  /**
   * Draws what a group is like.
   *
   * @param prefix of all names of the workload
   */
  public static GroupTerms draw(SimRandom random, String prefix, int number, List<String> topics) {
    return new GroupTerms(
        prefix + "group-" + number,
        random.chance(0.5) ? List.of() : topics.subList(0, random.between(1, topics.size())),
        prefix + "topic-*",
        random.chance(0.25),
        random.chance(0.25),
        random.chance(0.3));
  }

  boolean reads(KnownTopic topic) {
    return topics.isEmpty() || topics.contains(topic.name());
  }

  Ownership.Terms forHistory() {
    return new Ownership.Terms(atMostOnce, !fromEnd);
  }

  ConsumeOpen.Builder open() {
    Position.Builder start =
        fromEnd
            ? Position.newBuilder().setLatest(Latest.getDefaultInstance())
            : Position.newBuilder().setEarliest(Earliest.getDefaultInstance());
    return ConsumeOpen.newBuilder()
        .setGroup(group)
        .addAllTopics(topics)
        .setTopicGlob(topics.isEmpty() ? pattern : "")
        .setInitialPosition(start)
        .setDelivery(
            atMostOnce
                ? DeliveryMode.DELIVERY_MODE_AT_MOST_ONCE
                : DeliveryMode.DELIVERY_MODE_AT_LEAST_ONCE)
        .setOnDataLoss(OnDataLoss.ON_DATA_LOSS_SKIP);
  }
}
