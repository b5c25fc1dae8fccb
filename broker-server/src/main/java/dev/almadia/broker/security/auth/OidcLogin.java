// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.auth;

import dev.almadia.broker.config.SecurityConfig;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.security.SecurityRuntime;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The broker's part of the console's OpenID Connect login, as a public client with PKCE. The broker
 * redeems the code, so no script sees a token. It keeps no state, so each step may reach another
 * broker. Any thread.
 */
public final class OidcLogin {
  private static final Logger LOG = LoggerFactory.getLogger(OidcLogin.class);

  /** Strangers can start logins, so requests to the issuer and lines in the log are limited. */
  private static final int PENDING_MAX = 16;

  private static final long WARNING_PAUSE_MS = 10_000;

  /** The issuer's response; a missing token is empty. The tokens are not verified yet. */
  public record Tokens(String access, String id, String refresh) {
    @Override
    public String toString() {
      return "Tokens";
    }
  }

  private final SecurityConfig.Jwt config;
  private final Issuer issuer;
  private final Executor worker;
  private final SecurityRuntime runtime;
  private final Semaphore permits = new Semaphore(PENDING_MAX);

  /** Only the worker thread uses it. */
  private long nextWarningMs = Long.MIN_VALUE;

  OidcLogin(SecurityConfig.Jwt config, Issuer issuer, Executor worker, SecurityRuntime runtime) {
    this.config = config;
    this.issuer = issuer;
    this.worker = worker;
    this.runtime = runtime;
  }

  /** The issuer, the audience and the console's client id. */
  public SecurityConfig.Jwt config() {
    return config;
  }

  /** The address of the issuer's login page. */
  public CompletableFuture<String> authorizationEndpoint() {
    return ask(() -> issuer.endpoint("authorization_endpoint").toString());
  }

  public CompletableFuture<Tokens> redeem(String code, String verifier, String redirectUri) {
    return tokens(
        Map.of(
            "grant_type",
            "authorization_code",
            "client_id",
            config.consoleClientId(),
            "code",
            code,
            "code_verifier",
            verifier,
            "redirect_uri",
            redirectUri));
  }

  public CompletableFuture<Tokens> refresh(String refreshToken) {
    return tokens(
        Map.of(
            "grant_type",
            "refresh_token",
            "client_id",
            config.consoleClientId(),
            "refresh_token",
            refreshToken));
  }

  private CompletableFuture<Tokens> tokens(Map<String, String> grant) {
    return ask(() -> {
      Map<String, Object> response = issuer.tokens(grant);
      Function<String, String> token = name -> Objects.toString(response.get(name), "");
      return new Tokens(
          token.apply("access_token"), token.apply("id_token"), token.apply("refresh_token"));
    });
  }

  private <T> CompletableFuture<T> ask(Callable<T> request) {
    if (!permits.tryAcquire()) {
      return CompletableFuture.failedFuture(
          new BrokerException(Errors.throttled("queue of logins", PENDING_MAX)));
    }
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return request.call();
          } catch (Exception e) {
            if (runtime.monotonicMs() >= nextWarningMs) {
              nextWarningMs = runtime.monotonicMs() + WARNING_PAUSE_MS;
              LOG.warn(
                  "a console login failed (settings jwt-issuer, jwt-console-client): {}",
                  e.toString());
            }
            throw CredentialProblem.LOGIN_FAILED.exception();
          } finally {
            permits.release();
          }
        },
        worker);
  }
}
