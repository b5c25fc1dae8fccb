// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.broker.coordinator.core.Admission;
import dev.almadia.broker.coordinator.core.CoordinatorMachine;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.ReplicatedCommands;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.shard.Proposal;
import dev.almadia.raft.shard.ProposalFailure;
import dev.almadia.raft.shard.StateMachine;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Appends commands to the coordinators that this broker leads, each after its {@link Admission}.
 * Any thread.
 */
public record CoordinatorCommands(BrokerContext broker) {
  /**
   * Proposes a command. A refusal is in the result.
   *
   * @param bytes its size, about
   * @param command builds it on the shard thread, from the state and the log's time
   */
  public CompletableFuture<GroupResult> propose(
      long coordinator, int bytes, BiFunction<CoordinatorMachine, Long, GroupCommand> command) {
    CompletableFuture<GroupResult> result = new CompletableFuture<>();
    broker
        .raft()
        .propose(
            coordinator,
            new Proposal() {
              private @Nullable Admission admission;

              @Override
              public int costBytes() {
                return bytes + LocalCoordinators.OVERHEAD_BYTES;
              }

              @Override
              public @Nullable EntryDraft draft(Place place, StateMachine state) {
                CoordinatorMachine machine = (CoordinatorMachine) state;
                admission = machine.admit(command.apply(machine, place.nowMs()));
                return admission.draft(place.nextOffset(), place.lastMaxTimestampMs());
              }

              @Override
              public void onSettled() {
                result.complete(Objects.requireNonNull(admission).refused());
              }

              @Override
              public void onCommitted(long index, long term) {
                result.complete(Objects.requireNonNull(admission).applied(index));
              }

              @Override
              public void onFailed(ProposalFailure failure) {
                if (admission != null) {
                  admission.end();
                }
                int number = (int) (coordinator - MetadataImage.FIRST_COORDINATOR_RAFT_GROUP);
                result.completeExceptionally(
                    new BrokerException(
                        ReplicatedCommands.errorOf(
                            broker.brokerId(), TopicNames.GROUPS, number, failure)));
              }
            });
    return result;
  }
}
