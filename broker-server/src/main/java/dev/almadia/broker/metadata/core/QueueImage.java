// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.internal.v1.LaneName;
import dev.almadia.internal.v1.QueueOrigin;
import dev.almadia.internal.v1.QueueStart;
import dev.almadia.internal.v1.StoredMirror;
import dev.almadia.internal.v1.StoredQueue;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.v1.QueueConfig;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** One queue group on one topic, at one revision of the metadata. */
public record QueueImage(StoredQueueGroup group, StoredQueue queue, TopicImage topic) {
  /**
   * The highest sum of max_open on a topic. It keeps a partition's checkpoint at a few megabytes.
   */
  public static final int OPEN_MAX = 100_000;

  public static final int GROUPS_MAX = 10_000;
  public static final int TOPIC_QUEUES_MAX = 64;

  private static final int LEASE_MS = 30_000;

  /** With the default back-off, the last of them comes more than 18 minutes after the first. */
  private static final int DELIVERIES = 12;

  private static final int BACKOFF_MIN_MS = 1_000;
  private static final int BACKOFF_MAX_MS = 300_000;
  private static final int OPEN = 10_000;

  public static @Nullable QueueImage find(MetadataImage image, String groupName, String topicName) {
    StoredQueueGroup group = image.queueGroups().get(groupName);
    StoredQueue queue = group == null ? null : queueOf(group, topicName);
    TopicImage topic = image.topic(topicName);
    return group == null || queue == null || topic == null
        ? null
        : new QueueImage(group, queue, topic);
  }

  /** The group's queue on the topic of this partition. */
  public static @Nullable QueueImage find(MetadataImage image, String group, long raftGroupId) {
    MetadataImage.PartitionOfTopic placed = image.partitionOf(raftGroupId);
    return placed == null ? null : find(image, group, placed.topic().name());
  }

  /** The queues of a group of this image. */
  public static List<QueueImage> of(MetadataImage image, StoredQueueGroup group) {
    return group.getQueuesList().stream()
        .map(queue ->
            new QueueImage(group, queue, Objects.requireNonNull(image.topic(queue.getTopic()))))
        .toList();
  }

  public static @Nullable StoredQueue queueOf(StoredQueueGroup group, String topic) {
    for (StoredQueue queue : group.getQueuesList()) {
      if (queue.getTopic().equals(topic)) {
        return queue;
      }
    }
    return null;
  }

  /**
   * Stored groups lack their defaults, so a changed default reaches existing groups. The replay of
   * the metadata depends on that of max_open, which must never change.
   */
  public static QueueConfig withDefaults(QueueConfig given) {
    return QueueConfig.newBuilder()
        .setLeaseMs(LEASE_MS)
        .setMaxDeliveries(given.getDeadLetterTopic().isEmpty() ? 0 : DELIVERIES)
        .setBackoffMinMs(
            given.hasBackoffMaxMs()
                ? Math.min(BACKOFF_MIN_MS, given.getBackoffMaxMs())
                : BACKOFF_MIN_MS)
        .setBackoffMaxMs(Math.max(BACKOFF_MAX_MS, given.getBackoffMinMs()))
        .setDeadLetterTopic("")
        .setKeyOrder(false)
        .setScheduled(false)
        .setMaxOpen(OPEN)
        .setPaused(false)
        .setFollowsSubscriptions(false)
        .mergeFrom(given)
        .build();
  }

  /**
   * Whether a group keeps the jobs that have used their attempts. A share group has Kafka's limit
   * of attempts without anybody's choice, so that limit must not discard a job.
   */
  public static boolean keepsDead(QueueConfig config) {
    return config.getFollowsSubscriptions() && config.getDeadLetterTopic().isEmpty();
  }

  public String name() {
    return group.getGroup();
  }

  public QueueConfig config() {
    return withDefaults(group.getConfig());
  }

  /** The queue's id and first offset in a partition. An added partition starts at 0. */
  public QueueStart start(int partition) {
    return partition < queue.getStartsCount()
        ? queue.getStarts(partition)
        : QueueStart.newBuilder().setId(queue.getId()).build();
  }

  /**
   * The offset that a catalog has for a partition. It is the queue's start if the catalog lacks the
   * group, or is from before a reset.
   */
  public long savedOffset(@Nullable StoredQueueGroup saved, int partition) {
    StoredQueue known = saved == null ? null : queueOf(saved, topic.name());
    QueueStart start = start(partition);
    return known != null
            && partition < known.getStartsCount()
            && known.getStarts(partition).getId() == start.getId()
        ? known.getStarts(partition).getOffset()
        : start.getOffset();
  }

  /** The starts in all partitions, by number. */
  public List<QueueStart> starts() {
    return IntStream.range(0, topic.partitions().size()).mapToObj(this::start).toList();
  }

  /** What has happened to the queue under its topic's present mirror. */
  public QueueOrigin origin() {
    long mirrorId = topic.origin().getMirrorId();
    return queue.getOrigin().getMirrorId() == mirrorId
        ? queue.getOrigin()
        : QueueOrigin.newBuilder().setMirrorId(mirrorId).build();
  }

  /** Whether it has only what a mirror gave it. Such a queue has no open records. */
  public boolean isCopy() {
    return origin().getCopied() && !origin().getUsed();
  }

  /** Whether its jobs are still the business of a mirror's source. */
  public boolean isStandby() {
    return topic.isMirrored() && isCopy();
  }

  /** Whether it has been neither copied nor used since its topic was adopted or copied anew. */
  public boolean isAdopted() {
    return topic.isMirrored()
        && topic.origin().getAdoptedMs() > 0
        && !origin().getCopied()
        && !origin().getUsed();
  }

  /** Whether a mirror may move it. Nothing is leased until it is claimed. */
  public boolean isUnclaimed(MetadataImage image) {
    StoredMirror stored = image.mirrors().get(topic.origin().getMirror());
    return stored != null
        && stored.getMirror().getWhole()
        && stored.getMirror().getMirrorId() == topic.origin().getMirrorId()
        && !origin().getUsed();
  }

  /** The queue, marked so that its mirror leaves it alone. */
  public StoredQueue claimed() {
    return queue.toBuilder().setOrigin(origin().toBuilder().setUsed(true)).build();
  }

  /** The group with a new state of this queue. */
  public StoredQueueGroup.Builder groupWith(StoredQueue next) {
    return group.toBuilder().setQueues(group.getQueuesList().indexOf(queue), next);
  }

  public LaneName lane(int partition) {
    return LaneName.newBuilder()
        .setGroup(name())
        .setRaftGroupId(topic.partitions().get(partition).raftGroupId())
        .setRevision(group.getRevision())
        .build();
  }
}
