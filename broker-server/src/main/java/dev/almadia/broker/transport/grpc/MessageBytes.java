// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import io.grpc.KnownLength;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;

/** Reads the stream of one serialized message. */
public final class MessageBytes {
  private MessageBytes() {}

  /** Copies once if the stream knows its length. Its source has bounded the size. */
  public static byte[] read(InputStream stream) throws IOException {
    if (!(stream instanceof KnownLength)) {
      return stream.readAllBytes();
    }
    byte[] bytes = new byte[stream.available()];
    fill(ByteBuffer.wrap(bytes), stream);
    return bytes;
  }

  /** Fills what remains of a buffer in an array. Its position stays. */
  static void fill(ByteBuffer bytes, InputStream stream) throws IOException {
    int offset = bytes.arrayOffset() + bytes.position();
    if (stream.readNBytes(bytes.array(), offset, bytes.remaining()) != bytes.remaining()) {
      throw new IOException("a message is shorter than it says");
    }
  }
}
