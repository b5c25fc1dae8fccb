// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import static dev.almadia.broker.Waits.HANG_MS;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;

/** A client of HTTP/2 by hand: begins calls and resets each at once, as fast as it can write. */
final class ResetStorm {
  private static final byte[] PREFACE =
      "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

  /** Indexed fields of HPACK's static table: POST, http, and the path "/". */
  private static final byte[] HEADER_BLOCK = {(byte) 0x83, (byte) 0x86, (byte) 0x84};

  private static final byte[] CANCEL = {0, 0, 0, 8};
  private static final byte[] NOTHING = {};
  private static final int HEADERS = 1;
  private static final int RST_STREAM = 3;
  private static final int SETTINGS = 4;
  private static final int PING = 6;
  private static final int GOAWAY = 7;
  private static final int ACK = 1;
  private static final int END_HEADERS = 4;

  private ResetStorm() {}

  /** Whether the connection still answers a ping after so many resets. */
  static boolean survives(int port, int resets) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(HANG_MS);
      try {
        DataOutputStream out = new DataOutputStream(socket.getOutputStream());
        out.write(requests(resets));
        return isPingAnswered(new DataInputStream(socket.getInputStream()));
      } catch (java.net.SocketTimeoutException e) {
        throw e;
      } catch (IOException e) {
        return false; // closed while it was written to
      }
    }
  }

  private static byte[] requests(int resets) throws IOException {
    java.io.ByteArrayOutputStream bytes = new java.io.ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    out.write(PREFACE);
    frame(out, SETTINGS, 0, 0, NOTHING);
    for (int i = 0; i < resets; i++) {
      frame(out, HEADERS, END_HEADERS, 2 * i + 1, HEADER_BLOCK);
      frame(out, RST_STREAM, 0, 2 * i + 1, CANCEL);
    }
    frame(out, PING, 0, 0, new byte[8]);
    return bytes.toByteArray();
  }

  private static void frame(DataOutputStream out, int type, int flags, int stream, byte[] payload)
      throws IOException {
    out.writeByte(0);
    out.writeShort(payload.length);
    out.writeByte(type);
    out.writeByte(flags);
    out.writeInt(stream);
    out.write(payload);
  }

  private static boolean isPingAnswered(DataInputStream in) throws IOException {
    while (true) {
      int length = (in.readUnsignedByte() << 16) | in.readUnsignedShort();
      int type = in.readUnsignedByte();
      int flags = in.readUnsignedByte();
      in.skipNBytes(4L + length);
      if (type == GOAWAY) {
        return false;
      }
      if (type == PING && flags == ACK) {
        return true;
      }
    }
  }
}
