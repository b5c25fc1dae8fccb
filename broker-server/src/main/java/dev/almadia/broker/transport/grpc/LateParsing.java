// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/**
 * Parses requests inside the interceptors. By default gRPC parses them earlier, answers a parse
 * error without a reason, and logs a stack trace for each one.
 */
final class LateParsing {
  private LateParsing() {}

  /**
   * Wraps a service, so that requests are parsed after the server's interceptors have seen them.
   *
   * @param messageBytesMax larger ones are refused before they are parsed
   */
  static ServerServiceDefinition of(ServerServiceDefinition service, int messageBytesMax) {
    return ServerInterceptors.useMarshalledMessages(
        service, new Unparsed(messageBytesMax), new Unparsed(Integer.MAX_VALUE));
  }

  /** Passes the bytes on as they are. */
  private record Unparsed(int bytesMax) implements Marshaller<InputStream> {
    @Override
    public InputStream stream(InputStream message) {
      try {
        // Here and not in parse: what that throws is gRPC's to answer.
        if (message instanceof KnownLength && message.available() > bytesMax) {
          throw new BrokerException(Errors.messageTooLarge(message.available(), bytesMax));
        }
        return message;
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public InputStream parse(InputStream stream) {
      return stream;
    }
  }
}
