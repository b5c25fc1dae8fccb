// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;

/**
 * Reads a response into one array, which its batches share. Generated code would copy them once
 * more. Stateless.
 */
record SharingMarshaller<M extends Message>(Parser<M> parser, Marshaller<M> plain)
    implements Marshaller<M> {
  @Override
  public InputStream stream(M message) {
    return plain.stream(message);
  }

  @Override
  public M parse(InputStream stream) {
    if (!(stream instanceof KnownLength)) {
      return plain.parse(stream);
    }
    try {
      byte[] bytes = new byte[stream.available()];
      int length = stream.readNBytes(bytes, 0, bytes.length);
      return parse(parser, UnsafeByteOperations.unsafeWrap(bytes, 0, length));
    } catch (IOException e) {
      throw Status.INTERNAL
          .withDescription("Invalid protobuf byte sequence")
          .withCause(e)
          .asRuntimeException();
    }
  }

  /** Parses a message whose byte strings point into these bytes. */
  static <M> M parse(Parser<M> parser, ByteString bytes) throws IOException {
    CodedInputStream in = bytes.newCodedInput();
    in.enableAliasing(true);
    M message = parser.parseFrom(in);
    in.checkLastTagWas(0);
    return message;
  }
}
