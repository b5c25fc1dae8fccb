// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload;

import dev.almadia.simulation.kernel.SimRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Topics that the clients know of. */
public final class TopicRegistry {
  private final List<KnownTopic> topics = new ArrayList<>();
  private final SortedMap<String, Long> firstIdByName = new TreeMap<>();

  public void add(KnownTopic topic) {
    topics.add(topic);
    firstIdByName.putIfAbsent(topic.name(), topic.topicId());
  }

  /** Whether an earlier topic had its name. A broker with old metadata may still mean that one. */
  public boolean isRecreated(KnownTopic topic) {
    return firstIdByName.getOrDefault(topic.name(), topic.topicId()) != topic.topicId();
  }

  public void remove(KnownTopic topic) {
    topics.remove(topic);
  }

  /** All that nobody wants to delete. */
  public List<KnownTopic> open() {
    return topics.stream().filter(KnownTopic::isOpen).toList();
  }

  /** The id of a topic that is known, 0 if it is not. */
  long idOf(String name) {
    return topics.stream()
        .filter(topic -> topic.name().equals(name))
        .mapToLong(KnownTopic::topicId)
        .findFirst()
        .orElse(0);
  }

  /** One of them, null if there is none. */
  public @Nullable KnownTopic pick(SimRandom random) {
    List<KnownTopic> open = open();
    return open.isEmpty() ? null : random.pick(open);
  }
}
