// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.function.Function;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Checksums the messages of a call between brokers, because TCP's checksum misses flipped bits on
 * virtual links. Each message ends with an extra field, the CRC32C of:
 *
 * <ul>
 *   <li>the method and the call number, which exposes bytes delivered to the wrong call;
 *   <li>the calling broker's headers (requests only);
 *   <li>all preceding bytes of the message.
 * </ul>
 *
 * <p>No schema uses the field number, so older brokers skip it. A sender announces checksums in its
 * headers, and only then does the receiver expect them. The deadline is not covered: gRPC sets it
 * when it sends, and a wrong one only shortens or prolongs a wait.
 *
 * <p>The checksum is computed while the bytes stream, without a copy. Immutable; any thread.
 */
final class MessageChecksum {
  /** Number of the field. Two bytes as a tag, and far above what any message will ever need. */
  static final int FIELD = 2047;

  /** The checksum adds a tag and a fixed32 to a message. */
  static final int BYTES = 6;

  /** Number of a call on its channel. */
  static final Metadata.Key<String> CALL =
      Metadata.Key.of("almadia-call", Metadata.ASCII_STRING_MARSHALLER);

  /** The header that announces checksums. It is sent twice, because one copy may be corrupted. */
  private static final Metadata.Key<String> MARK =
      Metadata.Key.of("almadia-checked", Metadata.ASCII_STRING_MARSHALLER);

  private static final Metadata.Key<String> OTHER_MARK =
      Metadata.Key.of("almadia-crc32c", Metadata.ASCII_STRING_MARSHALLER);

  /** Checksum of how a call failed. */
  static final Metadata.Key<String> OF_STATUS =
      Metadata.Key.of("almadia-status-crc32c", Metadata.ASCII_STRING_MARSHALLER);

  private static final Metadata.Key<byte[]> DETAILS =
      Metadata.Key.of("grpc-status-details-bin", Metadata.BINARY_BYTE_MARSHALLER);

  private static final int TAG = FIELD << 3 | 5;
  private static final byte TAG_FIRST = (byte) (TAG | 0x80);
  private static final byte TAG_SECOND = (byte) (TAG >>> 7);

  private static final String YES = "1";

  private final byte[] before;

  private MessageChecksum(String before) {
    this.before = before.getBytes(StandardCharsets.UTF_8);
  }

  /** Says in the headers that messages will have checksums. */
  static void announce(Metadata headers) {
    headers.put(MARK, YES);
    headers.put(OTHER_MARK, YES);
  }

  /** Whether the other side says so. */
  static boolean isAnnounced(Metadata headers) {
    return headers.containsKey(MARK) || headers.containsKey(OTHER_MARK);
  }

  /** Whether only one of the two announcements arrived intact. */
  static boolean isHalfAnnounced(Metadata headers) {
    return headers.containsKey(MARK) != headers.containsKey(OTHER_MARK);
  }

  /** The checksum for a call's requests. */
  static MessageChecksum ofRequests(String method, Metadata headers) {
    String caller = headers.get(ForwardedCallers.HEADER);
    return new MessageChecksum(
        "request\n"
            + method
            + '\n'
            + headers.get(CALL)
            + '\n'
            + headers.get(Forwarder.FORWARDED)
            + '\n'
            + headers.get(Forwarder.TOPIC_ID)
            + '\n'
            + headers.get(Forwarder.REQUESTED_BY)
            + '\n'
            + (caller == null ? "" : caller));
  }

  /** The checksum for a call's responses. */
  static MessageChecksum ofAnswers(String method, @Nullable String call) {
    return new MessageChecksum("answer\n" + method + '\n' + call + '\n');
  }

  /** The checksum of a failure, as text. */
  String ofFailure(Status status, Metadata trailers) {
    CRC32C crc = begin();
    crc.update(status.getCode().value());
    byte[] details = trailers.get(DETAILS);
    if (details != null) {
      crc.update(details);
    }
    return Long.toHexString(crc.getValue());
  }

  /** Whether a broker says why a call failed. */
  static boolean hasDetails(Metadata trailers) {
    return trailers.containsKey(DETAILS);
  }

  private CRC32C begin() {
    CRC32C crc = new CRC32C();
    crc.update(before);
    return crc;
  }

  InputStream add(InputStream message) {
    return new Outgoing(message);
  }

  /**
   * Reads a message.
   *
   * @param checksum that it must have; null if it comes without one
   * @param parser gets the message without it
   * @return null if the bytes are not those that were sent, or no such message
   */
  static <M> @Nullable M read(
      @Nullable MessageChecksum checksum, InputStream stream, Function<InputStream, M> parser) {
    try {
      Incoming bytes = checksum == null ? null : checksum.new Incoming(stream);
      M message = parse(bytes == null ? stream : bytes, parser);
      return bytes == null || bytes.isSound() ? message : null;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static <M> @Nullable M parse(InputStream stream, Function<InputStream, M> parser) {
    try {
      return parser.apply(stream);
    } catch (RuntimeException e) {
      return null; // whatever a parser makes of other bytes than it was meant to get
    }
  }

  /** An outgoing message. Transports drain it; reading it yields the same bytes. */
  private final class Outgoing extends InputStream implements KnownLength, Drainable {
    private final InputStream message;
    private @Nullable InputStream read;

    private Outgoing(InputStream message) {
      this.message = message;
    }

    @Override
    public int available() throws IOException {
      return read == null ? message.available() + BYTES : read.available();
    }

    @Override
    public int drainTo(OutputStream target) throws IOException {
      if (read != null) {
        return (int) read.transferTo(target);
      }
      CRC32C crc = begin();
      OutputStream checked = new Checked(target, crc);
      int bytes =
          message instanceof Drainable drainable
              ? drainable.drainTo(checked)
              : (int) message.transferTo(checked);
      int value = (int) crc.getValue();
      target.write(
          new byte[] {
            TAG_FIRST,
            TAG_SECOND,
            (byte) value,
            (byte) (value >>> 8),
            (byte) (value >>> 16),
            (byte) (value >>> 24)
          });
      return bytes + BYTES;
    }

    private InputStream toRead() throws IOException {
      InputStream present = read;
      if (present == null) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(available());
        int _ = drainTo(bytes);
        present = new ByteArrayInputStream(bytes.toByteArray());
        read = present;
      }
      return present;
    }

    @Override
    public int read() throws IOException {
      return toRead().read();
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      return toRead().read(target, offset, length);
    }

    @Override
    public void close() throws IOException {
      message.close();
    }
  }

  /** Passes bytes on and counts them in. */
  private static final class Checked extends FilterOutputStream {
    private final CRC32C crc;

    private Checked(OutputStream target, CRC32C crc) {
      super(target);
      this.crc = crc;
    }

    @Override
    public void write(int value) throws IOException {
      crc.update(value);
      out.write(value);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      crc.update(bytes, offset, length);
      out.write(bytes, offset, length);
    }
  }

  /** An incoming message without its checksum, which is recomputed as the message is read. */
  private final class Incoming extends InputStream implements KnownLength {
    private final InputStream stream;
    private final CRC32C crc = begin();
    private int left;

    private Incoming(InputStream stream) throws IOException {
      this.stream =
          stream instanceof KnownLength ? stream : new ByteArrayInputStream(stream.readAllBytes());
      this.left = Math.max(0, this.stream.available() - BYTES);
    }

    @Override
    public int available() {
      return left;
    }

    @Override
    public int read() throws IOException {
      int value = left > 0 ? stream.read() : -1;
      if (value >= 0) {
        left--;
        crc.update(value);
      }
      return value;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      if (left == 0 && length > 0) {
        return -1;
      }
      int read = stream.read(target, offset, Math.min(left, length));
      if (read > 0) {
        left -= read;
        crc.update(target, offset, read);
      }
      return read;
    }

    /** Whether the checksum is there and right; the parser may have stopped before the end. */
    private boolean isSound() throws IOException {
      long _ = skip(left);
      byte[] end = stream.readNBytes(BYTES + 1);
      int value = (int) crc.getValue();
      return left == 0
          && end.length == BYTES
          && end[0] == TAG_FIRST
          && end[1] == TAG_SECOND
          && end[2] == (byte) value
          && end[3] == (byte) (value >>> 8)
          && end[4] == (byte) (value >>> 16)
          && end[5] == (byte) (value >>> 24);
    }
  }
}
