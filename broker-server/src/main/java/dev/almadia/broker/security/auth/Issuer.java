// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.auth;

import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.util.JSONObjectUtils;
import dev.almadia.broker.config.SecurityConfig;
import dev.almadia.broker.core.SafeText;
import dev.almadia.codec.text.SmallFiles;
import dev.almadia.codec.tls.Trust;
import dev.almadia.storage.objects.OutsideProxy;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.text.ParseException;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Requests to the JWT issuer. Any thread; every method blocks. No exception quotes a token. */
final class Issuer {
  private static final int TIMEOUT_MS = 5_000;
  private static final int RESPONSE_BYTES_MAX = 1 << 20;

  private final SecurityConfig.Jwt config;

  // The discovery document; replaced as a whole, and dropped when the keys are loaded again.
  private volatile Map<String, Object> discovered = Map.of();

  Issuer(SecurityConfig.Jwt config) {
    this.config = config;
  }

  /** Loads the public keys from jwt-keys, or else from the address in the discovery document. */
  JWKSet keys() throws IOException, ParseException {
    discovered = Map.of();
    String source = config.keys();
    if (!hasKeyFile(config)) {
      return JWKSet.parse(request(source.isEmpty() ? endpoint("jwks_uri") : secure(source), ""))
          .toPublicJWKSet();
    }
    return JWKSet.parse(SmallFiles.read(Path.of(source))).toPublicJWKSet();
  }

  static boolean hasKeyFile(SecurityConfig.Jwt config) {
    return !config.keys().isEmpty() && !config.keys().contains("://");
  }

  /** An address from the OpenID Connect discovery document. */
  URI endpoint(String name) throws IOException {
    Map<String, Object> document = discovered;
    if (document.isEmpty()) {
      document =
          request(
              secure(config.issuer().replaceFirst("/$", "") + "/.well-known/openid-configuration"),
              "");
      if (!config.issuer().equals(document.get("issuer"))) {
        throw new IOException("the discovery document names another issuer than jwt-issuer");
      }
      discovered = document;
    }
    if (document.get(name) instanceof String address) {
      return secure(address);
    }
    throw new IOException("the discovery document has no " + name);
  }

  /** Exchanges a grant for tokens. */
  Map<String, Object> tokens(Map<String, String> grant) throws IOException {
    StringJoiner form = new StringJoiner("&");
    grant.forEach(
        (name, value) -> form.add(name + "=" + URLEncoder.encode(value, StandardCharsets.UTF_8)));
    return request(endpoint("token_endpoint"), form.toString());
  }

  static URI secure(String address) throws IOException {
    try {
      URI uri = new URI(address);
      String host = uri.getHost();
      if (host != null
          && ("https".equals(uri.getScheme())
              || ("http".equals(uri.getScheme()) && isLoopback(host)))) {
        return uri;
      }
      throw new IOException(SafeText.of(address) + " is not an https URL");
    } catch (URISyntaxException e) {
      throw new IOException(SafeText.of(address) + " is not a URL", e);
    }
  }

  private static boolean isLoopback(String host) {
    InetAddress literal = NetUtil.createInetAddressFromIpAddressString(host);
    return literal == null ? host.equals("localhost") : literal.isLoopbackAddress();
  }

  /** Sends a GET, or a POST if there is a form. */
  private Map<String, Object> request(URI uri, String form) throws IOException {
    HttpURLConnection http = Trust.trusting(OutsideProxy.ofEnvironment().open(uri), config.cas());
    try {
      http.setConnectTimeout(TIMEOUT_MS);
      http.setReadTimeout(TIMEOUT_MS);
      http.setInstanceFollowRedirects(false);
      http.setRequestProperty("accept", "application/json, application/jwk-set+json");
      if (!form.isEmpty()) {
        http.setDoOutput(true);
        http.getOutputStream().write(form.getBytes(StandardCharsets.UTF_8));
      }
      if (http.getResponseCode() != HttpURLConnection.HTTP_OK) {
        throw new IOException(
            uri
                + " answered with status "
                + http.getResponseCode()
                + reasonOf(http.getErrorStream()));
      }
      return read(http.getInputStream());
    } catch (IOException e) {
      String hint = OutsideProxy.ofEnvironment().hintFor(uri);
      throw hint.isEmpty() ? e : new IOException(e + hint, e);
    } finally {
      http.disconnect();
    }
  }

  /** The reason in an error response of RFC 6749; empty if it has none. */
  static String reasonOf(@Nullable InputStream body) {
    try {
      Map<String, Object> refusal = body == null ? Map.of() : read(body);
      return Stream.of("error", "error_description")
          .map(refusal::get)
          .filter(Objects::nonNull)
          .map(text -> ": " + SafeText.of(text.toString()))
          .collect(Collectors.joining());
    } catch (IOException notJson) {
      return "";
    }
  }

  private static Map<String, Object> read(InputStream in) throws IOException {
    try (in) {
      return JSONObjectUtils.parse(
          new String(in.readNBytes(RESPONSE_BYTES_MAX), StandardCharsets.UTF_8));
    } catch (ParseException e) {
      throw new IOException("the content is not a JSON object of at most 1 MiB", e);
    }
  }
}
