// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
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
 * <p>Example: flushed is 10, and the journal holds 11, 12, bad bytes, 14. If 14 says "synced up to
 * 12", the crash tore 13, and the journal is truncated after 12. If 14 says "synced up to 13", the
 * journal is damaged.
 */
final class JournalValidator {
  /** The end of what is sound. */
  record End(Path file, long endByte) {}

  private record Start(long round, Path file, long startByte) {}

  private final long flushedRound;
  private final long markedRound;
  private long neededRound;
  private long stampedRound;
  private @Nullable End end;
  private @Nullable String firstBad;
  private boolean gap;

  /** Intact rounds that are not known to be synced, in order. */
  private final Deque<Start> unproven = new ArrayDeque<>();

  JournalValidator(long flushedRound, long markedRound) {
    this.flushedRound = flushedRound;
    this.markedRound = markedRound;
    this.neededRound = flushedRound + 1;
  }

  /** All that one file holds; files come in the order of their numbers. */
  void follow(Path file, ByteBuffer content, long incarnation) {
    RoundCursor rounds = new RoundCursor(content, incarnation);
    int soundEnd = 0;
    while (rounds.next()) {
      if (rounds.start() > soundEnd) {
        onBad(file, soundEnd);
      }
      soundEnd = rounds.end();
      onRound(rounds.stamp(), file, rounds.start(), soundEnd);
    }
    if (soundEnd < content.limit()) {
      onBad(file, soundEnd);
    }
  }

  /** Bytes that are no round, torn, damaged or left from before. */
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

  /** The last round that is there with all before it. */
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

  /** Describes the damage of synced rounds; null if there is none. */
  @Nullable String damage() {
    if (syncedRound() < neededRound) {
      return null;
    }
    String place = firstBad == null ? "no file of the journal holds it" : firstBad;
    return "round "
        + neededRound
        + " is missing, although all rounds up to "
        + syncedRound()
        + " were synced: "
        + place;
  }
}
