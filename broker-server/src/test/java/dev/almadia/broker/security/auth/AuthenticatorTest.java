// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.OctetSequenceKey;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.PlainJWT;
import dev.almadia.broker.config.SecurityConfig;
import dev.almadia.broker.config.Setting;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.metadata.core.access.AccessImage;
import dev.almadia.broker.metadata.core.access.ApiTokens;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.security.ManualTime;
import dev.almadia.internal.v1.ChangeAccess;
import dev.almadia.internal.v1.HashedApiKey;
import dev.almadia.v1.ApiKey;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AuthenticatorTest {
  private static final long LIFETIME_MS = 100_000;
  private static final String CANARY = "canary";
  private static final String API_KEY = ApiTokens.format(new byte[ApiTokens.RANDOM_BYTES]);
  private static final String KEY_ID = "0".repeat(16);

  private final ManualTime time = new ManualTime();
  private final long endMs = time.runtime.nowMs() + LIFETIME_MS;
  private AccessImage access =
      AccessImage.EMPTY.apply(
          1,
          ChangeAccess.newBuilder()
              .addPutKeys(
                  HashedApiKey.newBuilder()
                      .setSha256(ApiTokens.hash(API_KEY))
                      .setKey(
                          ApiKey.newBuilder().setId(KEY_ID).setName("ci").setExpireTimeMs(endMs)))
              .build());
  private CompletableFuture<Ok> barrier = CompletableFuture.completedFuture(Ok.OK);
  private Authenticator authenticator =
      new Authenticator(null, () -> access, () -> barrier, time.runtime);

  @AfterEach
  void close() {
    authenticator.close();
  }

  @Test
  void aCallWithoutCredentialsIsAnonymous() {
    assertThat(authenticator.authenticate(null, null, null)).isCompletedWithValue(Caller.ANONYMOUS);
  }

  @Test
  void anApiKeyIsValidUntilItExpiresOrIsDeleted() {
    Caller caller =
        authenticator.authenticate("bearer " + API_KEY, null, null).getNow(Caller.ANONYMOUS);
    assertThat(caller.principal()).isEqualTo("key:ci");
    time.advance(LIFETIME_MS);
    assertThat(outcome(API_KEY)).isEqualTo("CREDENTIALS_EXPIRED");

    access = access.apply(2, ChangeAccess.newBuilder().addRemoveKeyIds(KEY_ID).build());
    assertThat(outcome(API_KEY)).isEqualTo("unknown_api_key");
    assertThat(authenticator.recheck(caller).error().metadata())
        .containsEntry("cause", "unknown_api_key");
  }

  @Test
  void aKnownKeyWaitsForNoBarrier() {
    barrier = new CompletableFuture<>();
    assertThat(authenticator.authenticate("Bearer " + API_KEY, null, null)).isCompleted();
  }

  @Test
  void aKeyThatArrivesDuringTheBarrierIsValid() {
    AccessImage withKey = access;
    access = AccessImage.EMPTY;
    barrier = new CompletableFuture<>();
    CompletableFuture<Caller> caller = authenticator.authenticate("Bearer " + API_KEY, null, null);
    assertThat(caller).isNotDone();

    access = withKey;
    barrier.complete(Ok.OK);
    assertThat(caller.getNow(Caller.ANONYMOUS).principal()).isEqualTo("key:ci");
  }

  @Test
  void withoutABarrierWrongKeysGetOneRetryableErrorAndStillCountAsFailures() {
    barrier = CompletableFuture.failedFuture(new BrokerException(Retryable.metadataBehind()));
    for (int i = 0; i < FailureDelay.FAILURES_PER_MINUTE; i++) {
      String wrong = API_KEY.replaceFirst(i % 2 == 0 ? "0" : "0$", "1");
      assertThat(outcome(wrong)).isEqualTo("NO_LEADER");
    }
    assertThat(from(1, API_KEY.replaceFirst("0", "1"))).isNotDone();
  }

  @Test
  void wrongKeysLookAlike() {
    assertThat(
            Stream.of(
                    API_KEY.replaceFirst("0", "1"),
                    API_KEY.replaceFirst("0$", "1"),
                    API_KEY + "0",
                    "alm_",
                    "alm_" + CANARY)
                .map(this::outcome))
        .containsOnly("unknown_api_key");
    assertThat(outcome(CANARY)).isEqualTo("jwt_not_enabled");
    for (String header : List.of("", API_KEY, "Basic " + CANARY)) {
      assertThat(outcome(authenticator.authenticate(header, null, null)))
          .isEqualTo("malformed_header");
    }
  }

  @Test
  void aRefusedCertificateFailsItsNextCheck() {
    Caller caller = new Caller(Caller.Kind.CERTIFICATE, "cn:ann", List.of(), "ab", endMs);
    assertThat(authenticator.recheck(caller).isRefused()).isFalse();
    access = access.apply(2, ChangeAccess.newBuilder().addRefuseFingerprints("ab").build());
    assertThat(authenticator.recheck(caller).error().metadata())
        .containsEntry("cause", "certificate_refused");
  }

  @Test
  @Tag("integration")
  void onlyFourAlgorithmsAreAccepted(@TempDir Path directory) throws Exception {
    JWK p256 = TestJwts.key("a");
    JWK p384 = new ECKeyGenerator(Curve.P_384).generate();
    JWK rsa = new RSAKeyGenerator(2048).keyID("rsa").generate();
    JWK publicAsSecret =
        new OctetSequenceKey.Builder(rsa.toRSAKey().toPublicKey().getEncoded())
            .keyID("rsa")
            .build();
    trust(directory, p256, p384, rsa);

    for (var each :
        Map.of(
                JWSAlgorithm.ES256,
                p256,
                JWSAlgorithm.ES384,
                p384,
                JWSAlgorithm.RS256,
                rsa,
                JWSAlgorithm.PS256,
                rsa)
            .entrySet()) {
      assertThat(outcome(TestJwts.sign(each.getValue(), each.getKey(), claims())))
          .isEqualTo("jwt:ann");
    }
    assertThat(
            Stream.of(
                    new PlainJWT(claims().build()).serialize(),
                    TestJwts.sign(publicAsSecret, JWSAlgorithm.HS256, claims()),
                    TestJwts.sign(rsa, JWSAlgorithm.RS512, claims()))
                .map(this::outcome))
        .containsOnly("wrong_algorithm");
  }

  @Test
  void eachBadJwtIsRefusedWithItsCause(@TempDir Path directory) throws Exception {
    JWK key = TestJwts.key("a");
    trust(directory, key);
    String zeroSignature = sign(key, claims()).replaceFirst("[^.]*$", "A".repeat(86));
    Map.ofEntries(
            Map.entry("", "malformed_token"),
            Map.entry(CANARY, "malformed_token"),
            Map.entry("bnVsbA." + CANARY + ".x", "malformed_token"),
            Map.entry(sign(key, claims().claim("exp", CANARY)), "malformed_token"),
            Map.entry(sign(key, claims().claim("padding", "x".repeat(48 << 10))), "token_too_long"),
            Map.entry(sign(TestJwts.key("a"), claims()), "wrong_signature"),
            Map.entry(zeroSignature, "wrong_signature"),
            Map.entry(sign(key, claims().issuer(CANARY)), "wrong_issuer"),
            Map.entry(sign(key, claims().issuer(null)), "wrong_issuer"),
            Map.entry(sign(key, claims().audience(CANARY)), "wrong_audience"),
            Map.entry(sign(key, claims().claim("aud", null)), "wrong_audience"),
            Map.entry(sign(key, claims().expirationTime(null)), "no_expiry"),
            Map.entry(sign(key, claims().claim("exp", 1)), "CREDENTIALS_EXPIRED"),
            Map.entry(sign(key, claims().claim("nbf", endMs / 1000)), "not_yet_valid"),
            Map.entry(sign(key, claims().subject(null)), "invalid_subject"),
            Map.entry(sign(key, claims().subject(CANARY + "\n")), "invalid_subject"))
        .forEach((token, cause) -> assertThat(outcome(token)).isEqualTo(cause));
    // Only keys that are newer than the token can prove that its key is unknown.
    time.advance(SigningKeys.PAUSE_MS);
    assertThat(outcome(sign(TestJwts.key(CANARY), claims()))).isEqualTo("unknown_signing_key");
  }

  @Test
  void aJwtIsRememberedUntilItsLeewayEnds(@TempDir Path directory) throws Exception {
    JWK key = TestJwts.key("a");
    trust(directory, key);
    String token =
        sign(key, claims().subject("key:ci").claim("groups", List.of("ops", 7, "", "Team A")));
    Caller caller = from(1, token).join();
    assertThat(caller.principal()).isEqualTo("jwt:key:ci");
    assertThat(caller.groups()).containsExactly("group:ops", "group:Team A");

    time.advance(LIFETIME_MS + JwtVerifier.LEEWAY_MS - 1);
    assertThat(from(1, token).getNow(Caller.ANONYMOUS)).isSameAs(caller);
    time.advance(1);
    assertThat(outcome(token)).isEqualTo("CREDENTIALS_EXPIRED");
  }

  @Test
  void manyFailuresDelayOnlyTheFailuresOfThatAddress() {
    for (int i = 0; i < FailureDelay.FAILURES_PER_MINUTE; i++) {
      assertThat(from(1, CANARY)).isCompletedExceptionally();
    }
    CompletableFuture<Caller> delayed = from(1, CANARY);
    assertThat(delayed).isNotDone();
    assertThat(from(1, API_KEY)).isCompleted();
    assertThat(from(2, CANARY)).isCompletedExceptionally();

    time.advance(FailureDelay.DELAY_MS);
    assertThat(delayed).isCompletedExceptionally();
    time.advance(60_000);
    assertThat(from(1, CANARY)).isCompletedExceptionally();
  }

  @Test
  void longTokensThatWaitShareABoundedMemoryByAddress() {
    String token = "x".repeat(Authenticator.TOKEN_CHARS_MAX);
    int fitting = Authenticator.WAITING_CHARS_MAX / token.length();
    var results =
        Stream.generate(() -> from(1, token))
            .limit(FailureDelay.FAILURES_PER_MINUTE + fitting)
            .toList();

    assertThat(results.stream().filter(result -> !result.isDone()).count())
        .isBetween(1L, fitting - 1L);
    assertThat(outcome(token)).isEqualTo("THROTTLED");
    assertThat(outcome(from(2, token))).isEqualTo("jwt_not_enabled");
    assertThat(outcome(API_KEY)).isEqualTo("key:ci");

    time.advance(60_000);
    assertThat(outcome(token)).isEqualTo("jwt_not_enabled");
  }

  @Test
  void aRememberedCallerCountsWithItsGroups() {
    List<String> groups = Stream.generate(() -> "x".repeat(80)).limit(320).toList();

    assertThat(JwtVerifier.placesOf(Caller.ANONYMOUS)).isEqualTo(1);
    assertThat(JwtVerifier.placesOf(new Caller(Caller.Kind.JWT, "jwt:ann", groups, "", endMs)))
        .isEqualTo(11);
  }

  @Test
  void theIssuerIsAskedOverHttpsExceptOnLoopback() throws IOException {
    assertThat(Issuer.secure("http://[::1]:1/keys")).hasPath("/keys");
    for (String address :
        List.of("http://127.0.0.1.invalid/", "file:///keys", "javascript:x", "not a URL")) {
      assertThatThrownBy(() -> Issuer.secure(address)).isInstanceOf(IOException.class);
    }
  }

  private void trust(Path directory, JWK... keys) throws IOException {
    Path file =
        Files.writeString(directory.resolve("keys.json"), new JWKSet(List.of(keys)).toString());
    authenticator =
        new Authenticator(
            new SecurityConfig.Jwt(
                TestJwts.ISSUER,
                TestJwts.AUDIENCE,
                file.toString(),
                "",
                Setting.JWT_SCOPE.defaultValue(),
                Setting.JWT_GROUPS_CLAIM.defaultValue(),
                List.of()),
            () -> access,
            () -> barrier,
            time.runtime);
  }

  private JWTClaimsSet.Builder claims() {
    return TestJwts.claims(endMs);
  }

  private static String sign(JWK key, JWTClaimsSet.Builder claims) throws JOSEException {
    return TestJwts.sign(key, JWSAlgorithm.ES256, claims);
  }

  private CompletableFuture<Caller> from(int host, String token) {
    return authenticator.authenticate(
        "Bearer " + token, null, new InetSocketAddress("127.0.0." + host, 1));
  }

  private String outcome(String token) {
    return outcome(from(1, token));
  }

  /** The principal, or the cause of an error that quotes no credential. */
  static String outcome(CompletableFuture<Caller> result) {
    try {
      return result.join().principal();
    } catch (CompletionException e) {
      BrokerError error = ((BrokerException) Objects.requireNonNull(e.getCause())).error();
      assertThat(error.toString()).doesNotContain(CANARY, KEY_ID, "eyJ");
      return error.metadata().getOrDefault("cause", Failures.nameOf(error));
    }
  }
}
