// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror.core;

import com.google.common.primitives.Longs;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.codec.text.ShellWords;
import dev.almadia.internal.v1.LaneName;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.MirrorReport;
import dev.almadia.internal.v1.QueueOrigin;
import dev.almadia.internal.v1.QueueStart;
import dev.almadia.internal.v1.StoredQueue;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.v1.MirrorGap;
import dev.almadia.v1.MirrorGapKind;
import dev.almadia.v1.MirrorGroup;
import dev.almadia.v1.MirrorGroupState;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.QueueInfo;
import dev.almadia.v1.QueuePartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Decides how one queue group follows its source in one round, and says what it then lacks. One
 * thread.
 *
 * <p>As after a restore, a queue starts anew at its oldest unfinished job. Its {@link QueueOrigin}
 * says whether it may still be moved.
 */
public final class QueuePlan {
  private static final MirrorGapKind BEHIND = MirrorGapKind.MIRROR_GAP_KIND_BEHIND;
  private static final MirrorGapKind LEFT_OUT = MirrorGapKind.MIRROR_GAP_KIND_LEFT_OUT;

  private final MetadataImage image;
  private final Map<String, TopicImage> topics;
  private final String name;
  private final SourceQueues source;

  /** 0 for a share group of Kafka, and for a group that does not exist. */
  private final long sourceRevision;

  private final StoredQueueGroup before;

  /** The topics that the group reads on the source. */
  private final Set<String> read = new TreeSet<>();

  private final List<MirrorGap> gaps = new ArrayList<>();
  private final MirrorGroup.Builder status;

  /**
   * What is known of this cluster's partitions.
   *
   * @param reports from before the source's answer, so that it covers all their records
   * @param earlier the same of the previous round
   * @param oldestOffsets of the lanes that have {@linkplain #hasEarlierWork earlier work}
   */
  public record Here(
      MirrorReports reports, MirrorReports earlier, Map<LaneName, Long> oldestOffsets) {}

  /**
   * Begins the plan.
   *
   * @param topics those that follow, and were the same on the source after it gave its answer
   */
  public QueuePlan(
      MetadataImage image, Map<String, TopicImage> topics, String name, SourceQueues source) {
    this.image = image;
    this.topics = topics;
    this.name = name;
    this.source = source;
    sourceRevision = Objects.requireNonNullElse(Longs.tryParse(source.group().getEtag()), 0L);
    before =
        image
            .queueGroups()
            .getOrDefault(name, StoredQueueGroup.newBuilder().setGroup(name).build());
    source.group().getQueuesList().stream()
        .map(QueueInfo::getTopic)
        .filter(topics::containsKey)
        .forEach(read::add);
    status = MirrorGroup.newBuilder().setGroup(name).setQueue(true).addAllTopics(read);
  }

  /** Returns the command that brings the group up to date, if it needs one. Call it once. */
  public Optional<MetadataCommand> follow(Here here) {
    raise(MirrorGroupState.MIRROR_GROUP_STATE_READY, "it continues at its oldest unfinished job");
    Map<String, StoredQueue> queues = new TreeMap<>();
    for (QueueImage old : QueueImage.of(image, before)) {
      if (!isRemoved(old)) {
        queues.put(old.topic().name(), old.queue());
      }
    }
    for (QueueInfo info : source.group().getQueuesList()) {
      TopicImage topic = topics.get(info.getTopic());
      if (topic != null && !isCurrent(topic)) {
        gap(BEHIND, topic.name(), "its topic has changed during the comparison");
      } else if (topic != null) {
        copyOf(info, topic, here).ifPresent(queue -> queues.put(topic.name(), queue));
      }
    }
    StoredQueueGroup.Builder next = before.toBuilder().clearQueues().addAllQueues(queues.values());
    next.setDeleted(queues.isEmpty() && before.getQueuesCount() > 0);
    if (!read.isEmpty() && !queues.isEmpty()) {
      configure(next);
    }
    return Optional.of(next.build())
        .filter(group -> !group.equals(before))
        .map(group -> MetadataCommand.newBuilder().setPutQueueGroup(group).build());
  }

  private boolean isCurrent(TopicImage topic) {
    TopicImage now = image.topic(topic.name());
    return now != null
        && now.topicId() == topic.topicId()
        && now.origin().getRevision() == topic.origin().getRevision();
  }

  /** Whoever clears the source after a promotion does not mean the queues here. */
  private boolean isRemoved(QueueImage old) {
    String topic = old.topic().name();
    if (!topics.containsKey(topic) || read.contains(topic)) {
      return false;
    }
    if (old.isAdopted()) {
      gap(
          LEFT_OUT,
          topic,
          "the source lacks it, so it may repeat jobs from before the adoption; move it with 'almadia queues seek', or delete it");
    }
    return old.isStandby()
        && (sourceRevision == 0 || sourceRevision > old.origin().getSourceRevision());
  }

  /** Empty if the queue stays as it is. */
  private Optional<StoredQueue> copyOf(QueueInfo info, TopicImage topic, Here here) {
    QueueImage old = QueueImage.find(image, name, topic.name());
    boolean runsThere = info.getWorkerCount() + info.getStats().getLeased() > 0;
    if (old != null && old.origin().getUsed()) {
      noteUsed(old, info, runsThere);
      return Optional.empty();
    }
    if (runsThere) {
      raise(
          MirrorGroupState.MIRROR_GROUP_STATE_WAITING,
          "the source has heard from its workers lately; stop them there");
    }
    QueueImage copy = old != null && old.isCopy() ? old : null;
    StoredQueue.Builder queue =
        copy != null ? copy.queue().toBuilder().clearStarts() : firstCopy(topic, old);
    Map<Integer, QueuePartition> partitions = new HashMap<>();
    info.getPartitionsList().forEach(one -> partitions.put(one.getPartition(), one));
    int unknown = 0;
    int behind = 0;
    boolean isRecent = true;
    boolean startsAtEnd = false;
    boolean isAhead = false;
    for (int number = 0; number < topic.partitions().size(); number++) {
      QueuePartition there = partitions.getOrDefault(number, QueuePartition.getDefaultInstance());
      QueueStart kept = copy == null ? QueueStart.getDefaultInstance() : copy.start(number);
      MirrorReport report = here.reports.current(topic, number);
      OptionalLong found = offsetOf(there, report, here.earlier.current(topic, number), kept);
      long copiedOffset = report == null ? 0 : report.getState().getCopiedOffset();
      long own =
          found.isPresent() ? Math.min(ownOffset(old, number, there, here), copiedOffset) : 0;
      long offset = Math.max(own, found.orElse(kept.getOffset()));
      isAhead |= own > Math.max(0, there.getOldestOffset());
      queue.addStarts(
          offset == kept.getOffset() ? kept : QueueStart.newBuilder().setOffset(offset).build());
      startsAtEnd |= there.getOldestOffset() == SourceQueues.LATEST && offset > 0;
      unknown += found.isEmpty() ? 1 : 0;
      if (topic.isMirrored() && report != null && offset == copiedOffset) {
        isRecent &= !lags(report);
        behind += offset < there.getOldestOffset() || lags(report) ? 1 : 0;
      }
    }
    noteOtherStart(topic, startsAtEnd && info.getWorkerCount() > 0, isAhead);
    if (unknown + behind > 0) {
      String why =
          unknown > 0
              ? "a partition does not answer or is not compared yet"
              : "the copied records have not reached its position";
      raise(MirrorGroupState.MIRROR_GROUP_STATE_WAITING, why);
      if (unknown > 0 || !isRecent) {
        gap(BEHIND, topic.name(), why);
      }
    }
    // Offset 0 skips nothing, but must not replace earlier progress or a start at the end.
    boolean needsAll =
        old != null
            || partitions.values().stream()
                .anyMatch(one -> one.getOldestOffset() == SourceQueues.LATEST);
    return copy == null && unknown > 0 && needsAll ? Optional.empty() : Optional.of(queue.build());
  }

  private void noteOtherStart(TopicImage topic, boolean maySkip, boolean isAhead) {
    if (maySkip) {
      gap(
          LEFT_OUT,
          topic.name(),
          "Kafka shows no position in a partition before the first acknowledgement, so if it began there before the mirror, it may skip the jobs that it holds; stop its workers there, or use 'almadia queues seek' here");
    }
    if (isAhead) {
      gap(
          LEFT_OUT,
          topic.name(),
          "it got further here before the adoption, and keeps that position until the source runs a job; to repeat jobs, use 'almadia queues seek' here");
    }
  }

  private void noteUsed(QueueImage old, QueueInfo info, boolean runsThere) {
    TopicImage topic = old.topic();
    raise(
        MirrorGroupState.MIRROR_GROUP_STATE_MOVED,
        "it has its own position in '" + topic.name() + "' here" + toFollowAgain());
    if (topic.isMirrored() && hasPassed(info, old.starts())) {
      gap(
          LEFT_OUT,
          topic.name(),
          "it has run here, so it is no longer mirrored, and jobs that the source has finished since may run twice"
              + toFollowAgain());
    } else if (topic.isMirrored() && runsThere) {
      gap(
          LEFT_OUT,
          topic.name(),
          "it has run here, and the source has heard from its workers lately; stop those, or jobs run twice");
    }
  }

  /**
   * The position that a partition keeps against a lower one of the source; 0 if it has none. After
   * a failover, the source may have only a stale copy of what the queue did here. The source's
   * position counts once it has delivered a job there, or its group has changed, as by a seek.
   */
  private long ownOffset(@Nullable QueueImage old, int number, QueuePartition there, Here here) {
    if (old == null
        || old.topic().origin().getAdoptedMs() == 0
        || sourceRevision == 0
        || there.getStats().getDeliveries() > 0) {
      return 0;
    }
    long start = old.start(number).getOffset();
    if (hasEarlierWork(old)) {
      return here.oldestOffsets.getOrDefault(old.lane(number), start);
    }
    return old.isCopy() && old.origin().getSourceRevision() == sourceRevision ? start : 0;
  }

  /** Whether the queue is still as the adoption of its topic has found it. */
  public static boolean hasEarlierWork(QueueImage queue) {
    return queue.isAdopted() && queue.queue().getId() < queue.topic().origin().getRevision();
  }

  private static boolean hasPassed(QueueInfo there, List<QueueStart> starts) {
    return there.getPartitionsList().stream()
        .filter(one -> one.getPartition() >= 0 && one.getPartition() < starts.size())
        .anyMatch(one -> one.getOldestOffset() > starts.get(one.getPartition()).getOffset());
  }

  private StoredQueue.Builder firstCopy(TopicImage topic, @Nullable QueueImage old) {
    return StoredQueue.newBuilder()
        .setTopic(topic.name())
        .setTopicId(topic.topicId())
        .setOrigin(
            QueueOrigin.newBuilder()
                .setMirrorId(topic.origin().getMirrorId())
                .setCopied(true)
                .setSourceRevision(sourceRevision)
                .setConfigured(old != null && old.origin().getConfigured()));
  }

  /**
   * Offsets behind the copy belong to other jobs after a promotion, so no position passes it.
   *
   * @param kept the start that the mirror has set before; without an id if it has set none
   */
  private OptionalLong offsetOf(
      QueuePartition there,
      @Nullable MirrorReport report,
      @Nullable MirrorReport earlier,
      QueueStart kept) {
    if (there.hasFailure()
        || report == null
        || (report.getState().getOn() && !report.getVerified())) {
      return OptionalLong.empty();
    }
    long copiedOffset = report.getState().getCopiedOffset();
    long offset = Math.max(0, there.getOldestOffset());
    if (there.getOldestOffset() == SourceQueues.LATEST) {
      if (kept.getId() == 0 && lags(report)) {
        return OptionalLong.empty();
      }
      // A group that the previous round did not see began after that round's end. The end is taken
      // once, because a start that moved on with it would pass new jobs.
      long end =
          earlier == null || lags(earlier) ? copiedOffset : earlier.getState().getCopiedOffset();
      offset = kept.getId() == 0 ? end : kept.getOffset();
    } else if (sourceRevision == 0 && there.hasStats()) {
      // Kafka's stored start lacks the last acknowledgement, which only its lag shows. Without a
      // lag, all is finished. That position holds while the lag is just the records after it.
      long finished = copiedOffset - there.getStats().getBacklog();
      offset =
          finished == copiedOffset || finished == kept.getOffset()
              ? Math.max(offset, finished)
              : offset;
    }
    return OptionalLong.of(Math.min(offset, copiedOffset));
  }

  private static boolean lags(MirrorReport report) {
    return report.getState().getOn() && !Completeness.isRecent(report);
  }

  private void configure(StoredQueueGroup.Builder next) {
    QueueConfig config = source.group().getConfig();
    long mirrorId = topics.values().iterator().next().origin().getMirrorId();
    List<QueueImage> queues = QueueImage.of(image, next.build());
    boolean isNew = before.getRevision() == 0;
    if (!isNew && queues.stream().noneMatch(queue -> queue.topic().isMirrored())) {
      return; // As with topics, the promotion makes the settings local.
    }
    if (!source.lacking().isEmpty()) {
      gaps(MirrorCode.SETTINGS_NOT_COPIED, LEFT_OUT, source.lacking());
    }
    if (!queues.stream()
        .allMatch(queue ->
            queue.isCopy()
                && !queue.origin().getConfigured()
                && queue.origin().getMirrorId() == mirrorId)) {
      if (!QueueImage.withDefaults(config).equals(QueueImage.withDefaults(before.getConfig()))) {
        gaps(
            MirrorCode.SETTINGS_NOT_COPIED,
            LEFT_OUT,
            "its settings differ, and stay because it was changed or used here, or has other topics"
                + toFollowAgain());
      }
    } else if (isNew || !source.hidesSettings()) {
      next.setConfig(config).setDeadLetterTopicId(targetId(config.getDeadLetterTopic(), mirrorId));
    }
  }

  /** A local topic that only has the name may have other readers, so it gets no dead letters. */
  private long targetId(String target, long mirrorId) {
    TopicImage topic = image.topic(target);
    if (topic != null
        && (topic.origin().getMirrorId() == mirrorId
            || topic.topicId() == before.getDeadLetterTopicId())) {
      return topic.topicId();
    }
    if (!target.isEmpty()) {
      gaps(
          MirrorCode.SETTINGS_NOT_COPIED,
          LEFT_OUT,
          "the mirror lacks its dead-letter topic '"
              + SafeText.of(target)
              + "', so dead jobs would wait; mirror that topic, or use 'almadia queues alter --dead-letter'");
    }
    return 0;
  }

  private String toFollowAgain() {
    return "; to copy it anew: almadia queues delete " + ShellWords.quote(name);
  }

  /** Notes that the group was not copied. Only a cause that passes holds a promotion back. */
  public void fail(boolean isPassing, String why) {
    gaps.clear();
    raise(
        isPassing
            ? MirrorGroupState.MIRROR_GROUP_STATE_WAITING
            : MirrorGroupState.MIRROR_GROUP_STATE_NOT_COPIED,
        why);
    if (read.isEmpty()) {
      before.getQueuesList().stream()
          .map(StoredQueue::getTopic)
          .filter(topics::containsKey)
          .forEach(status::addTopics);
    }
    gaps(MirrorCode.QUEUES_NOT_COPIED, isPassing ? BEHIND : LEFT_OUT, why);
  }

  /** The state with the highest number counts. */
  private void raise(MirrorGroupState state, String reason) {
    if (state.getNumber() > status.getStateValue()) {
      status.setState(state).setReason(reason);
    }
  }

  private void gaps(MirrorCode code, MirrorGapKind kind, String why) {
    for (String topic : status.getTopicsCount() == 0 ? List.of("") : status.getTopicsList()) {
      gap(code, kind, topic, why);
    }
  }

  private void gap(MirrorGapKind kind, String topic, String why) {
    gap(MirrorCode.QUEUES_NOT_COPIED, kind, topic, why);
  }

  private void gap(MirrorCode code, MirrorGapKind kind, String topic, String why) {
    gaps.add(
        code.gap(kind, topic, "queue group '" + SafeText.of(name) + "': " + why).toBuilder()
            .setGroup(name)
            .build());
  }

  /** Whether the group is known to read one of the topics. */
  public boolean hasTopics() {
    return status.getTopicsCount() > 0;
  }

  /** The sum of a round's plans. */
  public static Compared compared(Set<String> topics, List<QueuePlan> plans) {
    return new Compared(
        topics,
        plans.stream().flatMap(plan -> plan.gaps.stream()).toList(),
        plans.stream().filter(QueuePlan::hasTopics).map(plan -> plan.status.build()).toList());
  }
}
