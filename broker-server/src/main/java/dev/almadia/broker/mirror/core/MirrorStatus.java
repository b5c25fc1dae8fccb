// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror.core;

import com.google.common.math.LongMath;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.mirror.SourceRange;
import dev.almadia.codec.text.Quantities;
import dev.almadia.internal.v1.MirrorReport;
import dev.almadia.internal.v1.MirrorState;
import dev.almadia.v1.MirrorNote;
import dev.almadia.v1.MirrorPartition;
import dev.almadia.v1.MirrorTopic;
import dev.almadia.v1.MirrorTopicState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Tells people the state of a mirror's topics. */
public final class MirrorStatus {

  /** The most partitions of a topic that one note names. */
  public static final int PARTITIONS_NAMED_MAX = 100;

  private MirrorStatus() {}

  /** Joins the first items, and counts the others. */
  public static String listOf(Collection<String> items, int namedMax, String separator) {
    return items.stream().limit(namedMax).collect(Collectors.joining(separator))
        + (items.size() > namedMax ? separator + "and " + (items.size() - namedMax) + " more" : "");
  }

  public static long lagRecords(MirrorState state) {
    return Math.max(0, state.getSourceEndOffset() - state.getCopiedOffset());
  }

  /** How long a topic has been mirrored. It stands in for the lag until the first copy is whole. */
  public static long ageMs(TopicImage topic, long nowMs) {
    return Math.max(0, nowMs - Math.max(topic.createTimeMs(), topic.origin().getAdoptedMs()));
  }

  public static MirrorTopic skipped(String name, MirrorNote why) {
    return MirrorTopic.newBuilder()
        .setTopic(SafeText.of(name))
        .setState(MirrorTopicState.MIRROR_TOPIC_STATE_SKIPPED)
        .addNotes(why)
        .build();
  }

  /** Sums up the leaders' reports on a topic. */
  public static MirrorTopic.Builder of(TopicImage topic, MirrorReports reports, long nowMs) {
    var status =
        MirrorTopic.newBuilder()
            .setTopic(topic.name())
            .setPartitionCount(topic.partitions().size());
    Map<String, MirrorNote> notes = new LinkedHashMap<>();
    List<MirrorReport> reported = new ArrayList<>();
    boolean isWhole = true;
    for (int number = 0;
        number < topic.partitions().size() && topic.originOf(number).getRevision() > 0;
        number++) {
      MirrorReport report = reports.current(topic, number);
      for (MirrorNote note :
          report == null ? List.of(reports.whyMissing(topic, number)) : notesOf(report)) {
        notes.putIfAbsent(note.getCode(), ofPartition(number, note));
      }
      if (report == null) {
        isWhole = false;
      } else {
        reported.add(report);
        status.addPartitions(partitionOf(number, report.getState()));
      }
    }
    status
        .addAllNotes(notes.values())
        .setLagRecords(
            reported.stream()
                .mapToLong(report -> lagRecords(report.getState()))
                .reduce(0, LongMath::saturatedAdd));
    if (!topic.isMirrored()) {
      return status.setState(
          isWhole
              ? MirrorTopicState.MIRROR_TOPIC_STATE_PROMOTED
              : MirrorTopicState.MIRROR_TOPIC_STATE_PROMOTING);
    }
    if (isWhole && reported.stream().allMatch(MirrorReport::hasLagMs)) {
      status.setLagMs(reported.stream().mapToLong(MirrorReport::getLagMs).max().orElse(0));
    }
    if (notes.values().stream().anyMatch(MirrorCode::stops)) {
      return status.setState(MirrorTopicState.MIRROR_TOPIC_STATE_STOPPED);
    }
    return status.setState(
        nowMs < topic.origin().getPromotingUntilMs() - PromotionGate.GRACE_MS
            ? MirrorTopicState.MIRROR_TOPIC_STATE_PROMOTING
            : MirrorTopicState.MIRROR_TOPIC_STATE_FOLLOWING);
  }

  private static MirrorPartition partitionOf(int number, MirrorState state) {
    return MirrorPartition.newBuilder()
        .setPartition(number)
        .setCopiedOffset(state.getCopiedOffset())
        .setSourceEndOffset(state.getSourceEndOffset())
        .setWriteOffset(state.getWriteOffset())
        .setSeenMs(state.getSeenMs())
        .build();
  }

  public static MirrorNote ofPartition(int number, MirrorNote note) {
    return note.toBuilder().setMessage("partition " + number + ": " + note.getMessage()).build();
  }

  private static List<MirrorNote> notesOf(MirrorReport report) {
    List<MirrorNote> notes = new ArrayList<>();
    if (report.getState().getOn() && !report.getNote().getCode().isEmpty()) {
      notes.add(report.getNote());
    }
    notes.addAll(lossesOf(report));
    return notes;
  }

  static List<MirrorNote> lossesOf(MirrorReport report) {
    MirrorState state = report.getState();
    List<MirrorNote> notes = new ArrayList<>();
    if (state.getMissedOffsets() > 0) {
      notes.add(
          MirrorCode.RECORDS_MISSED.note(
              "the source removed "
                  + Quantities.count(state.getMissedOffsets(), "offset")
                  + " before the mirror got there"));
    }
    if (state.getMayLackTombstones()) {
      notes.add(
          MirrorCode.TOMBSTONES_AT_RISK.note(
              "it lagged by more than delete.retention.ms; run 'almadia mirrors verify', which finds keys that should be gone, or ends this note"));
    }
    if (report.getWasCompacted()) {
      notes.add(
          MirrorCode.WAS_COMPACTED.note(
              "it was compacted here, and the source's topic is not compacted; 'almadia mirrors verify' finds records that it lacks"));
    }
    return notes;
  }

  /** Counts the known offsets that a promotion has left behind; null if there are none. */
  static @Nullable MirrorNote cutOff(TopicImage topic, MirrorReports reports) {
    long offsets = of(topic, reports, 0).getLagRecords();
    return offsets == 0
        ? null
        : MirrorCode.RECORDS_NOT_COPIED.note(
            "it was promoted without the source's last " + Quantities.count(offsets, "offset"));
  }

  /**
   * Names the offsets that the source of a promoted topic has used since; null if it has used none.
   */
  public static @Nullable MirrorNote written(
      TopicImage topic,
      SourceTopic source,
      MirrorReports reports,
      Map<SourcePartition, SourceRange> ranges) {
    List<String> found = new ArrayList<>();
    for (SourcePartition partition : source.partitions()) {
      int number = partition.number();
      // A producer that was left behind may have created the topic again.
      boolean wasMirrored =
          SourceTopic.mismatch(topic, source) == null
              && number < topic.partitions().size()
              && topic.originOf(number).getRevision() > 0;
      MirrorReport report =
          wasMirrored ? reports.current(topic, number) : MirrorReport.getDefaultInstance();
      SourceRange range = ranges.get(partition);
      if (report != null && range != null) {
        long known =
            Math.max(
                report.getState().getCopiedOffset(),
                topic.origin().getForced() ? report.getState().getSourceEndOffset() : 0);
        if (range.end() > known) {
          found.add(known + ":" + range.end() + " of partition " + number);
        }
      }
    }
    return found.isEmpty()
        ? null
        : MirrorCode.SOURCE_WRITTEN.note(
            "the source has since taken the offsets " + listOf(found, PARTITIONS_NAMED_MAX, ", "));
  }
}
