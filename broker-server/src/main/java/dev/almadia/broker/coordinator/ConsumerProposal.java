// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.broker.coordinator.core.Admission;
import dev.almadia.broker.coordinator.core.CoordinatorMachine;
import dev.almadia.broker.coordinator.core.kafka.GroupCode;
import dev.almadia.broker.coordinator.core.kafka.KafkaCoordinator;
import dev.almadia.broker.coordinator.core.kafka.KafkaGroup;
import dev.almadia.broker.coordinator.core.kafka.Migration;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.KafkaGroupChange;
import dev.almadia.internal.v1.KafkaGroupRecord;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.internal.v1.KafkaGroupResponse;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.shard.Proposal;
import dev.almadia.raft.shard.ProposalFailure;
import dev.almadia.raft.shard.StateMachine;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Takes a request under Kafka's consumer protocol through the coordinator's log. One that changes
 * nothing is answered from the applied state, after earlier entries.
 */
final class ConsumerProposal implements Proposal {
  /** A member that has changed the group waits at most this long for its partitions. */
  private static final long PLAN_WAIT_MS = 1_000;

  private final BrokerContext broker;
  private final ActiveCoordinator coordinator;
  private final KafkaGroupRequest request;
  private final CompletableFuture<KafkaGroupResponse> answer;
  private @Nullable CoordinatorMachine machine;
  private @Nullable Admission admission;
  private KafkaGroupResponse withoutEntry = GroupCode.NOT_COORDINATOR.response();

  ConsumerProposal(
      BrokerContext broker,
      ActiveCoordinator coordinator,
      KafkaGroupRequest request,
      CompletableFuture<KafkaGroupResponse> answer) {
    this.broker = broker;
    this.coordinator = coordinator;
    this.request = request;
    this.answer = answer;
  }

  static boolean takes(KafkaGroupRequest request, CoordinatorMachine machine) {
    return request.hasConsumerHeartbeat()
        || ((request.hasJoin() || request.hasSync() || request.hasHeartbeat() || request.hasLeave())
            && machine.hasConsumers(request.getGroup()));
  }

  @Override
  public int costBytes() {
    return request.getSerializedSize() + LocalCoordinators.OVERHEAD_BYTES;
  }

  @Override
  public @Nullable EntryDraft draft(Place place, StateMachine state) {
    if (place.term() != coordinator.term()) {
      return null;
    }
    machine = (CoordinatorMachine) state;
    KafkaGroupResponse idle =
        request.hasJoin() && !KafkaGroup.hasValidTimeout(request.getJoin())
            ? GroupCode.INVALID_SESSION_TIMEOUT.response(request.getSender().getMemberId())
            : machine.answerIfIdle(request);
    if (idle != null) {
      withoutEntry = idle;
      return null;
    }
    KafkaGroupChange.Builder change =
        KafkaGroupChange.newBuilder().setMember(machine.completed(request));
    KafkaCoordinator classic = coordinator.kafka(machine);
    KafkaGroupRecord running =
        request.hasConsumerHeartbeat() && request.getGeneration() == 0
            ? classic.members(request.getGroup())
            : null;
    if (running != null) {
      KafkaGroupRecord converted = Migration.convertible(running, broker.image());
      if (converted == null) {
        withoutEntry = GroupCode.GROUP_ID_NOT_FOUND.response();
        return null;
      }
      change.setConverted(converted);
    }
    admission = KafkaProposal.admit(broker, machine, request, change, place);
    EntryDraft draft = admission.draft(place.nextOffset(), place.lastMaxTimestampMs());
    if (draft != null && running != null) {
      classic.unload(request.getGroup());
    }
    return draft;
  }

  @Override
  public void onSettled() {
    end(admission == null ? withoutEntry : admission.refused().getKafka());
  }

  @Override
  public void onCommitted(long index, long term) {
    // A refused conversion leaves the group classic.
    coordinator.kafka(Objects.requireNonNull(machine)).groupChanged(request.getGroup());
    end(Objects.requireNonNull(admission).applied(index).getKafka());
  }

  @Override
  public void onFailed(ProposalFailure failure) {
    if (admission != null) {
      admission.end();
    }
    answer.complete(GroupCode.NOT_COORDINATOR.response());
  }

  private void end(KafkaGroupResponse response) {
    if (machine != null) {
      coordinator.warnIfFull(request, response);
      coordinator.renewLease(
          request.getGroup(),
          machine.consumer(request.getGroup(), request.getSender().getMemberId()));
    }
    if (!response.getNeedsPlan()) {
      answer.complete(response);
      return;
    }
    // As in Kafka, the response has the partitions of the new plan.
    KafkaGroupRequest.Builder again =
        request.toBuilder().setGeneration(response.getGroup().getGeneration());
    again
        .getConsumerHeartbeatBuilder()
        .clearHasTopics()
        .clearTopics()
        .clearRegex()
        .clearRack()
        .clearAssignor()
        .clearRebalanceTimeoutMs();
    CompletableFuture<KafkaGroupResponse> second = new CompletableFuture<>();
    CompletableFuture<Boolean> planned = coordinator.awaitPlan(request.getGroup());
    Async.schedule(broker, () -> planned.complete(false), PLAN_WAIT_MS);
    Async.detach(
        planned.thenRun(() ->
            broker
                .raft()
                .propose(
                    coordinator.raftGroupId(),
                    new ConsumerProposal(broker, coordinator, again.build(), second))));
    Async.whenDone(
        second,
        (last, thrown) -> answer.complete(withAssignment(Objects.requireNonNull(last), response)));
  }

  private static KafkaGroupResponse withAssignment(
      KafkaGroupResponse last, KafkaGroupResponse first) {
    return last.getError() != 0 || last.hasAssignment() || !first.hasAssignment()
        ? last
        : last.toBuilder().setAssignment(first.getAssignment()).build();
  }
}
