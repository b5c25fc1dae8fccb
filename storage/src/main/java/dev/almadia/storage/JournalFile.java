// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * One journal file. It holds consecutive rounds; a recycled file has old content after them.
 *
 * @param folder where it is
 * @param number the journal goes on from one to the next higher
 */
record JournalFile(Path folder, long number) {
  private static final String SUFFIX = ".journal";
  private static final Pattern NAME = Pattern.compile("(\\d{8,18})\\" + SUFFIX);

  Path path() {
    return folder.resolve(String.format(Locale.ROOT, "%08d", number) + SUFFIX);
  }

  JournalFile next() {
    return new JournalFile(folder, number + 1);
  }

  /** Those that are there, in the order in which they were written. */
  static List<JournalFile> all(Path folder) throws IOException {
    try (Stream<Path> all = Files.list(folder)) {
      return all.map(path -> NAME.matcher(path.getFileName().toString()))
          .filter(Matcher::matches)
          .map(name -> new JournalFile(folder, Long.parseLong(name.group(1))))
          .sorted(Comparator.comparingLong(JournalFile::number))
          .toList();
    }
  }

  /**
   * Reads the whole file into the buffer, or into a larger one, which is returned then. Version 0.1
   * wrote files of half a memtable, however large that was: where the JVM has no room for one, it
   * is mapped.
   */
  ByteBuffer read(ByteBuffer buffer) throws IOException {
    try (FileChannel channel = FileChannel.open(path(), StandardOpenOption.READ)) {
      // A full one of the largest has a byte more than a buffer: it is of the padding.
      int bytes = (int) Math.min(channel.size(), Integer.MAX_VALUE);
      ByteBuffer into = buffer;
      if (buffer.isReadOnly() || buffer.capacity() < bytes) {
        try {
          into = ByteBuffer.allocateDirect(bytes);
        } catch (OutOfMemoryError e) {
          return channel.map(FileChannel.MapMode.READ_ONLY, 0, bytes);
        }
      }
      into.clear().limit(bytes);
      while (into.hasRemaining()) {
        if (channel.read(into, into.position()) < 0) {
          break;
        }
      }
      return into.flip();
    }
  }
}
