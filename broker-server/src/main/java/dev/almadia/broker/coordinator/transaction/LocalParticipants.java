// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.transaction;

import dev.almadia.broker.coordinator.CoordinatorCommands;
import dev.almadia.broker.coordinator.CoordinatorMachines;
import dev.almadia.broker.coordinator.core.CoordinatorMachine;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.log.PartitionTransactions;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.internal.v1.DecisionPart;
import dev.almadia.internal.v1.DeliverRequest;
import dev.almadia.internal.v1.DeliverResponse;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.KafkaMarker;
import dev.almadia.internal.v1.KafkaMarkers;
import dev.almadia.internal.v1.OpenKafkaTransaction;
import dev.almadia.internal.v1.ReleasedPart;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * The participants that this broker leads: partitions, and coordinators that hold offsets. Any
 * thread; nothing blocks.
 */
final class LocalParticipants {
  /** A participant that cannot commit delays the others of its call no longer than this. */
  private static final long WAIT_MS = 2_000;

  private final BrokerContext broker;
  private final PartitionTransactions partitions;
  private final CoordinatorMachines machines;
  private final CoordinatorCommands commands;

  LocalParticipants(
      BrokerContext broker, PartitionTransactions partitions, CoordinatorMachines machines) {
    this.broker = broker;
    this.partitions = partitions;
    this.machines = machines;
    this.commands = new CoordinatorCommands(broker);
  }

  /**
   * Delivers decisions to several participants. The answer leaves out those that failed or are
   * slow.
   */
  CompletableFuture<DeliverResponse> deliver(DeliverRequest request) {
    if (!request.getForcedAbortId().isEmpty()) {
      return forceAbort(request.getForcedAbortId());
    }
    Map<Long, List<DecisionPart>> byParticipant =
        request.getPartsList().stream()
            .collect(
                Collectors.groupingBy(
                    DecisionPart::getParticipant, TreeMap::new, Collectors.toList()));
    DeliverResponse none = DeliverResponse.getDefaultInstance();
    List<CompletableFuture<DeliverResponse>> each = new ArrayList<>();
    byParticipant.forEach((participant, parts) ->
        each.add(
            Async.watched(deliver(participant, parts))
                .handle((released, thrown) ->
                    released == null
                        ? none
                        : DeliverResponse.newBuilder()
                            .addConfirmed(participant)
                            .addAllReleased(released)
                            .build())));
    Async.schedule(broker, () -> each.forEach(one -> one.complete(none)), WAIT_MS);
    return Async.all(each)
        .thenApply(all -> {
          DeliverResponse.Builder response = DeliverResponse.newBuilder();
          all.forEach(response::mergeFrom);
          return response.build();
        });
  }

  private CompletableFuture<List<ReleasedPart>> deliver(
      long participant, List<DecisionPart> parts) {
    if (!MetadataImage.isCoordinator(participant)) {
      return partitions.release(participant, parts);
    }
    GroupCommand command =
        GroupCommand.newBuilder().setMarkers(KafkaMarkers.newBuilder().addAllParts(parts)).build();
    return commands
        .propose(participant, command.getSerializedSize(), (machine, nowMs) -> command)
        .thenApply(result -> List.of());
  }

  /** Those of these participants in which a Kafka transaction may be open. */
  List<Long> withKafka(List<Long> led) {
    return led.stream().filter(this::hasOpenKafka).toList();
  }

  /** Whether a Kafka transaction may be open in a participant. */
  boolean hasOpenKafka(long participant) {
    return MetadataImage.isCoordinator(participant)
        ? isHolding(participant)
        : partitions.hasOpenKafka(participant);
  }

  private boolean isHolding(long coordinator) {
    CoordinatorMachine machine = machines.machineOf(coordinator);
    return machine != null && machine.isHolding();
  }

  /** The Kafka transactions that are open in a participant; linearizable. */
  CompletableFuture<List<OpenKafkaTransaction>> openKafka(long participant) {
    return MetadataImage.isCoordinator(participant)
        ? LeaderReads.read(
            broker,
            participant,
            view -> {
              CoordinatorMachine machine = machines.machineOf(participant);
              return machine == null ? List.of() : machine.holding();
            })
        : partitions.openKafka(participant);
  }

  /** Writes a marker that no coordinator has sent, if the transaction is still open there. */
  CompletableFuture<List<ReleasedPart>> end(
      long participant, OpenKafkaTransaction open, boolean isCommit) {
    // An abort fences the producer, which could otherwise write and commit the rest of its work.
    KafkaMarker.Builder marker =
        KafkaMarker.newBuilder()
            .setProducerId(open.getProducerId())
            .setEpoch(open.getEpoch() + (isCommit ? 0 : 1))
            .setCommit(isCommit);
    return deliver(
        participant,
        List.of(
            DecisionPart.newBuilder()
                .setId(open.getId())
                .setParticipant(participant)
                .setMarker(marker)
                .build()));
  }

  private CompletableFuture<DeliverResponse> forceAbort(String id) {
    List<CompletableFuture<List<List<ReleasedPart>>>> aborts = new ArrayList<>();
    for (long participant : withKafka(LeaderReads.ledRaftGroups(broker))) {
      aborts.add(
          openKafka(participant)
              .thenCompose(all ->
                  Async.all(
                      all.stream()
                          .filter(open -> open.getId().equals(id))
                          .map(open -> end(participant, open, false))
                          .toList())));
    }
    return Async.all(aborts).thenApply(all -> DeliverResponse.getDefaultInstance());
  }
}
