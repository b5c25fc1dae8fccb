// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import com.google.common.base.Splitter;
import dev.almadia.broker.security.auth.Authenticator;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.cookie.Cookie;
import io.netty.handler.codec.http.cookie.ServerCookieDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Keeps the console's tokens in the browser, out of the reach of scripts. Brokers store no session,
 * so a login survives restarts and works behind a load balancer.
 */
final class LoginCookies {
  /** A page of another site cannot add a header to a request with cookies. */
  static final String CONSOLE_HEADER = "almadia-console";

  /** Leaves room for a browser's other cookies within 8 KiB. */
  private static final int USUAL_CHARS_MAX = 6_500;

  /** Browsers drop a cookie above 4,096 bytes, so a long token takes several. */
  private static final int COOKIE_CHARS_MAX = 4_000;

  /** The cookies for the pieces of a token, in order. */
  private static final List<String> PIECES =
      Stream.concat(
              Stream.of("__Host-almadia", "__Host-almadia-rest"),
              IntStream.rangeClosed(3, Authenticator.TOKEN_CHARS_MAX / COOKIE_CHARS_MAX + 1)
                  .mapToObj(number -> "__Host-almadia-" + number))
          .toList();

  /** It has no Path, so browsers send it only to the folder that set it. */
  private static final String REFRESH = "__Secure-almadia-refresh";

  private static final Pattern BEARER_TOKEN =
      Pattern.compile("[\\w.~+/=-]{0," + Authenticator.TOKEN_CHARS_MAX + "}");

  private LoginCookies() {}

  /** Empty if there is none, or if the console did not make the request. */
  static String token(Request request) {
    if (request.header(CONSOLE_HEADER).isEmpty()) {
      return "";
    }
    Map<String, String> cookies = cookiesOf(request);
    return PIECES.stream()
        .map(name -> cookies.getOrDefault(name, ""))
        .collect(Collectors.joining());
  }

  /** Empty if there is none. */
  static String refreshToken(Request request) {
    try {
      return new String(
          Base64.getUrlDecoder().decode(cookiesOf(request).getOrDefault(REFRESH, "")),
          StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      return "";
    }
  }

  /** Empty tokens delete their cookies. A refresh token that does not fit is dropped. */
  static void store(Request request, HttpHeaders response, String token, String refreshToken) {
    if (!BEARER_TOKEN.matcher(token).matches()) {
      throw HttpFailure.invalid(
          "token",
          token.length() + " characters",
          "the console takes bearer tokens of at most " + Authenticator.TOKEN_CHARS_MAX);
    }
    Set<String> present = cookiesOf(request).keySet();
    List<String> pieces = Splitter.fixedLength(COOKIE_CHARS_MAX).splitToList(token);
    for (int i = 0; i < PIECES.size(); i++) {
      // Proxies limit the headers of responses, so only cookies that exist are deleted.
      if (i < pieces.size() || present.contains(PIECES.get(i))) {
        set(response, PIECES.get(i), i < pieces.size() ? pieces.get(i) : "", "; Path=/");
      }
    }
    String refresh =
        Base64.getUrlEncoder()
            .withoutPadding()
            .encodeToString(refreshToken.getBytes(StandardCharsets.UTF_8));
    // A refresh token must not be what pushes the cookies beyond a proxy's usual 8 KiB.
    boolean fits =
        refresh.length() <= COOKIE_CHARS_MAX
            && (token.length() > USUAL_CHARS_MAX
                || token.length() + refresh.length() <= USUAL_CHARS_MAX);
    set(response, REFRESH, fits ? refresh : "", "");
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

  private static Map<String, String> cookiesOf(Request request) {
    return ServerCookieDecoder.STRICT.decodeAll(request.header("cookie")).stream()
        .collect(Collectors.toMap(Cookie::name, Cookie::value, (first, later) -> first));
  }
}
