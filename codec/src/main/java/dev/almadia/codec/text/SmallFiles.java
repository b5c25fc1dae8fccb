// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Reads small text files, such as tokens and certificates. */
public final class SmallFiles {
  /** Holds an operating system's whole bundle of CAs. */
  private static final int BYTES_MAX = 1 << 20;

  /** More than a command has options for. */
  private static final int PIPES_MAX = 16;

  /** What pipes have held, oldest first. A second read would find nothing, or wait forever. */
  private static final Map<List<Object>, byte[]> PIPES = new LinkedHashMap<>();

  private SmallFiles() {}

  /**
   * Reads a file or pipe with {@link TextReader}, which the Java client cannot use.
   *
   * @throws IOException with one line that names the file and quotes none of its text
   */
  public static String read(Path file) throws IOException {
    try {
      return TextReader.all(bytes(file));
    } catch (BadInputException e) {
      throw notText(file, e);
    }
  }

  /** Reads a file or pipe as it is. A pipe is read once, and later calls return the same. */
  public static byte[] bytes(Path file) throws IOException {
    byte[] bytes;
    try {
      BasicFileAttributes found = Files.readAttributes(file, BasicFileAttributes.class);
      bytes = found.isOther() ? ofPipe(file, found) : readBounded(file);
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

  private static byte[] ofPipe(Path pipe, BasicFileAttributes found) throws IOException {
    // A file system may give a deleted pipe's number to a new one.
    List<Object> key = Arrays.asList(pipe.toAbsolutePath(), found.fileKey());
    synchronized (PIPES) {
      byte[] bytes = PIPES.get(key);
      if (bytes == null) {
        // Standard input cannot be opened by name if it is a socket, or another user's pipe.
        bytes =
            pipe.toString().equals("/dev/stdin")
                ? new DataInputStream(System.in).readNBytes(BYTES_MAX + 1)
                : readBounded(pipe);
        if (PIPES.size() == PIPES_MAX) {
          PIPES.remove(PIPES.keySet().iterator().next());
        }
        PIPES.put(key, bytes);
      }
      return bytes.clone();
    }
  }

  private static byte[] readBounded(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return in.readNBytes(BYTES_MAX + 1);
    }
  }

  /**
   * Decodes a token or a PEM file, in the encodings that {@link #read} takes. The Java client reads
   * these too, and SnakeYAML must not become its dependency, so this needs only the JDK.
   */
  public static String credentials(Path file, byte[] bytes) throws IOException {
    boolean hasUtf16Mark = bytes.length > 0 && (bytes[0] & 0xfe) == 0xfe;
    Charset charset = hasUtf16Mark ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8;
    try {
      String text = charset.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
      return text.startsWith("\uFEFF") ? text.substring(1) : text;
    } catch (CharacterCodingException e) {
      throw notText(file, e);
    }
  }

  private static IOException notText(Path file, IOException cause) {
    return new IOException(
        "'" + file + "' is not text in UTF-8 or UTF-16; save it as UTF-8", cause);
  }
}
