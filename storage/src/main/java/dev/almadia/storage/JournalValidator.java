// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tells a torn end of the journal from damage.
 *
 * <p>Rounds are numbered without gaps. Rounds up to {@code flushed} are in table files and are
 * ignored here. The journal must continue with {@code flushed + 1}; let L be the last round before
 * a gap. Two witnesses tell which rounds were synced: each round names the last synced round before
 * it, and so does the synced mark. If a witness is above L, round L + 1 was synced and is missing.
 * That is damage, such as a flipped bit or a truncated, deleted or emptied file. Otherwise the data
 * after L was never synced or acknowledged, and is a torn end.
 *
 * <p>Rounds up to L without a witness may exist only in the page cache. After a failed sync the
 * kernel treats them as written, and no later sync writes them. They count only after they are
 * rewritten.
 *
 * <p>The last rounds have no witness, although they may be acknowledged. So an unreadable page
 * where round L + 1 would be is damage too. Any other unreadable page holds nothing that is needed.
 *
 * <p>Example: flushed is 10, and the journal holds 11, 12, bad bytes, 14. If 14 says "synced up to
 * 12", the crash tore 13, and the journal is truncated after 12. If 14 says "synced up to 13", the
 * journal is damaged.
 */
final class JournalValidator {
  /** The position at which the usable rounds end. */
  record End(Path file, long endByte) {}

  private record Start(long round, Path file, long startByte) {}

  private final long flushedRound;
  private final long markedRound;
  private long neededRound;
  private long stampedRound;
  private @Nullable End end;
  private @Nullable String firstBad;
  private boolean gap;

  /** The unreadable page that may hold the needed round. */
  private @Nullable String hidden;

  private long highestRound;

  /** The first and the last number of each run of rounds that the journal has skipped. */
  private final NavigableMap<Long, Long> skipped = new TreeMap<>();

  /** Intact rounds that are not known to be synced, in order. */
  private final Deque<Start> unproven = new ArrayDeque<>();

  JournalValidator(long flushedRound, long markedRound) {
    this.flushedRound = flushedRound;
    this.markedRound = markedRound;
    this.neededRound = flushedRound + 1;
    this.highestRound = flushedRound;
  }

  /** Takes the rounds of one file. Files must come in the order of their numbers. */
  void follow(Path file, FileContent content, RoundCursor rounds) {
    int soundEnd = 0;
    int nextAt = 0;
    while (rounds.next()) {
      if (rounds.start() > soundEnd) {
        onBad(file, soundEnd);
      }
      soundEnd = rounds.end();
      RoundStamp stamp = rounds.stamp();
      onRound(stamp, file, rounds.start(), soundEnd);
      if (stamp.round() == lastRound()) {
        nextAt = soundEnd;
        hidden = null;
      }
    }
    if (soundEnd < content.bytes().limit()) {
      onBad(file, soundEnd);
    }
    noteHidden(file, content, nextAt);
    // The next page is checked too, because a large round begins on a page of its own.
    noteHidden(file, content, (long) nextAt + Math.floorMod(-nextAt, Journal.PAGE_BYTES));
  }

  /** Checks whether an unreadable page would hide the needed round, if it began there. */
  private void noteHidden(Path file, FileContent content, long at) {
    long leftBytes = content.bytes().limit() - at;
    if (hidden != null || leftBytes < RoundRecord.HEADER_BYTES) {
      return;
    }
    ByteBuffer round = content.bytes().slice((int) at, (int) leftBytes);
    int bytes = DamagedRounds.numberOf(round) == neededRound ? DamagedRounds.bytesOf(round) : 0;
    long page = content.firstUnreadable(at, Math.max(bytes, RoundRecord.HEADER_BYTES));
    hidden = page < 0 ? null : FileContent.refusal(file, page);
  }

  /** Notes bytes that are no valid round: they are torn, damaged, or left from an earlier use. */
  void onBad(Path file, long startByte) {
    noteBad(file + " at byte " + startByte + ": no valid round");
  }

  private void noteBad(String what) {
    if (firstBad == null) {
      firstBad = what;
    }
  }

  void onRound(RoundStamp stamp, Path file, long startByte, long endByte) {
    stampedRound = Math.max(stampedRound, stamp.syncedRound());
    if (stamp.round() > highestRound + 1) {
      skipped.put(highestRound + 1, stamp.round() - 1);
    }
    highestRound = Math.max(highestRound, stamp.round());
    if (gap || stamp.round() < neededRound) {
      return;
    }
    if (stamp.round() > neededRound) {
      gap = true;
      noteBad(file + " at byte " + startByte + ": unexpected round " + stamp.round());
      end = end == null ? new End(file, startByte) : end;
      return;
    }
    neededRound++;
    end = new End(file, endByte);
    firstBad = null;
    unproven.add(new Start(stamp.round(), file, startByte));
    forgetProven();
  }

  private void forgetProven() {
    while (!unproven.isEmpty() && unproven.element().round() <= syncedRound()) {
      unproven.remove();
    }
  }

  /** The last round before the first gap. */
  long lastRound() {
    return neededRound - 1;
  }

  /** The last round that is known to have been synced. */
  long syncedRound() {
    return Math.max(Math.max(stampedRound, markedRound), flushedRound);
  }

  /**
   * The journal's end; nothing after it is known to be synced. Null if RocksDB's files hold all
   * rounds.
   */
  @Nullable End end() {
    forgetProven();
    Start first = unproven.peek();
    return first == null ? end : new End(first.file(), first.startByte());
  }

  /** Whether this round was synced, is not flushed, and was not found. */
  boolean misses(long round) {
    Map.Entry<Long, Long> run = skipped.floorEntry(round);
    return round <= syncedRound()
        && (round > highestRound || (run != null && round <= run.getValue()));
  }

  long highestRound() {
    return highestRound;
  }

  /** The journal has all rounds after this one, up to the highest. */
  long lastSkippedRound() {
    return skipped.isEmpty() ? flushedRound : skipped.lastEntry().getValue();
  }

  /** Whether a failed read is the cause of the {@link #damage}. */
  boolean isUnreadable() {
    return hidden != null;
  }

  /** Describes the damage of rounds that may have been synced; null if there is none. */
  @Nullable String damage() {
    if (syncedRound() < neededRound) {
      return hidden == null
          ? null
          : "round " + neededRound + " may have been acknowledged: " + hidden;
    }
    String place = firstBad == null ? "no file of the journal holds it" : firstBad;
    return "round "
        + neededRound
        + " is missing, although all rounds up to "
        + syncedRound()
        + " were synced: "
        + (hidden == null ? place : hidden);
  }
}
