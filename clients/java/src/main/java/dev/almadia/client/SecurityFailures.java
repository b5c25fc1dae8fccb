// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import io.grpc.ClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.Status;
import io.netty.handler.ssl.NotSslRecordException;
import java.nio.file.Path;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Explains the TLS and credential failures of one client, and decides which are final. Thread-safe.
 *
 * <p>A failed handshake is final if no broker has ever answered and every bootstrap broker has
 * failed, because then the client is misconfigured. Otherwise it is retried: one broker's bad
 * certificate must not stop a running application.
 */
final class SecurityFailures {
  /** A call that lasts this long was accepted, even if it has received nothing. */
  private static final long ACCEPTED_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final int CAUSES_MAX = 20;

  /**
   * Marks a call whose credentials expired or were deleted while it ran. It is retried, because the
   * client may have newer ones. If not, the retry is refused at its start, which is final.
   */
  static final class CredentialsEnded extends Exception {
    private CredentialsEnded() {
      super("the credentials became invalid during the call", null, false, false);
    }
  }

  private final String trusted;
  private final Set<HostAndPort> untried = ConcurrentHashMap.newKeySet();

  // Written and read on gRPC's threads.
  private volatile boolean wasAnswered;

  SecurityFailures(List<HostAndPort> servers, @Nullable Path ca) {
    this.trusted = ca == null ? "the JVM's trust store" : "'" + ca + "'";
    untried.addAll(servers);
  }

  /** Wraps the listener of a call to this address. */
  <R> ClientCall.Listener<R> watch(HostAndPort address, ClientCall.Listener<R> listener) {
    long startNanos = System.nanoTime();
    return new SimpleForwardingClientCallListener<>(listener) {
      private boolean hasReceived;

      @Override
      public void onMessage(R message) {
        if (!hasReceived) {
          hasReceived = true;
          wasAnswered = true;
        }
        super.onMessage(message);
      }

      @Override
      public void onClose(Status status, Metadata trailers) {
        boolean wasAccepted = hasReceived || System.nanoTime() - startNanos > ACCEPTED_NANOS;
        super.onClose(status.isOk() ? status : judge(address, status, wasAccepted), trailers);
      }
    };
  }

  private Status judge(HostAndPort address, Status status, boolean wasAccepted) {
    Throwable cause = status.getCause();
    if (cause == null && status.getCode() == Status.Code.UNAUTHENTICATED && wasAccepted) {
      return status.withCause(new CredentialsEnded());
    }
    untried.remove(address);
    // A token source may fail with an SSLException of its own.
    boolean isFromSource =
        String.valueOf(status.getDescription()).startsWith(BearerCredentials.FAILURE);
    String problem = cause == null || isFromSource ? null : handshakeProblem(address, cause);
    if (problem == null) {
      return status;
    }
    return (wasAnswered || !untried.isEmpty() ? Status.UNAVAILABLE : Status.UNAUTHENTICATED)
        .withDescription("TLS handshake failed: " + problem)
        .withCause(cause);
  }

  /** Null if the error is not a refused handshake. */
  private @Nullable String handshakeProblem(HostAndPort address, Throwable error) {
    List<Throwable> causes =
        Stream.iterate(error, Objects::nonNull, Throwable::getCause).limit(CAUSES_MAX).toList();
    Predicate<Class<?>> has = type -> causes.stream().anyMatch(type::isInstance);
    String detail = String.valueOf(causes.get(causes.size() - 1).getMessage());
    if (has.test(NotSslRecordException.class)) {
      return "the server does not use TLS; connect without TLS, or start the broker with certs";
    }
    if (has.test(CertificateExpiredException.class)
        || has.test(CertificateNotYetValidException.class)) {
      return "the broker's certificate is not valid at "
          + Instant.now().truncatedTo(ChronoUnit.SECONDS)
          + " ("
          + detail
          + "); renew it, or correct this machine's clock";
    }
    if (has.test(CertPathBuilderException.class) || has.test(CertPathValidatorException.class)) {
      return "no CA in " + trusted + " signed the broker's certificate; use the cluster's ca.crt";
    }
    if (has.test(CertificateException.class)) {
      return "the broker's certificate is not valid for "
          + address.host()
          + " ("
          + detail
          + "); use a host that it names";
    }
    if (has.test(SSLException.class) && detail.toLowerCase(Locale.ROOT).contains("alert")) {
      return "the broker refused it ("
          + detail
          + "); check that the client's certificate is valid and from a CA that the broker trusts";
    }
    return null;
  }
}
