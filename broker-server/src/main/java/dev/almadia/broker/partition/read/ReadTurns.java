// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Sizes the reads of one stream's partitions. Stream executor only.
 *
 * <p>A partition may read its share of the stream's buffer at any time. With many partitions a
 * share is smaller than an entry, and the entry would be loaded once for each piece. So partitions
 * with a backlog take turns: one or two read at once, each a large piece. A turn lasts until its
 * records are sent.
 *
 * <p>A read may be slow, for example while its partition has no leader. The other partitions then
 * read their shares, so that they do not wait for it.
 */
public final class ReadTurns {
  /** Approximate limit on the bytes that one stream buffers over all its partitions. */
  public static final long BUFFER_BYTES_MAX = 8 << 20;

  private static final long READ_BYTES_MAX = 1 << 20;
  private static final long READ_BYTES_MIN = 16 << 10;

  /** All turns together take at most the buffer divided by this. */
  private static final int TURNS_DIVISOR = 4;

  private static final int SLOW_TICKS = 3;

  /** The reader of one partition. */
  interface Reader {
    /** Whether its read is in progress. */
    boolean isReading();

    /** Whether the stream still holds records of its last read. */
    boolean isBuffering();

    /** Tells the reader that its wait is over. It must begin during this call, or lose its turn. */
    void retry();
  }

  /**
   * The permission for one read.
   *
   * @param isTurn if true, the read must not wait for new records
   */
  record Permit(long bytesMax, boolean isTurn) {}

  private final LongSupplier bufferBytes;
  private final IntSupplier partitionCount;
  private final BooleanSupplier mayRead;
  private final Set<Reader> waiting = new LinkedHashSet<>();

  /** The readers that have a turn, with the tick at which it began. */
  private final Map<Reader, Long> turns = new HashMap<>();

  private @Nullable Reader retrying;
  private long ticks;

  /**
   * Starts without readers.
   *
   * @param partitionCount at least 1
   * @param mayRead while it is false, waiting readers keep their places
   */
  public ReadTurns(LongSupplier bufferBytes, IntSupplier partitionCount, BooleanSupplier mayRead) {
    this.bufferBytes = bufferBytes;
    this.partitionCount = partitionCount;
    this.mayRead = mayRead;
  }

  /** Permits a read, or queues the reader and returns null. */
  @Nullable Permit begin(Reader reader, boolean hasBacklog) {
    turns.remove(reader);
    long shareBytes = readBytes(partitionCount.getAsInt());
    long turnBytes = readBytes(TURNS_DIVISOR);
    if (!hasBacklog || 2 * shareBytes >= turnBytes || isSlow()) {
      return new Permit(shareBytes, false);
    }
    if (reader.equals(retrying) || (waiting.isEmpty() && hasFreeTurn())) {
      turns.put(reader, ticks);
      return new Permit(turnBytes, true);
    }
    waiting.add(reader);
    return null;
  }

  /** Takes a reader out of the queue, and returns whether it was waiting. */
  boolean leave(Reader reader) {
    return waiting.remove(reader);
  }

  /** Gives free turns to waiting readers. Called when a read has ended or records were sent. */
  public void resume() {
    while (retrying == null
        && !waiting.isEmpty()
        && mayRead.getAsBoolean()
        && (hasFreeTurn() || isSlow())) {
      Reader next = waiting.iterator().next();
      waiting.remove(next);
      retrying = next;
      try {
        next.retry();
      } finally {
        retrying = null;
      }
    }
  }

  /** Called about ten times a second. */
  public void tick() {
    ticks++;
    resume();
  }

  private long buffer() {
    return Math.min(BUFFER_BYTES_MAX, bufferBytes.getAsLong());
  }

  private long readBytes(int divisor) {
    return Math.max(READ_BYTES_MIN, Math.min(READ_BYTES_MAX, buffer() / divisor));
  }

  private boolean hasFreeTurn() {
    turns.keySet().removeIf(reader -> !reader.isReading() && !reader.isBuffering());
    return turns.size() < Math.max(1, buffer() / TURNS_DIVISOR / READ_BYTES_MAX);
  }

  private boolean isSlow() {
    return turns.entrySet().stream()
        .anyMatch(turn -> ticks - turn.getValue() >= SLOW_TICKS && turn.getKey().isReading());
  }
}
