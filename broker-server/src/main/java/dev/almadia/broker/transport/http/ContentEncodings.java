// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.almadia.broker.core.SafeText;
import java.io.IOException;
import java.io.InputStream;
import java.util.Set;
import java.util.zip.GZIPInputStream;
import java.util.zip.Inflater;
import java.util.zip.InflaterInputStream;

/** Decompresses the bodies of requests. */
final class ContentEncodings {
  private static final Set<String> GZIP = Set.of("gzip", "x-gzip");
  private static final String DEFLATE = "deflate";
  private static final int PIECE_BYTES = 64 << 10;

  private ContentEncodings() {}

  static boolean isPlain(String encoding) {
    return encoding.isEmpty() || encoding.equals("identity");
  }

  static boolean isKnown(String encoding) {
    return isPlain(encoding) || GZIP.contains(encoding) || encoding.equals(DEFLATE);
  }

  static HttpFailure unknown(String encoding) {
    return HttpFailure.unsupported(
        encoding,
        "The encoding '"
            + SafeText.of(encoding)
            + "' is not supported; use gzip, deflate or identity");
  }

  /** Returns at most so many bytes, and counts them as they appear. */
  static ByteString decode(ByteString bytes, String encoding, int bytesMax, HeapUse heap) {
    if (!isKnown(encoding)) {
      throw unknown(encoding);
    }
    try {
      return encoding.equals(DEFLATE)
          ? inflate(bytes, bytesMax, heap)
          : gunzip(bytes, bytesMax, heap);
    } catch (IOException e) {
      throw HttpFailure.invalid("encoding", encoding, "the body is not valid " + encoding);
    }
  }

  private static ByteString gunzip(ByteString bytes, int bytesMax, HeapUse heap)
      throws IOException {
    try (InputStream in = new GZIPInputStream(bytes.newInput())) {
      return read(in, bytesMax, heap);
    }
  }

  /** HTTP's deflate is zlib's format, but some senders leave out its header (RFC 9110, 8.4.1.2). */
  private static ByteString inflate(ByteString bytes, int bytesMax, HeapUse heap)
      throws IOException {
    int header = bytes.size() < 2 ? 0 : (bytes.byteAt(0) & 0xff) << 8 | (bytes.byteAt(1) & 0xff);
    boolean isZlib = (header & 0x0f00) == 0x0800 && header % 31 == 0;
    Inflater inflater = new Inflater(!isZlib);
    try (InputStream in = new InflaterInputStream(bytes.newInput(), inflater)) {
      ByteString plain = read(in, bytesMax, heap);
      if (plain.size() < bytesMax
          && !(inflater.finished() && inflater.getBytesRead() == bytes.size())) {
        throw new IOException("bytes are left over");
      }
      return plain;
    } finally {
      inflater.end();
    }
  }

  private static ByteString read(InputStream in, int bytesMax, HeapUse heap) throws IOException {
    ByteString plain = ByteString.EMPTY;
    byte[] piece;
    do {
      piece = in.readNBytes(Math.min(PIECE_BYTES, bytesMax - plain.size()));
      heap.keep(piece.length);
      plain = plain.concat(UnsafeByteOperations.unsafeWrap(piece));
    } while (piece.length == PIECE_BYTES);
    return plain;
  }
}
