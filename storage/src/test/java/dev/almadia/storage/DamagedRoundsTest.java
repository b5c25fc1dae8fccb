// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static dev.almadia.storage.TestLog.entry;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Wrong and unreadable bytes in the content of a journal file. */
class DamagedRoundsTest {
  private static final long INCARNATION = 77;
  private static final int PAGE = Journal.PAGE_BYTES;

  private static byte[] round(long number, int payloadBytes) {
    RoundRecord record = new RoundRecord();
    record.begin(new RoundStamp(INCARNATION, number, number - 1));
    record.append(4, 1, entry(1, 1, number, payloadBytes));
    record.delete(RocksFiles.STATE, Keys.state(2));
    record.append(5, 2, entry(2, 1, number, payloadBytes));
    return RoundRecord.bytes(record.seal());
  }

  /** Follows a file whose device fails every read that includes the bad page. */
  private static JournalValidator follow(ByteBuffer file, long flushedRound, int badPage)
      throws IOException {
    FileContent content =
        FileContent.of(
            (into, at) -> {
              int count = into.remaining();
              if (at / PAGE <= badPage && badPage <= (at + count - 1) / PAGE) {
                throw new IOException("Input/output error");
              }
              into.put(file.array(), (int) at, count);
              return count;
            },
            ByteBuffer.allocate(file.capacity()));
    assertThat(content.unreadable().stream()).containsExactly(badPage);
    JournalValidator trail = new JournalValidator(flushedRound, 0);
    trail.follow(
        Path.of("1.journal"),
        content,
        new RoundCursor(content.bytes(), INCARNATION, round -> false));
    return trail;
  }

  @Test
  void anySingleBitIsCorrected() {
    byte[] whole = round(1, 20);
    for (int bit = 0; bit < 8 * whole.length; bit++) {
      ByteBuffer content = ByteBuffer.wrap(whole.clone());
      BitFlips.maybeFlip(content, bit, () -> true);
      RoundCursor rounds = new RoundCursor(content, INCARNATION, round -> false);
      assertThat(rounds.next()).as("bit %d", bit).isTrue();
      assertThat(RoundRecord.bytes(rounds.record())).isEqualTo(whole);
    }
  }

  @Test
  void aSyncedRoundWithAWrongByteCountsOnlyIfThatIsInAPayload() {
    byte[] whole = round(1, 20);
    int accepted = 0;
    for (int at = 0; at < whole.length; at++) {
      ByteBuffer content = ByteBuffer.wrap(whole.clone()).put(at, (byte) ~whole[at]);
      assertThat(new RoundCursor(content, INCARNATION, round -> false).next()).isFalse();
      accepted += new RoundCursor(content, INCARNATION, round -> true).next() ? 1 : 0;
    }
    assertThat(accepted).isEqualTo(2 * 20);
  }

  @Test
  void anUnreadableEndIsNotTakenForATornOne() throws IOException {
    ByteBuffer file = ByteBuffer.allocate(8 * PAGE).put(round(1, 20)).put(PAGE, round(2, PAGE));
    for (int page = 1; page <= 3; page++) {
      assertThat(follow(file, 0, page).damage())
          .contains("round 2 may have been acknowledged", "1.journal at byte " + page * PAGE);
    }
  }

  @Test
  void anUnreadablePageThatNoNeededRoundCanBeInStopsNothing() throws IOException {
    ByteBuffer file = ByteBuffer.allocate(8 * PAGE).put(round(1, PAGE)).put(round(2, 20));

    assertThat(follow(file, 1, 0).damage()).as("in a flushed round").isNull();
    assertThat(follow(file, 0, 5).damage()).as("far behind the last round").isNull();
    assertThat(follow(file, 0, 0).damage()).contains("round 1 is missing", "cannot read");
  }
}
