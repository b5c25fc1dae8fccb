// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.access;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The tokens of API keys: {@code alm_ID_SECRET}, both parts hexadecimal. The secret has 256 random
 * bits, so a fast hash without salt protects it.
 */
public final class ApiTokens {
  /** The start of every token. It tells them from JWTs, and lets scanners find leaked ones. */
  public static final String PREFIX = "alm_";

  /** The random bytes in a token: 8 for the id and 32 for the secret. */
  public static final int RANDOM_BYTES = 40;

  private static final int ID_BYTES = 8;
  private static final Pattern TOKEN = Pattern.compile(PREFIX + "([0-9a-f]{16})_[0-9a-f]{64}");

  private ApiTokens() {}

  /** Makes a token of {@link #RANDOM_BYTES} bytes from a secure source. */
  public static String format(byte[] random) {
    HexFormat hex = HexFormat.of();
    return PREFIX
        + hex.formatHex(random, 0, ID_BYTES)
        + "_"
        + hex.formatHex(random, ID_BYTES, RANDOM_BYTES);
  }

  /** The key id in a token; null if the token is malformed. */
  public static @Nullable String idOf(String token) {
    Matcher parts = TOKEN.matcher(token);
    return parts.matches() ? parts.group(1) : null;
  }

  /** SHA-256 of the whole token. */
  public static ByteString hash(String token) {
    try {
      return ByteString.copyFrom(
          MessageDigest.getInstance("SHA-256").digest(token.getBytes(StandardCharsets.UTF_8)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-256", e);
    }
  }
}
