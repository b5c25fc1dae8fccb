// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.tls;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.v1.ErrorReason;
import io.grpc.Attributes;
import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLSession;

/**
 * Compares the broker id that a peer claims with its certificate. A plain connection has nothing to
 * compare, and {@link PortSecurity} decides whether it is allowed. Any thread.
 */
public final class PeerIdentity implements ServerInterceptor {
  private static final String REFUSED = "broker_certificate_refused";
  private static final String GIVEN_UP = "given_up_incarnation";
  private static final Context.Key<Attributes> CONNECTION =
      Context.keyWithDefault("almadia-peer", Attributes.EMPTY);

  private PeerIdentity() {}

  /** Wraps a service whose handlers call {@link #checkCaller}. */
  public static ServerServiceDefinition around(BindableService service) {
    return ServerInterceptors.intercept(service, new PeerIdentity());
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    return call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION) == null
        ? next.startCall(call, headers)
        : Contexts.interceptCall(
            Context.current().withValue(CONNECTION, call.getAttributes()), call, headers, next);
  }

  /** Checks the caller of the handler that runs on this thread. */
  public static Decision<Ok> checkCaller(int brokerId) {
    return check(CONNECTION.get(), brokerId);
  }

  /** Checks the other end of a connection. */
  public static Decision<Ok> check(Attributes connection, int brokerId) {
    SSLSession session = connection.get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    return session == null
        ? Decision.ok()
        : CertificateNames.callerOf(session).then(peer -> checkName(peer.principal(), brokerId));
  }

  /**
   * The error for a broker's refused certificate. It names the broker's last given-up disk, because
   * a decommissioned broker can no longer ask for its state.
   */
  public static BrokerError refusalOf(Caller certificate, MetadataImage image) {
    BrokerError error =
        BrokerError.of(
            ErrorReason.ERROR_REASON_UNAUTHENTICATED,
            "The cluster refuses this certificate of "
                + certificate.principal()
                + "; issue one with a new key",
            "cause",
            REFUSED);
    for (Map.Entry<Integer, List<String>> disks : image.givenUp().entrySet()) {
      if (certificate.principal().endsWith("/" + disks.getKey())) {
        return error.with(GIVEN_UP, disks.getValue().get(disks.getValue().size() - 1));
      }
    }
    return error;
  }

  /** Whether an error came from {@link #refusalOf}. */
  public static boolean isRefusal(BrokerError error) {
    return REFUSED.equals(error.metadata().get("cause"));
  }

  /** Whether an error from {@link #refusalOf} says that this disk was given up. */
  public static boolean isGivenUp(BrokerError refusal, String incarnation) {
    return incarnation.equals(refusal.metadata().get(GIVEN_UP));
  }

  private static Decision<Ok> checkName(String principal, int brokerId) {
    return BrokerNames.fits(principal, brokerId)
        ? Decision.ok()
        : Decision.refuse(
            BrokerError.of(
                ErrorReason.ERROR_REASON_UNAUTHENTICATED,
                "Broker "
                    + brokerId
                    + " uses the certificate of "
                    + principal
                    + "; give it its own",
                "cause",
                "certificate_name"));
  }
}
