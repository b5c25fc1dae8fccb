// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.oidc;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.almadia.client.TokenSource;
import dev.almadia.codec.text.SmallFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** A profile's tokens, which are kept in a file and renewed before they expire. Thread-safe. */
public final class Login implements TokenSource {
  /** Brokers ask streams to reopen 30 s before their token expires. */
  private static final long RENEW_AHEAD_SECONDS = 60;

  private static final long RETRY_SECONDS = 10;

  /** The cluster that a login is for. */
  @FunctionalInterface
  public interface Broker {
    /** Why the broker refuses this token; empty if it accepts it. */
    Optional<String> refusalOf(String token);
  }

  private final String profile;
  private final Issuer issuer;
  private final Path file;
  private final InstantSource clock;
  private JsonObject saved = new JsonObject();

  public Login(String profile, Issuer issuer, Path file, InstantSource clock) {
    this.profile = profile;
    this.issuer = issuer;
    this.file = file;
    this.clock = clock;
  }

  /**
   * Lets the user log in, and saves the first token that a broker accepts.
   *
   * @throws IOException if the issuer is unavailable
   */
  public synchronized void start(String scope, Issuer.User user, Broker broker)
      throws IOException, InterruptedException {
    JsonObject response = issuer.login(scope, user);
    String refusal = "";
    for (String token : tokensOf(response)) {
      Optional<String> refused = broker.refusalOf(token);
      if (refused.isEmpty()) {
        save(response, token, "");
        return;
      }
      refusal = refused.get();
    }
    throw new LoginException(
        "the broker accepts none of the issuer's tokens: "
            + refusal
            + "; compare its jwt-issuer and jwt-audience with the profile's --oidc and --audience");
  }

  @Override
  public synchronized String token() throws IOException {
    if (hasPassed("renew_at")) {
      load();
    }
    if (hasPassed("renew_at")) {
      // Issuers may accept a refresh token only once, and both ends of a pipeline get here
      // together.
      try (FileChannel lock =
          FileChannel.open(
              file.resolveSibling(".lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
        var _ = lock.lock();
        load();
        if (hasPassed("renew_at")) {
          renew();
        }
      }
    }
    return Issuer.text(saved, "token");
  }

  private void load() throws IOException {
    JsonObject found = Issuer.object(Files.exists(file) ? SmallFiles.read(file) : "");
    // The profile may have been edited, and another issuer must not get these tokens.
    if (!Issuer.text(found, "issuer").equals(issuer.url())) {
      throw ended("you are not logged in");
    }
    saved = found;
  }

  /** A failure matters only once the present token has expired. */
  private void renew() throws IOException {
    String refreshToken = Issuer.text(saved, "refresh_token");
    saved.addProperty(
        "renew_at", Math.min(nowSeconds() + RETRY_SECONDS, Issuer.number(saved, "expires_at", 0)));
    try {
      if (refreshToken.isEmpty()) {
        throw new LoginException("the issuer gave no refresh token");
      }
      JsonObject response = issuer.refresh(refreshToken);
      save(response, successorIn(response), refreshToken);
    } catch (LoginException e) {
      if (hasPassed("expires_at")) {
        throw ended("your login has expired: " + e.getMessage());
      }
    } catch (IOException e) {
      if (hasPassed("expires_at")) {
        throw e;
      }
    }
  }

  private void save(JsonObject response, String token, String previousRefreshToken) {
    boolean takesIdToken = !token.equals(Issuer.text(response, "access_token"));
    long now = nowSeconds();
    long byClaim = expiryOf(token) - now;
    long lifetimeSeconds = takesIdToken ? byClaim : Issuer.number(response, "expires_in", byClaim);
    String refreshToken = Issuer.text(response, "refresh_token");
    saved = new JsonObject();
    saved.addProperty("issuer", issuer.url());
    saved.addProperty("token", token);
    saved.addProperty(
        "refresh_token", refreshToken.isEmpty() ? previousRefreshToken : refreshToken);
    saved.addProperty(
        "renew_at", now + Math.max(lifetimeSeconds / 3, lifetimeSeconds - RENEW_AHEAD_SECONDS));
    saved.addProperty("expires_at", now + lifetimeSeconds);
    try {
      PrivateFiles.write(file, saved + "\n");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The response's JWTs, the access token first. Some issuers' access tokens are opaque. */
  private List<String> tokensOf(JsonObject response) {
    List<String> tokens =
        Stream.of("access_token", "id_token")
            .map(name -> Issuer.text(response, name))
            .filter(token -> expiryOf(token) != 0)
            .toList();
    if (tokens.isEmpty()) {
      throw new LoginException(
          issuer.url() + " gave no JWT with an expiry; check the profile's scope and audience");
    }
    return tokens;
  }

  /** Of a renewal's tokens, the one for the same audience as the token that a broker accepted. */
  private String successorIn(JsonObject response) {
    JsonElement audience = claimsOf(Issuer.text(saved, "token")).get("aud");
    List<String> tokens = tokensOf(response);
    return tokens.stream()
        .filter(token -> Objects.equals(claimsOf(token).get("aud"), audience))
        .findFirst()
        .orElse(tokens.getFirst());
  }

  /** The exp claim; 0 if the token is not a JWT. */
  private static long expiryOf(String token) {
    return Issuer.number(claimsOf(token), "exp", 0);
  }

  /** The unverified claims; none if the token is not a JWT. */
  private static JsonObject claimsOf(String token) {
    String[] parts = token.split("\\.", -1);
    try {
      byte[] claims = Base64.getUrlDecoder().decode(parts.length == 3 ? parts[1] : "");
      return Issuer.object(new String(claims, StandardCharsets.UTF_8));
    } catch (IllegalArgumentException e) {
      return new JsonObject();
    }
  }

  private boolean hasPassed(String time) {
    return nowSeconds() >= Issuer.number(saved, time, 0);
  }

  private long nowSeconds() {
    return clock.instant().getEpochSecond();
  }

  private LoginException ended(String why) {
    return new LoginException(why + "; run: almadia login --profile " + profile);
  }
}
