// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.partition.core.queue.QueueState;
import dev.almadia.broker.partition.core.queue.QueueTable;
import dev.almadia.internal.v1.PartitionControl;
import dev.almadia.internal.v1.QueueChange;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Appends the changes of one partition's queues. Any thread may call; futures complete on the
 * shard's thread.
 */
public final class PartitionQueues {
  /** The usual size of a change. The real one is known only when it is drafted. */
  private static final int CHANGE_BYTES = 256;

  /** Decides a change on the shard's thread. */
  public interface Drafter {
    /**
     * Returns null if nothing changes.
     *
     * @param staging reserves room for a transaction with this id
     */
    @Nullable QueueChange draft(
        long term, QueueTable table, Function<String, Decision<Ok>> staging);
  }

  private record Subject(String group) {}

  private final LocalPartitions shared;
  private final long raftGroupId;
  private final QueueTable table;
  private final RedriveFence fence = new RedriveFence();

  PartitionQueues(LocalPartitions shared, long raftGroupId, QueueTable table) {
    this.shared = shared;
    this.raftGroupId = raftGroupId;
    this.table = table;
  }

  public RedriveFence fence() {
    return fence;
  }

  /** The applied queues, by id. */
  public Map<Long, QueueState> applied() {
    return table.queues();
  }

  /** The number of a queue's applied open rows. */
  public int rowCount(long queueId) {
    QueueState queue = applied().get(queueId);
    return queue == null ? 0 : queue.rowCount();
  }

  /** The heap of a queue's applied parked rows. */
  public long parkedBytes(long queueId) {
    QueueState queue = applied().get(queueId);
    return queue == null ? 0 : queue.parkedBytes();
  }

  /** The applied table. Shard thread only. */
  public QueueChange state() {
    return table.state();
  }

  /**
   * Drafts a change when the group's earlier ones are applied, and completes when it is applied
   * too.
   */
  public CompletableFuture<Ok> change(String group, Drafter drafter) {
    return new TransactionProposal<Ok>(
            shared,
            raftGroupId,
            List.of(new Subject(group)),
            CHANGE_BYTES,
            (proposal, place, machine) -> {
              QueueChange change =
                  drafter.draft(place.term(), machine.queues(), id -> proposal.stage(machine, id));
              if (change != null) {
                proposal.control(place, PartitionControl.newBuilder().setQueues(change));
              }
              return () -> Ok.OK;
            })
        .start();
  }
}
