// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.released;

import dev.almadia.broker.coordinator.core.CoordinatorMachine;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.internal.v1.DecisionPart;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.KafkaGroupChange;
import dev.almadia.internal.v1.KafkaTransactionRequest;
import dev.almadia.internal.v1.OpenKafkaTransaction;
import dev.almadia.internal.v1.TransactionalIdRecord;
import java.util.List;

/** Kafka's transactions in a coordinator, with fenced producers, and the offsets that they hold. */
final class KafkaTransactionCommands {
  /** It is low, so that producers run out of epochs. */
  private static final int EPOCH_MAX = 20;

  private final CommandLog log;
  private final CoordinatorMachine machine;

  KafkaTransactionCommands(CommandLog log) {
    this.log = log;
    this.machine = (CoordinatorMachine) log.machine;
  }

  GroupCommand.Builder any(String group) {
    String name = "app-" + log.random.nextInt(4);
    KafkaTransactionRequest describe =
        KafkaTransactionRequest.newBuilder().setName(name).setDescribe(true).build();
    TransactionalIdRecord known = machine.transactions().kafka().read(describe).getId();
    List<OpenKafkaTransaction> holding = machine.holding();
    GroupCommand.Builder command = GroupCommand.newBuilder();
    int kind = log.random.nextInt(8);
    if (kind == 0 && !holding.isEmpty()) {
      OpenKafkaTransaction ended = log.oneOf(holding);
      DecisionPart.Builder part =
          command.getMarkersBuilder().addPartsBuilder().setId(ended.getId());
      part.getMarkerBuilder()
          .setProducerId(ended.getProducerId())
          .setCommit(log.random.nextBoolean());
      return command;
    }
    return kind == 1 && !known.getTransactionId().isEmpty()
        ? command.setGroup(group).setKafka(hold(known))
        : command.setKafkaTransaction(request(name, known));
  }

  private KafkaGroupChange.Builder hold(TransactionalIdRecord known) {
    KafkaGroupChange.Builder change =
        KafkaGroupChange.newBuilder().setGeneration(-1).setHold(KafkaChanges.offsets(log));
    change
        .getTransactionBuilder()
        .setProducerId(known.getProducerId())
        .setAskedIndex(log.lastIndex() - log.oneOf(0, 0, 99))
        .getConfirmedBuilder()
        .setId(known.getTransactionId());
    return change;
  }

  private KafkaTransactionRequest.Builder request(String name, TransactionalIdRecord known) {
    KafkaTransactionRequest.Builder request =
        KafkaTransactionRequest.newBuilder()
            .setName(name)
            .setProducerId(log.random.nextInt(9) == 0 ? -1 : known.getProducerId())
            .setEpoch(known.getEpoch() - (log.random.nextInt(6) == 0 ? 1 : 0))
            .setNextProducerId(log.lastIndex())
            .setEpochMax(EPOCH_MAX)
            .setDeliveredId(log.random.nextInt(6) == 0 ? "" : known.getTransactionId())
            .setTimeMs(log.timeMs())
            .setLog(MetadataImage.FIRST_COORDINATOR_RAFT_GROUP);
    switch (log.random.nextInt(7)) {
      case 0 -> request.setInit(log.oneOf(20_000, 3_600_000));
      case 1, 2 ->
          request
              .getEndBuilder()
              .setCommit(log.random.nextBoolean())
              .setRaisesEpoch(log.random.nextBoolean());
      default ->
          request
              .getAddBuilder()
              .addGroupIds(MetadataImage.FIRST_PARTITION_RAFT_GROUP + log.random.nextInt(3));
    }
    return request;
  }
}
