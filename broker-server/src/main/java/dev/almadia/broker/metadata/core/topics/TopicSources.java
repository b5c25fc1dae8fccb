// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.v1.SettingSources;
import dev.almadia.v1.Topic;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Says where the values of a topic came from: from itself, from the cluster, or built in. */
public final class TopicSources {
  /** The names of the two numbers that have a source besides the settings. */
  static final List<String> COUNTS = List.of(TopicImage.PARTITIONS, TopicImage.REPLICATION_FACTOR);

  private TopicSources() {}

  /**
   * The complete sources of a topic. A setting that is neither taken nor built in is the topic's
   * own, so this also serves topics that have recorded nothing.
   */
  public static SettingSources of(Topic topic) {
    Set<String> own = new TreeSet<>(topic.hasSources() ? topic.getSources().getOwnList() : COUNTS);
    Set<String> cluster = new TreeSet<>(topic.getSources().getClusterList());
    cluster.removeIf(name -> isLabel(name) && !topic.containsLabels(name));
    for (TopicSetting setting : TopicSetting.values()) {
      if (!setting.isBuiltIn(topic.getConfig())) {
        own.add(setting.key());
      }
    }
    own.removeAll(cluster);
    return SettingSources.newBuilder().addAllOwn(own).addAllCluster(cluster).build();
  }

  /** Whether a user has chosen the setting's value, for the topic or as the cluster's default. */
  static boolean isChosen(TopicSetting setting, TopicImage topic) {
    SettingSources sources = topic.sources();
    return sources == null
        ? !setting.isBuiltIn(topic.config())
        : sources.getOwnList().contains(setting.key())
            || sources.getClusterList().contains(setting.key());
  }

  /** A topic as GetTopic shows it, which is with sources even if it has recorded none. */
  public static Topic described(TopicImage image) {
    Topic topic = Topics.toProto(image);
    return topic.hasSources() ? topic : topic.toBuilder().setSources(of(topic)).build();
  }

  /** The sources that still hold after a change, which are those of the unchanged values. */
  public static SettingSources kept(Topic before, Topic after) {
    SettingSources old = of(before);
    return SettingSources.newBuilder()
        .addAllOwn(
            old.getOwnList().stream()
                .filter(name -> COUNTS.contains(name) || isSame(name, before, after))
                .toList())
        .addAllCluster(
            old.getClusterList().stream().filter(name -> isSame(name, before, after)).toList())
        .build();
  }

  /** The sources after a request has chosen a value. */
  public static SettingSources withOwn(SettingSources sources, String name) {
    return SettingSources.newBuilder()
        .addAllOwn(
            Stream.concat(sources.getOwnList().stream(), Stream.of(name)).distinct().toList())
        .addAllCluster(sources.getClusterList().stream().filter(one -> !one.equals(name)).toList())
        .build();
  }

  private static boolean isSame(String name, Topic one, Topic other) {
    return switch (name) {
      case TopicImage.PARTITIONS -> one.getPartitions() == other.getPartitions();
      case TopicImage.REPLICATION_FACTOR ->
          one.getReplicationFactor() == other.getReplicationFactor();
      default ->
          TopicSetting.of(name)
              .map(setting -> setting.isSame(one.getConfig(), other.getConfig()))
              .orElse(Objects.equals(one.getLabelsMap().get(name), other.getLabelsMap().get(name)));
    };
  }

  static boolean isLabel(String name) {
    return name.startsWith(TopicLabels.KAFKA_PREFIX);
  }

  /** Checks the sources that a request asks for. */
  public static Decision<Ok> check(SettingSources asked) {
    Set<String> own = Set.copyOf(asked.getOwnList());
    return Stream.concat(
            Stream.concat(own.stream(), asked.getClusterList().stream())
                .filter(name -> !COUNTS.contains(name) && !isLabel(name))
                .filter(name -> TopicSetting.of(name).isEmpty()),
            asked.getClusterList().stream().filter(own::contains))
        .min(String::compareTo)
        .<Decision<Ok>>map(name ->
            Decision.refuse(
                Errors.invalid(
                    "sources",
                    name,
                    "must be partitions, replication-factor, the key of a setting or a label"
                        + " kafka.NAME, and in only one of the lists")))
        .orElse(Decision.ok());
  }
}
