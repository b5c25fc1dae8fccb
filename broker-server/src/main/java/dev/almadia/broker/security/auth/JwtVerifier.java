// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.auth;

import com.google.common.cache.CacheBuilder;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import com.nimbusds.jose.Header;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObject;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSAVerifier;
import com.nimbusds.jose.crypto.RSASSAVerifier;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.KeyType;
import com.nimbusds.jose.jwk.KeyUse;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.config.SecurityConfig;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.security.FairExecutor;
import dev.almadia.broker.security.SecurityRuntime;
import dev.almadia.v1.ErrorReason;
import java.nio.charset.StandardCharsets;
import java.text.ParseException;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Turns JWTs into callers. Any thread. The {@link Authenticator} checks their expiry.
 *
 * <p>Anybody can send tokens, and signatures are expensive. So a new token is verified by a worker,
 * never on an event loop. The result is remembered by the token's hash until the issuer's keys
 * change.
 */
final class JwtVerifier {
  /** The allowed difference between the clocks of issuer and broker. */
  static final long LEEWAY_MS = 60_000;

  /** Hosts share these places in the queue, and take turns on the worker. */
  static final int PENDING_MAX = 2_000;

  /** A caller takes one of these places, and one more for each 4 KiB of its groups. */
  private static final int REMEMBERED_MAX = 10_000;

  private static final int PLACE_BYTES = 4 << 10;

  /** The heap of a group's name, without its characters. */
  private static final int GROUP_BYTES = 48;

  private static final int RSA_BITS_MIN = 2048;
  private static final Set<JWSAlgorithm> ALGORITHMS =
      Set.of(JWSAlgorithm.ES256, JWSAlgorithm.ES384, JWSAlgorithm.RS256, JWSAlgorithm.PS256);
  private static final Pattern NAME = Pattern.compile("\\P{C}{1,255}");

  private record Verified(Caller caller, JWKSet keys) {}

  private final SecurityConfig.Jwt config;
  private final SigningKeys keys;
  private final FairExecutor turns;
  private final SecurityRuntime runtime;
  private final FairShares pending = new FairShares(PENDING_MAX);
  private final Map<HashCode, Verified> remembered =
      CacheBuilder.newBuilder()
          .maximumWeight(REMEMBERED_MAX)
          .<HashCode, Verified>weigher((hash, verified) -> placesOf(verified.caller()))
          .build()
          .asMap();

  JwtVerifier(
      SecurityConfig.Jwt config, SigningKeys keys, Executor worker, SecurityRuntime runtime) {
    this.config = config;
    this.keys = keys;
    this.turns = new FairExecutor(worker, 1);
    this.runtime = runtime;
  }

  /** The future is already complete for a remembered token. */
  CompletableFuture<Caller> verify(String token, String host) {
    HashCode hash = Hashing.sha256().hashBytes(token.getBytes(StandardCharsets.UTF_8));
    Caller known = recall(hash);
    if (known != null) {
      return CompletableFuture.completedFuture(known);
    }
    if (!pending.tryTake(host, 1)) {
      throw new BrokerException(Errors.throttled("queue of new JWTs", PENDING_MAX));
    }
    Executor worker = turns.of(host);
    // An async stage fails its future if the worker cannot start, so the place is always returned.
    return CompletableFuture.completedFuture(token)
        .thenComposeAsync(text -> verifyOrRefresh(parse(text), hash, worker), worker)
        .whenComplete((caller, thrown) -> pending.release(host, 1));
  }

  static int placesOf(Caller caller) {
    return 1
        + caller.groups().stream().mapToInt(name -> GROUP_BYTES + name.length()).sum()
            / PLACE_BYTES;
  }

  private @Nullable Caller recall(HashCode hash) {
    Verified verified = remembered.get(hash);
    return verified != null && verified.keys().equals(keys.current()) ? verified.caller() : null;
  }

  /** The parser's exceptions are dropped, because they quote the token. */
  private static SignedJWT parse(String token) {
    try {
      if (ALGORITHMS.contains(Header.parse(JOSEObject.split(token)[0]).getAlgorithm())) {
        return SignedJWT.parse(token);
      }
    } catch (ParseException | RuntimeException e) {
      throw CredentialProblem.MALFORMED_TOKEN.exception();
    }
    throw CredentialProblem.WRONG_ALGORITHM.exception();
  }

  /** The issuer may have rotated its keys, also without a new key id. Worker only. */
  private CompletableFuture<Caller> verifyOrRefresh(SignedJWT jwt, HashCode hash, Executor worker) {
    Caller known = recall(hash);
    JWKSet current = keys.current();
    if (known == null && (current == null || !isSigned(jwt, current))) {
      return keys.refresh()
          .thenApplyAsync(isFresh -> verifyAgain(jwt, hash, current, isFresh), worker);
    }
    return CompletableFuture.completedFuture(
        known != null ? known : accept(jwt, hash, Objects.requireNonNull(current)));
  }

  private Caller verifyAgain(
      SignedJWT jwt, HashCode hash, @Nullable JWKSet tried, boolean isFresh) {
    JWKSet current = keys.current();
    if (current == null) {
      throw retryLater("The broker cannot load the JWT issuer's keys; its log says why");
    }
    if (!current.equals(tried) && isSigned(jwt, current)) {
      return accept(jwt, hash, current);
    }
    String keyId = jwt.getHeader().getKeyID();
    boolean isKnownKey = keyId != null && current.getKeyByKeyId(keyId) != null;
    demand(!isKnownKey, CredentialProblem.WRONG_SIGNATURE);
    demand(!isFresh, CredentialProblem.UNKNOWN_SIGNING_KEY);
    // Wrong claims are final whatever the key is.
    Caller unusedUnverified = callerOf(jwt);
    throw retryLater(
        "The JWT's signing key is new to the broker, which asks the issuer again within 30 s");
  }

  /** The token may be valid, so the client should retry, here or on another broker. */
  private static BrokerException retryLater(String message) {
    return new BrokerException(
        BrokerError.of(
                ErrorReason.ERROR_REASON_BROKER_STARTING, message, "cause", "keys_unavailable")
            .retryAfter(Errors.RETRY_AFTER_MS));
  }

  /** Header fields such as x5t only help to find a key. The signature decides. */
  private static boolean isSigned(SignedJWT jwt, JWKSet keys) {
    JWSHeader header = jwt.getHeader();
    KeyType type = KeyType.forAlgorithm(header.getAlgorithm());
    return keys.getKeys().stream()
        .filter(key -> key.getKeyType().equals(type) && agree(key.getKeyUse(), KeyUse.SIGNATURE))
        .filter(key ->
            agree(key.getKeyID(), header.getKeyID())
                && agree(key.getAlgorithm(), header.getAlgorithm()))
        .anyMatch(key -> isSigned(jwt, key));
  }

  private static boolean agree(@Nullable Object one, @Nullable Object other) {
    return one == null || other == null || one.equals(other);
  }

  private Caller accept(SignedJWT jwt, HashCode hash, JWKSet current) {
    Caller caller = callerOf(jwt);
    remembered.put(hash, new Verified(caller, current));
    return caller;
  }

  private Caller callerOf(SignedJWT jwt) {
    try {
      return callerOf(jwt.getJWTClaimsSet());
    } catch (ParseException e) {
      throw CredentialProblem.MALFORMED_TOKEN.exception();
    }
  }

  private static boolean isSigned(SignedJWT jwt, JWK key) {
    try {
      return key instanceof RSAKey rsa
          ? rsa.size() >= RSA_BITS_MIN && jwt.verify(new RSASSAVerifier(rsa))
          : jwt.verify(new ECDSAVerifier(key.toECKey()));
    } catch (JOSEException e) {
      return false;
    }
  }

  private Caller callerOf(JWTClaimsSet claims) {
    demand(config.issuer().equals(claims.getIssuer()), CredentialProblem.WRONG_ISSUER);
    demand(claims.getAudience().contains(config.audience()), CredentialProblem.WRONG_AUDIENCE);
    demand(claims.getExpirationTime() != null, CredentialProblem.NO_EXPIRY);
    Date start = claims.getNotBeforeTime();
    demand(
        start == null || start.toInstant().toEpochMilli() <= runtime.nowMs() + LEEWAY_MS,
        CredentialProblem.NOT_YET_VALID);
    demand(isName(claims.getSubject()), CredentialProblem.INVALID_SUBJECT);
    // Some issuers write a single group as a string.
    Object claim = claimAt(claims.getClaims(), config.groupsClaim());
    Stream<?> groups = claim instanceof List<?> list ? list.stream() : Stream.ofNullable(claim);
    return new Caller(
        Caller.Kind.JWT,
        "jwt:" + claims.getSubject(),
        groups.filter(JwtVerifier::isName).map(name -> "group:" + name).distinct().toList(),
        "",
        claims.getExpirationTime().toInstant().toEpochMilli() + LEEWAY_MS);
  }

  /** A name may have dots of its own, as Auth0's URLs do. Otherwise a dot leads into an object. */
  private static @Nullable Object claimAt(Map<?, ?> claims, String path) {
    int dot = path.indexOf('.');
    return !claims.containsKey(path)
            && dot > 0
            && claims.get(path.substring(0, dot)) instanceof Map<?, ?> inner
        ? claimAt(inner, path.substring(dot + 1))
        : claims.get(path);
  }

  private static boolean isName(@Nullable Object claim) {
    return claim instanceof String text && NAME.matcher(text).matches();
  }

  private static void demand(boolean holds, CredentialProblem otherwise) {
    if (!holds) {
      throw otherwise.exception();
    }
  }
}
