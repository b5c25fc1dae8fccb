// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.loopback;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The bytes of one connection in one direction, and those of them that are held back. Proxy thread
 * only.
 */
final class ProxyStream {
  /** Behind it the sender is no longer read, so that it feels the cut as a full window. */
  private static final int HELD_BYTES_MAX = 1 << 20;

  private record Chunk(ByteBuffer bytes, long dueNanos) {}

  private final Direction way;
  private final WriteDetector writes;
  private final Deque<Chunk> chunks = new ArrayDeque<>();
  private int heldBytes;
  private long lastDueNanos = System.nanoTime();
  private boolean sourceEnded;
  private boolean sourceGone;
  private boolean sinkFull;
  private boolean muted;

  ProxyStream(Direction way, WriteDetector writes) {
    this.way = way;
    this.writes = writes;
  }

  boolean completesWrite(ByteBuffer bytes) {
    return writes.completesWrite(bytes.duplicate());
  }

  /** Drops all later bytes. A stream cannot go on after a gap, so this is final. */
  void mute() {
    muted = true;
  }

  boolean isMuted() {
    return muted;
  }

  /** Makes all delayed bytes due now. */
  void endDelay() {
    lastDueNanos = System.nanoTime();
    for (int left = chunks.size(); left > 0; left--) {
      chunks.add(new Chunk(chunks.remove().bytes(), lastDueNanos));
    }
  }

  Direction way() {
    return way;
  }

  boolean wantsBytes() {
    return !sourceEnded && heldBytes < HELD_BYTES_MAX;
  }

  boolean waitsForSink() {
    return sinkFull;
  }

  void sinkHasRoom() {
    sinkFull = false;
  }

  void end() {
    sourceEnded = true;
  }

  /** The source has ended, and reads no more either. */
  void breakOff() {
    sourceEnded = true;
    sourceGone = true;
  }

  /** A client such as netcat ends its side of a connection, and then reads the response. */
  boolean maybeHalfClose(ProxyPort sink) {
    if (sourceGone || way.from() != LoopbackNetwork.CLIENTS) {
      return false;
    }
    try {
      sink.channel().shutdownOutput();
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /** Whether there is something that has not been passed on, be it the end. */
  boolean isHolding() {
    return sourceEnded || !chunks.isEmpty();
  }

  /** Whether all is passed on but the end itself. */
  boolean isOver() {
    return sourceEnded && chunks.isEmpty();
  }

  /** Takes bytes that came, and copies what it keeps. */
  void take(ByteBuffer bytes, ProxyPort sink, @Nullable Trouble trouble) throws IOException {
    if (muted) {
      return;
    }
    if (trouble == null && chunks.isEmpty()) {
      sink.write(bytes);
    }
    if (bytes.hasRemaining()) {
      ByteBuffer copy = ByteBuffer.allocate(bytes.remaining()).put(bytes).flip();
      heldBytes += copy.remaining();
      // Never before earlier ones: it is a stream.
      lastDueNanos = Math.max(lastDueNanos, System.nanoTime() + delayNanos(trouble));
      chunks.add(new Chunk(copy, lastDueNanos));
    }
  }

  private static long delayNanos(@Nullable Trouble trouble) {
    if (trouble == null) {
      return 0;
    }
    int jitterMillis = ThreadLocalRandom.current().nextInt(trouble.jitterMillis() + 1);
    return TimeUnit.MILLISECONDS.toNanos((long) trouble.delayMillis() + jitterMillis);
  }

  void pass(ProxyPort sink) throws IOException {
    long nowNanos = System.nanoTime();
    while (!sinkFull && !chunks.isEmpty() && chunks.element().dueNanos() - nowNanos <= 0) {
      ByteBuffer bytes = chunks.element().bytes();
      heldBytes -= sink.write(bytes);
      if (bytes.hasRemaining()) {
        sinkFull = true;
      } else {
        chunks.remove();
      }
    }
  }

  /** Nobody is there to get them. */
  void drop() {
    chunks.clear();
    heldBytes = 0;
  }

  /** How long until something is due; {@link Long#MAX_VALUE} if nothing waits for the clock. */
  long waitNanos() {
    return sinkFull || chunks.isEmpty()
        ? Long.MAX_VALUE
        : Math.max(0, chunks.element().dueNanos() - System.nanoTime());
  }
}
