// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror.core;

import com.google.common.collect.Maps;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.mirror.SourceRange;
import dev.almadia.internal.v1.MirrorReport;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.MirrorGap;
import dev.almadia.v1.MirrorGapKind;
import dev.almadia.v1.ProducerNote;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Notes of a source's producers. An importer continues after its note, so a note must not arrive
 * before its records. It does not name their topics, so it waits for all.
 *
 * @param topics those that the mirror selects
 * @param ranges their offsets, read after the notes
 */
public record SourceNotes(
    List<ProducerNote> notes, List<SourceTopic> topics, Map<SourcePartition, SourceRange> ranges) {
  private static final int NAMED_MAX = 5;

  /** Why the notes cannot be stored now; null if they can. */
  public @Nullable MirrorGap obstacle(
      Mirror mirror, List<TopicImage> copies, MirrorReports reports) {
    if (!mirror.getWhole()) {
      return leftOut("the mirror is not whole; run 'almadia mirrors alter --whole'");
    }
    if (!mirror.getTopicsList().contains("*")
        && !mirror.getTopicsList().stream().allMatch(pattern -> pattern.startsWith("!"))) {
      return leftOut("their records may be in other topics; let the mirror select '*'");
    }
    Map<String, TopicImage> byName = Maps.uniqueIndex(copies, TopicImage::name);
    MirrorGap behind = null;
    for (SourceTopic source : topics) {
      TopicImage copy = byName.get(source.name());
      String why = "topic '" + SafeText.of(source.name()) + "' may lack their records";
      if (copy != null && SourceTopic.mismatch(copy, source) == null) {
        if (source.partitions().stream()
            .allMatch(one -> isReached(one, reports.current(copy, one.number())))) {
          continue;
        }
        if (copy.isMirrored()) {
          behind = gap(MirrorGapKind.MIRROR_GAP_KIND_BEHIND, notes, why);
          continue;
        }
      }
      return leftOut(why + ", and is not mirrored; exclude it with the pattern '!TOPIC'");
    }
    return behind;
  }

  /** If an end is unknown, no copy reaches it. */
  public boolean hasAllEnds() {
    return topics.stream().allMatch(topic -> ranges.keySet().containsAll(topic.partitions()));
  }

  private boolean isReached(SourcePartition partition, @Nullable MirrorReport report) {
    SourceRange range = ranges.get(partition);
    return range != null
        && report != null
        && (report.getVerified() || !report.getState().getOn())
        && report.getState().getCopiedOffset() >= range.end();
  }

  private MirrorGap leftOut(String why) {
    return gap(MirrorGapKind.MIRROR_GAP_KIND_LEFT_OUT, notes, why);
  }

  public static MirrorGap gap(MirrorGapKind kind, List<ProducerNote> notes, String why) {
    String names =
        MirrorStatus.listOf(
            notes.stream().map(one -> SafeText.of(one.getProducerId())).toList(), NAMED_MAX, ", ");
    return MirrorCode.GROUPS_NOT_COPIED.gap(
        kind,
        "",
        "the commit metadata of producers "
            + (notes.isEmpty() ? "" : "(" + names + ") ")
            + "is not copied: "
            + why);
  }
}
