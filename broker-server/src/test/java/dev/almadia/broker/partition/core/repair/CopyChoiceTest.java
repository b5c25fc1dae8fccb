// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.repair;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.internal.v1.ReadEntriesResponse;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.store.Damage;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CopyChoiceTest {
  private static final long GROUP = 7;
  private static final Entry ORIGINAL = entry(3, EntryKind.DATA);
  private static final Entry STALE = entry(2, EntryKind.DATA);
  private static final Entry STAND_IN = entry(3, EntryKind.LOST);
  private static final CopyChoice.Own UNKNOWN = new CopyChoice.Own(0, 0, EntryId.ZERO, 0, 0);

  private static Entry entry(long term, EntryKind kind) {
    return Entry.seal(GROUP, new EntryId(term, 5), new EntryDraft(kind, 10, 0, new byte[] {1}));
  }

  private static ReadEntriesResponse.Builder answer(Entry entry) {
    return ReadEntriesResponse.newBuilder().setNextIndex(6).addEntries(EntryCopies.encode(entry));
  }

  private static CopyChoice choice(
      CopyChoice.Own own, EntryHeader stored, ReadEntriesResponse.Builder... answers) {
    CopyChoice choice = new CopyChoice(new Damage(GROUP, 5, 5, "bad"), own);
    Stream.of(answers).forEach(one -> choice.add(one.build(), index -> stored));
    return choice;
  }

  @Test
  void takesOnlyTheCopyWithTheOwnHeader() {
    CopyChoice choice = choice(UNKNOWN, ORIGINAL.header(), answer(STALE), answer(ORIGINAL));

    assertThat(choice.chosen()).extracting(Entry::header).containsExactly(ORIGINAL.header());
    assertThat(choice.request()).isNull();
  }

  @Test
  void refusesACopyThatChangedOnItsWay() {
    var changed = answer(ORIGINAL);
    changed.getEntriesBuilder(0).setPayload(ByteString.copyFromUtf8("x"));

    assertThat(choice(UNKNOWN, ORIGINAL.header(), changed).chosen()).isEmpty();
  }

  @Test
  void theTermsAroundARangeProveACopyOnlyIfTheyAreEqual() {
    assertThat(
            choice(new CopyChoice.Own(3, 3, EntryId.ZERO, 0, 0), null, answer(ORIGINAL)).chosen())
        .hasSize(1);
    assertThat(
            choice(
                    new CopyChoice.Own(2, 3, EntryId.ZERO, 0, 0),
                    null,
                    answer(STALE),
                    answer(ORIGINAL))
                .chosen())
        .isEmpty();
  }

  @Test
  void aLaterEntryInCommonProvesACopy() {
    var own = new CopyChoice.Own(2, 4, new EntryId(4, 6), 0, 0);

    assertThat(
            choice(own, null, answer(STALE).setWitnessTerm(2), answer(ORIGINAL).setWitnessTerm(4))
                .chosen())
        .extracting(Entry::header)
        .containsExactly(ORIGINAL.header());
  }

  @Test
  void commitmentProvesACopyOnlyOnBothSidesAndInOneTerm() {
    var own = new CopyChoice.Own(0, 0, EntryId.ZERO, 1003, 5);
    var committed = answer(ORIGINAL).setTerm(1003).setCommitIndex(5);

    assertThat(choice(own, null, committed).chosen()).hasSize(1);
    assertThat(
            choice(
                    own,
                    null,
                    answer(STALE).setTerm(2).setCommitIndex(5),
                    answer(STALE).setTerm(1003).setCommitIndex(4))
                .chosen())
        .isEmpty();
    assertThat(choice(new CopyChoice.Own(0, 0, EntryId.ZERO, 1003, 4), null, committed).chosen())
        .isEmpty();
  }

  @Test
  void anEntryIsWithoutCopyOnlyIfAllHaveAnswered() {
    assertThat(choice(UNKNOWN, ORIGINAL.header(), answer(ORIGINAL)).withoutCopy()).isEmpty();
    CopyChoice choice = choice(UNKNOWN, ORIGINAL.header(), answer(STALE));
    assertThat(choice.withoutCopy()).containsExactly(new Damage(GROUP, 5, 5, "bad"));

    choice.addSilence();

    assertThat(choice.withoutCopy()).isEmpty();
  }

  @Test
  void anOriginalWinsOverAStandIn() {
    assertThat(choice(UNKNOWN, ORIGINAL.header(), answer(STAND_IN), answer(ORIGINAL)).chosen())
        .extracting(Entry::kind)
        .containsExactly(EntryKind.DATA);
  }

  @Test
  void aStandInNeedsAnAnswerOfEveryMember() {
    CopyChoice choice = choice(UNKNOWN, ORIGINAL.header(), answer(STAND_IN));
    assertThat(choice.request()).isNotNull();
    assertThat(choice.chosen()).hasSize(1);

    choice.addSilence();

    assertThat(choice.chosen()).isEmpty();
  }
}
