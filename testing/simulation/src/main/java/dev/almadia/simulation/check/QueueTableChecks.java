// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.check;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.internal.v1.QueueChange;
import dev.almadia.internal.v1.QueueStep;
import dev.almadia.internal.v1.RowRun;
import dev.almadia.internal.v1.StoredQueue;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.raft.shard.GroupView;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Checks the queue tables of all replicas, whenever one has applied entries. */
public final class QueueTableChecks {
  /** A table as the first replica had it. */
  private record Table(int broker, int crc32c, List<Long> queueIds) {}

  private final Violations violations;

  /** By Raft group and applied index. */
  private final Map<Long, NavigableMap<Long, Table>> tables = new TreeMap<>();

  private final Map<Long, Set<Long>> droppedIds = new TreeMap<>();
  private final Map<Long, Long> appliedIndexes = new TreeMap<>();
  private final Map<Long, Integer> openMaxByQueue = new TreeMap<>();

  QueueTableChecks(Violations violations) {
    this.violations = violations;
  }

  /** The highest index that any replica has applied. */
  public long appliedIndex(long groupId) {
    return appliedIndexes.getOrDefault(groupId, 0L);
  }

  /** Notes the highest max_open that each queue has had. */
  public void imageApplied(MetadataImage image) {
    for (StoredQueueGroup group : image.queueGroups().values()) {
      int openMax = QueueImage.withDefaults(group.getConfig()).getMaxOpen();
      for (StoredQueue queue : group.getQueuesList()) {
        openMaxByQueue.merge(queue.getId(), openMax, Math::max);
        queue
            .getStartsList()
            .forEach(start -> openMaxByQueue.merge(start.getId(), openMax, Math::max));
      }
    }
  }

  /**
   * Checks and returns a replica's table. A table from a checkpoint can be ahead of the view, so it
   * counts only when an entry has changed it.
   *
   * @param before the last result; null if the replica may have restored a checkpoint since
   */
  @Nullable QueueChange check(BrokerWatch broker, GroupView view, @Nullable QueueChange before) {
    appliedIndexes.merge(view.groupId(), view.appliedIndex(), Math::max);
    QueueChange state = openMaxByQueue.isEmpty() ? null : broker.queues(view.groupId());
    if (state != null && before != null && !state.equals(before)) {
      checkChanged(broker, view, state);
    }
    return state;
  }

  private void checkChanged(BrokerWatch broker, GroupView view, QueueChange state) {
    Table table =
        new Table(
            broker.id(),
            ByteSlice.of(state.toByteArray()).crc32c(),
            state.getStepsList().stream().map(QueueStep::getQueueId).toList());
    var known = tables.computeIfAbsent(view.groupId(), _ -> new TreeMap<>());
    var newest = known.lastEntry();
    Table other = known.putIfAbsent(view.appliedIndex(), table);
    BiConsumer<String, String> broken =
        (rule, text) ->
            violations.add("G16", rule, "broker " + broker.id() + ", " + view + ": " + text);
    if (other != null && other.crc32c != table.crc32c) {
      broken.accept("queue tables are equal at equal index", "broker " + other.broker + " differs");
    }
    if (newest != null && newest.getKey() < view.appliedIndex()) {
      Set<Long> dropped = droppedIds.computeIfAbsent(view.groupId(), _ -> new TreeSet<>());
      newest.getValue().queueIds.stream()
          .filter(id -> !table.queueIds.contains(id))
          .forEach(dropped::add);
      for (QueueStep queue : state.getStepsList()) {
        if (dropped.contains(queue.getQueueId())) {
          broken.accept("a dropped queue stays gone", "queue " + queue.getQueueId() + " is back");
        }
        checkBounds(queue, view, broken);
      }
    }
  }

  private void checkBounds(QueueStep queue, GroupView view, BiConsumer<String, String> broken) {
    int rows = queue.getRunsList().stream().mapToInt(RowRun::getCount).sum();
    if (rows > openMaxByQueue.getOrDefault(queue.getQueueId(), 0)) {
      broken.accept("rows <= max_open", "queue " + queue.getQueueId() + " has " + rows);
    }
    long cursor = queue.getNextOffset();
    if (cursor > view.highWatermark()
        || Stream.concat(queue.getParkedList().stream(), queue.getKeptList().stream())
            .anyMatch(block -> block.getFirstOffset() + block.getCount() > cursor)
        || queue.getRunsList().stream()
            .anyMatch(run -> run.getOffset() + run.getCount() > cursor)) {
      broken.accept("rows < cursor <= end", "queue " + queue.getQueueId() + " is at " + cursor);
    }
  }
}
