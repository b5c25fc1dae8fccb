// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.security.auth.Authenticator;
import io.grpc.InternalMetadata;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;

/**
 * Keeps the room in a call's headers for its token. A call holds its headers while it waits to be
 * authenticated, and only the token is counted then. Any thread.
 */
final class HeaderLimit implements ServerInterceptor {
  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  /** HTTP/2 adds this to the size of each header. */
  private static final int HEADER_OVERHEAD_BYTES = 32;

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    long bytes = (long) InternalMetadata.headerCount(headers) * HEADER_OVERHEAD_BYTES;
    for (byte[] part : InternalMetadata.serialize(headers)) {
      bytes += part.length;
    }
    if (bytes > Authenticator.SHORT_HEADER_BYTES_MAX) {
      String authorization = headers.get(AUTHORIZATION);
      bytes -= authorization == null ? 0 : authorization.length();
    }
    if (bytes > Authenticator.SHORT_HEADER_BYTES_MAX) {
      throw new BrokerException(
          Errors.invalid("headers", bytes + " bytes", "may have 8 KiB beside the token"));
    }
    return next.startCall(call, headers);
  }
}
