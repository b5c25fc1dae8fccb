// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror.core;

import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.TopicConfig;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Names the retention settings that mean something else after a promotion. */
public final class KeptCopies {
  private static final int TOPICS_NAMED_MAX = 10;
  private static final String COUNTS_OWN =
      " counts only new writes, so the copied records stay until those fill it"
          + " ('almadia topics trim' frees their space sooner)";

  private KeptCopies() {}

  public static List<String> warnings(Mirror mirror, List<TopicImage> topics) {
    return Stream.of(
            warning(
                topics, config -> config.getRetentionBytes() > 0, "retention.bytes" + COUNTS_OWN),
            warning(
                topics,
                config -> config.getRetentionRecords() > 0,
                "retention.records" + COUNTS_OWN),
            warning(
                topics,
                config -> config.getRetentionGroupMaxBytes() > 0,
                "retention.group.max.bytes" + COUNTS_OWN),
            warning(
                topics,
                config -> !mirror.getWhole() && config.getRetentionGroup().isEmpty(),
                "this mirror does not copy retention.group; if the source has it, set it here now"))
        .flatMap(List::stream)
        .toList();
  }

  private static List<String> warning(
      List<TopicImage> topics, Predicate<TopicConfig> applies, String text) {
    List<String> names =
        topics.stream()
            .filter(topic -> applies.test(topic.config()))
            .map(TopicImage::name)
            .toList();
    return names.isEmpty()
        ? List.of()
        : List.of(MirrorStatus.listOf(names, TOPICS_NAMED_MAX, ", ") + ": " + text);
  }
}
