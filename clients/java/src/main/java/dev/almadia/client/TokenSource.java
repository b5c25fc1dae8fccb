// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.codec.text.SmallFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Supplies the bearer token for each call: an API key or a JWT.
 *
 * <p>A client calls its source on a background thread, one call at a time, so the source may block.
 * It should cache the token, and replace it a minute before it expires.
 */
@FunctionalInterface
public interface TokenSource {
  /**
   * Returns the current token. An unchecked exception fails the call as UNAUTHENTICATED.
   *
   * @throws IOException if no token is available at the moment; the call is retried
   */
  String token() throws IOException;

  /**
   * A token that never changes.
   *
   * @throws IllegalArgumentException if the text is not one token
   */
  static TokenSource of(String token) {
    String parsed = Tokens.parse(token, "the token");
    return () -> parsed;
  }

  /**
   * The token in a file. The file is read now, and again whenever it has changed. While it is
   * missing or invalid, the previous token stays in use.
   *
   * @throws IllegalArgumentException if the file does not hold one token now
   */
  static TokenSource file(Path file) {
    return new ReloadedFiles<>(
            List.of(file),
            Duration.ZERO,
            () ->
                Tokens.parse(
                    SmallFiles.credentials(file, SmallFiles.bytes(file)), "'" + file + "'"))
        ::get;
  }
}
