// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.retention;

import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.retention.AppendTimeBounds;
import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.partition.core.retention.PartitionLog;
import dev.almadia.broker.partition.core.retention.RetentionHold;
import dev.almadia.broker.partition.core.retention.RetentionLimits;
import dev.almadia.broker.partition.core.retention.TrimPoint;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.LogStore;
import dev.almadia.raft.store.StoreException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Searches the logs of local replicas. It caches each log's first batch, so size and age are known
 * without a read. Any thread, but methods that read the store must run on the read pool.
 */
public final class PartitionLogs {
  /** The clock skew between leaders stays below this. */
  private static final long FUTURE_MS_MIN = 1000;

  private final BrokerContext broker;

  /** The first batch of each log, by Raft group; stale once the log's start has moved. */
  private final Map<Long, First> firsts = new ConcurrentHashMap<>();

  /**
   * The first batch of a log.
   *
   * @param startOffset the log start when the batch was read
   * @param batch the batch with its effective append time
   * @param timeBounds bounds on the append times of later batches
   * @param neededIndex the lowest index that this batch or a later one names
   */
  private record First(
      long startOffset, LoggedBatch batch, AppendTimeBounds timeBounds, long neededIndex) {}

  /** Remembers nothing yet. */
  public PartitionLogs(BrokerContext broker) {
    this.broker = broker;
  }

  /**
   * The log up to the last entry that is both applied and durable here. Its look-ups read the
   * store, so they must run on the read pool. They throw NOT_FOUND if the log was trimmed since the
   * view.
   */
  public PartitionLog of(GroupView view) {
    return of(view, AppendTimeBounds.ITSELF);
  }

  private PartitionLog of(GroupView view, AppendTimeBounds timeBounds) {
    LogStore store = broker.store();
    long groupId = view.groupId();
    long last = Math.min(view.appliedIndex(), view.durableIndex());
    long end;
    if (last < view.firstIndex()) {
      end = view.logStartOffset();
    } else if (last == view.commitIndex()) {
      end = view.highWatermark();
    } else {
      end = Math.max(view.logStartOffset(), store.header(groupId, last).nextOffset());
    }
    return new PartitionLog(
        view.firstIndex(),
        last,
        view.logStartOffset(),
        end,
        offset -> timeBounds.of(batchAt(groupId, offset)));
  }

  private LoggedBatch batchAt(long groupId, long offset) {
    Entry entry = entryAt(groupId, offset);
    return LoggedBatch.of(entry.index(), entry.payload());
  }

  private Entry entryAt(long groupId, long offset) {
    LogStore store = broker.store();
    long index = store.indexOfOffset(groupId, offset);
    if (index != 0) {
      Entry entry = store.read(groupId, index, index, 1).get(0);
      // If the log was trimmed since the view, it may begin with an entry without records.
      if (entry.kind() == EntryKind.DATA
          && StoredBatches.read(entry.payload()).firstOffset() <= offset) {
        return entry;
      }
    }
    throw new StoreException(
        StoreException.Reason.NOT_FOUND, "group " + groupId + " has no offset " + offset);
  }

  /** The first batch that is kept, if it has been asked for before. Any thread. */
  @Nullable LoggedBatch knownFirst(GroupView view) {
    First first = firsts.get(view.groupId());
    return first != null && first.startOffset() == view.logStartOffset() ? first.batch() : null;
  }

  /** The first batch that is kept; null if there is none. Read pool only. */
  @Nullable LoggedBatch first(GroupView view) {
    LoggedBatch known = knownFirst(view);
    if (known != null || view.logStartOffset() == view.highWatermark()) {
      return known;
    }
    return readFirst(view);
  }

  private LoggedBatch readFirst(GroupView view) {
    Entry entry = entryAt(view.groupId(), view.logStartOffset());
    LoggedBatch found = LoggedBatch.of(entry.index(), entry.payload());
    PartitionLog log = of(view);
    if (log.isEmpty()) {
      return found; // it is not on this disk yet
    }
    AppendTimeBounds timeBounds =
        AppendTimeBounds.of(log, found, broker.wallMillis() + FUTURE_MS_MIN);
    LoggedBatch first = timeBounds.of(found);
    long keptFrom = StoredBatches.read(entry.payload()).transaction().keptFrom();
    firsts.put(
        view.groupId(),
        new First(
            view.logStartOffset(), first, timeBounds, keptFrom == 0 ? entry.index() : keptFrom));
    return first;
  }

  /**
   * Bytes of the batches that are kept, as retention counts them. Read pool only.
   *
   * @throws StoreException if the start of the log cannot be read
   */
  public long bytes(GroupView view) {
    LoggedBatch first = first(view);
    return first == null ? 0 : Math.max(0, broker.loggedBytes(view.groupId()) - first.startBytes());
  }

  /** Finds the trim point of a led partition for these limits. Read pool only. */
  public TrimPoint beyond(GroupView view, RetentionLimits limits, RetentionHold hold) {
    // Also tells by when the others were appended.
    LoggedBatch unused = first(view);
    First known = firsts.get(view.groupId());
    AppendTimeBounds timeBounds = known == null ? AppendTimeBounds.ITSELF : known.timeBounds();
    return TrimPoint.beyond(of(view, timeBounds), limits, end(view, limits), hold);
  }

  /** Where limits count from. Any thread. */
  RetentionLimits.LogEnd end(GroupView view, RetentionLimits limits) {
    return new RetentionLimits.LogEnd(
        view.highWatermark(),
        broker.loggedBytes(view.groupId()),
        broker.agingMillis(limits.timeMs()));
  }

  /** Forgets a partition that is not led here. */
  void forget(long groupId) {
    firsts.remove(groupId);
  }

  /** The lowest index that readers may need; 0 unless the first batch is known. Any thread. */
  long neededIndex(GroupView view) {
    First first = firsts.get(view.groupId());
    return first != null
            && first.startOffset() <= view.logStartOffset()
            && view.logStartOffset() < view.highWatermark()
        ? first.neededIndex()
        : 0;
  }
}
