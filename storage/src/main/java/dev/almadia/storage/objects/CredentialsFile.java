// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage.objects;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;

/**
 * Reads a key from a file in the format of {@code ~/.aws/credentials}, for each request, so that it
 * can be replaced.
 */
record CredentialsFile(Path file) implements AwsCredentialsProvider {
  private static final int BYTES_MAX = 1 << 20;
  private static final String DEFAULT = "[default]";

  @Override
  public AwsCredentials resolveCredentials() {
    Map<String, Map<String, String>> profiles = read();
    Map<String, String> values =
        profiles.size() == 1
            ? profiles.values().iterator().next()
            : profiles.getOrDefault(DEFAULT, Map.of());
    String id = values.getOrDefault("aws_access_key_id", "");
    String secret = values.getOrDefault("aws_secret_access_key", "");
    String token = values.getOrDefault("aws_session_token", "");
    if (id.isEmpty() || secret.isEmpty()) {
      throw ObjectStoreException.unavailable(
          file
              + " needs the lines aws_access_key_id=... and aws_secret_access_key=..., in [default] if it has several profiles");
    }
    return token.isEmpty()
        ? AwsBasicCredentials.create(id, secret)
        : AwsSessionCredentials.create(id, secret, token);
  }

  private Map<String, Map<String, String>> read() {
    String text;
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(BYTES_MAX);
      // Windows' shells write UTF-16, which begins with FF FE or FE FF.
      text =
          new String(
              bytes,
              bytes.length > 1 && (bytes[0] & 0xfe) == 0xfe
                  ? StandardCharsets.UTF_16
                  : StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw ObjectStoreException.unavailable(
          "cannot read the credentials in "
              + file
              + (Files.notExists(file) ? ": there is no such file" : ""));
    }
    Map<String, Map<String, String>> profiles = new HashMap<>();
    String profile = DEFAULT;
    for (String line :
        text.replace("\uFEFF", "")
            .lines()
            .map(one -> one.replaceFirst("(^|\\s)[#;].*", "").strip())
            .toList()) {
      int equals = line.indexOf('=');
      if (line.startsWith("[")) {
        profile = line.replace(" ", "");
      } else if (equals > 0) {
        profiles
            .computeIfAbsent(profile, absent -> new HashMap<>())
            .put(
                line.substring(0, equals).strip().toLowerCase(Locale.ROOT),
                line.substring(equals + 1).strip().replaceFirst("^([\"'])(.*)\\1$", "$2"));
      }
    }
    return profiles;
  }
}
