// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.Outcome;
import dev.almadia.client.ReadRecord;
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
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Turns a range into the offsets of each partition, by asking the cluster. One range. */
public final class RangeResolver {
  private final Admin admin;
  private final BrokerScan scan;
  private final String topic;
  private final List<Integer> partitions;
  private final Set<Integer> behind = new HashSet<>();
  private final Map<Integer, Long> awaitedOffsets = new HashMap<>();
  private boolean hasRecords;
  private boolean isHeldBack;

  /**
   * A lookup in a topic.
   *
   * @param partitions those that are wanted; empty for all
   */
  RangeResolver(Admin admin, BrokerScan scan, String topic, List<Integer> partitions) {
    this.scan = scan;
    this.admin = admin;
    this.topic = topic;
    this.partitions = List.copyOf(partitions);
  }

  /** Partitions that have records from the start of the range on. */
  Set<Integer> behind() {
    return behind;
  }

  /** Whether a record lies before the range, because its partition had not reached it yet. */
  boolean isEarly(ReadRecord record) {
    return record.offset() < awaitedOffsets.getOrDefault(record.partition(), 0L);
  }

  /** Whether the topic has any records. */
  boolean hasRecords() {
    return hasRecords;
  }

  /** Whether the range ends early, because a Kafka transaction is open. */
  boolean isHeldBack() {
    return isHeldBack;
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
    OffsetRange.Point from = range.from();
    OffsetRange.Point to = range.to();
    // Both ends count from the same bounds, whatever is written meanwhile.
    List<ResolvedOffset> bounds =
        resolve(from.position().hasTimestampMs() ? from.position() : OffsetRange.end().position());
    Map<Integer, Long> starts =
        from.position().hasTimestampMs()
            ? byPartition(bounds, ResolvedOffset::getOffset)
            : offsetsOf(from, bounds);
    Map<Integer, Long> ends = to == null ? Map.of() : ends(to, bounds, latenessMax);
    boolean isReached =
        bounds.stream().anyMatch(one -> from.position().getOffset() <= one.getHighWatermark());
    List<Stretch> stretches = new ArrayList<>();
    for (ResolvedOffset one : bounds) {
      int partition = one.getPartition();
      long highWatermark = one.getHighWatermark();
      long first = starts.getOrDefault(partition, highWatermark);
      hasRecords |= highWatermark > one.getLogStartOffset();
      if (first < highWatermark) {
        behind.add(partition);
      } else if (first > highWatermark && isReached) {
        awaitedOffsets.put(partition, first);
        first = highWatermark;
      }
      // Outside of what is kept the server has to say so, however short the stretch.
      boolean isOutside = !isReached || (first < one.getLogStartOffset() && !skipsLost);
      // Beyond the current end a stretch would wait for records.
      long end = Math.min(highWatermark, ends.getOrDefault(partition, highWatermark));
      isHeldBack |= to != null && end == highWatermark && one.getLogEndOffset() > highWatermark;
      stretches.add(
          new Stretch(
              partition, first, isOutside || to == null ? Stretch.NO_END : Math.max(first, end)));
    }
    return stretches;
  }

  private List<ResolvedOffset> resolve(Position position) {
    List<ResolvedOffset> resolved = admin.resolveOffsets(topic, partitions, position);
    resolved.forEach(RangeResolver::check);
    return resolved;
  }

  private Map<Integer, Long> ends(
      OffsetRange.Point to, List<ResolvedOffset> bounds, @Nullable Duration latenessMax) {
    if (!to.position().hasTimestampMs()) {
      return offsetsOf(to, bounds);
    }
    // Records are not in the order of their times: behind the first later one earlier ones may
    // follow, in the extreme at the very end. All are read, and those of other times left out.
    if (latenessMax == null) {
      return offsetsOf(OffsetRange.end(), bounds);
    }
    long lastMs = to.position().getTimestampMs() + latenessMax.toMillis();
    return byPartition(
        resolve(Position.newBuilder().setTimestampMs(lastMs).build()), ResolvedOffset::getOffset);
  }

  /** The offsets of a point that is no timestamp. */
  private Map<Integer, Long> offsetsOf(OffsetRange.Point point, List<ResolvedOffset> bounds) {
    if (point.countsRecords()) {
      return scan.offsetsOf(topic, bounds, point);
    }
    Position position = point.position();
    if (position.hasOffset()) {
      return byPartition(bounds, one -> position.getOffset());
    }
    return byPartition(
        bounds,
        position.hasLatest()
            ? ResolvedOffset::getHighWatermark
            : ResolvedOffset::getLogStartOffset);
  }

  private static Map<Integer, Long> byPartition(
      List<ResolvedOffset> all, Function<ResolvedOffset, Long> offset) {
    return all.stream().collect(Collectors.toMap(ResolvedOffset::getPartition, offset, Math::min));
  }
}
