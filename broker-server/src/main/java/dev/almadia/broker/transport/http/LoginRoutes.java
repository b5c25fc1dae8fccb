// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.almadia.broker.config.HttpAccess;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.access.Roles;
import dev.almadia.broker.security.AccessControl;
import dev.almadia.broker.security.auth.OidcLogin;
import dev.almadia.broker.security.tls.CertificateNames;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Permission;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** Serves the console's login and logout, and tells it which it needs. Steps of the exchange. */
final class LoginRoutes {
  static final String PREFIX = "/console/session/";

  private final Exchange exchange;
  private final HttpSecurity security;
  private final AccessControl access;
  private final AccessControl.Origin origin;
  private final @Nullable SSLSession session;

  LoginRoutes(Exchange exchange, HttpSecurity security) {
    this.exchange = exchange;
    this.security = security;
    access = security.access();
    origin = HttpSecurity.originOf(exchange);
    session = exchange.connection().session();
  }

  /**
   * The console polls this. It checks no credentials, so an open login form adds nothing to the
   * audit log.
   */
  void describe(HttpAccess.Mode mode) {
    exchange.requireMethod("GET", "HEAD");
    JsonObject json = new JsonObject();
    json.addProperty("access", mode.text());
    if (!access.isOff()) {
      JsonObject state = new JsonObject();
      state.addProperty("enforced", access.isEnforced());
      state.addProperty("tls", session != null);
      state.addProperty("issuer", security.login() != null);
      state.addProperty("credentials", credentials());
      state.add("roles", rolesByPermission());
      json.add("security", state);
    }
    exchange.respond(
        HttpResponseStatus.OK, Exchange.JSON, json.toString().getBytes(StandardCharsets.UTF_8));
  }

  private String credentials() {
    if (session == null) {
      return "";
    }
    if (exchange.authorization() != null) {
      return "token";
    }
    return CertificateNames.callerOf(session).equals(Decision.accept(Caller.ANONYMOUS))
        ? ""
        : "certificate";
  }

  private static JsonObject rolesByPermission() {
    JsonObject all = new JsonObject();
    for (Permission permission : Permission.values()) {
      JsonArray roles = new JsonArray();
      Roles.having(permission).forEach(role -> roles.add(role.name()));
      if (!roles.isEmpty()) {
        all.add(permission.name().replace("PERMISSION_", ""), roles);
      }
    }
    return all;
  }

  void serve() {
    exchange.requireMethod("POST");
    Request request = exchange.request();
    if (request.header(LoginCookies.CONSOLE_HEADER).isEmpty()) {
      throw exchange.audited(
          HttpFailure.invalid(
                  "header",
                  LoginCookies.CONSOLE_HEADER,
                  "is missing; only the console logs in here")
              .withStatus(HttpResponseStatus.FORBIDDEN));
    }
    if (session == null) {
      throw exchange.audited(
          HttpFailure.of(
              BrokerError.of(ErrorReason.ERROR_REASON_TLS_REQUIRED, "Logging in needs HTTPS")));
    }
    switch (request.path().substring(PREFIX.length())) {
      case "login" -> logIn(field("token"), "", "");
      case "logout" -> {
        LoginCookies.store(request, exchange.headers(), "", "");
        respondEmpty();
      }
      case "issuer" -> then(issuer().authorizationEndpoint(), this::describeIssuer);
      case "code" ->
          then(
              issuer().redeem(field("code"), field("verifier"), field("redirect_uri")),
              tokens -> logIn(tokens.access(), tokens.id(), tokens.refresh()));
      case "refresh" -> refresh(LoginCookies.refreshToken(request));
      default -> throw HttpFailure.unknownPath(request.path(), "the console is at /");
    }
  }

  private void describeIssuer(String endpoint) {
    JsonObject json = new JsonObject();
    json.addProperty("endpoint", endpoint);
    json.addProperty("client_id", issuer().config().consoleClientId());
    json.addProperty("audience", issuer().config().audience());
    json.addProperty("scope", issuer().config().scope());
    exchange.respondJson(HttpResponseStatus.OK, json.toString());
  }

  private void refresh(String old) {
    if (old.isEmpty()) {
      respondEmpty();
    } else {
      then(
          issuer().refresh(old),
          tokens ->
              logIn(
                  tokens.access(),
                  tokens.id(),
                  tokens.refresh().isEmpty() ? old : tokens.refresh()));
    }
  }

  /**
   * Stores a valid token. The fallback is the ID token, because some issuers' access tokens are no
   * JWTs.
   */
  private void logIn(String token, String fallback, String refreshToken) {
    then(
        access.identify("Bearer " + token, null, origin),
        identity -> {
          if (identity.isRefused() && !fallback.isEmpty()) {
            logIn(fallback, "", refreshToken);
            return;
          }
          access.enforce(access.verifyCaller(identity, true), Caller.ANONYMOUS, origin).require();
          Caller caller = identity.value();
          LoginCookies.store(exchange.request(), exchange.headers(), token, refreshToken);
          access.auditChange(caller, origin, "", "OK");
          respondEmpty();
        });
  }

  private OidcLogin issuer() {
    OidcLogin login = security.login();
    if (login == null) {
      throw HttpFailure.unsupported(
          "jwt-console-client", "Single sign-on needs the setting jwt-console-client");
    }
    return login;
  }

  private String field(String name) {
    try {
      return new QueryStringDecoder(exchange.body().toStringUtf8(), false)
          .parameters()
          .getOrDefault(name, List.of(""))
          .get(0)
          .strip();
    } catch (IllegalArgumentException e) {
      // The decoder's message quotes the form.
      throw HttpFailure.invalid("body", "malformed", "must be a URL-encoded form");
    }
  }

  private <T> void then(CompletableFuture<T> pending, Consumer<T> next) {
    var _ =
        pending.whenComplete(
            (result, thrown) -> exchange.execute(() -> next.accept(pending.join())));
  }

  private void respondEmpty() {
    exchange.respondJson(HttpResponseStatus.OK, "{}");
  }
}
