// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Lineage;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.SegmentChange;
import dev.almadia.raft.core.EntryId;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Seeded histories of a list, which fork as the copies of a data directory do. */
class OwnershipTest {
  private static final int SEEDS = 300;

  /** A list with all its earlier states. */
  private static final class History {
    final List<SegmentList> lists = new ArrayList<>();
    final Random random;
    final boolean hasEpochs;
    long term;
    int epoch;

    History(Random random, boolean hasEpochs, List<SegmentList> before) {
      this.random = random;
      this.hasEpochs = hasEpochs;
      lists.addAll(before);
      term = list().state().getTerm();
      elect();
    }

    SegmentList list() {
      return lists.get(lists.size() - 1);
    }

    void elect() {
      term++;
      epoch = hasEpochs ? 1 + random.nextInt(Integer.MAX_VALUE) : Lineage.NONE;
    }

    History roll() {
      long end = Math.max(list().endOffset(), list().state().getStartOffset());
      return add(end, end + 1 + random.nextInt(3), epoch);
    }

    History add(long firstOffset, long endOffset, int epochOfName) {
      var change = SegmentChange.newBuilder().setEpoch(epoch);
      change
          .getSegmentBuilder()
          .setName(list().newName(term, random.nextInt(Integer.MAX_VALUE), epochOfName))
          .setFirstOffset(firstOffset)
          .setEndOffset(endOffset)
          .setUploaded(true);
      lists.add(list().with(change.build(), new EntryId(term, term)));
      return this;
    }

    History run(int steps) {
      for (int step = 0; step < steps; step++) {
        List<Segment> all = list().segments();
        int choice = random.nextInt(6);
        if (choice == 0) {
          elect();
        } else if (choice == 1 && all.size() > 1) {
          int first = random.nextInt(all.size() - 1);
          add(all.get(first).getFirstOffset(), all.get(first + 1).getEndOffset(), Lineage.NONE);
        } else if (choice == 2) {
          lists.add(list().from(random.nextLong(list().endOffset() + 1)));
        } else {
          roll();
        }
      }
      return this;
    }
  }

  private static History history(long seed, boolean hasEpochs) {
    return new History(new Random(seed), hasEpochs, List.of(SegmentList.EMPTY)).roll().run(12);
  }

  private static boolean isOwn(SegmentList manifest, SegmentList own) {
    return DocumentName.of(ObjectKeys.manifestName(manifest, 5)).isIn(own.lineage());
  }

  private static Stream<Stamp> stampsOf(SegmentList list) {
    return list.segments().stream()
        .map(segment -> Stamp.of(segment.getName() + ObjectKeys.SEGMENT));
  }

  @Test
  void nothingThatAHistoryHasListedIsForeignToIt() {
    for (int seed = 0; seed < SEEDS; seed++) {
      History one = history(seed, true);
      SegmentList own = one.list();
      assertThat(one.lists.subList(1, one.lists.size()))
          .as("seed %d", seed)
          .allMatch(earlier -> isOwn(earlier, own) && Ownership.canFollow(earlier, own))
          .allMatch(
              earlier -> stampsOf(earlier).noneMatch(stamp -> Ownership.isForeign(stamp, own)));
    }
  }

  @Test
  void whatTheOriginalDidAfterTheCopyStaysForeignHoweverFarTheCopyGets() {
    for (int seed = 0; seed < SEEDS; seed++) {
      History original = history(seed, true);
      History copy = new History(original.random, true, original.lists).run(seed % 40);
      SegmentList later = original.roll().list();
      assertThat(isOwn(later, copy.list())).as("seed %d", seed).isFalse();
      assertThat(stampsOf(later))
          .as("seed %d", seed)
          .anyMatch(stamp -> Ownership.isForeign(stamp, copy.list()));
    }
  }

  @Test
  void withoutEpochsAManifestIsFoundForeignWhileTheCopyHasOnlyRolled() {
    for (int seed = 0; seed < SEEDS; seed++) {
      History original = history(seed, false);
      History copy = new History(original.random, false, original.lists);
      SegmentList later = original.roll().roll().list();
      for (int rolls = 0; rolls < 5; rolls++) {
        assertThat(Ownership.canFollow(later, copy.list())).as("seed %d", seed).isFalse();
        copy.roll();
      }
    }
  }

  @Test
  void twoHistoriesNeverWriteTheSameKey() {
    for (int seed = 0; seed < SEEDS; seed++) {
      History shared = history(seed, false);
      assertThat(
              ObjectKeys.manifestName(
                  new History(shared.random, false, shared.lists).roll().list(), 0))
          .isNotEqualTo(
              ObjectKeys.manifestName(
                  new History(shared.random, false, shared.lists).roll().list(), 0));
    }
  }

  @Test
  void theSuccessorsOfGarbageHoldAllItsKeptRecords() {
    for (int seed = 0; seed < SEEDS; seed++) {
      History one = history(seed, true).run(12);
      SegmentList own = one.list();
      SegmentList oldest = one.lists.get(one.random.nextInt(one.lists.size()));
      for (Segment gone :
          one.lists.stream().flatMap(list -> list.segments().stream()).distinct().toList()) {
        if (!own.contains(gone) && gone.getEndOffset() > own.state().getStartOffset()) {
          assertThat(
                  Ownership.successors(List.of(gone.getName() + ObjectKeys.SEGMENT), oldest, own))
              .as("seed %d", seed)
              .contains(own.segments().get(own.numberOf(gone.getEndOffset() - 1)));
        }
      }
    }
  }

  @Test
  void namesKeepTheNumbersThatTheLastReleaseReads() {
    assertThat(DocumentName.of("12-40-3.manifest")).isEqualTo(new DocumentName(3, 12, 0, 0));
    assertThat(DocumentName.of("3-12.catalog")).isEqualTo(new DocumentName(3, 12, 0, 0));
    SegmentList list = history(1, false).list();
    assertThat(ObjectKeys.manifestName(list, 0))
        .matches(
            list.version()
                + "-"
                + list.state().getStartOffset()
                + "-\\d+-"
                + list.state().getTerm()
                + "\\.manifest");
    assertThat(list.state().hasLineage()).isFalse();
  }
}
