// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.internal.v1.AskClusterResponse;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SetAsideDecisionTest {
  private final SetAsideDecision decision = new SetAsideDecision(3, "ours", "/data", 1);

  private static AskClusterResponse.Builder answer(int broker) {
    AskClusterResponse.Builder answer =
        AskClusterResponse.newBuilder()
            .setBrokerId(broker)
            .setClusterId("ours")
            .setMetadataLeaderBrokerId(1);
    List.of(1, 2, 3)
        .forEach(
            id -> answer.addBrokersBuilder().setBrokerId(id).setInternalEndpoint("b" + id + ":1"));
    return answer;
  }

  private boolean hearTwice(AskClusterResponse.Builder... answers) {
    List<AskClusterResponse> all =
        Stream.of(answers).map(AskClusterResponse.Builder::build).toList();
    decision.hear(all);
    decision.hear(all);
    return decision.maySetAside();
  }

  @Test
  void theLeaderMustSayRepeatedlyThatTheDiskIsNotNeeded() {
    decision.hear(List.of(answer(1).setNeededFor("").build()));
    decision.hear(List.of());
    decision.hear(List.of(answer(1).setNeededFor("").build()));
    assertThat(decision.maySetAside()).isFalse();
    assertThat(hearTwice(answer(1).setNeededFor(""))).isTrue();
  }

  @Test
  void theWordOfAFollowerOrOfAnotherClusterDoesNotCount() {
    assertThat(hearTwice(answer(2).setNeededFor(""))).isFalse();
    assertThat(hearTwice(answer(1).setNeededFor("").setClusterId("theirs"))).isFalse();
  }

  @Test
  void aBrokerWaitsForTheProofUnlessItsDiskIsTooFull() {
    assertThat(hearTwice(answer(1).setNeededFor(DiskNeed.BEING_READ))).isFalse();
    assertThat(decision.isLikely()).isTrue();

    assertThat(decision.checkDirectory(10, 9, 0, false)).isNotEmpty();
    assertThat(hearTwice(answer(1).setNeededFor(DiskNeed.BEING_READ))).isFalse();
    assertThat(decision.isLikely()).isFalse();
    assertThat(decision.advice()).contains("more than half full", "almadia repair --data /data");
  }

  @Test
  void aDiskThatWasGivenUpDoesNotComeBackEmpty() {
    assertThat(hearTwice(answer(1).setNeededFor("").setDecommissioned(true))).isFalse();
  }

  @Test
  void theAdviceNamesTheSilentBrokersAndTheRepair() {
    assertThat(hearTwice(answer(1).setNeededFor("partition 0 of t"))).isFalse();
    assertThat(decision.advice())
        .contains("partition 0 of t", "start broker 2", "almadia repair --data /data");
    assertThat(hearTwice(answer(1).setNeededFor("partition 0 of t"), answer(2))).isFalse();
    assertThat(decision.advice()).doesNotContain("start");
  }

  @Test
  void aDirectoryNeedsRoomAndFewEarlierFoldersAndNoObjectStore() {
    assertThat(decision.checkDirectory(10, 10, SetAsideDecision.FOLDERS_MAX - 1, false)).isEmpty();
    assertThat(decision.checkDirectory(10, 9, 0, false)).contains("no room");
    assertThat(decision.checkDirectory(10, 10, SetAsideDecision.FOLDERS_MAX, false))
        .contains("replace the disk");
    assertThat(decision.checkDirectory(10, 10, 0, true)).contains("object store");
  }
}
