// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage.objects;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;

/**
 * Reads a key from a file in the format of {@code ~/.aws/credentials}, for each request, so that it
 * can be replaced. A pipe is read once. Any thread.
 */
final class CredentialsFile implements AwsCredentialsProvider {
  private static final int BYTES_MAX = 1 << 20;
  private static final String DEFAULT = "[default]";

  private final Path file;

  /** What the pipe has held. A second read would find nothing, or wait forever. */
  private byte @Nullable [] piped;

  CredentialsFile(Path file) {
    this.file = file;
  }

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

  private synchronized byte[] bytes() throws IOException {
    if (piped != null) {
      return piped;
    }
    boolean isPipe = Files.readAttributes(file, BasicFileAttributes.class).isOther();
    byte[] bytes;
    if (isPipe && file.toString().equals("/dev/stdin")) {
      // Standard input is read directly, because it cannot be opened by name if it is a socket, or
      // another user's pipe.
      bytes = new DataInputStream(System.in).readNBytes(BYTES_MAX);
    } else {
      try (InputStream in = Files.newInputStream(file)) {
        bytes = in.readNBytes(BYTES_MAX);
      }
    }
    piped = isPipe ? bytes : null;
    return bytes;
  }

  private Map<String, Map<String, String>> read() {
    String text;
    try {
      byte[] bytes = bytes();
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
