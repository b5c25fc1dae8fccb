// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.recordid.PartitionRecordIds;
import dev.almadia.broker.partition.core.recordid.RecordIdStamp;
import dev.almadia.broker.partition.core.retention.LogGrowth;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.Role;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.StateMachine;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The state machine of a partition. It derives producers, record ids, log time and log size from
 * the log. One instance per opened replica. Shard thread only.
 */
public final class PartitionMachine implements StateMachine {
  private final Consumer<GroupView> views;
  private final PartitionProducers producers = new PartitionProducers();
  private final PartitionRecordIds recordIds = new PartitionRecordIds();

  private final LogGrowth growth;

  // Written by the shard thread, read by whoever counts.
  private volatile int producerCount;
  private volatile int recordIdCount;
  // Likewise.
  private volatile long loggedBytes;

  /**
   * Creates an empty machine.
   *
   * @param views receives each new view
   * @param steadyTime whether the clock has run without a jump for a long time; see {@link
   *     LogGrowth}
   */
  public PartitionMachine(Consumer<GroupView> views, BooleanSupplier steadyTime) {
    this.views = views;
    this.growth = new LogGrowth(steadyTime);
  }

  /** The producers; shard thread only. */
  public PartitionProducers producers() {
    return producers;
  }

  /** How many producers it knows. Any thread. */
  public int producerCount() {
    return producerCount;
  }

  /** How many ids of records it remembers. Any thread. */
  public int recordIdCount() {
    return recordIdCount;
  }

  /** The ids of records; shard thread only. */
  public PartitionRecordIds recordIds() {
    return recordIds;
  }

  /** The clock and the size of the log; shard thread only. */
  public LogGrowth growth() {
    return growth;
  }

  /** Bytes of all applied batches since the partition's beginning. Any thread. */
  public long loggedBytes() {
    return loggedBytes;
  }

  @Override
  public boolean keepsLog() {
    return false;
  }

  // hot path
  @Override
  public void apply(Entry entry) {
    if (entry.kind() == EntryKind.CONTROL) {
      ProducerEpochEntry opening = ProducerEpochEntry.decode(entry.payload());
      producers.applyOpening(
          entry.term(), opening.producerId(), opening.epoch(), opening.session());
      producerCount = producers.size();
    }
    if (entry.kind() != EntryKind.DATA) {
      return;
    }
    StoredBatches.Marks marks = StoredBatches.marks(entry.payload());
    growth.applied(marks, entry.payload().length);
    loggedBytes = growth.appliedBytes();
    if (marks.stamped()) {
      applyStamps(entry);
    }
  }

  private void applyStamps(Entry entry) {
    StoredBatches.Stored batch = StoredBatches.read(entry.payload());
    if (batch.producer().length() > 0) {
      ProducerStamp stamp = ProducerStamps.decode(batch.producer());
      producers.apply(entry.term(), stamp, batch.firstOffset(), batch.appendTimeMs());
      producerCount = producers.size();
    }
    if (batch.recordIds().length() > 0) {
      RecordIdStamp stamp = RecordIdStamp.decode(batch.recordIds());
      recordIds.apply(entry.term(), stamp, batch.firstOffset(), batch.appendTimeMs());
      recordIdCount = recordIds.size();
    }
  }

  @Override
  public byte[] checkpoint() {
    return PartitionCheckpoint.join(growth, producers.checkpoint(), recordIds.checkpoint());
  }

  @Override
  public boolean canRestore(byte[] state) {
    PartitionCheckpoint parts = PartitionCheckpoint.of(state);
    return parts != null
        && PartitionProducers.canRestore(parts.producers())
        && PartitionRecordIds.canRestore(state, parts.recordIdsStart());
  }

  @Override
  public void restore(byte[] state) {
    PartitionCheckpoint parts = PartitionCheckpoint.of(state);
    if (parts == null) {
      throw new IllegalStateException("no state of a partition in " + state.length + " bytes");
    }
    producers.restore(parts.producers());
    recordIds.restore(state, parts.recordIdsStart());
    growth.restore(parts.timeMs(), parts.logBytes());
    loggedBytes = growth.appliedBytes();
    producerCount = producers.size();
    recordIdCount = recordIds.size();
  }

  @Override
  public void viewChanged(GroupView view) {
    if (view.role() != Role.LEADER) {
      producers.clearPending();
      recordIds.clearPending();
    }
    views.accept(view);
  }
}
