// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.tier;

import dev.almadia.broker.partition.core.retention.RetentionLimits;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.TieringRules.Manifest;
import dev.almadia.internal.v1.Segment;
import dev.almadia.v1.RestoreGap;
import dev.almadia.v1.RestoredTopic;
import dev.almadia.v1.StoreHistory;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * What the store has of one partition in one history.
 *
 * @param manifest without a key if it has none, or if its list was rebuilt
 * @param isRebuilt whether its list was rebuilt, because no intact manifest has it
 * @param lost the names of its segments whose objects are missing or have a wrong size
 * @param gaps without the partition's number
 */
public record SavedPartition(
    Manifest manifest,
    boolean isRebuilt,
    Set<String> lost,
    List<RestoreGap> gaps,
    List<StoreHistory> histories,
    Set<RestoreWarning> warnings) {

  /** A report names this many gaps of a partition, and then one range with all others. */
  private static final int GAPS_MAX = 20;

  /** A range that is known to be lacking. */
  public static RestoreGap gap(long fromOffset, long toOffset, String why) {
    return RestoreGap.newBuilder()
        .setFromOffset(fromOffset)
        .setToOffset(toOffset)
        .setMessage("lacks offsets " + fromOffset + " to " + (toOffset - 1) + ": " + why)
        .build();
  }

  /** Something may be wrong from an offset on. */
  static RestoreGap doubt(long fromOffset, String message) {
    return RestoreGap.newBuilder().setFromOffset(fromOffset).setMessage(message).build();
  }

  SavedPartition withDoubt(String message) {
    return new SavedPartition(
        manifest,
        isRebuilt,
        lost,
        Stream.concat(gaps.stream(), Stream.of(doubt(0, message))).toList(),
        histories,
        warnings);
  }

  /** What a restore brings back, and what the new topic's retention removes of it. */
  public RestoredTopic report(int partition, RetentionLimits limits, long nowMs) {
    RestoredTopic.Builder report = RestoredTopic.newBuilder().addAllHistories(histories);
    SegmentList list = manifest.list().uploadedPart();
    Set<String> expiredBy = new TreeSet<>();
    for (int number = 0; number < list.segments().size(); number++) {
      Segment segment = list.segments().get(number);
      if (lost.contains(segment.getName())) {
        continue;
      }
      long trimmed = Math.max(0, list.state().getStartOffset() - segment.getFirstOffset());
      long records = Math.max(0, segment.getRecords() - trimmed);
      long expired = 0;
      for (Map.Entry<String, Double> share :
          expiredShares(list, number, limits, nowMs).entrySet()) {
        long count = Math.round(share.getValue() * segment.getRecords()) - trimmed;
        if (count > 0) {
          expiredBy.add(share.getKey());
          expired = Math.max(expired, count);
        }
      }
      report
          .setRecords(report.getRecords() + records)
          .setBytes(report.getBytes() + segment.getBytes())
          .setNewestAppendMs(Math.max(report.getNewestAppendMs(), segment.getLastAppendMs()))
          .setExpiredRecords(report.getExpiredRecords() + expired);
    }
    if (isRebuilt) {
      report.addRebuiltPartitions(partition);
    }
    if (!gaps.isEmpty()) {
      report.addIncompletePartitions(partition).addAllGaps(shortened(partition, gaps));
    }
    return report.addAllExpiredBy(expiredBy).build();
  }

  /** The part of a segment that lies beyond each limit, if its records are spread evenly. */
  private static Map<String, Double> expiredShares(
      SegmentList list, int number, RetentionLimits limits, long nowMs) {
    Segment segment = list.segments().get(number);
    long endBytes = list.state().getEndBytes();
    return Map.of(
        "retention.time",
        Math.min(
            share(segment.getFirstAppendMs(), segment.getLastAppendMs(), nowMs, limits.timeMs()),
            share(segment.getFirstOffset(), segment.getEndOffset(), limits.sparedOffset(), 0)),
        "retention.bytes",
        share(list.startBytes(number), list.startBytes(number + 1), endBytes, limits.bytes()),
        "retention.records",
        share(
            segment.getFirstOffset(), segment.getEndOffset(), list.endOffset(), limits.records()));
  }

  /** The share of a range that lies at least {@code limit} before the end. */
  private static double share(long from, long to, long end, long limit) {
    if (end - to >= limit) {
      return 1;
    }
    return end - from <= limit ? 0 : (double) (end - from - limit) / (to - from);
  }

  /** The gaps of a partition as a report has them. */
  public static List<RestoreGap> shortened(int partition, List<RestoreGap> gaps) {
    List<RestoreGap> ranges =
        gaps.stream()
            .filter(gap -> gap.getToOffset() > 0)
            .sorted(Comparator.comparingLong(RestoreGap::getFromOffset))
            .toList();
    List<RestoreGap> named = new ArrayList<>(ranges.subList(0, Math.min(GAPS_MAX, ranges.size())));
    if (ranges.size() > GAPS_MAX) {
      long from = ranges.get(GAPS_MAX).getFromOffset();
      long to = ranges.get(ranges.size() - 1).getToOffset();
      named.add(
          RestoreGap.newBuilder()
              .setFromOffset(from)
              .setToOffset(to)
              .setMessage(
                  "lacks more between offsets "
                      + from
                      + " and "
                      + (to - 1)
                      + " (further ranges: "
                      + (ranges.size() - GAPS_MAX)
                      + ")")
              .build());
    }
    gaps.stream().filter(gap -> gap.getToOffset() == 0).forEach(named::add);
    return named.stream().map(gap -> gap.toBuilder().setPartition(partition).build()).toList();
  }
}
