// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.util.Base64URL;
import com.nimbusds.jwt.SignedJWT;
import dev.almadia.broker.config.SecurityConfig;
import dev.almadia.broker.config.Setting;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.security.ManualTime;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SigningKeysTest {
  private static final SecurityConfig.Jwt CONFIG =
      new SecurityConfig.Jwt(
          TestJwts.ISSUER,
          TestJwts.AUDIENCE,
          "",
          "",
          Setting.JWT_SCOPE.defaultValue(),
          Setting.JWT_GROUPS_CLAIM.defaultValue(),
          List.of());

  private final ManualTime time = new ManualTime();
  private final SigningKeys keys = new SigningKeys(this::load, Runnable::run, time.runtime);
  private final JwtVerifier verifier = new JwtVerifier(CONFIG, keys, Runnable::run, time.runtime);
  private final List<JWK> published = new ArrayList<>();
  private boolean isDown;
  private int loads;

  @Test
  void anUnknownKeyAsksTheIssuerAtMostEvery30SecondsAndIsRetryableMeanwhile() throws Exception {
    keys.keepFresh();
    String token = tokenOfNewKey();
    time.advance(SigningKeys.PAUSE_MS - 1);
    assertThat(outcome(token)).as("retryable").isEqualTo("keys_unavailable");
    assertThat(loads).isEqualTo(1);
    time.advance(1);
    assertThat(outcome(token)).isEqualTo("jwt:ann");
    assertThat(loads).isEqualTo(2);
  }

  @Test
  void aWithdrawnKeyEndsItsRememberedTokens() throws Exception {
    String token = tokenOfNewKey();
    keys.keepFresh();
    assertThat(outcome(token)).isEqualTo("jwt:ann");
    published.clear();
    time.advance(SigningKeys.REFRESH_MS);
    assertThat(outcome(token)).isEqualTo("keys_unavailable");
    time.advance(SigningKeys.PAUSE_MS);
    assertThat(outcome(token)).isEqualTo("unknown_signing_key");
  }

  @Test
  void anOutageIsBridgedForADay() throws Exception {
    String token = tokenOfNewKey();
    keys.refresh().join();
    isDown = true;
    time.advance(SigningKeys.OUTAGE_MS - 1);
    keys.keepFresh();
    assertThat(Metric.JWT_KEY_FAILURES.counter(time.runtime.meters()).count()).isEqualTo(1);
    assertThat(outcome(token)).isEqualTo("jwt:ann");
    time.advance(1);
    assertThat(outcome(token)).isEqualTo("keys_unavailable");

    isDown = false;
    time.advance(SigningKeys.PAUSE_MS);
    assertThat(outcome(token)).isEqualTo("jwt:ann");
  }

  @Test
  void oneAddressCannotFillTheQueue() {
    JwtVerifier busy = new JwtVerifier(CONFIG, keys, task -> {}, time.runtime);
    for (int i = 0; i < JwtVerifier.PENDING_MAX * 7 / 8; i++) {
      assertThat(busy.verify("token", "busy")).isNotDone();
    }
    assertThatThrownBy(() -> assertThat(busy.verify("token", "busy")).isNull())
        .hasMessageContaining("queue of new JWTs");
    assertThat(busy.verify("token", "other")).isNotDone();
  }

  private JWKSet load() throws IOException {
    loads++;
    if (isDown) {
      throw new IOException("down");
    }
    return new JWKSet(List.copyOf(published));
  }

  private String tokenOfNewKey() throws JOSEException {
    JWK key = TestJwts.key("a");
    published.add(key);
    return TestJwts.sign(key, JWSAlgorithm.ES256, TestJwts.claims(2 * time.runtime.nowMs()));
  }

  private String outcome(String token) {
    return AuthenticatorTest.outcome(verifier.verify(token, "other"));
  }

  @Test
  void headerFieldsThatTheKeySetLacksDoNotMatter() throws Exception {
    JWK key = TestJwts.key("a");
    published.add(key);
    JWSHeader header =
        new JWSHeader.Builder(JWSAlgorithm.ES256)
            .keyID("a")
            .x509CertSHA256Thumbprint(Base64URL.encode(new byte[32]))
            .build();
    SignedJWT jwt = new SignedJWT(header, TestJwts.claims(2 * time.runtime.nowMs()).build());
    jwt.sign(new ECDSASigner(key.toECKey()));

    assertThat(outcome(jwt.serialize())).isEqualTo("jwt:ann");
  }

  @ParameterizedTest
  @ValueSource(strings = {"roles", "https://example.com/groups", "realm_access.roles"})
  void theClaimWithTheGroupsIsASetting(String claim) throws Exception {
    JWK key = TestJwts.key("a");
    published.add(key);
    var config =
        new SecurityConfig.Jwt(
            TestJwts.ISSUER, TestJwts.AUDIENCE, "", "", "openid", claim, List.of());
    var claims =
        TestJwts.claims(2 * time.runtime.nowMs())
            .claim("groups", List.of("other"))
            .claim("roles", "roles")
            .claim("https://example.com/groups", List.of("https://example.com/groups"))
            .claim("realm_access", Map.of("roles", List.of("realm_access.roles")));

    Caller caller =
        new JwtVerifier(config, keys, Runnable::run, time.runtime)
            .verify(TestJwts.sign(key, JWSAlgorithm.ES256, claims), "other")
            .join();

    assertThat(caller.groups()).containsExactly("group:" + claim);
  }
}
