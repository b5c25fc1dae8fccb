// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** Reads small text files, such as tokens and certificates. */
public final class SmallFiles {
  /** Holds an operating system's whole bundle of CAs. */
  private static final int BYTES_MAX = 1 << 20;

  private SmallFiles() {}

  /**
   * Reads a file or pipe in UTF-8 or UTF-16, with or without a byte order mark.
   *
   * @throws IOException with one line that names the file and quotes none of its text
   */
  public static String read(Path file) throws IOException {
    return text(file, bytes(file));
  }

  /** Reads a file or pipe as it is. */
  public static byte[] bytes(Path file) throws IOException {
    byte[] bytes;
    try (InputStream in = Files.newInputStream(file)) {
      bytes = in.readNBytes(BYTES_MAX + 1);
    } catch (NoSuchFileException e) {
      throw new IOException("'" + file + "' does not exist", e);
    } catch (AccessDeniedException e) {
      throw new IOException("'" + file + "' cannot be read: permission denied", e);
    } catch (IOException e) {
      throw new IOException("'" + file + "' cannot be read: " + e.getMessage(), e);
    }
    if (bytes.length > BYTES_MAX) {
      throw new IOException("'" + file + "' is larger than 1 MiB");
    }
    return bytes;
  }

  /** Decodes the bytes of this file. */
  public static String text(Path file, byte[] bytes) throws IOException {
    try {
      return TextReader.all(new ByteArrayInputStream(bytes));
    } catch (BadInputException e) {
      throw new IOException("'" + file + "' is not text in UTF-8 or UTF-16", e);
    }
  }
}
