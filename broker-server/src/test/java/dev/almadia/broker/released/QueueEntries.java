// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.released;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.internal.v1.DecisionPart;
import dev.almadia.internal.v1.PartitionControl;
import dev.almadia.internal.v1.QueueChange;
import dev.almadia.internal.v1.QueueStep;
import dev.almadia.internal.v1.RowRun;
import dev.almadia.internal.v1.RowState;
import dev.almadia.raft.core.EntryKind;
import java.util.ArrayList;
import java.util.List;

/** A partition's steps of queues, and the transactions that hold and finish their records. */
final class QueueEntries {
  private static final int QUEUES = 3;
  private static final int OFFSETS = 40;

  /** A record that a transaction holds. */
  private record Held(String transaction, long queueId, long offset) {}

  private final CommandLog log = new CommandLog(MetadataImage.FIRST_PARTITION_RAFT_GROUP);
  private final PartitionMachine machine = (PartitionMachine) log.machine;
  private final List<Held> held = new ArrayList<>();

  private QueueEntries() {}

  static ReleasedLog mixed(int entries) {
    QueueEntries made = new QueueEntries();
    for (int i = 0; i < entries; i++) {
      made.log.add(EntryKind.CONTROL, OFFSETS, made.any().build().toByteArray());
    }
    return made.log.named("steps of queues of all kinds");
  }

  private PartitionControl.Builder any() {
    int kind = log.random.nextInt(100);
    if (kind < 10 && !held.isEmpty()) {
      return end(held.remove(log.random.nextInt(held.size())));
    }
    long queueId = 1 + log.random.nextInt(QUEUES);
    QueueChange.Builder change = QueueChange.newBuilder().setRevision(log.random.nextInt(999));
    return PartitionControl.newBuilder()
        .setQueues(kind == 99 ? change.addDroppedIds(queueId) : change.addSteps(step(queueId)));
  }

  /** The transaction is dropped, or commits with or without its record. */
  private PartitionControl.Builder end(Held row) {
    PartitionControl.Builder control = PartitionControl.newBuilder();
    if (log.random.nextInt(3) == 0) {
      control.getDropBuilder().addIds(row.transaction());
      return control;
    }
    DecisionPart.Builder part = control.getReleaseBuilder().addPartsBuilder();
    part.setId(row.transaction()).setDecisionTerm(1).setDecisionIndex(log.lastIndex());
    if (log.random.nextInt(4) > 0) {
      part.addHeldBuilder().setQueueId(row.queueId()).setOffset(row.offset());
    }
    return control;
  }

  private QueueStep.Builder step(long queueId) {
    long lastNumber =
        machine.queues().state().getStepsList().stream()
            .filter(state -> state.getQueueId() == queueId)
            .mapToLong(QueueStep::getNumber)
            .sum();
    QueueStep.Builder step =
        QueueStep.newBuilder().setQueueId(queueId).setNumber(lastNumber + 1).setNextOffset(OFFSETS);
    step.getTotalsBuilder()
        .setDeliveries(log.random.nextInt(3))
        .setAccepted(log.random.nextInt(2))
        .setDiscarded(log.random.nextInt(2))
        .setLost(log.random.nextInt(2))
        .setLastLossTimeMs(log.oneOf(0L, log.timeMs()));
    int count = 1 + log.random.nextInt(3);
    int offset = log.random.nextInt(OFFSETS - count);
    // No step rewrites a held record.
    if (held.stream()
        .noneMatch(row ->
            row.queueId() == queueId && row.offset() >= offset && row.offset() < offset + count)) {
      addRun(step, offset, count);
    }
    return step;
  }

  private void addRun(QueueStep.Builder step, int offset, int count) {
    RowRun.Builder run =
        step.addRunsBuilder()
            .setOffset(offset)
            .setCount(count)
            .setStateValue(log.random.nextInt(4))
            .setDeliveries(log.random.nextInt(3))
            .setLease(step.getNumber())
            .setTimeMs(log.oneOf(0L, 30_000L, log.timeMs()));
    if (log.random.nextBoolean()) {
      log.random.ints(count, 0, 5).forEach(run::addKeys);
    }
    if (count == 1
        && run.getState() != RowState.ROW_STATE_UNSPECIFIED
        && log.random.nextInt(3) == 0) {
      String id =
          TransactionId.of(
                  log.timeMs() + 60_000,
                  MetadataImage.FIRST_COORDINATOR_RAFT_GROUP,
                  log.lastIndex())
              .toString();
      run.setHolder(id);
      step.addHoldersBuilder().setId(id).setTimeoutMs(60_000);
      held.add(new Held(id, step.getQueueId(), offset));
    }
  }
}
