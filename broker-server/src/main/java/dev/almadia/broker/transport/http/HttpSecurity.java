// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import dev.almadia.broker.core.Caller;
import dev.almadia.broker.security.AccessControl;
import dev.almadia.broker.security.auth.OidcLogin;
import dev.almadia.broker.security.quota.Quotas;
import dev.almadia.broker.security.tls.BrokerTls;
import dev.almadia.v1.Permission;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * TLS and callers on the HTTP port. Any thread. The rights for RPCs are checked later, by the same
 * gate as on the gRPC port.
 *
 * @param tls the broker's certificates
 * @param access the security mode and the rights
 * @param quotas the principals' accounts
 * @param login null if the console has no client at the JWT issuer
 * @param metricsOpen whether /metrics needs no credentials
 */
public record HttpSecurity(
    BrokerTls tls,
    AccessControl access,
    Quotas quotas,
    @Nullable OidcLogin login,
    boolean metricsOpen) {
  /** The result for a request that needs no check. */
  static final CompletableFuture<?> ADMITTED = CompletableFuture.completedFuture(true);

  /** Finds the caller before the body is stored or parsed. */
  CompletableFuture<?> admitCall(Exchange exchange) {
    return callerOf(exchange)
        .thenAccept(caller -> {
          exchange.identify(caller);
          exchange.checkBodySize(exchange.request().declaredBytes());
        });
  }

  /** Unless security is enforced, the RPC's gate audits bad credentials. */
  private CompletableFuture<Caller> callerOf(Exchange exchange) {
    SSLSession session = exchange.connection().session();
    return access.isEnforced() || access.isOff()
        ? access.admit(exchange.authorization(), session, originOf(exchange))
        : access
            .identify(exchange.authorization(), session, originOf(exchange))
            .thenApply(identity -> identity.isRefused() ? Caller.ANONYMOUS : identity.value());
  }

  /**
   * A scraper on the same machine may send its token without TLS. Outdated permissions still count
   * here, so that monitoring keeps a broker that is cut off.
   */
  CompletableFuture<?> admitScrape(Exchange exchange) {
    if (metricsOpen || access.isOff()) {
      return ADMITTED;
    }
    AccessControl.Origin origin = originOf(exchange);
    SSLSession session = exchange.connection().session();
    boolean isPrivate =
        session != null || exchange.connection().address().getAddress().isLoopbackAddress();
    return access
        .identify(exchange.authorization(), session, origin)
        .thenAccept(identity -> {
          Caller caller = identity.isRefused() ? Caller.ANONYMOUS : identity.value();
          var verdict =
              access
                  .verifyCredentials(identity, isPrivate)
                  .then(ok -> access.verify(caller, Permission.PERMISSION_CLUSTER_DESCRIBE, ""));
          access.enforce(verdict, caller, origin).require();
          exchange.identify(caller);
        });
  }

  /** An RPC has the same name in the audit log on both ports. */
  static AccessControl.Origin originOf(Exchange exchange) {
    String path = exchange.request().path();
    return new AccessControl.Origin(
        exchange.connection().address(),
        path.startsWith(ConnectRoute.PREFIX) ? path.substring(1) : path);
  }
}
