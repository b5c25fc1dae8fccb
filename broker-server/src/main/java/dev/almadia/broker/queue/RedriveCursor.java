// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import java.math.BigInteger;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;

/**
 * The dead letters that are done in one partition of a dead-letter topic. One thread.
 *
 * <p>A consumer group stores it. All letters below the committed offset are done, and the note
 * lists the later ones that are. The note has one of three forms:
 *
 * <ul>
 *   <li>{@code done from 40: 1a} is a hexadecimal number whose bit i stands for offset 40 + i. It
 *       is written whenever it fits.
 *   <li>{@code done after 40: 1+1,1+2} says the same as runs in base 36: so many offsets are not
 *       done, and then so many are.
 *   <li>{@code done past 40: ...} has those runs as {@link PackedRuns}. Version 0.6.0 cannot read
 *       it, so it needs {@link #allowPacking}, and is written only if no other form fits.
 * </ul>
 *
 * <p>A note is short. A redrive therefore asks for {@link #room} before it reopens records, since a
 * letter that it could not mark would have its work done twice.
 */
final class RedriveCursor {
  /** One Redrive call takes so many offsets. */
  static final int WINDOW = 1_000;

  /** A note has 512 characters, and its prefix takes up to 32. */
  private static final int CHARS_MAX = 480;

  /** Only a redrive from the oldest letter on may use these. It would else take one at a time. */
  private static final int RESERVED_CHARS = 120;

  private static final int BITS_MAX = CHARS_MAX * 4;
  private static final int RADIX = 36;
  private static final String RUN = "[0-9a-z]{1,10}\\+[0-9a-z]{1,10}";

  private long offset;

  /**
   * The ends (exclusive) of the done runs, by their starts. None touches another, or the offset.
   */
  private final TreeMap<Long, Long> runs = new TreeMap<>();

  private boolean mayPack;

  /** A note for another offset is from before a seek of the consumer group, and is ignored. */
  RedriveCursor(long committedOffset, String note) {
    offset = committedOffset;
    if (note.matches(bitsPrefix() + "[0-9a-f]+")) {
      BigInteger bits = new BigInteger(note.substring(bitsPrefix().length()), 16);
      for (int i = 0; i < bits.bitLength(); i++) {
        if (bits.testBit(i)) {
          markDone(committedOffset + i);
        }
      }
    } else if (note.matches(runsPrefix() + RUN + "(," + RUN + ")*")) {
      long end = committedOffset;
      for (String run : note.substring(runsPrefix().length()).split(",", -1)) {
        int plus = run.indexOf('+');
        long start = end + Long.parseLong(run.substring(0, plus), RADIX);
        end = start + Long.parseLong(run.substring(plus + 1), RADIX);
        markDone(start, end);
      }
    } else if (note.matches(packedPrefix() + PackedRuns.PATTERN)) {
      mayPack = true;
      long[] lengths = PackedRuns.parse(note.substring(packedPrefix().length()));
      long end = committedOffset;
      for (int i = 0; i < lengths.length; i += 2) {
        long start = end + lengths[i];
        end = start + lengths[i + 1];
        markDone(start, end);
      }
    }
  }

  /** Lets the note hold more marks, in the form that only brokers of feature level 6 read. */
  void allowPacking() {
    mayPack = true;
  }

  /** An independent cursor with the same marks. */
  RedriveCursor copy() {
    RedriveCursor copy = new RedriveCursor(offset, "");
    copy.runs.putAll(runs);
    copy.mayPack = mayPack;
    return copy;
  }

  /** The first offset that is not done. */
  long offset() {
    return offset;
  }

  /** Whether this offset needs no redrive. */
  boolean isDone(long letterOffset) {
    return nextOpen(letterOffset) > letterOffset;
  }

  /** The first offset from this one on that is not done. */
  long nextOpen(long from) {
    Map.Entry<Long, Long> run = runs.floorEntry(from);
    return Math.max(from, run == null ? offset : run.getValue());
  }

  /** The first done offset after one that is not done; Long.MAX_VALUE if there is none. */
  long nextDone(long open) {
    Long start = runs.higherKey(open);
    return start == null ? Long.MAX_VALUE : start;
  }

  /** Where the offsets that are not done begin, before one of them. */
  long openSince(long open) {
    Map.Entry<Long, Long> run = runs.floorEntry(open);
    return run == null ? offset : run.getValue();
  }

  /** Marks one offset. */
  void markDone(long letterOffset) {
    markDone(letterOffset, letterOffset + 1);
  }

  /** Marks the offsets from one to before another. */
  void markDone(long from, long to) {
    if (to <= Math.max(from, offset)) {
      return;
    }
    Map.Entry<Long, Long> before = runs.floorEntry(from);
    long start = before != null && before.getValue() >= from ? before.getKey() : from;
    long end = nextOpen(to);
    runs.subMap(start, end).clear();
    if (start <= offset) {
      offset = end;
    } else {
      runs.put(start, end);
    }
  }

  /** Marks all earlier offsets. */
  void advanceTo(long nextOffset) {
    markDone(offset, nextOffset);
  }

  /**
   * How many of these offsets, from the first on, can be marked in any combination while the note
   * still fits.
   *
   * @param ascending at least one offset that is not done
   */
  int room(List<Long> ascending) {
    long span = Math.max(end(), ascending.get(ascending.size() - 1) + 1) - offset;
    int runChars = 2 * Long.toString(span, RADIX).length() + 2;
    int charsMax = CHARS_MAX - (ascending.get(0) == offset ? 0 : RESERVED_CHARS);
    int chars = runsText().length();
    int asRuns = (charsMax - chars) / runChars;
    long asBits = fitsAsBits() ? ascending.stream().filter(o -> o - offset < BITS_MAX).count() : 0;
    PackedRuns packed = packed();
    int asPacked = mayPack ? packed.freeBits(charsMax) / packed.markBits(span) : 0;
    long most = Math.max(asBits, Math.max(asRuns, asPacked));
    if (most > 0) {
      return (int) Math.min(ascending.size(), most);
    }
    RedriveCursor trial = copy();
    trial.markDone(ascending.get(0));
    boolean keepsReserve =
        trial.runsText().length() <= Math.max(chars, charsMax)
            || (mayPack
                && trial.packed().freeBits(charsMax) >= Math.min(0, packed.freeBits(charsMax)));
    return trial.fits() && keepsReserve ? 1 : 0;
  }

  /** Whether a commit can store the note. */
  boolean fits() {
    return fitsAsBits() || (mayPack && packed().freeBits(CHARS_MAX) >= 0) || fitsAsRuns();
  }

  /** The note to commit with {@link #offset}. */
  String note() {
    if (runs.isEmpty()) {
      return "";
    }
    if (!fitsAsBits()) {
      return !mayPack || fitsAsRuns()
          ? runsPrefix() + runsText()
          : packedPrefix() + packed().text();
    }
    BigInteger bits = BigInteger.ZERO;
    for (Map.Entry<Long, Long> run : runs.entrySet()) {
      bits = bits.add(bitOf(run.getValue())).subtract(bitOf(run.getKey()));
    }
    return bitsPrefix() + bits.toString(16);
  }

  private BigInteger bitOf(long letterOffset) {
    return BigInteger.ONE.shiftLeft((int) (letterOffset - offset));
  }

  private boolean fitsAsBits() {
    return end() - offset <= BITS_MAX;
  }

  private boolean fitsAsRuns() {
    return runsText().length() <= CHARS_MAX;
  }

  private PackedRuns packed() {
    long[] lengths = new long[2 * runs.size()];
    int count = 0;
    long end = offset;
    for (Map.Entry<Long, Long> run : runs.entrySet()) {
      lengths[count++] = run.getKey() - end;
      lengths[count++] = run.getValue() - run.getKey();
      end = run.getValue();
    }
    return new PackedRuns(lengths);
  }

  private long end() {
    return runs.isEmpty() ? offset : runs.lastEntry().getValue();
  }

  private String runsText() {
    StringJoiner text = new StringJoiner(",");
    long end = offset;
    for (Map.Entry<Long, Long> run : runs.entrySet()) {
      text.add(
          Long.toString(run.getKey() - end, RADIX)
              + "+"
              + Long.toString(run.getValue() - run.getKey(), RADIX));
      end = run.getValue();
    }
    return text.toString();
  }

  private String bitsPrefix() {
    return "done from " + offset + ": ";
  }

  private String packedPrefix() {
    return "done past " + offset + ": ";
  }

  private String runsPrefix() {
    return "done after " + offset + ": ";
  }
}
