// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.Damage;
import dev.almadia.raft.store.LogStore;
import dev.almadia.raft.store.StoreException;
import java.util.List;

/**
 * Decides what readers are told at a damaged entry of one replica. They wait while another replica
 * may have it. Any thread, but methods that find offsets block.
 */
public final class UnreadableEntries {
  private final BrokerContext broker;
  private final LogStore store;
  private final long raftGroupId;
  private final ReadErrors errors;

  // Written by the repairs, read on the read pool.
  private volatile List<Damage> lastCopies = List.of();

  UnreadableEntries(LocalPartitions shared, long raftGroupId) {
    this.broker = shared.broker;
    this.store = shared.parts.store();
    this.raftGroupId = raftGroupId;
    this.errors = new ReadErrors(broker, raftGroupId);
  }

  /** Notes the ranges for which every other replica has answered that it cannot deliver them. */
  public void setLastCopies(List<Damage> ranges) {
    lastCopies = List.copyOf(ranges);
  }

  /** Whether a read has failed at an entry with wrong or unreadable bytes. */
  static boolean isDamage(StoreException failure) {
    return failure.index() != 0
        && (failure.reason() == StoreException.Reason.CORRUPT
            || failure.reason() == StoreException.Reason.IO);
  }

  /** Whether a read has failed at damage that no other replica can repair. */
  boolean isLastCopy(StoreException failure) {
    MetadataImage.PartitionOfTopic known = broker.image().partitionOf(raftGroupId);
    long index = failure.index();
    return isDamage(failure)
        && ((known != null && known.partition().present().size() == 1)
            || lastCopies.stream()
                .anyMatch(range -> range.fromIndex() <= index && index <= range.toIndex()));
  }

  /**
   * The error for damage.
   *
   * @param index the entry that has the offset. For staged records, that is their release
   */
  BrokerException errorOf(StoreException failure, GroupView view, long offset, long index) {
    long toOffset = Math.max(offset + 1, offsetAfter(view, index));
    String what =
        "cannot be read on broker " + broker.brokerId() + " (" + failure.getMessage() + ")";
    if (store.awaitsMending(failure) && store.lastingDamage().isEmpty()) {
      return errors.pending(offset, toOffset, what + ", and wait until that file is repaired");
    }
    if (isLastCopy(failure)) {
      return errors.corrupt(offset, toOffset, what + ", and no other replica has them intact");
    }
    return errors.pending(offset, toOffset, what + ", and wait for a copy from another replica");
  }

  /** The end of the log before an entry; a lower offset if that header is damaged. */
  long offsetBefore(GroupView view, long index) {
    return Math.max(view.logStartOffset(), nearestEnd(view, index - 1, -1, 0));
  }

  private long offsetAfter(GroupView view, long index) {
    return Math.min(view.highWatermark(), nearestEnd(view, index, 1, Long.MAX_VALUE));
  }

  /** The steps double, because a damaged file can hold many headers. */
  private long nearestEnd(GroupView view, long fromIndex, int direction, long otherwise) {
    long index = fromIndex;
    for (long step = direction;
        index >= view.firstIndex() && index <= view.durableIndex();
        step *= 2) {
      try {
        return store.header(raftGroupId, index).nextOffset();
      } catch (StoreException e) {
        index += step;
      }
    }
    return otherwise;
  }
}
