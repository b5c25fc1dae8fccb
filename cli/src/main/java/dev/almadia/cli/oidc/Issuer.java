// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.oidc;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import dev.almadia.client.HostAndPort;
import dev.almadia.codec.text.Excerpts;
import dev.almadia.codec.tls.Pem;
import dev.almadia.codec.tls.Trust;
import dev.almadia.storage.objects.OutsideProxy;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/**
 * Calls an OpenID Connect issuer as a public client: the device grant of RFC 8628, and refreshes.
 * An IOException means that the issuer is unavailable, a {@link LoginException} that it refused.
 *
 * @param url the issuer, as in the brokers' jwt-issuer
 * @param clientId the client that is registered there for this command
 * @param audience the brokers' jwt-audience; empty if the profile does not name it
 * @param ca the CA of the issuer's certificate; null for the JVM's trust store
 */
public record Issuer(String url, String clientId, String audience, @Nullable Path ca) {
  private static final int TIMEOUT_MS = 10_000;
  private static final int RESPONSE_BYTES_MAX = 1 << 20;

  /** RFC 8628's default interval between polls, and its increase after slow_down. */
  private static final long POLL_SECONDS = 5;

  private static final long LOGIN_SECONDS_MAX = 1_800;

  /** The person who logs in. */
  public interface User {
    /** Asks the person to open a page and confirm a code there. */
    void prompt(String page, String code);

    void pause(Duration time) throws InterruptedException;
  }

  public Issuer {
    var _ = safeUri(url);
  }

  /** Runs the device grant, and returns the issuer's token response. */
  JsonObject login(String scope, User user) throws IOException, InterruptedException {
    JsonObject metadata = discover();
    URI tokenEndpoint = endpoint(metadata, "token_endpoint");
    JsonObject device =
        accepted(
            call(
                endpoint(metadata, "device_authorization_endpoint"),
                Map.of("client_id", clientId, "scope", scope, "audience", audience)));
    String page =
        device.has("verification_uri_complete") ? "verification_uri_complete" : "verification_uri";
    Map<String, String> poll =
        Map.of(
            "grant_type",
            "urn:ietf:params:oauth:grant-type:device_code",
            "client_id",
            clientId,
            "device_code",
            required(device, "device_code"));
    user.prompt(
        Excerpts.oneLine(required(device, page)), Excerpts.oneLine(required(device, "user_code")));
    long intervalSeconds = Math.max(1, number(device, "interval", POLL_SECONDS));
    long leftSeconds = Math.min(LOGIN_SECONDS_MAX, number(device, "expires_in", LOGIN_SECONDS_MAX));
    IOException outage = null;
    while (leftSeconds >= intervalSeconds) {
      user.pause(Duration.ofSeconds(intervalSeconds));
      leftSeconds -= intervalSeconds;
      try {
        JsonObject response = call(tokenEndpoint, poll);
        outage = null;
        String error = text(response, "error");
        if (error.equals("slow_down")) {
          intervalSeconds += POLL_SECONDS;
        } else if (!error.equals("authorization_pending")) {
          return accepted(response);
        }
      } catch (IOException e) {
        outage = e;
        intervalSeconds *= 2;
      }
    }
    if (outage != null) {
      throw outage;
    }
    throw new LoginException("the code was not confirmed in time; log in again");
  }

  /** Exchanges a refresh token, and returns the issuer's token response. */
  JsonObject refresh(String refreshToken) throws IOException {
    return accepted(
        call(
            endpoint(discover(), "token_endpoint"),
            Map.of(
                "grant_type",
                "refresh_token",
                "client_id",
                clientId,
                "refresh_token",
                refreshToken)));
  }

  private JsonObject discover() throws IOException {
    String base = url.replaceFirst("/$", "");
    JsonObject metadata =
        accepted(call(safeUri(base + "/.well-known/openid-configuration"), Map.of()));
    String named = required(metadata, "issuer");
    if (!named.replaceFirst("/$", "").equals(base)) {
      throw new LoginException(url + " names another issuer, " + named + "; correct the profile");
    }
    return metadata;
  }

  private URI endpoint(JsonObject metadata, String name) {
    return safeUri(required(metadata, name));
  }

  /** Tokens travel over https, or stay on this machine. */
  private static URI safeUri(String text) {
    try {
      URI uri = URI.create(text);
      if (uri.getHost() != null
          && ("https".equals(uri.getScheme())
              || ("http".equals(uri.getScheme())
                  && new HostAndPort(uri.getHost(), 80).isLoopback()))) {
        return uri;
      }
    } catch (IllegalArgumentException e) {
      throw new LoginException("the issuer's address '" + text + "' is not a URL");
    }
    throw new LoginException("the issuer's address '" + text + "' must begin with https://");
  }

  /** Posts the form's non-empty fields; without a form it sends a GET. */
  private JsonObject call(URI uri, Map<String, String> form) throws IOException {
    HttpURLConnection connection =
        Trust.trusting(
            OutsideProxy.ofEnvironment().open(uri), ca == null ? List.of() : Pem.certificates(ca));
    try {
      connection.setConnectTimeout(TIMEOUT_MS);
      connection.setReadTimeout(TIMEOUT_MS);
      connection.setInstanceFollowRedirects(false);
      connection.setRequestProperty("Accept", "application/json");
      if (!form.isEmpty()) {
        connection.setDoOutput(true);
        connection.getOutputStream().write(encode(form).getBytes(StandardCharsets.UTF_8));
      }
      int status = connection.getResponseCode();
      if (status >= 500 || status == 429) {
        throw new IOException("HTTP status " + status);
      }
      InputStream body = status < 400 ? connection.getInputStream() : connection.getErrorStream();
      JsonObject response =
          object(
              body == null
                  ? ""
                  : new String(body.readNBytes(RESPONSE_BYTES_MAX), StandardCharsets.UTF_8));
      if (response.isEmpty()) {
        throw new LoginException(
            uri + " answered with HTTP status " + status + " and no JSON; check the issuer's URL");
      }
      return response;
    } catch (SSLHandshakeException e) {
      throw new IOException(
          "TLS with the issuer "
              + url
              + " failed: "
              + e.getMessage()
              + "; if it has a private CA, create the profile with --oidc-ca",
          e);
    } catch (IOException e) {
      throw new IOException(
          "the issuer "
              + url
              + " is unavailable: "
              + e.getMessage()
              + OutsideProxy.ofEnvironment().hintFor(uri),
          e);
    } finally {
      connection.disconnect();
    }
  }

  private static String encode(Map<String, String> form) {
    return form.entrySet().stream()
        .filter(field -> !field.getValue().isEmpty())
        .map(field ->
            field.getKey() + "=" + URLEncoder.encode(field.getValue(), StandardCharsets.UTF_8))
        .collect(Collectors.joining("&"));
  }

  private JsonObject accepted(JsonObject response) {
    if (response.has("error")) {
      String detail = text(response, "error_description");
      throw new LoginException(
          url
              + " refused the client '"
              + clientId
              + "': "
              + text(response, "error")
              + (detail.isEmpty() ? "" : " (" + detail + ")"));
    }
    return response;
  }

  private String required(JsonObject response, String name) {
    if (text(response, name).isEmpty()) {
      throw new LoginException(
          url + " gave no " + name + "; check that it offers the device authorization grant");
    }
    return text(response, name);
  }

  /** Empty if the text is not a JSON object. */
  static JsonObject object(String json) {
    try {
      return JsonParser.parseString(json) instanceof JsonObject object ? object : new JsonObject();
    } catch (JsonParseException e) {
      return new JsonObject();
    }
  }

  /** Empty if the field is missing. */
  static String text(JsonObject object, String name) {
    return object.get(name) instanceof JsonPrimitive value ? value.getAsString() : "";
  }

  static long number(JsonObject object, String name, long otherwise) {
    return text(object, name).matches("[0-9]{1,15}")
        ? Long.parseLong(text(object, name))
        : otherwise;
  }
}
