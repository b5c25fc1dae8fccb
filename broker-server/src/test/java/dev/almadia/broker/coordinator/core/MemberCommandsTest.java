// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.OffsetResult;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.v1.Failure;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MemberCommandsTest {
  private final MemberCommands commands = new MemberCommands("billing", "m1", 7);
  private final List<String> answers = new ArrayList<>();

  @Test
  void oneCommandIsUnderWayAtATime() {
    commit("a", offset(1, 10));
    GroupCommand first = commands.next();
    commit("b", offset(1, 20));

    assertThat(first.getGroup()).isEqualTo("billing");
    assertThat(first.getCommit().getMemberId()).isEqualTo("m1");
    assertThat(first.getCommit().getMemberEpoch()).isEqualTo(7);
    assertThat(commands.next()).isNull();

    commands.done(committed(10));
    assertThat(offsets(commands.next())).containsExactly("1:20");
  }

  @Test
  void commitsThatWaitAreOneCommandAndEachGetsItsAnswer() {
    commit("a", offset(1, 10));
    commit("b", offset(2, 5), offset(1, 30));
    commit("c", offset(1, 20));

    assertThat(offsets(commands.next())).containsExactly("1:30", "2:5");
    commands.done(committed(30, 5));

    assertThat(answers).containsExactly("a 30", "b 5 30", "c 30");
    assertThat(commands.isEmpty()).isTrue();
  }

  @Test
  void aPartitionIsLetGoBehindTheCommitsThatCameBefore() {
    commit("a", offset(1, 10));
    commands.letGo(1, result -> answers.add("1 is gone"));
    commands.letGo(2, result -> answers.add("2 is gone"));
    commit("b", offset(3, 30));

    assertThat(offsets(commands.next())).containsExactly("1:10");
    commands.done(committed(10));
    assertThat(commands.next().getRelease().getPartitionSessionIdsList()).containsExactly(1L, 2L);
    commands.done(GroupResult.getDefaultInstance());
    assertThat(offsets(commands.next())).containsExactly("3:30");
    commands.done(committed(30));

    assertThat(answers).containsExactly("a 10", "1 is gone", "2 is gone", "b 30");
  }

  @Test
  void aRefusedCommandRefusesAllThatIsInIt() {
    commit("a", offset(1, 10));
    commit("b", offset(2, 10));
    commands.next();

    commands.failed(Failure.newBuilder().setReason("MEMBER_FENCED").build());

    assertThat(answers).containsExactly("a MEMBER_FENCED", "b MEMBER_FENCED");
  }

  @Test
  void aCommandIsBounded() {
    for (int i = 0; i < 3; i++) {
      int from = i * 600;
      commit(
          "c" + i,
          IntStream.range(from, from + 600)
              .mapToObj(id -> offset(id, 1))
              .toArray(OffsetToCommit[]::new));
    }

    assertThat(commands.next().getCommit().getOffsetsCount()).isEqualTo(600);
  }

  @Test
  void whoGoesLeavesOneLastCommit() {
    commit("a", offset(1, 10));
    commands.next();
    commit("b", offset(1, 20));
    commands.letGo(2, result -> answers.add("never"));
    commit("c", offset(3, 30), offset(1, 15));

    assertThat(offsets(commands.rest())).containsExactly("1:20", "3:30");
    assertThat(commands.rest()).isNull();
  }

  private void commit(String name, OffsetToCommit... offsets) {
    commands.commit(
        List.of(offsets),
        results -> {
          StringBuilder answer = new StringBuilder(name);
          for (OffsetResult result : results) {
            answer
                .append(' ')
                .append(
                    result.hasFailure()
                        ? result.getFailure().getReason()
                        : result.getCommittedOffset());
          }
          answers.add(answer.toString());
        });
  }

  private static OffsetToCommit offset(long sessionId, long offset) {
    return OffsetToCommit.newBuilder().setPartitionSessionId(sessionId).setOffset(offset).build();
  }

  private static List<String> offsets(GroupCommand command) {
    return command.getCommit().getOffsetsList().stream()
        .map(one -> one.getPartitionSessionId() + ":" + one.getOffset())
        .toList();
  }

  private static GroupResult committed(long... offsets) {
    GroupResult.Builder result = GroupResult.newBuilder();
    for (long offset : offsets) {
      result.addOffsets(OffsetResult.newBuilder().setCommittedOffset(offset));
    }
    return result.build();
  }

  @Test
  void aGiveBackCancelsTheWaitingCommitOfItsPartition() {
    commit("a", offset(1, 30), offset(2, 5));
    commit("b", offset(1, 10).toBuilder().setGivesBack(true).build());

    GroupCommand command = commands.next();

    assertThat(offsets(command)).containsExactly("1:10", "2:5");
    assertThat(command.getCommit().getOffsets(0).getGivesBack()).isTrue();
  }
}
