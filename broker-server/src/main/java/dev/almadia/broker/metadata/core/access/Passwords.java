// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.access;

import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import dev.almadia.broker.core.Caller;
import dev.almadia.internal.v1.StoredPassword;
import dev.almadia.v1.SaltedPassword;
import dev.almadia.v1.ScramMechanism;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.List;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/** The keys that SCRAM derives from a password (RFC 5802). As in Kafka, it is not normalized. */
public final class Passwords {
  public static final int ITERATIONS_MIN = 4_096;
  public static final int ITERATIONS_MAX = 16_384;

  /** The random bytes behind a salt. */
  public static final int SALT_BYTES = 16;

  public static final List<ScramMechanism> MECHANISMS =
      List.of(ScramMechanism.SCRAM_MECHANISM_SHA_256, ScramMechanism.SCRAM_MECHANISM_SHA_512);

  private static final String CREDENTIAL_PREFIX = "password:";

  private Passwords() {}

  /**
   * A salt in the form that Kafka's admin client sends, so that a made-up one does not stand out.
   */
  public static ByteString saltOf(byte[] random) {
    return ByteString.copyFromUtf8(
        new BigInteger(1, random, 0, SALT_BYTES).toString(Character.MAX_RADIX));
  }

  /** Takes milliseconds of a processor. The password must not be empty. */
  public static SaltedPassword salt(
      String password, ScramMechanism mechanism, ByteString salt, int iterations) {
    int bits = bitsOf(mechanism);
    try {
      byte[] salted =
          SecretKeyFactory.getInstance("PBKDF2WithHmacSHA" + bits)
              .generateSecret(
                  new PBEKeySpec(password.toCharArray(), salt.toByteArray(), iterations, bits))
              .getEncoded();
      return SaltedPassword.newBuilder()
          .setMechanism(mechanism)
          .setSalt(salt)
          .setIterations(iterations)
          .setSaltedPassword(ByteString.copyFrom(salted))
          .build();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("the Java platform lacks PBKDF2", e);
    }
  }

  public static int bitsOf(ScramMechanism mechanism) {
    return mechanism == ScramMechanism.SCRAM_MECHANISM_SHA_256 ? 256 : 512;
  }

  public static StoredPassword store(String name, String id, SaltedPassword salted) {
    byte[] key = salted.getSaltedPassword().toByteArray();
    boolean isShort = bitsOf(salted.getMechanism()) == 256;
    HashFunction hmac = isShort ? Hashing.hmacSha256(key) : Hashing.hmacSha512(key);
    byte[] clientKey = hmac.hashString("Client Key", StandardCharsets.UTF_8).asBytes();
    return StoredPassword.newBuilder()
        .setName(name)
        .setId(id)
        .setMechanism(salted.getMechanism())
        .setSalt(salted.getSalt())
        .setIterations(salted.getIterations())
        .setStoredKey(
            ByteString.copyFrom(
                (isShort ? Hashing.sha256() : Hashing.sha512()).hashBytes(clientKey).asBytes()))
        .setServerKey(
            ByteString.copyFrom(hmac.hashString("Server Key", StandardCharsets.UTF_8).asBytes()))
        .build();
  }

  /** Compares in constant time. */
  public static boolean matches(StoredPassword stored, String password) {
    StoredPassword given =
        store(
            "",
            "",
            salt(password, stored.getMechanism(), stored.getSalt(), stored.getIterations()));
    return MessageDigest.isEqual(
        given.getStoredKey().toByteArray(), stored.getStoredKey().toByteArray());
  }

  /**
   * Stands in for the password of an unknown user. All brokers make the same, and nothing matches
   * it.
   */
  public static StoredPassword madeUp(String name, ScramMechanism mechanism, String clusterId) {
    ByteString none = ByteString.copyFrom(new byte[bitsOf(mechanism) / Byte.SIZE]);
    return StoredPassword.newBuilder()
        .setName(name)
        .setMechanism(mechanism)
        .setSalt(saltOf(ApiTokens.hash(clusterId + keyOf(name, mechanism)).toByteArray()))
        .setIterations(ITERATIONS_MIN)
        .setStoredKey(none)
        .setServerKey(none)
        .build();
  }

  /** The caller that a password authenticates. It has the rights of the API keys of that name. */
  public static Caller callerOf(StoredPassword stored) {
    return new Caller(
        Caller.Kind.API_KEY,
        Principals.ofKey(stored.getName()),
        List.of(),
        CREDENTIAL_PREFIX + stored.getId(),
        Caller.NEVER);
  }

  public static boolean isOfPassword(Caller caller) {
    return caller.credentialId().startsWith(CREDENTIAL_PREFIX);
  }

  static String keyOf(String name, ScramMechanism mechanism) {
    return name + "\n" + bitsOf(mechanism);
  }

  static String keyOf(StoredPassword stored) {
    return keyOf(stored.getName(), stored.getMechanism());
  }
}
