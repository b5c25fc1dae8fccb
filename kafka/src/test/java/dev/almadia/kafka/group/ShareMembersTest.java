// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.group;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.config.FairShares;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ShareMembersTest {
  private final AtomicLong nowNanos = new AtomicLong();
  private final FairShares jobs = new FairShares(128 << 20);
  private final ShareMembers members = new ShareMembers(nowNanos::get, jobs, jobs.limit());

  /** The member takes a little more than a quarter of a group's memory. */
  private boolean join(String group, String id) {
    String clientId = "x".repeat(512 << 10);
    return members
        .put(
            group,
            "key:ads",
            new ShareMembers.Beat(new ShareMembers.Member(id, null, clientId, "", List.of()), 0, 0),
            5_000)
        .isPresent();
  }

  private int beat(String id, int epoch, long assignment) {
    var member = new ShareMembers.Member(id, null, "", "", List.of());
    return members
        .put("g", "key:shop", new ShareMembers.Beat(member, epoch, assignment), 5_000)
        .orElseThrow();
  }

  @Test
  void theEpochRisesOnlyWithAChangeOfMembersOrAssignments() {
    assertThat(
            List.of(
                beat("a", 0, 7),
                beat("a", 1, 7),
                beat("a", 1, 8),
                beat("b", 0, 8),
                beat("a", 2, 8)))
        .containsExactly(1, 1, 2, 3, 3);
    members.remove("g", "b");
    assertThat(members.epochOf("g")).isEqualTo(4);
  }

  @Test
  void aMemberThatLostTwoResponsesIsNotFenced() {
    beat("a", 4, 0);
    beat("a", 5, 1);
    beat("a", 5, 2);

    assertThat(IntStream.range(0, 10).filter(members.get("g", "a")::accepts))
        .containsExactly(5, 6, 7);
  }

  @Test
  void aMemberFromAnotherCoordinatorGetsNoLowerEpoch() {
    assertThat(beat("a", 41, 0)).isEqualTo(42);
    assertThat(beat("b", Integer.MAX_VALUE, 0)).isEqualTo(Integer.MAX_VALUE);
  }

  @Test
  void aFullGroupKeepsItsMembersAndLeavesRoomForOthers() {
    assertThat(Stream.of("a", "b", "c", "d", "a").map(id -> join("full", id)))
        .containsExactly(true, true, true, false, true);
    assertThat(join("other", "a")).isTrue();
  }

  @Test
  void silentMembersMakeRoomInAFullBroker() {
    assertThat(IntStream.range(0, 40).filter(group -> join("g" + group, "a")).count())
        .isEqualTo(13);
    nowNanos.set(TimeUnit.SECONDS.toNanos(4));
    join("g0", "a");
    nowNanos.set(TimeUnit.SECONDS.toNanos(6));

    assertThat(join("late", "a")).isTrue();
    assertThat(members.of("g0")).hasSize(1);
    assertThat(members.of("g1")).isEmpty();
  }

  @Test
  void onePrincipalLeavesRoomForAnotherAndSilenceReleasesAll() {
    IntStream.range(0, 40).forEach(group -> join("g" + group, "a"));

    assertThat(beat("a", 0, 0)).isEqualTo(1);
    assertThat(jobs.used()).isEqualTo(members.usage().used());

    nowNanos.set(TimeUnit.SECONDS.toNanos(6));
    assertThat(List.of(members.usage().used(), jobs.used())).containsOnly(0L);
  }
}
