// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the number of a synced round outside the journal. If the journal ends before that round,
 * its end was lost; the journal alone cannot show this.
 *
 * <pre>
 * slot 0 at 0, slot 1 at 4096, written in turn, so that a torn one leaves the other:
 *   magic 8 | incarnation 8 | round 8 | crc32c of these 4
 * </pre>
 *
 * <p>Log writer thread only.
 */
final class SyncedMark implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SyncedMark.class);

  /** Slots lie in different sectors and pages, so that one write cannot tear both. */
  private static final int SLOT_DISTANCE = 4096;

  private static final long MAGIC = 0x414C_4D41_4D41_524BL;
  private static final int CHECKED_BYTES = 3 * Long.BYTES;
  private static final int SLOT_BYTES = CHECKED_BYTES + Integer.BYTES;

  private final Path file;
  private final FileChannel channel;
  private final long incarnation;
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(SLOT_BYTES);
  private final CrashPoints points;
  private long round;
  private int nextSlot;

  private SyncedMark(Path file, FileChannel channel, long incarnation, CrashPoints points) {
    this.file = file;
    this.channel = channel;
    this.incarnation = incarnation;
    this.points = points;
  }

  /** Makes the file anew with round 0. */
  static SyncedMark create(Path file, long incarnation, CrashPoints points) {
    try {
      replace(file, incarnation, 0, points);
      return open(file, incarnation, points);
    } catch (IOException e) {
      throw new StoreException(Reason.IO, "cannot make " + file + ": " + e, e);
    }
  }

  private static void replace(Path file, long incarnation, long round, CrashPoints points)
      throws IOException {
    byte[] slot = encode(ByteBuffer.allocate(SLOT_BYTES), incarnation, round).array();
    SafeFiles.replace(
        file,
        ByteBuffer.allocate(SLOT_DISTANCE + SLOT_BYTES).put(slot).put(SLOT_DISTANCE, slot).array(),
        points);
  }

  /**
   * Returns the marked round, and changes nothing.
   *
   * @throws StoreException CORRUPT if the file is missing or neither slot can be read
   */
  static long read(Path file, long incarnation) throws IOException {
    if (!Files.exists(file)) {
      throw new StoreException(Reason.CORRUPT, file + " is missing");
    }
    return roundOf(file, FileContent.of(file), incarnation);
  }

  private static long roundOf(Path file, FileContent content, long incarnation) {
    long round = Math.max(readSlot(content, 0, incarnation), readSlot(content, 1, incarnation));
    if (round < 0) {
      throw FileContent.damage(file + " is damaged in both halves", !content.isWhole());
    }
    return round;
  }

  /** Opens a file that {@link #read} has accepted. */
  static SyncedMark open(Path file, long incarnation, CrashPoints points) throws IOException {
    FileContent content = FileContent.of(file);
    long round = roundOf(file, content, incarnation);
    if (!content.isWhole()) {
      // The file is replaced, because the kernel would have to read the bad page to write a slot
      // into it.
      LOG.warn("the device cannot read half of {}, so it is written anew: check the disk", file);
      replace(file, incarnation, round, points);
    }
    SyncedMark mark =
        new SyncedMark(file, FileChannel.open(file, StandardOpenOption.WRITE), incarnation, points);
    mark.round = round;
    mark.nextSlot = readSlot(content, 1, incarnation) < round ? 1 : 0;
    return mark;
  }

  private static ByteBuffer encode(ByteBuffer into, long incarnation, long round) {
    into.clear();
    into.putLong(MAGIC).putLong(incarnation).putLong(round);
    CRC32C crc = new CRC32C();
    crc.update(into.duplicate().flip());
    return into.putInt((int) crc.getValue()).flip();
  }

  /** The slot's round, or -1 if it holds none of this incarnation. */
  private static long readSlot(FileContent content, int slot, long incarnation) {
    if (content.bytes().limit() < slot * SLOT_DISTANCE + SLOT_BYTES) {
      return -1;
    }
    ByteBuffer found = content.bytes().slice(slot * SLOT_DISTANCE, SLOT_BYTES);
    long value = found.getLong(2 * Long.BYTES);
    ByteBuffer right = encode(ByteBuffer.allocate(SLOT_BYTES), incarnation, value);
    return right.equals(found) ? value : -1;
  }

  /** At least this round was on stable storage. */
  long round() {
    return round;
  }

  /** Durably records that this round is on stable storage. */
  void advance(long syncedRound) throws IOException {
    points.before(DurableStep.MARK_WRITE);
    SafeFiles.writeFully(
        channel, encode(buffer, incarnation, syncedRound), (long) nextSlot * SLOT_DISTANCE);
    points.after(DurableStep.MARK_WRITE);
    points.before(DurableStep.MARK_SYNC);
    SafeFiles.sync(channel, false);
    points.after(DurableStep.MARK_SYNC);
    nextSlot = 1 - nextSlot;
    round = syncedRound;
  }

  @Override
  public void close() {
    try {
      channel.close();
    } catch (IOException e) {
      throw new StoreException(Reason.IO, "cannot close " + file + ": " + e, e);
    }
  }
}
