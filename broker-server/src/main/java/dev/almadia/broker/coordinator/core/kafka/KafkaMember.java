// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core.kafka;

import dev.almadia.internal.v1.KafkaAssignment;
import dev.almadia.internal.v1.KafkaGroupResponse;
import dev.almadia.internal.v1.KafkaMemberRecord;
import dev.almadia.internal.v1.KafkaProtocol;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A member of a {@link KafkaGroup}, with its waiting requests and its timeout. Shard thread only.
 */
final class KafkaMember {
  private KafkaMemberRecord record;
  private @Nullable Consumer<KafkaGroupResponse> waitingJoin;
  private @Nullable Consumer<KafkaGroupResponse> waitingSync;
  private long deadlineMs = Long.MAX_VALUE;

  /** Whether it has not been in a generation yet. */
  private boolean isNew;

  KafkaMember(KafkaMemberRecord record) {
    this.record = record;
  }

  /**
   * A member that expires at the deadline although its join waits, because its client may be gone.
   */
  static KafkaMember newcomer(KafkaMemberRecord record, long deadlineMs) {
    KafkaMember member = new KafkaMember(record);
    member.isNew = true;
    member.deadlineMs = deadlineMs;
    return member;
  }

  String id() {
    return record.getIdentity().getMemberId();
  }

  boolean isStatic() {
    return record.getIdentity().hasInstanceId();
  }

  KafkaMemberRecord record() {
    return record;
  }

  /** Its record without the other protocols. */
  KafkaMemberRecord recordFor(String protocol) {
    return record.toBuilder()
        .clearProtocols()
        .addAllProtocols(
            record.getProtocolsList().stream()
                .filter(one -> one.getName().equals(protocol))
                .limit(1)
                .toList())
        .build();
  }

  List<String> protocolNames() {
    return record.getProtocolsList().stream().map(KafkaProtocol::getName).toList();
  }

  /** Whether the join repeats its protocols and their metadata. */
  boolean hasProtocolsOf(KafkaMemberRecord joining) {
    return record.getProtocolsList().equals(joining.getProtocolsList());
  }

  /** Takes the protocols and timeouts of a later join. */
  void update(KafkaMemberRecord joining) {
    record = recordAfter(joining);
  }

  KafkaMemberRecord recordAfter(KafkaMemberRecord joining) {
    return joining.toBuilder()
        .setIdentity(record.getIdentity())
        .setAssignment(record.getAssignment())
        .setJoinTimeMs(record.getJoinTimeMs())
        .build();
  }

  void assign(KafkaAssignment assignment) {
    record = record.toBuilder().setAssignment(assignment).build();
  }

  /** When it expires. A member cannot send heartbeats while its join or sync waits. */
  long deadlineMs() {
    return !isNew && (waitingJoin != null || waitingSync != null) ? Long.MAX_VALUE : deadlineMs;
  }

  void renew(long nowMs) {
    deadlineMs = nowMs + record.getSessionTimeoutMs();
  }

  boolean hasJoined() {
    return waitingJoin != null;
  }

  /** Parks a join. An earlier one is answered, because it would block its connection forever. */
  void awaitGeneration(Consumer<KafkaGroupResponse> reply) {
    answerJoin(GroupCode.REBALANCE_IN_PROGRESS.response(id()));
    waitingJoin = reply;
  }

  void enterGeneration(KafkaGroupResponse response, long nowMs) {
    answerJoin(response);
    renew(nowMs);
    isNew = false;
  }

  /** Parks a sync, and answers an earlier one. */
  void awaitAssignment(Consumer<KafkaGroupResponse> reply, long nowMs) {
    answerSync(GroupCode.REBALANCE_IN_PROGRESS.response(), nowMs);
    waitingSync = reply;
  }

  /** Answers its sync, if one waits. */
  void answerSync(KafkaGroupResponse response, long nowMs) {
    if (waitingSync != null) {
      waitingSync.accept(response);
      waitingSync = null;
      renew(nowMs);
    }
  }

  /** Answers the waiting requests of a member that was removed. */
  void dismiss(GroupCode error) {
    answerJoin(error.response(error == GroupCode.UNKNOWN_MEMBER_ID ? "" : id()));
    answerSync(error.response(), 0);
  }

  private void answerJoin(KafkaGroupResponse response) {
    if (waitingJoin != null) {
      waitingJoin.accept(response);
      waitingJoin = null;
    }
  }
}
