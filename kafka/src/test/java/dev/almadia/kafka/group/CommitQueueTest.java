// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.group;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.security.CallRights;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.internal.v1.KafkaGroupResponse;
import dev.almadia.internal.v1.KafkaIdentity;
import dev.almadia.internal.v1.KafkaOffset;
import dev.almadia.internal.v1.KafkaOffsets;
import dev.almadia.v1.ErrorReason;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class CommitQueueTest {
  private record Sent(
      KafkaGroupRequest request,
      CallRights rights,
      CompletableFuture<KafkaGroupResponse> response) {}

  private final Deque<Sent> inFlight = new ArrayDeque<>();
  private final List<Errors> results = new ArrayList<>();
  private boolean isDisconnected;
  private Decision<Decision.Ok> access = Decision.ok();
  private final CommitQueue queue = new CommitQueue(Runnable::run, () -> isDisconnected);

  @Test
  void waitingCommitsShareARequestAndTheLastOffsetWins() {
    add(commit(0, 5), commit(0, 9), commit(1, 7), commit(0, 3));

    assertThat(answer(Errors.NONE)).containsExactly(5L);
    assertThat(results).hasSize(1);
    assertThat(answer(Errors.NONE)).containsExactly(3L, 7L);
    assertThat(results).hasSize(4).containsOnly(Errors.NONE);
  }

  @Test
  void anotherGroupMemberOrGenerationKeepsItsPlaceAndItsResult() {
    for (var other :
        List.of(
            commit(0, 3).setGroup("other"),
            commit(0, 3).setGeneration(2),
            commit(0, 3).setSender(KafkaIdentity.newBuilder().setMemberId("other")))) {
      add(commit(0, 1), commit(0, 2), other, commit(0, 4));

      for (long offset = 1; offset <= 4; offset++) {
        assertThat(answer(offset == 3 ? Errors.ILLEGAL_GENERATION : Errors.NONE))
            .containsExactly(offset);
      }
      assertThat(results).endsWith(Errors.NONE, Errors.ILLEGAL_GENERATION, Errors.NONE);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"INVALID_COMMIT_OFFSET_SIZE", "STALE_MEMBER_EPOCH"})
  void aMergedRequestIsSplitIfOneOfItsOffsetsMayBeAtFault(Errors error) {
    add(commit(0, 1), commit(0, 2), commit(1, 3));
    answer(Errors.NONE);

    assertThat(answer(error)).containsExactly(2L, 3L);
    assertThat(answer(Errors.NONE)).containsExactly(2L);
    assertThat(answer(error)).containsExactly(3L);
    assertThat(results).containsExactly(Errors.NONE, Errors.NONE, error);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void waitingCommitsFailAfterAnUnknownOutcomeOrADisconnect(boolean disconnects) {
    add(commit(0, 1), commit(0, 2));

    isDisconnected = disconnects;
    answer(disconnects ? Errors.NONE : Errors.NOT_COORDINATOR);

    assertThat(inFlight).isEmpty();
    assertThat(results).hasSize(2).endsWith(Errors.NOT_COORDINATOR);
  }

  @Test
  void anUnknownOutcomeFailsOnlyTheWaitingCommitsOfItsGroup() {
    add(commit(0, 1), commit(0, 2).setGroup("other"), commit(0, 3));

    answer(Errors.NOT_COORDINATOR);

    assertThat(answer(Errors.NONE)).containsExactly(2L);
    assertThat(inFlight).isEmpty();
    assertThat(results)
        .containsExactly(Errors.NOT_COORDINATOR, Errors.NOT_COORDINATOR, Errors.NONE);
  }

  @Test
  void aMergedRequestNeedsTheRightsOfEachCommit() {
    add(commit(0, 1), commit(0, 2));
    var unused = queue.add(commit(1, 3).build(), () -> access, this::send);
    add(commit(0, 4));
    answer(Errors.NONE);
    CallRights rights = inFlight.element().rights();
    assertThat(rights.check().isRefused()).isFalse();

    access = Decision.refuse(BrokerError.of(ErrorReason.ERROR_REASON_NO_LEADER, "Revoked"));

    assertThat(rights.check().isRefused()).isTrue();
  }

  private void add(KafkaGroupRequest.Builder... commits) {
    for (var commit : commits) {
      var unused = queue.add(commit.build(), Decision::ok, this::send).thenAccept(results::add);
    }
  }

  private CompletableFuture<KafkaGroupResponse> send(KafkaGroupRequest request, CallRights rights) {
    inFlight.add(new Sent(request, rights, new CompletableFuture<>()));
    return inFlight.getLast().response();
  }

  /** Answers the only request in flight, and returns its offsets. */
  private List<Long> answer(Errors error) {
    assertThat(inFlight).hasSize(1);
    Sent sent = inFlight.remove();
    sent.response().complete(KafkaGroupResponse.newBuilder().setError(error.code()).build());
    return sent.request().getCommit().getOffsetsList().stream()
        .map(KafkaOffset::getOffset)
        .toList();
  }

  private static KafkaGroupRequest.Builder commit(int partition, long offset) {
    return MemberMessages.from("group", 1, "member", null)
        .setCommit(
            KafkaOffsets.newBuilder()
                .addOffsets(KafkaOffset.newBuilder().setPartition(partition).setOffset(offset)));
  }
}
