// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.released;

import dev.almadia.broker.coordinator.core.CoordinatorMachine;
import dev.almadia.broker.coordinator.core.TransactionTable;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.internal.v1.CloseTransactions;
import dev.almadia.internal.v1.CommitGroupOffsets;
import dev.almadia.internal.v1.DecisionPart;
import dev.almadia.internal.v1.DeliveredDecisions;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.StagedRange;
import dev.almadia.internal.v1.TransactionCommit;
import dev.almadia.internal.v1.TransactionHandle;
import java.util.ArrayList;
import java.util.List;

/** What a coordinator decides about transactions: late, repeated and fenced commits among it. */
final class TransactionCommands {
  private final CommandLog log;
  private final TransactionTable table;
  private final List<String> ids = new ArrayList<>();

  TransactionCommands(CommandLog log) {
    this.log = log;
    this.table = ((CoordinatorMachine) log.machine).transactions();
  }

  /** A command. If it is a commit for the group, it has this offset. */
  GroupCommand.Builder any(String group, OffsetToCommit offset) {
    GroupCommand.Builder command = GroupCommand.newBuilder();
    List<DecisionPart> undelivered = table.undelivered();
    int kind = log.random.nextInt(8);
    if (kind == 0) {
      return command.setTakeOver(log.oneOf("import", "teller"));
    }
    if (kind == 1) {
      return command.setClose(
          CloseTransactions.newBuilder().setTimeMs(log.timeMs()).addAbortIds(id()));
    }
    if (kind == 2 && !undelivered.isEmpty()) {
      return command.setDelivered(DeliveredDecisions.newBuilder().addUpTo(log.oneOf(undelivered)));
    }
    TransactionCommit.Builder commit = commit();
    if (kind < 5) {
      commit.getHandleBuilder().setGroup(group);
      commit.setOffsets(
          CommitGroupOffsets.newBuilder()
              .addOffsets(offset.toBuilder().setFromOffset(log.random.nextInt(3) - 1)));
    }
    return command.setCommitTransaction(commit);
  }

  /** Deletes a producer, unless the command has an outdated epoch. */
  GroupCommand.Builder deletion() {
    String name = log.oneOf("import", "teller", "copied");
    var known = table.producer(name);
    GroupCommand.Builder command = GroupCommand.newBuilder();
    command
        .getDeleteProducersBuilder()
        .addProducers(
            known.toBuilder().setProducerId(name).setEpoch(known.getEpoch() - log.oneOf(0, 0, 1)));
    return command;
  }

  /** A new id, or one of the last ones. */
  private String id() {
    if (ids.isEmpty() || log.random.nextInt(4) > 0) {
      long deadlineMs = log.timeMs() + log.oneOf(-1L, 5_000L, 60_000L, 900_000L);
      ids.add(
          TransactionId.of(deadlineMs, MetadataImage.FIRST_COORDINATOR_RAFT_GROUP, ids.size())
              .toString());
      return ids.get(ids.size() - 1);
    }
    return log.oneOf(ids.subList(Math.max(0, ids.size() - 9), ids.size()));
  }

  private TransactionCommit.Builder commit() {
    String producer = log.oneOf("", "", "import", "teller");
    long epoch = table.producer(producer).getEpoch() - (log.random.nextInt(9) == 0 ? 1 : 0);
    return TransactionCommit.newBuilder()
        .setAfterId(log.random.nextInt(6) == 0 ? id() : "")
        .setHandle(
            TransactionHandle.newBuilder()
                .setId(id())
                .setProducerId(producer)
                .setProducerEpoch(epoch))
        .setTimeMs(log.timeMs())
        .setFingerprint(1 + log.random.nextInt(2))
        .setNote(log.oneOf("", "page " + log.lastIndex()))
        .addParts(
            DecisionPart.newBuilder()
                .setParticipant(MetadataImage.FIRST_PARTITION_RAFT_GROUP + log.random.nextInt(3))
                .addRanges(
                    StagedRange.newBuilder()
                        .setIndex(log.lastIndex())
                        .setTerm(1)
                        .setRecordCount(2)));
  }
}
