// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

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
      CodedInputStream in =
          UnsafeByteOperations.unsafeWrap(bytes, 0, stream.readNBytes(bytes, 0, bytes.length))
              .newCodedInput();
      in.enableAliasing(true);
      M message = parser.parseFrom(in);
      in.checkLastTagWas(0);
      return message;
    } catch (IOException e) {
      throw Status.INTERNAL
          .withDescription("Invalid protobuf byte sequence")
          .withCause(e)
          .asRuntimeException();
    }
  }
}
