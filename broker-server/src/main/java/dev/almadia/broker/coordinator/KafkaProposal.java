// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.broker.coordinator.core.Admission;
import dev.almadia.broker.coordinator.core.CoordinatorMachine;
import dev.almadia.broker.coordinator.core.kafka.GroupCode;
import dev.almadia.broker.coordinator.core.kafka.KafkaCoordinator;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.KafkaGroupChange;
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
 * Takes a Kafka client's request through the coordinator's log. The request is decided while its
 * entry is drafted, so decisions and entries have the same order. Most requests append nothing and
 * only wait for earlier entries.
 */
final class KafkaProposal implements Proposal {
  private final BrokerContext broker;
  private final ActiveCoordinator coordinator;
  private final KafkaGroupRequest request;
  private final CompletableFuture<KafkaGroupResponse> answer = new CompletableFuture<>();

  private KafkaCoordinator.@Nullable Step step;
  private @Nullable Admission admission;

  /** Takes over if the group turns out to be under the consumer protocol. */
  private @Nullable ConsumerProposal consumer;

  private KafkaProposal(
      BrokerContext broker, ActiveCoordinator coordinator, KafkaGroupRequest request) {
    this.broker = broker;
    this.coordinator = coordinator;
    this.request = request;
  }

  /** Any thread. The future completes on the shard's thread and never fails. */
  static CompletableFuture<KafkaGroupResponse> submit(
      BrokerContext broker, ActiveCoordinator coordinator, KafkaGroupRequest request) {
    KafkaProposal proposal = new KafkaProposal(broker, coordinator, request);
    broker.raft().propose(coordinator.raftGroupId(), proposal);
    return proposal.answer;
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
    CoordinatorMachine machine = (CoordinatorMachine) state;
    if (ConsumerProposal.takes(request, machine)) {
      consumer = new ConsumerProposal(broker, coordinator, withJoinTime(place.nowMs()), answer);
      return consumer.draft(place, state);
    }
    step = coordinator.kafka(machine).handle(withJoinTime(place.nowMs()), this::reply);
    KafkaGroupChange change = step.change();
    if (change == null) {
      return null;
    }
    admission = admit(broker, machine, request, change.toBuilder(), place);
    return admission.draft(place.nextOffset(), place.lastMaxTimestampMs());
  }

  static Admission admit(
      BrokerContext broker,
      CoordinatorMachine machine,
      KafkaGroupRequest request,
      KafkaGroupChange.Builder change,
      Place place) {
    GroupCommand command =
        GroupCommand.newBuilder()
            .setGroup(request.getGroup())
            .setOwner(request.getPrincipal())
            .setTimeMs(place.nowMs())
            .setKafka(change.setMetadataRevision(broker.image().revision()))
            .build();
    return machine.admit(command);
  }

  private void reply(KafkaGroupResponse response) {
    coordinator.warnIfFull(request, response);
    answer.complete(response);
  }

  private KafkaGroupRequest withJoinTime(long nowMs) {
    if (!request.hasJoin()) {
      return request;
    }
    KafkaGroupRequest.Builder stamped = request.toBuilder();
    stamped.getJoinBuilder().getMemberBuilder().setJoinTimeMs(nowMs);
    return stamped.build();
  }

  @Override
  public void onSettled() {
    if (consumer != null) {
      consumer.onSettled();
    } else {
      end(admission == null ? GroupCode.NONE.response() : admission.refused().getKafka());
    }
  }

  @Override
  public void onCommitted(long index, long term) {
    if (consumer != null) {
      consumer.onCommitted(index, term);
    } else {
      end(Objects.requireNonNull(admission).applied(index).getKafka());
    }
  }

  @Override
  public void onFailed(ProposalFailure failure) {
    if (consumer != null) {
      consumer.onFailed(failure);
    } else if (admission != null) {
      admission.end();
    }
    end(GroupCode.NOT_COORDINATOR.response());
  }

  private void end(KafkaGroupResponse result) {
    if (step == null) {
      answer.complete(GroupCode.NOT_COORDINATOR.response());
    } else {
      step.end(result);
    }
  }
}
