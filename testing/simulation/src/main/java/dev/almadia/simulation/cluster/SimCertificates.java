// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.cluster;

import dev.almadia.broker.config.SecurityConfig;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.server.gate.AccessGate;
import io.grpc.Attributes;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.nio.file.Path;
import java.util.List;

/**
 * Stands in for TLS on a port of a secure cluster. Every call counts as encrypted. Calls to the
 * internal port have a broker's certificate, and a client names its certificate in a header.
 * Everything behind it is production code.
 */
public final class SimCertificates implements ServerInterceptor {
  /** The principal in the client's certificate. */
  public static final Metadata.Key<String> HEADER =
      Metadata.Key.of("simulated-certificate", Metadata.ASCII_STRING_MARSHALLER);

  /** The principal in the {@code admins} setting. */
  public static final String ADMIN = "spiffe://almadia/client/admin";

  private static final String BROKER = "spiffe://almadia/broker/shared";

  /** The brokers' settings. The directory is never read. */
  static final SecurityConfig CONFIG =
      new SecurityConfig(
          Path.of("/simulated"), false, List.of(ADMIN), List.of(BROKER), null, false);

  private final boolean isInternal;

  SimCertificates(boolean isInternal) {
    this.isInternal = isInternal;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    String name = isInternal ? BROKER : headers.get(HEADER);
    Caller caller =
        name == null
            ? Caller.ANONYMOUS
            : new Caller(Caller.Kind.CERTIFICATE, name, List.of(), name, Caller.NEVER);
    Attributes attributes =
        call.getAttributes().toBuilder().set(AccessGate.KNOWN_CALLER, caller).build();
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          public Attributes getAttributes() {
            return attributes;
          }
        },
        headers);
  }
}
