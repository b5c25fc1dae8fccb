// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.Outcome;
import dev.almadia.client.Stretch;
import dev.almadia.v1.Position;
import dev.almadia.v1.ResolvedOffset;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Turns a range into the offsets of each partition, by asking the cluster. One range. */
public final class RangeResolver {
  private final Admin admin;
  private final String topic;
  private final List<Integer> partitions;
  private final Set<Integer> behind = new HashSet<>();
  private boolean hasRecords;

  /**
   * A lookup in a topic.
   *
   * @param partitions those that are wanted; empty for all
   */
  RangeResolver(Admin admin, String topic, List<Integer> partitions) {
    this.admin = admin;
    this.topic = topic;
    this.partitions = List.copyOf(partitions);
  }

  /** Partitions that have records from the start of the range on. */
  Set<Integer> behind() {
    return behind;
  }

  /** Whether the topic has any records. */
  boolean hasRecords() {
    return hasRecords;
  }

  /** Ends the command if a partition could not be asked. */
  public static void check(ResolvedOffset resolved) {
    if (resolved.hasFailure()) {
      throw AlmadiaException.ofPart(
          resolved.getFailure(), Outcome.NOT_APPLIED, "ResolveOffsets", "");
    }
  }

  /**
   * Returns the range to read in each partition.
   *
   * @param skipsLost whether a start below the first record that is kept is no error
   * @param latenessMax longest time after which records come; null if that is not known
   */
  List<Stretch> stretches(OffsetRange range, boolean skipsLost, @Nullable Duration latenessMax) {
    OffsetRange.Point to = range.to();
    Map<Integer, Long> ends = to == null ? Map.of() : ends(to, latenessMax);
    List<Stretch> stretches = new ArrayList<>();
    OffsetRange.Point from = range.from();
    boolean isPlain = from.position().hasOffset();
    // A plain offset needs no resolving; the partitions' bounds come with any position.
    Position asked = isPlain ? OffsetRange.start().position() : from.position();
    for (ResolvedOffset start : resolve(asked)) {
      long highWatermark = start.getHighWatermark();
      long first = isPlain ? from.position().getOffset() : start.getOffset();
      if (from.shift() > 0) {
        first = Math.min(first + from.shift(), highWatermark);
      }
      hasRecords |= highWatermark > start.getLogStartOffset();
      if (first < highWatermark) {
        behind.add(start.getPartition());
      }
      boolean isLost = first < start.getLogStartOffset() && !skipsLost;
      boolean isOutside = first > highWatermark || isLost;
      long end = ends.getOrDefault(start.getPartition(), Stretch.NO_END);
      // Outside of what is kept the server has to say so, however short the stretch.
      stretches.add(
          new Stretch(
              start.getPartition(), first, isOutside ? Stretch.NO_END : Math.max(first, end)));
    }
    return stretches;
  }

  private List<ResolvedOffset> resolve(Position position) {
    List<ResolvedOffset> resolved = admin.resolveOffsets(topic, partitions, position);
    resolved.forEach(RangeResolver::check);
    return resolved;
  }

  /** Where to stop, at most at what is the end now: beyond it a stretch would wait for records. */
  private Map<Integer, Long> ends(OffsetRange.Point to, @Nullable Duration latenessMax) {
    Position wanted = to.position();
    boolean isPlain = wanted.hasOffset();
    Position asked = isPlain ? OffsetRange.end().position() : wanted;
    if (wanted.hasTimestampMs()) {
      // Records are not in the order of their times: behind the first later one earlier ones may
      // follow, in the extreme at the very end. All are read, and those of other times left out.
      asked =
          latenessMax == null
              ? OffsetRange.end().position()
              : Position.newBuilder()
                  .setTimestampMs(wanted.getTimestampMs() + latenessMax.toMillis())
                  .build();
    }
    Map<Integer, Long> ends = new HashMap<>();
    for (ResolvedOffset end : resolve(asked)) {
      long offset = isPlain ? wanted.getOffset() : end.getOffset() + to.shift();
      ends.put(end.getPartition(), Math.min(offset, end.getHighWatermark()));
    }
    return ends;
  }
}
