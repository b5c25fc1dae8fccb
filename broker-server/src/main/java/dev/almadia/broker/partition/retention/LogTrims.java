// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.retention;

import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.retention.TrimPoint;
import dev.almadia.broker.partition.core.transaction.StagedTable;
import dev.almadia.broker.partition.transaction.PartitionTransactions;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.raft.shard.GroupView;

/**
 * Trims the partitions that this broker leads. Any thread; callers repeat until it shows.
 *
 * <p>A release names staged entries that may lie far before it. So a partition that has seen a
 * transaction is trimmed in two steps: an entry says from which offset it may be read, and then the
 * log's start moves as far as the kept releases and the open transactions allow.
 *
 * <pre>
 *   index      101        102     103        104        105                  106
 *   entry      staged A   plain   staged B   staged A   release A: 101, 104  plain
 *   offsets    -          40      -          -          41, 42               43
 *   kept_from             101                           101                  103
 * </pre>
 *
 * <p>To keep records from 43 on, reading starts at 43 and the log at 103.
 */
public final class LogTrims {
  private final BrokerContext broker;
  private final PartitionTransactions transactions;

  /** Trims the partitions of this broker. */
  public LogTrims(BrokerContext broker) {
    this.broker = broker;
    this.transactions = new PartitionTransactions(broker);
  }

  /** Starts to remove the records before a point that was found in applied entries. */
  public void trim(long groupId, TrimPoint point) {
    if (!hasSeenTransactions(groupId)) {
      broker.groups().advanceLogStart(groupId, point.index());
    } else if (point.records() > 0) {
      var unused = transactions.readFrom(groupId, point.startOffset());
    }
  }

  /**
   * Removes the entries that nobody can read or release any more.
   *
   * @param neededIndex the lowest index that the first readable batch or a later one names; 0 if
   *     unknown
   */
  void removeUnreadable(GroupView view, long neededIndex) {
    long groupId = view.groupId();
    StagedTable.Summary staged = transactions.summary(groupId);
    if (staged.lastUsedIndex() == 0) {
      return;
    }
    if (neededIndex > view.firstIndex()) {
      broker.groups().advanceLogStart(groupId, neededIndex - 1);
    } else if (isEmpty(view)
        && staged.lowestIndex() != view.firstIndex()
        && (staged.lastUsedIndex() >= view.firstIndex()
            || TrimPoint.hasTooManyWithoutRecords(view.firstIndex(), view.appliedIndex()))) {
      // On the shard's thread: no release may come between the view and the table.
      var unused = LeaderReads.read(broker, groupId, this::maybeRemoveAllButStaged);
    }
  }

  private boolean maybeRemoveAllButStaged(GroupView view) {
    if (!isEmpty(view) || !(broker.machineOf(view.groupId()) instanceof PartitionMachine machine)) {
      return false;
    }
    long lowestStaged = machine.staged().summary().lowestIndex();
    long last =
        Math.min(view.durableIndex(), lowestStaged == 0 ? view.appliedIndex() : lowestStaged - 1);
    broker.groups().advanceLogStart(view.groupId(), last);
    return true;
  }

  boolean hasSeenTransactions(long groupId) {
    return transactions.summary(groupId).lastUsedIndex() != 0;
  }

  private static boolean isEmpty(GroupView view) {
    return view.logStartOffset() == view.highWatermark();
  }
}
