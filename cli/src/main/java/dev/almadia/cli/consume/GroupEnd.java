// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import dev.almadia.client.ConsumedRecord;
import dev.almadia.client.ConsumerListener;
import dev.almadia.client.GroupConsumer;
import dev.almadia.client.ReadOptions;
import dev.almadia.v1.ResolvedOffset;
import dev.almadia.v1.TopicPartition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Stops a group's member at the ends that its topics had at the start. One thread.
 *
 * <p>Brokers also send the records beyond those ends, so the member commits manually, and pauses a
 * partition that passes its end. Its last commit can then stay below the end, if the offsets
 * between have no record that passes the filter. This class finds such gaps, and commits them once
 * the member has left.
 */
final class GroupEnd {
  private final GroupOffsets offsets;
  private final BrokerScan scan;
  private final ReadOptions choices;
  private final ConsumerListener listener;
  private final Map<TopicPartition, Long> ends = new HashMap<>();

  /** For each partition, the offset below which no uncommitted record was found. */
  private final Map<TopicPartition, Long> scannedOffsets = new HashMap<>();

  private final Map<TopicPartition, Long> committedOffsets = new HashMap<>();
  private boolean isReached;

  GroupEnd(
      GroupOffsets offsets,
      BrokerScan scan,
      List<String> topics,
      ReadOptions choices,
      ConsumerListener listener) {
    this.offsets = offsets;
    this.scan = scan;
    this.choices = choices;
    this.listener = listener;
    for (String topic : topics) {
      for (ResolvedOffset end : offsets.bounds(topic)) {
        ends.put(GroupOffsets.source(topic, end.getPartition()), end.getOffset());
      }
    }
  }

  /**
   * Returns the records of a poll that lie before the end. If others came, it pauses their
   * partition.
   */
  List<ConsumedRecord> cut(List<ConsumedRecord> polled, GroupConsumer consumer) {
    if (polled.isEmpty()) {
      return polled;
    }
    TopicPartition source = GroupOffsets.source(polled.get(0).topic(), polled.get(0).partition());
    long end = ends.getOrDefault(source, 0L);
    List<ConsumedRecord> before = polled.stream().filter(one -> one.offset() < end).toList();
    if (before.size() < polled.size()) {
      consumer.pause(List.of(source));
    }
    return before;
  }

  /** Whether the group has committed every record before the ends. */
  boolean isReached() {
    Map<TopicPartition, Long> committed = offsets.committed(ends.keySet());
    isReached =
        committed.size() == ends.size()
            && committed.entrySet().stream()
                .noneMatch(one -> hasRecords(one.getKey(), one.getValue()));
    return isReached;
  }

  private boolean hasRecords(TopicPartition source, long committedOffset) {
    long end = ends.getOrDefault(source, 0L);
    Long earlier = committedOffsets.put(source, committedOffset);
    if (earlier != null && committedOffset < earlier) {
      // The group was reset, so it has to read these records again.
      scannedOffsets.remove(source);
    }
    long from = Math.max(committedOffset, scannedOffsets.getOrDefault(source, 0L));
    if (from >= end) {
      return false;
    }
    scannedOffsets.put(source, end);
    scan.log(
            source.getTopic(),
            source.getPartition(),
            choices,
            lost ->
                listener.dataLost(
                    source, lost.nextOffset() - lost.lostRecords(), lost.nextOffset()))
        .scan(
            from,
            end,
            offset -> {
              scannedOffsets.put(source, offset);
              return false;
            });
    return scannedOffsets.getOrDefault(source, end) < end;
  }

  /** Commits the offsets without records before the ends, so that they do not count as lag. */
  void commitGaps() {
    if (isReached) {
      offsets.advance(scannedOffsets);
    }
  }
}
