// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.raft.core.Role;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.shard.GroupView;
import java.util.List;
import org.junit.jupiter.api.Test;

class StoreSearchTest {
  /** A follower that has committed the entries up to 30. */
  private static GroupView follower(long firstIndex, long durableIndex) {
    return new GroupView(
        7,
        2,
        Role.FOLLOWER,
        3,
        1,
        false,
        GroupConfig.ofVoters(List.of(1, 2, 3)),
        0,
        firstIndex,
        100,
        30,
        3,
        durableIndex,
        30,
        200,
        30,
        List.of());
  }

  @Test
  void aDurableEntryCountsAsItIsFound() {
    GroupView view = follower(10, 20);
    for (long found = 10; found <= 20; found++) {
      assertThat(StoreSearch.isOfLog(view, found)).isTrue();
      assertThat(StoreSearch.scanStart(view, found)).isEqualTo(found);
    }
  }

  @Test
  void aScanBeginsBehindTheDurableEntriesIfTheyLackWhatIsSought() {
    GroupView view = follower(10, 20);
    for (long found : new long[] {0, 21, 25}) {
      assertThat(StoreSearch.isOfLog(view, found)).isFalse();
      assertThat(StoreSearch.scanStart(view, found)).isEqualTo(21);
    }
  }

  @Test
  void nothingInTheStoreCountsWhileAResetWaitsForTheDisk() {
    GroupView view = follower(10, 9);
    for (long found = 0; found <= 15; found++) {
      assertThat(StoreSearch.isOfLog(view, found)).isFalse();
      assertThat(StoreSearch.scanStart(view, found)).isEqualTo(10);
    }
  }
}
