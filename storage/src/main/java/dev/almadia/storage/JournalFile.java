// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * One journal file. It holds consecutive rounds; a recycled file has old content after them.
 *
 * @param folder where it is
 * @param number rises by one from each file to the next
 */
record JournalFile(Path folder, long number) {
  private static final String SUFFIX = ".journal";
  private static final String PAYLOAD_SUFFIX = ".payloads";

  Path path() {
    return withSuffix(SUFFIX);
  }

  /** Its name once only its large payloads are needed. */
  Path payloadPath() {
    return withSuffix(PAYLOAD_SUFFIX);
  }

  private Path withSuffix(String suffix) {
    String digits = Long.toString(number);
    return folder.resolve("0".repeat(Math.max(0, 8 - digits.length())) + digits + suffix);
  }

  /** Opens it under either name. It can be renamed at any moment, but only once. */
  FileChannel openToRead() throws IOException {
    try {
      return FileChannel.open(payloadPath().toFile().exists() ? payloadPath() : path());
    } catch (NoSuchFileException e) {
      return FileChannel.open(payloadPath());
    }
  }

  /** Fills a buffer from the device, under either name. Returns false if the file ends earlier. */
  boolean readUncached(long position, ByteBuffer into) throws IOException {
    try {
      return UncachedReads.fill(path(), position, into);
    } catch (NoSuchFileException e) {
      return UncachedReads.fill(payloadPath(), position, into);
    }
  }

  boolean isMissing() {
    return Files.notExists(path()) && Files.notExists(payloadPath());
  }

  JournalFile next() {
    return new JournalFile(folder, number + 1);
  }

  /** Lists the journal files in the order in which they were written. */
  static List<JournalFile> all(Path folder) throws IOException {
    return list(folder, SUFFIX);
  }

  static List<JournalFile> payloadFiles(Path folder) throws IOException {
    return list(folder, PAYLOAD_SUFFIX);
  }

  private static List<JournalFile> list(Path folder, String suffix) throws IOException {
    Pattern names = Pattern.compile("(\\d{8,18})\\" + suffix);
    try (Stream<Path> all = Files.list(folder)) {
      return all.map(path -> names.matcher(path.getFileName().toString()))
          .filter(Matcher::matches)
          .map(name -> new JournalFile(folder, Long.parseLong(name.group(1))))
          .sorted(Comparator.comparingLong(JournalFile::number))
          .toList();
    }
  }

  /**
   * Reads the whole file into the buffer, or into a larger one. Version 0.1 wrote files of half a
   * memtable, however large that was: where the JVM has no room for one, it is mapped.
   */
  FileContent read(ByteBuffer buffer) throws IOException {
    try (FileChannel channel = FileChannel.open(path(), StandardOpenOption.READ)) {
      // The largest file has one byte more than a buffer can hold. That byte is padding, and is
      // left out.
      int bytes = (int) Math.min(channel.size(), Integer.MAX_VALUE);
      ByteBuffer into = buffer;
      if (buffer.isReadOnly() || buffer.capacity() < bytes) {
        try {
          into = ByteBuffer.allocateDirect(bytes);
        } catch (OutOfMemoryError e) {
          return new FileContent(
              channel.map(FileChannel.MapMode.READ_ONLY, 0, bytes), new BitSet());
        }
      }
      return FileContent.of(channel::read, into.clear().limit(bytes));
    }
  }
}
