// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.RedriveGroups;
import dev.almadia.internal.v1.ExpireGroup;
import dev.almadia.internal.v1.GroupSource;
import org.jspecify.annotations.Nullable;

/**
 * The leader's decision about an idle group, which takes two entries. The first marks since when
 * the group is idle, and any use of the group removes that mark. The second deletes the group if it
 * still has that mark. So the idle time survives a failover, never begins before the last member
 * has left, and a commit or a join that overtakes the second entry wins.
 *
 * @param limitMs how long a group may be idle; 0 if groups do not expire
 * @param agingMs the time on which the brokers' clocks agree, milliseconds since 1970; 0 if that is
 *     unknown
 */
public record GroupExpiry(long limitMs, long agingMs) {
  public static final GroupExpiry OFF = new GroupExpiry(0, 0);

  /** A group that has just committed gets no mark, because its next commit would remove it. */
  static final long QUIET_MS = 2_000;

  /** Kafka's offsets.retention.check.interval.ms. */
  private static final long CHECK_MS_MAX = 600_000;

  private static final long CHECK_MS_MIN = 1_000;

  boolean isOn() {
    return limitMs > 0;
  }

  /** How often all groups are checked. */
  long checkIntervalMs() {
    return Math.max(CHECK_MS_MIN, Math.min(CHECK_MS_MAX, limitMs / 10));
  }

  /** The entry that the group needs now; null if there is none. */
  @Nullable ExpireGroup decide(ConsumerGroup group, MetadataImage image, long nowMs) {
    if (!isOn()
        || agingMs == 0
        || !group.mayExpire()
        || isNeededByTopic(group, image)
        || RedriveGroups.ownerOf(group.name(), image).isPresent()) {
      return null;
    }
    long sinceMs = group.idleSinceMs();
    boolean isDue =
        sinceMs == 0 ? nowMs - group.activeTimeMs() >= QUIET_MS : agingMs - sinceMs >= limitMs;
    return isDue ? ExpireGroup.newBuilder().setIdleSinceMs(sinceMs).build() : null;
  }

  /**
   * The group of a mirrored topic may be busy in the other cluster. A group that holds back a
   * topic's retention would start over, or skip the records that were kept for it.
   */
  private static boolean isNeededByTopic(ConsumerGroup group, MetadataImage image) {
    for (GroupSource source : group.offsets().samples()) {
      TopicImage topic = image.topic(source.getTopic());
      if (source.getTopicId() > image.revision()
          || (topic != null
              && (topic.isMirrored() || topic.config().getRetentionGroup().equals(group.name())))) {
        return true;
      }
    }
    return false;
  }
}
