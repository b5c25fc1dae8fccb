// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.partition.core.producer.KafkaProducers;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.producer.ProducerWrite;
import dev.almadia.broker.partition.core.record.TransactionFields;
import dev.almadia.broker.partition.core.transaction.KafkaTransactionTable;
import dev.almadia.broker.partition.core.transaction.TransactionErrors;
import dev.almadia.internal.v1.KafkaTransactionSender;
import dev.almadia.internal.v1.OpenKafkaTransaction;
import dev.almadia.internal.v1.StagedStamp;
import dev.almadia.raft.core.Invariant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides at the leader whether a Kafka producer's batch fits the state of its transaction. Shard
 * thread only.
 *
 * <p>An entry that opens or ends a transaction locks its producer until it is applied. So the
 * applied table is enough to decide.
 */
final class KafkaAdmission {
  private static final int OPEN_MAX = 10_000;

  private final PartitionMachine machine;
  private final String producer;
  private final @Nullable KafkaTransactionSender sender;
  private final @Nullable OpenKafkaTransaction open;

  private KafkaAdmission(
      PartitionMachine machine, String producer, @Nullable KafkaTransactionSender sender) {
    this.machine = machine;
    this.producer = producer;
    this.sender = sender;
    this.open = machine.kafka().openOf(KafkaProducers.numberOf(producer));
  }

  /** Null if no Kafka transaction can concern the write. */
  static @Nullable KafkaAdmission of(PartitionMachine machine, AppendConditions conditions) {
    ProducerWrite write = conditions.producer();
    return write != null
            && KafkaProducers.isKafka(write.producerId())
            && (conditions.kafka() != null
                || machine.kafka().isUsed()
                || machine.pendingStaging().isLocked(write.producerId()))
        ? new KafkaAdmission(machine, write.producerId(), conditions.kafka())
        : null;
  }

  boolean isLocked() {
    return machine.pendingStaging().isLocked(producer);
  }

  /**
   * Whether the coordinator must be asked first. An open transaction of a lower epoch is over, and
   * the coordinator answers when its marker is here.
   */
  boolean needsConfirmation() {
    return sender != null
        && (open == null || open.getEpoch() < sender.getEpoch())
        && !machine.kafka().markers().isConfirmed(sender);
  }

  Decision<Ok> check(int abortedMax) {
    if (open == null) {
      int openCount = machine.kafka().open().size() + machine.pendingStaging().locks();
      return sender == null
              || (openCount < OPEN_MAX && openCount + machine.kafka().aborted().size() < abortedMax)
          ? Decision.ok()
          : Decision.refuse(
              TransactionErrors.kafkaRetriable(
                  "The partition has too many open or aborted transactions; 'almadia transactions list' shows the oldest"));
    }
    if (sender == null) {
      return Decision.refuse(
          TransactionErrors.kafka(
              "INVALID_TXN_STATE",
              "The producer has an open transaction, and the batch is not transactional"));
    }
    if (!open.getName().equals(sender.getName())) {
      return Decision.refuse(
          TransactionErrors.kafka(
              "INVALID_PRODUCER_ID_MAPPING",
              "The producer id is that of another transactional id"));
    }
    return open.getEpoch() == sender.getEpoch()
        ? Decision.ok()
        : Decision.refuse(
            TransactionErrors.kafkaRetriable(
                "The marker of the producer's last transaction has not arrived"));
  }

  /**
   * Locks the producer if the batch opens its transaction, and returns the step that unlocks it.
   */
  Runnable lock() {
    List<String> subjects = sender != null && open == null ? List.of(producer) : List.of();
    Invariant.check(machine.pendingStaging().maybeLock(subjects), "a producer is locked twice");
    return () -> machine.pendingStaging().unlock(subjects);
  }

  /** The heap that the batch would add by opening its transaction. */
  long growthBytes() {
    return sender != null && open == null
        ? KafkaTransactionTable.bytesOf(sender.getConfirmed())
        : 0;
  }

  TransactionFields fields(long keptFrom) {
    if (sender == null) {
      return TransactionFields.ofPlain(keptFrom);
    }
    return open == null
        ? TransactionFields.ofKafka(
            sender.getConfirmed().getId(),
            StagedStamp.newBuilder().setOpened(sender.getConfirmed()).build(),
            keptFrom)
        : TransactionFields.ofKafka(open.getId(), StagedStamp.getDefaultInstance(), keptFrom);
  }
}
