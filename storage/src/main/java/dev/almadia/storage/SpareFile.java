// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file that reserves disk space. The spare file of the data directory is deleted when the disk is
 * full, because opening a store needs some space. The one in the journal's folder becomes a journal
 * file instead, so that no other program can take its space: the journal must still record the
 * deletion of a topic.
 */
final class SpareFile {
  private static final Logger LOG = LoggerFactory.getLogger(SpareFile.class);
  private static final String NAME = "spare.room";
  private static final int STEP_BYTES = 1 << 20;

  /** The file grows only while this multiple of its size is free. */
  private static final int AFTER = 8;

  private static final ByteBuffer STEP = content();

  private SpareFile() {}

  /**
   * The content must be written to occupy space. It is not zeros, which some file systems do not
   * store.
   */
  private static ByteBuffer content() {
    ByteBuffer step = ByteBuffer.allocateDirect(STEP_BYTES);
    while (step.hasRemaining()) {
      step.putInt(step.position() * 0x9E3779B9);
    }
    return step.flip();
  }

  static Path in(Path directory) {
    return directory.resolve(NAME);
  }

  /** Deletes the file if the disk has less free space than the file takes. */
  static void maybeGiveUp(Path directory) throws IOException {
    Path file = directory.resolve(NAME);
    if (Files.exists(file) && directory.toFile().getUsableSpace() < Files.size(file)) {
      Files.delete(file);
      LOG.warn("the disk of {} is full: deleted the reserve file {}", directory, file);
    }
  }

  /**
   * Grows the file by one step towards a size, so that nobody waits for long.
   *
   * @param freeBytes on the disk; nothing is taken before there are many times as many
   */
  static void grow(Path directory, long bytes, long freeBytes) throws IOException {
    if (freeBytes < AFTER * bytes) {
      return;
    }
    try (FileChannel channel =
        FileChannel.open(
            directory.resolve(NAME), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      long size = channel.size();
      if (size < bytes) {
        SafeFiles.writeFully(channel, STEP.duplicate(), size);
      }
    }
  }
}
