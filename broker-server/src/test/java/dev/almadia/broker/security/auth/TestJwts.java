// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.auth;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.factories.DefaultJWSSignerFactory;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;

/** Makes the keys and tokens of an issuer. */
public final class TestJwts {
  /** Never contacted: tests give the keys as a file. */
  public static final String ISSUER = "http://localhost/issuer";

  public static final String AUDIENCE = "almadia";

  private TestJwts() {}

  public static JWK key(String id) throws JOSEException {
    return new ECKeyGenerator(Curve.P_256).keyID(id).generate();
  }

  /** Valid claims of the subject ann. */
  public static JWTClaimsSet.Builder claims(long expireTimeMs) {
    return new JWTClaimsSet.Builder()
        .issuer(ISSUER)
        .audience(AUDIENCE)
        .subject("ann")
        .claim("exp", expireTimeMs / 1000);
  }

  public static String sign(JWK key, JWSAlgorithm algorithm, JWTClaimsSet.Builder claims)
      throws JOSEException {
    SignedJWT jwt =
        new SignedJWT(
            new JWSHeader.Builder(algorithm).keyID(key.getKeyID()).build(), claims.build());
    jwt.sign(new DefaultJWSSignerFactory().createJWSSigner(key, algorithm));
    return jwt.serialize();
  }
}
