// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka;

import dev.almadia.broker.config.KafkaConfig;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.access.Action;
import dev.almadia.broker.metadata.core.access.Actions;
import dev.almadia.broker.metadata.core.access.ApiTokens;
import dev.almadia.broker.metadata.core.access.Passwords;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.security.AccessControl;
import dev.almadia.broker.security.CallRights;
import dev.almadia.broker.security.audit.AuditLog;
import dev.almadia.broker.security.auth.Authenticator;
import dev.almadia.broker.security.quota.Quotas;
import dev.almadia.broker.security.tls.CertificateNames;
import dev.almadia.broker.server.RunningBroker;
import dev.almadia.broker.server.gate.AccessGate;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.StoredPassword;
import dev.almadia.kafka.api.CarriedCalls;
import dev.almadia.kafka.port.Charge;
import dev.almadia.kafka.port.Refusal;
import dev.almadia.kafka.port.Session;
import dev.almadia.v1.Permission;
import dev.almadia.v1.ScramMechanism;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.net.SocketAddress;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import javax.net.ssl.SSLSession;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/**
 * Applies the broker's security to one connection. Every decision is {@link AccessControl}'s, and
 * none is cached: a change of mode, rights or keys applies to the next request.
 */
final class BrokerSession implements Session {
  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  /** Stands for the header of a caller that has shown its password, which is not kept. */
  private static final String BY_PASSWORD = "password";

  /** Stands for the header of a caller that has proved its password without showing it. */
  private static final String BY_SCRAM = "scram";

  private static final Pattern JWT = Pattern.compile("eyJ[^.]*+\\.[^.]++\\.[^.]*+");

  /** Clients convert the lifetime to nanoseconds, which must not overflow. */
  private static final long LIFETIME_MS_MAX = TimeUnit.DAYS.toMillis(365);

  private final RunningBroker running;
  private final AccessControl access;
  private final LocalCalls calls;
  private final Channel channel;
  private final SocketAddress address;
  private final String host;
  private final Hop hop;
  private final boolean allowsPlaintext;
  private final Context.CancellableContext context = Context.ROOT.withCancellation();
  private final Quotas.Connection quotaConnection = new Quotas.Connection();

  // The event loop writes it between requests; handlers read it on any thread.
  private volatile Credentials credentials =
      new Credentials(null, null, Decision.accept(Caller.ANONYMOUS));

  /** A token replaces the certificate's identity, also if it is invalid. */
  private static final class Credentials {
    private final @Nullable SSLSession tls;
    private final @Nullable String authorization;
    private final Decision<Caller> identity;

    Credentials(
        @Nullable SSLSession tls, @Nullable String authorization, Decision<Caller> identity) {
      this.tls = tls;
      this.authorization = authorization;
      this.identity = identity;
    }
  }

  BrokerSession(
      RunningBroker running, LocalCalls calls, Channel channel, KafkaConfig.Listener listener) {
    this.running = running;
    this.calls = calls;
    this.channel = channel;
    hop = listener.isProxy() ? Hop.PROXY : Hop.DIRECT;
    allowsPlaintext = listener.allowsPlaintext();
    access = running.access();
    address = channel.remoteAddress();
    host = AuditLog.hostOf(address);
  }

  @Override
  public CallContext call() {
    return new CallContext(hop, false, "", 0, 0, address, caller(), context);
  }

  @Override
  public Caller caller() {
    Decision<Caller> identity = credentials.identity;
    return identity.isRefused() ? Caller.ANONYMOUS : identity.value().at(host);
  }

  @Override
  public boolean isSecurityOff() {
    return access.isOff();
  }

  /** Takes the client's certificate once the TLS handshake has succeeded. */
  private boolean isEncrypted() {
    if (credentials.tls == null && running.tls().isEnabled()) {
      SslHandler handler = channel.pipeline().get(SslHandler.class);
      if (handler != null && handler.handshakeFuture().isSuccess()) {
        SSLSession tls = handler.engine().getSession();
        credentials = new Credentials(tls, null, CertificateNames.callerOf(tls));
      }
    }
    return credentials.tls != null;
  }

  /**
   * Whether the connection meets the demand for TLS. On a plaintext listener it does so until it
   * sends a secret in the clear, which is possible while security is not enforced.
   */
  private boolean isProtected() {
    Credentials shown = credentials;
    return shown.tls != null
        || (allowsPlaintext
            && (shown.authorization == null || shown.authorization.equals(BY_SCRAM)));
  }

  @Override
  public boolean needsCredentials() {
    return access.isEnforced()
        && (!(isEncrypted() || isProtected()) || caller().kind() == Caller.Kind.ANONYMOUS);
  }

  @Override
  public boolean takesOnlyScram() {
    return access.isEnforced() && !isEncrypted();
  }

  @Override
  public CompletableFuture<Long> authenticate(String user, String secret) {
    if (access.isOff() && !isEncrypted()) {
      return CompletableFuture.completedFuture(0L);
    }
    boolean isToken =
        user.isEmpty() || ApiTokens.idOf(secret.strip()) != null || JWT.matcher(secret).matches();
    if (!isToken && !hasPasswords() && access.isEnforced()) {
      // The cluster's first password may not have reached this broker yet.
      return running
          .metadataBarrier(null)
          .thenComposeAsync(passed -> identify(user, secret, !hasPasswords()), channel.eventLoop());
    }
    return identify(user, secret, isToken || !hasPasswords());
  }

  private boolean hasPasswords() {
    return running.image().access().passwordCount() > 0;
  }

  private CompletableFuture<Long> identify(String user, String secret, boolean isToken) {
    String authorization = isToken ? "Bearer " + secret : Authenticator.basic(user, secret);
    return access
        .identify(authorization, null, origin(ApiKeys.SASL_AUTHENTICATE))
        .thenApplyAsync(
            identity -> adopt(isToken ? authorization : BY_PASSWORD, identity),
            channel.eventLoop());
  }

  @Override
  public StoredPassword password(String user, ScramMechanism mechanism) {
    StoredPassword stored = running.image().access().password(user, mechanism);
    return stored != null ? stored : Passwords.madeUp(user, mechanism, running.image().clusterId());
  }

  /** A wrong proof fails in every mode, because the client checks the broker's proof too. */
  @Override
  public CompletableFuture<Long> endScram(StoredPassword password, boolean isProved) {
    if (isProved) {
      // A tool may have set the same password with a new salt during the exchange.
      requireCurrent(password);
      boolean _ = isEncrypted();
      return CompletableFuture.completedFuture(
          adopt(BY_SCRAM, Decision.accept(Passwords.callerOf(password))));
    }
    return access
        .wrongPassword(origin(ApiKeys.SASL_AUTHENTICATE))
        .thenCompose(error -> checkCurrent(password).thenApply(current -> error))
        .thenApplyAsync(
            error -> {
              access
                  .enforce(
                      Decision.refuse(error), Caller.ANONYMOUS, origin(ApiKeys.SASL_AUTHENTICATE))
                  .require();
              throw new BrokerException(error);
            },
            channel.eventLoop());
  }

  /** Fails with a retryable error if the exchange may have used an outdated or made-up password. */
  private CompletableFuture<?> checkCurrent(StoredPassword used) {
    return running.metadataBarrier(null).thenRun(() -> requireCurrent(used));
  }

  private void requireCurrent(StoredPassword used) {
    if (!password(used.getName(), used.getMechanism()).equals(used)) {
      throw new BrokerException(Retryable.metadataBehind());
    }
  }

  private long adopt(String authorization, Decision<Caller> identity) {
    String before = credentials.authorization == null ? "" : caller().principal();
    if (!before.isEmpty()
        && !identity.isRefused()
        && !identity.value().principal().equals(before)) {
      throw new SaslAuthenticationException("A connection cannot change its principal");
    }
    credentials = new Credentials(credentials.tls, authorization, identity);
    checkCaller(ApiKeys.SASL_AUTHENTICATE).require();
    long expiryMs = caller().expireTimeMs();
    return expiryMs == Caller.NEVER
        ? 0
        : Math.max(1, Math.min(LIFETIME_MS_MAX, expiryMs - running.wallMillis()));
  }

  /**
   * A plain connection ends at its first request, before the client sends a secret. A plaintext
   * listener lets it reach the SASL handshake, which offers only SCRAM.
   */
  @Override
  public void admit(ApiKeys api, boolean isHandshake) {
    if (((isEncrypted() || isProtected()) && isHandshake) || access.isOff()) {
      return;
    }
    Decision<?> verdict = checkCaller(api);
    if (verdict.isRefused()) {
      throw new Refusal(Refusal.Reason.UNAUTHENTICATED, verdict.error().message());
    }
  }

  @Override
  public CallRights follow(CallRights check) {
    return access.follow(caller(), check);
  }

  @Override
  public Decision<?> checkCaller(ApiKeys api) {
    return access.enforce(
        access.verifyCaller(credentials.identity, isProtected()), caller(), origin(api));
  }

  @Override
  public boolean allows(ApiKeys api, Permission permission, @Nullable String resource) {
    Caller caller = caller();
    return access.isOff()
        || (resource == null && access.holdsAny(caller, permission, origin(api).method()))
        || !access
            .check(caller, permission, Objects.requireNonNullElse(resource, ""), origin(api))
            .isRefused();
  }

  @Override
  public boolean shows(Action action, String resource) {
    return access.allows(caller(), action, resource);
  }

  @Override
  public void auditChange(ApiKeys api, String resource) {
    if (!access.isOff()) {
      access.auditChange(caller(), origin(api), resource, "OK");
    }
  }

  private AccessControl.Origin origin(ApiKeys api) {
    return new AccessControl.Origin(address, Actions.KAFKA + api.name);
  }

  /** Passes the credentials on, not the identity, so the services' own gate decides. */
  @Override
  public <Q, R> CompletableFuture<R> invoke(ApiKeys api, MethodDescriptor<Q, R> method, Q request) {
    Credentials shown = credentials;
    Attributes.Builder attributes =
        Attributes.newBuilder().set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, address);
    // A carried call needs the same rights as on the gRPC port.
    if (api != CarriedCalls.API) {
      attributes.set(AccessGate.KAFKA_API, origin(api).method());
    }
    if (shown.tls != null) {
      attributes.set(Grpc.TRANSPORT_ATTR_SSL_SESSION, shown.tls);
    }
    Metadata headers = new Metadata();
    if (BY_PASSWORD.equals(shown.authorization) || BY_SCRAM.equals(shown.authorization)) {
      attributes.set(AccessGate.KNOWN_CALLER, caller());
    } else if (shown.authorization != null) {
      headers.put(AUTHORIZATION, shown.authorization);
    }
    return calls.call(
        new LocalCalls.Client(attributes.build(), headers, context, channel.eventLoop()),
        method,
        request);
  }

  @Override
  public @Nullable Charge beginCharge(ApiKeys api) {
    if (!Quotas.appliesTo(caller())) {
      return Charge.FREE;
    }
    Decision<Quotas.Usage> usage = running.quotas().begin(caller().principal(), quotaConnection);
    if (!usage.isRefused()) {
      return new QuotaCharge(api, usage.value());
    }
    if ("max_calls".equals(usage.error().metadata().get("quota"))) {
      return null;
    }
    throw new Refusal(Refusal.Reason.QUOTA, usage.error().message());
  }

  @Override
  public void close() {
    quotaConnection.close();
    context.close();
  }
}
