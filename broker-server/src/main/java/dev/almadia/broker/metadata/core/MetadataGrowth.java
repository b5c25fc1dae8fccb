// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.broker.core.Caller;
import dev.almadia.broker.metadata.core.ImageDiff.Change;
import dev.almadia.internal.v1.StoredQueueGroup;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ObjLongConsumer;

/**
 * How much more each principal holds in one image than in another. Pure.
 *
 * <p>Settings count a fixed amount unless they are long, so a full cluster can still pause a queue
 * or lower a retention. Strings count twice, for wide characters or their copy in a checkpoint.
 *
 * @param bytes the estimated heap of topics, queue groups and mirrors
 */
public record MetadataGrowth(Map<String, Long> bytes, Map<String, Long> partitions) {
  /** What a topic with one partition and no labels counts at most. */
  public static final long PLAIN_TOPIC_BYTES = 1_500;

  private static final long TOPIC_BYTES = 350;
  private static final long PARTITION_BYTES = 320;
  private static final long LABEL_BYTES = 120;
  private static final long QUEUE_BYTES = 160;
  private static final long START_BYTES = 56;
  private static final int TOPIC_SETTINGS_BYTES = 128;
  private static final int GROUP_SETTINGS_BYTES = 300;

  /** A field that this version does not know is parsed into lists of objects. */
  private static final long UNKNOWN_FACTOR = 100;

  public static MetadataGrowth of(ImageDiff diff) {
    MetadataGrowth growth = new MetadataGrowth(new TreeMap<>(), new TreeMap<>());
    count(
        diff.topics(),
        (topic, sign) -> {
          growth.bytes.merge(topic.createdBy(), sign * bytesOf(topic), Long::sum);
          growth.partitions.merge(topic.createdBy(), sign * topic.partitions().size(), Long::sum);
        });
    count(
        diff.queueGroups(),
        (group, sign) -> growth.bytes.merge(group.getOwner(), sign * bytesOf(group), Long::sum));
    count(
        diff.mirrors(),
        (mirror, sign) ->
            growth.bytes.merge(
                Caller.NOBODY,
                sign
                    * (2L * mirror.getSerializedSize()
                        + START_BYTES * mirror.getPromotedTopicsCount()),
                Long::sum));
    return growth;
  }

  /** Reports removed values with -1, and added ones with 1. */
  private static <V> void count(List<Change<V>> changes, ObjLongConsumer<V> counter) {
    for (Change<V> change : changes) {
      if (change.before() != null) {
        counter.accept(change.before(), -1);
      }
      if (change.after() != null) {
        counter.accept(change.after(), 1);
      }
    }
  }

  private static long bytesOf(TopicImage topic) {
    return TOPIC_BYTES
        + 2L
            * (topic.name().length()
                + Math.max(
                    TOPIC_SETTINGS_BYTES,
                    topic.createdBy().length() + topic.config().getSerializedSize()))
        + PARTITION_BYTES * topic.partitions().size()
        + topic.labels().entrySet().stream()
            .mapToLong(
                label -> LABEL_BYTES + 2L * (label.getKey().length() + label.getValue().length()))
            .sum();
  }

  private static long bytesOf(StoredQueueGroup group) {
    int settingsBytes =
        group.getOwner().length()
            + group.getConfig().getDeadLetterTopic().length()
            + group.getDeadLetterWriter().getSerializedSize();
    return 2L * (group.getGroup().length() + Math.max(GROUP_SETTINGS_BYTES, 2 * settingsBytes))
        + UNKNOWN_FACTOR * group.getConfig().getUnknownFields().getSerializedSize()
        + group.getQueuesList().stream()
            .mapToLong(queue ->
                QUEUE_BYTES + 2L * queue.getTopic().length() + START_BYTES * queue.getStartsCount())
            .sum();
  }

  public long allBytes() {
    return bytes.values().stream().mapToLong(Long::longValue).sum();
  }

  public long allPartitions() {
    return partitions.values().stream().mapToLong(Long::longValue).sum();
  }
}
