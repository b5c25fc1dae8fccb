// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.group;

import static dev.almadia.kafka.group.PublishedCoordinator.GROUP;

import dev.almadia.broker.coordinator.core.CoordinatorListener;
import dev.almadia.broker.coordinator.core.CoordinatorMachine;
import dev.almadia.broker.coordinator.core.kafka.GroupCode;
import dev.almadia.broker.coordinator.core.kafka.KafkaCoordinator;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.KafkaGroupChange;
import dev.almadia.internal.v1.KafkaGroupRecord;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.internal.v1.KafkaGroupResponse;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.shard.GroupView;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/** Runs our coordinator and state machine, with a virtual clock and a log that commits at once. */
final class OwnCoordinator implements CoordinatorListener {
  private final CoordinatorMachine machine = new CoordinatorMachine(this);
  private long index;
  private long nowMs;
  private KafkaCoordinator leader = new KafkaCoordinator(machine, topic -> true, () -> nowMs);

  CompletableFuture<KafkaGroupResponse> send(KafkaGroupRequest request) {
    var answer = new CompletableFuture<KafkaGroupResponse>();
    KafkaCoordinator.Step step = leader.handle(request, answer::complete);
    step.end(step.change() == null ? GroupCode.NONE.response() : apply(step.change()));
    return answer;
  }

  private KafkaGroupResponse apply(KafkaGroupChange change) {
    byte[] payload =
        GroupCommand.newBuilder().setGroup(GROUP).setKafka(change).build().toByteArray();
    machine.apply(
        Entry.seal(1, new EntryId(1, ++index), new EntryDraft(EntryKind.CONTROL, 0, 0, payload)));
    return machine.resultOf(index).getKafka();
  }

  /** Runs each timeout up to this time, at its own time. */
  void advanceTo(long untilMs) {
    while (leader.dueMs() <= untilMs) {
      nowMs = leader.dueMs();
      leader.timeouts().forEach(this::send);
    }
    nowMs = untilMs;
  }

  /** Replaces the leader by one that knows only a checkpoint. */
  void failOver() {
    leader.close();
    machine.restore(machine.checkpoint());
    leader = new KafkaCoordinator(machine, topic -> true, () -> nowMs);
  }

  KafkaGroupRecord stored() {
    return machine.generationOf(GROUP);
  }

  KafkaGroupRecord current() {
    return Objects.requireNonNullElse(leader.describe(GROUP), stored());
  }

  long offset() {
    return machine.group(GROUP).getPartitions(0).getCommittedOffset();
  }

  @Override
  public void groupChanged(String group) {}

  @Override
  public void viewChanged(GroupView view) {}
}
