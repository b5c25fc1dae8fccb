// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.cookie.Cookie;
import io.netty.handler.codec.http.cookie.ServerCookieDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.regex.Pattern;

/**
 * Keeps the console's tokens in the browser, out of the reach of scripts. Brokers store no session,
 * so a login survives restarts and works behind a load balancer.
 */
final class LoginCookies {
  /** A page of another site cannot add a header to a request with cookies. */
  static final String CONSOLE_HEADER = "almadia-console";

  /** Leaves room for a browser's other headers within the port's 8 KiB. */
  private static final int CHARS_MAX = 6_500;

  /** Browsers drop a cookie above 4,096 bytes, so a long token takes two. */
  private static final int COOKIE_CHARS_MAX = 4_000;

  private static final String TOKEN = "__Host-almadia";
  private static final String TOKEN_REST = "__Host-almadia-rest";

  /** It has no Path, so browsers send it only to the folder that set it. */
  private static final String REFRESH = "__Secure-almadia-refresh";

  private static final Pattern BEARER_TOKEN = Pattern.compile("[\\w.~+/=-]{0," + CHARS_MAX + "}");

  private LoginCookies() {}

  /** Empty if there is none, or if the console did not make the request. */
  static String token(Request request) {
    return request.header(CONSOLE_HEADER).isEmpty()
        ? ""
        : read(request, TOKEN) + read(request, TOKEN_REST);
  }

  /** Empty if there is none. */
  static String refreshToken(Request request) {
    try {
      return new String(
          Base64.getUrlDecoder().decode(read(request, REFRESH)), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      return "";
    }
  }

  /** Empty tokens delete their cookies. A refresh token that does not fit is dropped. */
  static void store(HttpHeaders response, String token, String refreshToken) {
    if (!BEARER_TOKEN.matcher(token).matches()) {
      throw HttpFailure.invalid(
          "token",
          token.length() + " characters",
          "the console takes bearer tokens of at most " + CHARS_MAX);
    }
    int split = Math.min(token.length(), COOKIE_CHARS_MAX);
    set(response, TOKEN, token.substring(0, split), "; Path=/");
    set(response, TOKEN_REST, token.substring(split), "; Path=/");
    String refresh =
        Base64.getUrlEncoder()
            .withoutPadding()
            .encodeToString(refreshToken.getBytes(StandardCharsets.UTF_8));
    set(
        response,
        REFRESH,
        refresh.length() <= Math.min(COOKIE_CHARS_MAX, CHARS_MAX - token.length()) ? refresh : "",
        "");
  }

  private static void set(HttpHeaders response, String name, String value, String path) {
    response.add(
        "set-cookie",
        name
            + "="
            + value
            + path
            + "; Secure; HttpOnly; SameSite=Strict"
            + (value.isEmpty() ? "; Max-Age=0" : ""));
  }

  private static String read(Request request, String name) {
    return ServerCookieDecoder.STRICT.decodeAll(request.header("cookie")).stream()
        .filter(cookie -> cookie.name().equals(name))
        .map(Cookie::value)
        .findFirst()
        .orElse("");
  }
}
