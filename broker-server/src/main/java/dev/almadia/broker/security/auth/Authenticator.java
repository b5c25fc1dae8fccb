// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.auth;

import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.config.SecurityConfig;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metadata.core.access.AccessImage;
import dev.almadia.broker.metadata.core.access.ApiTokens;
import dev.almadia.broker.metadata.core.access.Passwords;
import dev.almadia.broker.metadata.core.access.StoredKey;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.security.SecurityRuntime;
import dev.almadia.broker.security.audit.AuditLog;
import dev.almadia.broker.security.tls.CertificateNames;
import dev.almadia.v1.ErrorReason;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.text.ParseException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the caller by its bearer token or its password, or else by its client certificate. Any
 * thread; nothing blocks.
 *
 * <p>A bad token never falls back to the certificate. The security mode is not considered here.
 */
public final class Authenticator implements AutoCloseable {
  private static final String BEARER = "Bearer ";
  private static final String BASIC = "Basic ";
  private static final String CHECK = "the check of credentials";

  /** The longest token on every port. */
  public static final int TOKEN_CHARS_MAX = 64 << 10;

  /**
   * What a port reads of the message around a token. A token that is a little too long still gets a
   * refusal that says so.
   */
  public static final int HEADER_BYTES_MAX = TOKEN_CHARS_MAX + (16 << 10);

  /** Up to this size, the limits on the numbers of connections and checks bound the memory. */
  public static final int SHORT_HEADER_BYTES_MAX = 8 << 10;

  /** Hosts share this for longer credentials that wait for their check or their refusal. */
  static final int WAITING_CHARS_MAX = 16 << 20;

  private final Supplier<AccessImage> access;
  private final Supplier<CompletableFuture<Ok>> barrier;
  private final SecurityRuntime runtime;
  private final FailureDelay delay;
  private final FairShares waitingChars = new FairShares(WAITING_CHARS_MAX);
  private final PasswordChecks passwords;
  private final List<ExecutorService> threads = new ArrayList<>();
  private final @Nullable JwtVerifier jwts;
  private final @Nullable OidcLogin login;

  /**
   * Starts to load the issuer's keys. Without JWT settings it has no threads and no timers.
   *
   * @param barrier completes when {@code access} has all earlier changes, or fails with a retryable
   *     error
   */
  public Authenticator(
      SecurityConfig.@Nullable Jwt jwt,
      Supplier<AccessImage> access,
      Supplier<CompletableFuture<Ok>> barrier,
      SecurityRuntime runtime) {
    this.access = access;
    this.barrier = barrier;
    this.runtime = runtime;
    delay = new FailureDelay(runtime);
    passwords = new PasswordChecks(access);
    if (jwt == null) {
      jwts = null;
      login = null;
      return;
    }
    Issuer issuer = new Issuer(jwt);
    SigningKeys keys = new SigningKeys(issuer::keys, newThread("keys"), runtime);
    keys.keepFresh();
    jwts = new JwtVerifier(jwt, keys, newThread("verifier"), runtime);
    login =
        jwt.consoleClientId().isEmpty()
            ? null
            : new OidcLogin(jwt, issuer, newThread("login"), runtime);
  }

  /** Reads jwt-keys if that names a file. Unlike the other methods, it blocks. */
  public static void checkKeyFile(SecurityConfig.@Nullable Jwt jwt)
      throws IOException, ParseException {
    if (jwt != null && Issuer.hasKeyFile(jwt)) {
      var _ = new Issuer(jwt).keys();
    }
  }

  /** Its user bounds the queue. */
  private Executor newThread(String name) {
    ExecutorService thread =
        Executors.newSingleThreadExecutor(
            Defects.current().threads(new DefaultThreadFactory("almadia-jwt-" + name, true)));
    // Starts the thread now, because a later start could fail at a limit of threads.
    thread.execute(() -> {});
    threads.add(thread);
    return thread;
  }

  /**
   * Returns the caller, {@link Caller#ANONYMOUS} without credentials, or fails with a {@link
   * BrokerException}. The future is already complete, except for a new JWT or password, and a
   * refusal.
   *
   * @param authorization the header's value
   * @param session null on a plain connection
   * @param address the caller's; many failures from one host delay its refusals
   */
  public CompletableFuture<Caller> authenticate(
      @Nullable String authorization,
      @Nullable SSLSession session,
      @Nullable SocketAddress address) {
    long revision = access.get().revision();
    CompletableFuture<Caller> result = new CompletableFuture<>();
    if (authorization != null && authorization.length() > SHORT_HEADER_BYTES_MAX) {
      FairShares.Holding waiting = waitingChars.open(AuditLog.hostOf(address));
      if (!waiting.trySet(authorization.length())) {
        return CompletableFuture.failedFuture(
            new BrokerException(
                Errors.throttled("memory for unchecked tokens", WAITING_CHARS_MAX)));
      }
      Defects.whenDone(CHECK, result, (caller, thrown) -> waiting.close());
    }
    settle(
        identify(authorization, session, address),
        result,
        refusal -> {
          if (isStored(authorization)) {
            retryAfterBarrier(
                revision,
                refusal,
                () -> identify(authorization, session, address),
                result,
                address);
          } else {
            refuse(result, refusal, address);
          }
        });
    return result;
  }

  /**
   * Completes the result, unless the credentials are at fault. A retryable error is not their
   * fault.
   */
  private void settle(
      CompletableFuture<Caller> identity,
      CompletableFuture<Caller> result,
      Consumer<Throwable> onRefusal) {
    Defects.whenDone(
        CHECK,
        identity.thenApply(caller -> recheck(caller).map(ok -> caller).value()),
        (caller, thrown) -> {
          if (thrown == null) {
            result.complete(caller);
          } else if (causeOf(thrown) instanceof BrokerException refused
              && refused.error().retryAfterMs() == 0) {
            onRefusal.accept(refused);
          } else {
            result.completeExceptionally(causeOf(thrown));
          }
        });
  }

  private static Throwable causeOf(Throwable thrown) {
    return Objects.requireNonNullElse(thrown.getCause(), thrown);
  }

  /** Whether the header has the form of an API key or a password, which the metadata hold. */
  private static boolean isStored(@Nullable String authorization) {
    return authorization != null
        && (isBasic(authorization)
            || (isBearer(authorization)
                && ApiTokens.idOf(authorization.substring(BEARER.length()).strip()) != null));
  }

  /**
   * A key or password may be newer than this broker's metadata. A wrong secret takes this way too,
   * so that it looks like an unknown name. A failed barrier counts as a failure of the address, or
   * passwords could be guessed at full speed while the metadata have no leader.
   *
   * @param revision of the rights that refused the credentials
   */
  private void retryAfterBarrier(
      long revision,
      Throwable refusal,
      Supplier<CompletableFuture<Caller>> identify,
      CompletableFuture<Caller> result,
      @Nullable SocketAddress address) {
    Defects.whenDone(
        CHECK,
        barrier.get(),
        (passed, thrown) -> {
          Consumer<Throwable> refuse =
              last -> refuse(result, thrown == null ? last : causeOf(thrown), address);
          if (access.get().revision() == revision) {
            refuse.accept(refusal);
          } else {
            settle(identify.get(), result, refuse);
          }
        });
  }

  private void refuse(
      CompletableFuture<Caller> result, Throwable cause, @Nullable SocketAddress address) {
    delay.refuse(AuditLog.hostOf(address), () -> result.completeExceptionally(cause));
  }

  private static boolean isBasic(String authorization) {
    return authorization.regionMatches(true, 0, BASIC, 0, BASIC.length());
  }

  private static boolean isBearer(String authorization) {
    return authorization.regionMatches(true, 0, BEARER, 0, BEARER.length());
  }

  private CompletableFuture<Caller> identify(
      @Nullable String authorization,
      @Nullable SSLSession session,
      @Nullable SocketAddress address) {
    try {
      if (authorization == null) {
        return CompletableFuture.completedFuture(
            session == null ? Caller.ANONYMOUS : CertificateNames.callerOf(session).value());
      }
      if (isBasic(authorization) && access.get().passwordCount() > 0) {
        String[] pair = pairOf(authorization);
        return passwords.check(pair[0], pair[1], AuditLog.hostOf(address));
      }
      String token = tokenOf(authorization);
      if (token.startsWith(ApiTokens.PREFIX)) {
        return CompletableFuture.completedFuture(callerOfKey(token));
      }
      if (jwts == null) {
        throw CredentialProblem.JWT_NOT_ENABLED.exception();
      }
      return jwts.verify(token, AuditLog.hostOf(address));
    } catch (BrokerException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** The header for a user's password. */
  public static String basic(String user, String password) {
    return BASIC
        + Base64.getEncoder()
            .encodeToString((user + ":" + password).getBytes(StandardCharsets.UTF_8));
  }

  private static String[] pairOf(String authorization) {
    try {
      String[] pair =
          new String(
                  Base64.getDecoder().decode(authorization.substring(BASIC.length()).strip()),
                  StandardCharsets.UTF_8)
              .split(":", 2);
      return pair.length == 2 ? pair : new String[] {pair[0], ""};
    } catch (IllegalArgumentException e) {
      throw CredentialProblem.MALFORMED_HEADER.exception();
    }
  }

  /** The error for a password that SCRAM has found wrong. It is delayed like all others. */
  public CompletableFuture<BrokerError> wrongPassword(@Nullable SocketAddress address) {
    CompletableFuture<BrokerError> refusal = new CompletableFuture<>();
    delay.refuse(
        AuditLog.hostOf(address), () -> refusal.complete(CredentialProblem.WRONG_PASSWORD.error()));
    return refusal;
  }

  private static String tokenOf(String authorization) {
    if (!isBearer(authorization)) {
      throw CredentialProblem.MALFORMED_HEADER.exception();
    }
    String token = authorization.substring(BEARER.length()).strip();
    if (token.length() > TOKEN_CHARS_MAX) {
      throw CredentialProblem.TOKEN_TOO_LONG.exception();
    }
    return token;
  }

  /** An unknown id and a wrong secret get the same error. */
  private Caller callerOfKey(String token) {
    String id = ApiTokens.idOf(token);
    StoredKey key = id == null ? null : access.get().key(id);
    if (key == null || !key.matches(token)) {
      throw CredentialProblem.UNKNOWN_API_KEY.exception();
    }
    return key.caller();
  }

  /**
   * Refuses a caller whose credentials have expired, or were deleted or refused, since it
   * authenticated.
   */
  public Decision<Ok> recheck(Caller caller) {
    if (caller.kind() == Caller.Kind.API_KEY && !access.get().hasCredential(caller)) {
      return Decision.refuse(
          (Passwords.isOfPassword(caller)
                  ? CredentialProblem.WRONG_PASSWORD
                  : CredentialProblem.UNKNOWN_API_KEY)
              .error());
    }
    if (caller.kind() == Caller.Kind.CERTIFICATE && access.get().isRefused(caller.credentialId())) {
      return Decision.refuse(CredentialProblem.CERTIFICATE_REFUSED.error());
    }
    if (caller.expireTimeMs() == Caller.NEVER || runtime.nowMs() < caller.expireTimeMs()) {
      return Decision.ok();
    }
    return Decision.refuse(
        BrokerError.of(
            ErrorReason.ERROR_REASON_CREDENTIALS_EXPIRED,
            "The credentials of "
                + SafeText.of(caller.principal())
                + " expired at "
                + Instant.ofEpochMilli(caller.expireTimeMs())
                + " and the broker's clock shows "
                + Instant.ofEpochMilli(runtime.nowMs())
                + "; get new ones",
            "expire_time_ms",
            caller.expireTimeMs(),
            "principal",
            SafeText.of(caller.principal())));
  }

  /** The console's login at the issuer; null unless jwt-console-client is set. */
  public @Nullable OidcLogin login() {
    return login;
  }

  @Override
  public void close() {
    threads.forEach(ExecutorService::shutdownNow);
    passwords.close();
  }
}
