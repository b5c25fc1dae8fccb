// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import dev.almadia.internal.v1.DataRequest;
import dev.almadia.internal.v1.PeerFrame;
import dev.almadia.internal.v1.PeerHello;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import java.io.IOException;
import java.io.InputStream;

/**
 * Parses a data stream so that each payload is copied once, from the transport's buffers into the
 * array that its entry keeps. Protobuf's parser would copy it three times. Serialization is
 * unchanged. Any thread.
 */
final class DataMarshaller implements Marshaller<DataRequest> {
  private static final int HELLO_TAG = bytesTag(DataRequest.HELLO_FIELD_NUMBER);
  private static final int FRAME_TAG = bytesTag(DataRequest.FRAME_FIELD_NUMBER);
  private static final int HEADER_TAG = bytesTag(PeerFrame.HEADER_FIELD_NUMBER);
  private static final int PAYLOAD_TAG = bytesTag(PeerFrame.PAYLOADS_FIELD_NUMBER);
  private static final int CRC_TAG =
      PeerFrame.HEADER_CRC32C_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_FIXED32;

  private final Marshaller<DataRequest> plain =
      ProtoUtils.marshaller(DataRequest.getDefaultInstance());

  private static int bytesTag(int field) {
    return field << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
  }

  @Override
  public InputStream stream(DataRequest message) {
    return plain.stream(message);
  }

  @Override
  public DataRequest parse(InputStream stream) {
    if (!(stream instanceof KnownLength)) {
      return plain.parse(stream);
    }
    try {
      Wire wire = new Wire(stream, stream.available());
      DataRequest.Builder message = DataRequest.newBuilder();
      while (wire.left > 0) {
        int tag = wire.varint();
        if (tag == FRAME_TAG) {
          // As protobuf does: what comes twice is merged.
          message.mergeFrame(frame(wire, wire.length()));
        } else if (tag == HELLO_TAG) {
          message.mergeHello(PeerHello.parseFrom(wire.bytes()));
        } else {
          wire.skip(tag);
        }
      }
      return message.build();
    } catch (IOException e) {
      throw Status.INTERNAL
          .withDescription("Invalid protobuf byte sequence")
          .withCause(e)
          .asRuntimeException();
    }
  }

  private static PeerFrame frame(Wire wire, int length) throws IOException {
    int leftAfter = wire.left - length;
    PeerFrame.Builder frame = PeerFrame.newBuilder();
    while (wire.left > leftAfter) {
      int tag = wire.varint();
      if (tag == PAYLOAD_TAG) {
        frame.addPayloads(wire.bytes());
      } else if (tag == HEADER_TAG) {
        frame.setHeader(wire.bytes());
      } else if (tag == CRC_TAG) {
        frame.setHeaderCrc32C(wire.fixed32());
      } else {
        wire.skip(tag);
      }
    }
    if (wire.left != leftAfter) {
      throw new InvalidProtocolBufferException("a frame is longer than it says");
    }
    return frame.build();
  }

  /** The unread rest of a message. Never reads or allocates more than its length. */
  private static final class Wire {
    private final InputStream in;
    private int left;

    private Wire(InputStream in, int length) {
      this.in = in;
      this.left = length;
    }

    private int next() throws IOException {
      int value = left > 0 ? in.read() : -1;
      if (value < 0) {
        throw new InvalidProtocolBufferException("the message ends in the middle");
      }
      left--;
      return value;
    }

    /** Tags and lengths, of which neither needs more than 32 bits. */
    private int varint() throws IOException {
      int value = 0;
      for (int shift = 0; shift < Integer.SIZE; shift += 7) {
        int part = next();
        value |= (part & 0x7f) << shift;
        if (part < 0x80) {
          return value;
        }
      }
      throw new InvalidProtocolBufferException("a number is too long");
    }

    private int length() throws IOException {
      int length = varint();
      if (length < 0 || length > left) {
        throw new InvalidProtocolBufferException("a field is longer than the message");
      }
      return length;
    }

    private ByteString bytes() throws IOException {
      byte[] bytes = new byte[length()];
      if (in.readNBytes(bytes, 0, bytes.length) != bytes.length) {
        throw new InvalidProtocolBufferException("the message ends in the middle");
      }
      left -= bytes.length;
      // Nobody else knows the array.
      return UnsafeByteOperations.unsafeWrap(bytes);
    }

    private int fixed32() throws IOException {
      return next() | next() << 8 | next() << 16 | next() << 24;
    }

    /** A field of a newer version. */
    private void skip(int tag) throws IOException {
      int type = WireFormat.getTagWireType(tag);
      switch (type) {
        case WireFormat.WIRETYPE_VARINT -> {
          while (next() >= 0x80) {}
        }
        case WireFormat.WIRETYPE_LENGTH_DELIMITED -> {
          var _ = bytes();
        }
        case WireFormat.WIRETYPE_FIXED32 -> {
          var _ = fixed32();
        }
        case WireFormat.WIRETYPE_FIXED64 -> {
          var _ = fixed32() + fixed32();
        }
        default -> throw new InvalidProtocolBufferException("unknown type of field " + type);
      }
    }
  }
}
