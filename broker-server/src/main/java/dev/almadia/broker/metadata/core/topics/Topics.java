// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import com.google.protobuf.Timestamp;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.v1.SettingSources;
import dev.almadia.v1.Topic;

/** Converts topics to their API form. */
public final class Topics {
  private static final long MS_PER_SECOND = 1000;
  private static final int NANOS_PER_MS = 1_000_000;

  private Topics() {}

  public static Topic toProto(TopicImage image) {
    SettingSources sources = image.sources();
    return (sources == null ? Topic.newBuilder() : Topic.newBuilder().setSources(sources))
        .setTopic(image.name())
        .setPartitions(image.partitions().size())
        .setReplicationFactor(image.replicationFactor())
        .setReplicationGoal(image.replicationGoal())
        .setConfig(image.config())
        .putAllLabels(image.labels())
        .setTopicId(image.topicId())
        .setEtag(etag(image))
        .setCreateTime(timestamp(image.createTimeMs()))
        .build();
  }

  /** Changes with each update, and differs from that of any other topic. */
  public static String etag(TopicImage image) {
    return String.valueOf(image.revision());
  }

  /** A time in milliseconds since 1970, up to the year 9999. */
  public static Timestamp timestamp(long timeMs) {
    return Timestamp.newBuilder()
        .setSeconds(Math.floorDiv(timeMs, MS_PER_SECOND))
        .setNanos((int) Math.floorMod(timeMs, MS_PER_SECOND) * NANOS_PER_MS)
        .build();
  }
}
