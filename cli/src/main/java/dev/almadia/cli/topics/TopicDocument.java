// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import com.google.common.collect.Maps;
import com.google.gson.JsonObject;
import dev.almadia.v1.Topic;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The file format that {@code topics export} writes and {@code apply} reads. */
public final class TopicDocument {
  public static final String TOPICS = "topics";
  public static final String PARTITIONS = "partitions";
  public static final String REPLICATION_FACTOR = "replication-factor";
  public static final String CONFIG = "config";
  public static final String LABELS = "labels";

  /** A restore sets this label until it ends. It is a state, so a document does not have it. */
  private static final String AWAITS_OFFSETS = "almadia.awaits-offsets";

  private TopicDocument() {}

  /** Whether a topic with these labels is selected for an export or for pruning. */
  public static boolean hasAll(Map<String, String> labels, Map<String, String> selector) {
    return labels.entrySet().containsAll(selector.entrySet());
  }

  static JsonObject of(List<Topic> topics) {
    JsonObject byName = new JsonObject();
    topics.forEach(topic -> byName.add(topic.getTopic(), of(topic)));
    JsonObject document = new JsonObject();
    document.add(TOPICS, byName);
    return document;
  }

  /** The replication factor for people, with the goal that the topic waits for. */
  public static String replicationOf(Topic topic) {
    int goal = topic.getReplicationGoal();
    return topic.getReplicationFactor() + (goal == 0 ? "" : " (goal: " + goal + ")");
  }

  /** The settings that a copy of a topic gets. */
  static Map<String, String> settingsOf(Topic topic) {
    Map<String, String> config = new LinkedHashMap<>();
    for (String key : TopicConfigs.exported(topic).keySet()) {
      config.put(key, TopicConfigs.value(topic.getConfig(), key));
    }
    if (topic.getConfig().getRetentionGroup().equals(TopicConfigs.NONE)) {
      // A group of that name can be set only through the API. In a file the word would unset it.
      config.remove(TopicConfigs.RETENTION_GROUP);
    }
    for (String key : TopicConfigs.SUBJECTS) {
      if (TopicConfigs.value(topic.getConfig(), key).equals(TopicConfigs.DEFAULT)) {
        config.remove(key); // The same holds for a subject of that name.
      }
    }
    return config;
  }

  /** The labels that a copy of a topic gets. */
  static Map<String, String> labelsOf(Topic topic) {
    return new TreeMap<>(Maps.filterKeys(topic.getLabelsMap(), key -> !key.equals(AWAITS_OFFSETS)));
  }

  private static JsonObject of(Topic topic) {
    JsonObject config = new JsonObject();
    settingsOf(topic).forEach(config::addProperty);
    JsonObject json = new JsonObject();
    json.addProperty(PARTITIONS, topic.getPartitions());
    if (topic.getReplicationGoal() == 0) {
      // A file would turn a factor that is too low into the choice of each copy.
      json.addProperty(REPLICATION_FACTOR, topic.getReplicationFactor());
    }
    json.add(CONFIG, config);
    JsonObject labels = new JsonObject();
    labelsOf(topic).forEach(labels::addProperty);
    if (!labels.isEmpty()) {
      json.add(LABELS, labels);
    }
    return json;
  }
}
