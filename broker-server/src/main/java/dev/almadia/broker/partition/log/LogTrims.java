// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.retention.TrimPoint;
import dev.almadia.broker.partition.core.transaction.StagedTable;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.raft.shard.GroupView;
import java.util.concurrent.CompletableFuture;

/**
 * Trims one partition, if this replica leads. Callers repeat a trim until the view shows it. Any
 * thread.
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
 *
 * <p>A partition with segments is trimmed in the same two steps. Its log is <i>cut</i> behind the
 * listed records, which stay readable.
 */
public final class LogTrims {
  private final LocalPartitions shared;
  private final BrokerContext broker;
  private final long raftGroupId;
  private final PartitionMachine machine;
  private final BatchLookup batches;
  private final LogHead head;

  LogTrims(
      LocalPartitions shared,
      long raftGroupId,
      PartitionMachine machine,
      BatchLookup batches,
      LogHead head) {
    this.shared = shared;
    this.broker = shared.broker;
    this.raftGroupId = raftGroupId;
    this.machine = machine;
    this.batches = batches;
    this.head = head;
  }

  /**
   * Refuses a client's trim while the log follows a source. The log switches after its promotion,
   * and may be newer than this broker's metadata.
   */
  public Decision<Decision.Ok> checkOwn(String topic) {
    return machine.mirror().state().getOn()
        ? Decision.refuse(
            MirrorErrors.notWritable(
                topic, broker.image().originOf(raftGroupId), "be trimmed", broker.wallMillis()))
        : Decision.ok();
  }

  /** Starts to remove the records before a point that was found in applied entries. */
  public void trim(TrimPoint point) {
    if (!trimsInTwoSteps()) {
      broker.raft().advanceLogStart(raftGroupId, point.index());
    } else if (point.records() > 0) {
      Async.detach(hideBefore(point.startOffset()));
    }
  }

  /** Makes the records before an offset unreadable, even inside a batch. */
  public CompletableFuture<Decision.Ok> hideBefore(long offset) {
    return shared.transactions().readFrom(raftGroupId, offset);
  }

  /** Removes the entries that nobody can read or release any more. */
  public void removeUnreadable(GroupView view) {
    long neededIndex = head.neededIndex(view);
    StagedTable.Summary staged = shared.transactions().summary(raftGroupId);
    long lastUsedIndex = lastUsedIndex();
    if (lastUsedIndex == 0) {
      return;
    }
    if (neededIndex > view.firstIndex()) {
      broker.raft().advanceLogStart(raftGroupId, neededIndex - 1);
    } else if (batches.isEmpty(view)
        && staged.lowestIndex() != view.firstIndex()
        && (lastUsedIndex >= view.firstIndex()
            || TrimPoint.hasTooManyWithoutRecords(view.firstIndex(), view.appliedIndex()))) {
      // On the shard's thread: no release may come between the view and the table.
      Async.detach(LeaderReads.read(broker, raftGroupId, this::maybeRemoveAllButStaged));
    }
  }

  private boolean maybeRemoveAllButStaged(GroupView view) {
    PartitionMachine current = shared.machineOf(raftGroupId);
    if (!batches.isEmpty(view) || current == null) {
      return false;
    }
    long lowestStaged = current.staged().summary().lowestIndex();
    long last =
        Math.min(view.durableIndex(), lowestStaged == 0 ? view.appliedIndex() : lowestStaged - 1);
    broker.raft().advanceLogStart(raftGroupId, last);
    return true;
  }

  public boolean trimsInTwoSteps() {
    return lastUsedIndex() != 0;
  }

  /** The last entry that staged, hid or listed records; 0 if none ever did. */
  private long lastUsedIndex() {
    return Math.max(
        machine.staged().summary().lastUsedIndex(), machine.segments().list().state().getIndex());
  }
}
